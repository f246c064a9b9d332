//! Tests of pushes with the thread-safe host: files, `wait_seen`, and concurrent writes.

use std::cell::RefCell;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::{fs, io, thread};

use plasmid::{
    Compression, Config, Disk, DurableState, Error, Exchange, FileDisk, Host, Mode, Stream,
};

use crate::helpers::{Connection, TIMEOUT, host, is_seen, new_path};

/// An in-memory stream with pushes between a writer and a reader.
struct Link {
    stream: Stream,
    exchange: Exchange,
    writer_initiates: bool,
}

impl Link {
    /// Connects two hosts, and runs the first round.
    fn new(writer: &Host, reader: &Host, writer_initiates: bool) -> Self {
        let (a, b) = if writer_initiates { (writer, reader) } else { (reader, writer) };
        let Connection { mut stream, mut exchange } = Connection::new(a, b, Mode::PushPull);
        stream.enable_push().and(exchange.enable_push()).expect("open hosts");
        let mut link = Link { stream, exchange, writer_initiates };
        link.round();
        link
    }

    /// Returns the next bytes of the writer or of the reader.
    fn transmit(&mut self, is_writer: bool) -> Vec<u8> {
        let bytes = match is_writer == self.writer_initiates {
            true => self.stream.transmit(usize::MAX),
            false => self.exchange.transmit(usize::MAX),
        };
        bytes.expect("an open host")
    }

    /// Moves the next bytes of the writer or of the reader. Returns whether there were any.
    fn send(&mut self, is_writer: bool) -> bool {
        let bytes = self.transmit(is_writer);
        let result = match is_writer == self.writer_initiates {
            true => self.exchange.receive(&bytes),
            false => self.stream.receive(&bytes),
        };
        result.expect("valid bytes");
        !bytes.is_empty()
    }

    fn round(&mut self) {
        self.stream.gossip();
        while self.send(true) | self.send(false) {}
    }
}

/// A real file. For each gate that it gets, one sync reports its start and waits for its result.
#[derive(Debug)]
struct GatedDisk {
    file: FileDisk,
    gates: Receiver<(Sender<()>, Receiver<io::Result<()>>)>,
}

impl Disk for GatedDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.file.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.file.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        self.file.write(at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        let Ok((started, result)) = self.gates.try_recv() else { return self.file.sync() };
        started.send(()).expect("the test waits");
        result.recv_timeout(TIMEOUT).expect("the test sends a result")
    }

    fn replace(&mut self) -> io::Result<()> {
        self.file.replace()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        self.file.sync_place()
    }
}

fn open_writer(state: DurableState) -> Host {
    Host::open("writer", Config::default(), state).expect("a file")
}

/// Sets the own or the shared key `k`.
fn write(host: &Host, is_shared: bool) -> Result<u64, Error> {
    if is_shared { host.shared().set("k", "v") } else { host.set("k", "v") }
}

fn has_write(reader: &Host, is_shared: bool) -> bool {
    let value = if is_shared { reader.shared().get("k") } else { reader.get_from("writer", "k") };
    value.expect("a host").is_some()
}

/// All combinations of two flags.
const CASES: [(bool, bool); 4] = [(false, false), (false, true), (true, false), (true, true)];

#[test]
fn a_durable_write_is_pushed_only_after_it_is_on_the_disk() {
    for (writer_initiates, is_shared) in CASES {
        for is_stored in [true, false] {
            let ((next_sync, gates), reader) = (channel(), host("reader"));
            let file = FileDisk::open(&new_path("gated")).expect("a free file");
            let writer = open_writer(DurableState::on(GatedDisk { file, gates }));
            let mut link = Link::new(&writer, &reader, writer_initiates);
            let ((started, has_started), (finish, result)) = (channel(), channel());
            next_sync.send((started, result)).expect("an open disk");
            thread::scope(|scope| {
                let writing = scope.spawn(|| write(&writer, is_shared));
                has_started.recv_timeout(TIMEOUT).expect("a sync");
                let has_sent = link.send(true);
                let result = if is_stored { Ok(()) } else { Err(io::Error::other("broken")) };
                finish.send(result).expect("the disk waits");
                assert!(!has_sent, "the write was pushed during the sync");
                assert_eq!(writing.join().expect("no panic").is_ok(), is_stored);
            });
            assert_eq!((link.send(true), has_write(&reader, is_shared)), (is_stored, is_stored));
            assert_eq!(link.stream.rounds(), 1);
        }
    }
}

#[test]
fn a_durable_host_that_restarts_after_pushing_reports_no_conflict() {
    for (writer_initiates, is_closed) in CASES {
        let (path, reader, mut generation) = (new_path("restart"), host("reader"), None);
        for start in 0..3u8 {
            let writer = open_writer(DurableState::new(&path));
            let mut link = Link::new(&writer, &reader, writer_initiates);
            for n in 0..3 {
                writer.set("k", [start, n]).expect("the disk works");
                assert!(link.send(true));
                assert_eq!(reader.get_from("writer", "k"), Ok(Some(vec![start, n])));
                if n == 1 {
                    link.round();
                }
            }
            let found = writer.read(|host| (host.conflicts(), host.generation())).expect("a host");
            assert_eq!(found, (0, *generation.get_or_insert(found.1)));
            if is_closed {
                writer.close().expect("the disk works");
            }
            // The next process gets the file as it is now, as after a kill.
            let bytes = fs::read(&path).expect("a file");
            drop((writer, link));
            fs::write(&path, bytes).expect("a file");
        }
    }
}

#[test]
fn only_a_round_confirms_a_pushed_write() {
    for (writer_initiates, is_shared) in CASES {
        for is_lost in [false, true] {
            let (writer, reader) = (host("writer"), host("reader"));
            let mut link = Link::new(&writer, &reader, writer_initiates);
            let version = write(&writer, is_shared).expect("within the limits");
            let version = if is_shared { None } else { Some(version) };
            let waiting = writer.begin_wait_seen(version, Some(1)).expect("a pipe");
            assert!(if is_lost { !link.transmit(true).is_empty() } else { link.send(true) });
            reader.set("k", "v").expect("within the limits");
            assert!(link.send(false));
            assert_eq!((has_write(&reader, is_shared), is_seen(&waiting)), (!is_lost, false));
            for _ in 0..2 {
                link.stream.gossip();
                for is_writer in [true, false].repeat(3) {
                    link.send(is_writer);
                    assert!(has_write(&reader, is_shared) || !is_seen(&waiting));
                }
            }
            assert!(is_seen(&waiting));
        }
    }
}

/// The peer's next message of a round confirms the last one. A push may have crossed it.
#[test]
fn a_push_does_not_confirm_the_last_message_of_a_round() {
    for writer_initiates in [true, false] {
        let (writer, reader) = (host("writer"), host("reader"));
        let mut link = Link::new(&writer, &reader, writer_initiates);
        write(&writer, true).expect("within the limits");
        assert!(!link.transmit(true).is_empty());
        let waiting = writer.begin_wait_seen(None, Some(1)).expect("a pipe");
        link.stream.gossip();
        if writer_initiates {
            assert!(link.send(true));
        }
        assert!(link.send(false));
        // The round's last message has the write, and does not arrive.
        assert!(!link.transmit(true).is_empty());
        reader.set("k", "v").expect("within the limits");
        assert!(link.send(false));
        assert!(!has_write(&reader, true) && !is_seen(&waiting));
    }
}

thread_local! {
    /// The host that `write_and_compress` writes to. That function takes it if the write succeeds.
    static PENDING: RefCell<Option<Host>> = const { RefCell::new(None) };
}

/// Runs while a message is built. It writes like another thread, unless it would have to wait.
fn write_and_compress(_: &[u8]) -> Option<Vec<u8>> {
    PENDING.with_borrow_mut(|pending| {
        pending.take_if(|host| host.try_change(|host| host.set(b"k", b"v")).expect("open").is_ok())
    });
    None
}

/// Writes to a map with `keys` values of 1,000 bytes while a message is built, or else just after.
/// Returns whether that has copied the map, which moves its values to another address.
fn is_copied_by_a_write(keys: usize) -> bool {
    let compression = Some(Compression { compress: write_and_compress, ..plasmid::ZSTD });
    let config = Config { compression, ..Config::default() };
    let [writer, reader] =
        ["writer", "reader"].map(|id| Host::new(id, config.clone()).expect("ok"));
    for n in 0..keys {
        writer.set(n.to_string(), [0; 1_000]).expect("within the limits");
    }
    let address = || writer.read(|host| host.get(b"0").map(<[u8]>::as_ptr)).expect("a host");
    let before = address();
    PENDING.set(Some(writer.clone()));
    Link::new(&writer, &reader, false);
    if let Some(writer) = PENDING.take() {
        write(&writer, false).expect("within the limits");
    }
    address() != before
}

#[test]
fn a_write_during_message_handling_does_not_copy_a_large_map() {
    assert!(is_copied_by_a_write(100), "the test does not detect a copy");
    assert!(!is_copied_by_a_write(1_500));
}

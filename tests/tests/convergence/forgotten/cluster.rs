//! Hosts with the clock of a node and short lists, and the ways to connect and restart them.

use std::time::Duration;

use plasmid_core::persist::{self, Checkpoint, Durability, Recovery, SharedPosition, StoredCopies};
use plasmid_core::wire::Message;
use plasmid_core::{Config, Host, Mode, Process, Rounds};
use plasmid_tests::kit::{self, Clock, Link, finish_round};

pub(crate) const REMEMBERED: usize = 4;

pub(crate) fn config() -> Config {
    Config { remembered: REMEMBERED, ..Config::default() }
}

/// The true time, in milliseconds. It also numbers the processes.
pub(crate) struct Time(Clock);

impl Time {
    pub(crate) fn new() -> Self {
        Time(Clock::stepping(1_766_000_000_000, 1_000_000))
    }

    pub(crate) fn pass(&self, ms: u64) -> u64 {
        self.0.pass_ns(ms * 1_000_000);
        self.0.now_ms()
    }

    fn process(&self) -> Process {
        let now = self.pass(10);
        Process { generation: now << 16, nonce: now, seed: now }
    }

    /// Gives a host a clock that is `behind_ms` late.
    fn run(&self, host: Host, behind_ms: u64) -> Host {
        self.0.drive(host, -1_000_000 * behind_ms as i64)
    }

    pub(crate) fn start_with(&self, id: &str, config: Config, behind_ms: u64) -> Host {
        self.run(kit::start(id, self.process(), config), behind_ms)
    }

    pub(crate) fn start(&self, id: &str) -> Host {
        self.start_with(id, config(), 0)
    }

    /// Starts a process from stored state. Only a data directory gives it another id.
    pub(crate) fn restore(&self, id: &str, stored: &Stored, behind_ms: u64) -> Host {
        let (id, process) = (id.as_bytes(), self.process());
        let host = match stored {
            Stored::Snapshot(bytes) => Host::restore(bytes, process, config()),
            Stored::Directory(records) => Host::new(id, process, config()).map(|mut host| {
                persist::adopt_shared(&mut host, records).expect("valid records");
                host
            }),
            Stored::File(records) => Recovery::new(id, process, config(), Durability::Relaxed)
                .map(Recovery::of_any_id)
                .and_then(|mut recovery| recovery.read(records).and_then(|()| recovery.finish())),
        };
        self.run(host.expect("valid state"), behind_ms)
    }
}

#[derive(Clone)]
pub(crate) enum Stored {
    Snapshot(Vec<u8>),
    Directory(Vec<u8>),
    File(Vec<u8>),
}

/// A state file and a data directory, to which the changes of one process are appended.
pub(crate) struct Disk {
    file: (Vec<u8>, StoredCopies),
    directory: (Vec<u8>, SharedPosition),
}

impl Disk {
    pub(crate) fn new(host: &mut Host) -> Self {
        let checkpoint = Checkpoint::new(host);
        let file = (checkpoint.records().flatten().collect(), StoredCopies::new(&checkpoint));
        let keys = persist::all_shared(host.view()).flatten().collect();
        Disk { file, directory: (keys, SharedPosition::now(host)) }
    }

    pub(crate) fn save(&mut self, host: &mut Host) {
        self.file.0.extend(self.file.1.update(host.view()));
        match persist::shared_since(host, &mut self.directory.1) {
            Some(records) => self.directory.0.extend(records),
            None => *self = Disk::new(host),
        }
    }

    /// The state of `host` in each form.
    pub(crate) fn forms(&mut self, host: &mut Host) -> [Stored; 3] {
        // A node prepares a round every second, and stores afterwards.
        host.initiate(1200).expect("a valid budget");
        self.save(host);
        let (file, directory) = (self.file.0.clone(), self.directory.0.clone());
        [Stored::Snapshot(host.snapshot()), Stored::Directory(directory), Stored::File(file)]
    }
}

/// Delivers the first `count` datagrams of a round. Returns the number of shared writes in them.
pub(crate) fn datagrams(a: &mut Host, b: &mut Host, budget: usize, count: usize) -> usize {
    let syn = a.initiate(budget).expect("a valid budget");
    let mut writes = 0;
    for bytes in finish_round(syn, [a, b], budget, count).expect("valid messages") {
        let message = Message::decode(&bytes).expect("a valid message");
        writes += message.updates().filter(|updates| updates.is_shared).count();
    }
    writes
}

/// Runs rounds on a stream that `a` opens.
pub(crate) fn rounds(a: &mut Host, b: &mut Host, count: usize) {
    let mut link = Link::new([a, b], Rounds::Many, Mode::PushPull);
    for _ in 0..count {
        link.round();
    }
}

pub(crate) fn set(host: &mut Host, key: &str) -> u64 {
    host.set_shared(key.as_bytes(), b"on", None).expect("a small value")
}

/// Makes `host` forget all its deletes and keys with a TTL. The new keys start with "s/".
pub(crate) fn overflow(host: &mut Host) {
    for _ in 0..=REMEMBERED {
        let key = format!("s/{}/{}", host.generation(), host.shared_write_count());
        set(host, &key);
        host.delete_shared(key.as_bytes()).expect("a valid key");
        let ttl = Some(Duration::from_millis(1));
        host.set_shared(format!("{key}/ttl").as_bytes(), b"", ttl).expect("a small value");
    }
}

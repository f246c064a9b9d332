//! Threads that share a host with a file.

use std::io;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use plasmid::{Config, Disk, DurableState, Error, Host};
use plasmid_core::persist;
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::process;

use crate::durable::common::{in_memory, meet, open, open_relaxed};

/// A disk that waits in each sync until the test lets it continue, and panics if it never does.
#[derive(Debug)]
struct BlockingDisk {
    disk: SimDisk,
    started: Sender<()>,
    resumed: Receiver<()>,
}

impl Disk for BlockingDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.disk.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.disk.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        self.disk.write(at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        // The receiver is gone at the end of the test.
        let _ = self.started.send(());
        self.resumed.recv_timeout(Duration::from_secs(60)).expect("the test allows the sync");
        self.disk.sync()
    }

    fn replace(&mut self) -> io::Result<()> {
        self.disk.replace()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        self.disk.sync_place()
    }
}

/// Group commit: the changes of eight threads share one sync. During a sync, only writers block,
/// and their changes are invisible to readers and peers.
#[test]
fn one_sync_stores_the_changes_of_many_threads() {
    let (started, started_syncs) = channel();
    let (resume, resumed) = channel();
    let disk = BlockingDisk { disk: SimDisk::default(), started, resumed };
    // Opening the file takes two syncs.
    for _ in 0..2 {
        resume.send(()).expect("a disk");
    }
    let state = DurableState::on(disk).with_process(process(1, 1));
    let host = Host::open("a", Config::default(), state).expect("the file opens");
    assert_eq!(started_syncs.try_iter().count(), 2);
    let peer = in_memory("b", process(1, 50), Config::default());
    let received = || {
        meet(&peer, &host, 4096);
        peer.get_from("a", "0").expect("a usable host")
    };
    let made = || host.read(persist::made).expect("a usable host");
    let before = made();
    let set = |n: u8| host.set([b'0' + n], "v").expect("the disk works");

    std::thread::scope(|scope| {
        let first = scope.spawn(|| set(0));
        started_syncs.recv().expect("a sync");
        assert_eq!((host.get("0"), received()), (Ok(None), None));
        let others: Vec<_> = (1..9).map(|n| scope.spawn(move || set(n))).collect();
        while made() < before + 9 {
            std::thread::yield_now();
        }
        assert_eq!(host.get("1"), Ok(None));
        assert!(!first.is_finished() && others.iter().all(|other| !other.is_finished()));

        resume.send(()).expect("a disk");
        assert_eq!(first.join().expect("no panic"), 1);
        assert_eq!(host.get("0"), Ok(Some(b"v".to_vec())));
        started_syncs.recv().expect("a sync");
        resume.send(()).expect("a disk");
        let join = |other: std::thread::ScopedJoinHandle<'_, u64>| other.join().expect("no panic");
        let mut versions: Vec<u64> = others.into_iter().map(join).collect();
        versions.sort_unstable();
        assert_eq!(versions, (2..10).collect::<Vec<_>>());
    });
    assert_eq!(received(), Some(b"v".to_vec()));
    assert!(started_syncs.try_recv().is_err(), "there was one more sync");
    // Closing the file takes two syncs.
    for _ in 0..2 {
        resume.send(()).expect("a disk");
    }
    host.close().expect("the disk works");
}

/// After a panic, the host refuses every call. The file contains everything that was acknowledged.
#[test]
fn a_panic_in_a_change_leaves_the_file_intact() {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    host.set("k", "1").expect("the disk works");
    let other = host.clone();
    let panicked = std::thread::spawn(move || {
        other.change(|host| {
            host.set(b"k", b"2").expect("within the limits");
            panic!("an intentional panic");
        })
    });
    panicked.join().expect_err("the thread has panicked");
    assert_eq!(host.set("k", "3"), Err(Error::Panicked));
    assert_eq!(host.get("k"), Err(Error::Panicked));
    assert_eq!(host.tick(), Err(Error::Panicked));
    assert_eq!(host.close(), Err(Error::Panicked));
    drop(host);
    assert_eq!(open(&disk, 2).get("k"), Ok(Some(b"1".to_vec())));
}

/// If the thread that writes the file panics, the other writers must not block forever.
#[test]
fn a_panic_of_the_disk_ends_all_writes() {
    let disk = SimDisk::default();
    let (resume, resumed) = channel();
    // Opening the file takes two syncs, and a write takes one. The fourth one panics.
    (0..3).for_each(|_| resume.send(()).expect("a disk"));
    drop(resume);
    let state =
        DurableState::on(BlockingDisk { disk: disk.clone(), started: channel().0, resumed });
    let host = Host::open("a", Config::default(), state).expect("the file opens");
    host.set("k", "1").expect("the disk works");
    let set = |n: u8| {
        let host = host.clone();
        std::thread::spawn(move || host.set([n], "v"))
    };
    let results: Vec<_> = (0..8).map(set).map(std::thread::JoinHandle::join).collect();
    assert_eq!(results.iter().filter(|result| result.is_err()).count(), 1);
    assert!(results.iter().flatten().all(|result| *result == Err(Error::Panicked)));
    assert_eq!(host.get("k"), Ok(Some(b"1".to_vec())));
    drop(host);
    assert_eq!(open(&disk, 2).get("k"), Ok(Some(b"1".to_vec())));
}

/// A write to a host with a file must wait for the disk, unless the host is relaxed.
#[test]
fn a_change_that_must_not_wait_is_returned_to_the_caller() {
    let disk = SimDisk::default();
    let host = open(&disk, 1);
    assert!(matches!(host.try_change(|host| host.set(b"k", b"v")), Ok(Err(_))));
    drop(host);
    let host = open_relaxed(&disk, 2);
    assert!(matches!(host.try_change(|host| host.set(b"k", b"v")), Ok(Ok(Ok(1)))));
    // The pending changes become so large that the next writer must store them.
    let large = vec![0; 100_000];
    assert!(matches!(host.try_change(|host| host.set(b"k", &large)), Ok(Ok(Ok(2)))));
    assert!(matches!(host.try_change(|host| host.set(b"k", b"v")), Ok(Err(_))));
    assert_eq!(host.set("k", "v"), Ok(3));
    assert!(matches!(host.try_change(|host| host.set(b"k", b"v")), Ok(Ok(Ok(_)))));
}

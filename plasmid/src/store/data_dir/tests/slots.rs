//! A worker continues a slot of totals only if the directory has all its adds.

use std::fs::{self, File};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use super::{Temporary, Worker};
use crate::host::Host;
use crate::store::data_dir::place::has_keys;
use crate::sys::Instant;

/// Runs a worker that adds once, and is killed. Returns the number of its shares.
fn add(dir: &Temporary, id: u64) -> u64 {
    let worker = Worker::start_on(&dir.0, id, |_| None);
    let shares = worker.host.write(|host| {
        host.tick(Duration::from_secs(1_800_000_000 + id));
        host.add_to_total(b"hits/", b"alice", 1, Duration::from_secs(60)).expect("room");
        host.room_of_totals()[1].used
    });
    worker.maintain();
    shares.expect("no panic")
}

/// Checks that `event` costs one new slot. It gets the path of the only file with keys.
fn retires_the_slot(name: &str, event: fn(&Temporary, PathBuf)) {
    let dir = Temporary::new(name);
    assert_eq!([1, 2, 3].map(|id| add(&dir, id)), [1, 2, 2]);
    event(&dir, dir.files().into_iter().find(|path| has_keys(path)).expect("a file"));
    assert_eq!([5, 6].map(|id| add(&dir, id)), [3, 3]);
}

#[test]
fn a_failed_save_retires_the_slot() {
    retires_the_slot("slot-full", |dir, _| drop(Worker::start_on(&dir.0, 4, |_| Some(0))));
}

#[test]
fn damage_retires_the_slot() {
    retires_the_slot("slot-damaged", |_, path| {
        let bytes = [fs::read(&path).expect("a file"), vec![1; 20]].concat();
        fs::write(path, bytes).expect("room");
    });
}

#[test]
fn a_restore_of_only_the_keys_retires_the_slot() {
    if fs::metadata(std::env::temp_dir()).and_then(|it| it.created()).is_err() {
        return crate::skip::skip("the file system does not tell when a file was created");
    }
    retires_the_slot("slot-restored", |_, path| {
        let file = File::options().append(true).open(path).expect("a file");
        file.set_modified(UNIX_EPOCH + Duration::from_secs(1)).expect("an own file");
    });
}

#[test]
fn peers_can_get_only_one_add_that_the_directory_lacks() {
    let path = Temporary::new("slot-threads");
    let Worker { host, dir, .. } = Worker::start(&path.0, "");
    let host = Host::from_parts(host, None, false);
    let (dir, hits) = (host.node_parts().data_dir.get_or_init(|| dir), host.totals("hits/"));
    host.tick_at(Duration::from_secs(1_800_000_000)).expect("an open host");
    let total = || hits.get("alice").expect("no overflow");
    thread::scope(|scope| {
        let _slow_disk = dir.own();
        let add = || hits.add("alice", 1, Duration::from_secs(60)).expect("room");
        let threads = [add; 4].map(|add| scope.spawn(add));
        while total() == 0 && !threads[0].is_finished() {
            thread::yield_now();
        }
        // The pause only gives the other threads a chance to break the rule.
        thread::sleep(Duration::from_millis(20));
        assert_eq!(total(), 1);
    });
    assert_eq!(total(), 4);
}

#[test]
fn a_loop_of_adds_does_not_overtake_a_waiting_thread() {
    let path = Temporary::new("slot-turns");
    let (dir, has_added) = (Worker::start(&path.0, "").dir, AtomicBool::new(false));
    thread::scope(|scope| {
        let first = dir.lock_adds();
        scope.spawn(|| {
            let _second = dir.lock_adds();
            has_added.store(true, Ordering::Relaxed);
        });
        let deadline = Instant::now() + Duration::from_secs(60);
        while dir.next_to_add.try_lock().is_ok() {
            assert!(Instant::now() < deadline, "the other thread does not queue");
            thread::sleep(Duration::from_millis(1));
        }
        drop(first);
        let _third = dir.lock_adds();
        assert!(has_added.load(Ordering::Relaxed));
    });
}

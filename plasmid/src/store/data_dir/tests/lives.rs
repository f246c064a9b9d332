//! Purges, restarts, copies and full volumes.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use fastrand::Rng;

use super::{Temporary, Worker};
use crate::skip::skip;
use crate::store::keys_file;
use crate::sys::files;

const VOLUME: u64 = 1 << 20;

fn used(path: &Path) -> u64 {
    let files = fs::read_dir(path).expect("a directory").flatten();
    files.flat_map(|file| file.metadata()).map(|file| file.len()).sum()
}

fn start(dir: &Temporary, id: u64) -> Worker {
    Worker::start_on(&dir.0, id, |_| None)
}

fn start_on_volume(dir: &Temporary, id: u64) -> Worker {
    Worker::start_on(&dir.0, id, |path| Some(VOLUME.saturating_sub(used(path))))
}

/// Starts a worker from copies of those `files` that still exist. The copies have random times.
fn restore(dir: &Temporary, files: &[PathBuf], rng: &mut Rng) -> Worker {
    let copy = Temporary(dir.0.with_extension("copy"));
    fs::create_dir(&copy.0).expect("a new directory");
    for file in files.iter().filter(|file| file.exists()) {
        let to = copy.0.join(file.file_name().expect("a name"));
        let time = UNIX_EPOCH + Duration::from_secs(rng.u64(..1 << 30));
        fs::copy(file, &to).expect("a copy");
        File::options().write(true).open(to).and_then(|it| it.set_modified(time)).expect("a time");
    }
    start(&copy, 0)
}

/// Lets the worker `at` write and save. Returns whether the write is stored.
fn write(workers: &[Worker], at: usize, second: u64, key: &[u8], value: Option<&[u8]>) -> bool {
    let records = workers[at].change(second, key, value);
    workers.iter().for_each(|worker| worker.receive(&records));
    workers[at].dir.save(&workers[at].host).is_ok()
}

#[test]
fn siblings_that_follow_in_batches_lose_no_write_and_bring_back_no_key() {
    let (dir, mut rng) = (Temporary::new("batches"), Rng::with_seed(1));
    let mut workers = Vec::from_iter((1..=4).map(|id| start(&dir, id)));
    let mut expected = BTreeMap::new();
    for second in 5..400 {
        let (at, key) = (rng.usize(..4), [rng.u8(..20)]);
        // The size makes the files be replaced now and then.
        let value = rng.bool().then(|| u64::to_le_bytes(second).repeat(500));
        assert!(write(&workers, at, second, &key, value.as_deref()));
        match value {
            Some(value) => expected.insert(key.to_vec(), value),
            None => expected.remove(&key[..]),
        };
        let at = rng.usize(..4);
        match rng.u8(..10) {
            // A running process merges the file, or else the new one does.
            0 => {
                workers.swap_remove(at);
                workers.iter().take(rng.usize(..2)).for_each(|worker| drop(worker.maintain()));
                workers.push(start(&dir, second));
                assert!(workers.iter().all(|it| it.keys() == expected), "step {second}");
            }
            1 => {
                workers[at].maintain();
                let file = Vec::from_iter(workers[at].dir.own_path());
                assert!(restore(&dir, &file, &mut rng).keys() == expected, "one, step {second}");
            }
            2 | 3 => {
                let all = restore(&dir, &dir.files(), &mut rng);
                assert!(all.keys() == expected, "all, step {second}");
            }
            _ => {}
        }
    }
}

#[test]
fn a_purge_holds_beside_the_file_of_a_frozen_worker() {
    // With `is_batch`, the host forgets the first deletes before it saves.
    for is_batch in [false, true] {
        let (dir, mut rng) = (Temporary::new("purge"), Rng::with_seed(1));
        let mut writer = start(&dir, 1);
        (0..10).for_each(|key| writer.write(key.into(), &[key], Some(b"on")));
        let frozen = start(&dir, 2);
        writer.write(10, &[0], Some(b"off"));
        for key in 1..10 {
            writer.host.write(|it| it.delete_shared(&[key])).expect("no panic").expect("a key");
            if !is_batch || key == 9 {
                writer.dir.save(&writer.host).expect("a working disk");
            }
        }
        let expected = BTreeMap::from([(vec![0], b"off".to_vec())]);
        (0..8).for_each(|_| assert_eq!(restore(&dir, &dir.files(), &mut rng).keys(), expected));
        drop(writer);
        frozen.maintain();
        assert_eq!(frozen.keys(), expected);
        assert_eq!(restore(&dir, &dir.files(), &mut rng).keys(), expected);
    }
}

#[test]
fn a_copy_is_whole_however_long_ago_its_files_were_listed() {
    let (dir, mut rng) = (Temporary::new("listing"), Rng::with_seed(1));
    let mut workers = vec![start(&dir, 1), start(&dir, 2)];
    let listed = dir.files();
    if files::identity(&fs::metadata(&dir.0).expect("a directory")).is_none() {
        return skip("this platform may not be able to replace an open file");
    }
    for second in 3..40 {
        // A successor starts before or after the end of a worker.
        let ended = rng.bool().then(|| workers.remove(0)).filter(|_| rng.bool());
        workers.resize_with(2, || start(&dir, second));
        drop(ended);
        assert!(write(&workers, 1, second, b"page", Some(&[second as u8; 100_000])));
        workers.iter().for_each(|worker| drop(worker.maintain()));
        assert!(restore(&dir, &listed, &mut rng).keys() == workers[1].keys(), "step {second}");
    }
}

#[test]
fn a_copy_that_ends_within_its_first_keys_says_so() {
    let dir = Temporary::new("cut");
    let mut worker = start(&dir, 1);
    (0..4).for_each(|key| worker.write(0, &[key], Some(&[key; 50_000])));
    drop(worker);
    drop(start(&dir, 2));
    let file = File::options().write(true).open(&dir.files()[0]);
    file.and_then(|file| file.set_len(150_000)).expect("a file");
    let without_room = Worker::start_on(&dir.0, 3, |_| Some(0));
    assert!(without_room.findings.warnings[0].contains("incomplete"));
    let worker = start(&dir, 4);
    assert_eq!(worker.keys().len(), 2);
    assert!(matches!(&worker.findings.warnings[..], [text] if text.contains("incomplete")));
}

#[test]
fn a_file_that_a_backup_has_overwritten_is_written_again() {
    let dir = Temporary::new("overwritten");
    let mut worker = start(&dir, 1);
    let backup = fs::read(&dir.files()[0]).expect("a file");
    worker.write(0, b"sale", Some(b"on"));
    fs::write(&dir.files()[0], backup).expect("a file");
    worker.maintain();
    assert_eq!(start(&dir, 2).keys(), worker.keys());
}

#[test]
fn a_file_has_a_limit_although_no_sync_comes() {
    let dir = Temporary::new("burst");
    let mut worker = start(&dir, 1);
    for second in 0..50 {
        worker.write(second, b"page", Some(&[second as u8; 100_000]));
        assert!(used(&dir.0) < 3 * 101_000 + (1 << 20));
    }
    assert_eq!(start(&dir, 2).keys(), worker.keys());
}

#[test]
fn workers_recover_from_a_volume_that_they_have_filled() {
    let dir = Temporary::new("volume");
    let start = |id| start_on_volume(&dir, id);
    let mut workers = Vec::from_iter((1..=3).map(start));
    let mut seconds = 0..;
    let mut step = |workers: &[Worker], key: u8, value: Option<&[u8]>| {
        let second = seconds.next().expect("no end");
        let is_stored = write(workers, second as usize % workers.len(), second, &[key], value);
        assert!(used(&dir.0) <= VOLUME);
        is_stored
    };
    let value = Some(&[7; 20_000][..]);
    assert!((0..100).all(|n| step(&workers, n % 5, value)), "rewrites need no further room");
    for restarts in [false, true] {
        let last = (5..50).find(|key| !step(&workers, *key, value)).expect("a full volume");
        assert!(last > 8, "only {last} keys fit");
        if restarts {
            workers.clear();
            workers.extend((4..=6).map(start));
            assert_eq!(workers[0].keys().len(), usize::from(last));
        }
        (5..=last).for_each(|key| _ = step(&workers, key, None));
        assert!((0..5).all(|key| step(&workers, key, value)));
        assert_eq!(start(7).keys().len(), 5);
        workers.iter().for_each(|worker| drop(worker.maintain()));
    }
}

#[test]
fn the_last_worker_on_a_full_volume_gets_the_room_of_the_others() {
    let dir = Temporary::new("last");
    let mut workers = Vec::from_iter((1..=5).map(|id| start_on_volume(&dir, id)));
    let set = |key: u8| write(&workers, usize::from(key % 5), 0, &[key], Some(&[7; 10_000]));
    assert!((0..30).filter(|key| !set(*key)).count() > 10);
    workers.truncate(1);
    workers[0].maintain();
    assert_eq!(start(&dir, 6).keys().len(), 30);
}

#[test]
fn writes_use_the_room_that_another_program_has_left() {
    let dir = Temporary::new("neighbour");
    let mut worker = start_on_volume(&dir, 1);
    worker.write(0, b"page", Some(&[7; 300_000]));
    worker.write(1, b"page", Some(&[7; 100_000]));
    fs::write(dir.0.join("log"), vec![0; 600_000]).expect("a file");
    worker.write(1, b"sale", Some(&[7; 2_000]));
    assert!(matches!(&worker.maintain().problems[..], [text] if text.contains("replaced values")));
    // This worker has no room for a file.
    let late = start_on_volume(&dir, 2);
    assert_eq!(late.keys(), worker.keys());
    late.change(2, b"sale", None);
    assert!(late.dir.close(&late.host).is_err_and(|error| error.is_shortage()));
    // The worker leaves enough for a new file after the log has become a little shorter.
    let workers = [worker];
    assert!(!(3..50).all(|second| write(&workers, 0, second, b"sale", Some(&[7; 2_000]))));
    fs::write(dir.0.join("log"), vec![0; 530_000]).expect("a file");
    assert_eq!(workers[0].maintain().problems, [""; 0]);
}

#[test]
fn a_copy_that_is_put_back_after_a_close_or_a_restart_replaces_no_newer_write() {
    for closes in [false, true] {
        let dir = Temporary::new("put-back");
        let mut worker = start(&dir, 1);
        worker.write(0, b"sale", Some(b"on"));
        let path = dir.files().remove(0);
        let backup = fs::read(&path).expect("a file");
        worker.write(1, b"sale", None);
        closes.then(|| worker.dir.close(&worker.host).expect("a working disk"));
        drop(worker);
        drop((!closes).then(|| start(&dir, 2)));
        fs::write(path, backup).expect("a file");
        assert!(start(&dir, 3).keys().is_empty());
    }
}

#[test]
fn no_name_is_used_again_beside_an_earlier_release() {
    let dir = Temporary::new("earlier");
    let mut worker = start(&dir, 1);
    let (first, theirs) = (dir.files().remove(0), dir.0.join(format!("{0:016x}-{0:016x}.keys", 0)));
    fs::write(&theirs, keys_file::header()).expect("a file");
    let theirs = File::options().write(true).open(theirs).expect("a file");
    files::claim(&theirs).expect("a lock");
    (0..4).for_each(|second| worker.write(second, b"page", Some(&[7; 100_000])));
    worker.maintain();
    assert!(!first.exists());
}

#[test]
fn a_restart_needs_only_the_room_for_one_file() {
    let dir = Temporary::new("restart");
    let mut worker = start(&dir, 1);
    (0..=255).for_each(|key| worker.write(0, &[key], Some(&[7; 1_900])));
    drop(worker);
    (2..4).for_each(|id| assert_eq!(start_on_volume(&dir, id).findings.warnings, [""; 0]));
}

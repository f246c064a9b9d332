//! Checks the promises of `docs/reference/storage.md` on the fake disk, for every platform.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::mpsc;

use fastrand::Rng;
use plasmid_core::persist;

use crate::node::simulation::checks::{SECOND, with_seeds};
use crate::node::simulation::storage_search::{DAY, LOCK, STATE, Search, Storage, Worker};
use crate::sys::fake_disk::{FakeDisk, Manners, SavedFile};
use crate::sys::file_system::FileSystem as _;

fn search(storage: Storage) {
    with_seeds(200, |seed| {
        let manners = Manners::ALL[seed as usize % Manners::ALL.len()];
        let search = Search::new(storage, manners, seed);
        search.run(120);
        check_at_rest(&search);
        if storage != Storage::ForgetfulDirectory {
            check_restart(&search);
            (0..8).for_each(|_| lose_adds(&search));
            (0..4).for_each(|_| lose_files(&search));
        }
    });
}

#[test]
#[ignore = "a slow simulation"]
fn a_data_directory_keeps_its_promises() {
    search(Storage::Directory);
}

#[test]
fn a_data_directory_brings_back_no_key_whose_delete_is_forgotten() {
    search(Storage::ForgetfulDirectory);
}

#[test]
#[ignore = "a slow simulation"]
fn a_state_file_keeps_its_promises() {
    search(Storage::StateFile);
}

fn files_with(disk: &FakeDisk, suffix: &str) -> Vec<SavedFile> {
    let mut files = disk.backup();
    files.retain(|file| file.path.to_string_lossy().ends_with(suffix));
    files
}

fn state_len(worker: &Worker) -> usize {
    worker.host.read(|host| persist::all_shared_len(host.view())).expect("no panic") as usize
}

/// A calm directory has one small file for each process. Each has all keys of its process.
fn check_at_rest(search: &Search) {
    search.start();
    let mut state = search.state();
    state.idle.retain(|worker| worker.disk.is_alive());
    let workers = &state.idle;
    if search.storage == Storage::StateFile {
        return;
    }
    workers.iter().for_each(|worker| worker.sync().expect("a working disk"));
    let files = files_with(&search.disk, ".keys");
    assert_eq!((files.len(), files_with(&search.disk, ".new").len()), (workers.len(), 0));
    let slots = files_with(&search.disk, ".slot").len();
    // A start can miss the free file, if other processes take and leave files as it looks.
    let most = state.most;
    assert!(slots <= most + 1 + state.returned_slots, "{slots} slots for {most} processes");
    for file in files {
        let copy = FakeDisk::default();
        copy.restore(&file);
        let found = Worker::start(copy, search.storage, 1).expect("a backup").found();
        let mut writers = workers.iter().filter(|worker| worker.found() == found);
        let is_small = writers.any(|it| file.bytes.len() <= 2 * state_len(it) + (64 << 10));
        assert!(is_small, "a file is too large, or has not the keys of any process");
    }
}

/// Restarts and changes of the owner cost no slot, as far as the platform can tell them.
fn check_restart(search: &Search) {
    let manners = search.disk.manners();
    let mut slots = BTreeSet::new();
    search.end_all(true);
    for _ in 0..5 {
        let [closes, changes_owner, is_brief] = [(); 3].map(|()| search.below(2) == 0);
        search.start();
        search.with_worker(|search, worker| {
            // A process takes its first slot when it holds totals.
            search.add(worker, DAY);
            search.sync(worker);
            slots.insert(search.add(worker, if is_brief { SECOND } else { DAY }));
        });
        let closes = closes || !manners.is_linux();
        search.end_all(closes);
        if changes_owner && closes && manners != Manners::LinuxOnNfs {
            search.disk.change_owner();
        }
    }
    assert_eq!(slots.len(), 1, "{manners:?}");
}

/// Leaves the disk without some adds of a slot. Random steps seldom get that far. The start and the
/// add of the next process check the result.
fn lose_adds(search: &Search) {
    let add = || search.with_worker(|search, worker| _ = search.add(worker, DAY));
    search.start();
    add();
    search.disk.sync_all();
    search.back_up();
    if search.below(3) == 0 {
        search.end_all(search.below(2) == 0);
        search.disk.sync_all();
        search.start();
    }
    // The disk fails during an add, during a sync, or not at all.
    let fault = search.below(3);
    if fault == 0 {
        search.break_disk();
    }
    add();
    if fault == 1 {
        search.break_disk();
        search.with_worker(Search::sync);
    }
    search.mend_disk();
    if fault == 1 || search.below(3) == 0 {
        search.with_worker(Search::sync);
    }
    match search.below(3) {
        0 => search.end_all(false),
        1 => search.cut_power(),
        _ => search.restore(),
    }
    search.start();
    add();
    search.end_all(true);
}

/// A process whose files are gone writes them again without an error, even if it only closes.
fn lose_files(search: &Search) {
    search.start();
    let mut worker = search.state().idle.pop().expect("a working disk");
    search.back_up();
    search.add(&mut worker, DAY);
    if search.storage == Storage::StateFile && search.below(4) == 0 {
        search.overwrite_state();
    } else {
        search.disturb();
    }
    let result = match search.below(3) {
        0 => worker.host.close(),
        1 if search.storage == Storage::StateFile => worker.host.set("own", "x").map(drop),
        _ => worker.sync(),
    };
    result.expect("a working disk");
    search.cut_power();
    search.start();
    search.with_worker(|search, next| search.state().model.check(&next.found(), &worker.found()));
    search.end_all(true);
}

/// The reason why the file of a running process's slot has no note.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NoNote {
    NotYetWritten,
    FailedNote,
    FailedSave,
}

/// Deletes the keys and starts a sibling while a slot has no note. The sibling then saves the key
/// that the slot has written last. Returns whether the next process continues that slot.
fn continues_slot_of_deleted_keys(reason: NoNote) -> bool {
    fn start(disk: &FakeDisk, number: u64) -> Worker {
        Worker::start(disk.spawn(), Storage::Directory, number).expect("a start")
    }
    fn delete_keys_and_start(disk: &FakeDisk) -> Worker {
        files_with(disk, ".keys").iter().for_each(|file| disk.remove(&file.path).expect("a file"));
        start(disk, 3)
    }
    let add = |worker: &Worker, name: &str| {
        worker.host.totals("hits/").add(name, 1, DAY).expect("room");
        worker.slot_of(name).expect("a share")
    };
    let disk = FakeDisk::default();
    let first = start(&disk, 1);
    add(&first, "alone.");
    first.sync().expect("room");
    let slot = add(&first, "early.");
    first.host.close().expect("room");

    let operator = disk.clone();
    let (sender, siblings) = mpsc::channel();
    let mut has_acted = false;
    disk.set_hook(Some(Box::new(move || {
        if has_acted || !files_with(&operator, ".slot").iter().any(|it| it.bytes.is_empty()) {
            return;
        }
        has_acted = true;
        match reason {
            NoNote::NotYetWritten => sender.send(delete_keys_and_start(&operator)).expect("a test"),
            NoNote::FailedNote => operator.set_free_bytes(Some(0)),
            NoNote::FailedSave => {}
        }
    })));
    let owner = start(&disk, 2);
    disk.set_hook(None);
    if reason == NoNote::FailedSave {
        disk.set_free_bytes(Some(0));
        owner.host.shared().set("flag", "refused").expect_err("a full volume");
    }
    disk.set_free_bytes(None);
    let sibling = siblings.try_recv().unwrap_or_else(|_| delete_keys_and_start(&disk));

    assert_eq!(add(&owner, "late."), slot);
    owner.host.shared().set("flag", "owner").expect("room");
    sibling.host.shared().set("flag", "sibling").expect("room");
    owner.disk.kill();
    let next = start(&disk, 4);
    assert!(!next.found().contains_key("early."));
    add(&next, "next.") == slot
}

#[test]
fn a_slot_gets_no_new_note_while_its_file_of_keys_is_gone() {
    let mut reasons = vec![NoNote::NotYetWritten, NoNote::FailedNote, NoNote::FailedSave];
    reasons.retain(|reason| continues_slot_of_deleted_keys(*reason));
    assert_eq!(reasons, [], "a process continues a slot without all its adds");
}

#[test]
fn a_host_leaves_its_path_to_one_that_has_taken_it_and_returns_when_that_file_is_gone() {
    // On a share of Windows, the second host cannot even replace the open file of the first.
    for manners in [Manners::Linux, Manners::LinuxOnNfs, Manners::MacOs, Manners::Windows] {
        for removed in [&[LOCK][..], &[LOCK, STATE]] {
            let disk = FakeDisk::new(manners, 1);
            disk.create_dir_all(Path::new(STATE).parent().expect("a directory")).expect("room");
            let start = |number| Worker::start(disk.spawn(), Storage::StateFile, number);
            let first = start(1).expect("a start");
            first.host.set("owner", "first").expect("a working disk");
            removed.iter().for_each(|path| disk.remove(Path::new(path)).expect("a file"));
            let second = start(2).expect("a free path");
            second.host.set("owner", "second").expect("a working disk");
            for closes in [false, true] {
                if closes {
                    second.host.close().expect("a working disk");
                }
                let files = disk.backup();
                let error = first.sync().expect_err("the path is taken").to_string();
                assert!(error.contains("another host or another file has taken the path"));
                assert!(first.host.set("owner", "late").is_err());
                assert!(disk.backup() == files);
            }
            disk.remove(Path::new(STATE)).expect("a file");
            first.sync().expect("a free path");
            assert!(start(3).is_err());
            first.disk.kill();
            assert_eq!(start(4).expect("a start").host.get("owner"), Ok(Some(b"first".into())));
        }
    }
}

#[test]
fn deleting_keys_helps_workers_that_have_filled_their_volume() {
    with_seeds(6, |seed| {
        let disk = FakeDisk::default();
        let mut rng = Rng::with_seed(seed);
        disk.set_free_bytes(Some(rng.u64(200_000..2_000_000)));
        let start = |number| Worker::start(disk.spawn(), Storage::Directory, number);
        let workers = Vec::from_iter((1..=rng.u64(1..=3)).flat_map(start));
        let sync_all = || workers.iter().filter(|worker| worker.sync().is_ok()).count();
        // All workers make each write, so each file has all keys.
        let mut write = |key: usize, len: Option<usize>| {
            let is_stored = |worker: &Worker| match len {
                Some(len) => worker.host.shared().set(format!("key{key}"), vec![7; len]).is_ok(),
                None => worker.host.shared().delete(format!("key{key}")).is_ok(),
            };
            if rng.u8(..20) == 0 {
                sync_all();
            }
            workers.iter().filter(|worker| is_stored(worker)).count() == workers.len()
        };
        assert!((0..200).all(|at| write(at % 2, Some(10_000))), "rewrites need no further room");
        let count = (0..).find(|key| !write(*key, Some(10_000))).expect("a full volume");
        (count / 10..=count).for_each(|key| _ = write(key, None));
        sync_all();
        assert_eq!(sync_all(), workers.len());
        assert!(write(0, Some(8)));
        workers.iter().for_each(|worker| worker.disk.kill());
        assert_eq!(start(9).expect("a start").found().len(), (count / 10).max(1));
    });
}

#[test]
fn a_file_has_a_limit_although_no_sync_comes() {
    let worker = Worker::start(FakeDisk::default(), Storage::Directory, 1).expect("a start");
    for number in 0..50 {
        worker.host.shared().set("key", [number; 100_000]).expect("room");
        let used: usize = worker.disk.backup().iter().map(|file| file.bytes.len()).sum();
        assert!(used <= 3 * state_len(&worker) + (1 << 20));
    }
}

#[test]
fn after_a_failed_save_writes_leave_the_disk_to_the_timer() {
    for manners in Manners::ALL {
        let disk = FakeDisk::new(manners, 1);
        let worker = Worker::start(disk.spawn(), Storage::Directory, 1).expect("a start");
        let calls = || worker.disk.calls();
        let hits = worker.host.totals("hits/");
        let cost_of_hits = |are_stored: bool| {
            let before = calls();
            (0..1_000).for_each(|_| assert_eq!(hits.add("a", 1, DAY).is_ok(), are_stored));
            calls() - before
        };
        let usual = cost_of_hits(true);
        disk.set_free_bytes(Some(0));
        assert!(cost_of_hits(false) < usual);
        disk.set_free_bytes(None);
        worker.sync().expect("room");
        cost_of_hits(true);
        worker.disk.kill();
        let next = Worker::start(disk.spawn(), Storage::Directory, 2).expect("a start");
        assert_eq!(next.found()["a"], 3_000);
    }
}

#[test]
fn a_later_write_of_a_sibling_does_not_stand_for_the_adds_of_a_slot() {
    let disk = FakeDisk::default();
    let start = |n| Worker::start(disk.spawn(), Storage::Directory, n).expect("a start");
    let add = |worker: &Worker, name: &str| {
        worker.host.totals("hits/").add(name, 1, DAY).expect("room");
        worker.slot_of(name).expect("a share")
    };
    let owner = start(1);
    let keys = files_with(&disk, ".keys");
    let sibling = start(2);
    add(&owner, "alone.");
    owner.sync().expect("a working disk");
    let slot = add(&owner, "early.");
    owner.host.shared().set("flag", "owner").expect("room");
    sibling.host.shared().set("flag", "sibling").expect("room");
    owner.disk.kill();
    disk.remove(&keys[0].path).expect("a working disk");
    let next = start(3);
    let has = next.found().contains_key("early.");
    assert!(has || add(&next, "next.") != slot, "the slot lacks an add");
}

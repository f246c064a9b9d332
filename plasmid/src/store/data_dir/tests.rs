//! Threads, and files that other programs have changed. The simulation searches through the rest.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Process};

use super::{DataDir, MergeFindings};
use crate::error::Error;
use crate::host::Host;
use crate::store::keys_file;
use crate::sys::Instant;
use crate::sys::fake_disk::{FakeDisk, Manners, SavedFile};
use crate::sys::file_system::{Access, FileSystem};
use crate::sys::real_files::RealFiles;

const MINUTE: Duration = Duration::from_secs(60);

/// Dropping a worker is what `kill -9` does to it.
struct Worker {
    host: Host,
    findings: MergeFindings,
}

impl Worker {
    fn start(disk: &FakeDisk, id: u64) -> Self {
        Worker::start_in(Arc::new(disk.clone()), Path::new("/data"), id, Config::default())
    }

    fn start_in(fs: Arc<dyn FileSystem>, path: &Path, id: u64, config: Config) -> Self {
        Worker::try_start_in(fs, path, id, config).expect("a usable directory")
    }

    fn try_start_in(
        fs: Arc<dyn FileSystem>,
        path: &Path,
        id: u64,
        config: Config,
    ) -> Result<Self, Error> {
        let process = Process { generation: 1, nonce: id, seed: 1 };
        let host =
            Host::from(plasmid_core::Host::new(&id.to_be_bytes(), process, config).expect("an id"));
        host.tick_at(Duration::from_secs(1_800_000_000 + id)).expect("an open host");
        let (dir, findings) = DataDir::open(fs, path, host.lock())?;
        host.node_parts().data_dir.get_or_init(|| dir);
        Ok(Worker { host, findings })
    }

    fn dir(&self) -> &DataDir {
        self.host.node_parts().data_dir().expect("a directory")
    }

    fn maintain(&self) -> MergeFindings {
        self.dir().maintain(self.host.lock()).expect("a working disk")
    }

    fn set(&self, key: impl AsRef<[u8]>, len: usize) {
        self.host.shared().set(key, vec![7; len]).expect("a working disk");
    }

    fn keys(&self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        self.host.shared().entries().expect("no panic")
    }
}

fn first_file(disk: &FakeDisk) -> SavedFile {
    disk.backup().remove(0)
}

#[test]
fn real_processes_that_start_and_end_at_once_lose_nothing() {
    let path = &std::env::temp_dir().join(format!("plasmid-at-once-{}", std::process::id()));
    let start = || Worker::start_in(Arc::new(RealFiles), path, 1, Config::default());
    thread::scope(|scope| {
        for thread in 0..4 {
            scope.spawn(move || {
                for round in 0..25 {
                    let worker = start();
                    assert_eq!(worker.keys().keys().filter(|key| key[0] == thread).count(), round);
                    worker.set([thread, round as u8], 2);
                }
            });
        }
    });
    assert_eq!(start().keys().len(), 100);
    assert_eq!(RealFiles.list(path).expect("a directory").len(), 1);
    std::fs::remove_dir_all(path).expect("a directory");
}

/// The real times, owners and numbers of files decide this. The fake disk only imitates them.
#[test]
fn on_a_real_disk_a_restarted_worker_continues_its_slot_but_not_that_of_a_copy() {
    let path = std::env::temp_dir().join(format!("plasmid-slots-{}", std::process::id()));
    // Returns the total, and the number of its shares.
    let run = |name: &str, id: u64, closes: bool| {
        let worker = Worker::start_in(Arc::new(RealFiles), &path.join(name), id, Config::default());
        let total = worker.host.totals("hits/").add("alice", 1, MINUTE).expect("room");
        if closes {
            worker.host.close().expect("a working disk");
        }
        (total, worker.host.read(|host| host.room_of_totals()[1].used).expect("no panic"))
    };
    let copy = |from: &str, to: &str| {
        std::fs::create_dir_all(path.join(to)).expect("a directory");
        for name in RealFiles.list(&path.join(from)).expect("a directory") {
            std::fs::copy(path.join(from).join(&name), path.join(to).join(&name)).expect("a file");
        }
    };
    // The first worker finds no totals at its start, and so has no slot yet.
    assert_eq!([1, 2, 3].map(|id| run("data", id, true)), [(1, 1), (2, 2), (3, 2)]);
    // Only on Linux does a slot outlive a kill.
    assert_eq!(run("data", 4, RealFiles.boot_id().is_none()), (4, 2));
    assert_eq!(run("data", 5, true), (5, 2));
    copy("data", "copy");
    assert_eq!(run("copy", 6, true), (6, 3));
    copy("copy", "data");
    assert_eq!(run("data", 7, true), (7, 4));
    std::fs::remove_dir_all(path).expect("a directory");
}

#[test]
#[ignore = "needs root"]
fn the_file_of_another_user_stays_with_the_advice_to_delete_it() {
    let path = std::env::temp_dir().join(format!("plasmid-users-{}", std::process::id()));
    let start = |id| Worker::start_in(Arc::new(RealFiles), &path, id, Config::default());
    start(1).set("sale", 2);
    let file = path.join(RealFiles.list(&path).expect("a directory").remove(0));
    let chown = std::process::Command::new("chown").arg("1234").arg(&file).status();
    assert!(chown.expect("chown").success(), "only root can give a file away");
    let worker = start(2);
    let expected = format!(
        "cannot remove '{}': it belongs to a user who cannot read the newer files. Its keys are \
         merged, and it can bring back deleted ones: delete it",
        file.display()
    );
    assert_eq!(worker.maintain().problems, [expected]);
    std::fs::remove_file(file).expect("the file has stayed");
    assert_eq!(worker.maintain().problems, [""; 0]);
    assert_eq!(start(3).keys().len(), 1);
    std::fs::remove_dir_all(path).expect("a directory");
}

#[test]
fn clusters_in_one_directory_stay_apart() {
    let disk = FakeDisk::default();
    Worker::start(&disk, 1).set("sale", 2);
    let config = Config { cluster: "blog".into(), ..Config::default() };
    let stranger = Worker::start_in(Arc::new(disk.clone()), Path::new("/data"), 2, config);
    assert!(stranger.keys().is_empty());
    assert_eq!(Worker::start(&disk, 3).keys().len(), 1);
}

#[test]
fn a_file_is_written_again_if_it_is_overwritten_or_deleted_with_its_directory() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    let backup = first_file(&disk);
    worker.set("sale", 2);
    disk.restore(&backup);
    worker.maintain();
    assert_eq!(Worker::start(&disk, 2).keys(), worker.keys());
    disk.backup().iter().for_each(|file| disk.remove(&file.path).expect("a file"));
    disk.remove(Path::new("/data")).expect("a directory");
    worker.maintain();
    assert_eq!(Worker::start(&disk, 3).keys(), worker.keys());
}

#[test]
fn a_slot_has_only_one_note_although_its_file_is_moved_or_has_a_hard_link() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    worker.host.totals("hits/").add("alice", 1, MINUTE).expect("room");
    worker.maintain();
    disk.rename(&disk.backup()[1].path, Path::new("/moved.slot")).expect("a file");
    worker.maintain();
    assert_eq!(Vec::from_iter(disk.backup()[1..].iter().map(|it| it.bytes.len())), [48, 0]);
    // An open file stands for the other link.
    let link = disk.open(&disk.backup()[1].path, Access::Read).expect("a file");
    worker.host.close().expect("a working disk");
    Worker::start(&disk, 2);
    assert_eq!(link.stat().expect("a file").len, 0);
}

#[test]
fn a_damaged_file_is_read_as_far_as_possible_and_kept_and_ends_the_slots() {
    for has_sibling in [false, true] {
        let disk = FakeDisk::default();
        let worker = Worker::start(&disk, 1);
        let sibling = has_sibling.then(|| Worker::start(&disk, 2));
        worker.host.totals("hits/").add("alice", 1, MINUTE).expect("room");
        worker.maintain();
        let slot = worker.dir().saving().slot.as_ref().map(|it| it.note.slot);
        ["one", "two", "six"].into_iter().for_each(|key| worker.set(key, 2));
        drop(worker);
        let mut file = first_file(&disk);
        let at = file.bytes.windows(3).position(|part| part == b"two").expect("the key");
        file.bytes[at] ^= 1;
        disk.restore(&file);

        let found_earlier = sibling.as_ref().map(Worker::maintain);
        let worker = Worker::start(&disk, 3);
        assert_eq!(Vec::from_iter(worker.keys().into_keys().skip(1)), [b"one", b"six"]);
        assert_ne!(worker.dir().saving().slot.as_ref().map(|it| it.note.slot), slot);
        let kept = format!("{}.damaged", file.path.display());
        let warnings = &found_earlier.unwrap_or(worker.findings).warnings;
        assert!(matches!(&warnings[..], [text] if text.contains(&kept)));
        assert!(
            disk.backup().iter().any(|it| it.path == Path::new(&kept) && it.bytes == file.bytes)
        );
    }
}

#[test]
fn a_file_that_cannot_be_used_is_a_problem_and_stays() {
    let disk = FakeDisk::default();
    Worker::start(&disk, 1).set("sale", 2);
    let stem = first_file(&disk).path.with_extension("");
    let [folder, newer] =
        ["folder", "newer"].map(|it| PathBuf::from(format!("{}{it}.keys", stem.display())));
    disk.create_dir_all(&folder).expect("a directory");
    let bytes = b"plasmid shared keys\n\x02\0\0\0".into();
    disk.restore(&SavedFile { path: newer.clone(), bytes, modified: None });

    let worker = Worker::start(&disk, 2);
    worker.set("more", 2);
    assert_eq!(worker.keys().len(), 2);
    for problems in [&worker.findings.problems, &worker.maintain().problems] {
        let names = |path: &Path| problems.iter().any(|one| one.contains(&*path.to_string_lossy()));
        assert!(problems.len() == 2 && names(&folder) && names(&newer), "{problems:?}");
    }
    disk.remove(&folder).and_then(|()| disk.remove(&newer)).expect("both have stayed");
    assert_eq!(worker.maintain().problems, [""; 0]);
}

#[test]
fn a_purge_holds_beside_the_file_of_a_frozen_worker() {
    // In a batch, the host forgets the first deletes before it saves. A power cut can tear a file.
    for (batch_len, torn_end) in [(1, 0), (9, 0), (1, 40)] {
        let disk = FakeDisk::default();
        let config = Config { remembered: 2, ..Config::default() };
        let start = |disk: &FakeDisk, id| {
            Worker::start_in(Arc::new(disk.clone()), Path::new("/data"), id, config.clone())
        };
        let writer = start(&disk, 1);
        (0..10).for_each(|key| writer.set([key], 2));
        let frozen = start(&disk, 2);
        writer.set([0], 3);
        for batch in Vec::from_iter(1..10).chunks(batch_len) {
            let delete = |host: &mut plasmid_core::Host| {
                batch.iter().all(|key| host.delete_shared(&[*key]).is_ok())
            };
            assert_eq!(writer.host.change(delete), Ok(true));
        }
        let expected = BTreeMap::from([(vec![0], vec![7; 3])]);
        // The times of the copies decide which one is read first.
        for times in [[1, 2], [2, 1]] {
            let copy = FakeDisk::default();
            for (mut file, time) in disk.backup().into_iter().zip(times) {
                file.bytes.extend(vec![0; torn_end]);
                copy.restore(&SavedFile { modified: Some(time * MINUTE), ..file });
            }
            assert_eq!(start(&copy, 3).keys(), expected);
        }
        drop(writer);
        frozen.maintain();
        assert_eq!(frozen.keys(), expected);
    }
}

#[test]
fn a_copy_is_whole_however_long_ago_its_files_were_listed() {
    for manners in [Manners::Linux, Manners::Windows] {
        let disk = FakeDisk::new(manners, 1);
        let mut rng = Rng::with_seed(1);
        let mut workers = vec![Worker::start(&disk, 1), Worker::start(&disk, 2)];
        let listed = Vec::from_iter(disk.backup().into_iter().map(|file| file.path));
        for id in 3..40 {
            // A successor starts before or after the end of a worker.
            let mut ended = rng.bool().then(|| workers.remove(0));
            if !rng.bool() {
                ended = None;
            }
            workers.resize_with(2, || Worker::start(&disk, id));
            drop(ended);
            workers.iter().for_each(|worker| worker.set("page", 100_000 + id as usize));
            workers.iter().for_each(|worker| drop(worker.maintain()));
            let copy = FakeDisk::default();
            for file in disk.backup().iter().filter(|it| listed.contains(&it.path)) {
                copy.restore(file);
            }
            assert!(Worker::start(&copy, id).keys() == workers[1].keys(), "step {id}");
        }
    }
}

#[test]
fn a_copy_that_ends_within_its_first_keys_says_so() {
    let disk = FakeDisk::default();
    (1..=4).for_each(|id| Worker::start(&disk, id).set([id as u8], 50_000));
    drop(Worker::start(&disk, 5));
    let mut file = first_file(&disk);
    file.bytes.truncate(150_000);
    disk.restore(&file);
    disk.set_free_bytes(Some(0));
    assert!(Worker::start(&disk, 6).findings.warnings[0].contains("incomplete"));
    disk.set_free_bytes(None);
    let worker = Worker::start(&disk, 7);
    assert_eq!(worker.keys().len(), 2);
    assert!(matches!(&worker.findings.warnings[..], [text] if text.contains("incomplete")));
}

#[test]
fn the_file_of_a_closed_worker_is_kept_as_damaged_wherever_it_is_cut() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    (0..5).for_each(|key| worker.set([key], 2));
    worker.host.close().expect("a working disk");
    let whole = first_file(&disk);
    for len in 0..=whole.bytes.len() {
        let disk = FakeDisk::default();
        let bytes = whole.bytes[..len].to_vec();
        disk.restore(&SavedFile { path: whole.path.clone(), bytes: bytes.clone(), modified: None });
        let worker = Worker::start(&disk, 2);
        if len == whole.bytes.len() {
            assert_eq!((worker.keys().len(), worker.findings.warnings.len()), (5, 0));
        } else {
            assert_eq!(worker.findings.warnings.len(), 1, "{len}");
            assert!(disk.backup().iter().any(|file| file.bytes == bytes), "{len}");
        }
    }
}

#[test]
fn a_copy_that_is_put_back_after_a_close_or_a_restart_replaces_no_newer_write() {
    for closes in [false, true] {
        let disk = FakeDisk::default();
        let worker = Worker::start(&disk, 1);
        worker.set("sale", 2);
        let backup = first_file(&disk);
        worker.host.shared().delete("sale").expect("a working disk");
        closes.then(|| worker.host.close().expect("a working disk"));
        drop(worker);
        drop((!closes).then(|| Worker::start(&disk, 2)));
        disk.restore(&backup);
        assert!(Worker::start(&disk, 3).keys().is_empty());
    }
}

const OLD_RELEASE: &str = "cannot use '/data': a running process of plasmid 0.1.2 or older keeps \
                           its keys there: upgrade that process to 0.1.5 first, or stop it";

/// Returns a file with the key `old`, as 0.1.2 writes it: without empty frames.
fn file_of_old_release() -> SavedFile {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 9);
    worker.set("old", 2);
    let view = worker.host.read(|host| host.view().clone()).expect("no panic");
    let frames = plasmid_core::persist::all_shared(&view).flat_map(|it| keys_file::frame(&it));
    let path =
        PathBuf::from(first_file(&disk).path.to_string_lossy().replace(".keys", "-old.keys"));
    SavedFile {
        path,
        bytes: keys_file::header().into_iter().chain(frames).collect(),
        modified: None,
    }
}

#[test]
fn a_directory_is_refused_until_a_process_of_an_old_release_has_ended() {
    let disk = FakeDisk::default();
    Worker::start(&disk, 1).set("new", 2);
    let old = file_of_old_release();
    disk.restore(&old);
    let claim = disk.claim(&old.path).expect("a free file");
    let files = || Vec::from_iter(disk.backup().into_iter().map(|it| (it.path, it.bytes)));
    let before = files();

    let refused =
        Worker::try_start_in(Arc::new(disk.clone()), Path::new("/data"), 2, Config::default());
    assert_eq!(refused.err().expect("a refusal").to_string(), OLD_RELEASE);
    assert_eq!(files(), before);

    drop(claim);
    let worker = Worker::start(&disk, 3);
    assert_eq!(Vec::from_iter(worker.keys().into_keys()), [b"new", b"old"]);
    assert!(worker.findings.problems.is_empty() && worker.findings.warnings.is_empty());
}

/// The claim stands for a worker that has started a moment earlier, and takes the old file over.
#[test]
fn a_short_claim_of_an_old_file_causes_no_refusal() {
    let path = std::env::temp_dir().join(format!("plasmid-old-{}", std::process::id()));
    let old = file_of_old_release();
    let file = path.join(old.path.file_name().expect("a name"));
    std::fs::create_dir_all(&path).expect("a directory");
    std::fs::write(&file, old.bytes).expect("a file");
    let claim = RealFiles.claim(&file).expect("a free file");
    thread::spawn(move || {
        thread::sleep(Duration::from_millis(200));
        drop(claim);
    });
    assert_eq!(Worker::start_in(Arc::new(RealFiles), &path, 1, Config::default()).keys().len(), 1);
    std::fs::remove_dir_all(path).expect("a directory");
}

/// The claims stand for a worker that takes the old file over, and waits for a slow disk meanwhile.
#[test]
fn a_long_claim_of_an_old_file_causes_no_refusal_if_a_newer_process_runs() {
    for suffix in [".new", ".keys"] {
        let disk = FakeDisk::default();
        drop(Worker::start(&disk, 1));
        let mut own = first_file(&disk);
        own.path = own.path.to_string_lossy().replace(".keys", &format!("-own{suffix}")).into();
        let old = file_of_old_release();
        let _claims = [old, own].map(|file| {
            disk.restore(&file);
            disk.claim(&file.path).expect("a free file")
        });
        assert_eq!(Vec::from_iter(Worker::start(&disk, 2).keys().into_keys()), [b"old"]);
    }
}

#[test]
fn an_old_release_that_starts_later_sees_no_name_used_again() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    let first = first_file(&disk).path;
    let old = file_of_old_release();
    disk.restore(&old);
    let claim = disk.claim(&old.path).expect("a free file");
    (0..4).for_each(|_| worker.set("page", 100_000));
    assert_eq!(worker.maintain().problems, [""; 0]);
    assert!(disk.stat(&first).is_err());

    drop(claim);
    assert_eq!(worker.maintain().problems, [""; 0]);
    assert_eq!(worker.keys().len(), 2);
}

#[test]
fn the_last_worker_on_a_full_volume_gets_the_room_of_the_others() {
    let disk = FakeDisk::default();
    disk.set_free_bytes(Some(1 << 20));
    let mut workers = Vec::from_iter((1..=5).map(|id| Worker::start(&disk, id)));
    let mut refused = 0;
    for key in 0..30 {
        refused +=
            workers.iter().filter(|it| it.host.shared().set([key], [7; 10_000]).is_err()).count();
    }
    assert!(refused > 50);
    workers.drain(..4);
    workers[0].maintain();
    drop(workers);
    // A restart needs only the room for one file.
    disk.set_free_bytes(Some(320_000));
    let worker = Worker::start(&disk, 6);
    assert_eq!((worker.keys().len(), worker.findings.warnings.len()), (30, 0));
}

#[test]
fn writes_use_the_room_that_another_program_has_left() {
    let disk = FakeDisk::default();
    disk.set_free_bytes(Some(1 << 20));
    let worker = Worker::start(&disk, 1);
    worker.set("page", 300_000);
    worker.set("page", 100_000);
    disk.set_free_bytes(Some(48_000));
    worker.set("sale", 2_000);
    assert!(matches!(&worker.maintain().problems[..], [text] if text.contains("replaced values")));
    // This worker has no room for a file.
    let late = Worker::start(&disk, 2);
    assert_eq!(late.keys(), worker.keys());
    assert!(late.host.shared().delete("sale").is_err());
    assert!(late.host.close().is_err_and(|error| error.is_shortage()));
    // The worker leaves enough for a new file, once the other program takes a little less.
    assert!(!(0..50).all(|_| worker.host.shared().set("sale", [7; 2_000]).is_ok()));
    disk.set_free_bytes(Some(worker.dir().place.free_bytes() + 80_000));
    assert_eq!(worker.maintain().problems, [""; 0]);
}

#[test]
fn a_write_does_not_wait_for_a_thread_that_waits_for_the_disk() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    let _syncer = worker.dir().syncer().expect("an open directory");
    // The second batch has more changes than the host remembers.
    for (count, value) in [(1, b"old"), (70_000_u32, b"new")] {
        let write = |host: &mut plasmid_core::Host| {
            (0..count).all(|at| host.set_shared(&[at as u8], value, None).is_ok())
        };
        assert_eq!(worker.host.change(write), Ok(true));
        assert_eq!(Worker::start(&disk, 2).keys(), worker.keys());
    }
}

#[test]
fn no_write_is_lost_while_the_file_is_replaced() {
    let disk = FakeDisk::default();
    let worker = Worker::start(&disk, 1);
    thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for key in 0..=255 {
                worker.set([key], 2);
                assert_eq!(Worker::start(&disk, 2).keys().len(), usize::from(key) + 1);
            }
        });
        while !writer.is_finished() {
            let syncer = worker.dir().syncer().expect("an open directory");
            worker.dir().replace(&syncer, 0, worker.host.lock()).expect("a working disk");
        }
    });
}

#[test]
fn peers_can_get_only_one_add_that_the_directory_lacks() {
    let worker = Worker::start(&FakeDisk::default(), 1);
    let hits = worker.host.totals("hits/");
    let total = || hits.get("alice").expect("no overflow");
    thread::scope(|scope| {
        let _slow_disk = worker.dir().saving();
        let add = || hits.add("alice", 1, MINUTE).expect("room");
        let threads = [add; 4].map(|add| scope.spawn(add));
        while total() == 0 && !threads[0].is_finished() {
            thread::yield_now();
        }
        // The delay only gives the other threads a chance to break the rule.
        thread::sleep(Duration::from_millis(20));
        assert_eq!(total(), 1);
    });
    assert_eq!(total(), 4);
}

#[test]
fn a_loop_of_adds_does_not_overtake_a_waiting_thread() {
    let worker = Worker::start(&FakeDisk::default(), 1);
    let has_added = AtomicBool::new(false);
    let dir = worker.dir();
    thread::scope(|scope| {
        let first = dir.lock_adds();
        scope.spawn(|| {
            let _second = dir.lock_adds();
            has_added.store(true, Ordering::Relaxed);
        });
        let deadline = Instant::now() + MINUTE;
        while dir.next_to_add.try_lock().is_ok() {
            assert!(Instant::now() < deadline, "the other thread does not queue");
            thread::sleep(Duration::from_millis(1));
        }
        drop(first);
        let _third = dir.lock_adds();
        assert!(has_added.load(Ordering::Relaxed));
    });
}

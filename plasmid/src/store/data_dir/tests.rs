//! Tests with real files. Dropping a `DataDir` without closing it is what `kill -9` does to it.

mod lives;
mod slots;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Process, persist};

use super::place::Place;
use super::{DataDir, Findings};
use crate::lock::Lock;
use crate::skip::skip;

/// A directory that is deleted at the end of the test.
struct Temporary(PathBuf);

impl Temporary {
    fn new(name: &str) -> Self {
        Temporary(std::env::temp_dir().join(format!("plasmid-{name}-{}", std::process::id())))
    }

    fn files(&self) -> Vec<PathBuf> {
        fs::read_dir(&self.0)
            .expect("a directory")
            .map(|one| one.expect("an entry").path())
            .collect()
    }
}

impl Drop for Temporary {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn host(config: Config, id: u64) -> Lock {
    let process = Process { generation: 1, nonce: id, seed: 1 };
    Lock::new(plasmid_core::Host::new(&id.to_be_bytes(), process, config).expect("an id"))
}

struct Worker {
    host: Lock,
    dir: DataDir,
    findings: Findings,
}

impl Worker {
    fn start(path: &Path, cluster: &str) -> Self {
        let host = host(Config { cluster: cluster.into(), ..Config::default() }, 1);
        let (dir, findings) = DataDir::open(path, &host).expect("a usable directory");
        Worker { host, dir, findings }
    }

    /// Starts a worker that remembers only two deletes, on a volume that `gauge` measures.
    fn start_on(path: &Path, id: u64, gauge: fn(&Path) -> Option<u64>) -> Self {
        let host = host(Config { remembered: 2, ..Config::default() }, id);
        let mut place = Place::create(path, 0).expect("a usable directory");
        place.gauge = gauge;
        let (dir, findings) = DataDir::open_at(place, &host).expect("a usable directory");
        Worker { host, dir, findings }
    }

    /// Like [`write`](Worker::write), but does not save. Returns the records for the siblings.
    fn change(&self, second: u64, key: &[u8], value: Option<&[u8]>) -> Vec<u8> {
        let write = |host: &mut plasmid_core::Host| {
            let mut position = persist::SharedPosition::now(host);
            host.tick(Duration::from_secs(1_800_000_000 + second));
            host.set_shared(key, value.unwrap_or_default(), None).expect("a valid write");
            if value.is_none() {
                host.delete_shared(key).expect("a valid write");
            }
            persist::shared_since(host, &mut position).expect("one change")
        };
        self.host.write(write).expect("no panic")
    }

    /// Takes in the write of a sibling, as from the ring: without its ledger, and without saving.
    fn receive(&self, records: &[u8]) {
        let taken = self.host.write(|host| persist::salvage_shared(host, records));
        taken.expect("no panic").expect("valid records");
    }

    fn maintain(&self) -> Findings {
        self.dir.maintain(&self.host).expect("a working disk")
    }

    /// Sets a key at the time `second`, or with `None` deletes it.
    fn write(&mut self, second: u64, key: &[u8], value: Option<&[u8]>) {
        self.change(second, key, value);
        self.dir.save(&self.host).expect("a working disk");
    }

    fn keys(&self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let entries = |host: &plasmid_core::Host| {
            let all = host.view().shared_entries().into_iter();
            all.map(|one| (one.key.into(), one.value.unwrap_or_default().into())).collect()
        };
        self.host.read(entries).expect("no panic")
    }
}

#[test]
fn a_new_process_has_every_write_whatever_the_others_have_done() {
    let (dir, mut rng) = (Temporary::new("any-order"), Rng::with_seed(1));
    let (mut workers, mut expected) = (Vec::<Worker>::new(), BTreeMap::new());
    let mut most = 0;
    for second in 0..1500 {
        let at = rng.usize(..workers.len().max(1));
        match rng.u8(..12) {
            kind if workers.is_empty() || kind < 2 && workers.len() < 5 => {
                workers.push(Worker::start(&dir.0, "shop"));
                assert_eq!(workers[workers.len() - 1].keys(), expected, "step {second}");
                assert_eq!(dir.files().len(), workers.len());
                most = most.max(workers.len());
            }
            0..=2 => drop(workers.swap_remove(at)),
            3 => {
                let Worker { host, dir, .. } = workers.swap_remove(at);
                dir.close(&host).expect("a working disk");
            }
            4 => drop(workers[at].maintain()),
            kind => {
                let (key, value) = ([rng.u8(..20)], u64::to_le_bytes(second));
                workers[at].write(second, &key, (kind < 9).then_some(&value));
                match kind < 9 {
                    true => expected.insert(key.into(), value.into()),
                    false => expected.remove(&key[..]),
                };
            }
        }
    }
    assert!(most >= 4 && !expected.is_empty());
}

#[test]
fn processes_that_start_and_end_at_once_lose_nothing() {
    let dir = Temporary::new("at-once");
    std::thread::scope(|scope| {
        for thread in 0..4 {
            let path = &dir.0;
            scope.spawn(move || {
                for round in 0..25 {
                    let mut worker = Worker::start(path, "shop");
                    assert_eq!(worker.keys().keys().filter(|key| key[0] == thread).count(), round);
                    worker.write(0, &[thread, round as u8], Some(b"on"));
                }
            });
        }
    });
    assert_eq!(Worker::start(&dir.0, "shop").keys().len(), 100);
    assert_eq!(dir.files().len(), 1);
}

#[test]
fn a_file_does_not_grow_with_the_writes_and_returns_if_it_is_deleted() {
    let dir = Temporary::new("growth");
    let mut worker = Worker::start(&dir.0, "shop");
    for second in 0..300 {
        worker.write(second, b"key", Some(&[second as u8; 10_000]));
        if worker.dir.is_oversized() {
            worker.maintain();
        }
        assert!(fs::metadata(&dir.files()[0]).expect("a file").len() < 100_000);
    }
    if fs::remove_dir_all(&dir.0).is_err() {
        return skip("this file system cannot delete a directory with an open file");
    }
    worker.maintain();
    assert_eq!(Worker::start(&dir.0, "shop").keys(), worker.keys());
}

#[test]
fn a_running_process_takes_over_the_last_write_of_a_killed_one() {
    let dir = Temporary::new("take-over");
    let survivor = Worker::start(&dir.0, "shop");
    Worker::start(&dir.0, "shop").write(0, b"sale", Some(b"on"));
    survivor.maintain();
    assert_eq!((survivor.keys().len(), dir.files().len()), (1, 1));
}

#[test]
fn clusters_in_one_directory_stay_apart() {
    let dir = Temporary::new("clusters");
    Worker::start(&dir.0, "shop").write(0, b"sale", Some(b"on"));
    assert!(Worker::start(&dir.0, "blog").keys().is_empty());
    assert_eq!(Worker::start(&dir.0, "shop").keys().len(), 1);
}

#[test]
fn a_damaged_file_is_read_as_far_as_possible_and_kept() {
    let dir = Temporary::new("damage");
    let mut worker = Worker::start(&dir.0, "shop");
    [b"one", b"two", b"six"].into_iter().for_each(|key| worker.write(0, key, Some(b"on")));
    drop(worker);
    let path = &dir.files()[0];
    let mut bytes = fs::read(path).expect("a file");
    let at = bytes.windows(3).position(|part| part == b"two").expect("the key");
    bytes[at] ^= 1;
    fs::write(path, &bytes).expect("a file");

    let worker = Worker::start(&dir.0, "shop");
    assert_eq!(Vec::from_iter(worker.keys().into_keys()), [b"one", b"six"]);
    let kept = format!("{}.damaged", path.display());
    assert!(matches!(&worker.findings.warnings[..], [text] if text.contains(&kept)));
    assert_eq!(fs::read(kept).expect("the damaged file"), bytes);
}

#[test]
fn a_write_does_not_wait_for_a_thread_that_waits_for_the_disk() {
    let dir = Temporary::new("slow-disk");
    let worker = Worker::start(&dir.0, "shop");
    let _turn = worker.dir.turn().expect("an open directory");
    // The second batch has more changes than the host remembers.
    for (count, value) in [(1, b"old"), (70_000_u32, b"new")] {
        let write = |host: &mut plasmid_core::Host| {
            host.tick(Duration::from_secs(1_800_000_000));
            (0..count).try_for_each(|at| host.set_shared(&[at as u8], value, None).map(drop))
        };
        worker.host.write(write).expect("no panic").expect("valid writes");
        worker.dir.save(&worker.host).expect("a working disk");
        assert_eq!(Worker::start(&dir.0, "shop").keys(), worker.keys());
    }
}

#[test]
fn no_write_is_lost_while_the_file_is_replaced() {
    let dir = Temporary::new("replacing");
    let worker = Worker::start(&dir.0, "shop");
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for key in 0..=255 {
                let set = |host: &mut plasmid_core::Host| host.set_shared(&[key], b"on", None);
                worker.host.write(set).expect("no panic").expect("a valid write");
                worker.dir.save(&worker.host).expect("a working disk");
                assert_eq!(Worker::start(&dir.0, "shop").keys().len(), usize::from(key) + 1);
            }
        });
        while !writer.is_finished() {
            let turn = worker.dir.turn().expect("an open directory");
            worker.dir.replace(&turn, 0, &worker.host).expect("a working disk");
        }
    });
}

#[test]
fn a_file_that_cannot_be_used_is_a_problem_and_stays() {
    let dir = Temporary::new("unusable");
    Worker::start(&dir.0, "shop").write(0, b"sale", Some(b"on"));
    let [folder, newer] = ["folder.keys", "newer.keys"].map(|name| {
        PathBuf::from(format!("{}{name}", dir.files()[0].to_string_lossy().replace(".keys", "")))
    });
    fs::create_dir(&folder).expect("a directory");
    fs::write(&newer, b"plasmid shared keys\n\x02\0\0\0").expect("a file");

    let mut worker = Worker::start(&dir.0, "shop");
    worker.write(1, b"more", Some(b"on"));
    assert_eq!(worker.keys().len(), 2);
    for problems in [&worker.findings.problems, &worker.maintain().problems] {
        let names = |path: &Path| problems.iter().any(|one| one.contains(&*path.to_string_lossy()));
        assert!(problems.len() == 2 && names(&folder) && names(&newer), "{problems:?}");
    }
    fs::remove_dir(folder).and_then(|()| fs::remove_file(newer)).expect("both have stayed");
    assert_eq!(worker.maintain().problems, [""; 0]);
}

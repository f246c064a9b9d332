//! Tests with real files. Dropping a `DataDir` without closing it is what `kill -9` does to it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Process};

use super::DataDir;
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

struct Worker {
    host: Lock,
    dir: DataDir,
}

impl Worker {
    fn start(path: &Path, cluster: &str) -> Self {
        let config = Config { cluster: cluster.into(), ..Config::default() };
        let process = Process { generation: 1, nonce: 1, seed: 1 };
        let host = Lock::new(plasmid_core::Host::new(b"worker", process, config).expect("an id"));
        let dir = DataDir::open(path, &host).expect("a usable directory");
        Worker { host, dir }
    }

    /// Sets a key at the time `second`, or with `None` deletes it.
    fn write(&mut self, second: u64, key: &[u8], value: Option<&[u8]>) {
        let write = |host: &mut plasmid_core::Host| {
            host.tick(Duration::from_secs(1_800_000_000 + second));
            host.set_shared(key, value.unwrap_or_default(), None).expect("a valid write");
            if value.is_none() {
                host.delete_shared(key).expect("a valid write");
            }
        };
        self.host.write(write).expect("no panic");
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
                let Worker { host, mut dir } = workers.swap_remove(at);
                dir.close(&host).expect("a working disk");
            }
            4 => {
                let Worker { host, dir } = &mut workers[at];
                dir.adopt_orphans(host).expect("a working disk");
            }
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
        assert!(fs::metadata(&dir.files()[0]).expect("a file").len() < 100_000);
    }
    if fs::remove_dir_all(&dir.0).is_err() {
        return skip("this file system cannot delete a directory with an open file");
    }
    worker.dir.sync(&worker.host).expect("a working disk");
    assert_eq!(Worker::start(&dir.0, "shop").keys(), worker.keys());
}

#[test]
fn a_running_process_takes_over_the_last_write_of_a_killed_one() {
    let dir = Temporary::new("take-over");
    let mut survivor = Worker::start(&dir.0, "shop");
    Worker::start(&dir.0, "shop").write(0, b"sale", Some(b"on"));
    survivor.dir.adopt_orphans(&survivor.host).expect("a working disk");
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
    assert!(matches!(&worker.dir.warnings[..], [text] if text.contains(&kept)));
    assert_eq!(fs::read(kept).expect("the damaged file"), bytes);
}

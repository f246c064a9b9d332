//! Tests in which another thread changes the host, or the disk fails, while the store accesses it.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use super::*;
use crate::store::disk::FileDisk;
use crate::sys::fake_disk::FakeDisk;
use crate::sys::file_system::FileSystem as _;

const MS: Duration = Duration::from_millis(1);
const HOUR: Duration = Duration::from_secs(3600);
const START: Duration = Duration::from_secs(500_000 * 3600);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no thread has panicked")
}

/// A disk with one process at a time.
#[derive(Default)]
struct Machine(FakeDisk);

impl Machine {
    /// Kills the last process, and starts another one.
    fn open(&mut self, nonce: u64, durability: Durability) -> (Arc<Lock>, Store) {
        self.0.set_hook(None);
        self.0.kill();
        self.0 = self.0.spawn();
        let process = Process { generation: 1, nonce, seed: nonce };
        let file = FileDisk::open_on(Arc::new(self.0.clone()), Path::new("/state"));
        let state = DurableState { durability, ..DurableState::on(file.expect("a free file")) };
        let opened = Store::open(b"a", process, Config::default(), state);
        let (host, store) = opened.expect("the file opens");
        (Arc::new(host), store)
    }

    /// Runs `work` on the host before each call of the disk, as another thread could.
    fn at_each_call(&self, host: &Arc<Lock>, mut work: impl FnMut(&mut Host) + Send + 'static) {
        let host = Arc::clone(host);
        self.0.set_hook(Some(Box::new(move || host.write(&mut work).expect("no panic"))));
    }

    /// The sequence number of the current file.
    fn number(&self) -> u64 {
        Contents::read(&self.0.backup()[0].bytes).expect("a valid file").number
    }
}

fn has_lease(host: &Lock) -> bool {
    host.read(|host| host.get(b"lease").is_some()).expect("a host")
}

fn tick(host: &Lock, store: &mut Store, at: Duration) {
    host.write(|host| host.tick(START + at)).expect("a host");
    store.maintain(host).expect("a working disk");
}

/// A change that is accepted during `close` must be in the file. The host is relaxed, so peers may
/// already have seen the change.
#[test]
fn a_change_during_a_close_is_stored_or_refused() {
    let mut disk = Machine::default();
    let (host, mut store) = disk.open(1, Durability::Relaxed);
    let last = Arc::new(Mutex::new(0));
    let accepted = Arc::clone(&last);
    disk.at_each_call(&host, move |host| {
        if let Ok(version) = host.set(b"color", b"red") {
            *lock(&accepted) = version;
        }
    });
    host.write(|host| host.set(b"color", b"blue")).expect("a host").expect("within the limits");
    store.close(&host).expect("a working disk");
    assert!(*lock(&last) > 1);
    let (host, _store) = disk.open(2, Durability::Relaxed);
    let own = |host: &Host| host.participant(b"a").map(|own| (own.generation(), own.max_version()));
    assert_eq!(host.read(own), Ok(Some((1, *lock(&last)))));
}

/// The store then writes the file again, in the middle of its close.
#[test]
fn a_close_can_lose_its_file_at_one_step_and_be_killed_at_a_later_one() {
    for durability in [Durability::Full, Durability::Relaxed] {
        for (lost_at, killed_at) in (0..10).flat_map(|at| (at + 1..40).map(move |end| (at, end))) {
            let mut disk = Machine::default();
            let (host, mut store) = disk.open(1, durability);
            let (process, mut step) = (disk.0.clone(), 0);
            disk.0.set_hook(Some(Box::new(move || {
                if step == lost_at {
                    let _ = process.remove(Path::new("/state"));
                } else if step == killed_at {
                    process.kill();
                }
                step += 1;
            })));
            let _ = store.close(&host);
            disk.open(2, durability);
        }
    }
}

/// A TTL that was set before the first tick must count from that tick, not from the Unix epoch.
#[test]
fn the_first_tick_can_come_while_the_file_is_written() {
    let mut disk = Machine::default();
    let (host, mut store) = disk.open(1, Durability::Full);
    host.write(|host| host.set_expiring(b"lease", b"mine", 2 * HOUR))
        .expect("a host")
        .expect("within the limits");
    let mut now = START;
    disk.at_each_call(&host, move |host| {
        now += 10 * MS;
        host.tick(now);
    });
    store.maintain(&host).expect("a working disk");
    let (host, mut store) = disk.open(2, Durability::Full);
    tick(&host, &mut store, HOUR);
    assert!(has_lease(&host));
    tick(&host, &mut store, 4 * HOUR);
    assert!(!has_lease(&host));
}

/// A tick must not add a record after the one that marks the shutdown, or the file could not be
/// reopened.
#[test]
fn a_tick_can_come_at_any_step_of_a_close() {
    for (step, had_clock) in (0..10).flat_map(|step| [(step, false), (step, true)]) {
        let mut disk = Machine::default();
        let (host, mut store) = disk.open(1, Durability::Full);
        if had_clock {
            tick(&host, &mut store, Duration::ZERO);
        }
        let (host, mut store) = disk.open(2, Durability::Full);
        let lease = host.write(|host| host.set_expiring(b"lease", b"mine", HOUR));
        lease.expect("a host").expect("within the limits");
        let mut steps = 0;
        disk.at_each_call(&host, move |host| {
            if steps == step {
                host.tick(START + HOUR);
            }
            steps += 1;
        });
        store.close(&host).expect("a working disk");
        let (host, _store) = disk.open(3, Durability::Full);
        assert!(has_lease(&host), "step {step}, had a clock: {had_clock}");
    }
}

/// Covers ticks and writes directly after `persist::end`, where no disk hook can run.
#[test]
fn a_closed_host_produces_no_more_records() {
    let recovery = |nonce| {
        let process = Process { generation: 1, nonce, seed: nonce };
        Recovery::new(b"a", process, Config::default(), Durability::Full).expect("a host")
    };
    let mut host = recovery(1).finish().expect("a host");
    let mut stored: Vec<Vec<u8>> = Checkpoint::new(&mut host).records().collect();
    let mut save = |host: &mut Host| {
        while let Some(unsaved) = persist::unsaved(host) {
            stored.push(unsaved.bytes().to_vec());
            persist::saved(host, unsaved);
        }
    };
    host.set_expiring(b"lease", b"mine", HOUR).expect("within the limits");
    save(&mut host);
    persist::end(&mut host);
    host.tick(START);
    host.tick(START + HOUR);
    assert_eq!(host.set(b"k", b"v"), Err(plasmid_core::Error::Store));
    assert_eq!(host.renew(), Err(plasmid_core::Error::Store));
    save(&mut host);

    let mut recovery = recovery(2);
    stored.iter().for_each(|records| recovery.read(records).expect("valid records"));
    let host = recovery.finish().expect("a host");
    assert_eq!(host.get(b"lease"), Some(&b"mine"[..]));
}

/// A value expires while the file is replaced. The new file still contains it, so the next process
/// must delete it.
#[test]
fn no_value_outlives_its_deadline_because_the_file_was_replaced() {
    let mut disk = Machine::default();
    let (host, mut store) = disk.open(1, Durability::Full);
    tick(&host, &mut store, Duration::ZERO);
    let mut now = START;
    disk.at_each_call(&host, move |host| {
        now += 10 * MS;
        host.tick(now);
    });
    let before = disk.number();
    let mut round = 0;
    while disk.number() == before {
        let write = |host: &mut Host| {
            host.set(b"k", &[1; 300]).expect("within the limits");
            for n in 1..5 {
                let key = format!("lease {n} {round}");
                host.set_expiring(key.as_bytes(), b"mine", n * 10 * MS).expect("within the limits");
            }
        };
        host.write(write).expect("a host");
        store.commit(&host).expect("a working disk");
        round += 1;
    }
    let (host, mut store) = disk.open(2, Durability::Full);
    tick(&host, &mut store, HOUR);
    let keys = |host: &Host| host.participant(b"a").map(|own| own.len());
    assert_eq!(host.read(keys), Ok(Some(1)), "{round} rounds");
}

#[test]
fn an_error_of_the_disk_does_not_hide_that_the_file_is_renamed() {
    for failing_call in 0..20 {
        let mut disk = Machine::default();
        let (host, mut store) = disk.open(1, Durability::Full);
        let volume = disk.0.spawn();
        volume.rename(Path::new("/state"), Path::new("/state.old")).expect("a file");
        volume.fail_in(Some(failing_call));
        let has_succeeded = store.maintain(&host).is_ok();
        volume.fail_in(None);
        assert!(!has_succeeded || volume.stat(Path::new("/state")).is_ok(), "{failing_call}");
    }
}

/// The first write after a shortage stores the earlier ones, which can make a rewrite due.
#[test]
fn a_write_after_a_shortage_names_the_error_of_the_disk() {
    for failing_call in 0..40 {
        let disk = FakeDisk::default().spawn();
        let file = FileDisk::open_on(Arc::new(disk.clone()), Path::new("/state"));
        let state = DurableState::on(file.expect("a free file"));
        let host = crate::Host::open("a", Config::default(), state).expect("the file opens");
        disk.set_free_bytes(Some(0));
        let overwrite = |host: &mut Host| {
            for round in 0..20 {
                host.set(b"k", &[round; 30_000]).expect("within the limits");
            }
        };
        host.change(overwrite).expect_err("a full disk");
        disk.set_free_bytes(None);
        disk.fail_in(Some(failing_call));
        let result = host.set("k", "small");
        assert_ne!(result, Err(Error::Host(plasmid_core::Error::Store)), "{failing_call}");
    }
}

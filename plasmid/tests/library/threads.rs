//! Tests of the host's lock: fairness, non-blocking calls and poisoning.

use std::hint::spin_loop;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::{Duration, Instant};

use plasmid::{Config, Error, Filter, Host};

fn host() -> Host {
    let host = Host::new("a", Config::default()).expect("a host");
    host.set("k", "v").expect("within the limits");
    host
}

fn work_for(time: Duration) {
    let started = Instant::now();
    while started.elapsed() < time {
        spin_loop();
    }
}

/// Asserts that `patient` waits for few turns of three threads that run `greedy` in a loop.
fn does_not_starve(greedy: impl Fn() + Sync, patient: impl Fn()) {
    // A starved call ends, because the greedy threads pause after this many turns.
    const STARVED: u64 = 1_000;
    let turns = AtomicU64::new(0);
    let mut waits = Vec::new();
    for _ in 0..21 {
        let limit = AtomicU64::new(u64::MAX);
        thread::scope(|scope| {
            let start = turns.load(SeqCst);
            for _ in 0..3 {
                scope.spawn(|| {
                    while turns.load(SeqCst) < limit.load(SeqCst) {
                        greedy();
                        turns.fetch_add(1, SeqCst);
                    }
                });
            }
            // The greedy threads take the lock first.
            while turns.load(SeqCst) < start + 10 {
                thread::sleep(Duration::from_micros(300));
            }
            let before = turns.load(SeqCst);
            limit.store(before + STARVED, SeqCst);
            patient();
            waits.push(turns.load(SeqCst) - before);
            limit.store(0, SeqCst);
        });
    }
    // The median ignores the calls during which the system has suspended this thread.
    waits.sort_unstable();
    assert!(waits[10] < 100, "the calls have waited for {waits:?} turns");
}

/// The readers overlap, so the read lock is never free unless they yield to the writer.
#[test]
fn readers_do_not_starve_a_writer() {
    let host = host();
    let read = || host.read(|_| work_for(Duration::from_micros(200))).expect("a host");
    does_not_starve(read, || assert!(host.set("k", "v").is_ok()));
}

#[test]
fn writers_do_not_starve_a_reader() {
    let host = host();
    let write = || host.change(|_| work_for(Duration::from_micros(200))).expect("a host");
    does_not_starve(write, || assert!(host.get("k").is_ok()));
}

#[test]
fn try_calls_return_their_closure_instead_of_blocking() {
    let host = host();
    let other = host.clone();
    host.read(|_| {
        assert!(matches!(other.try_read(|host| host.get(b"k").is_some()), Ok(Ok(true))));
        assert!(matches!(other.try_change(|host| host.set(b"k", b"w")), Ok(Err(_))));
    })
    .expect("a host");
    host.change(|_| {
        assert!(matches!(other.try_read(|_| ()), Ok(Err(_))));
        assert!(matches!(other.try_change(|_| ()), Ok(Err(_))));
    })
    .expect("a host");
    assert_eq!(host.get("k"), Ok(Some(b"v".to_vec())));
    assert!(matches!(host.try_change(|host| host.set(b"k", b"w")), Ok(Ok(Ok(2)))));
    assert_eq!(host.get("k"), Ok(Some(b"w".to_vec())));
}

/// The panic may have left the host in the middle of a change.
#[test]
fn a_host_refuses_every_call_after_a_panic_in_a_change() {
    let host = host();
    let work = || host.change::<()>(|_| panic!("intentional panic"));
    catch_unwind(AssertUnwindSafe(work)).expect_err("the panic propagates");
    assert_eq!(host.get("k"), Err(Error::Panicked));
    assert_eq!(host.set("k", "v"), Err(Error::Panicked));
    assert_eq!(host.tick(), Err(Error::Panicked));
    assert_eq!(host.initiate(1200), Err(Error::Panicked));
    assert_eq!(host.receive(&[1], 1200).map(drop), Err(Error::Panicked));
    assert_eq!(host.changes(None, 1, Filter::default()).map(drop), Err(Error::Panicked));
    assert_eq!(host.snapshot(), Err(Error::Panicked));
    assert_eq!(host.view().map(drop), Err(Error::Panicked));
    assert!(format!("{host:?}").contains("panicked"));
}

/// A read cannot leave the host inconsistent, so its panic must not poison the lock.
#[test]
fn a_panic_in_a_read_does_no_harm() {
    let host = host();
    let work = || host.read::<()>(|_| panic!("intentional panic"));
    catch_unwind(AssertUnwindSafe(work)).expect_err("the panic propagates");
    assert_eq!(host.set("k", "w"), Ok(2));
}

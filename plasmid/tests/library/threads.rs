//! Tests of the host's lock: fairness, non-blocking calls and poisoning.

use std::hint::spin_loop;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Barrier;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use plasmid::{Config, Error, Filter, Host};

use crate::helpers::TIMEOUT;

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

/// Asserts that `patient` completes twenty times within `TIMEOUT` while three threads run `greedy`
/// in a loop.
fn does_not_starve(greedy: impl Fn() + Sync, patient: impl Fn()) {
    let (is_over, started, start) = (AtomicBool::new(false), Instant::now(), Barrier::new(4));
    thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| {
                start.wait();
                while !is_over.load(Ordering::Relaxed) && started.elapsed() < 2 * TIMEOUT {
                    greedy();
                }
            });
        }
        start.wait();
        for _ in 0..20 {
            // Give the greedy threads time to take the lock first.
            thread::sleep(Duration::from_micros(300));
            patient();
        }
        is_over.store(true, Ordering::Relaxed);
        assert!(started.elapsed() < TIMEOUT, "the thread has waited for {:?}", started.elapsed());
    });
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

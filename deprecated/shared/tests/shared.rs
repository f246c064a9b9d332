//! Uses the crate as a program of the first release does.

#![allow(deprecated)]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::{fs, thread};

use plasmid::core::{Config, Host, Turns};
use plasmid::deprecated::store::{DurableState, StoreError};
use plasmid_shared::{InTurns, Outcome, SharedError, SharedHost};

fn new_path(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("plasmid-shared").join(name);
    if directory.exists() {
        fs::remove_dir_all(&directory).expect("a removable directory");
    }
    fs::create_dir_all(&directory).expect("a directory");
    directory.join("a.state")
}

fn open(path: &Path, is_relaxed: bool) -> SharedHost {
    let opened = DurableState::open(path, b"a", Config::default(), is_relaxed);
    let (host, state) = opened.expect("a usable file");
    SharedHost::durable(host, state)
}

fn in_memory(id: &[u8]) -> SharedHost {
    let process = plasmid::new_process().expect("random numbers");
    SharedHost::new(Host::new(id, process, Config::default()).expect("a host"))
}

#[test]
fn the_changes_of_all_threads_are_stored() -> Outcome<()> {
    let path = new_path("threads");
    let host = &open(&path, false);
    assert!(host.waits() && host.try_change(|host| host.set(b"k", b"v"))?.is_err());
    thread::scope(|scope| {
        for key in 0..4 {
            scope.spawn(move || assert!(matches!(host.change(|a| a.set(&[key], b"v")), Ok(Ok(_)))));
        }
    });
    assert_eq!(host.read(|host| host.len(b"a"))?, 4);
    host.close()?;
    assert_eq!(host.change(|_| ()), Err(SharedError::Store(StoreError::Closed)));
    assert_eq!(host.in_turns(|_| ()), Err(SharedError::Store(StoreError::Closed)));
    assert_eq!(open(&path, false).view(|view| view.len(b"a"))?, 4);
    Ok(())
}

#[test]
fn a_relaxed_host_does_not_wait_and_stores_at_a_tick() -> Outcome<()> {
    let host = open(&new_path("relaxed"), true);
    assert!(!host.waits() && !in_memory(b"a").waits());
    assert_eq!(host.try_change(|host| host.set(b"k", b"v"))?.ok(), Some(Ok(1)));
    assert!(host.read(Host::unsaved_len)? > 0);
    host.tick(1700)?;
    assert_eq!(host.read(|host| (host.unsaved_len(), host.now_ms()))?, (0, Some(1700)));
    Ok(())
}

#[test]
fn a_call_that_must_not_block_returns_its_work() -> Outcome<()> {
    let host = in_memory(b"a");
    assert_eq!(host.try_write(|host| host.set(b"k", b"v"))?.ok(), Some(Ok(1)));
    assert_eq!(host.try_read(|host| host.len(b"a"))?.ok(), Some(1));
    host.write(|_| {
        assert!(host.try_read(|_| ())?.is_err() && host.try_write(|_| ())?.is_err());
        Ok(())
    })?
}

#[test]
fn turns_gossip_and_store_what_they_write() -> Outcome<()> {
    let (a, b) = (open(&new_path("turns"), false), in_memory(b"b"));
    a.in_turns(|turns: &mut InTurns<'_>| {
        assert_eq!(turns.turn(|a| a.set(b"j", b"v")), Ok(1));
        turns.settle();
        assert_eq!(turns.turn(|a| (a.len(b"a"), a.set(b"k", b"v"))), (1, Ok(2)));
    })?;
    let syn = b.in_turns(|b| b.initiate(1200))?.expect("a Syn");
    let syn_ack = a.in_turns(|a| a.receive(&syn, 1200))?.expect("a SynAck");
    b.in_turns(|b| b.receive(&syn_ack, 1200))?.expect("a valid message");
    assert_eq!(b.read(|b| b.len(b"a"))?, 2);
    Ok(())
}

#[test]
fn a_panic_in_a_change_breaks_the_host() {
    let host = in_memory(b"a");
    assert!(catch_unwind(AssertUnwindSafe(|| host.change(|_| panic!("a bug")))).is_err());
    assert_eq!(host.read(|_| ()), Err(SharedError::Broken));
    assert_eq!(host.in_turns(|_| ()), Err(SharedError::Broken));
}

//! Calls every name of the first release that this crate keeps as an alias.

#![allow(deprecated)]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

// These imports would make a name ambiguous if the root defined a second item for it.
use plasmid::core::persist::*;
use plasmid::*;

use crate::helpers::datagram_round;

fn host(id: &[u8], nonce: u64) -> Result<Host, Error> {
    let process = Process { generation: 10 + nonce, nonce, seed: nonce };
    Ok(core::Host::new(id, process, Config::default())?.into())
}

#[test]
fn a_host_reads_numbers_without_a_result() -> Result<(), Error> {
    let (a, b) = (host(b"a", 1)?, host(b"b", 2)?);
    a.tick_at(Duration::from_secs(1))?;
    b.tick_at(Duration::from_secs(1))?;
    for key in ["j", "k", "k"] {
        a.set(key, "v")?;
        b.set(key, "v")?;
    }
    datagram_round(&a, &b, 1200)?;
    datagram_round(&a, &b, 1200)?;
    a.tick_at(Duration::from_millis(1700))?;
    assert_eq!((a.generation(), a.generation_of(b"b"), a.now_ms()), (11, Some(12), Some(1700)));
    assert_eq!((a.status(b"b"), a.max_version(b"b")), (Some(Status::Present), Some(3)));
    assert_eq!((a.len(b"b"), a.acked_version(b"b")), (2, Some(3)));
    assert_eq!((a.last_heard(b"b"), a.staleness(b"b")), (Some(700), Some(700)));
    assert_eq!((a.compact(Some(2))?, a.gc_version(b"a")), (2, Some(2)));
    Ok(())
}

#[test]
fn a_host_reads_its_counters_without_a_result() -> Result<(), Error> {
    let limits = Limits { departed: 0, value_bytes: 5000, ..Limits::default() };
    let a = Host::new("a", Config { limits, ..Config::default() })?;
    let (b, c) = (host(b"b", 2)?, host(b"c", 3)?);
    assert_eq!((a.conflicts(), a.skipped(), a.forgotten(), a.room_needed()), (0, 0, 0, 0));
    b.set("k", "v")?;
    datagram_round(&a, &b, 1200)?;
    b.leave()?;
    datagram_round(&a, &b, 1200)?;
    assert_eq!((a.forgotten(), a.skipped()), (1, 0));
    c.set("k".repeat(8), [0; 6000])?;
    a.receive(&c.receive(&a.initiate(1 << 20)?, 1 << 20)?.message.expect("an answer"), 0)?;
    assert_eq!((a.skipped(), a.conflicts()), (1, 0));
    c.receive(&b.initiate(1200)?, 1200)?;
    assert!(c.room_needed() > 6000);
    c.receive(&host(b"c", 4)?.initiate(1200)?, 1200)?;
    assert_eq!(c.conflicts(), 1);
    Ok(())
}

#[test]
fn a_method_without_a_result_panics_after_an_earlier_panic() -> Result<(), Error> {
    let a = host(b"a", 1)?;
    assert!(catch_unwind(AssertUnwindSafe(|| a.change(|_| panic!("a bug")))).is_err());
    let panic = catch_unwind(AssertUnwindSafe(|| a.len(b"a"))).expect_err("a panic");
    assert_eq!(panic.downcast_ref(), Some(&Error::Panicked.to_string()));
    Ok(())
}

#[test]
fn former_variants_work_in_patterns() -> Result<(), Error> {
    let a = host(b"a", 1)?;
    let other = Host::new("b", Config { cluster: b"other".to_vec(), ..Config::default() })?;
    assert!(matches!(a.receive(&other.initiate(1200)?, 1200), Err(Error::Foreign)));
    assert!(matches!(a.evict("a"), Err(Error::OwnParticipant)));
    assert!(matches!(a.evict("x"), Err(Error::UnknownParticipant)));
    a.leave()?;
    assert!(matches!(a.set("k", "v"), Err(Error::Left)));
    assert!(matches!(Error::from(core::Error::Conflict), Error::Conflict));
    assert!(matches!(Error::from(core::Error::Store), Error::Store));
    assert!(matches!(Error::from(core::Error::Cursor), Error::Cursor));
    Ok(())
}

#[test]
fn the_root_has_the_former_names_of_the_core() -> Result<(), Error> {
    let recovery =
        plasmid::Recovery::new(b"a", new_process()?, Config::default(), Durability::Full);
    let mut a = recovery?.finish()?;
    let checkpoint: plasmid::Checkpoint = Checkpoint::new(&mut a);
    let mut kept: Kept = StoredCopies::new(&checkpoint);
    assert!(kept.catch_up(a.view()).is_empty());
    a.set(b"k", b"v")?;
    let unsaved: plasmid::Unsaved = unsaved(&mut a).expect("a change");
    saved(&mut a, unsaved);
    let kind = a.changes(None, 10, Filter::default()).list.last().and_then(Change::kind);
    assert_eq!(kind, Some(ChangeKind::Set));
    let syn = Turns::initiate(&mut a, 1200)?;
    assert_eq!(wire::Message::decode(&syn)?.sender.id, b"a");
    Ok(())
}

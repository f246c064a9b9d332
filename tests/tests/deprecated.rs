//! Calls every name of the first release that the core keeps as an alias.

#![allow(deprecated)]

use std::sync::Mutex;
use std::time::Duration;

// These imports would make a name ambiguous if the root defined a second item for it.
use plasmid_core::persist::*;
use plasmid_core::*;

type Outcome = Result<(), Error>;

const fn process(nonce: u64) -> Process {
    Process { generation: 10 + nonce, nonce, seed: nonce }
}

fn host(id: &[u8], nonce: u64) -> Result<Host, Error> {
    Host::new(id, process(nonce), Config { auto_compact: false, ..Config::default() })
}

fn recovery(nonce: u64) -> Result<Recovery, Error> {
    Recovery::new(b"a", process(nonce), Config::default(), Durability::Full)
}

/// A round as programs of that release ran it: every answer is passed on, even an empty one.
fn round(a: &mut impl Turns, b: &mut impl Turns) -> Outcome {
    let mut message = a.initiate(1200)?;
    for _ in 0..3 {
        message = a.receive(&b.receive(&message, 1200)?, 1200)?;
    }
    assert!(message.is_empty());
    Ok(())
}

/// Counts the calls of `settle`.
struct Locked<'a>(&'a Mutex<Host>, u32);

impl Turns for Locked<'_> {
    fn turn<R>(&mut self, work: impl FnOnce(&mut Host) -> R) -> R {
        work(&mut self.0.lock().expect("no panic"))
    }

    fn settle(&mut self) {
        self.1 += 1;
    }
}

/// Checks a `Host` or a `View` of the test below.
macro_rules! assert_reads {
    ($a:expr) => {
        let a = $a;
        let versions = |updates: Vec<Update<'_>>| Vec::from_iter(updates.iter().map(|u| u.version));
        assert_eq!(a.get_from(b"b", b"k"), Some(&b"new"[..]));
        assert_eq!(versions(a.history(b"b", b"k")), [3, 2]);
        assert_eq!(versions(a.entries(b"b")), [1, 3]);
        assert_eq!(versions(a.updates(b"b").collect()), [1, 2, 3]);
        assert_eq!((a.status(b"b"), a.status(b"c")), (Some(Status::Present), Some(Status::Left)));
        assert_eq!((a.max_version(b"b"), a.generation_of(b"b")), (Some(3), Some(12)));
        assert_eq!((a.gc_version(b"a"), a.gc_version(b"b"), a.len(b"b")), (Some(2), Some(0), 2));
        assert_eq!((a.last_heard(b"b"), a.staleness(b"b")), (Some(700), Some(700)));
        assert_eq!((a.last_heard(b"a"), a.staleness(b"a")), (Some(0), Some(0)));
        assert_eq!((a.last_heard(b"c"), a.staleness(b"c")), (None, None));

        assert_eq!((a.get_from(b"x", b"k"), a.status(b"x"), a.len(b"x")), (None, None, 0));
        assert_eq!([a.max_version(b"x"), a.generation_of(b"x"), a.gc_version(b"x")], [None; 3]);
        assert!(a.history(b"x", b"k").is_empty() && a.entries(b"x").is_empty());
        assert_eq!(
            (a.updates(b"x").count(), a.last_heard(b"x"), a.staleness(b"x")),
            (0, None, None)
        );
    };
}

#[test]
fn hosts_and_views_read_participants_by_id() -> Outcome {
    let (mut a, mut b, mut c) = (host(b"a", 1)?, host(b"b", 2)?, host(b"c", 3)?);
    assert_eq!(a.now_ms(), None);
    [&mut a, &mut b, &mut c].into_iter().for_each(|host| host.tick(Duration::from_secs(1)));
    a.set(b"k", b"1")?;
    a.set(b"k", b"2")?;
    a.compact(None)?;
    b.set(b"j", b"only")?;
    b.set(b"k", b"old")?;
    b.set(b"k", b"new")?;
    c.set(b"k", b"gone")?;
    round(&mut a, &mut c)?;
    c.leave()?;
    round(&mut a, &mut c)?;
    round(&mut a, &mut b)?;
    a.tick(Duration::from_millis(1700));

    assert_reads!(&a);
    assert_reads!(a.view());
    assert_eq!(a.now_ms(), Some(1700));
    assert_eq!(a.participants(None), [b"a", b"b", b"c"]);
    assert_eq!(a.participants(Some(Status::Left)), [b"c"]);
    let restored = Host::restore(&a.view().snapshot(), process(4), Config::default())?;
    assert_eq!(restored.get_from(b"b", b"k"), Some(&b"new"[..]));
    Ok(())
}

#[test]
fn a_host_counts_forgotten_participants() -> Outcome {
    let limits = Limits { departed: 0, ..Limits::default() };
    let mut a = Host::new(b"a", process(1), Config { limits, ..Config::default() })?;
    let mut b = host(b"b", 2)?;
    b.set(b"k", b"v")?;
    round(&mut a, &mut b)?;
    assert_eq!(a.forgotten(), 0);
    b.leave()?;
    round(&mut a, &mut b)?;
    assert_eq!(a.forgotten(), 1);
    Ok(())
}

#[test]
fn a_custom_store_keeps_a_host() -> Outcome {
    let mut a = recovery(1)?.finish()?;
    let checkpoint: Checkpoint = a.checkpoint();
    let mut stored: Vec<Vec<u8>> = checkpoint.records().collect();
    let mut kept = Kept::all_of(checkpoint.view());
    let empty_len = a.kept_len();
    let mut save = |a: &mut Host| {
        let unsaved: Unsaved = a.unsaved().expect("a change");
        stored.push(unsaved.bytes().to_vec());
        a.saved(unsaved);
    };

    a.set(b"color", b"red")?;
    assert!(a.get(b"color").is_none() && a.written() > a.durable() && a.unsaved_len() > 0);
    save(&mut a);
    assert!(a.get(b"color").is_some() && a.written() == a.durable() && a.unsaved_len() == 0);
    assert!(a.kept_len() > empty_len);

    let mut b = host(b"b", 2)?;
    b.set(b"shape", b"round")?;
    round(&mut a, &mut b)?;
    assert!(Kept::all_of(a.view()).catch_up(a.view()).is_empty());
    a.end();
    save(&mut a);
    stored.insert(stored.len() - 1, kept.catch_up(a.view()));

    let mut next = recovery(3)?;
    for records in &stored {
        assert!(!next.has_ended());
        next.take(records)?;
    }
    assert!(next.has_ended());
    let mut a = next.finish()?;
    assert_eq!((a.get(b"color"), a.generation()), (Some(&b"red"[..]), 11));
    assert_eq!(a.get_from(b"b", b"shape"), Some(&b"round"[..]));
    a.lose();
    assert_eq!(a.set(b"color", b"blue"), Err(Error::Store));
    assert!(a.unsaved().is_none());
    Ok(())
}

#[test]
fn streams_take_turns() -> Outcome {
    let (a, b) = (Mutex::new(host(b"a", 1)?), Mutex::new(host(b"b", 2)?));
    let (mut a, mut b) = (Locked(&a, 0), Locked(&b, 0));
    b.turn(|b| b.set(b"shape", b"round"))?;
    let mut stream = a.turn(|a| a.create_stream(Rounds::One, Mode::Pull));
    let mut exchange = b.turn(|b| b.exchange(Rounds::One));
    for _ in 0..20 {
        exchange.receive_in_turns(&mut b, &stream.transmit_in_turns(&mut a, 50)?)?;
        stream.receive_in_turns(&mut a, &exchange.transmit(50))?;
    }
    assert!(stream.is_finished());
    assert_eq!((a.turn(|a| a.len(b"b")), a.1), (1, 0));
    assert!(a.at_once() < a.turn(|a| a.at_once()));
    Ok(())
}

#[test]
fn turns_refuse_what_the_host_refuses() -> Outcome {
    let mut a = host(b"a", 1)?;
    assert_eq!(Turns::receive(&mut a, b"", 1), Err(Error::BudgetTooSmall { needed: 512 }));
    assert!(matches!(Turns::receive(&mut a, b"junk", 1200), Err(Error::Malformed(_))));
    Ok(())
}

#[test]
fn turns_settle_a_change_that_a_message_has_caused() -> Outcome {
    let (mut a, mut b) = (recovery(1)?.finish()?, host(b"b", 2)?);
    a.set(b"color", b"red")?;
    let unsaved = a.unsaved().expect("a change");
    a.saved(unsaved);
    let a = Mutex::new(a);
    let mut a = Locked(&a, 0);
    round(&mut a, &mut b)?;
    assert_eq!(a.1, 0);
    // An evicted host starts a new generation, which it must store.
    b.evict(b"a")?;
    round(&mut a, &mut b)?;
    assert_eq!(a.1, 1);
    Ok(())
}

#[test]
fn a_change_has_the_kind_of_its_name() {
    let origin = Origin { participant: b"a", generation: 1, version: 1, is_shared: false };
    for (change, kind) in [
        (Change::Set { origin, key: b"k", value: b"v" }, ChangeKind::Set),
        (Change::Delete { origin, key: b"k" }, ChangeKind::Delete),
        (Change::Join(origin), ChangeKind::Join),
        (Change::Leave(origin), ChangeKind::Leave),
        (Change::Evict(origin), ChangeKind::Evict),
        (Change::Replace(origin), ChangeKind::Replace),
        (Change::Conflict(origin), ChangeKind::Conflict),
    ] {
        assert_eq!((change.kind(), change.name()), (Some(kind), kind.name()));
    }
    assert_eq!((Change::Reset.kind(), Change::Fail(origin).kind()), (None, None));
}

#[test]
fn former_variants_work_in_patterns() {
    let limits = Limits { change_records: u64::MAX, ..Limits::default() };
    let error = Host::new(b"a", process(1), Config { limits, ..Config::default() }).err();
    assert!(matches!(error, Some(Error::Limit { limit: Limit::RememberedDeletes, .. })));
    let error = wire::Message::decode(b"junk").err();
    assert!(matches!(error, Some(Error::Malformed(_))) && !matches!(error, Some(Error::Cursor)));
    assert!(Error::Cursor.to_string().contains("not a cursor"));
}

#[test]
fn wire_types_have_their_former_names() {
    let piece = wire::Piece { version: 1, total: 9, offset: 2, bytes: b"x" };
    assert_eq!(piece, wire::Fragment { version: 1, total: 9, offset: 2, bytes: b"x" });
    let catch_up = wire::Clean { compacted_to: 3, checked_to: 1, check_until: 2 };
    assert_eq!(wire::CleanLine { short: 7, catch_up }, wire::CatchUpLine { short: 7, catch_up });
    let line = wire::StagedLine { short: 7, version: 1, len: 2 };
    assert_eq!(line, wire::FragmentLine { short: 7, version: 1, len: 2 });
}

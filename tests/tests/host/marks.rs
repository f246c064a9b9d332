//! Tests `Host::mark`, which sets a participant's member state and reports it in the change feed.

use std::time::Duration;

use plasmid::Host as SharedHost;
use plasmid_core::{Change, Config, Filter, Host, MemberState, Status};
use plasmid_tests::kit::{self, gossip, host, host_with, process};

const BUDGET: usize = 1400;

const STATES: [MemberState; 4] =
    [MemberState::Suspect, MemberState::Failed, MemberState::Stopped, MemberState::Alive];

/// Returns two hosts in sync, with one key each.
fn two() -> (Host, Host) {
    let (mut a, mut b) = (host("a"), host("b"));
    a.set(b"k", b"v").expect("a short value");
    b.set(b"k", b"v").expect("a short value");
    gossip(&mut a, &mut b, BUDGET);
    (a, b)
}

fn state(at: &Host, of: &[u8]) -> Option<MemberState> {
    at.participant(of).map(|participant| participant.member_state())
}

/// A reader of changes.
#[derive(Default)]
struct Reader {
    cursor: Option<Vec<u8>>,
}

impl Reader {
    /// Returns the next changes, each as `KIND ID`.
    fn read(&mut self, host: &mut Host) -> Vec<String> {
        let page = host.changes(self.cursor.as_deref(), 100, Filter::default());
        self.cursor = Some(page.cursor);
        let line = |change: &Change<'_>| {
            format!("{} {}", change.name(), change.origin().participant.escape_ascii())
        };
        page.list.iter().map(line).collect()
    }
}

#[test]
fn the_change_feed_reports_marks() {
    let (mut a, _) = two();
    let mut reader = Reader::default();
    assert_eq!(reader.read(&mut a), ["join a", "set a", "join b", "set b"]);
    for (mark, expected) in STATES.into_iter().zip(["suspect b", "fail b", "stop b", "recover b"]) {
        a.mark(b"b", mark);
        assert_eq!((state(&a, b"b"), reader.read(&mut a)), (Some(mark), vec![expected.into()]));
        let count = a.change_count();
        a.mark(b"b", mark);
        assert_eq!(a.change_count(), count, "repeating a mark is not a change");
    }
}

#[test]
fn a_slow_reader_gets_only_the_current_mark() {
    let (mut a, _) = two();
    let mut reader = Reader::default();
    reader.read(&mut a);
    STATES.iter().for_each(|mark| a.mark(b"b", *mark));
    assert_eq!(reader.read(&mut a), [""; 0]);
    STATES[..2].iter().for_each(|mark| a.mark(b"b", *mark));
    assert_eq!(reader.read(&mut a), ["fail b"]);
    assert_eq!(Reader::default().read(&mut a), ["join a", "set a", "join b", "fail b", "set b"]);
}

#[test]
fn a_restart_clears_the_mark() {
    let (mut a, _) = two();
    let mut reader = Reader::default();
    a.mark(b"b", MemberState::Failed);
    reader.read(&mut a);
    let mut b = kit::start(b"b", process(2, 3), Config::default());
    b.set(b"k", b"w").expect("a short value");
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!(state(&a, b"b"), Some(MemberState::Alive));
    assert_eq!(reader.read(&mut a), ["replace b", "set b"]);

    a.mark(b"b", MemberState::Stopped);
    b.leave().expect("the host has not left");
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!(reader.read(&mut a), ["leave b"]);
    a.mark(b"b", MemberState::Failed);
    assert_eq!(reader.read(&mut a), [""; 0], "a departed participant cannot be marked");
    b.renew().expect("there are more generations");
    b.set(b"k", b"x").expect("a short value");
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!(reader.read(&mut a), ["join b", "set b"]);
}

#[test]
fn marks_are_neither_gossiped_nor_stored() {
    let (mut a, mut b) = two();
    let mut c = host("c");
    let before = a.snapshot();
    a.mark(b"b", MemberState::Failed);
    a.mark(b"a", MemberState::Failed);
    a.mark(b"unknown", MemberState::Failed);
    assert_eq!(a.snapshot(), before);
    gossip(&mut a, &mut b, BUDGET);
    gossip(&mut a, &mut c, BUDGET);
    let alive = Some(MemberState::Alive);
    assert_eq!([state(&b, b"b"), state(&c, b"b"), state(&a, b"a")], [alive; 3]);
    assert_eq!(state(&a, b"unknown"), None);
}

#[test]
fn the_thread_safe_host_reports_marks_too() {
    let (a, mut b) = (SharedHost::new("a", Config::default()).expect("a valid id"), host("b"));
    b.set(b"k", b"v").expect("a short value");
    a.change(|a| gossip(a, &mut b, BUDGET)).expect("a host");
    let mut cursor = None;
    for (mark, expected) in STATES.into_iter().zip(["suspect", "fail", "stop", "recover"]) {
        a.change(|a| a.mark(b"b", mark)).expect("a host");
        let page = a.changes(cursor.as_deref(), 100, Filter::default()).expect("a host");
        assert!(page.iter().any(|change| change.name() == expected), "{page:?}");
        cursor = Some(page.cursor);
    }
}

#[test]
fn a_participant_that_was_stopped_on_purpose_is_evicted_later() {
    let hour = Duration::from_secs(3600);
    let evicted_after = |mark| {
        let config = Config { evict_after: Some(hour), ..Config::default() };
        let mut a = host_with("a", config);
        let mut b = host("b");
        b.set(b"k", b"v").expect("a short value");
        a.tick(hour);
        gossip(&mut a, &mut b, BUDGET);
        a.mark(b"b", mark);
        let is_present =
            |a: &Host| a.participant(b"b").is_some_and(|b| b.status() == Status::Present);
        // The host ticks every quarter of an hour.
        (1..400).find(|quarter| {
            a.tick(hour + hour / 4 * *quarter);
            !is_present(&a)
        })
    };
    let [failed, stopped] = [MemberState::Failed, MemberState::Stopped].map(evicted_after);
    assert!(failed.is_some_and(|quarters| quarters <= 16), "{failed:?}");
    assert!(stopped.is_some_and(|quarters| quarters >= 24 * 4), "{stopped:?}");
}

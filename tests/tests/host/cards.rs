//! Tests that a host's card is replicated along with its map.

use std::time::Duration;

use plasmid::{DurableState, Host as SharedHost};
use plasmid_core::{Config, Error, Filter, Host, Limit, LocalState};
use plasmid_tests::craft::{card, updates};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::{gossip, host, host_with, inject, process, sync};

const BUDGET: usize = 1400;

/// Returns the card of the participant `of` at the host `at`.
fn card_of<'a>(at: &'a Host, of: &[u8]) -> Option<&'a [u8]> {
    at.participant(of)?.card()
}

/// Returns `Some(card)`, which coerces a byte string literal to a slice.
const fn text(card: &[u8]) -> Option<&[u8]> {
    Some(card)
}

#[test]
fn a_host_with_an_empty_card_becomes_known() {
    let (mut a, mut b) = (host("a"), host("b"));
    gossip(&mut a, &mut b, BUDGET);
    assert!(b.participant(b"a").is_none());
    assert_eq!(a.set_card(b""), Ok(1));
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!((card_of(&b, b"a"), card_of(&b, b"b")), (text(b""), None));
}

/// Covers small and large logs, with and without history.
#[test]
fn a_compaction_keeps_the_newest_card() {
    for (keys, history) in [(3, false), (3, true), (100, false), (100, true)] {
        let config =
            || Config { state: LocalState { history }, auto_compact: false, ..Config::default() };
        let mut a = host_with("a", config());
        let mut b = host_with("b", config());
        a.set_card(b"old").expect("a short card");
        for key in 0..keys {
            a.set(&[key], b"value").expect("a short value");
        }
        a.set_card(b"new").expect("a short card");
        for key in 1..keys {
            a.delete(&[key]).expect("the key exists");
        }
        gossip(&mut a, &mut b, BUDGET);
        a.compact(None).expect("there is something to remove");
        a.set(b"k", b"v").expect("a short value");
        while a.acked_version(b"b") < a.participant(b"a").map(|a| a.max_version()) {
            gossip(&mut a, &mut b, BUDGET);
        }
        for host in [&a, &b] {
            let copy = host.participant(b"a").expect("a known participant");
            assert!(copy.gc_version() > 0 && copy.len() == 2);
            assert_eq!(copy.card(), text(b"new"));
        }
        let mut late = host("late");
        gossip(&mut b, &mut late, BUDGET);
        assert_eq!(card_of(&late, b"a"), text(b"new"));
    }
}

#[test]
fn snapshots_and_files_keep_the_cards() {
    let (mut a, mut b) = (host("a"), host("b"));
    a.set_card(b"one").expect("a short card");
    b.set_card(b"two").expect("a short card");
    gossip(&mut a, &mut b, BUDGET);
    let restored =
        Host::restore(&a.snapshot(), process(1, 3), Config::default()).expect("a valid snapshot");
    assert_eq!((card_of(&restored, b"a"), card_of(&restored, b"b")), (text(b"one"), text(b"two")));

    let disk = SimDisk::default();
    let open = || SharedHost::open("c", Config::default(), DurableState::on(disk.clone()));
    let c = open().expect("an empty disk");
    c.change(|c| c.set_card(b"three")).expect("a disk").expect("a short card");
    c.change(|c| gossip(&mut b, c, BUDGET)).expect("a disk");
    c.tick_at(Duration::from_secs(1_000)).expect("a disk");
    drop(c);
    let c = open().expect("a valid file");
    c.read(|c| assert_eq!((card_of(c, b"c"), card_of(c, b"b")), (text(b"three"), text(b"two"))))
        .expect("a host");
}

#[test]
fn a_host_that_has_left_has_no_card() {
    let (mut a, mut b) = (host("a"), host("b"));
    a.set_card(b"one").expect("a short card");
    gossip(&mut a, &mut b, BUDGET);
    a.leave().expect("the host has not left");
    assert_eq!(a.set_card(b"one"), Err(Error::Left));
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!(card_of(&b, b"a"), None);
    a.renew().expect("there are more generations");
    a.set_card(b"one").expect("a short card");
    gossip(&mut a, &mut b, BUDGET);
    assert_eq!(card_of(&b, b"a"), text(b"one"));
}

#[test]
fn a_card_has_a_limit() {
    let mut a = host("a");
    let long = [b'x'; 4_097];
    let refused = Err(Error::Limit { limit: Limit::CardBytes, value: 4_097, max: 4_096 });
    assert_eq!(a.set_card(&long), refused);
    assert_eq!(card_of(&a, b"a"), None);
    assert_eq!(a.set_card(&long[..4_096]), Ok(1));

    // A replaced card no longer counts towards `participant_bytes`.
    let mut config = Config::default();
    config.limits.participant_bytes = 1_100;
    let mut full = host_with("full", config);
    full.set_card(&long[..1_000]).expect("within the limits");
    full.set_card(&long[..1_050]).expect("within the limits");
    full.set_card(b"x").expect("within the limits");
    full.set(b"k", &[0; 900]).expect("within the limits");
    let refused = full.set_card(&long[..1_050]);
    assert!(matches!(refused, Err(Error::Limit { limit: Limit::ParticipantBytes, .. })));
}

#[test]
fn the_change_feed_omits_cards() {
    let mut a = host("a");
    let cursor = a.changes(None, 10, Filter::default()).cursor;
    a.set_card(b"one").expect("a short card");
    let changes = a.changes(Some(&cursor), 10, Filter::default());
    assert!(changes.list.is_empty() && !changes.more);
}

/// The attacker sends a card with exactly the version that the owner writes next.
#[test]
fn a_forged_card_does_not_last() {
    let (mut a, mut b) = (host("a"), host("b"));
    a.set_card(b"one").expect("a short card");
    gossip(&mut a, &mut b, BUDGET);
    let forged = updates(b"a", 1, 1, 2, &card(2, b"forged"));
    inject(&mut b, &forged);
    assert_eq!(card_of(&b, b"a"), text(b"forged"));
    a.set(b"k", b"v").expect("a short value");
    sync(&mut a, &mut b, BUDGET);
    assert_eq!(card_of(&b, b"a"), text(b"one"));
}

#[test]
fn only_a_plain_word_counts_as_the_version_on_a_card() {
    let mut host = plasmid_tests::kit::host_with("a", Config::default());
    let long = format!("version {}\n", "1".repeat(65));
    for (card, version) in [
        (&b"push\nversion 1.20.3-rc.1+abc\nlife 7\n"[..], Some("1.20.3-rc.1+abc")),
        (b"push\nlife 7\n", None),
        (b"version \n", None),
        (b"version 1 2\n", None),
        (b"version \x1b[2J\n", None),
        (b"version \"\xff\n", None),
        (long.as_bytes(), None),
    ] {
        host.set_card(card).expect("a short card");
        let own = host.participant(b"a").expect("the own map");
        assert_eq!(own.library_version(), version, "{}", card.escape_ascii());
    }
}

//! Rounds that are cut short, and what the ends of a stream say about their backlogs.

use plasmid_core::internal::{Backlog, FlowReport, Weight};
use plasmid_core::{Mode, Rounds};
use plasmid_tests::craft::{self, prefixed, tag};
use plasmid_tests::kit::{A, B, DIRECTIONS, Link, host, pull};

/// Returns a link between two hosts that behave as nodes do.
fn between_nodes() -> Link {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull).with_receipts();
    link.round();
    link
}

/// Gives one end a copy of `kib` KiB, which it does not push.
fn add_copy(link: &mut Link, at: usize, kib: u16) {
    let mut other = host("other");
    for key in 0..kib {
        other.set(&key.to_le_bytes(), &[0; 1000]).expect("space");
    }
    pull(&mut link.hosts[at], &mut other, 1 << 20);
}

fn has_copy(link: &Link, at: usize) -> bool {
    link.hosts[at].participant(b"other").is_some()
}

#[test]
fn a_light_round_is_cut_if_it_finds_much() {
    for (from, to) in DIRECTIONS {
        for (kib, is_cut) in [(3, false), (5, true)] {
            let mut link = between_nodes();
            add_copy(&mut link, from, kib);
            link.stream.end().request_round(Weight::Light);
            link.settle();
            let cut = u64::from(is_cut);
            assert_eq!(
                [link.stream.end().cut_rounds(), link.exchange.end().cut_rounds()],
                [cut; 2]
            );
            assert_eq!([link.stream.rounds(), link.exchange.rounds()], [2 - cut; 2]);
            assert_eq!(has_copy(&link, to), !is_cut);

            link.round();
            assert!(has_copy(&link, to), "a full round after {kib} KiB");
        }
    }
}

#[test]
fn a_responder_that_does_not_repeat_the_weight_gets_a_full_round() {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull);
    link.enable(A);
    link.round();
    add_copy(&mut link, A, 100);
    link.stream.end().request_round(Weight::Light);
    link.settle();
    assert!(has_copy(&link, B));
}

#[test]
fn the_cut_of_a_light_round_does_not_end_a_full_one() {
    let mut link = between_nodes();
    add_copy(&mut link, B, 100);
    link.stream.end().request_round(Weight::Light);
    link.send(A);
    let cut = link.send(B).pop().expect("a push");
    assert_eq!(craft::sections(&cut)[&tag::PUSH], [32]);

    link.stream.gossip();
    link.send(A);
    link.receive(A, &prefixed(&cut));
    link.settle();
    assert!(has_copy(&link, A));
}

#[test]
fn an_end_tells_whether_it_has_more_and_how_far_it_is_behind() {
    for (from, to) in DIRECTIONS {
        let mut link = between_nodes();
        for key in 0..3 {
            link.hosts[from].set(&[key], &[0; 100_000]).expect("space");
        }
        link.pusher(from).set_lag(7);
        for has_more in [true, true, false] {
            link.send(from);
            assert_eq!(link.pusher(to).peer_backlog(), Backlog { has_more, lag_ms: 7 });
        }
        assert!(link.settle().is_empty());
        link.pusher(from).set_lag(0);
        assert_eq!(link.settle().len(), 1);
        assert_eq!(link.pusher(to).peer_backlog(), Backlog::default());
    }
}

/// Returns a new link on which these ends offer flow control.
fn with_flow_control(ends: &[usize]) -> Link {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull).with_receipts();
    ends.iter().for_each(|end| link.pusher(*end).offer_flow_control());
    link
}

/// Gives both hosts 1 MB of shared keys that the other one lacks, and lets `decliner` decline them
/// in the first round. Returns the number of keys at each end.
fn exchange_megabytes(link: &mut Link, decliner: usize) -> [usize; 2] {
    for end in [A, B] {
        for key in 0..1_000 {
            let key = format!("{end} {key}");
            link.hosts[end].set_shared(key.as_bytes(), &[0; 1000], None).expect("space");
        }
    }
    link.pusher(decliner).set_declining(true);
    link.stream.gossip();
    link.settle();
    [A, B].map(|end| link.hosts[end].view().shared_len())
}

#[test]
fn an_end_that_declines_gets_one_message_and_still_gives_all() {
    for (decliner, other) in DIRECTIONS {
        let mut link = with_flow_control(&[A, B]);
        let keys = exchange_megabytes(&mut link, decliner);
        assert!(keys[decliner] < 1_300 && keys[other] == 2_000, "{keys:?}");
        let rounds = [link.stream.rounds(), link.exchange.rounds()];
        assert_eq!((rounds[decliner], rounds[other]), (0, 1));
        // The other end must not take the rest for sent.
        assert!(link.pusher(decliner).is_pushing() && !link.pusher(other).is_pushing());

        link.pusher(decliner).set_declining(false);
        link.stream.gossip();
        link.settle();
        assert_eq!(link.hosts[decliner].view().shared_len(), 2_000);
    }
}

#[test]
fn an_end_does_not_decline_if_its_peer_would_take_the_round_for_complete() {
    for decliner in [A, B] {
        let mut link = with_flow_control(&[decliner]);
        assert_eq!(exchange_megabytes(&mut link, decliner), [2_000; 2]);
    }
}

#[test]
fn a_push_keeps_to_its_room_and_tells_the_age_of_what_it_leaves_behind() {
    for (from, to) in DIRECTIONS {
        let mut link = with_flow_control(&[A, B]);
        link.round();
        for key in 0..40 {
            link.hosts[from].set(&[key], &[0; 1000]).expect("space");
        }
        let report = FlowReport { read: 1, clock_ms: 2, lag_ms: 3, cut_off_ms: 4 };
        link.pusher(from).report(report, 500);
        for (room, keys, lag_ms) in [(0, 0..1, 500), (20_000, 15..20, 500), (99_000, 40..41, 3)] {
            link.pusher(from).set_room(room);
            link.send(from);
            let copy = link.hosts[to].participant(link.hosts[from].id());
            assert!(keys.contains(&copy.map_or(0, |copy| copy.len())), "{room}");
            assert_eq!(link.pusher(to).take_report(), Some(FlowReport { lag_ms, ..report }));
        }
    }
}

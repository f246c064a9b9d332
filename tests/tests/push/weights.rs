//! Rounds that are cut short, and what the ends of a stream say about their backlogs.

use plasmid_core::internal::{Backlog, Weight};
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
fn a_round_is_cut_if_it_exceeds_its_weight() {
    for (from, to) in DIRECTIONS {
        for (weight, fitting, too_much) in [(Weight::Light, 3, 5), (Weight::Medium, 120, 140)] {
            for (kib, is_cut) in [(fitting, false), (too_much, true)] {
                let mut link = between_nodes();
                add_copy(&mut link, from, kib);
                link.stream.request_round(weight);
                link.settle();
                let cut = u64::from(is_cut);
                assert_eq!([link.stream.cut_rounds(), link.exchange.cut_rounds()], [cut; 2]);
                assert_eq!([link.stream.rounds(), link.exchange.rounds()], [2 - cut; 2]);
                assert_eq!(has_copy(&link, to), !is_cut);

                link.round();
                assert!(has_copy(&link, to), "a full round after {kib} KiB");
            }
        }
    }
}

#[test]
fn a_responder_that_does_not_repeat_the_weight_gets_a_full_round() {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull);
    link.enable(A);
    link.round();
    add_copy(&mut link, A, 100);
    link.stream.request_round(Weight::Light);
    link.settle();
    assert!(has_copy(&link, B));
}

#[test]
fn a_full_round_cannot_be_cut() {
    let mut link = between_nodes();
    add_copy(&mut link, B, 100);
    link.stream.request_round(Weight::Light);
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

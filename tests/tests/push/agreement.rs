//! When the two ends push.

use plasmid_core::{Mode, Rounds};
use plasmid_tests::craft::tag;
use plasmid_tests::kit::{A, B, DIRECTIONS, Link, set};

use crate::push::{is_push, section};

fn announcements(frames: &[Vec<u8>]) -> usize {
    frames.iter().filter(|frame| section(frame, tag::FEATURES).is_some()).count()
}

#[test]
fn an_end_can_enable_pushes_at_any_time() {
    for ((early, late), messages) in DIRECTIONS.into_iter().flat_map(|d| [0, 1, 2].map(|n| (d, n)))
    {
        let mut link = Link::plain(Rounds::Many, Mode::PushPull);
        link.enable(early);
        link.round();
        set(&mut link.hosts[A], "before", "v");
        link.stream.gossip();
        [A, B].into_iter().take(messages).for_each(|from| drop(link.send(from)));
        set(&mut link.hosts[late], "during", "v");
        link.enable(late);
        link.settle();
        link.round();
        assert!(link.has_arrived(A) && link.has_arrived(B));
        // Enabling them again changes nothing.
        link.enable(late);
        link.assert_pushes(A);
        link.assert_pushes(B);
    }
}

#[test]
fn a_write_during_the_first_round_follows_it() {
    for (from, messages) in [(A, 1), (A, 2), (B, 1), (B, 2)] {
        let mut link = Link::plain(Rounds::Many, Mode::PushPull).with_pushes();
        link.stream.gossip();
        [A, B].into_iter().take(messages).for_each(|from| drop(link.send(from)));
        set(&mut link.hosts[from], "k", "v");
        link.settle();
        assert!(link.has_arrived(from));
        assert_eq!(link.stream.rounds(), 1);
    }
}

#[test]
fn an_initiator_that_pulls_only_receives_pushes() {
    let mut link = Link::plain(Rounds::Many, Mode::Pull).with_pushes();
    link.round();
    link.assert_pushes(B);
    link.assert_silent(A);
    link.hosts[A].set_shared(b"k", b"v", None).expect("a small value");
    link.hosts[A].renew().expect("a new generation");
    assert_eq!(link.settle().len(), 0);
}

#[test]
fn a_stream_with_one_round_has_no_pushes() {
    let mut link = Link::plain(Rounds::One, Mode::PushPull).with_pushes();
    let frames = link.settle();
    assert!(announcements(&frames) == 0 && !frames.iter().any(|frame| is_push(frame)));
    link.assert_silent(A);
    link.assert_silent(B);
    assert!(link.stream.is_finished() && link.exchange.is_finished());
}

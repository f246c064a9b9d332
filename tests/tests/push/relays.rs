//! Requests to relay, and pushes of the changes of other participants.

use plasmid_core::internal::Notice;
use plasmid_core::wire::Message;
use plasmid_core::{Config, Host, Mode, Rounds, Status};
use plasmid_tests::craft::frames;
use plasmid_tests::kit::{
    A, B, DIRECTIONS, Link, host, process, pull, set, set_shared, short, start,
};
use plasmid_tests::world::map_of;

fn requested(link: &mut Link, at: usize) -> Option<Vec<u64>> {
    link.pusher(at).peer_request().map(Vec::from)
}

#[test]
fn a_request_to_relay_is_sent_once_and_stays_until_it_changes() {
    for (from, to) in DIRECTIONS {
        let mut link = Link::agreed();
        for (direct, expected) in [
            (Some(vec![48, 16, 48]), Some(vec![16, 48])),
            (Some(vec![]), Some(vec![])),
            (Some((0..2_000).collect()), Some((0..1_024).collect())),
            (None, None),
        ] {
            link.pusher(from).ask_to_forward(direct.clone());
            assert_eq!(link.settle().len(), 1);
            link.pusher(from).ask_to_forward(direct);
            assert_eq!(link.settle().len(), 0);
            link.assert_pushes(from);
            assert_eq!((requested(&mut link, to), requested(&mut link, from)), (expected, None));
        }
    }
}

#[test]
fn a_request_to_relay_waits_for_the_agreement() {
    let mut link = Link::plain(Rounds::Many, Mode::Pull);
    link.enable(A);
    link.pusher(A).ask_to_forward(Some(vec![16]));
    link.round();
    link.enable(B);
    link.round();
    assert_eq!(requested(&mut link, B), Some(vec![16]));
}

/// Returns a link whose responder relays to its initiator.
fn relaying() -> Link {
    let mut link = Link::agreed();
    link.hosts[B].forward_all_but([].into());
    link
}

/// Gives the relay the changes of `origin`.
fn tell(link: &mut Link, origin: &mut Host) {
    pull(&mut link.hosts[B], origin, 1 << 20);
}

/// Delivers one push of the relay, and returns the ids and shared keys in it.
fn relay(link: &mut Link, wants: impl Fn(u64) -> bool) -> Vec<String> {
    link.exchange.end().push(&mut link.hosts[B], |source| wants(source.host));
    let bytes = link.exchange.transmit(usize::MAX);
    link.receive(A, &bytes);
    let messages = frames(&bytes).into_iter().map(|frame| Message::decode(frame).expect("valid"));
    let ids = |message: Message<'_>| -> Vec<String> {
        message.updates().map(|delta| delta.id.escape_ascii().to_string()).collect()
    };
    messages.flat_map(ids).collect()
}

fn has_copy(link: &Link, origin: &Host) -> bool {
    map_of(link.hosts[A].view(), origin.id()) == map_of(origin.view(), origin.id())
}

#[test]
fn a_relay_pushes_the_changes_of_the_wanted_origins() {
    let mut link = relaying();
    let [mut x, mut y] = ["x", "y"].map(host);
    for n in 0..3 {
        for (origin, key) in [(&mut x, "of x"), (&mut y, "of y")] {
            set(origin, "k", [n]);
            tell(&mut link, origin);
            set_shared(origin, key, [n]);
            tell(&mut link, origin);
        }
    }
    set(&mut link.hosts[B], "k", "v");
    assert_eq!(relay(&mut link, |origin| origin == short(b"x")), ["x", "of x"]);
    assert!(has_copy(&link, &x));
    assert_eq!(link.hosts[A].view().get_shared(b"of x"), Some(&[2][..]));
    // The relay's own changes wait until they are wanted. Those of others are passed over.
    assert_eq!(relay(&mut link, |_| true), ["b"]);
    assert_eq!(link.settle().len(), 0);
}

#[test]
fn only_a_relay_pushes_the_changes_of_others() {
    let (mut link, mut x) = (Link::agreed(), host("x"));
    set(&mut x, "k", "v");
    tell(&mut link, &mut x);
    assert_eq!(relay(&mut link, |_| true), [""; 0]);
    link.hosts[B].forward_all_but([].into());
    set_shared(&mut x, "k", "v");
    tell(&mut link, &mut x);
    assert_eq!(link.settle().len(), 0, "`push` sends only the host's own writes");
}

#[test]
fn a_relay_pushes_compactions_and_leaves() {
    let (mut link, mut x) = (relaying(), host("x"));
    let changes: [fn(&mut Host); 3] = [
        |x| ["k", "l"].into_iter().for_each(|key| set(x, key, "v")),
        |x| _ = x.delete(b"k").and_then(|_| x.compact(None)).expect("a present host"),
        |x| _ = x.leave().expect("a present host"),
    ];
    for change in changes {
        change(&mut x);
        tell(&mut link, &mut x);
        assert_eq!(relay(&mut link, |_| true), ["x"]);
        assert!(has_copy(&link, &x));
    }
    assert_eq!(link.hosts[A].participant(b"x").expect("a copy").status(), Status::Left);
    assert_eq!(link.hosts[A].skipped(), 0);
}

#[test]
fn a_relay_pushes_a_new_generation_that_follows_an_unsent_change() {
    let (mut link, mut x) = (relaying(), host("x"));
    set(&mut x, "k", "first");
    tell(&mut link, &mut x);
    relay(&mut link, |_| true);
    set(&mut x, "k", "second");
    tell(&mut link, &mut x);
    let mut x = start("x", process(2, 2), Config::default());
    set(&mut x, "k", "restarted");
    tell(&mut link, &mut x);
    assert_eq!(relay(&mut link, |_| true), ["x"]);
    assert!(has_copy(&link, &x));
}

#[test]
fn a_large_relayed_change_takes_a_round() {
    let (mut link, mut x) = (relaying(), host("x"));
    set(&mut x, "k", vec![0; 130 << 10]);
    tell(&mut link, &mut x);
    assert_eq!(relay(&mut link, |_| true), [""; 0]);
    assert!(link.settle_rounds() == 1 && has_copy(&link, &x));
}

#[test]
fn push_along_leaves_the_need_for_a_round_to_the_initiator() {
    let mut link = Link::agreed();
    link.hosts[A].renew().expect("a new generation");
    link.stream.end().push(&mut link.hosts[A], |_| true);
    assert_eq!(link.stream.transmit(&mut link.hosts[A], usize::MAX), b"");
    let pusher = link.pusher(A);
    assert!(pusher.take_need_for_round() && !pusher.take_need_for_round());
}

#[test]
fn a_notice_is_sent_once_with_all_its_flags() {
    let mut link = Link::plain(Rounds::Many, Mode::PushPull).with_receipts();
    link.round();
    for bit in 0..4 {
        let mut notice = Notice::default();
        [notice.wants_guard, notice.is_warning, notice.is_full, notice.is_spare] =
            [0, 1, 2, 3].map(|flag| flag == bit);
        notice.path = (0..20 * bit).rev().collect();
        for pushes in [1, 0] {
            link.pusher(A).notify(notice.clone());
            assert_eq!(link.settle().len(), pushes);
        }
        notice.path.truncate(32);
        assert_eq!(link.pusher(B).take_notice(), Some(notice));
    }
}

#[test]
fn a_relay_passes_over_the_changes_of_some_peers() {
    let mut link = Link::agreed();
    link.hosts[B].forward_all_but([short(b"x")].into());
    for mut origin in ["x", "y"].map(host) {
        set(&mut origin, "k", "v");
        tell(&mut link, &mut origin);
    }
    assert_eq!(relay(&mut link, |_| true), ["y"]);
}

//! The rounds that follow a push that cannot be built or applied.

use plasmid_core::{Config, Host, Limits};
use plasmid_tests::kit::{A, B, DIRECTIONS, Link, fill, set, set_shared};

/// More than fits into a push.
const LARGE: usize = 130 << 10;

/// Asserts in both directions that one round delivers a change, and that pushes resume after it.
#[track_caller]
fn assert_one_round(change: impl Fn(&mut Link, usize)) {
    for (from, _) in DIRECTIONS {
        let mut link = Link::agreed();
        link.assert_pushes(from);
        change(&mut link, from);
        assert_eq!(link.settle_rounds(), 1);
        assert!(link.has_arrived(from));
        link.assert_pushes(from);
    }
}

#[test]
fn a_new_generation_takes_a_round() {
    assert_one_round(|link, from| _ = link.hosts[from].renew().expect("a new generation"));
}

#[test]
fn a_large_value_takes_a_round() {
    let writes: [fn(&mut Host, &'static str, Vec<u8>); 2] = [set, set_shared];
    for len in [LARGE, 1 << 20] {
        for write in writes {
            assert_one_round(|link, from| {
                write(&mut link.hosts[from], "before", vec![1]);
                write(&mut link.hosts[from], "large", vec![2; len]);
                write(&mut link.hosts[from], "after", vec![3]);
            });
        }
    }
}

#[test]
fn a_long_keep_list_takes_a_round() {
    assert_one_round(|link, from| {
        fill(&mut link.hosts[from], 125_000, 0);
        assert_eq!(link.settle_rounds(), 0);
        link.hosts[from].delete(&7_u32.to_be_bytes()).expect("a present host");
        link.hosts[from].compact(None).expect("a present host");
    });
}

#[test]
fn an_overflow_of_the_outbox_takes_a_round() {
    let write = |link: &mut Link, from: usize, count: u32| {
        set_shared(&mut link.hosts[from], "first", "v");
        (1..count).for_each(|n| set_shared(&mut link.hosts[from], "k", n.to_be_bytes()));
    };
    assert_one_round(|link, from| write(link, from, 65_537));
    let mut link = Link::agreed();
    write(&mut link, A, 65_536);
    link.assert_one_push(A);
}

#[test]
fn a_gap_takes_a_round() {
    assert_one_round(|link, from| {
        set(&mut link.hosts[from], "lost", "v");
        assert!(!link.drain(from).is_empty());
        set(&mut link.hosts[from], "next", "v");
    });
}

fn limited_at(end: usize) -> Link {
    let mut configs = [Config::default(), Config::default()];
    configs[end].limits = Limits { value_bytes: 10, ..Limits::default() };
    Link::agreed_with(configs)
}

#[test]
fn a_refused_push_causes_only_one_round() {
    for (from, to) in DIRECTIONS {
        let mut link = limited_at(to);
        for value in ["more than ten bytes", "small"] {
            set(&mut link.hosts[from], "k", value);
            assert_eq!(link.settle_rounds(), 1);
            assert!(!link.has_arrived(from));
        }
        set_shared(&mut link.hosts[from], "k", "more than ten bytes");
        assert_eq!(link.settle_rounds(), 1);
    }
}

/// The responder refuses an update, so every round ends with an Ack. That Ack and the next Syn
/// arrive together, so the responder is never called between two rounds.
#[test]
fn rounds_that_follow_each_other_closely_repair_a_push() {
    let mut link = limited_at(B);
    set(&mut link.hosts[A], "k", "more than ten bytes");
    link.settle();
    link.stream.gossip();
    link.send(A);
    set(&mut link.hosts[B], "k", "v");
    link.hosts[B].renew().expect("a new generation");
    for _ in 0..10 {
        for (from, to) in [(B, A), (A, B)] {
            let bytes = link.drain(from);
            link.receive(to, &bytes);
        }
    }
    assert!(link.has_arrived(B) && link.stream.rounds() <= 5, "{}", link.stream.rounds());
}

#[test]
fn a_push_can_fail_during_a_round() {
    for ((from, _), messages) in DIRECTIONS.into_iter().flat_map(|d| [1, 2].map(|n| (d, n))) {
        let mut link = Link::agreed();
        link.stream.gossip();
        [A, B].into_iter().take(messages).for_each(|from| drop(link.send(from)));
        set(&mut link.hosts[from], "k", vec![0; LARGE]);
        assert!(link.settle_rounds() <= 3 && link.has_arrived(from));
        link.assert_pushes(from);
    }
}

//! Hand-written sequences of actions. Most replay a bug of another system, once with all guards and
//! once without the guard that prevents it. The rest show the limits of the rules.

use crate::actions::Action::{Compact, Delete, Deliver, Die, Entry, Evict, Restart, Set};
use crate::actions::{Action, Config, Counts, Discovery};
use crate::configs::SMALL;
use crate::guards::{Guard, Rules};
use crate::replica::Replica;
use crate::requests::{Form, Reading, Request, read};
use crate::round::Round;
use crate::rules::Width::{Narrow, Wide};
use crate::rules::{Delta, Width, answer, receive};
use crate::search::{Model, trace};
use crate::state::State;

/// Four hosts: the owner W, and A, B and C.
const FOUR: Config = Config {
    hosts: 4,
    late: 2,
    widths: &[Narrow, Wide],
    counts: Counts {
        sets: 3,
        deletes: 1,
        compacts: 1,
        restarts: 1,
        deaths: 1,
        evictions: 1,
        ..Counts::NONE
    },
    ..SMALL
};

const W: u8 = 0;
const A: u8 = 1;
const B: u8 = 2;
const C: u8 = 3;

/// Returns the action in which `to` sends a digest and `from` answers with a delta.
const fn update(from: u8, to: u8, width: Width) -> Action {
    Action::Update(from, to, Discovery::DIGEST, width)
}

/// Returns the digest line of a copy.
fn digest(copy: &Replica) -> Request {
    Request::of(A, copy, Form::Digest, Rules::ALL)
}

/// Returns the next narrow delta that the owner sends to `reader`.
fn next_delta(own: &Replica, reader: &Replica) -> Option<Delta> {
    let theirs = read(own, &digest(reader), Reading::Exact, Rules::ALL)?;
    answer(own, &theirs, Narrow, Rules::ALL)
}

/// Applies and prints the steps. Panics on a violation.
fn play(steps: &[Action], rules: Rules) -> State<'static> {
    let mut state = State::new(&FOUR, rules);
    print!("{}", trace(state, steps));
    for step in steps {
        state.step(*step).expect("the steps violate nothing");
    }
    state
}

/// Asserts that the hosts get in sync, for both orders of rounds.
fn assert_converges(mut state: State) {
    assert_eq!(state.converge(), Ok(()), "{}", state.host_lines().concat());
}

/// Lets all live hosts gossip for long enough to reach a fixed point, and prints their copies.
fn gossip(state: &mut State) {
    for _ in 0..40 {
        for from in u8::from(!state.alive)..4 {
            for to in (u8::from(!state.alive)..4).filter(|to| *to != from) {
                // Ignore violations, because callers check only the final state.
                let _ = state.step(update(from, to, Narrow));
                if state.evictions_received[from as usize] > state.evictions_received[to as usize] {
                    let _ = state.step(Entry(from, to));
                }
            }
        }
    }
    print!("{}", state.host_lines().concat());
}

/// The schedule of quickwit-oss/chitchat#110. C holds the key b. While C is offline, the owner
/// deletes b and removes the tombstone. Then C gossips with A, whose catch-up has not reached b
/// yet.
const ZOMBIE: [Action; 7] = [
    Set(0),
    Set(1),
    update(W, C, Wide),
    Delete(1),
    Compact(3),
    update(W, A, Narrow),
    update(C, A, Narrow),
];

#[test]
fn a_zombie_key_does_not_come_back() {
    let mut state = play(&ZOMBIE, Rules::ALL);
    assert_eq!(state.copies[A as usize].shown(1), 0, "C has missed the compaction");
    assert_converges(state);
    gossip(&mut state);
    for copy in state.copies {
        assert_eq!((copy.shown(0), copy.shown(1), copy.max_version), (1, 0, 4));
    }
}

#[test]
fn without_rule_2_the_zombie_key_stays() {
    let rules = Rules::without(&[Guard::MissedSendsNothing, Guard::MissedIsRefused]);
    let mut state = play(&ZOMBIE, rules);
    gossip(&mut state);
    let own = state.copies[W as usize];
    assert_eq!(own.shown(1), 0);
    assert_eq!(state.copies[A as usize].shown(1), 2, "b is back at A");
    for copy in state.copies {
        assert!(digest(&copy) == digest(&own), "all digests are equal, so nothing repairs it");
    }
}

/// The schedule of scylladb/scylladb#14991. A node is removed, and a peer that missed the removal
/// reintroduces it at the other hosts, over and over.
const REMOVED: [Action; 8] = [
    Set(0),
    update(W, A, Wide),
    update(W, B, Wide),
    Action::UpdateLate(B, C, Discovery::DIGEST, Wide),
    Die,
    Evict,
    update(A, C, Wide),
    Deliver(0, C),
];

#[test]
fn a_removed_node_does_not_come_back() {
    let mut state = play(&REMOVED, Rules::ALL);
    assert_converges(state);
    gossip(&mut state);
    for host in [A, B, C] {
        assert!(state.copies[host as usize].evicted);
        let mut later = state;
        later.step(Deliver(0, host)).expect("the late message violates nothing");
        assert!(later == state, "the late message changes nothing");
    }
}

#[test]
fn if_evictions_have_no_rank_a_removed_node_keeps_coming_back() {
    let rules = Rules::without(&[Guard::EvictionOutranks]);
    let mut state = play(&REMOVED[..7], rules);
    let mut returns = 0;
    for _ in 0..100 {
        for (from, to) in [(B, A), (C, B), (A, C)] {
            let before = state.copies[to as usize];
            let _ = state.step(update(from, to, Narrow));
            returns += u32::from(before.evicted && !state.copies[to as usize].evicted);
        }
    }
    assert!(returns >= 30, "it came back {returns} times");
}

/// A live owner that learns of its eviction rejoins in a higher generation.
#[test]
fn an_evicted_participant_that_is_alive_comes_back() {
    let steps = [Set(0), update(W, A, Wide), Evict, update(A, B, Wide), update(B, W, Wide), Set(1)];
    let mut state = play(&steps, Rules::ALL);
    assert_converges(state);
    gossip(&mut state);
    for copy in state.copies {
        let shown = (copy.generation, copy.evicted, copy.shown(0), copy.shown(1));
        assert_eq!(shown, (3, false, 1, 2));
    }
}

/// W writes a@1 and b@2, restarts without its state, and writes a@1 again.
const RESTARTED: [Action; 6] =
    [Set(0), Set(1), update(W, A, Wide), Restart, Set(0), update(A, B, Wide)];

#[test]
fn a_restart_with_the_same_id_replaces_the_old_copies() {
    let mut state = play(&RESTARTED, Rules::ALL);
    assert_converges(state);
    gossip(&mut state);
    for copy in state.copies {
        assert_eq!((copy.generation, copy.shown(0), copy.shown(1)), (3, 1, 0));
    }
}

#[test]
fn without_generations_old_copies_survive_a_restart() {
    let rules = Rules::without(&[Guard::Generations]);
    let mut state = play(&RESTARTED, rules);
    gossip(&mut state);
    assert_eq!(state.copies[W as usize].shown(1), 0);
    assert_eq!(state.copies[A as usize].shown(1), 2, "A still has the old b");
}

/// Lets a copy catch up with narrow deltas while the owner compacts every `pause` rounds, each time
/// beyond the copy's version. Returns the rounds needed to get in sync, or `None` after 50.
fn chase(pause: u32) -> Option<u32> {
    let mut own = Replica::new(1);
    let mut reader = Replica::default();
    for key in [0, 1, 0, 1] {
        own.write(key, false);
    }
    while reader.max_version < own.max_version {
        let delta = next_delta(&own, &reader).expect("the reader is behind");
        receive(&mut reader, &delta, Rules::ALL);
    }
    own.write(1, true);
    own.compact(5);
    for round in 0..50 {
        if round > 0 && round % pause == 0 && own.max_version < 50 {
            own.write(0, false);
            own.compact(own.max_version);
        }
        if let Some(delta) = next_delta(&own, &reader) {
            let before = reader.max_version;
            assert!(receive(&mut reader, &delta, Rules::ALL));
            assert!(reader.max_version >= before, "the reader never starts over");
        }
        let same = reader.shown(0) == own.shown(0) && reader.shown(1) == own.shown(1);
        if same && reader.max_version == own.max_version && reader.catch_up.is_none() {
            return Some(round + 1);
        }
    }
    None
}

/// This catch-up takes four rounds, one per version that the copy holds. Every compaction beyond
/// the copy's version restarts the check. So the copy gets in sync only if the whole keep list
/// arrives between two compactions.
#[test]
fn a_lagging_reader_gets_in_sync_while_its_owner_keeps_compacting() {
    assert_eq!(chase(4), Some(4));
    assert_eq!(chase(100), Some(4));
    assert_eq!(chase(1), None, "the check always restarts before it ends");
}

/// A known limitation. A holds the key b but is catching up, so it sends nothing (rule 3). B has
/// missed the compaction, so A ignores it (rule 2). Only the owner could help, and it is dead. The
/// copies differ until a host evicts the owner.
#[test]
fn without_its_owner_a_copy_may_never_catch_up() {
    let steps = [
        Set(0),
        Set(1),
        update(W, A, Narrow),
        update(W, B, Narrow),
        Set(0),
        Compact(3),
        update(W, A, Narrow),
        Die,
    ];
    let mut state = play(&steps, Rules::ALL);
    gossip(&mut state);
    assert!(state.copies[A as usize].catch_up.is_some());
    assert_eq!((state.copies[A as usize].shown(1), state.copies[B as usize].shown(1)), (2, 0));
    state.step(Evict).expect("an eviction violates nothing");
    assert!(!state.copies[B as usize].evicted);
    assert_converges(state);
    gossip(&mut state);
    assert!([A, B, C].iter().all(|host| state.copies[*host as usize].evicted));
}

/// Runs a round from A to the up-to-date host B, which cannot decode the sketch of A.
fn undecodable_round(rules: Rules) -> State<'static> {
    let mut state = play(&[Set(0), update(W, B, Wide)], rules);
    state.config = &Config { readings: Reading::OF_SKETCHES, ..FOUR };
    let round = Round { a: A, b: B, width: Wide };
    round.run_undecodable(&mut state).expect("the round violates nothing");
    state
}

#[test]
fn a_sketch_that_cannot_be_read_costs_one_more_message() {
    assert_eq!(undecodable_round(Rules::ALL).copies[A as usize].shown(0), 1);
    let without = undecodable_round(Rules::without(&[Guard::UnreadSketchIsAnswered]));
    assert_eq!(without.copies[A as usize].shown(0), 0);
}

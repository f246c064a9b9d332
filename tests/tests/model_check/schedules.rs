//! Fixed sequences of actions, for results and limits of the rules that no invariant states.

use crate::actions::Action::{Compact, Die, Evict, Set};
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
    counts: Counts { sets: 3, compacts: 1, deaths: 1, evictions: 1, ..Counts::NONE },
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

/// Returns the next narrow delta that the owner sends to `reader`.
fn next_delta(own: &Replica, reader: &Replica) -> Option<Delta> {
    let digest = Request::of(A, reader, Form::Digest, Rules::ALL);
    let theirs = read(own, &digest, Reading::Exact, Rules::ALL)?;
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

/// A live owner that learns of its eviction rejoins in a higher generation, and keeps its map.
#[test]
fn an_evicted_participant_that_is_alive_comes_back() {
    let steps = [Set(0), update(W, A, Wide), Evict, update(A, B, Wide), update(B, W, Wide), Set(1)];
    let mut state = play(&steps, Rules::ALL);
    state.converge().expect("the hosts get in sync");
    for copy in state.copies {
        let shown = (copy.generation, copy.evicted, copy.shown(0), copy.shown(1));
        assert_eq!(shown, (3, false, 1, 2));
    }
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
/// copies differ until a host evicts the owner. Excuse: A dead owner.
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
    state.converge().expect("the hosts stop changing");
    assert!(state.copies[A as usize].catch_up.is_some());
    assert_eq!((state.copies[A as usize].shown(1), state.copies[B as usize].shown(1)), (2, 0));
    state.step(Evict).expect("an eviction violates nothing");
    assert!(!state.copies[B as usize].evicted);
    state.converge().expect("the hosts stop changing");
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

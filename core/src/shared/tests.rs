//! Tests of the writes that the shared map admits.

use alloc::vec::Vec;

use super::*;
use crate::config::{Config, Limits};
use crate::ground::outcome::Outcome;
use crate::maps::copy::Replica;
use crate::state::State;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::delta::Fragment;
use crate::wire::shared::SharedValue;
use crate::wire::short::shared_short_id;

const KEY: &[u8] = b"flag";

fn empty(limits: Limits) -> State {
    let config = Config { limits, ..Config::default() };
    State::new(Replica::new(b"me", 1), 1, config.into(), 1)
}

/// Applies a write with the given timestamp. A `value` of `None` is a delete.
fn write(state: &mut State, key: &[u8], time_ms: u64, value: Option<&[u8]>) -> Outcome {
    let mut bytes = Vec::new();
    let stamp = crate::wire::shared::Stamp { lowest: time_ms << 18, bits: 18 };
    SharedValue { writer: b"w", end_ms: 0, value }.put(&mut bytes, key, stamp);
    let short = shared_short_id(state.env.cluster, key);
    incoming::admit(&mut state.shared_mut().keys, short, &SharedKey::new(key, &bytes), Some(0))
}

#[test]
fn a_host_with_many_keys_has_its_sketch_before_a_peer_asks() {
    let state = &mut empty(Limits::default());
    for key in 0..20_000_u32 {
        write(state, &key.to_be_bytes(), 5, Some(b"on"));
    }
    assert!(state.sketch(1).is_some());
}

#[test]
fn the_tie_breaker_follows_the_value() {
    let state = &mut empty(Limits::default());
    for (time, value) in [(1, b"one"), (2, b"two"), (3, b"six")] {
        write(state, KEY, time, Some(value));
        let copy = state.shared().key(KEY).expect("the key was written");
        let entry = copy.entry().expect("the key was written");
        assert_eq!(copy.order(), (entry.version, crate::wire::shared::tie(KEY, &entry)));
        assert_eq!(state.view.clone().shared().key(KEY).expect("a clone").order(), copy.order());
    }
}

#[test]
fn a_full_host_keeps_its_values_and_accepts_deletes() {
    let state = &mut empty(Limits { state_bytes: 300, ..Limits::default() });
    assert_eq!(write(state, KEY, 1, Some(b"on")), Outcome::Complete);
    let full = Outcome::Exceeds(crate::Limit::StateBytes);
    assert_eq!(write(state, b"other", 2, Some(b"on")), full);
    assert_eq!(write(state, KEY, 3, Some(&[7; 100])), full);
    assert_eq!(state.get_shared(KEY), Some(&b"on"[..]));
    assert_eq!(write(state, KEY, 4, None), Outcome::Complete);
    assert_eq!(write(state, b"other", 2, Some(b"on")), Outcome::Complete);
    assert_eq!((state.get_shared(KEY), state.shared_len()), (None, 1));
}

/// After `Exceeds`, the host would drop the messages of its peers, to make room for nothing.
#[test]
fn a_write_that_is_too_far_ahead_asks_for_no_room() {
    let state = &mut empty(Limits { state_bytes: 300, ..Limits::default() });
    state.view.env.set_clock(1000);
    assert_eq!(write(state, KEY, 1 << 41, Some(&[7; 400])), Outcome::Skipped);
    assert_eq!(state.shared.refusals().count, 1);
}

#[test]
fn the_second_of_two_keys_with_one_short_id_is_skipped() {
    let state = &mut empty(Limits::default());
    let short = shared_short_id(state.env.cluster, KEY);
    let start = Fragment { version: 1, total: 9, offset: 0, bytes: b"x" };
    assert!(state.shared_mut().keys.add_fragment(short, b"first", &start, 0).is_ok());
    assert_eq!(write(state, KEY, 1, Some(b"on")), Outcome::Skipped);
}

#[test]
fn a_key_with_the_short_id_of_a_participant_is_skipped() {
    let state = &mut empty(Limits::default());
    let short = shared_short_id(state.env.cluster, KEY);
    state.copies_mut().insert(short, Replica::new(b"first", 1));
    assert_eq!(write(state, KEY, 1, Some(b"on")), Outcome::Skipped);
}

#[test]
fn the_greatest_version_wins_on_a_host_without_a_clock() {
    let state = &mut empty(Limits::default());
    let last = (MAX_VERSION >> 18) - 365 * 24 * 3600 * 1000;
    assert_eq!(write(state, KEY, last, Some(b"on")), Outcome::Complete);
    assert_eq!(write(state, KEY, 1, Some(b"off")), Outcome::Complete);
    assert_eq!(state.get_shared(KEY), Some(&b"on"[..]));
}

//! Applies received writes of shared keys. The newest write wins. There is no access control: the
//! host verifies neither the writer nor the sender.

use crate::round::fragment::{Outcome, add_fragment};
use crate::shared::admit::{Origin, Refused};
use crate::shared::key::SharedKey;
use crate::state::State;
use crate::state::fragments;
use crate::wire::delta::{Fragment, ParticipantDelta};
use crate::wire::entry::Entry;
use crate::wire::shared::SharedValue;
use crate::wire::short::ShortId;

pub(super) fn apply_shared(
    state: &mut State,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    peer: ShortId,
) -> Outcome {
    let key = updates.id;
    match (updates.entries.clone().next(), updates.fragment) {
        (Some(entry), _) => apply_write(state, key, short, &entry, peer),
        (None, Some(fragment)) => apply_fragment(state, key, short, &fragment, peer),
        (None, None) => Outcome::Complete,
    }
}

/// Applies a complete (unfragmented or reassembled) write.
fn apply_write(
    state: &mut State,
    key: &[u8],
    short: ShortId,
    entry: &Entry<'_>,
    peer: ShortId,
) -> Outcome {
    match state.admit(short, &SharedKey::of(key, entry), Origin::Peer(peer)) {
        Ok(()) => Outcome::Complete,
        Err(Refused(limit)) => limit.map_or(Outcome::Skipped, Outcome::Exceeds),
    }
}

/// Adds a fragment of a write, and applies the write once it is complete. Until then, readers see
/// the old value.
fn apply_fragment(
    state: &mut State,
    key: &[u8],
    short: ShortId,
    fragment: &Fragment<'_>,
    peer: ShortId,
) -> Outcome {
    let writer = SharedValue::writer_in(fragment.bytes).filter(|_| fragment.offset == 0);
    let Ok(held) = state.replaced_by(short, key) else { return Outcome::Skipped };
    let held = held.map(|held| held.gossiped_version());
    if state.refuses(fragment.version, writer) {
        return Outcome::Skipped;
    }
    if held.is_none() {
        if !state.can_start_partial() {
            return Outcome::FragmentLimit;
        }
        state.store_key(short, &SharedKey::new(key, &[]), None, |_| {});
    }
    let added = state.change_partial_key(short, |partial, config, others| {
        // A newer write makes the partially received one obsolete.
        partial.take_if(|partial| partial.version() < fragment.version);
        // A write with the same version can still win by its tie-breaker.
        let is_new = held <= Some(fragment.version);
        is_new.then(|| add_fragment(partial, fragment, config, others))
    });
    let outcome = match added {
        Some(Ok(Some(partial))) => {
            let whole = partial.whole().and_then(|bytes| fragments::entry(fragment.version, bytes));
            whole.map_or(Outcome::Skipped, |entry| apply_write(state, key, short, &entry, peer))
        }
        Some(Err(outcome)) => outcome,
        _ => Outcome::Complete,
    };
    state.remove_empty_shared(short);
    outcome
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::config::{Config, Limits};
    use crate::maps::copy::Replica;
    use crate::wire::bounds::MAX_VERSION;
    use crate::wire::short::shared_short_id;

    const KEY: &[u8] = b"flag";

    fn state(limits: Limits) -> State {
        let own = Replica::new(b"me", 1);
        State::new(own, 1, Config { limits, ..Config::default() }.into(), 1)
    }

    /// Applies a write with the given timestamp. A `value` of `None` is a delete.
    fn write(state: &mut State, key: &[u8], time_ms: u64, value: Option<&[u8]>) -> Outcome {
        let mut bytes = Vec::new();
        let stamp = crate::wire::shared::Stamp { lowest: time_ms << 18, bits: 18 };
        SharedValue { writer: b"w", end_ms: 0, value }.put(&mut bytes, key, stamp);
        let short = shared_short_id(state.cluster, key);
        apply_write(state, key, short, &Entry::stored(&bytes, 0), 0)
    }

    #[test]
    fn an_older_write_changes_nothing() {
        let mut state = state(Limits::default());
        assert_eq!(write(&mut state, KEY, 5, Some(b"new")), Outcome::Complete);
        assert_eq!(write(&mut state, KEY, 4, Some(b"old")), Outcome::Complete);
        assert_eq!(state.get_shared(KEY), Some(&b"new"[..]));
    }

    #[test]
    fn a_host_with_many_keys_has_its_sketch_before_a_peer_asks() {
        let mut state = state(Limits::default());
        for key in 0..20_000_u32 {
            write(&mut state, &key.to_be_bytes(), 5, Some(b"on"));
        }
        assert!(state.sketch(1).is_some());
    }

    #[test]
    fn the_tie_breaker_follows_the_value() {
        let mut state = state(Limits::default());
        for (time, value) in [(1, b"one"), (2, b"two"), (3, b"six")] {
            write(&mut state, KEY, time, Some(value));
            let copy = state.shared_key(KEY).expect("the key was written");
            let entry = copy.entry().expect("the key was written");
            assert_eq!(copy.order(), (entry.version, crate::wire::shared::tie(KEY, &entry)));
            assert_eq!(
                state.view().clone().shared_key(KEY).expect("a clone").order(),
                copy.order()
            );
        }
    }

    #[test]
    fn a_full_host_keeps_its_values_and_accepts_deletes() {
        let mut state = state(Limits { state_bytes: 300, ..Limits::default() });
        assert_eq!(write(&mut state, KEY, 1, Some(b"on")), Outcome::Complete);
        let full = Outcome::Exceeds(crate::Limit::StateBytes);
        assert_eq!(write(&mut state, b"other", 2, Some(b"on")), full);
        assert_eq!(write(&mut state, KEY, 3, Some(&[7; 100])), full);
        assert_eq!(state.get_shared(KEY), Some(&b"on"[..]));
        assert_eq!(write(&mut state, KEY, 4, None), Outcome::Complete);
        assert_eq!(write(&mut state, b"other", 2, Some(b"on")), Outcome::Complete);
        assert_eq!((state.get_shared(KEY), state.shared_len()), (None, 1));
    }

    #[test]
    fn the_second_of_two_keys_with_one_short_id_is_skipped() {
        let mut state = state(Limits::default());
        let short = shared_short_id(state.cluster, KEY);
        state.store_key(short, &SharedKey::new(b"first", &[]), None, |_| {});
        assert_eq!(write(&mut state, KEY, 1, Some(b"on")), Outcome::Skipped);
    }

    #[test]
    fn the_greatest_version_wins_on_a_host_without_a_clock() {
        let mut state = state(Limits::default());
        let last = (MAX_VERSION >> 18) - 365 * 24 * 3600 * 1000;
        assert_eq!(write(&mut state, KEY, last, Some(b"on")), Outcome::Complete);
        assert_eq!(write(&mut state, KEY, 1, Some(b"off")), Outcome::Complete);
        assert_eq!(state.get_shared(KEY), Some(&b"on"[..]));
    }
}

//! Tests of the updates that a host ignores or skips.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::*;
use crate::maps::copy::Replica;
use crate::wire::delta::{Delta, Trailer, put_header};
use crate::wire::entry;
use crate::wire::varint;

/// Encodes a delta with the first update of participant `id`.
fn first_update(id: &[u8]) -> Vec<u8> {
    let mut body = Vec::new();
    put_header(&mut body, id, 1, 0);
    varint::put_prefixed(&mut body, 5, |out| entry::put_set(out, 1, b"k", b"v"));
    Trailer::bare(1).put(&mut body);
    body
}

/// Applies the first update of `id`. Returns `(is_news, is_complete)`.
fn receive(state: &mut State, id: &[u8]) -> (bool, bool) {
    let body = first_update(id);
    let updates = Delta::decode(&body).expect("a valid encoding").last().expect("one participant");
    let mut cx = Context::default();
    let outcome = apply(state, &updates, &mut cx);
    (cx.is_news, outcome == Outcome::Complete)
}

fn state(id: &[u8]) -> State {
    State::new(Replica::new(id, 1), 1, Arc::default(), 1)
}

const NO_NEWS: (bool, bool) = (false, true);
const SKIPPED: (bool, bool) = (false, false);

/// A real collision is too expensive to find, so the test stores a copy under another id's
/// short id.
#[test]
fn the_second_of_two_ids_with_one_short_id_is_skipped() {
    let mut state = state(b"me");
    let short = state.env.short(b"second");
    state.copies_mut().insert(short, Replica::new(b"first", 1));
    assert_eq!(receive(&mut state, b"second"), SKIPPED);
    assert!(state.copy(b"second").is_none());
    let first = state.copies.at(short).expect("the first copy remains");
    assert_eq!((&*first.id, first.max_version, first.log.keys()), (&b"first"[..], 0, 0));
}

#[test]
fn another_id_with_the_short_id_of_the_host_is_skipped() {
    let mut state = state(b"second");
    state.copies_mut().change_own(|own, _| own.id = b"me"[..].into());
    assert_eq!(receive(&mut state, b"second"), SKIPPED);
    assert_eq!((state.count(), state.own().max_version), (1, 0));
}

#[test]
fn updates_of_the_host_itself_are_ignored() {
    let mut state = state(b"me");
    assert_eq!(receive(&mut state, b"me"), NO_NEWS);
    assert_eq!((state.count(), state.own().max_version), (1, 0));
}

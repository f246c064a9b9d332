//! Checks invariant 10: once the faults stop, hosts that keep gossiping get in sync.

use crate::actions::Action;
use crate::replica::Replica;
use crate::requests::Form;
use crate::round::Round;
use crate::rules::Width;
use crate::search::pairs;
use crate::state::State;

/// Hosts that still change after this many passes over all pairs are considered livelocked.
const MAX_PASSES: u32 = 40;

/// Runs rounds between all pairs until nothing changes, and checks that the hosts are in sync.
///
/// Messages in flight are ignored. Within each pair, the same host always initiates. The check is
/// repeated with sketches that are too small to decode, and with the pairs in the opposite order.
pub(crate) fn converge(state: &mut State) -> Result<(), String> {
    let start = *state;
    for backwards in [false, true] {
        for is_too_small in [false, true] {
            if is_too_small && start.config.form() == Form::Digest {
                continue;
            }
            *state = start;
            match passes(state, is_too_small, backwards) {
                Ok(()) => check_in_sync(state)?,
                // With a guard disabled, the search reports safety violations, with their traces.
                Err(why) if state.rules.has_all() || why == LIVELOCK => return Err(why),
                Err(_) => {}
            }
        }
    }
    Ok(())
}

const LIVELOCK: &str = "the hosts never stop changing";

/// Runs rounds between all pairs until nothing changes.
fn passes(state: &mut State, is_too_small: bool, backwards: bool) -> Result<(), String> {
    let halves = state.config.widths.contains(&Width::Half);
    let narrow = if halves { Width::Half } else { Width::Narrow };
    let width = if backwards { Width::Wide } else { narrow };
    let mut pairs = Vec::from_iter(pairs(state.living()).filter(|(a, b)| a < b));
    if backwards {
        pairs = pairs.into_iter().rev().map(|(a, b)| (b, a)).collect();
    }
    let mut is_stalled = false;
    for _ in 0..MAX_PASSES {
        let mut moved = false;
        // A sketch that cannot be read is followed by a larger one.
        let is_decoded = !is_too_small || is_stalled;
        for &(a, b) in &pairs {
            let before = (state.copies, state.evictions_received);
            let round = Round { a, b, width };
            if is_decoded {
                round.run(state)?;
            } else {
                round.run_undecodable(state)?;
            }
            for (from, to) in [(a, b), (b, a)] {
                if state.evictions_received[from as usize] > state.evictions_received[to as usize] {
                    state.step(Action::Entry(from, to))?;
                }
            }
            moved |= before != (state.copies, state.evictions_received);
        }
        if !moved {
            // Hosts eventually discard the fragments of a stalled transfer.
            let held = state.copies.iter_mut().filter(|copy| copy.fragment > 0);
            moved = held.map(|copy| copy.fragment = 0).count() > 0;
        }
        if !moved && is_decoded {
            return Ok(());
        }
        is_stalled = !moved;
    }
    Err(LIVELOCK.to_owned())
}

/// Returns an error if the hosts differ at a fixed point in a way that is not acceptable.
fn check_in_sync(state: &State) -> Result<(), String> {
    let copies = &state.copies[1..state.config.hosts];
    let newest = copies.iter().max_by_key(|copy| copy.reached()).expect("a copy");
    let own = &state.copies[0];
    let expected = if state.alive { own } else { newest };
    if state.alive && own.evicted {
        return Err("W is alive and evicted".to_owned());
    }
    // Copies of a dead owner can have different values (`paper_figure_1.txt`). If one is catching
    // up, rules 2 and 3 can even keep their versions apart: see
    // `without_its_owner_a_copy_may_never_catch_up`.
    let complete = state.alive || expected.left || expected.evicted;
    if !complete && copies.iter().any(|copy| copy.catch_up.is_some()) {
        return Ok(());
    }
    for (copy, host) in copies.iter().zip(["A", "B", "C"]) {
        if (copy.reached().1, expected.reached().1) == (0, 0) {
            // An empty generation is not sent to hosts without a copy, so empty copies may differ.
            continue;
        }
        if copy.generation != expected.generation || copy.evicted != expected.evicted {
            return Err(format!("{host} keeps another generation"));
        }
        if (copy.left, copy.max_version) != (expected.left, expected.max_version) {
            return Err(format!("{host} stays behind"));
        }
        if complete && copy.catch_up.is_some() {
            return Err(format!("{host} never catches up"));
        }
        if complete && !same_values(copy, expected) {
            return Err(format!("{host} has reached the version of W, but has different values"));
        }
    }
    let received = &state.evictions_received[1..state.config.hosts];
    if received.iter().any(|count| *count != received[0]) {
        return Err("some hosts do not know of an eviction".to_owned());
    }
    Ok(())
}

fn same_values(a: &Replica, b: &Replica) -> bool {
    (0..a.log.keys.len()).all(|key| a.shown(key) == b.shown(key))
}

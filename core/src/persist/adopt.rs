//! Loads stored copies of participants' maps and of shared keys into a host.

use crate::data::Data;
use crate::error::Error;
use crate::maps::copy::Replica;
use crate::records::deadlines::read_deadlines;
use crate::records::ledger::read_ledger;
use crate::records::stored::{MALFORMED, Stored};
use crate::shared::key::SharedKey;
use crate::state::State;
use crate::wire::deadlines::Deadline;

/// Replaces the host's own copy with one that was stored.
pub(super) fn adopt_own(state: &mut State, own: Replica) -> Result<(), Error> {
    if own.catch_up().is_some() {
        return Err(MALFORMED);
    }
    state.copies_mut().change_own(|copy, _| *copy = Replica { changed_at: copy.changed_at, ..own });
    Ok(())
}

/// Takes in anything that was stored, except the host's own copy.
pub(super) fn adopt(data: &mut Data, stored: Stored<'_>) -> Result<(), Error> {
    match stored {
        Stored::Map(copy) => adopt_other(&mut data.state, copy)?,
        Stored::Key(key) => data.state.shared_mut().adopt(&key),
        Stored::Ledger(record) => match read_deadlines(&record) {
            Some(lines) => adopt_deadlines(&mut data.state, &lines),
            None => adopt_ledger(data, &record),
        },
    }
    Ok(())
}

/// Replaces the copy of another participant with one that was stored. Refuses a copy whose short id
/// (the hash of its id) collides with that of another participant.
fn adopt_other(state: &mut State, stored: Replica) -> Result<(), Error> {
    let short = state.env.short(&stored.id);
    match state.held(short) {
        Some(other) if *other.head().id != *stored.id || short == state.own_short() => {
            return Err(MALFORMED);
        }
        Some(_) => {}
        None => state.copies_mut().insert(short, Replica::new(&stored.id, stored.generation)),
    }
    state.copies_mut().change(short, |copy, _, _| {
        *copy = Replica { changed_at: copy.changed_at, ..stored };
    });
    state.copies_mut().forget_departed();
    Ok(())
}

fn adopt_deadlines(state: &mut State, lines: &[Deadline]) {
    for lines in lines.chunk_by(|a, b| a.short == b.short) {
        state.copies_mut().add_deadlines(lines[0].short, lines, 0);
    }
}

pub(super) fn adopt_ledger(data: &mut Data, record: &SharedKey<'_>) {
    if let Some((forgotten, spans)) = read_ledger(record) {
        data.state.shared_mut().inherit_ledger(forgotten, spans);
    }
}

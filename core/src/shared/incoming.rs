//! Takes in the shared writes of peers and files. [`admit`] gathers the facts about a write, gets
//! the verdict from [`admission`], and carries it out.
//!
//! A write gets no verdict if it is invalid, if its short id belongs to something else, or if it
//! would [replace a protected write](protects_future_write). One that comes in
//! [fragments](apply_fragment) gets it when it is whole, unless it is given up before.

use crate::error::{Error, Limit};
use crate::ground::outcome::Outcome;
use crate::shared::admission::{self, Contest, Rank, Trust, WriteSource, WriteVerdict};
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::keys::Keys;
use crate::shared::losses::Overruled;
use crate::shared::refusal::Refusal;
use crate::shared::remembered::Retention;
use crate::wire::delta::{Fragment, ParticipantDelta};
use crate::wire::entry::Op;
use crate::wire::ledger::{LedgerObjection, Span};
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::ShortId;

/// A write whose time is this far in the future comes from a clock that is ahead. A smaller lead is
/// ordinary: clocks differ a little, and a write is raised above the one that it replaces.
const MIN_AHEAD_MS: u64 = 1000;

/// Replaces `MIN_AHEAD_MS` for a host without a time source. Its clock lags between ticks.
const MAX_TICK_LAG_MS: u64 = 10_000;

/// Applies a write that `peer` has sent, or a fragment of one. The host verifies neither the writer
/// nor the sender.
pub(crate) fn apply(
    keys: &mut Keys<'_>,
    updates: &ParticipantDelta<'_>,
    short: ShortId,
    peer: ShortId,
) -> Outcome {
    if protects_future_write(keys, short, peer) {
        Outcome::Skipped
    } else if let Some(entry) = updates.entries.clone().next() {
        admit_freeing_expired(keys, short, &SharedKey::of(updates.id, &entry), peer)
    } else if let Some(fragment) = &updates.fragment {
        apply_fragment(keys, updates.id, short, fragment, peer)
    } else {
        Outcome::Complete
    }
}

/// Whether a write from `peer` must not replace the shared key `short`.
///
/// Any write replaces a key whose time is too far ahead, so that a forged time can be repaired. But
/// a node whose clock is years behind would then lose good keys to older values. Such a node also
/// refuses its peers' maps as too far ahead. So only a peer whose map it has may replace the key.
fn protects_future_write(keys: &Keys<'_>, short: ShortId, peer: ShortId) -> bool {
    keys.remembered().first_ahead().is_some()
        && keys.env().is_node()
        && !keys.is_participant(peer)
        && keys.get(short).is_some_and(|held| held.withheld == Some(Withheld::Ahead))
}

/// Admits the write of a peer. A full host frees its expired values, and tries again.
fn admit_freeing_expired(
    keys: &mut Keys<'_>,
    short: ShortId,
    new: &SharedKey<'_>,
    peer: ShortId,
) -> Outcome {
    loop {
        let outcome = admit(keys, short, new, Some(peer));
        if outcome != Outcome::Exceeds(Limit::StateBytes) || !keys.free_expired(0) {
            return outcome;
        }
    }
}

/// Enters a whole write into the shared map, as far as the rules allow. `peer` has sent it. Without
/// a peer, it comes from a file.
pub(super) fn admit(
    keys: &mut Keys<'_>,
    short: ShortId,
    new: &SharedKey<'_>,
    peer: Option<ShortId>,
) -> Outcome {
    let (Some(write), Ok(held)) = (new.write(), keys.replaced_by(short, new.key)) else {
        return Outcome::Skipped;
    };
    let exceeds = exceeded_limit(keys, held.as_ref(), new, &write);
    // A key has no version while its first write arrives in fragments.
    let held = held.as_ref().filter(|held| held.version > 0);
    let source = if peer.is_some() { WriteSource::Peer } else { WriteSource::File };
    let objection = objection(keys, short, held, new, &write);
    let trust = if objection.is_some() || new.is_set_aside() {
        Trust::Dead
    } else if keys.read().too_far_ahead(new.version).is_some() {
        Trust::Ahead
    } else {
        Trust::Sound
    };
    let rank = match held {
        Some(held) => admission::rank(source, trust, contest(keys, new, &write, held)),
        None => Rank::Unopposed,
    };
    let is_kept = keys.remembered().would_keep(short, Retention::new(new.version, &write, None));

    match admission::verdict(source, trust, rank, is_kept, exceeds) {
        WriteVerdict::Store => {
            if source == WriteSource::Peer {
                if let Some(held) = held
                    && let Some(overruled) = overruled(keys, held, new)
                {
                    keys.index.losses.note_overruled(overruled);
                }
                keys.index.counts.changes += 1;
            }
            keys.put_admitted(short, &SharedKey { withheld: trust.mark(), ..*new }, &write);
        }
        WriteVerdict::KeepHeld => {
            let is_repeat = held.is_some_and(|held| held.bytes == new.bytes);
            if source == WriteSource::File
                && trust != Trust::Dead
                && let Some(held) = held
            {
                // A peer records its value as replaced once it gets the winner. A file cannot.
                let span = span_of_loser(keys, short, new, held);
                // A host's own write comes here once it is saved, and may have lost by then.
                if let Some(overruled) = overruled(keys, new, held) {
                    keys.index.losses.note_overruled(overruled);
                }
                if trust == Trust::Sound
                    && let Some(span) = span
                {
                    keys.ledger_mut().add(span);
                }
            }
            if !is_repeat {
                keys.tell_watchers(None, new.key, write.value);
            }
        }
        WriteVerdict::Forget => keys.ledger_mut().note_forgotten(new.version),
        WriteVerdict::Object => {
            if let (Some(peer), Some(objection)) = (peer, objection) {
                keys.ledger_mut().object(peer, objection);
            }
        }
        WriteVerdict::RefuseLimit(limit) => return Outcome::Exceeds(limit),
        WriteVerdict::RefuseAhead => {
            note_refusal(keys, new.version, write.writer);
            return Outcome::Skipped;
        }
    }
    Outcome::Complete
}

fn exceeded_limit(
    keys: &Keys<'_>,
    held: Option<&SharedKey<'_>>,
    new: &SharedKey<'_>,
    write: &SharedValue<'_>,
) -> Option<Limit> {
    let fits = keys.env().config.limits.check_op(Op { key: new.key, value: write.value });
    match fits.and_then(|()| keys.check_room(held, new, write)) {
        Err(Error::Limit { limit, .. }) => Some(limit),
        _ => None,
    }
}

/// Returns the proof that a write is dead: that it was deleted or replaced, by a write that hosts
/// have since forgotten.
fn objection(
    keys: &Keys<'_>,
    key: ShortId,
    held: Option<&SharedKey<'_>>,
    new: &SharedKey<'_>,
    write: &SharedValue<'_>,
) -> Option<LedgerObjection> {
    let version = new.version;
    let ledger = keys.read().view.ledger();
    let is_ahead = |version| keys.read().too_far_ahead(version).is_some();
    if !keys.can_be_dead(new.key, write) {
        return None;
    }
    match held {
        // The held write is dated too far ahead and may never take effect, so it proves nothing.
        Some(held) if held.withheld == Some(Withheld::Ahead) => None,
        Some(held) if version < held.version && is_ahead(held.version) => None,
        // The host holds this value or a later one, and knows that even that is dead. The span
        // lets the writer notice if the proof comes from an earlier process with its id.
        Some(held) if held.is_set_aside() && version <= held.version => {
            let span = ledger.span_around(keys.env().short(write.writer), version);
            Some(LedgerObjection { key, version, span })
        }
        // The ledger (the record of replaced versions) proves nothing about a value that is held.
        Some(held) if held.version == version => None,
        // Nothing newer is forgotten. So if the value was replaced, it loses to the held write.
        _ if version >= ledger.forgotten => None,
        _ => ledger.judge(key, keys.covered_writer(write), version, is_ahead),
    }
}

fn contest(
    keys: &Keys<'_>,
    new: &SharedKey<'_>,
    write: &SharedValue<'_>,
    held: &SharedKey<'_>,
) -> Contest {
    let order = new.cmp_writes(held);
    Contest {
        order,
        held_mark: held.withheld,
        is_held_ahead: keys.read().too_far_ahead(held.version).is_some(),
        restores_value: order.is_eq()
            && held.write().is_some_and(|held| held.is_stub())
            && write.value.is_some()
            && !keys.index.has_surely_expired(keys.read(), write.end_ms, new.version),
    }
}

/// Returns the span that the ledger would have got if `lost` had come first, and `won` had replaced
/// it. The span keeps that value and all earlier ones away, after `won` is forgotten.
fn span_of_loser(
    keys: &Keys<'_>,
    key: ShortId,
    lost: &SharedKey<'_>,
    won: &SharedKey<'_>,
) -> Option<Span> {
    let write = won.write()?;
    let successor = keys.successor(won.version, &write);
    let (writer, version) = successor.follows(Some(lost)).replaced?;
    Some(Span { key, writer, from: version, to: version })
}

/// Returns the details for a warning, if `lost` is a write of this process, and has lost only
/// because the clock of the other writer is ahead.
fn overruled(keys: &Keys<'_>, lost: &SharedKey<'_>, won: &SharedKey<'_>) -> Option<Overruled> {
    let time = time_of(won.version);
    if keys.index.counts.writes == 0
        || keys.env().clock.is_none()
        || time < time_of(lost.version) + MIN_AHEAD_MS
        || lost.write()?.writer != keys.own.id
    {
        return None;
    }
    let ahead_ms = time.saturating_sub(keys.read().now_ms());
    let min_ms = if keys.env().time_source().is_some() { MIN_AHEAD_MS } else { MAX_TICK_LAG_MS };
    if ahead_ms < min_ms {
        return None;
    }
    Some(Overruled { key: lost.key.to_vec(), winner: won.write()?.writer.into(), ahead_ms })
}

/// Records that this host refuses a write because it is too far ahead.
fn note_refusal(keys: &mut Keys<'_>, version: u64, writer: &[u8]) {
    if let Some(ahead_ms) = keys.read().too_far_ahead(version) {
        keys.note_refusal(Refusal::new(writer, keys.own.id, ahead_ms));
    }
}

/// Adds a fragment of a write, and admits the write once it is complete. Until then, readers see
/// the old value.
fn apply_fragment(
    keys: &mut Keys<'_>,
    key: &[u8],
    short: ShortId,
    fragment: &Fragment<'_>,
    peer: ShortId,
) -> Outcome {
    let Ok(held) = keys.replaced_by(short, key) else { return Outcome::Skipped };
    let freed = held.map_or(0, |held| held.cost(held.write().as_ref()).memory) as u64;
    let held_version = held.map(|held| held.gossiped_version());
    // Only the first fragment has the writer and the start of the value.
    let start = fragment.set().and_then(|(_, start)| SharedValue::read(start));
    if keys.read().too_far_ahead(fragment.version).is_some() {
        if let Some(start) = start {
            note_refusal(keys, fragment.version, start.writer);
        }
        return Outcome::Skipped;
    }
    // Refuse an oversized value at its first fragment, or each round would fetch all of it again.
    if held_version < Some(fragment.version)
        && let Some(SharedValue { value: Some(value), .. }) = start
    {
        let len = value.len() as u64 + fragment.rest_len();
        if len > keys.env().config.limits.value_bytes {
            return Outcome::Exceeds(Limit::ValueBytes);
        }
        if len > keys.free_bytes() + freed {
            if keys.free_expired(0) {
                return apply_fragment(keys, key, short, fragment, peer);
            }
            return Outcome::Exceeds(Limit::StateBytes);
        }
    }
    // A write with the same version can still win by its tie-breaker.
    if held_version > Some(fragment.version) {
        return Outcome::Complete;
    }
    let outcome = match keys.add_fragment(short, key, fragment, peer) {
        Ok(None) => Outcome::Complete,
        Ok(Some(partial)) => {
            // Validate the reassembled write. Peers would refuse a message with an invalid one.
            if let Some(entry) = partial.entry()
                && SharedValue::of(&entry).is_some()
            {
                admit_freeing_expired(keys, short, &SharedKey::of(key, &entry), peer)
            } else {
                Outcome::Skipped
            }
        }
        Err(outcome) => outcome,
    };
    keys.remove_if_empty(short);
    outcome
}

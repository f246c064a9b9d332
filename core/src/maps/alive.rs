//! Records the signs of life of participants in their copies, and finds silent ones.

use alloc::sync::Arc;

use fastrand::Rng;

use crate::maps::copy::Replica;
use crate::maps::evidence::Evidence;
use crate::maps::former::SILENCE_MS;
use crate::maps::status::Status;
use crate::random;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// The number of random participants among which the longest silent one is chosen. A full scan
/// would be too slow.
const SAMPLE_SIZE: usize = 16;

/// Records that a participant was alive `age_ms` ago. `generation` is the low 16 bits of its
/// generation. `version` is the version that it had reached then, if that is known.
pub(crate) fn note_alive(
    view: &mut View,
    short: ShortId,
    generation: u16,
    age_ms: u64,
    version: Option<u64>,
) {
    let copy = view.at(short).filter(|copy| copy.generation as u16 == generation);
    if let Some((copy, now)) = copy.zip(view.now_ms()).filter(|_| short != view.own_short())
        && let Some(evidence) = copy.evidence_with(now, age_ms, version)
    {
        set_evidence(view, short, evidence);
    }
}

/// Sets the evidence that a participant is alive. This does not appear in the change feed.
pub(crate) fn set_evidence(view: &mut View, short: ShortId, evidence: Evidence) {
    // Skip the write if nothing changed, to avoid a needless copy-on-write.
    if view.at(short).is_some_and(|copy| copy.extras.evidence != Some(evidence))
        && let Some(copy) = view.others.get_mut(short).map(Arc::make_mut)
    {
        copy.extras.change(|extras| extras.evidence = Some(evidence));
    }
}

/// Picks a participant without a sign of life in the last minute, if a random sample contains
/// one.
///
/// A host stores a limited number of participants, and a peer can forge ids. If forged participants
/// were never removed, they could keep real ones out forever. So at the limit, a participant that
/// contacts the host directly replaces a silent one.
pub(crate) fn pick_silent(view: &View, rng: &mut Rng) -> Option<ShortId> {
    let heard_at = |copy: &Replica| copy.extras.evidence.and_then(|evidence| evidence.heard_at);
    let since = view.now_ms().map_or(0, |now| now.saturating_sub(SILENCE_MS));
    let choice = (0..SAMPLE_SIZE).filter_map(|_| view.nth(random::below(rng, view.count())));
    let copies = choice.filter_map(|short| Some((heard_at(other(view, short)?), short)));
    // Ties go to the first candidate, which is random because the sample is.
    let (heard_at, short) = copies.min_by_key(|(heard_at, _)| *heard_at)?;
    heard_at.is_none_or(|at| at < since).then_some(short)
}

/// Returns the copy of another participant that is present.
fn other(view: &View, short: ShortId) -> Option<&Replica> {
    let copy = view.at(short).filter(|_| short != view.own_short())?;
    (copy.status == Status::Present).then_some(copy)
}

impl Replica {
    /// Returns the evidence with one more sign of life, or `None` if the participant has departed.
    #[inline]
    pub(crate) fn evidence_with(
        &self,
        now: u64,
        age_ms: u64,
        version: Option<u64>,
    ) -> Option<Evidence> {
        let mut evidence = self.extras.evidence.unwrap_or(Evidence::new(now));
        evidence.add(now.saturating_sub(age_ms), version, self.max_version);
        (self.status == Status::Present).then_some(evidence)
    }
}

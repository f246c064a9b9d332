//! Records the signs of life of participants in their copies.

use alloc::sync::Arc;

use crate::maps::copy::Replica;
use crate::maps::evidence::Evidence;
use crate::maps::status::Status;
use crate::state::State;
use crate::wire::short::ShortId;

impl State {
    /// Records that a participant was alive `age_ms` ago. `generation` is the low 16 bits of its
    /// generation. `version` is the version that it had reached then, if that is known.
    pub(crate) fn note_alive(
        &mut self,
        short: ShortId,
        generation: u16,
        age_ms: u64,
        version: Option<u64>,
    ) {
        let copy = self.at(short).filter(|copy| copy.generation as u16 == generation);
        if let Some((copy, now)) = copy.zip(self.now_ms()).filter(|_| short != self.own_short())
            && let Some(evidence) = copy.evidence_with(now, age_ms, version)
        {
            self.set_evidence(short, evidence);
        }
    }

    /// Sets the evidence that a participant is alive. This does not appear in the change feed.
    pub(crate) fn set_evidence(&mut self, short: ShortId, evidence: Evidence) {
        // Skip the write if nothing changed, to avoid a needless copy-on-write.
        if self.at(short).is_some_and(|copy| copy.extras.evidence != Some(evidence))
            && let Some(copy) = self.view_mut().others.get_mut(short).map(Arc::make_mut)
        {
            copy.extras.change(|extras| extras.evidence = Some(evidence));
        }
    }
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

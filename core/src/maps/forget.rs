//! Removal of participants: silent ones, those whose generation is too far ahead, and the previous
//! owner of the host's new id after a rename.
//!
//! A host stores a limited number of participants, and a peer can forge ids. If forged participants
//! were never removed, they could keep real ones out forever. So at the limit, a participant that
//! contacts the host directly replaces a silent one.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::feed::journal::ForgottenKind;
use crate::maps::copy::Replica;
use crate::maps::former::SILENCE_MS;
use crate::maps::status::Status;
use crate::random;
use crate::state::State;
use crate::wire::short::ShortId;

/// The number of random participants among which the longest silent one is chosen. A full scan
/// would be too slow.
const SAMPLE_SIZE: usize = 16;

impl State {
    /// Picks a participant without a sign of life in the last minute, if a random sample contains
    /// one.
    pub(crate) fn pick_silent(&self, rng: &mut Rng) -> Option<ShortId> {
        let heard_at = |copy: &Replica| copy.extras.evidence.and_then(|evidence| evidence.heard_at);
        let since = self.now_ms().map_or(0, |now| now.saturating_sub(SILENCE_MS));
        let choice = (0..SAMPLE_SIZE).filter_map(|_| self.nth(random::below(rng, self.count())));
        let copies = choice.filter_map(|short| Some((heard_at(self.other(short)?), short)));
        // Ties go to the first candidate, which is random because the sample is.
        let (heard_at, short) = copies.min_by_key(|(heard_at, _)| *heard_at)?;
        heard_at.is_none_or(|at| at < since).then_some(short)
    }

    /// Returns the copy of another participant that is present.
    fn other(&self, short: ShortId) -> Option<&Replica> {
        let copy = self.at(short).filter(|_| short != self.own_short())?;
        (copy.status == Status::Present).then_some(copy)
    }

    /// Forgets the participants whose generations are too far ahead of the host's clock. They may
    /// have been accepted before the clock was set or corrected.
    pub(crate) fn forget_future_generations(&mut self) {
        let is_ahead = |copy: &Replica| self.is_too_far_ahead(copy.generation);
        let ahead = self.others().filter(|(_, copy)| is_ahead(copy)).map(|(short, _)| short);
        for short in ahead.collect::<Vec<_>>() {
            self.forget_participant(short);
        }
    }

    /// Prepares for renaming the host to `id`: removes the copy of the id's previous owner, and
    /// invalidates all cursors.
    pub(crate) fn prepare_rename(&mut self, id: &[u8]) {
        let short = self.short(id);
        self.remove(short);
        self.view_mut().own_short = short;
        self.own_evicted = None;
        self.journal.restart();
    }

    /// Removes another participant, and reports its removal in the change feed.
    pub(crate) fn forget_participant(&mut self, short: ShortId) {
        if let Some(copy) = self.view().at(short) {
            let (id, generation, status) = (copy.id.clone(), copy.generation, copy.status);
            self.journal.note_forgotten(&id, generation, ForgottenKind::Participant(status));
        }
        self.remove(short);
    }
}

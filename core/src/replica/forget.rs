//! Forgets participants that take the places of others.
//!
//! A host knows a limited number of participants, and anyone can invent some. If these kept their
//! places, hosts that do not know each other yet never would. So a participant that calls gets the
//! place of one that is silent.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::replica::copy::Replica;
use crate::replica::former::SILENCE_MS;
use crate::replica::journal::ForgottenKind;
use crate::replica::state::State;
use crate::replica::status::Status;
use crate::wire::short::ShortId;

/// The host looks at so many participants, and chooses the most silent one of them. Looking at all
/// of them would take long.
const SAMPLE_SIZE: usize = 16;

impl State {
    /// A participant of which nobody has heard for a minute.
    pub(crate) fn pick_silent(&self, rng: &mut Rng) -> Option<ShortId> {
        let heard_at = |copy: &Replica| copy.extras.evidence.and_then(|evidence| evidence.heard_at);
        let since = self.now_ms().map_or(0, |now| now.saturating_sub(SILENCE_MS));
        let choice = (0..SAMPLE_SIZE).filter_map(|_| self.nth(rng.usize(..self.count())));
        let copies = choice.filter_map(|short| Some((heard_at(self.other(short)?), short)));
        // Of several that are equally silent, this is the first, which is a random one.
        let (heard_at, short) = copies.min_by_key(|(heard_at, _)| *heard_at)?;
        heard_at.is_none_or(|at| at < since).then_some(short)
    }

    /// The copy of another participant that is present.
    fn other(&self, short: ShortId) -> Option<&Replica> {
        let copy = self.at(short).filter(|_| short != self.own_short())?;
        (copy.status == Status::Present).then_some(copy)
    }

    /// Forget the participants whose generations are too far ahead of the host's clock. There can
    /// be some from the time before the host had a clock.
    pub(crate) fn forget_future_generations(&mut self) {
        let is_ahead = |copy: &Replica| self.is_too_far_ahead(copy.generation);
        let ahead = self.others().filter(|(_, copy)| is_ahead(copy)).map(|(short, _)| short);
        for short in ahead.collect::<Vec<_>>() {
            self.forget_participant(short);
        }
    }

    /// Prepare for another id of the host: forget the participant that had it until now. All
    /// readers begin again.
    pub(super) fn prepare_rename(&mut self, id: &[u8]) {
        let short = self.short(id);
        self.remove(short);
        self.view_mut().own_short = short;
        self.own_evicted = None;
        self.journal.restart();
    }

    /// Forget another participant, and let readers know.
    pub(crate) fn forget_participant(&mut self, short: ShortId) {
        if let Some(copy) = self.view().at(short) {
            let (id, generation, status) = (copy.id.clone(), copy.generation, copy.status);
            self.journal.note_forgotten(&id, generation, ForgottenKind::Participant(status));
        }
        self.remove(short);
    }
}

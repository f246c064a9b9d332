//! Step 4 of the protocol: processing the information in a message other than its updates.
//!
//! The host learns which participants are alive, which version of its map the peer holds, and
//! whether another process uses its id.

use crate::host::Host;
use crate::maps::alive::note_alive;
use crate::maps::log::checksum::Checksum;
use crate::round::answer::{Answer, Learned};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Message, Sender};

impl Host {
    /// Step 4 of handling a message: records signs of life and acknowledgements, and reacts to an
    /// id conflict or to the eviction of this host.
    pub fn learn(&mut self, message: &Message<'_>, answer: &Answer) {
        let Learned { own, differences, sent, room_needed, .. } = answer.learned;
        if answer.is_for_follower {
            // The host believes nothing that a follower says. It notes only what it has sent.
            return self.note_sent(sent);
        }
        if self.data.state.clock.is_none() {
            self.pass_time(500);
        }
        if *message.sender.id != *self.id() && !self.is_too_far_ahead(message.sender.generation) {
            self.note_alive(message);
            if !self.is_visitor(message.sender.id) {
                self.data.own.acks.on_message(&self.data.state, message, own);
            }
            self.learn_flow(message, answer);
        } else {
            self.data.shared.note_ignored(&self.data.state);
        }
        self.unheard.clear();
        self.reported_keys =
            self.reported_keys.max(Extensions::time(message).and_then(|time| time.permanent_keys));
        self.learn_ledger(message, answer);
        self.identity.on_message(&mut self.data.writer(), message, own);
        self.peers.note_differences(differences);
        self.note_sent(sent);
        self.room_needed = room_needed;
    }

    fn note_sent(&mut self, sent: Option<(u64, Option<Checksum>)>) {
        if let Some((version, checksum)) = sent {
            self.data.own.sent.add(version, checksum);
        }
    }

    fn is_too_far_ahead(&self, generation: u64) -> bool {
        self.data.state.is_too_far_ahead(generation)
    }

    /// Records that the sender is alive, along with the signs of life that it reports for other
    /// participants.
    fn note_alive(&mut self, message: &Message<'_>) {
        if self.data.state.clock.is_none() {
            return;
        }
        let Sender { short, generation, .. } = message.sender;
        note_alive(&mut self.data.state.view, short, generation as u16, 0, None);
        for line in message.heard.into_iter().flatten() {
            if line.short == self.data.state.own_short() {
                self.identity.note_twin_alive(&self.data.writer(), line.generation, line.age_ms);
            }
            let version = Some(line.version).filter(|version| *version > 0);
            note_alive(
                &mut self.data.state.view,
                line.short,
                line.generation,
                line.age_ms,
                version,
            );
        }
    }
}

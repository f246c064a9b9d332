//! Step 4 of the protocol: processing the information in a message other than its updates.
//!
//! The host learns which participants are alive, which version of its map the peer holds, and
//! whether another process uses its id.

use crate::host::Host;
use crate::maps::alive::note_alive;
use crate::maps::log::checksum::Checksum;
use crate::maps::status::Status;
use crate::round::answer::{Answer, Learned};
use crate::wire::bounds::EVICTED;
use crate::wire::extensions::Extensions;
use crate::wire::lines::Acked;
use crate::wire::message::{Message, Sender};

/// The problem, if any, that a message reveals about the host's own participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Finding {
    Nothing,
    /// Another host has evicted this host in the given generation.
    Evicted(u64),
    /// Another process writes, or wrote, under the participant's id.
    AnotherProcess,
    /// The sender's copy of this host's map is wrong, and only a new generation can repair it.
    BadCopy,
}

impl Host {
    /// Step 4 of handling a message: records signs of life and acknowledgements, and reacts to an
    /// id conflict or to the eviction of this host.
    pub fn learn(&mut self, message: &Message<'_>, answer: &Answer) {
        let Learned { own, differences, sent, room_needed, .. } = answer.learned;
        if answer.is_for_follower {
            // The host believes nothing that a follower says. It notes only what it has sent.
            return self.note_sent(sent);
        }
        if self.state.clock.is_none() {
            self.pass_time(500);
        }
        if *message.sender.id != *self.id() && !self.is_too_far_ahead(message.sender.generation) {
            self.note_alive(message);
            self.note_peer(message, own);
            self.learn_flow(message, answer);
        } else {
            self.shared.note_ignored(&self.state);
        }
        match self.look_for_conflict(message, own) {
            Finding::Nothing => {}
            Finding::Evicted(generation) => self.handle_own_eviction(generation),
            Finding::AnotherProcess => self.conflict(),
            Finding::BadCopy => self.request_renewal(),
        }
        self.unheard.clear();
        self.peers.permanent_keys = self
            .peers
            .permanent_keys
            .max(Extensions::time(message).and_then(|time| time.permanent_keys));
        self.learn_ledger(message, answer);
        self.renew_if_due();
        self.peers.note_differences(differences);
        self.note_sent(sent);
        self.room_needed = room_needed;
    }

    fn note_sent(&mut self, sent: Option<(u64, Option<Checksum>)>) {
        if let Some((version, checksum)) = sent {
            self.identity.sent.add(version, checksum);
        }
    }

    fn is_too_far_ahead(&self, generation: u64) -> bool {
        self.state.is_too_far_ahead(generation)
    }

    /// Records that the sender is alive, along with the signs of life that it reports for other
    /// participants.
    fn note_alive(&mut self, message: &Message<'_>) {
        if self.state.clock.is_none() {
            return;
        }
        let Sender { short, generation, .. } = message.sender;
        note_alive(&mut self.state.view, short, generation as u16, 0, None);
        for line in message.heard.into_iter().flatten() {
            if line.short == self.state.own_short() {
                self.note_twin_alive(line.generation, line.age_ms);
            }
            let version = Some(line.version).filter(|version| *version > 0);
            note_alive(&mut self.state.view, line.short, line.generation, line.age_ms, version);
        }
    }

    /// Records up to which version the sender holds this host's map. `own` is the generation and
    /// version that the sender's digest or sketch shows.
    fn note_peer(&mut self, message: &Message<'_>, own: Option<(u64, u64)>) {
        if self.is_visitor(message.sender.id) {
            return;
        }
        let issued = (self.generation(), self.state.own().max_version);
        let acked = message.acked.map(|acked| (acked.generation, acked.version));
        let holds = own.max(acked).filter(|holds| *holds <= issued);
        let process = (message.sender.generation, message.sender.nonce);
        let max = self.config().limits.participants;
        self.peers.note(message.sender.short, process, holds, max);
    }

    /// Determines whether another process uses this host's id, or whether the host was evicted.
    /// `own` is the generation and version of this host that the sender's digest or sketch shows.
    ///
    /// A message never changes the host's own map.
    fn look_for_conflict(&mut self, message: &Message<'_>, own: Option<(u64, u64)>) -> Finding {
        let made = (self.own().generation, self.own().max_version);
        let evicted = self.copies.take_own_eviction().filter(|generation| *generation >= made.0);
        let shown = self.shown(message).max(own).filter(|shown| !self.is_too_far_ahead(shown.0));
        let (shown, seen) = (shown.unwrap_or_default(), self.identity.seen);
        let evicted_at = evicted.map_or((0, 0), |generation| (generation, EVICTED));
        self.identity.seen = seen.max(shown).max(evicted_at);
        if shown.1 == EVICTED && shown.0 >= made.0 {
            return Finding::Evicted(shown.0.max(evicted.unwrap_or_default()));
        }
        // A twin with an older generation is ignored here. It detects the conflict itself when it
        // sees this host's generation.
        let is_own_id = *message.sender.id == *self.id();
        let has_come_back = is_own_id && self.is_own_nonce(message);
        let is_twin = is_own_id && !has_come_back && shown.0 >= made.0;
        // Check whether a peer holds updates that were missing from this host's file. An echo of
        // the host's own message is no evidence of that.
        let is_forgotten = !has_come_back && self.is_forgotten(shown)
            || self.acked(message).is_some_and(|acked| self.is_forgotten(acked));
        // A (generation, version) that was seen before is not a new conflict: peers keep reporting
        // it until this host starts a newer generation.
        if is_twin || shown > made.max(seen) || is_forgotten {
            return Finding::AnotherProcess;
        }
        match evicted {
            Some(generation) => Finding::Evicted(generation),
            None if !is_own_id && self.has_bad_copy(message) => Finding::BadCopy,
            None => Finding::Nothing,
        }
    }

    /// Returns whether the sender's copy of this host's map can be repaired only by a new
    /// generation. Such a copy waits for updates or a compaction that never happened, or contains
    /// data that this process never wrote. The cause is a forged message, or a host that was
    /// restored from an outdated file.
    fn has_bad_copy(&self, message: &Message<'_>) -> bool {
        let own = self.own();
        let acked = message.acked.filter(|copy| copy.generation == own.generation);
        let Some(copy) = acked else {
            return false;
        };
        let mut catch_up = message.catch_up.into_iter().flatten();
        let catch_up = catch_up.find(|line| line.short == self.state.own_short());
        let waits_for_compaction =
            catch_up.is_some_and(|line| line.catch_up.compacted_to > own.gc_version);
        let waits = copy.horizon > own.max_version || waits_for_compaction;
        // Hosts keep different parts of the messages of a sender that has left.
        own.status == Status::Present && (waits || self.has_wrong_checksum(copy))
    }

    /// Returns whether the checksum of a peer's copy differs from that of this host's map at the
    /// same version. `false` if either checksum is unknown.
    fn has_wrong_checksum(&self, copy: Acked) -> bool {
        let own = self.state.own();
        let expected = if copy.version == own.max_version {
            own.log.checksum()
        } else {
            self.identity.sent.checksum(copy.version)
        };
        copy.checksum != 0 && expected.is_some_and(|expected| expected.0 != copy.checksum)
    }

    /// Returns the highest (generation, version) that the message contains for this host's id.
    fn shown(&self, message: &Message<'_>) -> Option<(u64, u64)> {
        let Message { sender, delta, digest, .. } = message;
        let (id, short) = (self.id(), self.state.own_short());
        let sent = (*sender.id == *id).then_some((sender.generation, 0));
        let sections = delta.iter().flat_map(|delta| delta.participants());
        let sections = sections.filter(|section| !section.is_shared && *section.id == *id);
        let lines = digest.iter().flat_map(|digest| digest.lines());
        let lines = lines.filter(|line| line.short == short);
        let lines = lines.map(|line| (line.generation, line.max_version));
        let all = lines.chain(sections.map(|section| section.reaches())).chain(sent);
        all.filter(|shown| !self.is_too_far_ahead(shown.0)).max()
    }

    /// Returns whether this process, or an earlier one with the same file, has sent the message.
    fn is_own_nonce(&self, message: &Message<'_>) -> bool {
        let nonce = message.sender.nonce;
        nonce == self.state.nonce || self.identity.earlier_nonces.contains(&nonce)
    }

    /// Returns the (generation, version) of this host's map that the sender acknowledges. An
    /// acknowledgement contains no id, and may have been meant for another host. So it is trusted
    /// only if the message also requests this host's updates from that version on.
    fn acked(&self, message: &Message<'_>) -> Option<(u64, u64)> {
        let short = self.state.own_short();
        let asked = message.want?.lines().find(|line| line.short == short)?;
        let acked = message.acked.filter(|acked| acked.version == asked.from)?;
        Some((acked.generation, acked.version))
    }

    /// Returns whether a peer's (generation, version) of this host's map is above both the
    /// recovered version and every version that this process has sent. If so, an earlier process
    /// sent those updates, and this one started from an outdated file.
    fn is_forgotten(&self, holds: (u64, u64)) -> bool {
        self.identity.taken_over.is_some_and(|(generation, version)| {
            holds.0 == generation && holds.1 > version.max(self.identity.sent.version())
        })
    }
}

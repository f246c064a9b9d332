//! Finds out from the rounds of one stream what its peer holds, and what it refuses.
//!
//! A complete gossip round has offered the peer all that this host had at its start (a *position*).
//! If the peer lacked nothing, it holds that position. Otherwise the next round decides: the peer
//! has refused what it lacks again, and holds the rest. The result goes into the host's record for
//! that peer, its *receipt*, which `Host::wait_seen` consults.
//!
//! A *subject* is what a peer can lack: the map of one participant, or one shared key.

use std::collections::BTreeMap;

use plasmid_core::Answer;
use plasmid_core::internal::Lacks;
use plasmid_core::wire::{Acked, Message, ShortId};

use crate::error::Error;
use crate::host::Host;
use crate::receipts::{Position, Refused};

/// What one end of a stream knows about its peer.
#[derive(Debug, Default)]
pub(crate) struct Delivery {
    peer: Option<Vec<u8>>,
    /// The peer's *generation* in its last message. That number orders the runs of one id.
    pub(crate) peer_generation: u64,
    /// The uncompressed length of this host's last answer, or 0 if that has ended its round.
    pub(crate) answer_len: usize,
    /// Whether the peer is another process with this host's id.
    pub(crate) has_same_id: bool,
    /// The first generation of this host's id that the peer has acknowledged as a current member.
    pub(crate) held_generation: Option<u64>,
    /// The generation of this host's id in the peer's last summary of its state. A summary does not
    /// tell whether that generation has left.
    pub(crate) shown_generation: Option<u64>,
    /// Whether the peer has opened the stream only to pull.
    pub(crate) is_pulled: bool,
    /// Whether this host sends updates on the stream, as opposed to only pulling.
    pub(crate) sends: bool,
    /// Whether the peer has declined the last round that was not cut. It then starts the next one.
    pub(crate) is_declined: bool,
    current: Option<Round>,
    /// The last complete round, if the peer lacked something in it.
    undecided: Option<Round>,
    /// The last position that this stream has entered into the peer's receipt.
    pub(crate) decided: Position,
    /// Whether this host has skipped a write of the peer since the last round, and in that round.
    has_skipped_now: bool,
    has_skipped_before: bool,
}

#[derive(Debug, Default)]
struct Round {
    start: Position,
    lacks: Lacks,
    /// Whether the peer has declined the rest of the updates. The round then proves nothing.
    is_declined: bool,
}

impl Delivery {
    pub(crate) fn new(sends: bool) -> Self {
        Delivery { sends, ..Delivery::default() }
    }

    pub(crate) fn peer(&self) -> Option<&[u8]> {
        self.peer.as_deref()
    }

    /// Records the peer's id, and what it knows of this host's id. Later messages change neither.
    pub(crate) fn set_peer(&mut self, message: &Message<'_>) {
        if self.peer.is_none() {
            self.peer = Some(message.sender.id.to_vec());
            self.is_pulled = message.pull;
        }
        self.peer_generation = message.sender.generation;
        let held = message.acked.filter(Acked::is_present).map(|copy| copy.generation);
        self.held_generation = self.held_generation.or(held);
    }

    /// Whether the peer must be told that this host has lately skipped a write of it.
    pub(crate) const fn has_skipped(&self) -> bool {
        self.has_skipped_now || self.has_skipped_before
    }

    /// Whether the latest round has shown that the peer lacks something.
    #[cfg(feature = "node")]
    pub(crate) fn is_lacking(&self) -> bool {
        self.current
            .as_ref()
            .or(self.undecided.as_ref())
            .is_some_and(|it| !it.lacks.listed().is_empty())
    }

    /// Records the start of a round, unless one is in progress. `start` is from before the host's
    /// state was read for the round.
    pub(crate) fn start_round(&mut self, start: Position) {
        self.current.get_or_insert(Round { start, ..Round::default() });
    }

    /// Records a message, given this host's answer to it. The host was at `position` before.
    pub(crate) fn on_message(
        &mut self,
        host: &Host,
        position: Position,
        answer: &mut Answer,
    ) -> Result<(), Error> {
        self.has_skipped_now |= answer.has_skipped_peer();
        if answer.is_cut() {
            self.current = None;
            self.answer_len = 0;
        } else if !answer.is_for_push() {
            // Only rounds show what the peer holds. A push answers no message of this host.
            self.start_round(position);
            self.on_round_message(host, answer)?;
        }
        Ok(())
    }

    fn on_round_message(&mut self, host: &Host, answer: &mut Answer) -> Result<(), Error> {
        self.answer_len = if answer.asks() { answer.plain_len() } else { 0 };
        self.sends &= !answer.is_for_read_only_peer();
        self.has_same_id |= answer.is_for_twin();
        self.shown_generation = answer.shown_generation();
        if self.sends
            && let Some(round) = &mut self.current
        {
            round.lacks.add(answer.take_lacks(), host.read(|core| core.view().newest_shared())?);
            round.lacks.note_skips(answer);
            round.is_declined |= answer.is_declined();
        }
        if answer.asks() {
            // The round goes on.
            return Ok(());
        }
        self.has_skipped_before = std::mem::take(&mut self.has_skipped_now);
        let Some(round) = self.current.take() else { return Ok(()) };
        self.is_declined = round.is_declined;
        if self.is_declined {
            return Ok(());
        }
        if round.lacks.listed().is_empty() {
            self.undecided = None;
            return self.decide(host, round.start, &[]);
        }
        if let Some(last) = self.undecided.take() {
            let peer = self.peer().unwrap_or_default();
            // In case of doubt, a later pair of rounds decides.
            if !host.read(|core| last.lacks.doubt_own_writes(&round.lacks, core, peer))? {
                self.decide(host, last.start, &last.lacks.refused(&round.lacks))?;
            }
        }
        if !round.lacks.listed().iter().any(|lack| lack.is_shared) {
            self.note_shared(host, round.start)?;
        }
        self.undecided = Some(round);
        Ok(())
    }

    /// Enters into the peer's receipt that it holds the shared keys of `position`.
    fn note_shared(&self, host: &Host, position: Position) -> Result<(), Error> {
        if self.sends
            && let Some(peer) = self.peer()
        {
            let peer = (peer, self.peer_generation);
            host.read(|core| host.receipts().note_shared(core, peer, position))?;
        }
        Ok(())
    }

    /// Enters into the peer's receipt that it holds `position`, except for the `refused` subjects.
    pub(crate) fn decide(
        &mut self,
        host: &Host,
        position: Position,
        refused: &[ShortId],
    ) -> Result<(), Error> {
        if !host.read(|core| core.is_accepted_in(position.own.0))? {
            // A later round confirms the own map, once that has its new generation.
            return if refused.is_empty() { self.note_shared(host, position) } else { Ok(()) };
        }
        self.decided = self.decided.max(position);
        if !self.sends {
            return Ok(());
        }
        let Some(peer) = self.peer() else { return Ok(()) };
        let peer = (peer, self.peer_generation);
        host.read(|core| {
            host.receipts().note_holds(core, peer, position, by_writer(core, refused))
        })?;
        host.wake_waiters();
        Ok(())
    }
}

/// Reduces the refused `subjects` to at most two for each writer: one shared key, and its own map.
fn by_writer(host: &plasmid_core::Host, subjects: &[ShortId]) -> Vec<Refused> {
    let view = host.view();
    let all = subjects.iter().filter_map(|&subject| {
        let writer = view.subject(subject)?.1.map_or(subject, |writer| view.short_id(writer));
        Some(((writer, writer == subject), Refused { writer, subject }))
    });
    all.collect::<BTreeMap<_, _>>().into_values().collect()
}

#[cfg(test)]
mod tests {
    use plasmid_core::{Config, Mode, Rounds};

    use super::*;

    #[test]
    fn a_round_does_not_list_the_writes_that_come_during_it() -> Result<(), Error> {
        let a = Host::new("a", Config::default())?;
        let b = Host::new("b", Config::default())?;
        let write =
            || (0..2000).try_for_each(|key| b.shared().set(key.to_string(), [0; 999]).map(drop));
        let mut stream = a.create_stream(Rounds::One, Mode::Pull)?;
        let mut exchange = b.exchange(Rounds::One)?;
        let mut listed = Vec::new();
        for second in 1..=4 {
            b.change(|host| host.tick(std::time::Duration::from_secs(second)))?;
            write()?;
            exchange.receive(&stream.transmit(usize::MAX)?)?;
            stream.receive(&exchange.transmit(usize::MAX)?)?;
            listed.push(
                exchange.end.delivery.current.as_ref().expect("a long round").lacks.listed().len(),
            );
        }
        assert_eq!(listed[1..], [listed[0] + 1; 3]);
        Ok(())
    }
}

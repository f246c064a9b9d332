//! Handles the messages of the rounds on one channel, and keeps what they show about the peer.

use alloc::vec::Vec;
use core::mem;

use crate::error::Error;
use crate::gossiper::members::Members;
use crate::gossiper::steps;
use crate::host::Host;
use crate::host::steps::Answer;
use crate::round::lack::Lacks;
use crate::round::terms::{StreamTerms, Terms};
use crate::shared::sections;
use crate::stream::cursor::Mark;
use crate::wire::call::StartStage;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::{LedgerPage, Span};
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;
use crate::wire::sketch::MAX_CELLS;

/// A message counts only when it is whole. So the first answer has at most this size, and the later
/// ones grow. A link that is slow and breaks often then still makes progress.
pub(super) const FIRST_MESSAGE_BYTES: usize = 16 << 10;

/// Beyond twice that size, an answer has only what the channel carries in this time. A pull can
/// give way to news only between two answers, and does so only after this time.
pub(super) const MESSAGE_MS: u64 = 3_000;

/// An answer can be this many times as long as its request, so it has room for any want or sketch.
const ANSWER_FACTOR: usize = 5;

/// A new try with a larger sketch costs as much as listing this many keys for each undecoded cell.
const KEYS_PER_CELL: usize = 8;

/// The other parts that a message concerns.
pub(super) struct Surroundings<'a> {
    pub(super) host: &'a mut Host,
    pub(super) members: &'a mut Members,
    pub(super) stage: StartStage,
    /// Whether a peer has told of new updates, which wait for a pull.
    pub(super) has_waiting_news: bool,
    /// The pushes since this mark have had all changes of the host.
    pub(super) whole_pushes_since: Mark,
    pub(super) now: u64,
}

/// The other end of a channel.
#[derive(Debug)]
pub(super) struct ChannelPeer {
    pub(super) short: ShortId,
    pub(super) id: Vec<u8>,
    pub(super) generation: u64,
    /// Its stage at its first message.
    pub(super) stage: StartStage,
    /// Whether it has opened the channel only to receive.
    pub(super) is_pulling: bool,
    /// Whether it only hands over its state in this round, because it is going.
    pub(super) only_sends: bool,
    /// Whether it stays in the cluster, by its last message.
    pub(super) stays: bool,
}

/// What the present round has shown.
#[derive(Debug, Default)]
pub(super) struct Round {
    pub(super) lacks: Lacks,
    /// The number of maps and shared keys in the peer's messages.
    pub(super) updates: usize,
    /// Whether this host may have missed an update of the peer.
    pub(super) has_missed: bool,
    /// The peer's ledger at the start of the round, as far as it has sent that.
    pub(super) ledger: Option<LedgerPage<Vec<Span>>>,
    /// Whether the peer has opened the channel to send, and may have spans that this host lacks.
    pub(super) may_lack_spans: bool,
}

#[derive(Debug, Default)]
pub(super) struct Session {
    peer: Option<ChannelPeer>,
    round: Round,
    has_refused: bool,
    /// Whether the peer itself may have written a refused update.
    has_refused_peer: bool,
    /// Whether the peer's last message has brought a part of a large value.
    is_in_large_value: bool,
    /// The most bytes that the peer has of an incomplete large value, by its last message.
    peer_partial_len: u64,
    sent_bytes: usize,
    undecoded_cells: Option<usize>,
}

impl Session {
    pub(super) const fn peer(&self) -> Option<&ChannelPeer> {
        self.peer.as_ref()
    }

    /// Whether this host has refused an update of the peer.
    pub(super) const fn has_refused(&self) -> bool {
        self.has_refused
    }

    pub(super) const fn peer_partial_len(&self) -> u64 {
        self.peer_partial_len
    }

    /// The size of the peer's sketch, if that was too small and a larger one is worth a new try.
    /// Otherwise the round goes on by listing all keys.
    pub(super) const fn undecoded_cells(&self) -> Option<usize> {
        self.undecoded_cells
    }

    /// Whether a message has ended within a large value since the last call.
    pub(super) const fn take_break(&mut self) -> bool {
        mem::replace(&mut self.is_in_large_value, false)
    }

    pub(super) fn take_round(&mut self) -> Round {
        mem::take(&mut self.round)
    }

    pub(super) fn syn(&self, around: &mut Surroundings<'_>, stream: StreamTerms) -> Vec<u8> {
        let mut terms = self.terms(around, stream);
        // Only the peer's updates can show that it holds a value whose delete is forgotten here.
        terms.accepts_channels |= around.host.view().shared.ledger().forgotten > 0;
        if self.peer.is_none() && !stream.is_pull && !steps::stays(around.host) {
            terms.add_room_for_ledger(sections::whole_len(around.host.view().shared()));
        }
        around.host.build_syn(&terms)
    }

    pub(super) fn respond(
        &mut self,
        around: &mut Surroundings<'_>,
        bytes: &[u8],
        stream: StreamTerms,
        busy_ms: u64,
    ) -> Result<Answer, Error> {
        let mut terms = self.terms(around, stream);
        let plain = terms.unpack(bytes)?;
        let mut message = terms.decode(&plain)?;
        let room = self.message_bytes(busy_ms).max(ANSWER_FACTOR * plain.len());
        terms.budget = terms.budget.min(room);
        if message.kind == Kind::Syn
            && message.pull
            && Extensions::stage(&message) != StartStage::Ready
        {
            terms.add_room_for_ledger(sections::whole_len(around.host.view().shared()));
        }
        steps::spare_closed_host(around.host, &mut message);
        let peer = self.peer.get_or_insert_with(|| ChannelPeer {
            short: message.sender.short,
            id: message.sender.id.into(),
            generation: message.sender.generation,
            stage: Extensions::stage(&message),
            is_pulling: message.pull,
            only_sends: false,
            stays: false,
        });
        peer.stays = Extensions::accepts_channels(&message);
        if message.kind == Kind::Syn {
            peer.only_sends = !message.pull && !peer.stays;
        }
        terms.stream.is_pull |= peer.only_sends;
        let (mut answer, has_refused) =
            steps::take(around.host, around.members, &message, &terms, around.now);

        if let Some(page) = Extensions::ledger(&message).and_then(|section| section.page) {
            self.round.ledger = Some(page.decoded());
        }
        if message.kind == Kind::Syn && !peer.only_sends {
            let map = around.host.view().shared();
            self.round.may_lack_spans = sections::may_lack_spans(map, &message);
        }
        let partials = message.fragments.into_iter().flatten();
        self.peer_partial_len = partials.map(|line| line.len).max().unwrap_or(0);
        self.has_refused |= has_refused;
        self.has_refused_peer |= has_refused && answer.cx.has_skipped_peer;
        self.sent_bytes += answer.message.as_ref().map_or(0, Vec::len);
        // A round passes over a value whose fragment is no news, although another peer may only
        // have been faster with that fragment.
        let has_fragment = message.updates().any(|updates| updates.fragment.is_some());
        self.round.has_missed |= answer.cx.has_skipped || has_fragment && !answer.cx.is_news;
        self.is_in_large_value = has_fragment && answer.cx.is_news;
        self.round.updates += message.updates().count();
        if message.kind == Kind::SynAck
            && answer.cx.is_partial
            && let Some(cells) = failed_cells(&message, stream.min_cells)
            && cells < MAX_CELLS
            && KEYS_PER_CELL * cells < around.host.view().held_count()
        {
            self.undecoded_cells = Some(cells);
        }
        if !stream.is_pull && !peer.is_pulling {
            self.round.lacks.add(mem::take(&mut answer.lacks), around.host.view().shared.newest());
            self.round.lacks.has_peer_skipped |= answer.has_peer_skipped;
        }
        Ok(answer)
    }

    /// The size of the next answer, if the earlier ones have needed `busy_ms` to leave. The waits
    /// for the peer's requests do not count, because larger answers make them rarer.
    fn message_bytes(&self, busy_ms: u64) -> usize {
        let timely = self.sent_bytes as u64 * MESSAGE_MS / busy_ms.max(1);
        let max = timely.max(2 * FIRST_MESSAGE_BYTES as u64);
        let doubled = 2 * self.sent_bytes as u64;
        FIRST_MESSAGE_BYTES.max(doubled.min(max) as usize)
    }

    fn terms(&self, around: &Surroundings<'_>, stream: StreamTerms) -> Terms {
        let mut terms = around.host.view().channel_terms(stream);
        terms.stage = around.stage;
        terms.accepts_channels = steps::stays(around.host);
        terms.has_skipped = self.has_refused_peer;
        terms
    }
}

/// The size of the sketch that a partial SynAck shows to have failed. The Syn has had at least
/// `own_cells`. Returns `None` if a larger sketch would probably fail too.
fn failed_cells(answer: &Message<'_>, own_cells: usize) -> Option<usize> {
    if let Some(sketch) = answer.sketch {
        return Some(sketch.size());
    }
    // The peer has had no room for its own sketch. Its updates show that it has decoded a part.
    let is_partly_decoded = answer.digest.is_some() && answer.updates().next().is_some();
    (is_partly_decoded && own_cells > 0).then_some(own_cells)
}

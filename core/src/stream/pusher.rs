//! The pushes of one end of a stream.
//!
//! A *push* is a message that delivers changes at once, outside of a round of gossip. A complete
//! round shows that the peer has everything up to a [`Mark`]. Each push carries the changes after
//! the mark, and advances it. Between nodes, a large copy goes in parts. If a push cannot carry the
//! changes, the end asks for a round, and pushes nothing until that round has given it a new mark.
//! The exception is a map with many *program messages*, which programs send to other members: only
//! that map waits for the round. So does a delete that the host has already forgotten.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::mem;

use crate::control::{Control, Controls, ReceivedPush};
use crate::data::Data;
use crate::data::outbox::{Item, Source};
use crate::maps::log::scan::Quota;
use crate::maps::perishable::Label;
use crate::round::describe::put_acked;
use crate::round::terms::{StreamTerms, Terms};
use crate::state::held::Held;
use crate::state::view::View;
use crate::stream::changes::{NeedsRound, SentCopies, put_outbox, put_own, put_part, put_shared};
use crate::wire::ages::{AgeLine, Ages};
use crate::wire::bounds::{MAX_LONG_MESSAGE, MAX_STREAM_MESSAGE};
use crate::wire::entry::{Body, Entry};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Writer};
use crate::wire::notice::Notice;
use crate::wire::push::{Features, MAX_DIRECT, Push, Relay, Weight};
use crate::wire::short::ShortId;

/// The space in a push for the host's own map, and again for all other changes. Two of these and
/// the longest other sections fit into a message on a stream.
const QUOTA: Quota = Quota { bytes: 120 << 10, entries: 2048 };

/// The space for the largest key and value that the default limits allow. Between two nodes, a push
/// grows to this size for a single update.
pub(super) const LARGEST_UPDATE: usize = (1 << 20) + (4 << 10);

const MIN_BACKLOG_BYTES: usize = 16 << 10;

/// A point in the changes of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The generation and version of the host's own map.
    pub(crate) own: (u64, u64),
    /// The position in the host's *outbox*, its list of changes to shared keys and others' maps.
    pub(crate) outbox: u64,
}

impl Mark {
    /// The end of the changes that are visible now. A durable write is visible once it is stored.
    pub(crate) fn of(data: &Data) -> Self {
        Mark { own: data.state.own().reached(), outbox: data.sinks.outbox.end() }
    }
}

/// What one node says about the changes that wait for slow links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// Whether the node has more changes for this stream than it has sent.
    pub has_more: bool,
    /// The time for which changes have been on their way to the node, on any stream.
    pub lag_ms: u64,
}

/// The pushes of one end of a stream.
#[derive(Debug)]
pub struct Pusher {
    /// The features, such as pushes, that this end announces to the peer.
    pub(crate) offer: Features,
    /// The features that both ends have announced.
    agreed: Features,
    /// The peer has, or was sent, all changes up to this mark. `None` until a round is complete.
    sent: Option<Mark>,
    /// What the peer was sent of the changes after that mark.
    sent_copies: SentCopies,
    /// The copies whose changes before that mark exceed a push. Each push has a part of the first
    /// one, beside the later changes.
    large_copies: VecDeque<Item>,
    /// The host's mark at the last attempt to push.
    latest: Mark,
    /// A mark that is not later than the start of the current round.
    round_start: Mark,
    /// Whether the peer's last message of a round was *sealed*: encrypted with a cluster secret.
    pub(crate) is_peer_sealing: bool,
    /// The round that is needed, because a push has failed or may be lost, in either direction.
    needed_round: Option<Weight>,
    /// Whether this end has yet to send a ping.
    must_ping: bool,
    /// Whether this end has yet to answer a ping.
    must_answer: bool,
    /// Whether the answer to a ping has arrived.
    has_answer: bool,
    /// The control messages that this end has yet to send, and those that it has received.
    outgoing: Controls,
    incoming: Controls,
    /// This end's latest *notice*, which tells its place in the tree of nodes that forward pushes.
    /// The next two fields are each end's latest request to forward. Each holds until replaced.
    notice: Option<Notice>,
    relay: Relay,
    peer_relay: Relay,
    /// The lag of this end, and what the two ends have last told each other.
    lag_ms: u64,
    told: Backlog,
    peer_backlog: Backlog,
    /// The maps that get no pushes until a round is complete.
    left_to_round: BTreeSet<ShortId>,
    /// The generation and tick of the last push that had the ages of this host's program messages.
    aged_at: Option<(u64, u64)>,
    message_bytes: usize,
    /// The space in a message of a round for the maps that carry program messages.
    pub(crate) backlog_bytes: usize,
    /// The space in a push, which is [`QUOTA`] on a stream.
    pub(super) quota: Quota,
    /// An earlier version than `sent` at which the next push of the own map claims to start. The
    /// map must have no entries between the two versions.
    pub(super) own_from: Option<u64>,
}

impl Pusher {
    pub(crate) fn new(data: &mut Data) -> Self {
        data.sinks.outbox.is_used = true;
        Pusher {
            offer: Features { accepts_pushes: true, ..Features::default() },
            agreed: Features::default(),
            sent: None,
            sent_copies: SentCopies::default(),
            large_copies: VecDeque::new(),
            latest: Mark::of(data),
            round_start: Mark::of(data),
            is_peer_sealing: true,
            needed_round: None,
            must_ping: false,
            must_answer: false,
            has_answer: false,
            outgoing: Controls::default(),
            incoming: Controls::default(),
            notice: None,
            relay: None,
            peer_relay: None,
            lag_ms: 0,
            told: Backlog::default(),
            peer_backlog: Backlog::default(),
            left_to_round: BTreeSet::new(),
            message_bytes: MAX_STREAM_MESSAGE,
            aged_at: None,
            backlog_bytes: usize::MAX,
            quota: QUOTA,
            own_from: None,
        }
    }

    /// Whether both ends have announced that they accept pushes.
    pub const fn is_agreed(&self) -> bool {
        self.agreed.accepts_pushes
    }

    /// Announces that this end answers *questions*, which ask whether it holds the peer's state.
    /// The answer is a *receipt*. With `is_required`, pushes need a peer that gives receipts too.
    pub const fn offer_receipts(&mut self, is_required: bool) {
        (self.offer.gives_receipts, self.offer.accepts_pushes) = (true, !is_required);
    }

    /// Whether both ends have announced that they answer questions.
    pub const fn has_receipts(&self) -> bool {
        self.agreed.gives_receipts
    }

    /// Sends a control message with the next push. Returns `false` if the peer has it already, or
    /// would not understand it.
    ///
    /// A question is sent only after all changes. A list of suspected members gets its own push.
    pub fn send(&mut self, mut control: Control) -> bool {
        let is_new = match &mut control {
            Control::Relay(direct) => {
                if let Some(direct) = direct {
                    direct.sort_unstable();
                    direct.dedup();
                    direct.truncate(MAX_DIRECT);
                }
                mem::replace(&mut self.relay, direct.clone()) != *direct
            }
            _ if !self.has_receipts() => false,
            Control::Notice(notice) => self.notice.replace(notice.clone()).as_ref() != Some(notice),
            Control::Suspicions(lines) => !lines.is_empty(),
            Control::Question(_) | Control::Receipt(_) => true,
        };
        if is_new {
            self.outgoing.add(control);
        }
        is_new
    }

    /// Takes the next control message that has arrived.
    pub fn receive(&mut self) -> Option<Control> {
        self.incoming.take(|_| true)
    }

    /// The control messages that this end has yet to send.
    pub(crate) fn unsent(&self) -> impl Iterator<Item = &Control> {
        self.outgoing.iter()
    }

    /// Sends a [`Control::Notice`].
    pub fn notify(&mut self, notice: Notice) {
        self.send(Control::Notice(notice));
    }

    /// Takes the [`Control::Notice`] that has arrived.
    pub fn take_notice(&mut self) -> Option<Notice> {
        let control = self.incoming.take(|it| matches!(it, Control::Notice(_)));
        if let Some(Control::Notice(notice)) = control { Some(notice) } else { None }
    }

    /// Lets the next push tell the peer for how long changes have been on their way to this host.
    /// Returns whether that is news.
    pub const fn set_lag(&mut self, lag_ms: u64) -> bool {
        mem::replace(&mut self.lag_ms, lag_ms) != lag_ms
    }

    /// The higher of the two ends' lags.
    pub fn highest_lag_ms(&self) -> u64 {
        self.lag_ms.max(self.peer_backlog.lag_ms)
    }

    /// Whether this end has told the peer that it has more changes for it.
    pub const fn has_more(&self) -> bool {
        self.told.has_more
    }

    /// What the peer has last said about its backlog. An earlier release says nothing.
    pub const fn peer_backlog(&self) -> Backlog {
        self.peer_backlog
    }

    /// What the peer should know about this end's backlog. Only a node is told.
    fn backlog(&self, data: &Data, wants: &dyn Fn(Source) -> bool) -> Backlog {
        if !self.has_receipts() {
            return Backlog::default();
        }
        let end = Mark::of(data);
        let has_more = match self.sent {
            // A backlog that has overflowed the outbox lasts until a round has delivered it.
            None => self.told.has_more,
            Some(sent) => {
                let has_own = sent.own != end.own && wants(Source::own(data.state.own_short()));
                let has_maps = !self.large_copies.is_empty() || !self.left_to_round.is_empty();
                has_own || has_maps || sent.outbox != end.outbox
            }
        };
        Backlog { has_more, lag_ms: self.lag_ms }
    }

    /// Lets this end's messages have up to `bytes`, as far as the peer accepts that.
    pub const fn set_message_bytes(&mut self, bytes: usize) {
        self.message_bytes = bytes;
    }

    /// Limits the bytes of program messages in each message of a round, because pushes must wait
    /// until that message is transmitted.
    pub fn set_backlog_bytes(&mut self, bytes: usize) {
        self.backlog_bytes = bytes.max(MIN_BACKLOG_BYTES);
    }

    /// The maximum sizes of a message that this end sends, and of one that it accepts.
    pub(crate) fn message_bytes(&self) -> (usize, usize) {
        let limit = if self.has_receipts() { MAX_LONG_MESSAGE } else { MAX_STREAM_MESSAGE };
        (self.message_bytes.clamp(MAX_STREAM_MESSAGE, limit), limit)
    }

    /// Records what the peer has announced in a message of a round.
    pub(crate) const fn on_features(&mut self, peer: Features) {
        if !self.is_agreed() {
            self.agreed = self.offer.agree(peer);
        }
    }

    /// Records that only a round can show what the peer has.
    pub const fn ask_for_round(&mut self) {
        self.needed_round = Some(Weight::Full);
    }

    /// Likewise, but a round of this weight is enough.
    pub fn need_round(&mut self, weight: Weight) {
        self.needed_round = self.needed_round.max(Some(weight));
    }

    /// Makes the next push ask the peer for a sign of life.
    pub const fn ping(&mut self) {
        self.must_ping = true;
    }

    /// Makes the next push go out even if it is empty.
    pub const fn show_life(&mut self) {
        self.must_answer = true;
    }

    /// Whether the peer waits for a push as a sign of life.
    pub const fn is_pinged(&self) -> bool {
        self.must_answer
    }

    /// Returns whether the answer to a ping has arrived since the last call. Only a peer that
    /// [gives receipts](Pusher::has_receipts) marks its answers.
    pub fn take_answer(&mut self) -> bool {
        mem::take(&mut self.has_answer)
    }

    /// Whether some changes of the host have been neither pushed nor skipped.
    pub(crate) fn is_behind(&self, data: &Data) -> bool {
        self.sent.is_some_and(|sent| sent != Mark::of(data)) || !self.large_copies.is_empty()
    }

    /// Passes over all changes so far, except those of the host's own map.
    pub(crate) fn skip_outbox(&mut self, data: &Data) {
        if let Some(sent) = &mut self.sent {
            sent.outbox = data.sinks.outbox.end();
            self.large_copies.clear();
        }
    }

    /// If exactly one outbox item is left to push, returns the short id of its shared key or map.
    pub(crate) fn sole_item(&self, data: &Data) -> Option<ShortId> {
        let sent =
            self.sent.filter(|it| Mark { outbox: it.outbox + 1, ..*it } == Mark::of(data))?;
        Some(data.sinks.outbox.since(sent.outbox)?.next()?.short)
    }

    /// The version of the own map that the peer was sent.
    pub(super) fn own_sent(&self) -> u64 {
        self.sent.map_or(0, |sent| sent.own.1)
    }

    /// Whether all that is left to push is one write of the own key that was sent last.
    pub(super) fn is_sole_rewrite(&self, data: &Data) -> bool {
        let Some(Mark { own: (generation, sent @ 1..), outbox }) = self.sent else { return false };
        let has_replaced = |it: Entry<'_>| it.version > sent && matches!(it.body, Body::One(_));
        Mark { own: (generation, sent + 1), outbox } == Mark::of(data)
            && data.state.own().log.after(sent - 1).next().is_some_and(has_replaced)
    }

    /// Whether a round is needed to repair a push.
    pub const fn needs_round(&self) -> bool {
        self.needed_round.is_some()
    }

    /// Returns whether a round is needed to repair a push, and clears that need.
    pub fn take_need_for_round(&mut self) -> bool {
        self.take_needed_round().is_some()
    }

    /// Likewise, but returns the weight of that round.
    pub const fn take_needed_round(&mut self) -> Option<Weight> {
        self.needed_round.take()
    }

    /// Sends a [`Control::Relay`].
    pub fn set_relay(&mut self, direct: Option<Vec<ShortId>>) {
        self.send(Control::Relay(direct));
    }

    /// If the peer has asked this host to forward changes: the ascending short ids of the hosts
    /// with which the peer exchanges pushes directly.
    pub fn peer_relay(&self) -> Option<&[ShortId]> {
        self.peer_relay.as_deref()
    }

    /// Lets the next push carry the host's own map from its start.
    pub(crate) fn repeat_own(&mut self) {
        if let Some(sent) = &mut self.sent {
            sent.own.1 = 0;
        }
    }

    /// If the own map has a new generation, pushes it from version 0 instead of needing a round.
    pub(crate) fn follow_generation(&mut self, data: &Data) {
        let start = (data.state.own().generation, 0);
        if let Some(sent) = &mut self.sent {
            sent.own = sent.own.max(start);
        }
    }

    /// Records the host's current state. Every round that starts later covers it.
    pub(crate) fn observe(&mut self, data: &Data) {
        self.latest = Mark::of(data);
    }

    pub(crate) fn on_round_started(&mut self) {
        self.round_start = self.latest;
    }

    pub(crate) fn on_round_completed(&mut self) {
        let Mark { own, outbox } = self.round_start;
        let sent = self.sent.unwrap_or(self.round_start);
        let sent = Mark { own: sent.own.max(own), outbox: sent.outbox.max(outbox) };
        self.sent = self.is_agreed().then_some(sent);
        self.left_to_round.clear();
    }

    /// Handles the flags and control messages of a received push.
    pub(crate) fn on_push(&mut self, received: ReceivedPush) {
        let ReceivedPush { section: push, controls, lag_ms } = received;
        self.peer_backlog = Backlog { has_more: push.has_more, lag_ms: lag_ms.unwrap_or(0) };
        self.needed_round = self.needed_round.max(push.asks_for_round);
        self.must_answer |= push.is_ping;
        self.has_answer |= push.is_answer;
        if let Some(relay) = push.relay {
            self.peer_relay.clone_from(&relay);
            self.incoming.add(Control::Relay(relay));
        }
        if self.has_receipts() {
            controls.into_iter().for_each(|control| self.incoming.add(control));
        }
    }

    /// Builds the next push, if there is anything to send. It has the changes from the sources
    /// that `wants` accepts. Only the responder asks for rounds, because the initiator starts them.
    pub(crate) fn next(
        &mut self,
        data: &mut Data,
        stream: StreamTerms,
        is_responder: bool,
        wants: &dyn Fn(Source) -> bool,
    ) -> Option<Vec<u8>> {
        let has_changes = self.is_behind(data) && !stream.is_pull;
        let has_requests = self.must_ping || self.needs_round() && is_responder;
        let has_requests = has_requests || self.outgoing.iter().next().is_some();
        let has_requests = has_requests || self.backlog(data, wants) != self.told;
        if !self.is_agreed() || !has_changes && !has_requests && !self.must_answer {
            self.must_answer = false;
            return None;
        }
        if self.outgoing.iter().any(|it| matches!(it, Control::Question(_))) {
            data.state.view.track_full_sketch();
        }
        let view = &data.state.view;
        let terms = self.terms(view, stream);
        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let suspicions = self.outgoing.take(|it| matches!(it, Control::Suspicions(_)));
        if let Some(Control::Suspicions(lines)) = suspicions {
            let push = Push::default();
            self.told = Backlog::default();
            Extensions { push: Some(&push), doubts: Some(&lines), ..Extensions::default() }
                .put(&mut out);
            return Some(terms.pack(out.finish(), false, data.state.rng.u64(..)));
        }
        let (start, must_answer) = (out.len(), mem::take(&mut self.must_answer));
        let mut lines = Vec::new();
        if has_changes && let Some(sent) = self.sent {
            let put = |out: &mut Vec<u8>, _| self.put_changes(out, &mut lines, data, sent, wants);
            self.sent = out.delta(usize::MAX, 200, put).ok();
            if self.sent.is_none() {
                self.ask_for_round();
                self.large_copies.clear();
            }
        }
        let has_updates = out.len() > start;
        let is_complete = !self.is_behind(data);
        let mut relay = None;
        let mut notice = None;
        let mut question = None;
        let mut receipt = None;
        let is_due = |it: &Control| is_complete || !matches!(it, Control::Question(_));
        while let Some(control) = self.outgoing.take(is_due) {
            match control {
                Control::Relay(it) => relay = Some(it),
                Control::Notice(it) => notice = Some(it),
                Control::Question(it) => question = Some(it),
                Control::Receipt(it) => receipt = Some(it),
                Control::Suspicions(_) => {}
            }
        }
        let backlog = self.backlog(data, wants);
        let is_backlog_new = mem::replace(&mut self.told, backlog) != backlog;
        let push = Push {
            asks_for_round: if is_responder { self.take_needed_round() } else { None },
            is_ping: mem::take(&mut self.must_ping),
            is_answer: must_answer && self.has_receipts(),
            cuts_round: false,
            has_more: backlog.has_more,
            relay,
        };
        let has_sections = notice.is_some() || question.is_some() || receipt.is_some();
        let has_flags = push != Push { has_more: backlog.has_more, ..Push::default() };
        if !has_updates && !must_answer && !has_sections && !has_flags && !is_backlog_new {
            return None;
        }
        if receipt.is_some() {
            put_acked(&mut out, view, stream.peer);
        }
        let mut extensions = Extensions {
            push: Some(&push),
            receipt: receipt.as_ref(),
            notice: notice.as_ref(),
            scope: view.own_scope.as_ref(),
            ages: Ages::of(lines),
            lag_ms: (backlog.lag_ms > 0).then_some(backlog.lag_ms),
            ..Extensions::default()
        };
        if let Some(question) = &question {
            extensions.question = view.cell().map(|cell| (question, cell));
            extensions.ledger = data.state.shared_map.own_span(view.shared());
        }
        if let Some(ages) = &mut extensions.ages
            && let Some(peer) = stream.peer
        {
            ages.acquaintance_ms = data.state.own_map.acks.acquaintance_ms(&view.copies, peer);
        }
        extensions.put(&mut out);
        if has_updates {
            let own = data.state.own();
            data.state.own_map.sent.add(own.max_version, own.log.checksum());
        }
        Some(terms.pack(out.finish(), has_updates, data.state.rng.u64(..)))
    }

    /// Builds a push that objects to the peer's dead values: shared values whose deletes are
    /// forgotten. The last message of a round gets no answer that could do so.
    pub(crate) fn objections(&mut self, data: &mut Data, stream: StreamTerms) -> Option<Vec<u8>> {
        let peer = stream.peer?;
        if !self.is_agreed() || !data.state.view.shared.ledger().has_just_objected_to(peer) {
            return None;
        }
        let objections = data.state.shared_mut().take_objections(peer);
        let view = &data.state.view;
        let terms = self.terms(view, stream);
        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let push = Push::default();
        self.told = Backlog::default();
        Extensions { push: Some(&push), objections, ..Extensions::default() }.put(&mut out);
        Some(terms.pack(out.finish(), false, data.state.rng.u64(..)))
    }

    fn terms(&self, view: &View, stream: StreamTerms) -> Terms {
        // The quotas limit a push, which can be as long as any message that the peer accepts.
        let limit = stream.message_bytes.1;
        let mut terms = view.stream_terms(StreamTerms { message_bytes: (limit, limit), ..stream });
        // If the config allows it, do not seal for a peer that does not seal: it may lack a secret.
        terms.is_sealed &= self.is_peer_sealing || !terms.config.accept_unsealed;
        terms
    }

    /// Appends the changes after the mark `sent`, as far as they fit. Returns the new mark.
    fn put_changes(
        &mut self,
        out: &mut Vec<u8>,
        ages: &mut Vec<AgeLine>,
        data: &Data,
        mut sent: Mark,
        wants: &dyn Fn(Source) -> bool,
    ) -> Result<Mark, NeedsRound> {
        let view = &data.state.view;
        if wants(Source::own(view.own_short())) && sent.own != view.own().reached() {
            self.put_own_changes(out, ages, view, &mut sent.own)?;
        }
        self.put_items(out, ages, data, &mut sent.outbox, wants)?;
        if let Some(item) = self.large_copies.pop_front()
            && wants(item.source)
        {
            let copies = &mut self.sent_copies;
            match put_part(out, ages, view, &item, copies, self.quota, LARGEST_UPDATE) {
                Ok(true) => self.large_copies.push_back(item),
                Ok(false) => {}
                Err(NeedsRound) => self.leave_to_round(view, item.short, item.version)?,
            }
        }
        if sent.outbox == data.sinks.outbox.end() && self.large_copies.is_empty() {
            self.sent_copies = SentCopies::default();
        }
        Ok(sent)
    }

    /// Appends the updates of the host's own map after `sent`, and advances `sent`.
    fn put_own_changes(
        &mut self,
        out: &mut Vec<u8>,
        ages: &mut Vec<AgeLine>,
        view: &View,
        sent: &mut (u64, u64),
    ) -> Result<(), NeedsRound> {
        let own = view.own_short();
        // Send the ages of own program messages only once a tick. The peer extrapolates in between.
        let tick = (view.generation(), view.copies.senders.ticked.uptime_us);
        let due_ages = if self.aged_at == Some(tick) { None } else { Some(&mut *ages) };
        let largest = if self.has_receipts() { LARGEST_UPDATE } else { 0 };
        if self.left_to_round.contains(&own) {
            *sent = view.own().reached();
            self.ask_for_round();
        } else if put_own(out, due_ages, view, sent, self.own_from, self.quota, largest).is_err() {
            self.leave_to_round(view, own, sent.1)?;
            *sent = view.own().reached();
        }
        if !ages.is_empty()
            && view.env.is_node()
            && view.copies.senders.own.is_some_and(|it| it.origin != own)
        {
            self.aged_at = Some(tick);
        }
        Ok(())
    }

    /// Appends the items of the outbox from `position` on, and advances `position`.
    fn put_items(
        &mut self,
        out: &mut Vec<u8>,
        ages: &mut Vec<AgeLine>,
        data: &Data,
        position: &mut u64,
        wants: &dyn Fn(Source) -> bool,
    ) -> Result<(), NeedsRound> {
        let view = &data.state.view;
        let outbox = &data.sinks.outbox;
        loop {
            let is_pushed = |item: &Item| {
                if !wants(item.source) {
                    return false;
                }
                let is_left = self.left_to_round.contains(&item.short) || item.is_gone(view);
                if is_left {
                    self.needed_round = Some(Weight::Full);
                }
                !is_left && self.large_copies.iter().all(|large| large.short != item.short)
            };
            let progress = (&mut *position, &mut self.sent_copies);
            if put_outbox(out, ages, view, outbox, progress, self.quota, is_pushed).is_ok() {
                return Ok(());
            }
            // The next item exceeds the quota. Only a node accepts a longer push.
            let item = outbox.since(*position).and_then(|mut items| items.next());
            let item = item.ok_or(NeedsRound)?;
            match view.held(item.short) {
                Some(Held::Map(_)) if self.has_receipts() => self.large_copies.push_back(item),
                Some(Held::Key(key)) if self.has_receipts() && key.bytes.len() < LARGEST_UPDATE => {
                    put_shared(out, &key, &mut Quota { bytes: usize::MAX, entries: 1 });
                    *position += 1;
                    return Ok(());
                }
                _ => self.leave_to_round(view, item.short, item.version)?,
            }
        }
    }

    /// Handles a change after `version` that fits into no push. If its map has program messages,
    /// only that map waits for a round. Otherwise all changes do.
    fn leave_to_round(
        &mut self,
        view: &View,
        short: ShortId,
        version: u64,
    ) -> Result<(), NeedsRound> {
        if !Label::is_needed(&view.copies, short, version) {
            return Err(NeedsRound);
        }
        self.left_to_round.insert(short);
        self.ask_for_round();
        Ok(())
    }
}

//! The pushes of one end of a stream.
//!
//! A *push* is a message that delivers changes at once, outside of a round of gossip. A complete
//! round shows that the peer has everything up to a [`Mark`]. Each push carries the changes after
//! the mark, and advances it. If a push cannot carry them, the end asks for a round, and pushes
//! nothing until that round has given it a new mark. The exception is a map with many *program
//! messages*, which programs send to other members: only that map waits for the round. Likewise,
//! only a delete that the host has already forgotten waits for it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::mem;

use crate::control::{Control, Controls, ReceivedPush};
use crate::data::Data;
use crate::data::outbox::{Item, Outbox, Source};
use crate::maps::log::scan::Quota;
use crate::maps::perishable::Label;
use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::round::describe::put_acked;
use crate::round::put::Fit;
use crate::round::terms::{StreamTerms, Terms};
use crate::shared::key::SharedKey;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::ages::{AgeLine, Ages};
use crate::wire::bounds::{MAX_LONG_MESSAGE, MAX_STREAM_MESSAGE};
use crate::wire::delta::{Trailer, put_header};
use crate::wire::entry::{Body, Entry};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Writer};
use crate::wire::notice::Notice;
use crate::wire::push::{Features, MAX_DIRECT, Push, Relay};
use crate::wire::short::ShortId;
use crate::wire::varint;

/// The space in a push for the host's own map, and again for all other changes. Two of these and
/// the longest other sections fit into a message on a stream.
const QUOTA: Quota = Quota { bytes: 120 << 10, entries: 2048 };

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

/// Some changes cannot be pushed, because they are too large or the outbox has dropped them.
pub(crate) struct NeedsRound;

/// The pushes of one end of a stream.
#[derive(Debug)]
pub struct Pusher {
    /// The features, such as pushes, that this end announces to the peer.
    pub(crate) offer: Features,
    /// The features that both ends have announced.
    agreed: Features,
    /// The peer has, or was sent, all changes up to this mark. `None` until a round is complete.
    sent: Option<Mark>,
    /// The host's mark at the last attempt to push.
    latest: Mark,
    /// A mark that is not later than the start of the current round.
    round_start: Mark,
    /// Whether the peer's last message of a round was *sealed*: encrypted with a cluster secret.
    pub(crate) is_peer_sealing: bool,
    /// Whether a push has failed, in either direction, and only a round can repair that.
    needs_round: bool,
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
            latest: Mark::of(data),
            round_start: Mark::of(data),
            is_peer_sealing: true,
            needs_round: false,
            must_ping: false,
            must_answer: false,
            has_answer: false,
            outgoing: Controls::default(),
            incoming: Controls::default(),
            notice: None,
            relay: None,
            peer_relay: None,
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
        self.needs_round = true;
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
        self.sent.is_some_and(|sent| sent != Mark::of(data))
    }

    /// Passes over all changes so far, except those of the host's own map.
    pub(crate) fn skip_outbox(&mut self, data: &Data) {
        if let Some(sent) = &mut self.sent {
            sent.outbox = data.sinks.outbox.end();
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
        self.needs_round
    }

    /// Returns whether a round is needed to repair a push, and clears that need.
    pub fn take_need_for_round(&mut self) -> bool {
        mem::take(&mut self.needs_round)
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
    pub(crate) fn on_push(&mut self, ReceivedPush { section: push, controls }: ReceivedPush) {
        self.needs_round |= push.asks_for_round;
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
        let has_requests = self.must_ping || self.needs_round && is_responder;
        let has_requests = has_requests || self.outgoing.iter().next().is_some();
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
            Extensions { push: Some(&push), doubts: Some(&lines), ..Extensions::default() }
                .put(&mut out);
            return Some(terms.pack(out.finish(), false, data.state.rng.u64(..)));
        }
        let (start, must_answer) = (out.len(), mem::take(&mut self.must_answer));
        let mut lines = Vec::new();
        if has_changes && let Some(sent) = self.sent {
            let put = |out: &mut Vec<u8>, _| self.put_changes(out, &mut lines, data, sent, wants);
            self.sent = out.delta(usize::MAX, 200, put).ok();
            self.needs_round |= self.sent.is_none();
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
        let push = Push {
            asks_for_round: is_responder && self.take_need_for_round(),
            is_ping: mem::take(&mut self.must_ping),
            is_answer: must_answer && self.has_receipts(),
            relay,
        };
        let has_sections = notice.is_some() || question.is_some() || receipt.is_some();
        if !has_updates && !must_answer && !has_sections && push == Push::default() {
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
    pub(crate) fn objections(&self, data: &mut Data, stream: StreamTerms) -> Option<Vec<u8>> {
        let peer = stream.peer?;
        if !self.is_agreed() || !data.state.view.shared.ledger().has_just_objected_to(peer) {
            return None;
        }
        let objections = data.state.shared_mut().take_objections(peer);
        let view = &data.state.view;
        let terms = self.terms(view, stream);
        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let push = Push::default();
        Extensions { push: Some(&push), objections, ..Extensions::default() }.put(&mut out);
        Some(terms.pack(out.finish(), false, data.state.rng.u64(..)))
    }

    fn terms(&self, view: &View, stream: StreamTerms) -> Terms {
        let mut terms = view.stream_terms(stream);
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
        wants: impl Fn(Source) -> bool,
    ) -> Result<Mark, NeedsRound> {
        let (view, outbox) = (&data.state.view, &data.sinks.outbox);
        let own = view.own_short();
        let Pusher { left_to_round: left, needs_round, own_from, quota, aged_at, .. } = self;
        // Send the ages of own program messages only once a tick. The peer extrapolates in between.
        let tick = (view.generation(), view.copies.senders.ticked.uptime_us);
        if wants(Source::own(own)) && sent.own != view.own().reached() {
            let ages = if *aged_at == Some(tick) { None } else { Some(&mut *ages) };
            if left.contains(&own)
                || put_own(out, ages, view, &mut sent.own, *own_from, *quota).is_err()
            {
                if left.insert(own) && !Label::is_needed(&view.copies, own, sent.own.1) {
                    return Err(NeedsRound);
                }
                (sent.own, *needs_round) = (view.own().reached(), true);
            }
        }
        if !ages.is_empty()
            && view.env.is_node()
            && view.copies.senders.own.is_some_and(|it| it.origin != own)
        {
            *aged_at = Some(tick);
        }
        loop {
            let is_pushed = |item: &Item| {
                if !wants(item.source) {
                    return false;
                }
                let is_left = left.contains(&item.short) || item.is_gone(view);
                *needs_round |= is_left;
                !is_left
            };
            if put_outbox(out, ages, view, outbox, &mut sent.outbox, *quota, is_pushed).is_ok() {
                return Ok(sent);
            }
            let item = outbox.since(sent.outbox).and_then(|mut items| items.next());
            let Item { short, version, .. } = item.ok_or(NeedsRound)?;
            if !Label::is_needed(&view.copies, short, version) {
                return Err(NeedsRound);
            }
            left.insert(short);
        }
    }
}

/// Appends the updates of the host's own map after `sent`, and advances `sent`.
pub(crate) fn put_own(
    out: &mut Vec<u8>,
    ages: Option<&mut Vec<AgeLine>>,
    view: &View,
    sent: &mut (u64, u64),
    from: Option<u64>,
    mut free: Quota,
) -> Result<(), NeedsRound> {
    let own = view.own();
    if sent.0 != own.generation {
        return Err(NeedsRound);
    }
    let Some(mut missing) =
        Missing::after(ages.is_some().then_some(view), view.own_short(), own, sent.1)
    else {
        return Ok(());
    };
    if let (Payload::Updates(held), Some(from)) = (&mut missing.payload, from) {
        *held = from;
    }
    let fit = missing.put(out, &mut free);
    if let Some(ages) = ages
        && let Some(label) = missing.sent_label()
    {
        ages.push(label.to_line());
    }
    *sent = match fit {
        Fit::All => own.reached(),
        // A partial push is valid only if the peer has missed no compaction. Otherwise the peer
        // must check which of its entries still exist, and only a round tells how far it has got.
        Fit::Part { to } if sent.1 >= own.gc_version => (own.generation, to),
        Fit::Part { .. } | Fit::Nothing => return Err(NeedsRound),
    };
    Ok(())
}

/// Appends the current state of the items from `position` on, and advances `position`.
pub(crate) fn put_outbox(
    out: &mut Vec<u8>,
    ages: &mut Vec<AgeLine>,
    view: &View,
    outbox: &Outbox,
    position: &mut u64,
    mut free: Quota,
    mut wants: impl FnMut(&Item) -> bool,
) -> Result<(), NeedsRound> {
    let start = out.len();
    // For each copy, the lowest version after which this push has its updates.
    let mut written = BTreeMap::new();
    for item @ Item { short, version, .. } in outbox.since(*position).ok_or(NeedsRound)? {
        let before = out.len();
        let held = if wants(&item) { view.held(short) } else { None };
        let fits = match held {
            None => true,
            // Only the first fragments of the key have arrived, or its value is dead.
            Some(Held::Key(key)) if key.version == 0 || key.is_set_aside() => true,
            // If the key was written again, a later item stands for it.
            Some(Held::Key(key)) => key.version != version || put_shared(out, &key, &mut free),
            // Leave this map to the next round. A push cannot say that its owner may be dead.
            Some(copy) if view.is_unheard(&copy) => true,
            // An earlier item covers this one, unless a new generation has restarted the versions.
            Some(_) if written.get(&short).is_some_and(|lowest| *lowest <= version) => true,
            Some(Held::Map(copy)) => {
                written.insert(short, version);
                Missing::after(view, short, copy, version).is_none_or(|missing| {
                    let fits = missing.put(out, &mut free) == Fit::All;
                    if fits && let Some(label) = missing.sent_label() {
                        ages.push(label.to_line());
                    }
                    fits
                })
            }
        };
        if !fits {
            out.truncate(before);
            return if before == start { Err(NeedsRound) } else { Ok(()) };
        }
        *position += 1;
    }
    Ok(())
}

/// Appends the write of a shared key, and subtracts it from `free`. Returns whether it fits.
fn put_shared(out: &mut Vec<u8>, key: &SharedKey<'_>, free: &mut Quota) -> bool {
    let (start, entry) = (out.len(), key.bytes);
    if entry.len() > free.bytes {
        return false;
    }
    put_header(out, key.key, 0, 0);
    varint::put_bytes(out, entry);
    Trailer { is_shared: true, ..Trailer::bare(key.version) }.put(out);
    let rest = free.bytes.checked_sub(out.len() - start).zip(free.entries.checked_sub(1));
    let Some((bytes, entries)) = rest else { return false };
    *free = Quota { bytes, entries };
    true
}

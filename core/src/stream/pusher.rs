//! The pushes of one end of a stream.
//!
//! A *push* is a message that delivers changes at once, outside of a round of gossip. The
//! [`PushCursor`] chooses these changes. This module adds the pings, the control messages, and the
//! requests for rounds.

use alloc::vec::Vec;
use core::mem;

use crate::control::{Control, Controls, ReceivedPush};
use crate::data::Data;
use crate::data::outbox::Source;
use crate::round::describe::put_acked;
use crate::round::put::Labels;
use crate::round::terms::{StreamTerms, Terms};
use crate::state::view::View;
use crate::stream::cursor::{Mark, PushCursor};
use crate::wire::ages::Ages;
use crate::wire::bounds::{MAX_LONG_MESSAGE, MAX_STREAM_MESSAGE};
use crate::wire::extensions::Extensions;
use crate::wire::flow::FlowReport;
use crate::wire::message::{Kind, Writer};
use crate::wire::notice::Notice;
use crate::wire::push::{Features, ForwardRequest, MAX_DIRECT, Push};
use crate::wire::short::ShortId;
use crate::wire::time::Time;

const MIN_BACKLOG_BYTES: usize = 16 << 10;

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
    pub(crate) cursor: PushCursor,
    /// Whether the peer's last message of a round was *sealed*: encrypted with a cluster secret.
    pub(crate) is_peer_sealing: bool,
    /// Whether a round is needed, because a push has failed or may be lost, in either direction.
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
    forward_request: ForwardRequest,
    peer_request: ForwardRequest,
    /// The lag of this end, and what the two ends have last told each other.
    lag_ms: u64,
    told: Backlog,
    peer_backlog: Backlog,
    /// The section `flow` of the next push, and its lag if that push leaves changes behind.
    flow: FlowReport,
    queued_ms: u64,
    /// The peer's last such section, until it is taken.
    peer_flow: Option<FlowReport>,
    /// Whether the next push may have changes.
    has_room: bool,
    declines: bool,
    message_bytes: usize,
    /// The space for updates in the next message of a long round.
    pub(crate) part_bytes: usize,
    /// The space in a message of a round for the maps that carry program messages.
    pub(crate) backlog_bytes: usize,
}

impl Pusher {
    pub(crate) fn new(data: &mut Data) -> Self {
        data.sinks.outbox.is_used = true;
        Pusher {
            offer: Features { accepts_pushes: true, ..Features::default() },
            agreed: Features::default(),
            cursor: PushCursor::new(data),
            is_peer_sealing: true,
            needs_round: false,
            must_ping: false,
            must_answer: false,
            has_answer: false,
            outgoing: Controls::default(),
            incoming: Controls::default(),
            notice: None,
            forward_request: None,
            peer_request: None,
            lag_ms: 0,
            told: Backlog::default(),
            peer_backlog: Backlog::default(),
            flow: FlowReport::default(),
            queued_ms: 0,
            peer_flow: None,
            has_room: true,
            declines: false,
            message_bytes: MAX_STREAM_MESSAGE,
            part_bytes: usize::MAX,
            backlog_bytes: usize::MAX,
        }
    }

    /// Whether both ends have announced that they accept pushes.
    pub const fn is_agreed(&self) -> bool {
        self.agreed.accepts_pushes
    }

    /// Announces that this end answers *questions*, which ask whether it holds the peer's state.
    /// The answer is a *receipt*.
    pub const fn offer_receipts(&mut self) {
        self.offer.gives_receipts = true;
    }

    /// Whether both ends have announced that they answer questions.
    pub const fn has_receipts(&self) -> bool {
        self.agreed.gives_receipts
    }

    /// Announces that this end reports what it has read, and lets its peer decline updates.
    pub const fn offer_flow_control(&mut self) {
        self.offer.controls_flow = true;
    }

    /// Whether both ends have announced that.
    pub const fn controls_flow(&self) -> bool {
        self.agreed.controls_flow
    }

    /// Sets what the next push reports. If that push leaves changes behind, it has the lag
    /// `queued_ms` instead.
    pub const fn report(&mut self, flow: FlowReport, queued_ms: u64) {
        self.flow = flow;
        self.queued_ms = queued_ms;
    }

    /// Takes the last report that has arrived.
    pub const fn take_report(&mut self) -> Option<FlowReport> {
        self.peer_flow.take()
    }

    /// Limits the changes in the next push to about so many bytes. With 0, it has none.
    pub fn set_room(&mut self, bytes: usize) {
        self.has_room = bytes > 0;
        self.cursor.limit_quota(bytes);
    }

    /// Sets whether this end declines the rest of a round that needs several messages for it.
    pub const fn set_declining(&mut self, declines: bool) {
        self.declines = declines;
    }

    /// Whether this end declines, and its peer is not known to be unable to understand that.
    pub(crate) const fn may_decline(&self) -> bool {
        self.declines && (self.controls_flow() || !self.is_agreed())
    }

    /// The end of the host's changes at the last attempt to push.
    pub const fn latest(&self) -> Mark {
        self.cursor.latest()
    }

    /// Whether no change before `mark` waits for a push.
    pub fn has_passed(&self, mark: Mark) -> bool {
        self.cursor.has_passed(mark)
    }

    /// Whether pushes carry changes. They do not while they wait for a round.
    pub const fn is_pushing(&self) -> bool {
        self.cursor.is_pushing()
    }

    /// Sends a control message with the next push. Returns `false` if the peer has it already, or
    /// would not understand it.
    ///
    /// A question is sent only after all changes. A list of suspected members gets its own push.
    pub fn send(&mut self, mut control: Control) -> bool {
        let is_new = match &mut control {
            Control::Forward(direct) => {
                if let Some(direct) = direct {
                    direct.sort_unstable();
                    direct.dedup();
                    direct.truncate(MAX_DIRECT);
                }
                mem::replace(&mut self.forward_request, direct.clone()) != *direct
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

    /// What the peer has last said about its backlog. Only a node says anything.
    pub const fn peer_backlog(&self) -> Backlog {
        self.peer_backlog
    }

    /// What the peer should know about this end's backlog. Only a node is told.
    fn backlog(&self, data: &Data, wants: &dyn Fn(Source) -> bool) -> Backlog {
        if !self.has_receipts() {
            return Backlog::default();
        }
        Backlog { has_more: self.cursor.has_more(data, wants), lag_ms: self.lag_ms }
    }

    /// Lets this end's messages have up to `bytes`, as far as the peer accepts that.
    pub const fn set_message_bytes(&mut self, bytes: usize) {
        self.message_bytes = bytes;
    }

    /// Limits the bytes of updates in each message of a long round.
    pub const fn set_part_bytes(&mut self, bytes: usize) {
        self.part_bytes = bytes;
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

    /// Whether a round is needed to repair a push.
    pub const fn needs_round(&self) -> bool {
        self.needs_round
    }

    /// Returns whether a round is needed to repair a push, and clears that need.
    pub fn take_need_for_round(&mut self) -> bool {
        mem::take(&mut self.needs_round)
    }

    /// Sends a [`Control::Forward`].
    pub fn ask_to_forward(&mut self, direct: Option<Vec<ShortId>>) {
        self.send(Control::Forward(direct));
    }

    /// If the peer has asked this host to forward changes: the ascending short ids of the hosts
    /// with which the peer exchanges pushes directly.
    pub fn peer_request(&self) -> Option<&[ShortId]> {
        self.peer_request.as_deref()
    }

    /// Handles the flags and control messages of a received push.
    pub(crate) fn on_push(&mut self, received: ReceivedPush) {
        let ReceivedPush { section: push, controls, lag_ms, flow } = received;
        self.peer_backlog = Backlog { has_more: push.has_more, lag_ms: lag_ms.unwrap_or(0) };
        self.peer_flow = flow.or(self.peer_flow);
        self.needs_round |= push.asks_for_round;
        self.must_answer |= push.is_ping;
        self.has_answer |= push.is_answer;
        if let Some(forward_request) = push.forward_request {
            self.peer_request.clone_from(&forward_request);
            self.incoming.add(Control::Forward(forward_request));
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
        let has_changes = self.has_room && self.cursor.is_behind(data) && !stream.is_pull;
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
        let start = out.len();
        let must_answer = mem::take(&mut self.must_answer);
        let mut labels = Labels::default();
        if has_changes {
            let is_for_node = self.has_receipts();
            let put =
                |out: &mut Vec<u8>, _| self.cursor.put(out, &mut labels, data, wants, is_for_node);
            if out.delta(usize::MAX, 200, put).is_err() {
                self.ask_for_round();
            }
        }
        let has_updates = out.len() > start;
        let is_complete = !self.cursor.is_behind(data);
        let mut forward_request = None;
        let mut notice = None;
        let mut question = None;
        let mut receipt = None;
        let is_due = |it: &Control| is_complete || !matches!(it, Control::Question(_));
        while let Some(control) = self.outgoing.take(is_due) {
            match control {
                Control::Forward(it) => forward_request = Some(it),
                Control::Notice(it) => notice = Some(it),
                Control::Question(it) => question = Some(it),
                Control::Receipt(it) => receipt = Some(it),
                Control::Suspicions(_) => {}
            }
        }
        let backlog = self.backlog(data, wants);
        let is_backlog_new = mem::replace(&mut self.told, backlog) != backlog;
        let push = Push {
            asks_for_round: is_responder && self.take_need_for_round(),
            is_ping: mem::take(&mut self.must_ping),
            is_answer: must_answer && self.has_receipts(),
            cuts_round: false,
            has_more: backlog.has_more,
            forward_request,
        };
        let has_sections = notice.is_some() || question.is_some() || receipt.is_some();
        let has_flags = push != Push { has_more: backlog.has_more, ..Push::default() };
        if !has_updates && !must_answer && !has_sections && !has_flags && !is_backlog_new {
            return None;
        }
        if receipt.is_some() {
            put_acked(&mut out, view, stream.peer);
        }
        let lag_ms = if backlog.has_more { self.queued_ms.max(1) } else { self.flow.lag_ms };
        let mut extensions = Extensions {
            push: Some(&push),
            flow: self.controls_flow().then_some(FlowReport { lag_ms, ..self.flow }),
            receipt: receipt.as_ref(),
            notice: notice.as_ref(),
            scope: view.own_scope.as_ref(),
            ages: Ages::of(labels.ages),
            deadlines: labels.deadlines,
            lag_ms: (backlog.lag_ms > 0).then_some(backlog.lag_ms),
            ..Extensions::default()
        };
        // A push without a peer waits in shared memory until each reader looks at it.
        if stream.peer.is_none()
            && !extensions.deadlines.is_empty()
            && let Some(clock) = view.env.current_clock()
        {
            extensions.time = Some(Time { wall_ms: clock.wall_ms, usage: None });
        }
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
}

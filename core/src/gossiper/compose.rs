//! Builds the datagrams of a gossiper that belong to no round: pings and pushes.

use alloc::vec::Vec;

use crate::data::Data;
use crate::data::outbox::Item;
use crate::maps::log::scan::Quota;
use crate::round::put::Labels;
use crate::round::terms::Terms;
use crate::state::held::Held;
use crate::stream::changes::{SentCopies, put_outbox, put_own};
use crate::stream::cursor::Mark;
use crate::wire::ages::Ages;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, More, Writer};
use crate::wire::short::ShortId;

/// The bytes of a push that are reserved for the section `more` and the other sections' headers.
const RESERVED_LEN: usize = More::LEN + 8 + Ages::BARE_LEN;

/// Builds a ping or its answer: an Ack that has only the section `call`.
pub(super) fn signal(data: &mut Data, terms: &Terms, call: CallSection) -> Vec<u8> {
    let mut out = Writer::new(Kind::Ack, data.state.env.cluster, data.state.sender(), MIN_BUDGET);
    Extensions { call: Some(call), ..Extensions::default() }.put(&mut out);
    terms.pack(out.finish(), false, data.state.rng.u64(..))
}

/// Up to this many changes that exceed one push are repeated in several. More need a round.
const MAX_BACKLOG: usize = 64;

/// A push needs about this many bytes beside a shared key and its value.
const KEY_OVERHEAD: usize = 200;

/// An Ack with the changes of a host, as far as they fit.
pub(super) struct Push {
    out: Writer,
    labels: Labels,
    has_changes: bool,
    /// Whether its receivers need a round for some of the changes up to `reached`.
    pub(super) has_more: bool,
    pub(super) reached: Mark,
}

/// The delta of a push, while it is written.
struct Delta<'a> {
    data: &'a Data,
    out: &'a mut Vec<u8>,
    labels: &'a mut Labels,
    /// The length of the message at which the delta must end.
    last: usize,
    from: Mark,
}

impl Delta<'_> {
    fn free(&self) -> Quota {
        let used = self.out.len() + self.labels.len();
        Quota { bytes: self.last.saturating_sub(used), entries: usize::MAX }
    }

    /// Appends the changes of the host's own map. Returns whether they all fit.
    fn put_own(&mut self) -> bool {
        let end = self.data.state.own().reached();
        let mut sent = self.from.own.max((end.0, 0));
        let free = self.free();
        let _ = put_own(self.out, self.labels, &self.data.state.view, &mut sent, None, free, 0);
        sent == end
    }

    /// Appends the wanted changes of the outbox while they fit. Returns the next position.
    fn put_some(&mut self, wants: impl Fn(&Item) -> bool) -> u64 {
        let Data { state, sinks } = self.data;
        let mut position = self.from.outbox;
        let progress = (&mut position, &mut SentCopies::default());
        let free = self.free();
        let _ =
            put_outbox(self.out, self.labels, &state.view, &sinks.outbox, progress, free, wants);
        position
    }

    /// Appends the wanted changes of the outbox only if they all fit. Returns whether they do.
    fn put_all(&mut self, wants: impl Fn(&Item) -> bool) -> bool {
        let len = self.out.len();
        let labels = self.labels.clone();
        let fits = self.put_some(wants) == self.data.sinks.outbox.end();
        if !fits {
            self.out.truncate(len);
            *self.labels = labels;
        }
        fits
    }
}

impl Push {
    /// Takes the changes after `from`, for members that can start a round for the rest.
    pub(super) fn new(data: &Data, from: Mark, terms: &Terms) -> Self {
        Push::write(data, from, terms, |delta| {
            let has_all = delta.put_own() && delta.put_all(|_| true);
            if !has_all {
                // The receivers start a round anyway, and have most of these shared keys already.
                delta.put_some(|item| is_map(data, item));
            }
            (!has_all, data.sinks.outbox.end())
        })
    }

    /// Takes the changes after `from`, for a `peer` whose next round must wait for a transfer. So
    /// no change that needs a round may displace a small one.
    pub(super) fn repeated(data: &Data, from: Mark, peer: ShortId, terms: &Terms) -> Self {
        let outbox = &data.sinks.outbox;
        let is_new = |item: &Item| item.source.host != peer;
        let is_large = |item: &Item| match data.state.view.held(item.short) {
            Some(Held::Key(key)) => key.key.len() + key.bytes.len() + KEY_OVERHEAD > terms.budget,
            _ => false,
        };
        let is_wanted = |item: &Item| is_new(item) && !is_large(item);
        let backlog = || outbox.since(from.outbox).into_iter().flatten().filter(is_new);
        Push::write(data, from, terms, |delta| {
            let has_own = delta.put_own();
            if backlog().count() <= MAX_BACKLOG {
                let position = delta.put_some(is_wanted);
                if position > from.outbox || position == outbox.end() {
                    return (!has_own || backlog().any(|item| is_large(&item)), position);
                }
            }
            delta.put_all(|item| is_wanted(item) && !is_map(data, item));
            delta.put_some(|item| is_new(item) && is_map(data, item));
            (true, outbox.end())
        })
    }

    /// Builds a push whose delta `fill` writes. `fill` returns whether a round is needed, and the
    /// position that it has reached in the outbox.
    fn write(
        data: &Data,
        from: Mark,
        terms: &Terms,
        fill: impl Fn(&mut Delta<'_>) -> (bool, u64),
    ) -> Self {
        let view = &data.state.view;
        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let start = out.len();
        let call_len = Extensions { call: terms.call, ..Extensions::default() }.required_len();
        let last = out.len() + out.remaining() - RESERVED_LEN - call_len;
        let mut labels = Labels::default();
        let (has_more, outbox) = out.delta(usize::MAX, 1, |out, _| {
            fill(&mut Delta { data, out, labels: &mut labels, last, from })
        });
        let reached = Mark { outbox, ..Mark::of(data) };
        Push { has_changes: out.len() > start, has_more, reached, out, labels }
    }

    pub(super) const fn is_empty(&self) -> bool {
        !self.has_changes && !self.has_more
    }

    pub(super) fn len(&self) -> usize {
        self.out.len() + self.labels.len()
    }

    /// Returns the datagram. It asks for an answer if `terms` have a call.
    pub(super) fn finish(self, data: &mut Data, terms: &Terms) -> Vec<u8> {
        let Push { mut out, labels: Labels { ages, deadlines }, has_more, .. } = self;
        if has_more {
            out.more(More { left: 1, from: None });
        }
        Extensions { ages: Ages::of(ages), deadlines, call: terms.call, ..Extensions::default() }
            .put(&mut out);
        let own = data.state.view.own();
        data.state.own_map.sent.add(own.max_version, own.log.checksum());
        terms.pack(out.finish(), true, data.state.rng.u64(..))
    }
}

fn is_map(data: &Data, item: &Item) -> bool {
    data.state.view.copies.at(item.short).is_some()
}

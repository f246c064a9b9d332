//! Builds the datagrams of a gossiper that belong to no round: pings and pushes.

use alloc::vec::Vec;

use crate::data::Data;
use crate::data::outbox::Item;
use crate::maps::log::scan::Quota;
use crate::round::put::Labels;
use crate::round::terms::Terms;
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

/// An Ack with the changes of a host, as far as they fit.
pub(super) struct Push {
    out: Writer,
    labels: Labels,
    has_changes: bool,
    /// Whether its receivers need a round for the rest.
    pub(super) has_more: bool,
}

impl Push {
    /// Takes the changes after `from`, except for those that have come from the `receiver`.
    pub(super) fn new(
        data: &Data,
        mut from: Mark,
        receiver: Option<ShortId>,
        terms: &Terms,
    ) -> Self {
        let view = &data.state.view;
        let outbox = &data.sinks.outbox;
        let end = Mark::of(data);
        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let start = out.len();
        let call_len = Extensions { call: terms.call, ..Extensions::default() }.required_len();
        let last = out.len() + out.remaining() - RESERVED_LEN - call_len;
        let free = |out: &Vec<u8>, labels: &Labels| {
            let used = out.len() + labels.len();
            Quota { bytes: last.saturating_sub(used), entries: usize::MAX }
        };
        let is_new = |item: &Item| Some(item.source.host) != receiver;
        let mut labels = Labels::default();
        from.own = from.own.max((end.own.0, 0));
        let mut has_more = false;
        out.delta(usize::MAX, 1, |out, _| {
            let for_own = free(out, &labels);
            let _ = put_own(out, &mut labels, view, &mut from.own, None, for_own, 0);
            let first = from.outbox;
            // Appends the wanted changes of the outbox. Returns whether they all fit.
            let put = |out: &mut Vec<u8>, labels: &mut Labels, wants: &dyn Fn(&Item) -> bool| {
                let mut position = first;
                let progress = (&mut position, &mut SentCopies::default());
                let free = free(out, labels);
                let _ = put_outbox(out, labels, view, outbox, progress, free, |it| {
                    is_new(it) && wants(it)
                });
                position == end.outbox
            };
            let own_len = out.len();
            let own_labels = labels.clone();
            has_more = !put(out, &mut labels, &|_| true) || from.own != end.own;
            if !has_more {
                return;
            }
            out.truncate(own_len);
            labels = own_labels;
            // Most receivers start a round, which brings the shared keys. One in a transfer cannot.
            let is_map = |item: &Item| view.copies.at(item.short).is_some();
            if receiver.is_some() && !put(out, &mut labels, &|it| !is_map(it)) {
                out.truncate(own_len);
            }
            put(out, &mut labels, &is_map);
        });
        Push { has_changes: out.len() > start, has_more, out, labels }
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

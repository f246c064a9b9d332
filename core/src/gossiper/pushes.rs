//! Passes news on at once. A push is an Ack that nobody has asked for, and rounds repair its loss.
//!
//! Each host pushes each change once. Changes that come faster than the pace go out together. If
//! they do not fit into one datagram, the push only says `more`, and its receivers start a round.

use alloc::vec::Vec;
use core::mem;

use crate::data::Data;
use crate::gossiper::config::Pace;
use crate::maps::log::scan::Quota;
use crate::stream::pusher::{Mark, put_outbox, put_own};
use crate::wire::ages::{AgeLine, Ages};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, More, Writer};
use crate::wire::short::ShortId;

/// The pushes of one interval have about this many budgets, before they are sent to several
/// members.
const BUDGETS_PER_INTERVAL: u64 = 2;

/// The space in a push for its section `more`, and for the heads of its delta and its ages.
const RESERVED_LEN: usize = More::LEN + 6 + Ages::BARE_LEN;

pub(super) struct News {
    pub(super) message: Vec<u8>,
    /// The member that has brought all of it.
    pub(super) source: Option<ShortId>,
    /// Whether it has the `Leave` of this host.
    pub(super) is_departure: bool,
}

#[derive(Debug)]
pub(super) struct Pushes {
    sent: Mark,
    /// The time by which all pushes so far are within the pace.
    paid_at: u64,
    /// The earliest time of the next push.
    due: u64,
}

impl Pushes {
    pub(super) fn new(data: &mut Data) -> Self {
        (data.sinks.outbox.is_used, data.sinks.outbox.is_relaying) = (true, true);
        Pushes { sent: Mark::of(data), paid_at: 0, due: 0 }
    }

    pub(super) fn has_news(&self, data: &Data) -> bool {
        self.sent != Mark::of(data)
    }

    pub(super) fn due(&self, data: &Data) -> Option<u64> {
        self.has_news(data).then_some(self.due)
    }

    /// Builds the next push, if one is due. A host that `is_behind` sends no incomplete push,
    /// because that makes its receivers start rounds with it.
    pub(super) fn next(
        &mut self,
        data: &mut Data,
        pace: &Pace,
        now: u64,
        is_behind: bool,
    ) -> Option<News> {
        if self.due(data)? > now {
            return None;
        }
        let terms = data.state.syn_terms(pace.budget).ok()?;
        let (view, outbox) = (&data.state.view, &data.sinks.outbox);
        let end = Mark::of(data);
        let mut from = mem::replace(&mut self.sent, end);
        let is_departure = from.own != end.own && !view.own().is_running();
        let mut sources = outbox.since(from.outbox).into_iter().flatten().map(|it| it.source.host);
        let source =
            sources.next().filter(|first| from.own == end.own && sources.all(|it| it == *first));

        let mut out = Writer::new(Kind::Ack, view.env.cluster, view.sender(), terms.budget);
        let (start, last) = (out.len(), out.len() + out.remaining() - RESERVED_LEN);
        let free = |out: &Vec<u8>, ages: &[AgeLine]| {
            let used = out.len() + ages.iter().map(AgeLine::len).sum::<usize>();
            Quota { bytes: last.saturating_sub(used), entries: usize::MAX }
        };
        let mut ages = Vec::new();
        from.own = from.own.max((end.own.0, 0));
        // Whatever does not fit leaves `from` behind the end.
        out.delta(usize::MAX, 1, |out, _| {
            let _ = put_own(out, Some(&mut ages), view, &mut from.own, None, free(out, &[]));
            let free = free(out, &ages);
            let _ = put_outbox(out, &mut ages, view, outbox, &mut from.outbox, free, |_| true);
        });
        if from != end {
            out.more(More { left: 1, from: None });
        }
        if out.len() == start || from != end && is_behind {
            return None;
        }
        Extensions { ages: Ages::of(ages), ..Extensions::default() }.put(&mut out);
        data.state.own_map.sent.add(view.own().max_version, view.own().log.checksum());
        let len = if from == end { out.len() } else { pace.budget } as u64;
        let cost_ms = (pace.interval_ms * len).div_ceil(BUDGETS_PER_INTERVAL * pace.budget as u64);
        self.paid_at = self.paid_at.max(now) + cost_ms;
        self.due = self.paid_at.saturating_sub(pace.interval_ms);
        Some(News {
            message: terms.pack(out.finish(), true, data.state.rng.u64(..)),
            source,
            is_departure,
        })
    }
}

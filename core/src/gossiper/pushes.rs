//! Sends new changes to members at once. Such a *push* is an Ack message that nobody has asked for.
//! If it is lost, the regular rounds deliver the changes, or it is [repeated](super::repeats).
//!
//! Each host pushes each change once. Changes above the rate limit wait and go out together. If
//! they do not fit into one datagram, the push says `more`, and its receivers start a round.

use alloc::vec::Vec;
use core::mem;

use fastrand::Rng;

use crate::data::Data;
use crate::gossiper::card::card_of;
use crate::gossiper::compose::Push;
use crate::gossiper::config::Pace;
use crate::gossiper::members::Members;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::partners;
use crate::stream::cursor::Mark;
use crate::wire::short::ShortId;

/// The rate limit for pushes, in full datagrams per gossip interval. A push counts once, however
/// many members receive it.
const BUDGETS_PER_INTERVAL: u64 = 2;

pub(super) struct News {
    message: Vec<u8>,
    /// The member from which all of these changes came, if there is one. It needs no push.
    source: Option<ShortId>,
    /// Whether the push announces that this host has left or stopped.
    is_departure: bool,
}

impl News {
    /// Sends the push to random members and to all neighbours, as far as the links have room.
    pub(super) fn send(&self, members: &mut Members, outlet: &mut Outlet, rng: &mut Rng, now: u64) {
        let len = self.message.len();
        // With this fanout, a change misses some host of the cluster in about one of twenty cases.
        let fanout = (members.live().len() + 1).ilog2() as usize + 2;
        // If this host leaves, tell all members. A member that first sees a later process with the
        // same id would conclude that this process has crashed.
        let fanout = if self.is_departure { usize::MAX } else { fanout };
        let max = outlet.spare_bytes() / 2 / len;
        for callee in partners::for_push(members, rng, self.source, fanout, max) {
            let Some(member) = callee.member else { continue };
            if self.is_departure || members.spend(member, len, now) {
                outlet.add(&callee.address, self.message.clone());
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Pushes {
    sent: Mark,
    /// The pushes since this mark have had all changes, and have left none to a round.
    whole_since: Mark,
    /// The time at which all pushes so far would have been sent at exactly the rate limit.
    paid_at: u64,
    /// The earliest time of the next push.
    due: u64,
    /// The peer whose changes did not fit into a push while this host was loading from it.
    untold: Option<ShortId>,
}

impl Pushes {
    pub(super) fn new(data: &mut Data) -> Self {
        data.sinks.outbox.is_used = true;
        data.sinks.outbox.is_forwarding = true;
        let sent = Mark::of(data);
        Pushes { sent, whole_since: sent, paid_at: 0, due: 0, untold: None }
    }

    pub(super) const fn whole_since(&self) -> Mark {
        self.whole_since
    }

    pub(super) fn has_news(&self, data: &Data) -> bool {
        self.sent != Mark::of(data)
    }

    pub(super) fn due(&self, data: &Data) -> Option<u64> {
        self.has_news(data).then_some(self.due)
    }

    /// Builds the next push, if one is due. An incomplete push makes its receivers start rounds. So
    /// the host sends none for the changes of others while it `is_loading_from` one of them. A host
    /// that `is_relay` sends it afterwards, because some members get their pushes only from it.
    pub(super) fn next(
        &mut self,
        data: &mut Data,
        pace: &Pace,
        now: u64,
        is_relay: bool,
        is_loading_from: impl Fn(ShortId) -> bool,
    ) -> Option<News> {
        if self.due > now {
            return None;
        }
        let loaded_from = self.untold.take_if(|peer| !is_loading_from(*peer));
        if !self.has_news(data) && loaded_from.is_none() {
            return None;
        }
        let terms = data.state.syn_terms(pace.budget).ok()?;
        let view = &data.state.view;
        let outbox = &data.sinks.outbox;
        let end = Mark::of(data);
        let from = mem::replace(&mut self.sent, end);
        let has_stopped = || card_of(view, view.own()).is_some_and(|card| card.is_stopped);
        let is_departure = from.own != end.own && (!view.own().is_running() || has_stopped());
        let sources = || outbox.since(from.outbox).into_iter().flatten().map(|it| it.source.host);
        let has_own_writes = from.own != end.own || sources().any(|it| it == view.own_short());
        let loading_from = sources().find(|it| !has_own_writes && is_loading_from(*it));
        let senders = || sources().chain(loaded_from);
        let source = senders()
            .next()
            .filter(|first| from.own == end.own && senders().all(|it| it == *first));

        let mut push = Push::new(data, from, &terms);
        if push.has_more {
            self.whole_since = end;
        }
        push.has_more |= loaded_from.is_some();
        if push.has_more && loading_from.is_some() {
            if is_relay {
                self.untold = loading_from;
            }
            return None;
        }
        if push.is_empty() {
            return None;
        }
        let has_more = push.has_more;
        let message = push.finish(data, &terms);
        let len = if has_more { pace.budget } else { message.len() } as u64;
        let cost_ms = (pace.interval_ms * len).div_ceil(BUDGETS_PER_INTERVAL * pace.budget as u64);
        self.paid_at = self.paid_at.max(now) + cost_ms;
        self.due = self.paid_at.saturating_sub(pace.interval_ms);
        Some(News { message, source, is_departure })
    }
}

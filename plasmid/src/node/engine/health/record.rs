//! What this node's own connections have shown about one peer.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::membership::roster::Member;
use crate::node::engine::times::{LATE, PROMPT, RECENT, SILENCE, TICK};

/// The sign that a member's process may have ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loss {
    pub(crate) cause: Cause,
    pub(crate) at: Duration,
    /// The incarnation that it concerns. `None` until the next judgement, which has the cards.
    incarnation: Option<Tag>,
}

/// The faults since the peer has last shown that it receives.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Trouble {
    /// The time since which it owes a sign of life.
    asked_at: Option<Duration>,
    /// The last time at which it has closed one of several connections.
    pub(crate) broken_at: Option<Duration>,
    pub(crate) loss: Option<Loss>,
    /// The last call to its address that was refused, or that another node has answered, and the
    /// time that this call has taken.
    pub(crate) refusal: Option<(Duration, Duration)>,
    /// Whether some program has accepted the last call, and has not closed it.
    pub(crate) is_accepted: bool,
    /// The end of the last call that a program, such as a proxy, has kept waiting.
    pub(crate) held_until: Duration,
    /// The last time at which a connection has opened, and then carried nothing more.
    stalled_at: Option<Duration>,
}

#[derive(Debug, Default)]
pub(crate) struct Record {
    /// The longest of the recent times from a question to its answer.
    round_trip: Option<Duration>,
    /// The last time at which the peer has shown that it receives, and that of its last ping.
    pub(crate) heard_at: Option<Duration>,
    pinged_at: Duration,
    linked_at: Duration,
    /// The IP address of its last connection. Any other can belong to a private network elsewhere.
    ip: Option<IpAddr>,
    /// The time since which it is known to run in spite of refusals, as behind a firewall.
    blocked_since: Option<Duration>,
    pub(crate) trouble: Trouble,
}

impl Record {
    /// The last proof of life, unless it is older than `since`, or a loss has followed.
    pub(crate) fn heard_since(&self, since: Duration) -> Option<Duration> {
        self.heard_at.filter(|at| *at >= since && self.trouble.loss.is_none())
    }

    /// The time after which an answer of this peer is late.
    pub(super) fn patience(&self) -> Duration {
        self.round_trip.map_or(2 * PROMPT, |time| LATE + time * 3 / 2)
    }

    /// The time of the last sign of life. With `takes_pings`, the peer's own pings count too.
    pub(super) fn quiet_since(&self, takes_pings: bool) -> Duration {
        self.heard_at.max(takes_pings.then_some(self.pinged_at)).unwrap_or_default()
    }

    /// The time since which the peer owes such a sign.
    pub(crate) fn owes_since(&self, takes_pings: bool) -> Option<Duration> {
        self.trouble.asked_at.filter(|at| !takes_pings || self.pinged_at <= *at)
    }

    pub(crate) fn is_stalled(&self, now: Duration) -> bool {
        // After the end of a process, its address says nothing about it.
        let has_ended = self.trouble.loss.is_some_and(|loss| loss.cause == Cause::Refused);
        !has_ended && self.trouble.stalled_at.is_some_and(|at| now < at + SILENCE)
    }

    /// The loss that concerns this incarnation, and a suspicion that began at `since`.
    pub(crate) fn loss(&self, incarnation: Tag, since: Duration) -> Option<Loss> {
        self.trouble
            .loss
            .filter(|it| it.incarnation == Some(incarnation) && it.at + RECENT >= since)
    }

    /// Whether the last updates of an earlier release can still arrive. They are no answers.
    pub(crate) fn is_ending(&self, member: &Member, now: Duration) -> bool {
        !member.takes_part() && self.trouble.loss.is_some_and(|loss| now < loss.at + RECENT / 2)
    }

    /// A much slower answer has been held up by a fault, and says little about the next one.
    pub(super) fn on_answered(&mut self, time: Duration) {
        let limit =
            self.round_trip.map_or(Duration::MAX, |_| 2 * self.patience()).min(TICK * 3 / 2);
        self.round_trip = Some(time.min(limit).max(self.round_trip.unwrap_or_default() / 2));
    }

    pub(super) const fn on_asked(&mut self, now: Duration) {
        self.trouble.asked_at = Some(now);
    }

    pub(super) const fn on_pinged(&mut self, now: Duration) {
        self.pinged_at = now;
    }

    /// Records a connection whose other end is at `ip`.
    pub(super) fn on_linked(&mut self, ip: IpAddr, is_outbound: bool, now: Duration) {
        (self.linked_at, self.ip) = (now, Some(ip));
        self.blocked_since.take_if(|_| is_outbound);
    }

    /// Records a proof of life. Returns whether it disproves a loss.
    pub(super) fn on_heard(&mut self, now: Duration) -> bool {
        self.blocked_since = self.blocked_since.or(self.trouble.refusal.and(Some(now)));
        (self.heard_at, self.linked_at) = (Some(now), now);
        std::mem::take(&mut self.trouble).loss.is_some()
    }

    /// Records that the peer has closed a connection.
    pub(super) fn on_closed(&mut self, is_last: bool, now: Duration) {
        if is_last {
            // TCP can deliver the last words of a dead process after its address has refused.
            self.blocked_since.take_if(|since| now < *since + PROMPT);
            self.note_loss(Cause::Closed, now);
        } else {
            // An earlier fault may have broken the other connections, which then stay open.
            self.trouble.broken_at = Some(now);
            self.trouble.asked_at.get_or_insert(now);
        }
    }

    /// Records a call of `address` that was refused after `time`. Returns whether that shows the
    /// end of the process, as it does unless the member `is_linked` by a timely connection.
    pub(super) fn on_refused(
        &mut self,
        member: &Member,
        (address, time): (SocketAddr, Duration),
        is_linked: bool,
        now: Duration,
    ) -> bool {
        let is_direct = |ip: IpAddr| ip == address.ip() || ip.is_loopback();
        let is_direct =
            member.is_up() && self.blocked_since.is_none() && self.ip.is_some_and(is_direct);
        if is_direct || member.is_up() && member.card.addresses.len() == 1 {
            self.trouble.refusal = Some((now, time));
        }
        self.trouble.is_accepted = false;
        if is_direct && !is_linked {
            self.note_loss(Cause::Refused, now);
        }
        is_direct && !is_linked
    }

    fn note_loss(&mut self, cause: Cause, now: Duration) {
        if self.trouble.loss.is_none_or(|loss| loss.cause < cause || loss.at + RECENT < now) {
            self.trouble.loss = Some(Loss { cause, at: now, incarnation: None });
        }
    }

    /// Records that some program has accepted a call at the member's address.
    pub(super) const fn on_accepted(&mut self) {
        (self.trouble.is_accepted, self.trouble.refusal) = (true, None);
    }

    /// Records that it has then closed the connection without an answer, at once or not.
    pub(super) const fn on_rejected(&mut self, was_held: bool, now: Duration) {
        self.trouble.is_accepted = false;
        if was_held {
            self.trouble.held_until = now;
        }
    }

    pub(super) const fn on_stalled(&mut self, now: Duration) {
        self.trouble.stalled_at = Some(now);
    }

    /// Gives the peer more time, because this process has not run.
    pub(super) fn on_paused(&mut self, now: Duration) {
        self.trouble.asked_at = self.trouble.asked_at.and(Some(now));
    }

    /// Follows the card of the member. Without one, returns whether a card can still come.
    pub(super) fn follow(&mut self, member: Option<&Member>, now: Duration) -> bool {
        let Some(member) = member else { return now < self.linked_at + RECENT };
        // Refusals say nothing about the route once the process has ended.
        self.trouble.refusal.take_if(|_| !member.is_up());
        let is_ending = self.is_ending(member, now);
        let Some(loss) = &mut self.trouble.loss else { return true };
        if is_ending || loss.incarnation.is_none() {
            loss.incarnation = Some(member.incarnation);
        }
        if loss.cause == Cause::Refused && loss.incarnation == member.previous_incarnation() {
            self.trouble.loss = None;
            self.blocked_since.get_or_insert(now);
        }
        true
    }
}

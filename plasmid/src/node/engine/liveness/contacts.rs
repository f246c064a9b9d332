//! What this node's own connections have shown about each member.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::liveness::times;
use crate::node::engine::roster::{Member, Roster};

/// The end of a connection explains a doubt that begins within this time.
const RECENT: Duration = Duration::from_secs(1);

/// Tells whether a refusal at a member's address says that its process has ended.
#[derive(Clone, Copy, Debug, Default)]
struct Route {
    /// The member has had a connection from or to this IP address. Any other one can belong to a
    /// private network elsewhere.
    ip: Option<IpAddr>,
    /// The time since which the member is known to run in spite of refusals, as behind a firewall.
    blocked_since: Option<Duration>,
}

/// A call that has not reached its member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Refusal {
    pub(crate) address: SocketAddr,
    /// The time that the call has taken.
    pub(crate) round_trip: Duration,
    /// Whether another connection with the member is still open.
    pub(crate) is_linked: bool,
}

/// The sign that a member's process may have ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct Loss {
    pub(super) cause: Cause,
    pub(super) at: Duration,
    /// The life that it concerns. `None` until the next judgement, which has the latest cards.
    life: Option<Tag>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Contact {
    /// The last time at which the member has shown that it receives.
    pub(super) heard_at: Option<Duration>,
    /// The remaining fields describe the time since then.
    pub(super) loss: Option<Loss>,
    /// The last call to the member's address that was refused, or that another node has answered.
    pub(super) refused_at: Option<Duration>,
    /// The time that this call has taken.
    pub(super) round_trip: Duration,
    /// Whether some program has accepted the last call, and has not closed it.
    pub(super) is_accepted: bool,
    /// The end of the last call that a program, such as a proxy, has kept waiting.
    pub(super) held_until: Duration,
    /// The last time at which a connection has opened, and then carried nothing more.
    pub(super) stalled_at: Option<Duration>,
    route: Route,
    linked_at: Duration,
}

impl Contact {
    /// The last proof of life, unless it is older than `since`, or a loss has followed.
    pub(super) fn heard_since(&self, since: Duration) -> Option<Duration> {
        self.heard_at.filter(|at| *at >= since && self.loss.is_none())
    }

    pub(super) fn is_stalled(&self, now: Duration) -> bool {
        // After the end of a process, its address says nothing about it.
        let has_ended = self.loss.is_some_and(|loss| loss.cause == Cause::Refused);
        !has_ended && self.stalled_at.is_some_and(|at| now < at + times::SILENCE)
    }

    /// The loss that concerns this life of the member, and a doubt that began at `since`.
    pub(super) fn loss(&self, life: Tag, since: Duration) -> Option<Loss> {
        self.loss.filter(|loss| loss.life == Some(life) && loss.at + RECENT >= since)
    }
}

#[derive(Debug, Default)]
pub(super) struct Contacts(BTreeMap<Tag, Contact>);

impl Contacts {
    pub(super) fn get(&self, member: Tag) -> Contact {
        self.0.get(&member).copied().unwrap_or_default()
    }

    fn entry(&mut self, member: Tag) -> &mut Contact {
        self.0.entry(member).or_default()
    }

    /// Records a connection whose other end is at `ip`.
    pub(super) fn on_linked(&mut self, member: Tag, ip: IpAddr, is_outbound: bool, now: Duration) {
        let contact = self.entry(member);
        contact.linked_at = now;
        contact.route.ip = Some(ip);
        contact.route.blocked_since.take_if(|_| is_outbound);
    }

    /// Records a proof of life. Returns whether it disproves a loss.
    pub(super) fn on_heard(&mut self, member: Tag, now: Duration) -> bool {
        let contact = self.entry(member);
        let mut route = contact.route;
        route.blocked_since = route.blocked_since.or(contact.refused_at.and(Some(now)));
        let new = Contact { heard_at: Some(now), route, linked_at: now, ..Contact::default() };
        std::mem::replace(contact, new).loss.is_some()
    }

    pub(super) fn on_closed(&mut self, member: Tag, now: Duration) {
        // TCP can deliver the last words of a dead process after its address has refused a call.
        self.entry(member).route.blocked_since.take_if(|since| now < *since + times::RECONNECT);
        self.note_loss(member, Cause::Closed, now);
    }

    /// Records a refused call. Returns whether that shows the end of the process.
    pub(super) fn on_refused(&mut self, member: &Member, call: Refusal, now: Duration) -> bool {
        let contact = self.entry(member.tag);
        let is_direct = |ip: IpAddr| ip == call.address.ip() || ip.is_loopback();
        let is_direct =
            contact.route.blocked_since.is_none() && contact.route.ip.is_some_and(is_direct);
        let is_end = is_direct && !call.is_linked;
        if is_direct || member.card.addresses.len() == 1 {
            (contact.refused_at, contact.round_trip) = (Some(now), call.round_trip);
        }
        contact.is_accepted = false;
        if is_end {
            self.note_loss(member.tag, Cause::Refused, now);
        }
        is_end
    }

    fn note_loss(&mut self, member: Tag, cause: Cause, now: Duration) {
        let contact = self.entry(member);
        if contact.loss.is_none_or(|loss| loss.cause < cause || loss.at + RECENT < now) {
            contact.loss = Some(Loss { cause, at: now, life: None });
        }
    }

    pub(super) fn on_accepted(&mut self, member: Tag) {
        let contact = self.entry(member);
        (contact.is_accepted, contact.refused_at) = (true, None);
    }

    pub(super) fn on_rejected(&mut self, member: Tag, held_until: Option<Duration>) {
        let contact = self.entry(member);
        (contact.is_accepted, contact.held_until) =
            (false, held_until.unwrap_or(contact.held_until));
    }

    pub(super) fn on_stalled(&mut self, member: Tag, now: Duration) {
        self.entry(member).stalled_at = Some(now);
    }

    /// Forgets the refusals, which say nothing about the route once the process has ended.
    pub(super) fn on_failed(&mut self, member: Tag) {
        self.entry(member).refused_at = None;
    }

    /// Makes a fresh loss concern a later life of its member. Returns whether there is one.
    pub(super) fn carry_over(&mut self, member: &Member, now: Duration) -> bool {
        let loss = self.0.get_mut(&member.tag).and_then(|contact| contact.loss.as_mut());
        let loss = loss.filter(|loss| now < loss.at + times::IN_FLIGHT);
        loss.map(|loss| loss.life = Some(member.life)).is_some()
    }

    /// Follows the roster. Forgets those who are no members, unless their cards can still come.
    pub(super) fn update(&mut self, roster: &Roster, now: Duration) {
        self.0.retain(|tag, contact| {
            let Some(member) = roster.get(*tag) else { return now < contact.linked_at + RECENT };
            contact.loss.iter_mut().for_each(|loss| loss.life = loss.life.or(Some(member.life)));
            let is_answered = |loss: &mut Loss| loss.life == member.previous_life();
            if contact
                .loss
                .take_if(|loss| loss.cause == Cause::Refused && is_answered(loss))
                .is_some()
            {
                contact.route.blocked_since.get_or_insert(now);
            }
            true
        });
    }
}

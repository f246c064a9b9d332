//! Chooses the members that this node watches, and pings them. Its card lists them as `hears`.
//!
//! A node watches the members that follow it in the order of the positions. So the chains form a
//! ring, and most pings stay on their machine. It also *adopts* any member with which it has a
//! connection, and which no chain covers. That closes the gaps that NAT, firewalls and failures
//! leave. It lets an adopted member go when shorter lines cover it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::card::{Cause, MAX_HEARD};
use crate::node::engine::liveness::contacts::Contacts;
use crate::node::engine::liveness::hearsay::{self, Chain};
use crate::node::engine::liveness::orders::Orders;
use crate::node::engine::liveness::times;
use crate::node::engine::roster::{Member, Roster};

/// The number of successors that a node watches.
const SUCCESSORS: usize = 2;

#[derive(Debug)]
struct Watched {
    /// The silence after which the member gets a ping, and then a check.
    interval: Duration,
    /// The time from the ping to a report.
    patience: Duration,
    heard_at: Duration,
    pinged_at: Option<Duration>,
    /// The time of a check that cannot wait for the report.
    check_at: Option<Duration>,
}

/// What a watched member is due for.
enum Step {
    Ping,
    Check,
    Report(Cause),
}

/// A member that this node would watch, if it has shown that it receives.
#[derive(Debug)]
struct Candidate {
    since: Duration,
    is_pinged: bool,
}

/// What the choice depends on.
pub(super) struct Facts<'a> {
    pub(super) roster: &'a Roster,
    pub(super) contacts: &'a Contacts,
    /// The ids of the members with which this node has a connection.
    pub(super) linked: &'a BTreeSet<Vec<u8>>,
    /// Whether this node reports the member.
    pub(super) is_reported: &'a dyn Fn(Tag) -> bool,
    /// The time for which other nodes may adopt this member first.
    pub(super) turn: &'a dyn Fn(&Member) -> Duration,
}

#[derive(Debug, Default)]
pub(super) struct Watch {
    watched: BTreeMap<Tag, Watched>,
    /// The other members whose cards list this node. It must notice when their pings stop, because
    /// they may be unable to call it.
    watchers: BTreeMap<Tag, Watched>,
    candidates: BTreeMap<Tag, Candidate>,
    successors: Vec<Tag>,
    /// The time at which [`choose`](Watch::choose) would choose differently.
    choose_at: Duration,
}

impl Watch {
    pub(super) fn members(&self) -> impl Iterator<Item = Tag> {
        self.watched.keys().copied()
    }

    pub(super) fn successors(&self) -> &[Tag] {
        &self.successors
    }

    /// Whether this node watches the member, or the other way round.
    pub(super) fn has(&self, member: Tag) -> bool {
        self.watched.contains_key(&member) || self.watchers.contains_key(&member)
    }

    pub(super) fn remove(&mut self, member: Tag) {
        self.watched.remove(&member);
        self.watchers.remove(&member);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.watched.is_empty()
    }

    /// Whether a watched member owes a sign of life.
    pub(super) fn has_asked(&self, member: Tag) -> bool {
        let watched = self.watched.get(&member).or_else(|| self.watchers.get(&member));
        watched.is_some_and(|watched| watched.pinged_at.is_some())
    }

    /// Whether the choice waits for a proof of life of this member.
    pub(super) fn waits_for(&self, member: Tag) -> bool {
        self.candidates.get(&member).is_some_and(|candidate| candidate.is_pinged)
    }

    pub(super) fn on_heard(&mut self, member: Tag, now: Duration) {
        self.watched.entry(member).and_modify(|watched| watched.on_heard(now));
        self.on_pinged(member, now);
    }

    /// A ping does not show that its sender receives. But it shows that a watcher is still there.
    pub(super) fn on_pinged(&mut self, member: Tag, now: Duration) {
        self.watchers.entry(member).and_modify(|watcher| watcher.on_heard(now));
    }

    /// Schedules a check of a member, which a sign of life cancels.
    pub(super) fn check_at(&mut self, member: Tag, at: Duration) {
        if let Some(watched) = self.watched.get_mut(&member).or(self.watchers.get_mut(&member)) {
            watched.check_at = Some(at);
        }
    }

    /// Gives the members more time, because this process has not run.
    pub(super) fn on_paused(&mut self, now: Duration) {
        for watched in self.watched.values_mut().chain(self.watchers.values_mut()) {
            watched.pinged_at = watched.pinged_at.map(|_| now);
        }
    }

    /// The next time at which a member is due for a ping or a report.
    pub(super) fn poll_at(&self, contacts: &Contacts) -> Duration {
        let all = self
            .watched
            .iter()
            .chain(&self.watchers)
            .map(|(tag, watched)| watched.due(*tag, contacts).0);
        all.min().unwrap_or(Duration::MAX)
    }

    pub(super) const fn choose_at(&self) -> Duration {
        self.choose_at
    }

    /// Adds the due pings and checks to `orders`. Removes and returns the overdue members.
    pub(super) fn poll(
        &mut self,
        contacts: &Contacts,
        orders: &mut Orders,
        now: Duration,
    ) -> Vec<(Tag, Cause)> {
        let mut lost = Vec::new();
        let mut stays = |tag: &Tag, watched: &mut Watched| {
            match watched.due(*tag, contacts) {
                (at, _) if now < at => {}
                (_, Step::Report(cause)) => lost.push((*tag, cause)),
                (_, Step::Check) => {
                    watched.check_at = None;
                    orders.calls.push(*tag);
                    orders.is_sweep = true;
                }
                (_, Step::Ping) => {
                    watched.pinged_at = Some(now);
                    // A node with a short timeout must soon find somebody who hears it.
                    let early =
                        (watched.interval < watched.patience).then(|| now + watched.interval);
                    watched.check_at = watched.check_at.or(early);
                    orders.routine.push(*tag);
                }
            }
            lost.last().is_none_or(|(last, _)| last != tag)
        };
        self.watched.retain(&mut stays);
        self.watchers.retain(&mut stays);
        lost
    }

    /// Chooses the members to watch, and starts the `chain` with them.
    pub(super) fn choose(
        &mut self,
        facts: &Facts<'_>,
        chain: &mut Chain<'_>,
        pings: &mut Vec<Tag>,
        now: Duration,
    ) {
        let Facts { roster, contacts, linked, .. } = *facts;
        let is_up = |index: usize| roster.members()[index].is_up();
        self.watched.retain(|tag, _| roster.index(*tag).is_some_and(is_up));
        let is_next = |member: &&Member| {
            let is_ready = member.takes_part() && member.card.phase.is_settled();
            is_ready && member.is_up() && !(facts.is_reported)(member.tag)
        };
        let count = if roster.own().is_some() { SUCCESSORS } else { 0 };
        let mut next = roster.successors().filter(is_next);
        let first = next.next();
        // The ring must not depend on one other machine.
        let remote = first.map(|it| it.position).filter(|it| !it.is_beside(roster.position()));
        let second = next.find(|it| !remote.is_some_and(|first| first.is_beside(it.position)));
        self.successors = first.into_iter().chain(second).take(count).map(|it| it.tag).collect();

        self.members().for_each(|tag| chain.extend(tag, is_up));

        self.choose_at = Duration::MAX;
        let mut before = std::mem::take(&mut self.candidates);
        for index in linked.iter().filter_map(|id| roster.index_of_id(id)).filter(|at| is_up(*at)) {
            let (member, count) = (&roster.members()[index], self.watched.len());
            let (tag, is_next) = (member.tag, self.successors.contains(&member.tag));
            // Only its peers see the end of a node that takes no calls, and one may be frozen.
            let is_hidden =
                |own: &Member| own.card.addresses.is_empty() || !own.is_open && member.is_open;
            let is_useful = !chain.covers(index) || roster.own().is_some_and(is_hidden);
            let is_needed = is_next || count < SUCCESSORS && is_useful;
            if self.watched.contains_key(&tag)
                || count == MAX_HEARD
                || !is_needed && chain.covers(index)
            {
                continue;
            }
            let new = Candidate { since: now, is_pinged: false };
            let mut candidate = before.remove(&tag).unwrap_or(new);
            let turn = if is_needed { Duration::ZERO } else { (facts.turn)(member) };
            let at = candidate.since + turn;
            if now < at {
                self.choose_at = self.choose_at.min(at);
            } else if let Some(heard_at) = contacts.get(tag).heard_since(candidate.since) {
                let interval = times::patience(member).min(own_patience(roster));
                self.watched.insert(tag, Watched::new(member, interval, heard_at));
                chain.extend(tag, is_up);
                continue;
            } else if !std::mem::replace(&mut candidate.is_pinged, true) {
                pings.push(tag);
            }
            self.candidates.insert(tag, candidate);
        }
        self.drop_bypassed(roster);
        self.find_watchers(facts, now);
    }

    fn drop_bypassed(&mut self, roster: &Roster) {
        if self.watched.len() > SUCCESSORS {
            for tag in hearsay::bypassed(roster, self.members()).into_iter().rev() {
                if self.watched.len() > SUCCESSORS && !self.successors.contains(&tag) {
                    self.watched.remove(&tag);
                }
            }
        }
    }

    fn find_watchers(&mut self, facts: &Facts<'_>, now: Duration) {
        let Facts { roster, contacts, .. } = *facts;
        let mut before = std::mem::take(&mut self.watchers);
        let Some(own) = roster.own() else { return };
        let patience = own_patience(roster);
        for member in roster
            .members()
            .iter()
            .filter(|it| it.is_up() && it.card.liveness.hears.contains(&own.tag))
        {
            let is_working = || {
                facts.linked.contains(&member.id)
                    && !(facts.is_reported)(member.tag)
                    && contacts.get(member.tag).loss.is_none()
            };
            let new = || is_working().then(|| Watched::new(member, patience, now));
            let watcher = before.remove(&member.tag).or_else(new);
            self.watchers.extend(
                watcher
                    .filter(|_| !self.watched.contains_key(&member.tag))
                    .map(|it| (member.tag, it)),
            );
        }
    }
}

impl Watched {
    fn new(member: &Member, interval: Duration, heard_at: Duration) -> Self {
        let patience = times::patience(member);
        Watched { interval, patience, heard_at, pinged_at: None, check_at: None }
    }

    const fn on_heard(&mut self, now: Duration) {
        (self.heard_at, self.pinged_at, self.check_at) = (now, None, None);
    }

    /// Returns the next step, and its time.
    fn due(&self, tag: Tag, contacts: &Contacts) -> (Duration, Step) {
        let next = match (contacts.get(tag).loss, self.pinged_at) {
            (Some(loss), _) if loss.cause == Cause::Refused => (loss.at, Step::Report(loss.cause)),
            (Some(loss), _) => (loss.at + times::RECONNECT, Step::Report(loss.cause)),
            (None, Some(at)) => (at + self.patience, Step::Report(Cause::Silent)),
            (None, None) => (self.heard_at + self.interval, Step::Ping),
        };
        self.check_at.filter(|at| *at < next.0).map_or(next, |at| (at, Step::Check))
    }
}

/// The silence after which this node asks whether its watchers are still there. Their pings come
/// a little sooner, so it usually sends none.
fn own_patience(roster: &Roster) -> Duration {
    roster.own().map_or(Duration::MAX, |own| times::patience(own) * 5 / 4)
}

//! Finds out whether a member's process has ended.
//!
//! A killed process closes its connections, and its address then refuses a *call*, an attempt to
//! connect. Each sign by itself is a [`Loss`], because a member behind NAT has no address that
//! could refuse. Any proof of life voids the loss. A connection is *late* while an answer takes
//! clearly longer than usual, and otherwise *timely*.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::node::card::Cause;
use crate::node::card::tag::Tag;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::links::link::{CloseReason, Link};
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{GIVE_UP, PROMPT, RECENT, SILENCE};

#[derive(Clone, Copy, Debug)]
pub(super) struct Loss {
    pub(super) cause: Cause,
    pub(super) at: Duration,
    /// The member's incarnation, which changes when it denies a failure. `follow` fills this in.
    incarnation: Option<Tag>,
}

/// The faults since a member has last shown that it receives.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Trouble {
    /// The last time at which the member has closed a connection.
    pub(super) broken_at: Option<Duration>,
    pub(super) loss: Option<Loss>,
    /// The last call to its address that was refused, or that another node has answered, and the
    /// time that this call has taken.
    pub(super) refusal: Option<(Duration, Duration)>,
    /// Whether some program has accepted the last call, and has not closed it. This excludes a
    /// `refusal`.
    pub(super) is_accepted: bool,
    /// The end of the last call that a program, such as a proxy, has kept waiting.
    pub(super) held_until: Duration,
    /// The last time at which a connection has opened, and then carried nothing more.
    stalled_at: Option<Duration>,
}

impl Trouble {
    /// The loss that concerns this incarnation, and a suspicion that began at `since`.
    pub(super) fn loss_of(&self, incarnation: Tag, since: Duration) -> Option<Loss> {
        self.loss.filter(|it| it.incarnation == Some(incarnation) && it.at + RECENT >= since)
    }

    /// Whether the member is a host without a node that was lost a moment ago. Its last updates can
    /// still arrive, and do not show that it lives.
    pub(super) fn is_ending(&self, member: &RosterEntry, now: Duration) -> bool {
        !member.takes_part() && self.loss.is_some_and(|loss| now < loss.at + RECENT / 2)
    }

    pub(super) fn is_stalled(&self, now: Duration) -> bool {
        // After the end of a process, its address says nothing about it.
        let has_ended = self.loss.is_some_and(|loss| loss.cause == Cause::Refused);
        !has_ended && self.stalled_at.is_some_and(|at| now < at + SILENCE)
    }

    fn note(&mut self, cause: Cause, now: Duration) {
        if self.loss.is_none_or(|loss| loss.cause < cause || loss.at + RECENT < now) {
            self.loss = Some(Loss { cause, at: now, incarnation: None });
        }
    }
}

/// All that the calls and connections to one member have shown.
#[derive(Debug, Default)]
struct Path {
    linked_at: Duration,
    /// The IP address of the last connection. Any other may belong to a private network elsewhere.
    ip: Option<IpAddr>,
    /// The time since which the member is known to run in spite of refusals, as behind a firewall.
    blocked_since: Option<Duration>,
    trouble: Trouble,
}

#[derive(Debug, Default)]
pub(super) struct Losses {
    paths: BTreeMap<Tag, Path>,
    /// The last time at which this node has learned of a kill, from a call or from a report.
    killed_at: Option<Duration>,
    /// The last time at which a late connection to another machine has ended.
    cut_at: Option<Duration>,
}

impl Losses {
    pub(super) fn of(&self, member: Tag) -> Trouble {
        self.paths.get(&member).map(|path| path.trouble).unwrap_or_default()
    }

    /// Whether some process has just been killed. Members that nobody hears may have ended with it.
    pub(super) fn has_recent_kill(&self, now: Duration) -> bool {
        self.killed_at.is_some_and(|at| now < at + RECENT)
    }

    /// The time until which this node may be replacing a broken connection to another machine.
    pub(super) fn reconnects_until(&self) -> Option<Duration> {
        self.cut_at.map(|at| at + GIVE_UP)
    }

    fn path(&mut self, member: Tag) -> &mut Path {
        self.paths.entry(member).or_default()
    }

    pub(super) const fn on_killed(&mut self, now: Duration) {
        self.killed_at = Some(now);
    }

    /// Records that a new connection with a member has completed its first round of gossip.
    pub(super) fn on_linked(&mut self, member: Tag, link: &Link, now: Duration) {
        let path = self.path(member);
        path.linked_at = now;
        path.ip = Some(link.ends.remote.ip());
        if link.is_outbound() {
            path.blocked_since = None;
        }
    }

    /// Records a proof of life. Returns whether it voids a loss.
    pub(super) fn on_heard(&mut self, member: Tag, now: Duration) -> bool {
        let path = self.path(member);
        if path.trouble.refusal.is_some() {
            path.blocked_since.get_or_insert(now);
        }
        path.linked_at = now;
        std::mem::take(&mut path.trouble).loss.is_some()
    }

    /// Records that some program has accepted a call at the member's address.
    pub(super) fn on_accepted(&mut self, member: Tag) {
        let trouble = &mut self.path(member).trouble;
        trouble.is_accepted = true;
        trouble.refusal = None;
    }

    /// Records that a member has closed its last connection.
    pub(super) fn on_lost(&mut self, member: Tag, now: Duration) {
        let path = self.path(member);
        // TCP can deliver the last bytes of a dead process after its address has refused.
        let has_refused = path.blocked_since.take_if(|since| now < *since + PROMPT).is_some();
        path.trouble.note(if has_refused { Cause::Refused } else { Cause::Closed }, now);
    }

    /// Records the unannounced end of a connection. `is_expected` means that nobody has heard the
    /// member for long. Such a member times this node out too, so its close is no sign of a kill.
    pub(super) fn on_closed(
        &mut self,
        link: &Link,
        reason: CloseReason,
        is_expected: bool,
        cx: &mut Context,
    ) {
        let now = cx.now;
        let was_late = cx.health.is_late(link.id);
        if was_late && !link.ends.is_local() {
            self.cut_at = Some(now);
        }
        let is_old = link.received.is_some_and(|received| received.first_at + GIVE_UP / 2 <= now);
        let is_stalled = (reason == CloseReason::TimedOut || was_late || is_old) && !link.is_proven;
        if is_stalled && let Some(member) = link.tag() {
            self.path(member).trouble.stalled_at = Some(now);
        }
        if link.is_outbound() {
            for member in cx.roster.at(link.address) {
                if is_stalled {
                    self.path(member.tag).trouble.stalled_at = Some(now);
                }
                if reason != CloseReason::TimedOut && link.peer().is_none() {
                    let trouble = &mut self.path(member.tag).trouble;
                    trouble.is_accepted = false;
                    trouble.held_until = if was_late { now } else { trouble.held_until };
                }
            }
        }
        // A close after a delay is no loss, because a live peer also closes when it times out.
        let is_expected = is_expected || was_late || cx.health.local().has_just_woken(now);
        if reason != CloseReason::Disconnected || !link.can_ask() || is_expected {
            return;
        }
        let Some(member) = link.tag() else { return };
        self.path(member).trouble.broken_at = Some(now);
        if has_timely_link(member, cx) {
            // An earlier fault may have broken the other connections, which then stay open.
            cx.ask(Command::Ask(member));
        } else {
            self.on_lost(member, now);
            // An older connection could still bring the last bytes, which look like a sign of life.
            let older = cx.links.with(member).filter(|it| it.id < link.id);
            cx.out.extend(older.map(|it| Command::Close(it.id, CloseReason::Abandoned)));
        }
    }

    /// Records that a call of `address` has not led to the member. It has taken `time`.
    pub(super) fn on_refused(
        &mut self,
        member: &RosterEntry,
        (address, time): (SocketAddr, Duration),
        cx: &Context,
    ) {
        // On one machine, the time only shows how busy the processors are.
        let mut own = cx.roster.own().into_iter().flat_map(|own| &own.addresses);
        let is_local = address.ip().is_loopback() || own.any(|own| own.ip() == address.ip());
        let Path { ip, blocked_since, trouble, .. } = self.path(member.tag);
        let is_direct = ip.is_some_and(|ip| ip == address.ip() || ip.is_loopback());
        let is_direct = is_direct && blocked_since.is_none();
        trouble.is_accepted = false;
        // The call counts as a failed probe, unless another address might reach the member.
        if member.is_up() && (is_direct || member.card.addresses.len() == 1) {
            trouble.refusal = Some((cx.now, if is_local { Duration::ZERO } else { time }));
        }
        // It is a sign of a kill only if this address has worked, and no connection still does.
        if member.is_up() && is_direct && !has_timely_link(member.tag, cx) {
            trouble.note(Cause::Refused, cx.now);
            self.on_killed(cx.now);
        }
    }

    /// Ties each new loss to its member's incarnation. Forgets members that are not in the roster,
    /// but only after `RECENT`, because a new member can appear there after it has connected.
    pub(super) fn follow(&mut self, roster: &Roster, now: Duration) {
        self.paths.retain(|tag, Path { linked_at, blocked_since, trouble, .. }| {
            let Some(member) = roster.get(*tag) else { return now < *linked_at + RECENT };
            // Refusals say nothing about the route once the process has ended.
            if !member.is_up() {
                trouble.refusal = None;
            }
            let is_ending = trouble.is_ending(member, now);
            let Some(loss) = &mut trouble.loss else { return true };
            if is_ending || loss.incarnation.is_none() {
                loss.incarnation = Some(member.incarnation);
            }
            if loss.cause == Cause::Refused && loss.incarnation == member.previous_incarnation() {
                trouble.loss = None;
                blocked_since.get_or_insert(now);
            }
            true
        });
    }

    /// Starts a round with a member, and calls it unless all its connections are timely.
    pub(super) fn probe(&mut self, member: Tag, cx: &mut Context) {
        let own = cx.links.with(member);
        if own.clone().next().is_none() || own.clone().any(|link| cx.health.is_late(link.id)) {
            for &address in cx.roster.get(member).into_iter().flat_map(|it| &it.addresses) {
                if cx.links.unanswered().any(|other| other == address) {
                    self.on_accepted(member);
                } else {
                    cx.ask(Command::Redial(address));
                }
            }
        }
        // Only the cards of others can clear a member that takes no calls. Their pushes may be
        // stuck on a bad connection, so fetch them on the others too.
        let is_open =
            cx.roster.get(member).is_some_and(|it| it.is_open && !it.addresses.is_empty());
        if !is_open && own.clone().next().is_none() {
            cx.out.extend(cx.links.outbound().map(|it| Command::Round(it.id, Urgency::Paced)));
        }
        cx.out.extend(own.map(|link| Command::ProbeLink(link.id)));
    }
}

/// Probes each idle connection, because a fault seldom hits only one.
pub(super) fn probe_idle_links(cx: &mut Context) {
    let idle = cx.links.iter().filter(|it| it.can_ask() && it.tag().is_some() && !it.is_waiting);
    cx.out.extend(idle.map(|link| Command::ProbeLink(link.id)).chain([Command::Retry]));
}

/// Whether the member has a connection that is not late.
///
/// A late connection may have died in an earlier fault, and then stays open after a kill.
fn has_timely_link(member: Tag, cx: &Context) -> bool {
    cx.links.with(member).any(|link| !cx.health.is_late(link.id))
}

//! Gathers the facts for the [hand-over](super::hand_over), and warns of writes that may be lost.

use std::time::Duration;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::hand_over::{Facts, HandOver};
use crate::node::engine::io::{Action, Ending, Now};
use crate::node::engine::own_card::ignore_nonfatal;
use crate::node::engine::peers::scan::Scan;
use crate::node::engine::{Engine, Purpose};
use crate::wait::goal::Goal;
use crate::wait::quorum::Quorum;
use crate::wait::seen::{Answers, WaitSeen};

/// Begins the wait of a closing node. Its machine may end with it, so its writes should leave that.
fn begin_wait(host: &Host) -> Result<WaitSeen, Error> {
    let machines = host.read(|host| usize::from(host.unexpired_write_count() > 0))?;
    Ok(host.begin_wait(Goal::new(Quorum { machines, is_modest: true, ..Quorum::default() })))
}

impl Engine {
    /// Announces the end. A node with a file remains a member, and any other node leaves.
    pub(super) fn on_close(&mut self, timeout: Option<Duration>, now: Now) -> Result<(), Error> {
        self.must_plan = true;
        if !self.lifecycle.is_running() {
            self.lifecycle.hand_over().into_iter().for_each(|it| it.hurry(timeout));
            return Ok(());
        }
        if self.purpose != Purpose::Member || self.host.check_open().is_err() {
            // A visitor has no departure to announce, and waits for its writes by itself.
            return self.finish(Ending::default(), now);
        }
        ignore_nonfatal(match self.storage.has_file() {
            true => self.own_card.stop(&self.host),
            false => self.host.lock().write(|host| host.leave().map(drop).map_err(Error::from))?,
        })?;
        // The sibling that scans for this node may end with it.
        self.peers.scan = Scan::default();
        self.peers.reconsider();
        self.lifecycle.begin_closing(HandOver::new(self.storage.request(), timeout));
        Ok(())
    }

    /// Begins the wait for receipts, once the node's last changes can be sent.
    pub(super) fn begin_hand_over(&mut self, now: Now) -> Result<(), Error> {
        let bytes = self.stats.bytes_in + self.stats.bytes_out;
        let Some(hand_over) = self.lifecycle.hand_over().filter(|it| it.waiting.is_none()) else {
            return Ok(());
        };
        if self.storage.result(hand_over.store).is_some() {
            hand_over.begin(begin_wait(&self.host)?, bytes, now.uptime);
            self.notice_writes(now)?;
        }
        Ok(())
    }

    /// Finishes if the hand-over is done. Returns the time at which it ends at the latest.
    pub(super) fn continue_hand_over(&mut self, now: Now) -> Result<Duration, Error> {
        let Some(waiting) = self.lifecycle.hand_over().and_then(|it| it.waiting.as_ref()) else {
            return Ok(Duration::MAX);
        };
        let Answers { confirmed, missing_machines, objections, unanswered, .. } =
            waiting.answers()?;
        let is_confirmed = confirmed >= waiting.tally()?.needed;
        if is_confirmed && self.host.query(|host, receipts| receipts.is_last_holder(host))? {
            // A peer that has gone has brought a write after the question.
            if let Some(hand_over) = self.lifecycle.hand_over() {
                hand_over.waiting = Some(begin_wait(&self.host)?);
            }
            self.seek_receipts(now)?;
            return self.continue_hand_over(now);
        }
        let is_answered = is_confirmed
            || unanswered.is_empty() && !objections.is_empty()
            || self.host.read(plasmid_core::Host::others_alive)? == 0
            || self.silent_member()?.is_none();
        let facts = self.closing_facts(is_answered, missing_machines > 0)?;
        if facts.is_parting {
            // The wait asks only the peers that stay.
            self.links.keys().for_each(|id| self.peers.request_round(*id));
            self.plan_at = self.plan_at.min(self.peers.next_at());
        }
        let Some(hand_over) = self.lifecycle.hand_over() else { return Ok(Duration::MAX) };
        let deadline = hand_over.deadline(&facts, now.uptime);
        let is_saved = self.storage.has_file()
            || self.storage.has_disk() && self.storage.result(hand_over.store) == Some(true);
        if let Some(waiting) = hand_over.waiting.take_if(|_| deadline <= now.uptime) {
            let unconfirmed = if is_answered { None } else { Some(waiting.timed_out()?) };
            let warnings = Vec::from_iter(self.loss(&waiting, is_saved)?);
            self.finish(Ending { warnings, unconfirmed }, now)?;
        }
        Ok(deadline)
    }

    fn closing_facts(&self, is_answered: bool, lacks_machine: bool) -> Result<Facts, Error> {
        let is_unreceived = self.unreceived_writes()? > 0;
        let is_last_holder = self.host.query(|host, receipts| receipts.is_last_holder(host))?;
        let has_keys = || {
            self.host.read(|host| host.participant(host.id()).is_some_and(|own| !own.is_empty()))
        };
        let is_awaited = self.lifecycle.has_met_peer() || has_keys()?;
        let is_sent = self.links.values().any(|link| {
            link.push_peer.is_some() && link.member().is_some() && !link.holds.is_any()
        });
        // The first peer can be another new node, with which the writes would soon end.
        let is_one_enough = self.lifecycle.progress().is_joined && !is_unreceived;
        let mut peers = self.links.values().filter(|it| it.member().is_some() && !it.is_silent);
        let is_asking = peers.any(|link| is_unreceived || link.asking.is_busy());
        Ok(Facts {
            is_answered: is_answered && !(lacks_machine && self.silent_member()?.is_some()),
            is_parting: is_answered && is_asking && self.silent_member()?.is_none(),
            is_looking: !self.lifecycle.has_searched() && !is_one_enough,
            is_at_risk: is_unreceived || is_last_holder || lacks_machine,
            is_unheard: is_awaited && !is_sent,
            bytes: self.stats.bytes_in + self.stats.bytes_out,
        })
    }

    /// The number of this node's shared writes that are not known to have reached the cluster.
    fn unreceived_writes(&self) -> Result<u64, Error> {
        self.host.query(|host, receipts| {
            let received = self.lifecycle.has_searched().then(|| receipts.received_writes(host));
            host.unexpired_write_count().saturating_sub(received.unwrap_or(0))
        })
    }

    /// Describes the shared writes that are at risk. Those that a disk has `saved` are not, unless
    /// they are refused.
    fn loss(&self, waiting: &WaitSeen, is_saved: bool) -> Result<Option<String>, Error> {
        let (tally, lost) = (waiting.tally()?, self.unreceived_writes()?);
        let is_last_holder = self
            .host
            .query(|host, receipts| receipts.is_last_holder(host) && host.has_unexpired_writes())?;
        let reason = if tally.holders < tally.needed && !tally.objections.is_empty() {
            Some(waiting.answers()?.objections.join("; "))
        } else if is_saved {
            None
        } else if lost > 0 {
            let what =
                if lost == 1 { "a shared write".into() } else { format!("{lost} shared writes") };
            Some(format!(
                "no other node is known to have received {what}: {}",
                self.status.explain()
            ))
        } else {
            self.silent_member()?.filter(|_| is_last_holder).map(|member| {
                format!(
                    "no member that stays is known to have the latest shared writes: {member} does \
                     not answer"
                )
            })
        };
        Ok(reason.map(|reason| format!("the node closes, but {reason}")))
    }

    /// Names a member that may still run. Without one, the cluster ends with this node.
    fn silent_member(&self) -> Result<Option<String>, Error> {
        let book = &self.peers.book;
        let member = self.host.read(|host| {
            let mut others = host.view().participants().into_iter();
            let member = others.find(|one| {
                one.id() != host.id()
                    && one.status() == Status::Present
                    && one.member_state() != MemberState::Stopped
                    && (!book.refuses(one.id()) || self.peers.linked.contains(one.id()))
            });
            member.map(|member| format!("'{}'", member.id().escape_ascii()))
        })?;
        Ok(member.or_else(|| Some(format!("port {} of this machine", book.silent_port()?))))
    }

    fn finish(&mut self, mut ending: Ending, now: Now) -> Result<(), Error> {
        // Peers that were not waited for get the last writes too.
        self.notice_writes(now)?;
        self.push_to_all(now);
        ending.warnings.splice(..0, self.host.take_warnings());
        self.lifecycle.close();
        self.report();
        self.actions.push_back(Action::Finish(ending));
        Ok(())
    }
}

//! Decides how long a closing node waits for its peers, and warns of writes that may be lost.
//!
//! It first has its own last changes stored, and then waits for receipts like `wait_seen`. If it
//! has written shared keys or messages, one must come from another machine. It is done when enough
//! peers have answered or none is left. Otherwise it gives up after:
//!
//! | The node | Time |
//! |---|---|
//! | was told a time by `leave` | that time |
//! | has nothing to lose, and has sent its departure | [`GRACE`] |
//! | ends together with all its peers, and still compares its state with one | [`GRACE`] |
//! | may lose something | [`HAND_OVER`], up to five times while a large state is in transit |
//!
//! An earlier release drops the messages of a member that leaves, even if it has yet to pass them
//! on. So a sender waits twice: for up to [`GRACE`] before its departure, and then as above.

use std::time::Duration;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::discovery::Discovery;
use crate::node::engine::io::Ending;
use crate::node::engine::lifecycle::search::Search;
use crate::node::engine::links::link::Link;
use crate::node::engine::receipts::Receipts;
use crate::node::engine::times::{GRACE, HAND_OVER};
use crate::wait::goal::Goal;
use crate::wait::quorum::Quorum;
use crate::wait::seen::{Answers, WaitSeen};

const MAX_EXTENSIONS: u32 = 4;

/// The parts whose state closing reads.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) search: &'a Search,
    pub(crate) discovery: &'a Discovery,
    pub(crate) receipts: &'a Receipts,
    pub(crate) status: &'a crate::node::status::Status,
}

#[derive(Debug, Default)]
pub(crate) struct Closing {
    /// The request for the node's last changes to be stored. `None` while the node runs.
    store: Option<u64>,
    /// The wait for receipts, which begins after that, and the time of its start.
    waiting: Option<(WaitSeen, Duration)>,
    /// Whether the departure waits for the first receipts.
    holds_departure: bool,
    /// The time that the program has set.
    timeout: Option<Duration>,
    /// The number of further times that the node waits for [`HAND_OVER`].
    extensions: u32,
    next_at: Option<Duration>,
    is_over: bool,
}

impl Closing {
    pub(crate) const fn has_begun(&self) -> bool {
        self.store.is_some()
    }

    pub(crate) const fn is_over(&self) -> bool {
        self.is_over
    }

    pub(crate) fn next_at(&self) -> Duration {
        self.next_at.unwrap_or(Duration::MAX)
    }

    /// Handles a request to close. A further one can only shorten a time that the program has set.
    pub(crate) fn begin(
        &mut self,
        timeout: Option<Duration>,
        cx: &mut Context,
    ) -> Result<(), Error> {
        if self.has_begun() {
            self.timeout = self.timeout.map(|own| own.min(timeout.unwrap_or(HAND_OVER)));
        } else {
            (self.store, self.timeout) = (Some(cx.storage.next_request()), timeout);
            let is_leaving = timeout.is_none() && !cx.storage.has_file();
            self.holds_departure = is_leaving && cx.host.read(plasmid_core::Host::has_messages)?;
            cx.out.extend((!self.holds_departure).then_some(Command::Depart));
            cx.ask(Command::Store);
        }
        self.next_at = Some(Duration::ZERO);
        Ok(())
    }

    pub(crate) const fn end(&mut self) {
        self.is_over = true;
    }

    /// Returns how closing has gone, once it is done.
    pub(crate) fn poll(
        &mut self,
        view: View<'_>,
        cx: &mut Context,
    ) -> Result<Option<Ending>, Error> {
        let (host, storage, search) = (cx.host, cx.storage, view.search);
        self.next_at = None;
        // Peers cannot get the last changes before they are stored.
        let Some(is_stored) = self.store.and_then(|it| storage.result(it)) else {
            return Ok(None);
        };
        let Some((waiting, started_at)) = &mut self.waiting else {
            (self.waiting, self.next_at) = (Some((begin_wait(host)?, cx.now)), Some(cx.now));
            return Ok(None);
        };
        let Answers { confirmed, missing_machines, objections, unanswered, .. } =
            waiting.answers()?;
        let is_confirmed = confirmed >= waiting.tally()?.needed;
        let is_last_holder = host.query(|host, receipts| receipts.is_last_holder(host))?;
        if is_confirmed && is_last_holder {
            // A peer that has gone has brought a write after the question.
            (*waiting, self.next_at) = (begin_wait(host)?, Some(cx.now));
            return Ok(None);
        }
        let silent = silent_member(view.discovery, cx)?;
        let is_answered = is_confirmed
            || unanswered.is_empty() && !objections.is_empty()
            || host.read(plasmid_core::Host::others_alive)? == 0
            || silent.is_none();
        let unreceived = host.query(|host, receipts| {
            let received = search.is_over().then(|| receipts.received_writes(host));
            host.unexpired_write_count().saturating_sub(received.unwrap_or(0))
        })?;

        // No peer stays, but one that leaves is about to confirm, and to get its own receipt.
        let peers = cx.links.iter().filter(|link| link.member().is_some());
        let is_asked = |link: &Link| unreceived > 0 || view.receipts.is_asking(link.id);
        let is_parting =
            silent.is_none() && peers.clone().any(|it| !cx.health.is_late(it.id) && is_asked(it));
        if is_parting {
            // The wait asks only the peers that stay.
            cx.out.extend(cx.links.outbound().map(|link| Command::Round(link.id, Urgency::Paced)));
        }
        // The first peer can be another new node, with which the writes would soon end.
        let has_cargo = unreceived > 0 || host.read(plasmid_core::Host::has_messages)?;
        let is_looking = !search.is_over() && (!search.is_joined() || has_cargo);
        let is_at_risk = has_cargo || is_last_holder || missing_machines > 0;
        let has_keys =
            host.read(|it| it.participant(it.id()).is_some_and(|own| !own.is_empty()))?;
        let is_sent = peers.clone().any(|link| link.short.is_some() && link.can_send());
        let is_unheard = (search.has_met_peer() || has_keys) && !is_sent;

        let term_at = *started_at + HAND_OVER * self.extensions;
        if is_at_risk
            && term_at + HAND_OVER <= cx.now
            && cx.links.iter().any(|it| it.bulk_at >= term_at)
        {
            self.extensions = MAX_EXTENSIONS.min(self.extensions + 1);
        }
        let deadline = started_at.saturating_add(match self.timeout {
            timeout if is_parting && !is_looking => GRACE.min(timeout.unwrap_or(GRACE)),
            _ if is_answered && (missing_machines == 0 || silent.is_none()) && !is_looking => {
                Duration::ZERO
            }
            _ if self.holds_departure => GRACE,
            Some(timeout) => timeout,
            None if is_at_risk || is_unheard => HAND_OVER * (1 + self.extensions),
            None => GRACE,
        });
        if cx.now < deadline {
            self.next_at = Some(deadline);
            return Ok(None);
        }
        if std::mem::take(&mut self.holds_departure) {
            cx.ask(Command::Depart);
            (self.waiting, self.next_at) = (None, Some(cx.now));
            return Ok(None);
        }
        let is_saved = storage.has_file() || storage.has_disk() && is_stored;
        let is_last_holder =
            is_last_holder && host.read(plasmid_core::Host::has_unexpired_writes)?;
        let tally = waiting.tally()?;
        // The writes that a disk has are not at risk, unless they are refused.
        let loss = if tally.holders < tally.needed && !objections.is_empty() {
            Some(objections.join("; "))
        } else if is_saved {
            None
        } else if unreceived > 0 {
            let what = match unreceived {
                1 => "a shared write".to_owned(),
                _ => format!("{unreceived} shared writes"),
            };
            let reason = view.status.explain();
            Some(format!("no other node is known to have received {what}: {reason}"))
        } else {
            let text = "no member that stays is known to have the latest shared writes";
            silent
                .filter(|_| is_last_holder)
                .map(|member| format!("{text}: {member} does not answer"))
        };
        let warnings = Vec::from_iter(loss.map(|reason| format!("the node closes, but {reason}")));
        let unconfirmed = if is_answered { None } else { Some(waiting.timed_out()?) };
        Ok(Some(Ending { warnings, unconfirmed }))
    }
}

/// The machine of a closing node may end with it, so its writes should leave that.
fn begin_wait(host: &Host) -> Result<WaitSeen, Error> {
    let machines =
        host.read(|it| usize::from(it.unexpired_write_count() > 0 || it.has_messages()))?;
    Ok(host.begin_wait(Goal::new(Quorum { machines, is_modest: true, ..Quorum::default() })))
}

/// Names a member that may still run. Without one, the cluster ends with this node.
fn silent_member(discovery: &Discovery, cx: &Context) -> Result<Option<String>, Error> {
    let has_ended = |id: &[u8]| {
        cx.roster.with_id(id).is_some_and(|it| discovery.is_refused_by(it))
            && !cx.links.linked().contains(id)
    };
    let member = cx.host.read(|host| {
        let member = host.view().participants().into_iter().find(|one| {
            let is_present =
                one.status() == Status::Present && one.member_state() != MemberState::Stopped;
            one.id() != host.id() && is_present && !has_ended(one.id())
        });
        member.map(|member| format!("'{}'", member.id().escape_ascii()))
    })?;
    Ok(member.or_else(|| Some(format!("port {} of this machine", discovery.silent_port()?))))
}

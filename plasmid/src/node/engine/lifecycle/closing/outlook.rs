//! Where a closing node stands: what it can expect of its peers, and what is at [`Stake`]. A peer
//! *confirms* by answering that it holds this node's state.

use std::net::SocketAddr;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::node::engine::context::Context;
use crate::node::engine::discovery::Discovery;
use crate::node::engine::io::Ending;
use crate::node::engine::lifecycle::search::Search;
use crate::node::engine::links::link::Link;
use crate::node::engine::receipts::ReceiptService;
use crate::wait::seen::{Answers, WaitSeen};

/// The parts whose state closing reads.
#[derive(Clone, Copy)]
pub(crate) struct ClosingView<'a> {
    pub(crate) search: &'a Search,
    pub(crate) discovery: &'a Discovery,
    pub(crate) receipts: &'a ReceiptService,
    pub(crate) status: &'a crate::node::status::Status,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PeerOutlook {
    /// Too few have answered, and some still can.
    Silent,
    /// Enough have answered, but another machine has yet to confirm.
    AnsweredNearby,
    /// Enough have confirmed, or all live ones have answered.
    Answered,
    /// All peers are leaving too, but this node still exchanges confirmations with one of them.
    Parting,
    /// The cluster ends with this node.
    Gone,
}

/// What would happen if the node ended now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stake {
    Nothing,
    /// Some data would stay on this machine only, or no peer would learn that the node leaves.
    Copies,
    /// Some data may be lost.
    Loss,
}

pub(super) struct Outlook {
    pub(super) peers: PeerOutlook,
    pub(super) stake: Stake,
    is_confirmed: bool,
    is_last_holder: bool,
    /// Whether the program has sent messages, or shared writes that no other node is known to have.
    has_originals: bool,
    /// Describes what may be lost.
    losses: Vec<String>,
    /// The name of a member that may still run.
    survivor: Option<String>,
    /// The addresses of a failed member at which a call would show whether it has exited.
    pub(super) untried: Vec<SocketAddr>,
}

impl Outlook {
    pub(super) fn new(
        seen: &WaitSeen,
        is_saved: bool,
        view: ClosingView<'_>,
        cx: &Context,
    ) -> Result<Self, Error> {
        let Answers { confirmed, missing_machines, objections, unanswered, .. } = seen.answers()?;
        // Require at least one peer: `needed` is 0 if the last member waits for all others.
        let is_confirmed = confirmed >= seen.confirmations()?.needed.max(1);
        let is_last_holder = cx.host.query(|host, receipts| receipts.is_last_holder(host))?;
        let member = remaining_member(view.discovery, cx)?;
        let survivor = survivor(member.as_deref(), view.discovery, cx)?;
        let unreceived = cx.host.query(|host, receipts| {
            let received = if view.search.is_over() { receipts.received_writes(host) } else { 0 };
            host.unexpired_write_count().saturating_sub(received)
        })?;

        // After a partition, a member stays failed until its whole state has arrived.
        let is_returning = |link: &Link| !link.has_synced() && !cx.health.is_late(link.id);
        let is_alone = cx.host.read(plasmid_core::Host::others_alive)? == 0
            && !member_links(cx).any(is_returning);
        let untried = match member.and_then(|id| cx.roster.with_id(&id)) {
            Some(failed) if is_alone => view.discovery.untried(failed),
            _ => Vec::new(),
        };
        let peers = if survivor.is_none() {
            let mut timely = member_links(cx).filter(|link| !cx.health.is_late(link.id));
            // The peer may need this node's confirmation too, which a round gives to both ends.
            let is_open = |link: &Link| {
                let has_compared = link.delivery().decided.ticket >= seen.goal().ticket;
                !has_compared || unreceived > 0 || view.receipts.is_asking(link.id)
            };
            if timely.any(is_open) { PeerOutlook::Parting } else { PeerOutlook::Gone }
        } else if !untried.is_empty() {
            PeerOutlook::Silent
        } else if is_confirmed || unanswered.is_empty() && !objections.is_empty() || is_alone {
            if missing_machines > 0 { PeerOutlook::AnsweredNearby } else { PeerOutlook::Answered }
        } else {
            PeerOutlook::Silent
        };

        let has_messages = cx.host.read(plasmid_core::Host::has_messages)?;
        let has_originals = unreceived > 0 || has_messages;
        let mut losses = Vec::new();
        if !is_confirmed && !objections.is_empty() {
            losses.push(objections.join("; "));
        } else if !is_saved {
            let silent = if is_last_holder { survivor.as_deref() } else { None };
            losses.extend(lost_writes(unreceived, silent, view, cx)?);
        }
        // A node that is alone has nobody to send to.
        if survivor.is_some() || !view.search.is_over() {
            losses.extend(lost_messages(view, cx)?);
        }

        // A backlog can have own keys, and the messages of others.
        let has_unconfirmed_backlog = confirmed == 0 && member_links(cx).any(Link::has_backlog);
        let is_departure_stuck = (cx.has_met_peer || cx.host.read(has_own_keys)?)
            && !member_links(cx).any(Link::is_pushing);
        let is_only_here = unreceived > 0
            || is_last_holder
            || missing_machines > 0
            || has_messages && !view.search.is_over();
        let stake = if !losses.is_empty() || has_unconfirmed_backlog && !is_saved {
            Stake::Loss
        } else if is_only_here || has_unconfirmed_backlog || is_departure_stuck {
            Stake::Copies
        } else {
            Stake::Nothing
        };
        Ok(Outlook {
            peers,
            stake,
            is_confirmed,
            is_last_holder,
            has_originals,
            losses,
            survivor,
            untried,
        })
    }

    /// Whether the peers must confirm again, because a later write has arrived that only this node
    /// holds.
    pub(super) const fn is_outdated(&self) -> bool {
        self.is_confirmed && self.is_last_holder
    }

    /// Whether to keep looking for the cluster. The peers so far may be new nodes that end soon.
    pub(super) fn needs_more_peers(&self, search: &Search) -> bool {
        !search.is_over() && (!search.is_joined() || self.has_originals)
    }

    /// Builds the final warnings and errors.
    pub(super) fn ending(
        &self,
        seen: &WaitSeen,
        view: ClosingView<'_>,
        cx: &Context,
    ) -> Result<Ending, Error> {
        let warn = |loss| format!("the node closes, but {loss}");
        let warnings = Vec::from_iter(self.losses.iter().map(warn));
        let has_missed_cluster =
            !cx.phase.is_settled() && view.discovery.pending_seed(cx).is_some();
        let may_live_on = self.survivor.is_some() || has_missed_cluster;
        // A member that is only cut off still has its own writes.
        let is_responsible = cx.host.query(|host, receipts| {
            host.unexpired_write_count() > 0 || host.has_messages() || receipts.is_sole_heir(host)
        })?;
        let is_loss = !warnings.is_empty() && may_live_on && is_responsible;
        let loss = is_loss.then(|| Error::Unconfirmed(warnings.join("; ")));
        let unconfirmed =
            if self.peers == PeerOutlook::Silent { Some(seen.timed_out()?) } else { None };
        Ok(Ending { warnings, loss, unconfirmed })
    }
}

/// Describes the shared writes that may be lost. `unreceived` counts this node's that no other one
/// is known to have. `silent` names a member that may lack those of which this node is the last
/// holder.
fn lost_writes(
    unreceived: u64,
    silent: Option<&str>,
    view: ClosingView<'_>,
    cx: &Context,
) -> Result<Option<String>, Error> {
    if unreceived > 0 {
        let what = match unreceived {
            1 => "a shared write".to_owned(),
            count => format!("{count} shared writes"),
        };
        let reason = view.status.explain();
        return Ok(Some(format!("no other node is known to have received {what}: {reason}")));
    }
    let Some(member) = silent else { return Ok(None) };
    let text = "no member that stays is known to have the latest shared writes";
    let has_writes = cx.host.read(plasmid_core::Host::has_unexpired_writes)?;
    Ok(has_writes.then(|| format!("{text}: {member} does not answer")))
}

fn lost_messages(view: ClosingView<'_>, cx: &Context) -> Result<Option<String>, Error> {
    if cx.host.query(|host, receipts| receipts.have_messages(host))? {
        return Ok(None);
    }
    let text = "no other node is known to have received its last messages";
    Ok(Some(format!("{text}: {}", view.status.explain())))
}

fn member_links<'a>(cx: &Context<'a>) -> impl Iterator<Item = &'a Link> {
    cx.links.iter().filter(|link| link.member().is_some())
}

fn has_own_keys(host: &plasmid_core::Host) -> bool {
    host.participant(host.id()).is_some_and(|own| !own.is_empty())
}

/// Returns the id of a member that has not left or stopped, and is not known to have exited.
fn remaining_member(discovery: &Discovery, cx: &Context) -> Result<Option<Vec<u8>>, Error> {
    let has_ended = |id: &[u8]| {
        cx.roster.with_id(id).is_some_and(|it| discovery.is_refused_by(it))
            && !cx.links.linked().contains(id)
    };
    cx.host.read(|host| {
        let member = host.view().participants().into_iter().find(|one| {
            let is_present =
                one.status() == Status::Present && one.member_state() != MemberState::Stopped;
            one.id() != host.id() && is_present && !has_ended(one.id())
        });
        member.map(|member| member.id().to_vec())
    })
}

/// Names a process that may still run. Without one, the cluster ends with this node.
fn survivor(
    member: Option<&[u8]>,
    discovery: &Discovery,
    cx: &Context,
) -> Result<Option<String>, Error> {
    let member = member.map(|id| format!("'{}'", id.escape_ascii())).or(newcomer(cx)?);
    Ok(member.or_else(|| Some(format!("port {} of this machine", discovery.silent_port()?))))
}

/// Names a peer that the state does not list yet, because only a part has arrived.
fn newcomer(cx: &Context) -> Result<Option<String>, Error> {
    for link in cx.links.iter() {
        if !link.has_synced()
            && let Some(id) = link.member()
            && cx.host.read(|host| host.view().participant(id).is_none())?
        {
            return Ok(Some(format!("'{}'", id.escape_ascii())));
        }
    }
    Ok(None)
}

//! A *transfer* runs rounds on the stream of one channel, until they have proved what it is for.
//!
//! A complete round has brought all that the peer had at its start. If this host sends too, it has
//! offered the peer all that it had. If the peer lacked nothing, it holds that state. Otherwise the
//! next round decides: the peer has refused what it lacks again, and holds the rest. Further rounds
//! follow while the peer has got only a part of each state of this host's map.
//!
//! A host that is not ready gets the peer's whole ledger with the first round. A host that is going
//! hands over its own in the same way.

use crate::channel::Channel;
use crate::error::Error;
use crate::gossiper::confirmation::{Claim, Confirmation};
use crate::gossiper::session::{MESSAGE_MS, Round, Session, Surroundings};
use crate::host::Host;
use crate::round::lack::{Lacks, is_own};
use crate::stream::endpoint::Endpoint;
use crate::stream::{Mode, Rounds};
use crate::wire::call::StartStage;
use crate::wire::push::Weight;
use crate::wire::short::ShortId;

/// Why this host opens a channel.
#[derive(Clone, Copy, Debug)]
pub(super) enum Goal {
    /// To get all that the peer has.
    Pull,
    /// To hand over all that this host has, and to get the peer's confirmation.
    Confirm(Claim),
}

/// What a transfer has shown. At the host that has opened it, this is its end.
pub(super) enum TransferOutcome {
    /// With so many `updates`, the host has got all that the peer had at this `stage`, and at the
    /// time at which the transfer has started.
    Synced {
        started_at: u64,
        stage: StartStage,
        updates: usize,
    },
    /// A sketch with so many `cells` was too small. A larger one costs less than listing all keys.
    Undecoded {
        peer: ShortId,
        cells: usize,
    },
    /// A pull has given way to news, in the middle of a large value. The host keeps its fragments.
    Yielded {
        peer: ShortId,
    },
    Confirmed(Confirmation),
    Unproven,
}

#[derive(Debug)]
enum Role {
    Initiator {
        goal: Goal,
        peer: ShortId,
        /// What the peer has lacked in the last round, if that was not enough.
        offered: Option<Lacks>,
    },
    Responder,
}

#[derive(Debug)]
pub(super) struct Transfer {
    end: Endpoint,
    role: Role,
    session: Session,
}

impl Transfer {
    /// The first sketch has at least so many `cells`.
    pub(super) fn open(host: &Host, peer: ShortId, goal: Goal, cells: usize) -> Self {
        let mode = if matches!(goal, Goal::Pull) { Mode::Pull } else { Mode::PushPull };
        let mut stream = host.create_stream(Rounds::Many, mode);
        stream.end.session.min_cells = cells;
        stream.gossip();
        let role = Role::Initiator { goal, peer, offered: None };
        Transfer { end: stream.end, role, session: Session::default() }
    }

    pub(super) fn accept(host: &Host) -> Self {
        let end = host.exchange(Rounds::Many).end;
        Transfer { end, role: Role::Responder, session: Session::default() }
    }

    /// `None` if the peer has opened the channel.
    pub(super) const fn goal(&self) -> Option<Goal> {
        if let Role::Initiator { goal, .. } = self.role { Some(goal) } else { None }
    }

    pub(super) fn peer(&self) -> Option<ShortId> {
        match self.role {
            Role::Initiator { peer, .. } => Some(peer),
            Role::Responder => self.session.peer().map(|peer| peer.short),
        }
    }

    /// Whether this host gets updates.
    pub(super) fn is_receiving(&self) -> bool {
        self.goal().is_some() || self.session.peer().is_some_and(|peer| !peer.is_pulling)
    }

    /// The peer, if this is a confirmation that brings all its updates too. It replaces a pull.
    pub(super) fn brings_all_of(&self) -> Option<ShortId> {
        let is_pull = matches!(self.goal(), Some(Goal::Pull));
        if self.is_receiving() && !is_pull { self.peer() } else { None }
    }

    /// Whether a round is under way.
    pub(super) fn is_in_round(&self) -> bool {
        self.end.is_initiator() || self.end.is_in_round()
    }

    pub(super) const fn has_refused(&self) -> bool {
        self.session.has_refused()
    }

    /// The most bytes that the peer has of an incomplete large value.
    pub(super) const fn peer_partial_len(&self) -> u64 {
        self.session.peer_partial_len()
    }

    /// Handles the next bytes of the channel. Returns an outcome if they have led to one.
    pub(super) fn receive(
        &mut self,
        around: &mut Surroundings<'_>,
        channel: &Channel,
        mut bytes: &[u8],
    ) -> Result<Option<TransferOutcome>, Error> {
        let rounds = self.end.completed_rounds();
        let busy_ms = channel.busy_ms();
        while let Some((message, terms)) = self.end.next_message(&mut bytes)? {
            self.end.on_answer(self.session.respond(around, &message, terms, busy_ms)?)?;
        }
        if let Some((peer, cells)) = self.peer().zip(self.session.undecoded_cells()) {
            return Ok(Some(TransferOutcome::Undecoded { peer, cells }));
        }
        let age_ms = around.now - channel.started_at();
        let may_yield = self.session.take_break() && age_ms >= MESSAGE_MS;
        if self.end.completed_rounds() == rounds {
            if may_yield
                && around.has_waiting_news
                && let Role::Initiator { goal: Goal::Pull, peer, .. } = self.role
            {
                return Ok(Some(TransferOutcome::Yielded { peer }));
            }
            return Ok(None);
        }
        let mut round = self.session.take_round();
        if !round.has_missed
            && let Some(page) = round.ledger.take()
        {
            around.host.take_ledger(page);
        }
        Ok(self.judge(around.host, round, channel.started_at()))
    }

    /// Passes the next message to the channel, once that has sent the last one.
    pub(super) fn feed(&mut self, around: &mut Surroundings<'_>, channel: &mut Channel) {
        if !channel.is_open() || channel.unsent_len() > 0 {
            return;
        }
        if let Some(terms) = self.end.due_round() {
            self.end.start_round(&self.session.syn(around, terms));
        }
        channel.write(&self.end.transmit(usize::MAX), around.now);
    }

    /// Decides what a complete round has proved. Returns `None` if the transfer goes on.
    fn judge(&mut self, host: &Host, round: Round, started_at: u64) -> Option<TransferOutcome> {
        let peer = self.session.peer()?;
        let synced =
            TransferOutcome::Synced { started_at, stage: peer.stage, updates: round.updates };
        let Role::Initiator { goal, offered, .. } = &mut self.role else {
            // A peer that asks for a confirmation has offered all that it had.
            let has_all = !peer.is_pulling && !round.has_missed && !round.may_lack_spans;
            return has_all.then_some(synced);
        };
        let claim = match *goal {
            Goal::Pull if round.has_missed => return Some(TransferOutcome::Unproven),
            Goal::Pull => return Some(synced),
            Goal::Confirm(claim) => claim,
        };
        if !peer.stays || !host.is_accepted_in(claim.generation) {
            return Some(TransferOutcome::Unproven);
        }
        let proof = match offered.take() {
            // The peer takes the ledger of a host that is going only after the first round.
            None if round.lacks.listed().is_empty() && !claim.is_farewell() => Proof::Holds,
            None => Proof::NeedsRound,
            Some(offered) => Proof::of_two_rounds(host, &peer.id, claim, offered, &round.lacks),
        };
        let refuses = match proof {
            Proof::Holds => None,
            Proof::Refuses(subject) => Some(subject),
            Proof::Nothing => return Some(TransferOutcome::Unproven),
            Proof::NeedsRound => {
                *offered = Some(round.lacks);
                self.end.request_round(Weight::Full);
                return None;
            }
        };
        let id = peer.id.clone();
        let ticket = claim.ticket;
        Some(TransferOutcome::Confirmed(Confirmation {
            id,
            generation: peer.generation,
            ticket,
            refuses,
        }))
    }
}

/// What the rounds so far show about a claim.
enum Proof {
    Holds,
    Refuses(ShortId),
    NeedsRound,
    /// A further round would probably show no more.
    Nothing,
}

impl Proof {
    fn of_two_rounds(
        host: &Host,
        peer: &[u8],
        claim: Claim,
        mut offered: Lacks,
        next: &Lacks,
    ) -> Proof {
        if next.has_dead_value() {
            // No message of this round may be left to carry the objection.
            return Proof::Nothing;
        }
        let view = host.view();
        let acked = host.acked_version(peer).unwrap_or(0);
        if acked >= claim.version {
            // The peer may never reach the latest version of a busy writer, and need not.
            offered.remove_own_map(view);
        }
        match offered.refused(next).into_iter().find(|it| is_own(view, *it)) {
            Some(subject) if next.has_peer_skipped => Proof::Refuses(subject),
            // The peer has got a part of this host's map meanwhile, so another round can finish it.
            Some(_) if offered.has_own_map_advanced(next, view) => Proof::NeedsRound,
            // The peer can also lack a value again because it gets its fragments from another host.
            Some(_) => Proof::Nothing,
            None if !offered.leave_doubt(next, view, acked) => Proof::Holds,
            None if next.has_peer_skipped => Proof::Nothing,
            // The peer follows this host's map, and has yet to get a whole state of it.
            None => Proof::NeedsRound,
        }
    }
}

//! The addresses of the seeds, which of them lead to the cluster, and why the others do not. A
//! *seed* is a configured address that a node *calls* (connects to) to find its cluster. A seed
//! without a port names a machine, whose nodes listen in a range of *default ports*.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::node::engine::context::{Command, Context};
use crate::node::engine::discovery::history::{History, Outcome};
use crate::node::engine::links::link::CloseReason;
use crate::node::engine::membership::roster::{Roster, RosterEntry};
use crate::node::engine::times::{EAGER_RETRY, SLOW_RETRY};
use crate::node::seeds::{ANY_PORT, FIRST_PORT, first_address, ports};

#[derive(Debug, Default)]
pub(super) struct Seeds {
    /// The resolved seeds. One with [`ANY_PORT`] names a machine.
    given: Vec<SocketAddr>,
    /// The addresses of live members that are in `given`, or on a machine in `given`.
    known: BTreeSet<SocketAddr>,
    /// For each seed, the address that leads to the cluster, or else its first one.
    best: Vec<SocketAddr>,
    /// The further [ports to call](guess_ports) on the machines that lead nowhere so far.
    guesses: Vec<SocketAddr>,
    /// The message about each failing seed, by its name, its file or its first address.
    problems: BTreeMap<String, String>,
}

impl Seeds {
    pub(super) fn set(&mut self, mut given: Vec<SocketAddr>, roster: &Roster, history: &History) {
        // Guess no ports for a loopback seed, because the node scans all local ports anyway.
        let local = given.iter_mut().filter(|seed| seed.ip().to_canonical().is_loopback());
        local.for_each(|seed| *seed = first_address(*seed));
        self.given = given;
        self.follow(roster, history);
    }

    /// Updates which seeds belong to live members, and then which addresses to call.
    pub(super) fn follow(&mut self, roster: &Roster, history: &History) {
        let published = roster.up().flat_map(|member| &member.addresses).copied();
        self.known = published.filter(|at| self.contains(*at)).collect();
        self.update(history);
    }

    /// Chooses the addresses to call, from the results of the calls so far.
    pub(super) fn update(&mut self, history: &History) {
        let mut best = Vec::new();
        let mut guesses = Vec::new();
        for &seed in &self.given {
            let lead = if seed.port() == ANY_PORT { self.lead(seed, history) } else { Some(seed) };
            best.push(lead.unwrap_or(first_address(seed)));
            if lead.is_none() {
                guesses.extend(guess_ports(seed, |at| history.outcome(at)));
            } else if seed.port() == ANY_PORT {
                self.problems.remove(&first_address(seed).to_string());
            }
        }
        self.best = best;
        self.guesses = guesses;
    }

    /// Returns the lowest default port of a machine that has this node, or one of its cluster. If a
    /// port is silent there, a firewall may admit only the first, so only a port that has answered
    /// counts.
    fn lead(&self, machine: SocketAddr, history: &History) -> Option<SocketAddr> {
        let tried = history.outcomes(default_ports(machine));
        let is_filtered =
            tried.clone().any(|(_, outcome)| outcome == Outcome::Silent { is_accepted: false });
        let answered = tried.map(|(at, _)| at).find(|at| history.leads(*at));
        if is_filtered {
            return answered;
        }
        let published = self.known.range(default_ports(machine)).next().copied();
        answered.into_iter().chain(published).min()
    }

    /// The best address of each seed.
    pub(super) fn addresses(&self) -> impl Iterator<Item = SocketAddr> + Clone {
        self.best.iter().copied()
    }

    /// Returns the machine among the seeds that has `address` as a default port.
    pub(super) fn machine_of(&self, address: SocketAddr) -> Option<SocketAddr> {
        let has =
            |seed: &SocketAddr| seed.port() == ANY_PORT && default_ports(*seed).contains(&address);
        self.given.iter().copied().find(has)
    }

    /// Whether a seed names this address, or its machine.
    pub(super) fn contains(&self, address: SocketAddr) -> bool {
        self.given.contains(&address) || self.machine_of(address).is_some()
    }

    /// Whether this node, at `own`, is a seed or will take over the lower default port of one.
    pub(super) fn can_become(&self, own: SocketAddr) -> bool {
        let is_lower = |seed: &SocketAddr| {
            let is_here = seed.ip() == own.ip() || seed.ip().to_canonical().is_loopback();
            is_here && (FIRST_PORT..own.port()).contains(&seed.port())
        };
        self.contains(own) || ports().contains(&own.port()) && self.given.iter().any(is_lower)
    }

    /// Whether a live member publishes this address.
    pub(super) fn is_known(&self, address: SocketAddr) -> bool {
        self.known.contains(&address)
    }

    /// The guesses whose first call has no result yet.
    fn untried<'a>(&'a self, history: &'a History) -> impl Iterator<Item = SocketAddr> + 'a {
        self.guesses.iter().copied().filter(|at| history.outcome(*at).is_none())
    }

    pub(super) const fn problems(&self) -> &BTreeMap<String, String> {
        &self.problems
    }

    /// Records the `problem` of a lookup, and forgets those of all but the current `names`.
    pub(super) fn on_looked_up(
        &mut self,
        name: String,
        problem: Option<String>,
        names: impl Iterator<Item = String>,
    ) {
        let names = BTreeSet::from_iter(names.chain(self.addresses().map(|it| it.to_string())));
        self.problems.retain(|it, _| *it != name && names.contains(it));
        if let Some(text) = problem {
            self.problems.insert(name, text);
        }
    }

    pub(super) fn on_answered(&mut self, address: SocketAddr, history: &History) {
        self.problems.remove(&address.to_string());
        self.update(history);
    }

    /// Records why a call has failed. The problem is logged once no other port is left to try.
    pub(super) fn on_failed(
        &mut self,
        address: SocketAddr,
        text: &str,
        history: &History,
        cx: &mut Context,
    ) {
        // Nodes often share one list of seeds, so a node can be its own seed.
        let is_own = cx.card.is_some_and(|card| card.addresses.contains(&address));
        if !is_own && self.given.iter().any(|it| first_address(*it) == address) {
            self.problems.insert(address.to_string(), format!("{address} {text}"));
        }
        let machine = self.machine_of(address);
        if machine.is_some() {
            self.update(history);
        }
        let seed = machine.map_or(address, first_address);
        if self.untried(history).all(|at| at.ip() != seed.ip())
            && let Some(problem) = self.problems.get(&seed.to_string())
        {
            cx.ask(Command::Log(problem.clone().into()));
        }
    }

    /// Whether no seed is among the live members.
    pub(super) fn are_lost(&self, history: &History) -> bool {
        !self
            .addresses()
            .any(|at| self.is_known(at) || history.outcome(at) == Some(Outcome::Answered))
    }

    /// The seeds that have not led to any node so far.
    fn open<'a>(&'a self, history: &'a History) -> impl Iterator<Item = SocketAddr> + 'a {
        self.addresses().filter(|at| !self.is_known(*at) && !history.leads(*at))
    }

    /// Returns the `open` seeds, each with the time of its next call. Without `retries`, omits the
    /// guesses, and the failed seeds whose machines have no members.
    pub(super) fn to_call<'a>(
        &'a self,
        history: &'a History,
        retries: bool,
    ) -> impl Iterator<Item = (SocketAddr, Duration)> + 'a {
        let has_members = |at| {
            self.machine_of(at)
                .is_some_and(|it| self.known.range(default_ports(it)).next().is_some())
        };
        let seeds = self
            .open(history)
            .filter(move |at| retries || history.failures(*at) == 0 || has_members(*at));
        let guesses = if retries { &self.guesses[..] } else { &[] };
        let guesses = guesses.iter().map(|&at| match history.outcome(at) {
            // Retry slowly: the port may be one of many that another cluster has, and will keep.
            Some(Outcome::Rejected) => (at, history.tried_at(at) + SLOW_RETRY),
            _ => (at, history.due_at(at, EAGER_RETRY)),
        });
        seeds.map(|at| (at, history.due_at(at, EAGER_RETRY))).chain(guesses)
    }

    /// Returns a seed behind which there may be a node that this one does not know. A seed that
    /// refuses connections may be restarting, so it counts unless this node `may_skip` such seeds,
    /// or another seed leads to some node.
    pub(super) fn pending(&self, history: &History, may_skip: bool) -> Option<SocketAddr> {
        let may_skip = may_skip || self.open(history).count() < self.best.len();
        let is_skipped = |at| may_skip && history.outcome(at) == Some(Outcome::Refused);
        let seed = self.open(history).find(|at| !is_skipped(*at));
        seed.or_else(|| self.untried(history).next())
    }

    /// Whether there are seeds, and each has closed the last connection without an answer.
    pub(super) fn do_all_reject(&self, history: &History) -> bool {
        !self.best.is_empty()
            && self.addresses().all(|at| history.outcome(at) == Some(Outcome::Rejected))
            && self.untried(history).next().is_none()
    }

    /// Whether a seed leads to the process with this id, which may be a `member`.
    pub(super) fn lead_to(
        &self,
        id: &[u8],
        member: Option<&RosterEntry>,
        history: &History,
    ) -> bool {
        let addresses = member.map_or(&[][..], |member| &member.addresses);
        self.addresses().any(|at| history.member(at) == Some(id) || addresses.contains(&at))
    }
}

pub(super) fn explain_call(error: &io::Error) -> String {
    match error.kind() {
        ErrorKind::ConnectionRefused => {
            "refuses connections: check that a node listens there".into()
        }
        ErrorKind::TimedOut => "cannot be reached: check that no firewall blocks the port".into(),
        _ => format!("cannot be reached: {error}"),
    }
}

/// Says why a seed's connection has ended without a round. `is_machine` is set if the seed has no
/// port.
pub(super) fn explain_close(reason: CloseReason, is_machine: bool) -> String {
    let text = match reason {
        CloseReason::TimedOut => "does not answer: check that a node runs there",
        CloseReason::Refused(plasmid_core::Error::Malformed(_)) => {
            "does not answer like a node: check the port"
        }
        CloseReason::Refused(error) => return format!("has answered, but {error}"),
        _ if is_machine => {
            "has closed the connection, and no other port there leads to this cluster. If that \
             node should be a member, give both the same cluster name and the same secrets, but \
             different ids. Without a secret, also run them as one user. Otherwise start a node of \
             this cluster there"
        }
        _ => {
            "has closed the connection: give both nodes the same cluster name and the same \
             secrets, but different ids. Without a secret, also run them as one user"
        }
    };
    text.to_owned()
}

/// The offsets of the guessed ports from the first. A server's reload starts n new workers before
/// it ends the n old ones, so the new workers have the offsets n to 2n - 1. For n from 2 to 143,
/// the list has an offset in that range even if the lowest worker is gone.
const GUESSES: [u16; 11] = [1, 2, 3, 5, 8, 13, 21, 34, 55, 89, 144];

/// All default ports of a machine.
fn default_ports(machine: SocketAddr) -> RangeInclusive<SocketAddr> {
    with_port(machine, FIRST_PORT)..=with_port(machine, ports().end - 1)
}

const fn with_port(mut machine: SocketAddr, port: u16) -> SocketAddr {
    machine.set_port(port);
    machine
}

/// Returns the further ports to call on a machine that a seed names without a port, given the
/// `outcome` of the last call of each.
///
/// Some node of a cluster listens on the lowest default port that no other program has. So a caller
/// goes on only past the ports that others have, or that are frozen. That misses a cluster that
/// has just lost its lowest node. So it also tries the [`GUESSES`], once.
fn guess_ports(
    machine: SocketAddr,
    outcome: impl Fn(SocketAddr) -> Option<Outcome>,
) -> Vec<SocketAddr> {
    let outcome = |port| outcome(with_port(machine, port));
    let is_taken = |port| {
        matches!(outcome(port), Some(Outcome::Rejected | Outcome::Silent { is_accepted: true }))
    };
    if !is_taken(FIRST_PORT) && outcome(FIRST_PORT) != Some(Outcome::Refused) {
        return Vec::new();
    }
    let is_guess = |port: &u16| {
        let is_untried = GUESSES.contains(&(port - FIRST_PORT)) && outcome(*port).is_none();
        is_untried || is_taken(*port) || is_taken(port - 1)
    };
    ports().skip(1).filter(is_guess).map(|port| with_port(machine, port)).collect()
}

//! The status that a node's background thread publishes, and that the program's threads read.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

/// The time for which an *incident*, a refused connection or update, counts as a current problem. A
/// misconfigured node retries its seeds more often than this, so its problem stays listed.
const INCIDENT_LIFETIME: Duration = Duration::from_secs(120);

const NOBODY: &str = "no other node was found: start another one with the same cluster name and \
                      secrets, or add the address of one as a seed";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    pub(crate) progress: Progress,
    pub(crate) problems: ProblemTexts,
    /// The addresses that the node advertises to other members.
    pub(crate) addresses: Vec<SocketAddr>,
    /// Whether the node sends its changes to the other nodes of its machine through shared memory.
    pub(crate) has_ring: bool,
    /// The users that have answered this node's calls, and that it does not trust.
    pub(crate) other_users: BTreeSet<u32>,
    /// Whether a port of this machine has not answered, as that of a frozen node.
    pub(crate) has_silent_port: bool,
}

/// How far a node has come in finding its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Whether the node has completed a round with any member.
    pub(crate) has_met_peer: bool,
    /// Whether the node has met a peer that counts as its cluster. While a seed has yet to answer,
    /// another starting node of this machine does not count.
    pub(crate) is_joined: bool,
    /// Whether the node has ended its search for the cluster.
    pub(crate) is_settled: bool,
    /// Whether the node has started with shared keys, has received some, or has the state of a
    /// settled node.
    pub(crate) has_state: bool,
    /// Whether the node still searches, and expects to receive the state of a peer.
    pub(crate) is_loading: bool,
    /// Whether every seed has closed the connection without an answer.
    pub(crate) is_rejected: bool,
    /// The number of seeds added by `Node::join` that this progress takes into account.
    pub(crate) joined: usize,
    /// What the search is waiting for.
    pub(crate) waits_for: String,
}

/// The messages about what is wrong now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ProblemTexts {
    /// The message for each failing seed.
    pub(crate) seeds: BTreeMap<String, String>,
    /// For each kind of incident, the node's uptime at the last one, and its message. Keeping only
    /// the last one means that senders with many addresses cannot fill the memory.
    pub(crate) incidents: BTreeMap<String, (Duration, String)>,
    pub(crate) data_dir: Vec<String>,
    /// The message about failed members whose connections open, and then carry nothing.
    pub(crate) stalled: Option<String>,
    /// The message about a link that has long been too slow for the changes of a member.
    pub(crate) slow_link: Option<String>,
    /// The message about the live nodes of this machine, if they name different zones.
    pub(crate) zones: Option<String>,
    /// The message about the nodes of this machine that share no memory with this node.
    pub(crate) ring: Option<String>,
    /// The message about the local nodes that have refused this node, while it is alone.
    pub(crate) neighbours: Option<String>,
}

impl ProblemTexts {
    pub(crate) fn expire(&mut self, now: Duration) {
        self.incidents.retain(|_, (at, _)| now < *at + INCIDENT_LIFETIME);
    }

    pub(crate) fn list(&self) -> Vec<String> {
        let certain = self.certain();
        // Other local nodes often belong to other clusters, so list their refusals only if there is
        // no other problem.
        if certain.is_empty() { self.neighbours.iter().cloned().collect() } else { certain }
    }

    fn certain(&self) -> Vec<String> {
        let incidents = self.incidents.values().map(|(_, text)| text);
        let all = self.seeds.values().chain(incidents).chain(&self.data_dir);
        let lasting = [&self.stalled, &self.slow_link, &self.zones, &self.ring];
        all.chain(lasting.into_iter().flatten()).cloned().collect()
    }
}

impl Status {
    /// Says why the node has not found its cluster.
    pub(crate) fn explain(&self) -> String {
        let problems = self.problems.certain();
        let waits_for = &self.progress.waits_for;
        let is_alone = !self.progress.has_met_peer;
        let neighbours = self.problems.neighbours.iter();
        let nobody = neighbours.fold(NOBODY.to_owned(), |all, more| all + "; " + more);
        match &waits_for[..] {
            _ if is_alone && !problems.is_empty() => problems.join("; "),
            "" if is_alone => nobody,
            "" => "the other nodes have ended, or do not answer".to_owned(),
            _ if is_alone => format!("{nobody}; {waits_for}"),
            _ => [std::slice::from_ref(waits_for), &problems[..]].concat().join("; "),
        }
    }
}

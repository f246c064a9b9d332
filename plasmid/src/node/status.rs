//! The one status that the engine publishes, and that the program's threads read.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

/// The time for which an incident counts as a current problem. A misconfigured node retries its
/// seeds more often than this, so its problem stays listed.
const INCIDENT_LIFETIME: Duration = Duration::from_secs(120);

const NOBODY: &str = "no other node was found: start another one with the same cluster name and \
                      secrets, or add the address of one as a seed";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    pub(crate) progress: Progress,
    pub(crate) problems: Problems,
    /// The addresses on the node's card.
    pub(crate) addresses: Vec<SocketAddr>,
    /// Whether the node pushes through shared memory.
    pub(crate) has_ring: bool,
}

/// How far a node has come in finding its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Whether the node has completed a round with any member.
    pub(crate) has_met_peer: bool,
    /// Whether that counts as joining. A starting node of this machine does not, while a seed has
    /// yet to answer.
    pub(crate) is_joined: bool,
    /// Whether the node has ended its search.
    pub(crate) is_settled: bool,
    /// Whether the node has started with shared keys, has received some, or has the state of a
    /// settled node.
    pub(crate) has_state: bool,
    /// Whether the node still searches, and a state is on its way to it.
    pub(crate) is_loading: bool,
    /// Whether every seed has closed the connection without an answer.
    pub(crate) is_rejected: bool,
    /// The number of seeds from `join` that this result takes into account.
    pub(crate) joined: usize,
    /// What the search is waiting for.
    pub(crate) waits_for: String,
}

/// The messages about what is wrong now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Problems {
    /// The message for each failing seed.
    pub(crate) seeds: BTreeMap<String, String>,
    /// For each subject, the uptime and the message of the last refused connection or update. So
    /// strangers with many addresses fill no memory.
    pub(crate) incidents: BTreeMap<String, (Duration, String)>,
    pub(crate) data_dir: Vec<String>,
    /// The message about failed members whose connections open, and then carry nothing.
    pub(crate) stalled: Option<String>,
    /// The message about the live nodes of this machine, if they name different zones.
    pub(crate) zones: Option<String>,
    /// The message about the siblings that are not in this node's ring.
    pub(crate) ring: Option<String>,
    /// The message about the local nodes that have refused this node, while it is alone.
    pub(crate) neighbours: Option<String>,
}

impl Problems {
    pub(crate) fn expire(&mut self, now: Duration) {
        self.incidents.retain(|_, (at, _)| now < *at + INCIDENT_LIFETIME);
    }

    pub(crate) fn list(&self) -> Vec<String> {
        let certain = self.certain();
        // Neighbours often belong to other clusters, so any other problem is a better explanation.
        if certain.is_empty() { self.neighbours.iter().cloned().collect() } else { certain }
    }

    fn certain(&self) -> Vec<String> {
        let incidents = self.incidents.values().map(|(_, text)| text);
        let all = self.seeds.values().chain(incidents).chain(&self.data_dir);
        all.chain(&self.stalled).chain(&self.zones).chain(&self.ring).cloned().collect()
    }
}

impl Status {
    /// Says why the node has not found its cluster.
    pub(crate) fn explain(&self) -> String {
        let (problems, waits_for) = (self.problems.certain(), &self.progress.waits_for);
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

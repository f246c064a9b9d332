//! Knows which simulated nodes are healthy and reach each other, and finds the false reports.

use std::time::Duration;

use crate::node::simulation::network::Network;
use crate::node::simulation::tcp::Cluster;

/// A verdict can still come for this long after its fault has ended. The connections that the fault
/// has broken must time out first.
const AFTERMATH: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Health {
    Unborn,
    Healthy,
    Sick,
}

/// The faults at one moment.
pub(super) struct Truth {
    since: Duration,
    network: Network,
    /// The health, the machine, and whether it listens, for each node.
    nodes: Vec<(Health, usize, bool)>,
}

impl Truth {
    /// `sick` are the running nodes that have a fault of their own.
    pub(super) fn of(cluster: &Cluster, born: usize, sick: &[usize]) -> Self {
        let nodes = cluster.nodes.iter().enumerate().map(|(at, node)| {
            let health = match &node.process {
                _ if at >= born => Health::Unborn,
                Some(_) if !sick.contains(&at) => Health::Healthy,
                _ => Health::Sick,
            };
            (health, node.machine, node.port.is_some())
        });
        Truth { since: cluster.now, network: cluster.network.clone(), nodes: nodes.collect() }
    }

    fn can_call(&self, from: usize, to: usize) -> bool {
        let (_, source, _) = self.nodes[from];
        let (health, target, listens) = self.nodes[to];
        let [a, b] = [source, target].map(|machine| &self.network.machines[machine]);
        let is_clean = a.loss.max(b.loss) == 0 && !a.drops_large && !b.drops_large;
        let has_path =
            self.network.can_reach(source, target) && self.network.can_reach(target, source);
        health != Health::Sick
            && listens
            && (source == target || is_clean && has_path && !b.is_behind_nat)
    }

    fn is_callable(&self, at: usize) -> bool {
        self.nodes[at].2 && !self.network.machines[self.nodes[at].1].is_behind_nat
    }

    /// Whether two nodes are healthy and reach each other. Those that nobody can call do so through
    /// a node that both can call.
    pub(super) fn connects(&self, a: usize, b: usize) -> bool {
        let is_between = |at: usize| {
            self.nodes[at].0 == Health::Healthy && self.can_call(a, at) && self.can_call(b, at)
        };
        let has_third = || {
            !self.is_callable(a) && !self.is_callable(b) && (0..self.nodes.len()).any(is_between)
        };
        [a, b].iter().all(|at| self.nodes[*at].0 != Health::Sick)
            && (self.can_call(a, b) || self.can_call(b, a) || has_third())
    }
}

/// Describes the first recorded report about a member that its observer has reached all along.
pub(super) fn false_report(cluster: &Cluster, history: &[Truth]) -> Option<String> {
    cluster.record.accusations.iter().find_map(|(time, at, id)| {
        let member = cluster.nodes.iter().position(|node| node.id == *id)?;
        let end = history.partition_point(|truth| truth.since <= *time);
        let start = history.partition_point(|truth| truth.since + AFTERMATH <= *time);
        let mut recent = history[start.saturating_sub(1)..end].iter();
        let is_false = recent.all(|truth| truth.connects(*at, member));
        is_false.then(|| format!("node {at} has reported the healthy {member} at {time:?}"))
    })
}

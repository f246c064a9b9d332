//! The calls with which tests set up a cluster, write to it, and look at it.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use plasmid_core::{MemberState, Status, View};

use crate::node::simulation::cluster::{Record, Task};
use crate::node::simulation::tcp::Cluster;
use crate::node::status::Progress;

pub(super) const MS: Duration = Duration::from_millis(1);
pub(super) const SECOND: Duration = Duration::from_secs(1);

/// The time in which a new cluster that can span machines becomes ready.
pub(super) const FOUNDING: Duration = Duration::from_secs(4);

/// Starts `count` nodes on as many machines, and runs them until they have converged and settled.
pub(super) fn converged_cluster(count: usize, seed: u64) -> Cluster {
    Cluster::new(count, 1, seed).settle()
}

/// Returns the number in an environment variable.
fn variable(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().expect("a whole number"))
}

/// The first random seed, which the variable `SEED` sets.
pub(super) fn first_seed() -> u64 {
    variable("SEED", 1)
}

/// Runs `test` with `count` random seeds. The variable `SEARCH` multiplies that number, and `RUNS`
/// replaces it.
pub(super) fn with_seeds<R>(count: u64, test: impl Fn(u64) -> R) {
    let runs = variable("RUNS", count * variable("SEARCH", 1));
    for seed in first_seed()..first_seed() + runs {
        let result = catch_unwind(AssertUnwindSafe(|| test(seed)));
        assert!(result.is_ok(), "to repeat the failure, run this test with RUNS=1 SEED={seed}");
    }
}

pub(super) fn has_converged(cluster: &Cluster) -> bool {
    cluster.problem().is_none()
}

impl Cluster {
    /// Runs the simulation until all nodes agree, which they must within `limit`.
    #[track_caller]
    pub(super) fn converge(&mut self, limit: Duration) {
        assert!(self.run_until(limit, has_converged), "{:?}", self.problem());
    }

    /// Runs a new cluster until it has converged and settled.
    pub(super) fn settle(mut self) -> Self {
        self.advance(FOUNDING);
        self.converge(10 * SECOND);
        self.advance(10 * SECOND);
        self
    }

    /// Starts `nodes` at once, and lets the cluster settle.
    pub(super) fn settle_with(mut self, nodes: impl IntoIterator<Item = usize>) -> Self {
        nodes.into_iter().for_each(|at| self.start(at));
        self.settle()
    }

    /// Likewise, but each node is older than the next one, and so has a better rank as a parent.
    pub(super) fn settle_in_order(mut self, nodes: impl IntoIterator<Item = usize>) -> Self {
        for at in nodes {
            self.start(at);
            self.advance(MS);
        }
        self.settle()
    }

    /// Runs the simulation for a random `count` of a `unit` of time.
    pub(super) fn advance_randomly(&mut self, count: Range<u64>, unit: Duration) {
        let time = unit * self.rng.u64(count) as u32;
        self.advance(time);
    }

    /// Creates machines whose nodes have no files, and do not start by themselves.
    pub(super) fn switched_off(machines: usize, per_machine: usize, seed: u64) -> Self {
        let mut cluster = Cluster::new(machines * per_machine, per_machine, seed);
        cluster.queue.clear();
        cluster.nodes.iter_mut().for_each(|node| node.disk = None);
        cluster
    }

    /// Lets DNS list these machines as the seeds.
    pub(super) fn seeded_by(mut self, machines: &[usize]) -> Self {
        self.network.records = Some(machines.into());
        self
    }

    /// Deals the machines out to `count` zones.
    pub(super) fn set_zones(&mut self, count: usize) {
        if count <= 1 {
            return;
        }
        for node in &mut self.nodes {
            self.network.machines[node.machine].zone = node.machine % count;
            node.place.zone = Some(format!("zone-{}", node.machine % count));
        }
    }

    /// Lets random ones of `writers` write own and shared keys for `seconds`, `rate` times a second
    /// in all.
    pub(super) fn schedule_writes(&mut self, writers: &[usize], rate: u32, seconds: u32) {
        for n in 0..rate * seconds {
            let at = writers[self.rng.usize(..writers.len())];
            let is_shared = self.rng.bool();
            self.schedule_task(SECOND * n / rate, at, Task::Write { is_shared });
        }
    }

    /// The nodes that have a process.
    pub(super) fn running(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|at| self.host(*at).is_some()).collect()
    }

    pub(super) fn running_on(&self, machine: usize) -> Vec<usize> {
        self.on_machine(machine).filter(|at| self.host(*at).is_some()).collect()
    }

    pub(super) fn random_running(&mut self) -> usize {
        self.rng.choice(self.running()).expect("a running node")
    }

    /// What `wait_ready` and `wait_joined` see on a running node.
    pub(super) fn progress(&self, at: usize) -> Progress {
        self.mailbox(at).status(|it| it.progress.clone())
    }

    /// Writes a shared key on a running node.
    pub(super) fn set_flag(&mut self, at: usize, key: &str) {
        self.write_flag(at, key, 8);
        self.perform_actions(at);
    }

    pub(super) fn has_flag(&self, at: usize, key: &str) -> bool {
        self.host(at).is_some_and(|host| host.shared().get(key).expect("a host").is_some())
    }

    /// Checks that a node has all the `live` flags, and none of the `dead` ones.
    pub(super) fn check_flags(&self, at: usize, live: &[String], dead: &[String]) {
        live.iter().for_each(|key| assert!(self.has_flag(at, key), "node {at} lacks {key}"));
        dead.iter().for_each(|key| assert!(!self.has_flag(at, key), "node {at} has {key} again"));
    }

    /// Describes a running node that still counts one of `dead` as alive or suspect.
    pub(super) fn ghost(&self, dead: &[usize]) -> Option<String> {
        let mut pairs =
            self.running().into_iter().flat_map(|at| dead.iter().map(move |id| (at, *id)));
        pairs.find_map(|(at, member)| match self.member_state(at, member)? {
            MemberState::Failed | MemberState::Stopped => None,
            state => Some(format!("node {at} sees {member} as {state:?}")),
        })
    }

    /// Clears the record, and lets every node's program follow the changes from now on.
    pub(super) fn follow(&mut self) {
        (0..self.nodes.len()).for_each(|at| self.read_changes(at));
        self.record = Record { is_following: true, ..Record::default() };
        (0..self.nodes.len()).for_each(|at| self.ring_bells(at));
    }

    /// Lets a node write one of its own keys now.
    pub(super) fn write(&mut self, at: usize) {
        self.schedule_task(Duration::ZERO, at, Task::Write { is_shared: false });
        self.advance(Duration::ZERO);
    }

    /// Returns the latency that the given percentage of the recorded deliveries did not exceed.
    pub(super) fn latency(&mut self, percent: usize) -> Duration {
        let latencies = &mut self.record.latencies;
        latencies.sort_unstable();
        latencies[(latencies.len() - 1) * percent / 100]
    }

    /// The number of rounds that the running nodes have started. Each is counted at both ends.
    pub(super) fn rounds(&self) -> u64 {
        let processes = self.nodes.iter().filter_map(|node| node.process.as_ref());
        processes.map(|process| process.mailbox.stats().rounds).sum::<u64>() / 2
    }

    /// The bytes that `nodes` have sent in all.
    pub(super) fn bytes_out(&self, nodes: &[usize]) -> u64 {
        nodes.iter().map(|at| self.mailbox(*at).stats().bytes_out).sum()
    }

    /// The id that a running node has now.
    pub(super) fn id_of(&self, at: usize) -> Vec<u8> {
        self.host(at).expect("a running node").read(|host| host.id().to_vec()).expect("a host")
    }

    /// Returns the state of `member` as seen by the node `at`.
    pub(super) fn member_state(&self, at: usize, member: usize) -> Option<MemberState> {
        let view = self.host(at)?.view().expect("an open host");
        view.participant(&self.nodes[member].id).map(|member| member.member_state())
    }

    /// Describes the first running node whose view of a member, or of the shared keys, is wrong or
    /// stale. Returns `None` if the cluster has converged.
    pub(super) fn problem(&self) -> Option<String> {
        let view = |at| self.host(at).map(|host| host.view().expect("an open host"));
        let views: Vec<Option<View>> = (0..self.nodes.len()).map(view).collect();
        let reached = |view: &View, id: &[u8]| {
            view.participant(id).map(|copy| (copy.generation(), copy.max_version()))
        };
        let newest = |own: &Option<View>| own.as_ref().and_then(|own| reached(own, own.id()));
        let newest: Vec<Option<(u64, u64)>> = views.iter().map(newest).collect();
        let look = |view: &View, member: usize| {
            let id = &self.nodes[member].id;
            let newest = newest[member];
            let copy = view.participant(id).filter(|copy| copy.status() == Status::Present);
            let state = copy.map(|copy| copy.member_state());
            let knows = copy.map(|copy| (copy.generation(), copy.max_version()));
            let is_right = match state {
                Some(MemberState::Alive) => knows == newest,
                Some(MemberState::Suspect) => false,
                Some(MemberState::Failed | MemberState::Stopped) | None => newest.is_none(),
            };
            (!is_right).then(|| format!("sees {member} as {state:?}, at {knows:?} of {newest:?}"))
        };
        let shared = views.iter().flatten().next()?.shared_entries();
        views.iter().enumerate().find_map(|(at, view)| {
            let view = view.as_ref()?;
            let problem = (0..views.len()).find_map(|member| look(view, member));
            if let Some(problem) = problem {
                return Some(format!("node {at} {problem}"));
            }
            let differs = view.shared_entries() != shared;
            differs.then(|| format!("node {at} has other shared keys"))
        })
    }
}

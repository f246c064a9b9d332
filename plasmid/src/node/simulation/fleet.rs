//! Random fleets with random faults, which check every rule about the states of members.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{MemberState, Secret};

use crate::node::simulation::checks::{SECOND, has_converged};
use crate::node::simulation::network::Cut;
use crate::node::simulation::tcp::Cluster;
use crate::node::simulation::truth::{Truth, false_report};
use crate::options::values::FAILURE_TIMEOUT;

/// The kinds of episodes.
const EPISODES: u8 = 15;

pub(super) struct Fleet {
    cluster: Cluster,
    /// The nodes with lower indices have been started.
    born: usize,
    /// The running nodes that have a fault of their own.
    sick: Vec<usize>,
    history: Vec<Truth>,
}

/// Draws a size from 2 to 300. Most are small, because those are quick and have the special cases.
pub(super) fn draw_size(seed: u64) -> usize {
    let mut rng = Rng::with_seed(seed);
    match rng.u16(..1000) {
        0..400 => rng.usize(2..=5),
        400..900 => rng.usize(6..=14),
        900..988 => rng.usize(15..=40),
        988..998 => rng.usize(55..=80),
        _ => rng.usize(100..=300),
    }
}

/// The further time that a node needs for `count` members that answer no call. It probes 192 at a
/// time, as "Member states" in `docs/lifecycle.md` says.
fn time_for_probes(count: usize) -> Duration {
    let further_batches = count.saturating_sub(1) / 192;
    Duration::from_millis(1_200) * further_batches as u32
}

impl Fleet {
    /// Starts `size` nodes. The first machine has the seeds, and no fault ends it for good.
    pub(super) fn new(size: usize, seed: u64) -> Self {
        let mut rng = Rng::with_seed(!seed);
        let per_machine = [1, 1, 2, 5][rng.usize(..4)].min(size / 2);
        let machines = (size + size / 4 + 4).div_ceil(per_machine);
        let mut cluster = Cluster::switched_off(machines, per_machine, seed);
        let servers = 1 + rng.usize(..3).min(size / per_machine - 1);
        cluster.network.records = Some((0..servers).collect());
        cluster.network.delay = Duration::from_micros([200, 200, 1_000, 20_000][rng.usize(..4)]);
        let [nat, deaf] = [0; 2].map(|_| [0, 0, 0, 30, 100][rng.usize(..5)]);
        let has_timeouts = rng.u8(..5) == 0;
        for machine in &mut cluster.network.machines[servers..] {
            machine.is_behind_nat = rng.u8(..100) < nat;
        }
        for node in &mut cluster.nodes {
            if node.machine >= servers && rng.u8(..100) < deaf {
                node.port = None;
            }
            node.max_inbound = node.max_inbound.max(2 * size);
            let seconds = [2, 5, 10, 30][rng.usize(..4)];
            node.failure_timeout = has_timeouts.then(|| Duration::from_secs(seconds));
        }
        let zones = [1, 1, 2, 3][rng.usize(..4)];
        let preferred = [0, 0, 20][rng.usize(..3)];
        cluster.set_zones(zones);
        cluster.nodes.iter_mut().for_each(|it| it.place.is_preferred = rng.u8(..100) < preferred);
        let sharing = [100, 100, 70, 0][rng.usize(..4)];
        cluster.nodes.iter_mut().for_each(|it| it.place.shares_memory = rng.u8(..100) < sharing);
        println!(
            "SEED={seed}: {size} nodes, {per_machine} on a machine, {zones} zones, \
             {servers} servers, {nat} % behind NAT, {deaf} % without a port, a delay of {:?}, \
             mixed timeouts: {has_timeouts}, {sharing} % with shared memory",
            cluster.network.delay
        );
        let mut fleet = Fleet { cluster, born: 0, sick: Vec::new(), history: Vec::new() };
        fleet.cluster.follow();
        fleet.grow(size);
        fleet.recover(10 * SECOND);
        fleet
    }

    /// Lets something happen, and checks the rules during it and after its end.
    pub(super) fn run_episode(&mut self) {
        let kind = self.cluster.rng.u8(..EPISODES);
        let time = Duration::from_millis(self.cluster.rng.u64(100..25_000));
        match kind {
            0 => self.kill(),
            1 => self.vanish(),
            2 => self.resize(),
            3 => self.freeze(time),
            4 | 5 => self.partition(kind == 5, time),
            6 | 7 => self.isolate(if kind == 6 { Cut::Drop } else { Cut::Reject }, time),
            8 => self.lose_packets(),
            9 => self.drop_large_packets(),
            10..=12 => self.break_connections(kind - 10),
            13 => self.change_secret(time),
            _ => self.overlap(),
        }
        self.cluster.network.heal();
        self.sick.clear();
        self.tell("all is well".into());
        self.recover(15 * SECOND);
    }

    /// Records a change of the faults. Only a failing test shows the text.
    fn tell(&mut self, text: String) {
        println!("{:?}: {text}", self.cluster.now);
        self.history.push(Truth::of(&self.cluster, self.born, &self.sick));
    }

    /// Lets time pass, in which no node may report a member that it reaches.
    fn pass(&mut self, time: Duration) {
        self.cluster.advance(time);
        assert_eq!(false_report(&self.cluster, &self.history), None);
    }

    /// Checks that all nodes agree again within `limit`, and that it stays so.
    fn recover(&mut self, limit: Duration) {
        let end = self.cluster.now + limit;
        while self.cluster.now < end && !has_converged(&self.cluster) {
            self.pass(SECOND / 2);
        }
        assert_eq!(self.cluster.problem(), None, "at {:?}", self.cluster.now);
        let time = Duration::from_millis(self.cluster.rng.u64(..8_000));
        self.pass(time);
        if time > 5 * SECOND {
            self.expect_pushes();
        }
    }

    /// Checks that writes reach all nodes sooner than rounds would bring them.
    fn expect_pushes(&mut self) {
        for _ in 0..3 {
            let writer = self.cluster.random_running();
            let key = format!("{:?}", self.cluster.now);
            self.cluster.set_flag(writer, &key);
            self.pass(12 * self.cluster.network.delay + SECOND / 50);
            for at in self.cluster.running() {
                assert!(self.cluster.has_flag(at, &key), "{at} lacks the push {key} of {writer}");
            }
        }
    }

    /// Picks running nodes outside of the first machine: often a few, and sometimes nearly all.
    fn pick_nodes(&mut self) -> Vec<usize> {
        let mut all = self.cluster.running();
        all.retain(|at| self.cluster.nodes[*at].machine > 0);
        self.cluster.rng.shuffle(&mut all);
        let most = if self.cluster.rng.u8(..3) == 0 { all.len() } else { 2 };
        all.truncate(self.cluster.rng.usize(1..=most.max(1)));
        all
    }

    fn pick_machines(&mut self) -> Vec<usize> {
        self.pick_nodes().iter().map(|at| self.cluster.nodes[*at].machine).collect()
    }

    fn pick_machine(&mut self) -> usize {
        self.cluster.random_running() / self.cluster.per_machine
    }

    fn timeout(&self, at: usize) -> Duration {
        self.cluster.nodes[at].failure_timeout.unwrap_or(FAILURE_TIMEOUT)
    }

    fn sees_alive(&self, at: usize, member: usize) -> bool {
        self.cluster.member_state(at, member) == Some(MemberState::Alive)
    }

    fn grow(&mut self, count: usize) {
        let new = self.born..self.cluster.nodes.len().min(self.born + count);
        self.born = new.end;
        for at in new.clone() {
            self.cluster.start(at);
        }
        self.tell(format!("{new:?} start"));
    }

    /// Checks that all healthy nodes know of the end of each member in time, and within 2 s of
    /// each other.
    fn expect_failed(&mut self, dead: &[usize], limit: impl Fn(&Fleet, usize) -> Duration) {
        let start = self.cluster.now;
        let known = self.cluster.record.accusations.len();
        let mut limits = Vec::from_iter(dead.iter().map(|at| (limit(self, *at), *at)));
        limits.sort_unstable();
        for (limit, member) in limits {
            self.pass((start + limit).saturating_sub(self.cluster.now));
            let mut healthy =
                self.cluster.running().into_iter().filter(|at| !self.sick.contains(at));
            let state = |at| self.cluster.member_state(at, member);
            let late = healthy.find(|at| state(*at).is_some_and(|it| it != MemberState::Failed));
            assert_eq!(late, None, "a node does not know of {member} after {limit:?}");
        }
        let spread = 2 * SECOND + time_for_probes(dead.len());
        let mut times = BTreeMap::new();
        for (time, _, id) in &self.cluster.record.accusations[known..] {
            let first = *times.entry(id).or_insert(*time);
            let name = id.escape_ascii();
            assert!(*time <= first + spread, "views of {name} differ: {first:?} to {time:?}");
        }
    }

    /// Checks that a new node knows the failed members when it is ready.
    fn expect_newcomer(&mut self, dead: &[usize]) {
        let at = self.born;
        if at < self.cluster.nodes.len() {
            self.grow(1);
            self.cluster.wait_ready(at, SECOND / 500);
            for member in dead {
                assert!(!self.sees_alive(at, *member), "the new {at} sees {member} as alive");
            }
        }
    }

    fn kill(&mut self) {
        let mut dead = self.pick_nodes();
        if self.born < self.cluster.nodes.len() && self.cluster.rng.bool() {
            dead = vec![self.born];
            self.grow(1);
            let age = Duration::from_millis(1 << self.cluster.rng.u8(..11));
            self.pass(age);
        }
        dead.iter().for_each(|at| self.cluster.exit(*at));
        self.tell(format!("{dead:?} are killed"));
        self.expect_failed(&dead, |fleet, at| {
            let node = &fleet.cluster.nodes[at];
            let is_hidden =
                node.port.is_none() || fleet.cluster.network.machines[node.machine].is_behind_nat;
            if is_hidden { 3 * SECOND + time_for_probes(dead.len()) } else { SECOND }
        });
        self.expect_newcomer(&dead);
    }

    fn vanish(&mut self) {
        let machines = self.pick_machines();
        let mut dead = self.cluster.running();
        dead.retain(|at| machines.contains(&self.cluster.nodes[*at].machine));
        dead.iter().for_each(|at| self.cluster.power_off(*at));
        self.tell(format!("{dead:?} vanish"));
        self.expect_failed(&dead, |fleet, at| fleet.timeout(at) + 5 * SECOND);
        self.expect_newcomer(&dead);
    }

    fn resize(&mut self) {
        let leaving = self.pick_nodes();
        let count = self.cluster.rng.usize(1..=8);
        if self.cluster.rng.bool() {
            self.grow(count);
        } else {
            leaving.iter().for_each(|at| self.cluster.stop(*at));
            self.tell(format!("{leaving:?} leave"));
        }
        self.pass(3 * SECOND);
    }

    fn freeze(&mut self, time: Duration) {
        let mut frozen = self.pick_nodes();
        frozen.iter().for_each(|at| self.cluster.pause(*at, time));
        self.sick.clone_from(&frozen);
        self.tell(format!("{frozen:?} freeze for {time:?}"));
        let end = self.cluster.now + time;
        let known = self.cluster.record.accusations.len();
        let patient = match frozen[..] {
            [at] if time + SECOND / 5 < self.timeout(at) => Some(self.cluster.nodes[at].id.clone()),
            _ => None,
        };
        frozen.retain(|at| self.timeout(*at) + 5 * SECOND <= time);
        self.expect_failed(&frozen, |fleet, at| fleet.timeout(at) + 5 * SECOND);
        self.pass(end - self.cluster.now);
        let mut reported = self.cluster.record.accusations[known..].iter().map(|(.., id)| id);
        assert!(!reported.any(|id| Some(id) == patient.as_ref()), "a failure before the timeout");
    }

    fn partition(&mut self, is_one_way: bool, time: Duration) {
        let side = self.pick_machines();
        let network = &mut self.cluster.network;
        network.cut_off(&side);
        let to = self.cluster.rng.usize(..2);
        network.is_blocked[to][1 - to] = !is_one_way;
        self.tell(format!("machines {side:?} are cut off, only towards side {to}: {is_one_way}"));
        self.pass(time);
    }

    /// Lets one machine reach only the first one.
    fn isolate(&mut self, cut: Cut, time: Duration) {
        let machine = self.pick_machine().max(1);
        for other in (1..self.cluster.network.machines.len()).filter(|other| *other != machine) {
            self.cluster.network.cuts.extend([((machine, other), cut), ((other, machine), cut)]);
        }
        self.tell(format!("machine {machine} reaches only the first: {cut:?}"));
        let known = self.cluster.record.accusations.len();
        self.expect_steady(machine, time);
        // Resets look like the end of a process, until the member answers.
        if cut == Cut::Drop {
            assert_eq!(self.cluster.record.accusations[known..], []);
        }
    }

    fn lose_packets(&mut self) {
        let machine = self.pick_machine();
        let loss = self.cluster.rng.u8(5..=40);
        self.cluster.network.machines[machine].loss = loss;
        self.tell(format!("machine {machine} loses {loss} %"));
        self.expect_steady(machine, 40 * SECOND);
    }

    /// Checks that each node reports those of a machine at most once, and gets their writes.
    fn expect_steady(&mut self, machine: usize, time: Duration) {
        let members = self.cluster.running_on(machine);
        let known = self.cluster.record.accusations.len();
        let key = format!("at {:?}", self.cluster.now);
        members.first().into_iter().for_each(|at| self.cluster.set_flag(*at, &key));
        self.pass(time);
        let mut seen = BTreeSet::new();
        for (time, at, id) in &self.cluster.record.accusations[known..] {
            let is_first = seen.insert((at, id));
            assert!(is_first || members.contains(at), "node {at} repeats a report at {time:?}");
        }
        if !members.is_empty() && time > 10 * SECOND {
            let lacks =
                self.cluster.running().into_iter().find(|at| !self.cluster.has_flag(*at, &key));
            assert_eq!(lacks, None, "a node lacks the write of machine {machine}");
        }
    }

    fn drop_large_packets(&mut self) {
        let machine = self.pick_machine().max(1);
        let deaf = self.cluster.running_on(machine);
        let key = format!("at {:?}", self.cluster.now);
        self.cluster.network.machines[machine].drops_large = true;
        self.tell(format!("machine {machine} gets no large packets"));
        self.cluster.write_flag(0, &key, 4_000);
        self.cluster.perform_actions(0);
        let longest = deaf.iter().map(|at| self.timeout(*at)).max().unwrap_or_default();
        self.pass(longest + 20 * SECOND);
        for _ in 0..20 {
            assert!(!deaf.iter().any(|at| self.sees_alive(0, *at)), "one of {deaf:?} is alive");
            self.pass(SECOND);
        }
        let names =
            |at: &usize| self.cluster.mailbox(*at).status(|it| it.problems.stalled.is_some());
        let naming = Vec::from_iter(self.cluster.running().into_iter().filter(names));
        assert!(deaf.iter().all(|at| naming.contains(at)), "only {naming:?} name the problem");
        assert!(deaf.is_empty() || naming.len() > deaf.len(), "no peer names the problem");
    }

    fn break_connections(&mut self, kind: u8) {
        let machine = self.pick_machine();
        match kind {
            0 => self.cluster.reset_connections(machine),
            1 => self.cluster.forget_connections(machine),
            _ => self.cluster.network.idle_limit = Duration::from_secs(self.cluster.rng.u64(5..40)),
        }
        let fate = ["reset", "forgotten", "forgotten when idle, like all"][usize::from(kind)];
        self.tell(format!("the connections of machine {machine} are {fate}"));
        self.pass(if kind == 2 { 45 * SECOND } else { 15 * SECOND });
    }

    /// Freezes some nodes, and meanwhile kills others and resets connections.
    fn overlap(&mut self) {
        let frozen = self.pick_nodes();
        let end = self.cluster.now + 20 * SECOND;
        frozen.iter().for_each(|at| self.cluster.pause(*at, 20 * SECOND));
        self.sick.clone_from(&frozen);
        self.tell(format!("{frozen:?} freeze for 20s"));
        for _ in 0..2 {
            let time = Duration::from_millis(self.cluster.rng.u64(..5_000));
            self.pass(time);
            if self.cluster.rng.bool() {
                let dead = self.pick_nodes();
                dead.iter().for_each(|at| self.cluster.exit(*at));
                self.tell(format!("{dead:?} are killed"));
            } else {
                let machine = self.pick_machine();
                self.cluster.reset_connections(machine);
                self.tell(format!("machine {machine} has its connections reset"));
            }
        }
        self.pass(end - self.cluster.now);
    }

    fn change_secret(&mut self, time: Duration) {
        let Some(&at) = self.pick_nodes().first() else { return };
        let secret = Secret::new([7; 32]).expect("a secret");
        self.cluster.host(at).expect("a running node").set_secrets(vec![secret]).expect("a host");
        self.sick = vec![at];
        self.tell(format!("{at} gets a wrong secret"));
        self.pass(time);
        self.cluster.exit(at);
        self.tell(format!("{at} is killed"));
        self.pass(self.timeout(at));
    }
}

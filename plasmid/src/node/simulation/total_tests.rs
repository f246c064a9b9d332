//! Tests of totals on nodes. Each add is another bit, so a total shows which adds it has.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::simulation::checks::{SECOND, has_converged, with_seeds};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;
use crate::totals::Totals;

const MS: Duration = Duration::from_millis(1);

/// A total with this TTL outlasts all faults of a test, whatever the errors of the clocks.
const TTL: Duration = Duration::from_secs(3_000);

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

fn totals(cluster: &mut Cluster, at: usize) -> Totals {
    cluster.set_clock(at);
    cluster.host(at).expect("a running node").totals("hits/")
}

fn add(cluster: &mut Cluster, at: usize, amount: i64) -> i64 {
    let total = totals(cluster, at).add("a", amount, TTL).expect("an open host");
    cluster.perform_actions(at);
    total
}

fn start_until_ready(cluster: &mut Cluster, at: usize) {
    cluster.start(at);
    while cluster.answer(at).is_none() {
        cluster.advance(MS / 10);
    }
}

/// One machine with four workers, each of which has added 20.
fn workers(seed: u64, has_dir: bool) -> Cluster {
    let mut cluster = Cluster::switched_off(1, 4, seed);
    for at in 0..4 {
        cluster.nodes[at].disk = None;
        cluster.nodes[at].dir = has_dir.then(FakeDisk::default);
        cluster.start(at);
    }
    let mut cluster = cluster.settle();
    assert_eq!([0, 1, 2, 3].map(|at| add(&mut cluster, at, 20)), [20, 40, 60, 80]);
    cluster
}

#[test]
fn the_first_add_of_a_replacement_sees_all_adds_and_continues_a_share() {
    with_seeds(1, |seed| {
        let mut cluster = workers(seed, false);
        for step in 0..40 {
            let at = cluster.rng.usize(..4);
            if cluster.rng.bool() {
                cluster.close_node(at);
            }
            start_until_ready(&mut cluster, at);
            assert_eq!(add(&mut cluster, at, 1), 81 + step);
            let pause = MS * cluster.rng.u32(..300);
            cluster.advance(pause);
        }
        let rooms = cluster.host(0).expect("a node").read(plasmid_core::Host::room_of_totals);
        assert_eq!(rooms.expect("an open host").map(|room| room.used), [1, 4]);
    });
}

#[test]
fn a_total_survives_a_restart_in_which_the_survivors_of_a_kill_close() {
    with_seeds(1, |seed| {
        let mut cluster = workers(seed, true);
        cluster.exit(3);
        cluster.advance([0, 1, 20, 500][seed as usize % 4] * MS);
        (0..3).for_each(|at| cluster.stop(at));
        cluster.advance(5 * SECOND);
        assert_eq!(cluster.running(), [0; 0]);
        (0..3).for_each(|at| cluster.start(at));
        let mut cluster = cluster.settle();
        assert_eq!(add(&mut cluster, 0, 1), 81);
    });
}

/// Each ready process reads, and adds now and then.
#[derive(Default)]
struct Counting {
    /// For each node, its process and the totals that this has last read.
    seen: BTreeMap<usize, (u64, [i64; NAMES.len()])>,
    added: [i64; NAMES.len()],
}

impl Counting {
    fn run(&mut self, cluster: &mut Cluster, time: Duration) {
        let end = cluster.now + time;
        while cluster.now < end {
            for at in cluster.running() {
                let process = cluster.nodes[at].process.as_ref();
                let is_awake = process.is_some_and(|it| it.paused_until <= cluster.now);
                if is_awake && cluster.answer(at).is_some() {
                    self.read(cluster, at);
                    self.add_sometimes(cluster, at);
                }
            }
            cluster.advance(300 * MS);
        }
    }

    fn add_sometimes(&mut self, cluster: &mut Cluster, at: usize) {
        let name = cluster.rng.usize(..NAMES.len());
        let bit = self.added[name] + 1;
        if cluster.rng.u8(..20) == 0 && bit < 1 << 62 {
            let is_added = totals(cluster, at).add(NAMES[name], bit, TTL).is_ok();
            self.added[name] += if is_added { bit } else { 0 };
            cluster.perform_actions(at);
        }
    }

    /// Checks that the node's totals have lost no add, and have none that nobody has made.
    fn read(&mut self, cluster: &mut Cluster, at: usize) -> [i64; NAMES.len()] {
        let process = cluster.nodes[at].process.as_ref().expect("a running node").number;
        let now = NAMES.map(|name| totals(cluster, at).get(name).expect("no overflow"));
        let before = self.seen.insert(at, (process, now)).filter(|it| it.0 == process);
        for (name, before) in before.unwrap_or_default().1.into_iter().enumerate() {
            assert_eq!(before & !now[name], 0, "a total falls at {at}");
            assert_eq!(now[name] & !self.added[name], 0, "{at} counts an add twice");
        }
        now
    }
}

#[test]
fn each_add_counts_once_and_each_total_has_one_end_under_all_faults() {
    with_seeds(3, |seed| {
        let mut cluster = Cluster::new(9, [1, 3][seed as usize % 2], seed).settle();
        let mut counting = Counting::default();
        for _ in 0..8 {
            cluster.inject_fault(4);
            let time = Duration::from_millis(cluster.rng.u64(..40_000));
            counting.run(&mut cluster, time);
            if cluster.rng.bool() {
                cluster.network.heal();
            }
        }
        cluster.network.heal();
        cluster.network.machines.iter_mut().for_each(|machine| machine.clock_error = 0);
        cluster.advance(12 * SECOND);
        assert!(cluster.run_until(100 * SECOND, has_converged), "{:?}", cluster.problem());
        cluster.advance(5 * SECOND);

        let running = cluster.running();
        let newcomer = running[running.len() - 1];
        let all = Vec::from_iter(running.iter().map(|at| counting.read(&mut cluster, *at)));
        assert!(all.iter().all(|it| *it == all[0]) && all[0] != [0; 4], "{all:?}");
        cluster.nodes[newcomer].disk = None;
        cluster.start(newcomer);
        assert!(cluster.run_until(100 * SECOND, has_converged), "{:?}", cluster.problem());
        assert_eq!(counting.read(&mut cluster, newcomer), all[0]);

        for name in NAMES {
            let ttls = Vec::from_iter(running.iter().map(|at| totals(&mut cluster, *at).ttl(name)));
            assert!(ttls.iter().all(|ttl| *ttl == ttls[0]), "{ttls:?}");
            let Ok(Some(ttl)) = ttls[0] else { continue };
            let (host, end) =
                (cluster.host(newcomer).expect("a node"), cluster.wall_clock(newcomer) + ttl);
            let mut later = restored(&host.snapshot().expect("an open host"), host);
            later.tick(end);
            assert_eq!(later.total(b"hits/", name.as_bytes()), Ok(0), "{name} ends in parts");
        }
    });
}

fn restored(snapshot: &[u8], like: &crate::host::Host) -> plasmid_core::Host {
    let config = like.read(|host| host.config().clone()).expect("an open host");
    let process = plasmid_core::Process { generation: 1, nonce: 1, seed: 1 };
    plasmid_core::Host::restore(snapshot, process, config).expect("a snapshot")
}

#[test]
fn workers_that_have_all_ended_lose_no_adds_that_only_a_cut_off_machine_has() {
    let mut cluster = Cluster::switched_off(3, 2, 1);
    cluster.network.records = Some(vec![0, 1, 2]);
    (0..6).for_each(|at| cluster.start(at));
    let mut cluster = cluster.settle();
    let add_and_wait = |cluster: &mut Cluster, amount| {
        let total = add(cluster, 3, amount);
        cluster.advance(5 * SECOND);
        total
    };
    add_and_wait(&mut cluster, 1);
    cluster.network.machines[2].partition = 1;
    (cluster.network.is_blocked[0][1], cluster.network.is_blocked[1][0]) = (true, true);
    // No old connection may deliver the next add later.
    (2..4).for_each(|at| start_until_ready(&mut cluster, at));
    add_and_wait(&mut cluster, 2);
    (2..4).for_each(|at| cluster.exit(at));
    cluster.network.machines[1].partition = 1;
    start_until_ready(&mut cluster, 2);
    for (amount, total) in [(4, 5), (8, 13)] {
        start_until_ready(&mut cluster, 3);
        assert_eq!(add_and_wait(&mut cluster, amount), total);
    }
    cluster.network.heal();
    cluster.advance(60 * SECOND);
    assert_eq!([0, 3, 4].map(|at| totals(&mut cluster, at).get("a")), [const { Ok(15) }; 3]);
}

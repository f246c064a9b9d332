//! Tests of nodes that push through the shared memory of their machine. A hop takes 1 ms.

use std::sync::atomic::Ordering;
use std::time::Duration;

use plasmid_core::Filter;

use crate::error::Error;
use crate::node::engine::io::{EngineEvent, Setback};
use crate::node::seeds::Seed;
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::cluster::{Happening, Task};
use crate::node::simulation::tcp::Cluster;

/// Starts the nodes of one machine in the order of their indices, after `prepare`.
fn machine(count: usize, seed: u64, prepare: impl Fn(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::switched_off(1, count, seed);
    cluster.network.delay = MS;
    prepare(&mut cluster);
    cluster.settle_in_order(0..count)
}

/// Lets `nodes` make 200 writes. Returns the longest delay, and the copies of each on connections.
fn write(cluster: &mut Cluster, nodes: &[usize]) -> (Duration, usize) {
    cluster.follow();
    cluster.schedule_writes(nodes, 200, 1);
    cluster.advance(SECOND + 100 * MS);
    assert_eq!(cluster.record.latencies.len(), 200 * (nodes.len() - 1));
    (cluster.latency(100), (cluster.record.copies + 100) / 200)
}

/// Whether a node has taken in all of the ring, without a read of its program.
fn has_pulled(cluster: &Cluster, at: usize) -> bool {
    !cluster.host(at).expect("a running node").lock().begin_read().expect("a host").is_behind()
}

/// Starts a node, and returns the time until it is ready.
fn start(cluster: &mut Cluster, at: usize) -> Duration {
    cluster.start(at);
    cluster.wait_ready(at, MS)
}

/// Returns two machines with room for `count` nodes each. Only the seed runs, on the second one.
fn beside_seed(count: usize) -> Cluster {
    let mut cluster = Cluster::switched_off(2, count, 1);
    cluster.network.delay = MS;
    cluster.network.records = Some(vec![1]);
    start(&mut cluster, count);
    cluster
}

#[track_caller]
fn assert_outsiders(cluster: &Cluster, at: usize, count: u64, cause: &str) {
    let problems = cluster.mailbox(at).status(|it| it.problems.list());
    let problem = problems.iter().find(|it| it.contains("shares no memory"));
    assert_eq!(cluster.mailbox(at).stats().ring.outsiders, count, "node {at}");
    assert_eq!(problem.map(|it| it.contains(cause)), (count > 0).then_some(true), "{problems:?}");
}

#[test]
fn siblings_that_do_not_listen_are_ready_at_once_and_report_that_they_share_no_ring() {
    let mut cluster = beside_seed(3);
    for at in [1, 2] {
        cluster.nodes[at].port = None;
        let time = start(&mut cluster, at);
        assert!(time < 100 * MS, "{time:?}");
    }
    cluster.advance(4 * SECOND);
    (1..3).for_each(|at| assert_outsiders(&cluster, at, 1, "`listen` is empty"));
    cluster.start(0);
    cluster.advance(4 * SECOND);
    (0..3).for_each(|at| assert_outsiders(&cluster, at, 0, ""));
}

#[test]
fn a_full_door_delays_a_node_only_for_a_moment() {
    let mut cluster = beside_seed(2);
    start(&mut cluster, 0);
    cluster.nodes[1].setbacks = vec![Setback::Lost; 3];
    let time = start(&mut cluster, 1);
    assert!(time < 120 * MS && cluster.ring(1).is_some(), "{time:?}");
}

#[test]
fn a_gateway_that_has_called_all_its_siblings_keeps_none_waiting() {
    let mut cluster = Cluster::switched_off(1, 32, 1);
    cluster.nodes.iter_mut().for_each(|node| node.seeds.clear());
    let ports = cluster.nodes[1..].iter().flat_map(|node| node.port);
    cluster.nodes[0].seeds =
        ports.map(|port| Seed::Address(([127, 0, 0, 1], port).into())).collect();
    cluster.nodes[0].place.is_preferred = true;
    (1..32).for_each(|at| cluster.start(at));
    cluster.start(0);
    let are_ready = |cluster: &Cluster| (0..32).all(|at| cluster.answer(at).is_some());
    cluster.run_until(5 * SECOND, are_ready);
    assert!(cluster.now <= 300 * MS, "{:?}", cluster.now);
}

#[test]
fn the_ring_of_a_stranger_delays_nobody() {
    let mut cluster = beside_seed(4);
    for at in [2, 3] {
        cluster.nodes[at].config.cluster = b"other".into();
        cluster.nodes[at].seeds = Vec::new();
    }
    let [_, plain, _, time] = [2, 3, 0, 1].map(|at| start(&mut cluster, at));
    assert!(cluster.ring(1).is_some() && cluster.ring(3).is_some());
    assert!(time < plain + 20 * MS, "{time:?} {plain:?}");
}

#[test]
fn a_shortage_of_descriptors_delays_nobody_and_all_report_it_until_it_passes() {
    for poor in [0, 7] {
        let mut cluster = beside_seed(8);
        cluster.nodes[poor].setbacks = vec![Setback::Shortage; 1_000];
        let times = Vec::from_iter((0..8).map(|at| start(&mut cluster, at)));
        assert!(times.iter().all(|time| *time < 150 * MS), "{poor}: {times:?}");
        cluster.advance(10 * SECOND);
        assert_outsiders(&cluster, poor, 7, "quota exceeded");
        (1..7).for_each(|at| assert_outsiders(&cluster, at, 1, "has failed in that node"));
        cluster.nodes[poor].setbacks.clear();
        cluster.advance(3 * SECOND);
        (0..8).for_each(|at| assert_outsiders(&cluster, at, 0, ""));
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_read_sees_every_write_of_its_machine_from_the_moment_in_which_a_node_is_ready() {
    with_seeds(8, read_while_nodes_start);
}

#[test]
fn the_loopback_address_of_another_machine_hides_no_sibling() {
    read_while_nodes_start(1_610_233_960);
}

fn read_while_nodes_start(seed: u64) {
    let mut cluster = Cluster::switched_off(2, 5, seed);
    cluster.network.delay = MS;
    cluster.nodes[3].place.is_preferred = seed.is_multiple_of(2);
    // Nobody waits for calls, so some nodes are ready while others still start.
    cluster.nodes.iter_mut().for_each(|node| node.spans_machines = false);
    let spread = [1, 30, 300][seed as usize % 3];
    let starts = Vec::from_iter((0..10).map(|_| cluster.rng.u32(..spread)));
    let mut written = Vec::<(usize, String)>::new();
    for step in 0..500 {
        (0..10).filter(|at| starts[*at] == step).for_each(|at| cluster.start(at));
        cluster.advance(MS);
        let mut ready = cluster.running();
        ready.retain(|at| cluster.answer(*at).is_some());
        let Some(&writer) = ready.get(cluster.rng.usize(..10)) else { continue };
        let key = step.to_string();
        cluster.host(writer).expect("a node").set(&key, "own").expect("an open host");
        cluster.set_flag(writer, &key);
        written.push((writer, key));
        for &reader in &ready {
            let host = cluster.host(reader).expect("a node");
            for (writer, key) in written.iter().filter(|(at, _)| at / 5 == reader / 5) {
                let own = host.get_from(&cluster.nodes[*writer].id, key).expect("a host");
                assert!(
                    own.is_some() && cluster.has_flag(reader, key),
                    "{writer} to {reader}: {key} at {step}, {starts:?}"
                );
            }
        }
    }
    assert!(written.len() > 50, "{}", written.len());
}

#[test]
fn a_node_that_was_ready_alone_is_in_the_ring_before_its_new_siblings() {
    let mut cluster = Cluster::switched_off(2, 3, 1);
    cluster.network.delay = MS;
    cluster.nodes[2].place.is_preferred = true;
    let mut cluster = cluster.settle_with([0, 3]);
    cluster.pause(0, 450 * MS);
    [1, 2].into_iter().for_each(|at| cluster.start(at));
    cluster.wait_ready(1, MS);
    cluster.set_flag(1, "key");
    assert!(cluster.has_flag(0, "key"));
}

#[test]
fn the_later_write_of_a_machine_wins_within_one_millisecond_and_outlives_its_writer() {
    let mut cluster = machine(3, 1, |_| {});
    for number in 0..50 {
        let host = |at: usize| cluster.host(at % 3).expect("a running node");
        host(number).shared().set("key", number.to_string()).expect("an open host");
        assert_eq!(host(number + 2).shared().get("key"), Ok(Some(number.to_string().into())));
    }
    let writer = cluster.host(1).expect("a running node");
    let id = &cluster.nodes[1].id;
    writer.renew().and_then(|_| writer.set("own", "renewed")).expect("an open host");
    assert_eq!(cluster.host(2).expect("a node").get_from(id, "own"), Ok(Some(b"renewed".into())));
    cluster.write_flag(1, "last", 8);
    [0, 1].into_iter().for_each(|at| cluster.exit(at));
    cluster.advance(20 * SECOND);
    assert!(cluster.has_flag(2, "last"));
}

/// With real threads, any other change could use up the signal that the reader has asked for.
#[test]
fn a_poll_for_news_finds_the_last_write_of_a_sibling() -> Result<(), Error> {
    let cluster = machine(2, 1, |_| {});
    let writer = cluster.host(0).expect("a running node");
    let reader = cluster.host(1).expect("a running node");
    let news = reader.news()?;
    news.wait(Some(Duration::ZERO))?;
    for is_shared in [false, true] {
        reader.changes(None, usize::MAX, Filter::default())?;
        assert!(!news.wait(Some(Duration::ZERO))?);
        if is_shared {
            writer.shared().set("key", "value")?;
        } else {
            writer.set("key", "value")?;
        }
        assert!(!has_pulled(&cluster, 1));
        assert!(news.wait(Some(Duration::ZERO))?);
    }
    Ok(())
}

#[test]
fn the_largest_value_outlives_a_writer_that_is_killed_at_once() {
    let mut cluster = machine(3, 1, |_| {});
    let key = "k".repeat(1024);
    let value = vec![7; 1 << 20];
    let writer = cluster.host(1).expect("a running node");
    writer.set(&key, &value).and_then(|_| writer.shared().set("key", &value)).expect("a host");
    cluster.exit(1);
    let reader = cluster.host(2).expect("a running node");
    let id = &cluster.nodes[1].id;
    assert!(reader.get_from(id, &key) == Ok(Some(value.clone())));
    assert!(reader.shared().get("key") == Ok(Some(value)));
}

#[test]
fn a_write_wakes_only_the_gateway_and_only_if_there_are_other_machines() {
    for machines in [1, 2] {
        let mut cluster = Cluster::switched_off(machines, 4, 1);
        cluster.network.delay = MS;
        let mut cluster = cluster.settle_with(0..4 * machines);
        let mut woken = [0; 4];
        for _ in 0..100 {
            cluster.set_flag(3, "key");
            cluster.advance(3 * MS);
            (0..3).for_each(|at| woken[at] += usize::from(has_pulled(&cluster, at)));
        }
        let always = woken.iter().filter(|count| **count > 90).count();
        assert!(always < machines && woken.iter().sum::<usize>() < 100 * always + 10, "{woken:?}");
        assert_eq!(cluster.problem(), None);
    }
}

#[test]
fn a_worker_that_never_reads_is_not_overtaken() {
    let mut cluster = machine(3, 1, |_| {});
    for _ in 0..500 {
        cluster.write_flag(1, "key", 50_000);
        cluster.perform_actions(1);
        cluster.advance(MS / 2);
    }
    cluster.advance(2 * SECOND);
    assert!((0..3).all(|at| cluster.mailbox(at).stats().ring.gaps == 0));
}

#[test]
fn a_write_reaches_any_number_of_siblings_in_one_hop_and_over_no_connection() {
    for count in [2, 6, 40] {
        let mut cluster = machine(count, 1, |_| {});
        assert_eq!(write(&mut cluster, &Vec::from_iter(0..count)), (MS, 0));
        assert!(cluster.connections.len() <= 5 * count, "{}", cluster.connections.len());
    }
}

#[test]
fn the_ring_outlives_its_gateways_and_a_frozen_one_delays_nobody() {
    let mut cluster = machine(6, 1, |_| {});
    let number = cluster.ring(5).expect("a ring").0;
    cluster.exit(0);
    assert_eq!(write(&mut cluster, &[1, 2, 3, 4, 5]), (MS, 0));
    cluster.pause(1, 2 * SECOND);
    assert_eq!(write(&mut cluster, &[2, 3, 4, 5]), (MS, 0));
    cluster.nodes[0].place.is_preferred = true;
    cluster.start(0);
    cluster.advance(5 * SECOND);
    assert!((0..6).all(|at| cluster.ring(at).is_some_and(|ring| ring.0 == number)));
}

#[test]
fn nodes_without_shared_memory_get_each_push_once() {
    let mut cluster = machine(6, 1, |it| {
        it.nodes[0].is_confined = true;
        it.nodes[3].place.shares_memory = false;
    });
    let rings = Vec::from_iter((0..6).filter(|at| cluster.ring(*at).is_some()));
    let (longest, copies) = write(&mut cluster, &[0, 1, 2, 3, 4, 5]);
    assert!(rings == [1, 2, 4, 5] && longest < 3 * MS && copies == 2, "{longest:?} {copies}");
    assert_eq!([1, 3].map(|at| cluster.mailbox(at).stats().ring.outsiders), [2, 5]);
    cluster.advance(3 * SECOND);
    assert_outsiders(&cluster, 0, 5, "permission denied");
    assert_outsiders(&cluster, 3, 5, "this node has `shared_memory` off");
}

#[test]
fn an_overtaken_reader_catches_up_with_a_busy_writer_and_then_needs_no_rounds() {
    for frozen in [0, 3] {
        let mut cluster = machine(4, 1, |_| {});
        cluster.pause(frozen, SECOND / 2);
        cluster.schedule_writes(&[2], 10_000, 2);
        for n in 0..400 {
            cluster.write_flag(2, &(n % 10).to_string(), 20_000);
            cluster.advance(MS);
        }
        cluster.advance(300 * MS);
        let rounds = cluster.rounds();
        cluster.follow();
        cluster.advance(SECOND + 310 * MS);
        assert!(cluster.latency(100) <= MS && cluster.rounds() < rounds + 10);
        assert!(cluster.mailbox(frozen).stats().ring.gaps > 0);
        assert_eq!(cluster.problem(), None);
    }
}

#[test]
fn a_connection_waits_for_a_few_pushes_in_the_ring_but_not_for_a_backlog() {
    let mut cluster = machine(2, 1, |_| {});
    for (key, len, is_read) in [("small", 100, true), ("large", 10_000, false)] {
        for _ in 0..10 {
            cluster.write_flag(0, key, len);
            cluster.perform_actions(0);
        }
        cluster.handle(1, EngineEvent::Received(usize::MAX, &[]));
        let has_key = |host: &plasmid_core::Host| host.view().get_shared(key.as_bytes()).is_some();
        assert_eq!(cluster.host(1).expect("a running node").lock().read(has_key), Ok(is_read));
        assert!(cluster.has_flag(1, key));
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_batch_that_fits_into_no_push_arrives_at_once_by_rounds() {
    let mut cluster = machine(40, 1, |_| {});
    for writer in [0, 39] {
        let mut batch = plasmid_core::Batch::new();
        let value = vec![7; 600_000];
        batch.set(b"a", &value).set(b"b", &value);
        cluster.host(writer).expect("a running node").commit(&batch).expect("an open host");
        cluster.perform_actions(writer);
        cluster.advance(100 * MS);
        assert_eq!(cluster.problem(), None);
        assert!(cluster.mailbox(writer).stats().ring.too_large > 0);
    }
    assert_eq!(write(&mut cluster, &Vec::from_iter(0..40)), (MS, 0));
}

#[test]
fn damaged_memory_loses_nothing_and_works_again() {
    with_seeds(1, |seed| {
        let mut cluster = machine(4, seed, |_| {});
        let memory = cluster.ring(0).expect("a ring").1.clone();
        cluster.follow();
        cluster.schedule_writes(&[0, 1, 2, 3], 1_000, 1);
        for _ in 0..100 {
            cluster.advance(10 * MS);
            let newest = 4 + memory[1].load(Ordering::Relaxed) as usize % (memory.len() - 4);
            let at = [0, 1, 2, 3, (newest + cluster.rng.usize(..12)) % memory.len()];
            memory[at[cluster.rng.usize(..5)]].store(cluster.rng.u64(..), Ordering::Relaxed);
        }
        // Damage can hide a record. An idle connection has a periodic round about every 2.5 s.
        cluster.converge(5 * SECOND);
        assert_eq!(cluster.record.accusations, []);
        assert_eq!(write(&mut cluster, &[0, 1, 2, 3]), (MS, 0));
    });
}

#[test]
fn a_backlog_on_a_connection_arrives_although_the_ring_replaces_that() {
    let mut cluster = machine(3, 1, |_| {});
    cluster.start(2);
    // The memory comes after the rounds of the start.
    let is_memory = |next: &Happening| matches!(next, Happening::In(_, Task::Mapped(_)));
    for _ in 0..1_000 {
        cluster.advance(MS / 2);
        cluster.queue.retain(|_, (_, next)| !is_memory(next));
    }
    (0..100).for_each(|key| cluster.write_flag(2, &key.to_string(), 10_000));
    cluster.schedule_task(MS / 2, 2, Task::Mapped(cluster.ring(0).expect("a ring").clone()));
    cluster.advance(60 * MS);
    assert!((0..100).all(|key| cluster.has_flag(1, &key.to_string())));
}

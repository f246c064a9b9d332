//! Tests of impaired gateways, and of other bad neighbours. Three machines have three workers
//! each, and a hop takes 1 ms.

use std::time::Duration;

use crate::node::card::place::Place;
use crate::node::engine::Purpose;
use crate::node::seeds::{ANY_PORT, Seed};
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::tcp::Cluster;

/// The longest way: to the own gateway, to another one, and to its sibling.
const CALM: Duration = Duration::from_micros(3_500);

/// The gateway of the whole cluster, and that of one machine.
const GATEWAYS: [usize; 2] = [0, 4];

fn fleet(seed: u64, prepare: impl Fn(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::switched_off(3, 4, seed);
    cluster.network.delay = MS;
    cluster.network.records = Some(vec![0]);
    prepare(&mut cluster);
    cluster.settle_in_order((0..12).filter(|at| at % 4 != 3))
}

/// Lets all but the `impaired` nodes write for `seconds`, while `fault` fills that time. Returns
/// the longest delay between them.
fn longest(
    cluster: &mut Cluster,
    impaired: &[usize],
    seconds: u32,
    fault: impl Fn(&mut Cluster),
) -> Duration {
    let healthy = Vec::from_iter(cluster.running().into_iter().filter(|at| !impaired.contains(at)));
    cluster.follow();
    cluster.record.ignored = impaired.to_vec();
    cluster.schedule_writes(&healthy, 20, seconds);
    let end = cluster.now + seconds * SECOND;
    while cluster.now < end {
        fault(cluster);
    }
    assert_eq!(cluster.record.accusations, []);
    assert_eq!(cluster.record.latencies.len(), 20 * seconds as usize * (healthy.len() - 1));
    cluster.latency(100)
}

#[test]
fn a_gateway_under_a_cpu_quota_soon_delays_nobody() {
    with_seeds(1, |seed| {
        for (gateway, period, share) in [(0, 100, 10), (4, 100, 10), (4, 100, 40), (4, 50, 10)] {
            let throttle = |cluster: &mut Cluster| {
                cluster.pause(gateway, period * MS * (100 - share) / 100);
                cluster.advance(period * MS);
            };
            let mut cluster = fleet(seed, |_| {});
            longest(&mut cluster, &[gateway], 5, throttle);
            let time = longest(&mut cluster, &[gateway], 20, throttle);
            assert!(time <= CALM, "{gateway} with {share} % of {period} ms: {time:?}");
        }
    });
}

#[test]
fn a_throttled_gateway_steps_back_although_its_whole_machine_has_stalled_before() {
    with_seeds(1, |seed| {
        let mut cluster = fleet(seed, |_| {});
        (4..7).for_each(|at| cluster.pause(at, 2 * SECOND));
        cluster.advance(10 * SECOND);
        let throttle = |cluster: &mut Cluster| {
            cluster.pause(4, 90 * MS);
            cluster.advance(100 * MS);
        };
        longest(&mut cluster, &[4], 5, throttle);
        assert!(longest(&mut cluster, &[4], 10, throttle) <= CALM);
    });
}

#[test]
fn a_new_machine_gets_past_a_frozen_process_on_the_first_port_of_its_seed() {
    let mut cluster = fleet(1, |_| {});
    cluster.set_flag(1, "sale");
    (8..11).for_each(|at| drop(cluster.close_node(at)));
    cluster.pause(0, 100 * SECOND);
    cluster.nodes[8].seeds = vec![Seed::Name("seeds".into(), ANY_PORT)];
    cluster.start(8);
    cluster.advance(6 * SECOND);
    assert!(cluster.answer(8) == Some(true) && cluster.has_flag(8, "sale"));
}

#[test]
#[ignore = "a slow simulation"]
fn only_the_first_stall_of_a_gateway_delays_anything() {
    with_seeds(1, |seed| {
        for (stall, calm) in [(350, 1), (2_000, 1), (6_000, 2), (1_000, 120)] {
            for gateway in GATEWAYS {
                let stall_once = |cluster: &mut Cluster| {
                    cluster.pause(gateway, stall * MS);
                    cluster.advance(stall * MS + calm * SECOND);
                };
                let mut cluster = fleet(seed, |_| {});
                assert!(longest(&mut cluster, &[gateway], 1, stall_once) < SECOND);
                let time = longest(&mut cluster, &[gateway], 12, stall_once);
                assert!(time <= CALM, "{gateway} stalls for {stall} ms: {time:?}");
            }
        }
    });
}

#[test]
fn gateways_that_refuse_a_value_soon_delay_nobody() {
    with_seeds(1, |seed| {
        let old = [0, 4, 8];
        let mut cluster = fleet(seed, |it| {
            old.iter().for_each(|at| it.nodes[*at].config.limits.value_bytes = 1_000)
        });
        cluster.host(6).expect("a node").set("report", [7; 5_000]).expect("an open host");
        cluster.wake(6);
        cluster.advance(5 * SECOND);
        assert!(longest(&mut cluster, &old, 10, |it| it.advance(SECOND)) <= CALM);
    });
}

#[test]
fn a_demoted_gateway_returns_after_ten_calm_minutes() {
    let mut cluster = fleet(1, |_| {});
    cluster.pause(4, SECOND);
    for (time, forwards) in [(580 * SECOND, false), (30 * SECOND, true)] {
        cluster.advance(time);
        longest(&mut cluster, &[], 2, |it| it.advance(SECOND));
        let sent = cluster.record.copies_between.iter().filter(|((from, _), _)| *from == 4);
        assert_eq!(sent.map(|(_, count)| count).sum::<usize>() > 10, forwards);
    }
}

#[test]
fn frozen_processes_on_the_low_ports_cost_a_new_node_little_time() {
    for (frozen, limit) in [(14, 800 * MS), (60, 1_500 * MS), (200, 5 * SECOND)] {
        for purpose in [Purpose::Visit, Purpose::Member] {
            let mut cluster = Cluster::switched_off(1, frozen + 2, 1);
            cluster.nodes.iter_mut().for_each(|node| node.seeds.clear());
            cluster.start(frozen);
            cluster.set_flag(frozen, "sale");
            cluster.advance(SECOND);
            for at in 0..frozen {
                cluster.start(at);
                cluster.pause(at, 100 * SECOND);
            }
            match purpose {
                Purpose::Member => cluster.start(frozen + 1),
                _ => cluster.start_visitor(frozen + 1, "get", purpose),
            }
            cluster.advance(limit);
            assert_eq!(cluster.answer(frozen + 1), Some(true), "{purpose:?} beside {frozen}");
        }
    }
}

#[test]
fn a_misspelt_zone_is_reported_and_ends_with_its_process() {
    let mut cluster = fleet(1, |it| {
        it.nodes.iter_mut().for_each(|it| it.place.zone = Some(format!("eu-{}", it.machine.min(1))))
    });
    let zones = |it: &Cluster, at| it.mailbox(at).status(|status| status.problems.zones.clone());
    cluster.nodes[11].place.zone = Some("EU-1".into());
    cluster.start(11);
    cluster.advance(2 * SECOND);
    let text = zones(&cluster, 8).expect("a problem");
    assert!(text.contains("'node-11' has EU-1") && text.contains(" has eu-1"), "{text}");
    cluster.exit(11);
    cluster.advance(5 * SECOND);
    longest(&mut cluster, &[], 5, |it| it.advance(SECOND));
    let crossing = cluster.record.copies_between.iter().filter(|((a, b), _)| (*a < 4) != (*b < 4));
    let copies: usize = crossing.map(|(_, count)| count).sum();
    assert!(copies <= 105 && zones(&cluster, 8).is_none(), "{copies}");
}

#[test]
fn a_node_that_cannot_name_its_machine_learns_it_from_a_sibling() {
    for hardened in [[4, 5], [5, 6]] {
        let guess = Place { is_guessed: true, shares_memory: true, ..Place::on(b"a hostname") };
        let cluster =
            fleet(1, |it| hardened.iter().for_each(|at| it.nodes[*at].place = guess.clone()));
        let rings = [4, 5, 6].map(|at| cluster.ring(at).map(|ring| ring.0));
        assert!(rings[0].is_some() && rings.iter().all(|ring| *ring == rings[0]), "{rings:?}");
    }
}

//! A ready gossiper has the members and the keys of its cluster.

use std::time::Duration;

use fastrand::Rng;
use plasmid_core::wire::Message;
use plasmid_core::{Config, Digests, Gossiper, GossiperConfig, Host};
use plasmid_tests::datagrams::{Member, SERVICE, name, options, process};
use plasmid_tests::search;

use super::{
    Cluster, NOBODY, cluster, cluster_with, fill, gossiper, has_shared, is_alive, join, seeds, set,
    share,
};

/// The default failure timeout, and the five intervals that a new cluster may need beyond it.
const READY_MS: u64 = 15_000;

#[test]
fn a_newcomer_gets_the_members_first_and_is_ready_with_the_keys() {
    seeds(2, |seed| {
        let net = &mut cluster(seed, 5);
        fill(net, 0, 0..10_000);
        net.run(10_000);
        net.loss = Box::new(|_, _| 0.02);
        // The name can lead a newcomer to itself, or to the other one.
        (5..7).for_each(|_| join(net, |it| it.seeds = vec![name(SERVICE)]));
        for step in 0..500 {
            fill(net, step % 5, step * 5..step * 5 + 5);
            net.watch(10, |_, it| {
                let keys = it.host.view().held_count() - it.host.view().count();
                assert!(keys < 2_000 || (0..5).all(|id| is_alive(id)(it)));
                assert!(!it.is_ready() || keys == 10_000, "ready with {keys} keys");
            });
        }
        assert!(net.processes.iter().all(Member::is_ready));
    });
}

#[test]
fn the_first_answer_brings_the_members_among_many_keys() {
    seeds(4, |seed| {
        let net = &mut cluster(seed, 5);
        fill(net, 0, 0..10_000);
        net.run(10_000);
        join(net, |_| {});
        net.run(20);
        assert!((0..5).all(|id| is_alive(id)(&net.processes[5])));
    });
}

#[test]
fn a_newcomer_becomes_ready_although_all_maps_change_all_the_time() {
    let net = &mut cluster(1, 100);
    for step in 0..3_000 {
        if step == 500 {
            join(net, |_| {});
        }
        set(net, step % 100, "load", &name(step));
        net.run(2);
        if let Some(new) = net.processes.get(100)
            && new.is_ready()
        {
            return assert_eq!(new.host.view().get_from_all(b"load").len(), 100);
        }
    }
    panic!("the newcomer is not ready");
}

#[test]
fn a_new_cluster_becomes_ready_unless_its_seeds_are_silent() {
    let cases = [([0, 0, 0], true), ([1, 2, 0], true), ([SERVICE; 3], true), ([NOBODY; 3], false)];
    for (seeds, is_ready) in cases {
        let net = &mut Cluster::new(1);
        seeds.into_iter().for_each(|seed| join(net, |it| it.seeds = vec![name(seed)]));
        net.run(if is_ready { 6_000 } else { 60_000 });
        assert!(net.processes.iter().all(|it| it.is_ready() == is_ready), "{seeds:?}");
    }
}

search!(no_crash_loop_extends_the_start_of_a_cluster, quick: 10, long: 300);
fn no_crash_loop_extends_the_start_of_a_cluster(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let net = &mut Cluster::new(seed);
        let healthy = rng.usize(1..5);
        // The seeds can include the member in the crash loop, and an address where nobody runs.
        let mut seeds = vec![name(0), name(rng.usize(..=healthy))];
        seeds.extend(rng.bool().then(|| name(NOBODY)));
        (0..=healthy).for_each(|_| join(net, |it| it.seeds.clone_from(&seeds)));
        // A short life can end at any step of the first exchange.
        let max_life_ms = [100, 6_000][rng.usize(..2)];
        let crashes = CrashLoop {
            life_ms: rng.u64(10..max_life_ms),
            pause_ms: rng.u64(..4_000),
            has_new_ids: rng.bool(),
        };
        assert!(start_beside(net, &crashes, &seeds), "{crashes:?}");
    });
}

#[test]
fn a_peer_that_lives_for_a_ping_but_for_no_round_delays_no_start() {
    for pause_ms in [500, 1_035, 3_061] {
        for life_ms in 20..45 {
            let net = &mut Cluster::new(1);
            let seeds = [name(0), name(NOBODY)];
            (0..2).for_each(|_| join(net, |it| it.seeds = seeds.to_vec()));
            let crashes = CrashLoop { life_ms, pause_ms, has_new_ids: false };
            assert!(start_beside(net, &crashes, &seeds), "{crashes:?}");
        }
    }
}

/// The second host starts few rounds of its own, and no round brings it any news.
#[test]
fn a_silent_seed_delays_no_pull_from_a_member_that_has_become_ready() {
    let net = &mut Cluster::new(1);
    join(net, |_| {});
    join(net, |it| {
        it.seeds = vec![name(0), name(NOBODY)];
        it.interval = Duration::from_secs(60);
    });
    net.run(10_000);
    assert!(net.processes.iter().all(Member::is_ready));
}

#[derive(Debug)]
struct CrashLoop {
    life_ms: u64,
    pause_ms: u64,
    has_new_ids: bool,
}

/// Runs the last member in a crash loop. Returns whether all others become ready in time.
fn start_beside(net: &mut Cluster, crashes: &CrashLoop, seeds: &[Vec<u8>]) -> bool {
    let last = net.processes.len() - 1;
    let start_ms = net.now_ms;
    let mut end_ms = start_ms + READY_MS;
    for start in 1.. {
        net.run(crashes.life_ms.min(end_ms - net.now_ms));
        net.stop(last);
        // A ready member may have keys that the others lack, so they wait a failure timeout.
        if net.processes[last].is_ready() {
            end_ms = start_ms + READY_MS + 10_000;
        }
        net.run(crashes.pause_ms.min(end_ms - net.now_ms));
        if net.now_ms == end_ms {
            break;
        }
        let mut options = options(last);
        options.seeds = seeds.to_vec();
        let id = if crashes.has_new_ids { last + start } else { last };
        net.processes[last] = Member::new(id, net.now_ms, Config::default(), options);
        net.pump(last);
    }
    net.processes[..last].iter().all(Member::is_ready)
}

#[test]
fn members_found_a_cluster_although_their_seed_has_only_silent_seeds() {
    let net = &mut Cluster::new(1);
    join(net, |it| it.seeds = vec![name(NOBODY)]);
    (0..2).for_each(|_| join(net, |_| {}));
    net.run(READY_MS);
    assert!(net.processes[1..].iter().all(Member::is_ready));
}

search!(a_restarted_seed_finds_its_cluster_among_dead_seeds, quick: 10, long: 300);
fn a_restarted_seed_finds_its_cluster_among_dead_seeds(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let net = &mut cluster(seed, rng.usize(2..10));
        net.until(READY_MS, Member::is_ready).expect("a running cluster");
        let dead_seeds = [0, 2, 60][rng.usize(..3)];
        for at in 1..net.processes.len() {
            net.processes[at].skew_ms = rng.i64(0..5_000);
            for dead in NOBODY..NOBODY + dead_seeds {
                gossiper(net, at).add_seed(&name(dead)).expect("a valid address");
            }
        }
        share(net, 1, "flag", b"on");
        net.run(3_000);
        if rng.bool() {
            net.processes[0].host.leave().expect("a present host");
            net.pump(0);
        }
        net.stop(0);
        // Nobody notices the end of a seed that is back at once.
        let max_away_ms = [100, 40_000][rng.usize(..2)];
        net.run(rng.u64(..max_away_ms));
        net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
        net.pump(0);
        net.until(5_000, Member::is_ready).expect("readiness");
        assert!(has_shared("flag")(&net.processes[0]));
    });
}

#[test]
fn a_slow_newcomer_is_ready_only_with_its_last_key() {
    seeds(6, |seed| {
        let net = &mut cluster(seed, 3);
        fill(net, 0, 0..3_000);
        net.run(10_000);
        join(net, |it| it.bytes_per_second = 10_000);
        net.loss = Box::new(|_, _| 0.2);
        net.until(120_000, Member::is_ready).expect("readiness");
        assert_eq!(net.processes[3].host.view().shared_entries().len(), 3_000);
    });
}

/// Starts a host without a gossiper. It has no channels.
fn plain_seed(seed: u64) -> Cluster {
    let mut net = Cluster::new(seed);
    let mut plain = Member::new(0, net.now_ms, Config::default(), options(0));
    plain.host = Host::new(b"h0", process(0, net.now_ms), Config::default()).expect("a host");
    plain.host.tick(Duration::from_millis(net.now_ms));
    plain.gossiper = None;
    net.add(plain);
    net
}

#[test]
fn a_newcomer_is_ready_only_with_all_keys_of_a_seed_without_channels() {
    seeds(4, |seed| {
        for (small, large) in [(100, 5), (100, 30), (1_000, 5)] {
            let net = &mut plain_seed(seed);
            fill(net, 0, 0..small);
            (0..large).for_each(|at| share(net, 0, &format!("{seed} {at}"), &[0; 3_000]));
            join(net, |_| {});
            net.watch(30_000, |at, it| {
                if at == 1 && it.is_ready() {
                    assert_eq!(it.host.view().shared_entries().len(), small + large);
                }
            });
            assert!(net.processes[1].is_ready());
        }
    });
}

#[test]
fn a_plain_host_tells_a_newcomer_of_a_partial_comparison_that_has_found_nothing() {
    let net = &mut plain_seed(1);
    fill(net, 0, 0..1_000);
    join(net, |_| {});
    net.run(30_000);
    // A new gossiper is not ready, and its digest does not fit.
    let Member { host, gossiper, .. } = &mut net.processes[1];
    let mut config = host.config().clone();
    config.digests = Digests::Plain;
    *host = Host::restore(&host.snapshot(), process(1, net.now_ms), config).expect("a snapshot");
    *gossiper = Some(Gossiper::new(host, options(1)).expect("valid options"));
    net.log = Some(Vec::new());
    net.pump(1);
    // One of these rounds has a routine digest.
    net.run(10_000);
    let answers = net.log.iter().flatten().filter(|it| it.from == 0);
    let answers = Vec::from_iter(answers.map(|it| Message::decode(&it.bytes).expect("a message")));
    assert!(answers.iter().any(|it| it.more.is_some() && it.delta.is_none()));
}

#[test]
fn a_busy_seed_without_channels_lets_a_newcomer_become_ready() {
    seeds(2, |seed| {
        let net = &mut plain_seed(seed);
        let mut rng = Rng::with_seed(seed);
        fill(net, 0, 0..1_500);
        join(net, |_| {});
        for step in 0..3_000 {
            let first = rng.usize(..1_495);
            fill(net, 0, first..first + 5);
            if step % 50 == 0 {
                share(net, 0, "large", &[0; 3_000]);
            }
            net.run(10);
            if net.processes[1].is_ready() {
                // Full answers can hide the large value, as the page on upgrading says.
                let view = net.processes[1].host.view();
                return assert!((0..1_500).all(|key| view.get_shared(&name(key)).is_some()));
            }
        }
        panic!("the newcomer is not ready");
    });
}

#[test]
fn a_newcomer_waits_for_a_large_value_that_is_always_rewritten() {
    seeds(8, |seed| {
        let net = &mut cluster(seed, 3);
        for step in 0..250 {
            if step == 20 {
                join(net, |_| {});
            }
            set(net, 0, "large", &vec![step; 100_000]);
            if net.until(100, |it| step >= 20 && it.is_ready()).is_some() {
                return assert!(net.processes[3].get(0, "large").is_some());
            }
        }
        panic!("the newcomer is not ready");
    });
}

#[test]
fn a_newcomer_is_not_ready_without_the_keys_that_a_compaction_has_moved() {
    const KEYS: usize = 1_000;
    let write_all = |net: &mut super::Cluster| {
        let host = &mut net.processes[0].host;
        for key in 0..KEYS {
            host.set(format!("k{key}").as_bytes(), &[7; 1_000]).expect("a write");
        }
        host.compact(None).expect("a present host");
        net.pump(0);
    };
    for rewrite_ms in [200, 400, 600, 800] {
        let net = &mut cluster(1, 1);
        net.delay_ms = (50, 50);
        write_all(net);
        join(net, |_| {});
        net.run(rewrite_ms);
        write_all(net);
        net.until(30_000, Member::is_ready).expect("readiness");
        let count = net.processes[1].host.participant(b"h0").map(|it| it.len());
        assert_eq!(count, Some(KEYS), "{rewrite_ms}");
    }
}

#[test]
fn two_newcomers_found_no_cluster_during_a_long_transfer() {
    seeds(4, |seed| {
        let net = &mut cluster(seed, 1);
        share(net, 0, "large", &vec![7; 300_000]);
        net.link(0).upload = Some(5_000);
        (0..2).for_each(|_| join(net, |_| {}));
        net.watch(180_000, |at, it| assert!(!it.is_ready() || has_shared("large")(it), "at {at}"));
        assert!(net.processes.iter().all(Member::is_ready));
    });
}

/// The members cannot reach the last host, so only the newcomer can tell it of their cluster.
#[test]
fn a_seed_founds_no_cluster_beside_a_newcomer_that_is_loading() {
    let net = &mut cluster(1, 1);
    share(net, 0, "large", &vec![7; 300_000]);
    net.link(0).upload = Some(10_000);
    net.loss = Box::new(|from, to| if (from, to) == (0, 2) { 1.0 } else { 0.0 });
    join(net, |_| ());
    net.run(3_000);
    join(net, |it| it.seeds = vec![name(1), name(2)]);
    net.watch(20_000, |at, it| assert!(at == 0 || !it.is_ready(), "{at} is ready"));
}

#[test]
fn seeds_that_restart_together_with_new_ids_find_their_cluster() {
    seeds(30, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let change = |it: &mut GossiperConfig| {
            it.seeds = vec![name(0), name(1)];
            it.failure_timeout = Some(Duration::from_secs(120));
        };
        let net = &mut cluster_with(seed, rng.usize(3..6), &Config::default(), change);
        net.until(120_000, Member::is_ready).expect("a running cluster");
        share(net, 2, "flag", b"on");
        (0..2).for_each(|at| net.stop(at));
        net.run(rng.u64(2_000..20_000));
        for at in 0..2 {
            let mut options = options(at);
            change(&mut options);
            net.processes[at] = Member::new(10 + at, net.now_ms, Config::default(), options);
            net.pump(at);
        }
        net.watch(20_000, |_, it| assert!(!it.is_ready() || has_shared("flag")(it)));
    });
}

#[test]
fn seeds_that_are_cut_off_while_they_load_found_no_cluster() {
    let net = &mut cluster(1, 1);
    share(net, 0, "large", &vec![7; 300_000]);
    net.run(1_000);
    (0..2).for_each(|_| join(net, |it| it.seeds = vec![name(0), name(1), name(2)]));
    net.run(60);
    net.loss = Box::new(|from, to| f64::from(from * to == 0));
    net.watch(120_000, |at, it| assert!(at == 0 || !it.is_ready(), "{at} is ready"));
    net.loss = Box::new(|_, _| 0.0);
    net.until(15_000, Member::is_ready).expect("readiness");
}

#[test]
fn a_seed_that_restarts_with_a_short_failure_timeout_founds_no_cluster() {
    seeds(10, |seed| {
        let net = &mut cluster(seed, 2);
        share(net, 1, "flag", b"on");
        net.stop(0);
        net.run(30_000 + 100 * (seed % 10));
        let mut options = options(0);
        options.failure_timeout = Some(Duration::from_millis(1500));
        net.processes[0] = Member::new(0, net.now_ms, Config::default(), options);
        net.pump(0);
        net.watch(5_000, |_, it| assert!(!it.is_ready() || has_shared("flag")(it)));
        assert!(net.processes[0].is_ready());
    });
}

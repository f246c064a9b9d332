//! Dead members fail in time, and live ones do not fail.

use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Gossiper, Host, MemberState, Mode, Rounds, Status};
use plasmid_tests::datagrams::{Member, name, options, process};
use plasmid_tests::search;
use plasmid_tests::seeds::{Coverage, run_all};

use super::{
    Cluster, VERDICT_MS, cluster, cluster_with, has_failed, is_alive, seeds, set, stay_alive,
    wrong_verdict,
};

#[test]
fn all_know_of_a_death_in_time_and_of_a_return() {
    seeds(6, |seed| {
        let mut net = cluster(seed, [2, 5, 24][seed as usize % 3]);
        net.loss = Box::new(move |_, _| 0.3 * (seed % 2) as f64);
        net.stop(1);
        stay_alive(&mut net, 0, 9_000);
        net.until(VERDICT_MS - 9_000, has_failed(1)).expect("a verdict");
        net.run(30_000);
        net.pump(1);
        net.until(VERDICT_MS, is_alive(1)).expect("a return");
        stay_alive(&mut net, 0, 20_000);
    });
}

#[test]
fn many_deaths_take_no_longer_than_one() {
    seeds(3, |seed| {
        let (mut net, left) = (cluster(seed, 40), [1, 3, 20][seed as usize % 3]);
        (left..40).for_each(|at| net.stop(at));
        net.until(VERDICT_MS, |it| (left..40).all(|id| has_failed(id)(it))).expect("all verdicts");
    });
}

#[test]
fn nobody_fails_at_30_percent_loss() {
    seeds(2, |seed| {
        let mut net = cluster(seed, [2, 12][seed as usize % 2]);
        (net.loss, net.delay_ms) = (Box::new(|_, _| 0.3), (5, 300));
        stay_alive(&mut net, 0, 600_000);
    });
}

#[test]
fn a_member_with_a_bad_link_fails_no_other() {
    seeds(3, |seed| {
        let mut net = cluster(seed, 12);
        let (out, back) = [(0.0, 1.0), (1.0, 0.0), (0.8, 0.8)][seed as usize % 3];
        net.loss = Box::new(move |from, to| match (from, to) {
            (0, _) => out,
            (_, 0) => back,
            _ => 0.1,
        });
        stay_alive(&mut net, 1, 120_000);
    });
}

#[test]
fn a_member_that_only_others_reach_stays_alive_and_up_to_date() {
    type Shape = fn(usize, usize) -> bool;
    let gap: Shape = |a, b| a + b != 1;
    let star: Shape = |a, b| a == 0 || b == 0;
    let chain: Shape = |a, b| a.abs_diff(b) == 1;
    // In the chain, a doubt has only one way, of six hops. A lost push costs about an interval.
    let cases = [(gap, 0.1, 0), (star, 0.1, 0), (chain, 0.0, 0), (chain, 0.1, 6_000)];
    seeds(4, |seed| {
        let (has_link, loss, repairs_ms) = cases[seed as usize % 4];
        let mut net = cluster(seed, 8);
        net.loss = Box::new(move |from, to| if has_link(from, to) { loss } else { 1.0 });
        stay_alive(&mut net, 0, 120_000);
        set(&mut net, 1, "news", b"1");
        net.until(10_000, |it| it.get(1, "news").is_some()).expect("the write");
        net.stop(7);
        net.until(VERDICT_MS + repairs_ms, has_failed(7)).expect("a verdict");
    });
}

#[test]
fn a_member_has_its_whole_time_to_refute_a_late_doubt() {
    // Host 0 checks host 7, but doubts it only once host 6 has refuted a doubt of its own.
    let mut net = cluster(1_616_156_867, 8);
    net.loss = Box::new(|from, to| if from.abs_diff(to) == 1 { 0.1 } else { 1.0 });
    stay_alive(&mut net, 0, 30_000);
}

#[test]
fn time_in_which_a_host_did_not_run_is_no_evidence() {
    seeds(4, |seed| {
        let mut net = cluster(seed, 3);
        // The calls of this time are open when the host stops.
        net.loss = Box::new(|_, _| 1.0);
        net.run(8_000);
        (0..3).for_each(|at| net.stop(at));
        net.run(600_000);
        net.loss = Box::new(|_, _| 0.0);
        (0..3).for_each(|at| net.pump(at));
        stay_alive(&mut net, 0, 30_000);
    });
}

#[test]
fn a_step_of_the_clock_neither_causes_nor_delays_a_verdict() {
    for step_ms in [86_400_000, -86_400_000] {
        let mut net = cluster(1, 2);
        net.stop(1);
        net.run(3_000);
        net.processes[0].skew_ms = step_ms;
        stay_alive(&mut net, 0, 7_000);
        net.until(5_000, has_failed(1)).expect("a verdict");
    }
}

#[test]
fn members_from_a_snapshot_are_suspect_until_they_answer() {
    let mut net = cluster(1, 3);
    net.stop(1);
    let snapshot = net.processes[2].host.snapshot();
    let host = Host::restore(&snapshot, process(2, net.now_ms), Config::default()).expect("a host");
    net.processes[2] = Member::of(host, options(2));
    net.pump(2);
    net.run(100);
    let states = [0, 1].map(|id| net.processes[2].state(id));
    assert_eq!(states, [MemberState::Alive, MemberState::Suspect].map(Some));
    net.until(VERDICT_MS, has_failed(1)).expect("a verdict");
}

#[test]
fn only_a_failed_member_is_evicted() {
    let mut net = cluster(1, 3);
    net.stop(1);
    let status = |it: &Member, id| it.host.participant(&name(id)).expect("a member").status();
    let time_ms = net.until(7_500_000, |it| status(it, 1) == Status::Evicted).expect("an eviction");
    assert!(time_ms > 3_500_000);
    assert_eq!(status(&net.processes[0], 2), Status::Present);
}

#[test]
fn witnesses_keep_a_member_alive_whose_card_waits_behind_a_large_value() {
    let mut net = cluster(1, 3);
    net.loss = Box::new(|from, to| if from + to == 3 { 1.0 } else { 0.1 });
    stay_alive(&mut net, 0, 30_000);
    set(&mut net, 1, "large", &vec![1; 1_000_000]);
    stay_alive(&mut net, 0, 60_000);
}

#[test]
fn the_last_write_of_a_dead_member_does_not_revive_it() {
    let mut net = cluster(1, 3);
    net.loss = Box::new(|from, to| f64::from(from == 2 || to == 2));
    set(&mut net, 1, "last", b"1");
    net.run(100);
    net.stop(1);
    net.run(30_000);
    net.loss = Box::new(|_, _| 0.0);
    net.watch(20_000, |_, it| assert!(has_failed(1)(it)));
    assert!(net.processes[2].get(1, "last").is_some());
}

#[test]
fn a_partition_heals_after_evictions_although_the_seed_has_gone() {
    let mut net = cluster_with(1, 5, &Config::default(), |options| {
        options.evict_after = Some(Duration::from_secs(60));
    });
    net.stop(0);
    net.loss = Box::new(|from, to| f64::from(from == 4 || to == 4));
    net.run(300_000);
    net.loss = Box::new(|_, _| 0.0);
    net.until(300_000, |it| it.host.others_alive() == 3).expect("one cluster");
}

#[test]
fn the_queue_of_a_slow_link_fails_no_member() {
    seeds(4, |seed| {
        let limit = if seed == 0 { 2_800 } else { 0 };
        let mut net = cluster_with(seed, 5, &Config::default(), |it| it.bytes_per_second = limit);
        (0..5).for_each(|at| net.link(at).upload = Some(3_000));
        set(&mut net, 1, "large", &vec![1; 100_000]);
        stay_alive(&mut net, 0, 400_000);
        net.until(0, |it| it.get(1, "large").is_some()).expect("the value");
    });
}

#[test]
fn a_member_fails_that_dies_before_its_card_has_arrived() {
    seeds(3, |seed| {
        let mut net = cluster(seed, 5);
        let mut host = Host::new(&name(5), process(5, net.now_ms), Config::default()).expect("new");
        (0..5_000).for_each(|key| host.set(&name(key), &[1; 100]).map(drop).expect("a write"));
        net.add(Member::of(host, options(5)));
        net.run(200);
        net.stop(5);
        net.until(VERDICT_MS + 5_000, has_failed(5)).expect("a verdict");
        net.pump(5);
        net.until(VERDICT_MS, is_alive(5)).expect("a return");
    });
}

#[test]
fn a_member_fails_of_whose_new_generation_no_update_has_arrived() {
    let mut net = cluster(1, 4);
    net.stop(3);
    net.until(VERDICT_MS, has_failed(3)).expect("a verdict");
    let mut next = Host::new(&name(3), process(3, net.now_ms), Config::default()).expect("new");
    let host = &mut net.processes[0].host;
    let mut stream = host.create_stream(Rounds::One, Mode::Pull);
    let mut exchange = next.exchange(Rounds::One);
    while !stream.is_finished() {
        exchange.receive(&mut next, &stream.transmit(host, usize::MAX)).expect("valid bytes");
        stream.receive(host, &exchange.transmit(usize::MAX)).expect("valid bytes");
    }
    assert!(is_alive(3)(&net.processes[0]));
    net.run(2 * VERDICT_MS);
    net.until(0, has_failed(3)).expect("a second verdict");
}

#[test]
fn a_newcomer_takes_over_the_verdicts_on_the_dead() {
    seeds(3, |seed| {
        let mut net = cluster(seed, 30);
        (10..30).for_each(|at| net.stop(at));
        net.run(60_000);
        super::join(&mut net, |_| {});
        net.log = Some(Vec::new());
        for ms in [1_000, VERDICT_MS + 5_000] {
            net.watch(ms, |_, it| assert!(!(10..30).any(|id| is_alive(id)(it))));
            assert!((10..30).all(|id| has_failed(id)(&net.processes[30])));
        }
        let calls = net.log.iter().flatten().filter(|it| it.from == 30 && it.to >= 10);
        assert!(calls.count() < 10);
    });
}

/// Each doubt races with its refutation along the chain. About one run in thirty loses such a race.
#[test]
#[ignore = "a slow simulation"]
fn a_chain_usually_stays_alive_under_loss() {
    run_all(20, &[("runs without a wrong verdict", 0.75)], |seed| {
        let mut net = cluster(seed, 8);
        net.loss = Box::new(|from, to| if from.abs_diff(to) == 1 { 0.3 } else { 1.0 });
        let has_stayed = wrong_verdict(&mut net, 0, 120_000).is_none();
        Coverage::from([("runs without a wrong verdict", has_stayed.into())])
    });
}

#[test]
fn the_rest_of_a_dead_members_map_does_not_revive_it() {
    let net = &mut cluster(1, 3);
    (0..500).for_each(|key| set(net, 1, &key.to_string(), &[1; 100]));
    net.run(5_000);
    net.stop(1);
    net.run(2 * VERDICT_MS);
    super::join(net, |_| {});
    net.watch(VERDICT_MS, |_, it| assert!(!is_alive(1)(it)));
}

search!(queued_datagrams_revive_nobody, quick: 6, long: 100);
fn queued_datagrams_revive_nobody(runs: u64) {
    seeds(runs, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let count = rng.usize(2..10);
        let net = &mut cluster(seed, count);
        let write = |net: &mut Cluster, seconds| {
            for _ in 0..seconds {
                let now_ms = net.now_ms;
                for at in Vec::from_iter(net.running()) {
                    set(net, at, "load", &now_ms.to_be_bytes());
                }
                net.run(1_000);
            }
        };
        // A broker queues what the first member gets, and maybe also what it sends.
        let is_two_way = rng.bool();
        let is_queued = move |from, to| to == 0 || is_two_way && from == 0;
        net.loss = Box::new(move |from, to| f64::from(is_queued(from, to)));
        net.log = Some(Vec::new());
        write(net, rng.u64(1..30));
        net.stop(1);
        write(net, rng.u64(15..60));
        net.until(VERDICT_MS, has_failed(1)).expect("a verdict");

        net.loss = Box::new(|_, _| 0.0);
        let log = net.log.take().expect("a log");
        let pause_ms = [0, 1, 200][rng.usize(..3)];
        for datagram in log.into_iter().filter(|it| is_queued(it.from, it.to)) {
            net.send(datagram);
            net.watch(pause_ms, |at, it| assert!(has_failed(1)(it), "it is back at {at}"));
        }
        net.watch(2 * VERDICT_MS, |at, it| assert!(has_failed(1)(it), "it is back at {at}"));
        net.until(0, |it| it.host.others_alive() == count - 2).expect("the living");
    });
}

#[test]
fn a_member_fails_although_nobody_has_its_card_or_has_heard_from_it() {
    let net = &mut cluster(1, 1);
    let mut host = Host::new(&name(9), process(9, net.now_ms), Config::default()).expect("new");
    (0..100).for_each(|key| host.set(&name(key), &[1; 100]).map(drop).expect("a write"));
    Gossiper::new(&mut host, options(9)).expect("valid options");
    // A further host passes on the start of that map, and ends too.
    let mut go_between = Host::new(b"x", process(8, net.now_ms), Config::default()).expect("new");
    let pull = |to: &mut Host, from: &mut Host| {
        let syn = to.initiate(1_200).expect("a Syn");
        let answer = from.receive(&syn, 1_200).expect("a valid Syn").message.expect("an answer");
        to.receive(&answer, 1_200).expect("a valid answer");
    };
    pull(&mut go_between, &mut host);
    pull(&mut net.processes[0].host, &mut go_between);
    assert!(net.processes[0].host.participant(b"h9").is_some_and(|it| it.card().is_none()));
    net.pump(0);
    net.until(VERDICT_MS, has_failed(9)).expect("a verdict");
}

#[test]
fn a_short_failure_timeout_alone_makes_a_death_known_within_about_two_seconds() {
    seeds(10, |seed| {
        let timeout = Some(Duration::from_millis(1500));
        let net = &mut cluster_with(seed, 8, &Config::default(), |it| it.failure_timeout = timeout);
        net.delay_ms = (1, 1);
        stay_alive(net, 0, 10_000);
        net.stop(5);
        assert!(net.until(2_300, has_failed(5)).is_some());
    });
}

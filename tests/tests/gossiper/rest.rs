//! On any network, an idle cluster comes to rest, passes a write on at once, and notices a death.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::Config;
use plasmid_tests::datagrams::{Member, name, options};
use plasmid_tests::search;

use super::{
    Cluster, NOBODY, VERDICT_MS, calls_to, cluster, cluster_with, has_failed, is_alive, join,
    seeds, set, stay_alive,
};

/// Starts public servers, which are the seeds, and then devices behind NAT.
fn fleet(seed: u64, servers: usize, devices: usize, bytes_per_second: u64) -> Cluster {
    add_devices(cluster(seed, servers), devices, bytes_per_second)
}

fn add_devices(mut net: Cluster, devices: usize, bytes_per_second: u64) -> Cluster {
    let rng = &mut Rng::with_seed(net.now_ms);
    let servers = net.processes.len();
    for at in servers..servers + devices {
        net.link(at).has_nat = true;
        join(&mut net, |it| {
            it.address = name(NOBODY);
            it.seeds = Vec::from_iter((0..servers.min(3)).map(name));
            it.bytes_per_second = bytes_per_second;
        });
        net.run(rng.u64(..300));
    }
    net
}

fn versions(net: &Cluster) -> Vec<u64> {
    let version = |it: &Member| it.host.participant(it.host.id()).expect("itself").max_version();
    net.processes.iter().map(version).collect()
}

fn relay_count(member: &Member) -> u64 {
    let own = member.host.participant(member.host.id()).expect("itself");
    let card = String::from_utf8_lossy(own.card().expect("a card"));
    let relays = card.lines().find_map(|line| line.strip_prefix("relays "));
    relays.map_or(0, |relays| relays.split(' ').count() as u64)
}

/// Checks that no card changes for a minute. Returns what each member sends in a second.
#[track_caller]
fn rest(net: &mut Cluster) -> Vec<u64> {
    let before = versions(net);
    net.sent.fill(0);
    stay_alive(net, 0, 60_000);
    assert_eq!(versions(net), before, "cards have changed");
    net.sent.iter().map(|bytes| bytes / 60).collect()
}

/// Checks that a death is noticed in time, and that it fails no other member.
#[track_caller]
fn expect_verdict(net: &mut Cluster, dead: &[usize], ms: u64) {
    dead.iter().for_each(|at| net.stop(*at));
    let living = Vec::from_iter(net.running());
    net.watch(ms, |at, member| {
        for id in &living {
            assert!(is_alive(*id)(member), "{id} has failed at {at}");
        }
    });
    for id in dead {
        net.until(0, has_failed(*id)).expect("a verdict");
    }
}

search!(a_fleet_behind_nat_comes_to_rest, quick: 2, long: 20);
fn a_fleet_behind_nat_comes_to_rest(runs: u64) {
    seeds(runs, come_to_rest_behind_nat);
}

#[test]
fn a_device_that_dies_with_its_relay_fails_in_time_although_another_has_left_that_relay() {
    come_to_rest_behind_nat(1_354_453_592);
}

fn come_to_rest_behind_nat(seed: u64) {
    let rng = &mut Rng::with_seed(seed);
    let servers = [1, 1, 2, 3, 45][rng.usize(..5)];
    let devices = if servers > 3 { rng.usize(1..10) } else { rng.usize(2..40) };
    let limit = if rng.u8(..4) == 0 { 1_000 } else { 0 };
    println!("{servers} servers, and {devices} devices with the limit {limit}");
    let net = &mut fleet(seed, servers, devices, limit);
    net.run(120_000);

    let sent = rest(net);
    let by_servers: u64 = sent[..servers].iter().sum();
    assert!(by_servers <= (400 * servers + 250 * devices) as u64, "{sent:?}");
    for (device, bytes) in net.processes.iter().zip(&sent).skip(servers) {
        // Few devices have more than one relay.
        assert!(*bytes < 400 + 100 * relay_count(device).max(1), "{sent:?}");
    }

    let writer = rng.usize(servers..servers + devices);
    set(net, writer, "news", b"1");
    // Among many servers, a push can miss one. A limit can leave no room for it.
    let max_ms = if servers <= 3 && limit == 0 { 40 } else { 3_000 };
    net.until(max_ms, |it| it.get(writer, "news").is_some()).expect("the write");

    net.loss = Box::new(move |_, _| if limit == 0 { 0.1 } else { 0.0 });
    net.run(rng.u64(..10_000));
    let mut dead = vec![rng.usize(servers..servers + devices)];
    if servers > 1 && rng.bool() {
        dead.push(rng.usize(..servers));
    }
    // A check needs eight round trips, and these can take seconds on a link with a limit.
    expect_verdict(net, &dead, VERDICT_MS + 15 * limit);
}

/// The members that the first one reaches over `links`, if the member `dead` passes nothing on.
fn reached(links: &BTreeSet<(usize, usize)>, first: usize, dead: usize) -> BTreeSet<usize> {
    let mut reached = BTreeSet::from([first]);
    while let Some((_, next)) =
        links.iter().find(|(a, b)| reached.contains(a) && !reached.contains(b) && *b != dead)
    {
        reached.insert(*next);
    }
    reached
}

search!(a_cluster_with_few_links_comes_to_rest, quick: 6, long: 100);
fn a_cluster_with_few_links_comes_to_rest(runs: u64) {
    seeds(runs, come_to_rest_with_few_links);
}

#[test]
fn a_miss_that_cannot_help_gives_way_to_another() {
    come_to_rest_with_few_links(88_871_937);
}

#[test]
fn pings_do_not_follow_a_cycle_of_relays_for_ever() {
    come_to_rest_with_few_links(1_865_770_971);
}

fn come_to_rest_with_few_links(seed: u64) {
    let rng = &mut Rng::with_seed(seed);
    let count = rng.usize(3..12);
    // A tree, which can be a chain, and some further links.
    let span = [1, 3, count][rng.usize(..3)];
    let mut pairs =
        Vec::from_iter((1..count).map(|at| (at, rng.usize(at.saturating_sub(span)..at))));
    for _ in 0..[0, 2, count * count][rng.usize(..3)] {
        pairs.push((rng.usize(..count), rng.usize(..count)));
    }
    let links = BTreeSet::from_iter(pairs.into_iter().flat_map(|(a, b)| [(a, b), (b, a)]));
    let net = &mut cluster(seed, count);
    let open = links.clone();
    net.loss = Box::new(move |from, to| f64::from(!open.contains(&(from, to))));
    stay_alive(net, 0, 240_000);

    net.log = Some(Vec::new());
    let sent = rest(net);
    assert!(sent.iter().sum::<u64>() <= 650 * count as u64, "{sent:?} on {links:?}");
    let mut in_vain = BTreeMap::new();
    for datagram in net.log.take().expect("a log") {
        let link = (datagram.from, datagram.to);
        if !links.contains(&link) {
            *in_vain.entry(link).or_insert(0) += 1;
        }
    }
    assert!(in_vain.values().all(|calls| *calls <= 60), "{in_vain:?} on {links:?}");

    let dead = rng.usize(..count);
    net.stop(dead);
    net.run(VERDICT_MS);
    for at in net.running() {
        let reached = reached(&links, at, dead);
        for id in 0..count {
            let has_failed = has_failed(id)(&net.processes[at]);
            assert_eq!(has_failed, !reached.contains(&id), "{id} at {at} on {links:?}");
        }
    }
    net.pump(dead);
    net.until(2 * VERDICT_MS, |it| it.host.others_alive() + 1 == count).expect("a return");
}

#[test]
fn a_member_that_evicts_sooner_than_the_others_evicts_no_live_one() {
    let mut net = cluster(1, 40);
    join(&mut net, |it| it.evict_after = Some(Duration::from_secs(60)));
    net.run(30_000);
    let generations =
        |net: &Cluster| Vec::from_iter(net.processes.iter().map(|it| it.host.view().generation()));
    let first = generations(&net);
    net.run(900_000);
    assert_eq!(generations(&net), first);
}

/// They hear of each other only through their server, and brief rounds have no signs of life.
#[test]
fn idle_devices_do_not_evict_each_other() {
    let mut net = fleet(1, 1, 2, 0);
    net.run(120_000);
    let generations =
        |net: &Cluster| Vec::from_iter(net.processes.iter().map(|it| it.host.view().generation()));
    let first = generations(&net);
    net.run(3 * 3_600_000);
    assert_eq!(generations(&net), first);
    let device = net.processes[1].host.participant(&name(2)).expect("a member");
    assert!(device.last_heard() < Some(Duration::from_secs(700)), "{:?}", device.last_heard());
}

#[test]
fn devices_that_write_all_the_time_stop_calling_each_other() {
    let net = &mut fleet(1, 1, 10, 0);
    let mut stray_calls = 0;
    for step in 0..600 {
        (1..=10).for_each(|at| set(net, at, "load", &name(step)));
        let calls = calls_to(net, NOBODY, 100);
        stray_calls += if step < 300 { 0 } else { calls };
    }
    assert!(stray_calls <= 10 * 30 / 5, "{stray_calls} calls");
}

#[test]
#[ignore = "a slow simulation"]
fn a_way_through_nat_that_closes_causes_few_calls_between_servers() {
    const SERVERS: usize = 45;
    let between_servers = |devices| -> usize {
        let net = &mut fleet(1, SERVERS, devices, 0);
        net.run(90_000);
        net.log = Some(Vec::new());
        net.run(120_000);
        let log = net.log.take().expect("a log");
        log.iter().filter(|it| it.from < SERVERS && it.to < SERVERS).count()
    };
    let without_devices = between_servers(0);
    let with_devices = between_servers(9);
    assert!(with_devices <= without_devices * 105 / 100, "{with_devices}, not {without_devices}");
}

#[test]
fn a_server_passes_the_large_value_of_a_device_on_at_once() {
    for len in [3_000, 20_000, 100_000] {
        for seed in 1..=5 {
            let net = &mut fleet(seed, 1, 6, 0);
            net.run(60_000);
            set(net, 1, "log", &vec![7; len]);
            let ms = net.until(10_000, |it| it.get(1, "log").is_some()).expect("the value");
            assert!(ms <= 800, "{len} bytes take {ms} ms with the seed {seed}");
        }
    }
}

#[test]
fn a_device_that_dies_while_it_writes_is_noticed_in_time() {
    seeds(20, |seed| {
        let net = &mut fleet(seed, 1, 5, 0);
        net.run(60_000);
        net.loss = Box::new(|_, _| 0.1);
        for step in 0..100 + seed as usize % 100 {
            set(net, 5, "load", &name(step));
            net.run(10);
        }
        expect_verdict(net, &[5], VERDICT_MS);
    });
}

#[test]
#[ignore = "a slow simulation"]
fn a_fleet_comes_to_rest_again_after_its_server_was_away() {
    seeds(9, |seed| {
        let net = &mut fleet(seed, 1, 20, 0);
        net.run(60_000);
        if seed % 3 == 0 {
            net.processes[0].host.leave().expect("a present host");
            net.pump(0);
            net.run(100);
        }
        net.stop(0);
        let away_ms = [1_000, 7_000, 60_000][seed as usize / 3 % 3];
        net.run(away_ms);
        if seed % 3 < 2 {
            net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
        }
        net.pump(0);
        net.run(VERDICT_MS);
        stay_alive(net, 0, 60_000);
        assert!(rest(net)[1..].iter().all(|bytes| *bytes < 500));
    });
}

#[test]
fn a_pause_or_a_partition_leaves_no_further_traffic_behind() {
    seeds(4, |seed| {
        let net = &mut cluster(seed, 12);
        let before: u64 = rest(net).iter().sum();
        let cut = [1, 6][seed as usize % 2];
        net.loss = Box::new(move |from, to| f64::from((from < cut) != (to < cut)));
        net.run([7_000, 40_000][seed as usize / 2 % 2]);
        net.loss = Box::new(|_, _| 0.0);
        net.run(60_000);
        let after: u64 = rest(net).iter().sum();
        assert!(after <= before * 11 / 10, "{after} bytes, not {before}");
    });
}

#[test]
fn the_pace_of_a_relay_does_not_delay_the_verdict_on_a_device() {
    seeds(4, |seed| {
        let servers = cluster_with(seed, 2, &Config::default(), |it| {
            it.interval = Duration::from_secs([1, 30][seed as usize % 2]);
            it.failure_timeout = Some(Duration::from_secs(120));
        });
        let net = &mut add_devices(servers, 8, 0);
        net.run(120_000);
        expect_verdict(net, &[2, 3], VERDICT_MS);
        net.stop(1);
        net.stop(4);
        net.stop(5);
        net.watch(VERDICT_MS, |_, it| {
            assert!(is_alive(1)(it) && (6..10).all(|id| is_alive(id)(it)))
        });
        for device in 6..10 {
            assert!((4..6).all(|id| has_failed(id)(&net.processes[device])), "at {device}");
        }
    });
}

#[test]
#[ignore = "it has more devices than a card has doubts"]
fn all_notice_the_deaths_of_hundreds_of_devices() {
    let net = &mut fleet(1, 1, 220, 0);
    net.run(60_000);
    expect_verdict(net, &Vec::from_iter(5..=220), 2 * VERDICT_MS);
}

#[test]
#[ignore = "a slow simulation"]
fn devices_that_share_a_network_behind_nat_come_to_rest() {
    let net = &mut cluster(3, 3);
    for at in 3..28 {
        net.link(at).has_nat = true;
        net.link(at).site = Some(1);
        join(net, |_| {});
    }
    // Each device is missed once, when its NAT happens to close for a server.
    net.run(3_600_000);
    assert!(versions(net)[3..].iter().all(|version| *version <= 2), "{:?}", versions(net));
    rest(net);
}

#[test]
fn a_device_fails_although_its_relay_is_in_a_crash_loop() {
    seeds(6, |seed| {
        let net = &mut fleet(seed, 2, 8, 0);
        net.run(60_000);
        (2..5).for_each(|at| net.stop(at));
        let up_ms = [1_000, 3_000][seed as usize % 2];
        // The others check a relayed member only now and then.
        for _ in 0..40 {
            net.stop(0);
            net.run(4_000 - up_ms);
            net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
            net.pump(0);
            net.run(up_ms);
        }
        for at in [1].into_iter().chain(5..10) {
            assert!((2..5).all(|id| has_failed(id)(&net.processes[at])), "at {at}");
        }
    });
}

#[test]
#[ignore = "a slow simulation"]
fn a_device_fails_in_time_that_wakes_up_just_before_its_death() {
    seeds(10, |seed| {
        let net = &mut fleet(seed, 1, 20, 0);
        net.run(60_000);
        net.stop(1);
        net.run(8_000);
        // It answers pings, but cannot get the doubt about it.
        net.link(1).mtu = Some(60);
        net.pump(1);
        net.run(2_000);
        expect_verdict(net, &[1], VERDICT_MS);
    });
}

#[test]
fn a_late_answer_delays_a_verdict_by_few_round_trips() {
    let net = &mut fleet(1, 1, 4, 0);
    net.run(60_000);
    net.link(1).delay_ms = 2_000;
    net.run(20_000);
    expect_verdict(net, &[1], VERDICT_MS + 6 * 4_000);
}

#[test]
#[ignore = "a slow simulation"]
fn members_that_were_cut_off_soon_know_who_is_alive() {
    seeds(6, |seed| {
        let rng = &mut Rng::with_seed(seed);
        let servers = rng.usize(1..=3);
        let count = servers + rng.usize(5..40);
        let dead = count - 1;
        // One device is offline, or any members are on the other side of a partition.
        let mut side = BTreeSet::from([servers]);
        if rng.bool() {
            side.extend((0..count).filter(|_| rng.bool()));
        }
        println!("{side:?} are cut off, of {count} members with {servers} servers");
        let net = &mut fleet(seed, servers, count - servers, 0);
        net.run(60_000);
        net.stop(dead);
        net.run(VERDICT_MS);
        let is_cut = move |from, to| side.contains(&from) != side.contains(&to);
        net.loss = Box::new(move |from, to| f64::from(is_cut(from, to)));
        net.run([5_000, 20_000, 120_000][seed as usize % 3] + rng.u64(..15_000));
        net.loss = Box::new(|_, _| 0.0);
        net.watch(VERDICT_MS, |at, it| assert!(has_failed(dead)(it), "at {at}"));
        net.until(0, |it| it.host.others_alive() == count - 2).expect("all returns");
    });
}

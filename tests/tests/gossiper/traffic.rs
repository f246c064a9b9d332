//! How fast data travels, and what that costs. All times are virtual.

use std::time::Duration;

use plasmid_core::{Config, Gossiper, Host, LocalState, Secret};
use plasmid_tests::datagrams::{self, name};

use super::{cluster, cluster_with, fill, has_failed, join, seeds, set, stay_alive};

#[test]
fn a_write_spreads_in_a_few_hops_and_an_idle_member_sends_little() {
    let mut net = cluster(1, 32);
    net.run(40_000);
    assert!(net.run(10_000) <= 2_000);
    net.loss = Box::new(|_, _| 0.1);
    let mut times_ms = Vec::from_iter((0..5).map(|at| {
        set(&mut net, at, "news", b"1");
        net.until(5_000, |it| it.get(at, "news").is_some()).expect("the write")
    }));
    times_ms.sort_unstable();
    assert!(times_ms[2] <= 50, "{times_ms:?}");
}

#[test]
fn a_brief_round_repairs_a_lost_push_within_an_interval() {
    seeds(3, |seed| {
        let mut net = cluster(seed, 2);
        net.run(60_000);
        net.loss = Box::new(|_, _| 1.0);
        set(&mut net, 0, "news", &[7; 200]);
        net.loss = Box::new(|_, _| 0.0);
        net.until(1_050, |it| it.get(0, "news").is_some()).expect("the write");
    });
}

#[test]
fn busy_shared_keys_cost_under_three_times_their_size() {
    let mut net = cluster(1, 6);
    fill(&mut net, 0, 0..20_000);
    net.run(30_000);
    let mut rng = fastrand::Rng::with_seed(1);
    net.sent.fill(0);
    for step in 0..2_000 {
        let key = name(rng.usize(..20_000));
        net.processes[step % 6].host.set_shared(&key, &[7; 40], None).expect("a write");
        net.pump(step % 6);
        net.run(2 + step as u64 % 2);
    }
    // Each of five members gets each update, which has about 80 bytes.
    let bytes: u64 = net.sent.iter().sum();
    assert!(bytes < 3 * 5 * 2_000 * 80, "{bytes}");
}

#[test]
fn bulk_has_several_datagrams_for_each_round_trip() {
    for (loss, value_ms, keys_ms) in [(0.0, 3_000, 5_000), (0.1, 15_000, 20_000)] {
        let mut net = cluster(1, 2);
        (net.loss, net.delay_ms) = (Box::new(move |_, _| loss), (8, 12));
        set(&mut net, 0, "large", &vec![7; 1_000_000]);
        net.until(value_ms, |it| it.get(0, "large").is_some()).expect("the value");
        for key in 0..10_000 {
            net.processes[0].host.set_shared(&name(key), b"on", None).expect("a write");
        }
        net.pump(0);
        net.until(keys_ms, |it| it.host.view().held_count() == 10_002).expect("the keys");
    }
}

#[test]
fn sealed_datagrams_keep_the_smallest_budget() {
    let secret = Secret::new(Vec::from_iter((0..32).map(|at| at * 7))).expect("a secret");
    let config = Config { secrets: vec![secret], ..Config::default() };
    let mut net = cluster_with(1, 20, &config, |options| options.budget = 545);
    set(&mut net, 1, "large", &[7; 20_000]);
    net.until(5_000, |it| it.get(1, "large").is_some()).expect("the value");
}

#[test]
fn an_overload_keeps_the_limit_fails_nobody_and_ends() {
    seeds(2, |seed| {
        let config = Config { state: LocalState { history: false }, ..Config::default() };
        let limit = [2_000, 10_000][seed as usize % 2];
        let mut net = cluster_with(seed, 8, &config, |options| options.bytes_per_second = limit);
        net.loss = Box::new(|_, _| 0.1);
        net.sent.fill(0);
        for step in 0..300 {
            (0..8).for_each(|at| set(&mut net, at, &format!("k{}", step % 20), &[step as u8; 200]));
            stay_alive(&mut net, 0, 100);
        }
        for sent in &net.sent {
            assert!((10 * limit..32 * limit).contains(sent), "{sent} bytes");
        }
        let is_new = |value: &[u8]| value[0] == 299_u32 as u8;
        net.until(120_000, |it| (0..8).all(|id| it.get(id, "k19").is_some_and(is_new)))
            .expect("the end");
    });
}

#[test]
fn a_radio_with_one_round_a_minute_works() {
    seeds(2, |seed| {
        let mut net = cluster_with(seed, 5, &Config::default(), |options| {
            (options.interval, options.budget) = (Duration::from_secs(60), 512);
            options.bytes_per_second = 30;
        });
        (net.loss, net.delay_ms) = (Box::new(|_, _| 0.2), (1_000, 3_000));
        set(&mut net, 1, "news", &[7; 2_000]);
        net.until(1_800_000, |it| it.get(1, "news").is_some()).expect("the write");
        net.sent.fill(0);
        stay_alive(&mut net, 0, 3_600_000);
        assert!(net.sent.iter().all(|sent| *sent < 15 * 3_600), "{:?}", net.sent);
        net.stop(1);
        net.until(900_000, has_failed(1)).expect("a verdict within 15 intervals");
    });
}

#[test]
fn the_write_of_a_member_with_a_low_limit_spreads_among_fast_ones() {
    let mut net = cluster(1, 6);
    join(&mut net, |it| it.bytes_per_second = 100);
    net.run(310_000);
    set(&mut net, 6, "key", b"1");
    net.until(60_000, |it| it.get(6, "key").is_some()).expect("the write");
}

#[test]
fn finished_transfers_free_their_pins() {
    let mut net = cluster(1, 2);
    for key in (0..19).map(|number| format!("k{number}")) {
        for round in 0..40 {
            super::share(&mut net, 0, &key, &vec![round; 100_000]);
            net.run(50);
        }
        assert!(super::has_shared(&key)(&net.processes[1]), "{key}");
        net.run(3_000);
    }
}

#[test]
fn a_value_that_cannot_fit_is_not_fetched() {
    for kind in 0..4 {
        let mut config = Config::default();
        let limits = &mut config.limits;
        *(if kind < 2 { &mut limits.value_bytes } else { &mut limits.state_bytes }) = 100_000;
        let mut net = cluster_with(1, 1, &config, |_| {});
        join(&mut net, |_| {});
        net.run(3_000);
        [set, super::share][kind % 2](&mut net, 1, "large", &vec![1; 500_000]);
        let sent = net.run(30_000);
        assert!(sent < 100_000, "{sent} bytes of kind {kind}");
    }
}

#[test]
fn the_rest_of_a_lost_value_does_not_delay_a_newer_one() {
    let mut net = cluster(1, 3);
    super::share(&mut net, 2, "large", &vec![1; 1_000_000]);
    net.run(100);
    net.stop(2);
    net.run(20_000);
    super::share(&mut net, 0, "large", &[2; 10_000]);
    net.until(900, super::has_shared("large")).expect("the value");
}

#[test]
fn the_cost_of_steady_shared_writes_does_not_follow_the_number_of_keys() {
    let [few, many] = [2_000, 20_000].map(|keys| {
        let net = &mut cluster(1, 4);
        fill(net, 0, 0..keys);
        net.run(20_000);
        net.loss = Box::new(|_, _| 0.02);
        let mut bytes = 0;
        for key in 0..2_000 {
            fill(net, key % 4, key..key + 1);
            bytes += net.run(2);
            // The write of 1.5 seconds ago is everywhere.
            let old = name(key.wrapping_sub(750));
            let values =
                Vec::from_iter(net.processes.iter().map(|it| it.host.view().get_shared(&old)));
            assert!(values.iter().all(|value| *value == values[0]), "at {key} of {keys}");
        }
        bytes
    });
    assert!(many < few * 3 / 2, "{many} bytes instead of {few}");
}

/// Lets ten members write beside one that asks for 800 bytes a second. Returns the bytes that they
/// send to it in a second, and by how many seconds its oldest value lags in the end.
fn write_beside_a_slow_member(seed: u64, len: usize) -> (usize, u8) {
    let net = &mut super::Cluster::new(seed);
    (0..10).for_each(|_| join(net, |_| {}));
    net.run(500);
    net.link(10).upload = Some(1_000);
    net.link(10).download = Some(1_000);
    join(net, |it| it.bytes_per_second = 800);
    net.until(20_000, |it| it.host.others_alive() == 10).expect("a join");
    net.log = Some(Vec::new());
    for tenth in 0..600 {
        set(net, tenth % 10, "second", &vec![(tenth / 10) as u8; len]);
        stay_alive(net, 0, 100);
    }
    let received = net.log.iter().flatten().filter(|it| it.to == 10);
    let rate = received.map(|it| it.bytes.len()).sum::<usize>() / 60;
    let seconds = (0..10).map(|id| net.processes[10].get(id, "second").map_or(0, |it| it[0]));
    (rate, 59 - seconds.min().expect("ten members"))
}

/// The link has room for the short values, but not for the long ones.
const VALUE_LENS: [usize; 3] = [300, 16, 16];

#[test]
#[ignore = "a slow simulation"]
fn fast_members_keep_to_the_rate_of_a_slow_one() {
    for seed in 1..=6 {
        let len = VALUE_LENS[seed as usize % 3];
        let (rate, lag) = write_beside_a_slow_member(seed, len);
        assert!(rate <= 900, "{rate} bytes a second with the seed {seed}");
        assert!(len > 16 || lag <= 4, "{lag} seconds");
    }
}

/// Pings have no share of the rate. About one run in a hundred has so many that it fills the link.
#[test]
fn fast_members_never_overrun_a_slow_one() {
    seeds(3, |seed| {
        let len = VALUE_LENS[seed as usize % 3];
        let (rate, lag) = write_beside_a_slow_member(seed, len);
        assert!(rate <= 1_100, "{rate} bytes a second");
        assert!(len > 16 || lag <= 15, "{lag} seconds");
    });
}

/// Such a datagram could carry a message that has long expired.
#[test]
fn a_queued_datagram_does_not_outlast_a_pause() {
    let net = &mut cluster(1, 4);
    let member = &mut net.processes[0];
    let gossiper = member.gossiper.as_mut().expect("a gossiper");
    let now = Duration::from_millis(net.now_ms);
    for at in 0..4 {
        // The answers to these rounds wait in the queue.
        let process = datagrams::process(100 + at, net.now_ms);
        let mut stranger = Host::new(&name(100 + at), process, Config::default()).expect("a host");
        let mut other =
            Gossiper::new(&mut stranger, datagrams::options(100 + at)).expect("options");
        let (_, syn) = other.transmit(&mut stranger, now).expect("a call to the seed");
        gossiper.receive(&mut member.host, &syn, &name(100 + at), now).expect("a valid round");
    }
    let later = now + Duration::from_secs(60);
    while let Some((address, _)) = gossiper.transmit(&mut member.host, later) {
        assert!((0..4).any(|at| address == name(at)), "a late answer");
    }
}

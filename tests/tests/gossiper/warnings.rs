//! A gossiper warns if it cannot do its job, and only then.

use plasmid_core::{Config, Gossiper, Secret};
use plasmid_tests::datagrams::{Member, name, options};
use plasmid_tests::kit::next_warning;

use super::{Cluster, NOBODY, cluster, cluster_with, join, set, share};

fn warnings(net: &mut Cluster, at: usize) -> String {
    std::iter::from_fn(|| next_warning(&mut net.processes[at].host)).collect()
}

#[track_caller]
fn expect_warning(net: &mut Cluster, at: usize, text: &str) {
    net.run(70_000);
    let warnings = warnings(net, at);
    assert!(warnings.contains(text), "{warnings:?}");
}

#[test]
fn losses_deaths_and_reused_addresses_cause_no_warning() {
    let net = &mut cluster(1, 5);
    net.loss = Box::new(|_, _| 0.3);
    set(net, 2, "large", &vec![7; 100_000]);
    net.stop(0);
    net.processes[1] = Member::new(9, net.now_ms, Config::default(), options(1));
    net.run(300_000);
    (2..5).for_each(|at| assert_eq!(warnings(net, at), ""));
}

#[test]
fn a_silent_seed() {
    let net = &mut Cluster::new(1);
    join(net, |it| it.seeds = vec![name(NOBODY)]);
    (0..2).for_each(|_| expect_warning(net, 0, "the seed 'h99' does not answer"));
}

#[test]
fn an_address_that_leads_to_another_host() {
    let net = &mut cluster(1, 2);
    join(net, |it| it.address = name(1));
    (0..2).for_each(|at| expect_warning(net, at, "the member 'h2' has the address 'h1'"));
}

#[test]
fn an_address_that_leads_to_another_host_in_a_larger_cluster() {
    let net = &mut cluster(1, 8);
    join(net, |it| it.address = name(1));
    net.run(120_000);
    assert!((0..8).any(|at| warnings(net, at).contains("the member 'h8' has the address 'h1'")));
}

#[test]
fn a_link_that_drops_large_datagrams() {
    let net = &mut cluster(1, 2);
    net.link(1).mtu = Some(1_072);
    set(net, 0, "large", &[7; 3_000]);
    expect_warning(net, 1, "the peer at 'h0' answers pings, but no updates");
    assert!(net.run(60_000) < 60 * 5_000);
}

#[test]
fn a_second_process_with_the_same_id() {
    let net = &mut cluster(1, 1);
    net.add(Member::new(0, net.now_ms, Config::default(), options(1)));
    expect_warning(net, 0, "another process at 'h1' uses this host's id");
}

#[test]
fn a_second_gossiper_for_one_host() {
    let net = &mut cluster(1, 1);
    Gossiper::new(&mut net.processes[0].host, options(7)).expect("valid options");
    expect_warning(net, 0, "this host has a second gossiper at 'h7'");
}

#[test]
fn an_update_beyond_a_limit() {
    let mut config = Config::default();
    config.limits.value_bytes = 100;
    let net = &mut cluster_with(1, 1, &config, |_| {});
    join(net, |_| {});
    share(net, 1, "large", &[7; 200]);
    expect_warning(net, 0, "lacks the shared key 'large', because of its limit value_bytes");
}

#[test]
fn a_write_from_the_future() {
    let net = &mut cluster(1, 2);
    net.processes[1].skew_ms = 730 * 86_400_000;
    net.run(2_000);
    share(net, 1, "flag", b"on");
    (0..2).for_each(|at| expect_warning(net, at, "h0 has refused a shared key that h1 wrote"));
}

#[test]
fn a_budget_without_room_for_a_new_secret() {
    let net = &mut cluster_with(1, 2, &Config::default(), |it| it.budget = 512);
    let secret = Secret::new(Vec::from_iter((0..32).map(|at| at * 7))).expect("a secret");
    net.processes[1].host.set_secrets(vec![secret]).expect("a valid secret");
    expect_warning(net, 1, "raise its `budget`");
}

#[test]
fn a_seed_that_dies_before_the_host_is_ready() {
    let net = &mut cluster(1, 1);
    share(net, 0, "large", &vec![7; 1_000_000]);
    net.run(1_000);
    join(net, |_| {});
    net.run(100);
    net.stop(0);
    expect_warning(net, 1, "is still not ready");
}

fn failing_seeds(net: &Cluster, at: usize) -> u64 {
    let Member { host, gossiper: Some(gossiper), .. } = &net.processes[at] else { unreachable!() };
    let counters = gossiper.counters(host);
    counters.into_iter().find(|(name, _)| *name == "failing_seeds").expect("the counter").1
}

#[test]
fn a_member_that_has_lost_all_its_peers() {
    let net = &mut cluster(1, 4);
    net.loss = Box::new(|_, to| f64::from(to == 3));
    expect_warning(net, 3, "all other members have failed");
    assert_eq!([2, 3].map(|at| failing_seeds(net, at)), [0, 1]);
    net.loss = Box::new(|_, _| 0.0);
    net.run(5_000);
    assert_eq!(failing_seeds(net, 3), 0);
}

#[test]
fn a_seed_fails_that_has_left() {
    let net = &mut cluster(1, 3);
    net.processes[0].host.leave().expect("a present host");
    net.pump(0);
    net.stop(0);
    net.run(15_000);
    assert_eq!([1, 2].map(|at| failing_seeds(net, at)), [1, 1]);
}

#[test]
fn a_founder_that_meets_an_older_cluster() {
    let net = &mut cluster(1, 3);
    net.stop(0);
    net.run(30_000);
    net.loss = Box::new(|_, _| 1.0);
    net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
    net.pump(0);
    net.until(4_000, Member::is_ready).expect("readiness");
    net.loss = Box::new(|_, _| 0.0);
    expect_warning(net, 0, "has now met an older one");
    (1..3).for_each(|at| assert_eq!(warnings(net, at), ""));
}

#[test]
fn members_that_have_waited_for_their_founder_are_no_older_cluster() {
    let net = &mut Cluster::new(1);
    (0..5).for_each(|_| join(net, |it| it.seeds = vec![name(5)]));
    net.run(30_000);
    join(net, |it| it.seeds = vec![name(5)]);
    net.run(60_000);
    assert!(net.processes.iter().all(Member::is_ready));
    assert!((0..6).all(|at| !warnings(net, at).contains("older")));
}

#[test]
fn newcomers_with_slow_clocks_are_no_older_cluster() {
    let net = &mut cluster(1, 2);
    net.run(20_000);
    net.delay_ms = (5, 50);
    for at in 2..12 {
        let options = options(at).seed(name(1));
        let mut member = Member::new(at, net.now_ms - 60_000, Config::default(), options);
        member.skew_ms = -60_000;
        net.add(member);
        net.run(1_000);
    }
    (0..12).for_each(|at| assert_eq!(warnings(net, at), ""));
}

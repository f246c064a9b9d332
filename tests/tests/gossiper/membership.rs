//! Joining, moving and leaving.

use std::time::Duration;

use plasmid_core::Config;
use plasmid_tests::datagrams::{Member, name, options};

use super::{
    Cluster, VERDICT_MS, cluster, cluster_with, gossiper, has_failed, is_alive, join, seeds, set,
    stay_alive,
};

#[test]
fn a_seed_can_be_added_later_and_can_start_later() {
    let mut net = cluster(1, 3);
    join(&mut net, |it| it.seeds.clear());
    gossiper(&mut net, 1).add_seed(&name(4)).expect("a seed");
    net.run(60_000);
    join(&mut net, |it| it.seeds = vec![name(3)]);
    net.until(10_000, |it| it.host.others_alive() == 4).expect("one cluster");
}

#[test]
fn a_partition_heals_even_after_evictions() {
    seeds(4, |seed| {
        let evict_after = Some(Duration::from_secs(60 * (seed % 2)));
        let mut net = cluster_with(seed, 10, &Config::default(), |it| it.evict_after = evict_after);
        net.loss = Box::new(|from, to| if from % 2 == to % 2 { 0.1 } else { 1.0 });
        net.until(VERDICT_MS, |it| it.host.others_alive() == 4).expect("two clusters");
        set(&mut net, 1, "news", b"1");
        net.run(300_000);
        net.loss = Box::new(|_, _| 0.1);
        let is_whole = |it: &Member| it.host.others_alive() == 9 && it.get(1, "news").is_some();
        net.until(VERDICT_MS, is_whole).expect("one cluster");
        net.run(5_000);
        stay_alive(&mut net, 0, 30_000);
    });
}

#[test]
fn a_member_returns_at_another_address_and_its_old_one_is_reused() {
    let mut net = cluster(1, 4);
    net.processes[1] = Member::new(9, net.now_ms, Config::default(), options(1));
    net.until(VERDICT_MS, has_failed(1)).expect("the new host does not answer for the old one");
    net.add(Member::new(1, net.now_ms, Config::default(), options(4)));
    net.until(2_000, is_alive(1)).expect("a return");
    net.run(10_000);
    let changes = net.processes[0].host.member_change_count();
    net.run(60_000);
    assert_eq!(net.processes[0].host.member_change_count(), changes, "nobody doubts it");
}

#[test]
fn the_only_seed_restarts_without_its_state() {
    for down_ms in [0, 60_000] {
        let mut net = cluster(1, 4);
        net.stop(0);
        net.run(down_ms);
        net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
        net.pump(0);
        net.until(7_000, |it| it.host.others_alive() == 3).expect("one cluster");
        stay_alive(&mut net, 0, 30_000);
    }
}

/// Lets a member leave, and stops it as soon as it may.
fn leave(net: &mut Cluster, at: usize) -> Option<u64> {
    net.processes[at].host.leave().expect("a present host");
    net.pump(at);
    let has_left =
        |it: &Member| it.gossiper.as_ref().is_some_and(|gossiper| gossiper.has_left(&it.host));
    let time_ms = net.until(VERDICT_MS, |it| it.host.id() != name(at) || has_left(it));
    net.stop(at);
    time_ms
}

#[test]
fn the_last_member_can_leave() {
    let mut net = cluster(1, 2);
    assert!(leave(&mut net, 0).is_some_and(|ms| (20..100).contains(&ms)));
    assert_eq!(leave(&mut net, 1), Some(0));
}

#[test]
fn a_member_appears_when_its_clock_is_corrected() {
    let (mut net, years_ms) = (cluster(1, 2), 730 * 86_400_000);
    let mut member = Member::new(2, net.now_ms + years_ms, Config::default(), options(2));
    member.skew_ms = years_ms as i64;
    net.add(member);
    set(&mut net, 2, "news", b"1");
    assert_eq!(net.until(30_000, is_alive(2)), None);
    net.processes[2].skew_ms = 0;
    net.until(5_000, |it| it.get(2, "news").is_some()).expect("the member");

    // Now its clock is the wrong one, so it keeps its generation.
    let generation = net.processes[2].host.generation();
    net.processes[2].skew_ms = -(years_ms as i64);
    net.run(30_000);
    assert_eq!(net.processes[2].host.generation(), generation);
}

#[test]
fn gossipers_publish_their_version() {
    let net = cluster(1, 3);
    let Member { host, gossiper, .. } = &net.processes[0];
    let members = gossiper.as_ref().expect("a gossiper").members(host);
    let versions = Vec::from_iter(members.iter().map(|member| member.version.as_deref()));
    assert_eq!(versions, [Some(env!("CARGO_PKG_VERSION")); 3]);
}

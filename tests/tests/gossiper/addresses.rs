//! Seeds and published addresses are only hints.

use std::time::Duration;

use plasmid_core::{Config, GossiperConfig};
use plasmid_tests::datagrams::{Member, SERVICE, name};

use super::{
    Cluster, NOBODY, calls_to, cluster, cluster_with, gossiper, join, seeds, set, stay_alive,
};

#[test]
fn the_name_of_a_service_joins_clusters_that_have_never_met() {
    seeds(4, |seed| {
        let net = &mut Cluster::new(seed);
        net.loss = Box::new(|from, to| f64::from(from % 2 != to % 2));
        (0..6).for_each(|_| join(net, |it| it.seeds = vec![name(SERVICE)]));
        net.until(120_000, |it| it.host.others_alive() == 2).expect("two clusters");
        net.run(60_000);
        net.loss = Box::new(|_, _| 0.0);
        net.until(60_000, |it| it.host.others_alive() == 5).expect("one cluster");
        net.run(10_000);
        assert!((10..=14).contains(&calls_to(net, SERVICE, 60_000)));
    });
}

#[test]
fn each_added_seed_is_called_at_once_and_a_removed_one_never() {
    let net = &mut cluster(1, 1);
    for is_known in [false, true] {
        net.log = Some(Vec::new());
        gossiper(net, 0).add_seed(&name(NOBODY)).expect("a valid address");
        net.pump(0);
        assert!(net.log.iter().flatten().any(|it| it.to == NOBODY), "{is_known}");
    }
    gossiper(net, 0).remove_seed(&name(NOBODY));
    assert_eq!(calls_to(net, NOBODY, 60_000), 0);
}

#[test]
fn old_seeds_make_room_but_the_first_ones_stay() {
    let net = &mut cluster(1, 1);
    (1..3).for_each(|_| join(net, |it| it.seeds.clear()));
    for at in [1].into_iter().chain(NOBODY..NOBODY + 1_100).chain([2]) {
        gossiper(net, 0).add_seed(&name(at)).expect("a valid address");
    }
    net.until(5_000, |it| it.host.others_alive() == 2).expect("one cluster");
    let Member { host, gossiper: Some(gossiper), .. } = &net.processes[0] else { unreachable!() };
    assert!(gossiper.counters(host).contains(&("failing_seeds", 1_022)));
}

#[test]
fn the_address_of_an_evicted_member_is_called_for_an_hour() {
    let evict_soon = |it: &mut GossiperConfig| it.evict_after = Some(Duration::from_secs(60));
    let net = &mut cluster_with(1, 2, &Config::default(), evict_soon);
    net.stop(1);
    net.run(3_500_000);
    assert_ne!(calls_to(net, 1, 300_000), 0);
    assert_eq!(calls_to(net, 1, 60_000), 0);
}

#[test]
fn a_member_behind_nat_is_called_where_it_answers() {
    seeds(3, |seed| {
        let net = &mut cluster(seed, 3);
        net.link(3).has_nat = true;
        join(net, |it| it.address = name(NOBODY));
        net.run(30_000);
        set(net, 3, "log", &vec![7; 100_000]);
        net.until(2_000, |it| it.get(3, "log").is_some()).expect("the value");
        stay_alive(net, 0, 60_000);
        // If the member has named a relay, only that one needs its true address.
        let has_true_addresses = |Member { host, gossiper, .. }: &Member| {
            let members = gossiper.as_ref().expect("a gossiper").members(host);
            members.into_iter().map(|it| it.address).eq((0..4).map(|at| Some(name(at))))
        };
        assert!(net.processes[..3].iter().any(has_true_addresses));
    });
}

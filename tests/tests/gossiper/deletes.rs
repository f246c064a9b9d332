//! Deleted keys stay deleted while all members are replaced, and one is away. Keys end on time.

use std::time::Duration;

use fastrand::Rng;
use plasmid_core::Config;
use plasmid_tests::datagrams::{Member, name, options};
use plasmid_tests::search;

use super::{Cluster, cluster_with, seeds, share};

const MEMBERS: usize = 3;
const AWAY: usize = MEMBERS;

/// Runs until `is_done`, while a member keeps writing. So no two members ever have the same keys.
fn run_busy(net: &mut Cluster, writer: usize, is_done: impl Fn(&Cluster) -> bool) {
    for _ in 0..3_000 {
        if is_done(net) {
            return;
        }
        let now = net.now_ms;
        share(net, writer, &format!("hot/{}", now % 7), &now.to_be_bytes());
        net.run(20);
    }
    panic!("the wait does not end");
}

/// Replaces a member as soon as it has left, and waits only until its successor is ready.
fn replace(net: &mut Cluster, at: usize, config: &Config) {
    let writer = (at + 1) % MEMBERS;
    net.processes[at].host.leave().expect("a departure");
    net.pump(at);
    run_busy(net, writer, |net| {
        let Member { host, gossiper, .. } = &net.processes[at];
        gossiper.as_ref().is_some_and(|it| it.has_left(host))
    });
    let options = options(at).seed(name(writer));
    net.processes[at] = Member::new(10 + at, net.now_ms, config.clone(), options);
    net.pump(at);
    run_busy(net, writer, |net| net.processes[at].is_ready());
}

search!(a_deploy_brings_no_deleted_key_back, quick: 4, long: 40);
fn a_deploy_brings_no_deleted_key_back(runs: u64) {
    seeds(runs, deploy);
}

#[test]
fn a_leaver_that_forgets_its_deletes_during_the_hand_over_brings_no_key_back() {
    deploy(1_598_371_138);
}

fn deploy(seed: u64) {
    let rng = &mut Rng::with_seed(seed);
    let remembered = rng.usize(4..1_000);
    let config = Config { remembered, ..Config::default() };
    let net = &mut cluster_with(seed, MEMBERS + 1, &config, |_| {});
    net.delay_ms = (5, rng.u64(5..60));
    let keys = Vec::from_iter((0..rng.usize(1..900)).map(|key| format!("session/{key}")));
    keys.iter().for_each(|key| share(net, rng.usize(..MEMBERS), key, b"valid"));
    net.until(30_000, |it| it.host.view().shared_len() == keys.len()).expect("the keys");

    net.loss = Box::new(|from, to| f64::from(from == AWAY || to == AWAY));
    for key in &keys {
        let host = &mut net.processes[rng.usize(..MEMBERS)].host;
        host.delete_shared(key.as_bytes()).expect("a delete");
    }
    (0..MEMBERS).for_each(|at| replace(net, at, &config));
    for key in (0..=remembered).map(name) {
        net.run(1);
        let host = &mut net.processes[0].host;
        host.set_shared(&key, b"", None).expect("a write");
        host.delete_shared(&key).expect("a delete");
    }
    net.run(10_000);

    net.loss = Box::new(|_, _| 0.0);
    net.run(60_000);
    for (at, member) in net.processes.iter().enumerate() {
        let back =
            keys.iter().filter(|key| member.host.view().get_shared(key.as_bytes()).is_some());
        assert_eq!(back.count(), 0, "deleted keys are back at {at}");
    }
}

#[test]
fn the_key_of_a_lost_member_ends_with_its_ttl() {
    // The news fit into a push, into a round, or only into a transfer.
    for count in [1, 100, 5_000] {
        let net = &mut cluster_with(1, MEMBERS, &Config::default(), |_| {});
        net.run(10_000);
        let end_ms = net.now_ms + 30_000;
        let host = &mut net.processes[0].host;
        host.tick(Duration::from_millis(net.now_ms));
        for key in (0..count).map(name) {
            host.set_expiring(&key, b"", Duration::from_secs(30)).expect("a small value");
        }
        let id = host.id().to_vec();
        net.run(10_000);
        net.loss = Box::new(|from, to| f64::from(from == 0 || to == 0));
        for (until_ms, shown) in [(end_ms - 1_500, count), (end_ms + 1_500, 0)] {
            net.run(until_ms - net.now_ms);
            for member in &net.processes {
                assert_eq!(member.host.participant(&id).map(|it| it.len()), Some(shown));
            }
        }
    }
}

//! Mixes service names, NAT, reused addresses, unequal links and a small MTU with loss, partitions,
//! deaths and writes. In the end, all members must be ready, and agree on the keys and the living.

use std::collections::BTreeMap;

use fastrand::Rng;
use plasmid_core::{Config, MemberState};
use plasmid_tests::datagrams::{Member, SERVICE, name, options};
use plasmid_tests::search;

use super::{Cluster, NOBODY, cluster, fill, seeds};

/// The shared keys that the cluster has before its first fault.
const KEYS: usize = 300;

/// Starts a process with a random kind of link. It can take over the address of another one.
fn start(net: &mut Cluster, rng: &mut Rng) {
    let at = rng.usize(2..=net.processes.len().min(7));
    let (mut options, link) = (options(at), net.link(at));
    options.seeds.push(name(SERVICE));
    *link = Default::default();
    match rng.u8(..5) {
        0 => (link.has_nat, options.address) = (true, name(NOBODY)),
        1 => options.address = name(rng.usize(1..at)),
        2 => {
            (link.upload, link.download) = (Some(5_000), Some(5_000));
            options.bytes_per_second = 4_000;
        }
        _ => {}
    }
    let member = Member::new(at + 10 * rng.usize(..3), net.now_ms, Config::default(), options);
    match net.processes.get_mut(at) {
        Some(old) => *old = member,
        None => net.add(member),
    }
    net.pump(at);
}

/// The own key of each live member.
fn living(member: &Member) -> BTreeMap<&[u8], Option<&[u8]>> {
    let all = member.host.view().participants().into_iter();
    let alive = all.filter(|it| it.member_state() == MemberState::Alive);
    alive.map(|it| (it.id(), it.get(b"own"))).collect()
}

fn address_at(member: &Member, id: &[u8]) -> Option<Vec<u8>> {
    let known = member.gossiper.as_ref()?.members(&member.host);
    known.into_iter().find(|it| it.id == id)?.address
}

search!(all_agree_in_the_end, quick: 10, long: 200);
fn all_agree_in_the_end(runs: u64) {
    seeds(runs, |seed| {
        let (net, rng) = (&mut cluster(seed, 2), &mut Rng::with_seed(seed));
        fill(net, 0, 0..KEYS);
        net.run(5_000);
        net.delay_ms = (5, rng.u64(5..100));
        for _ in 0..40 {
            let at = rng.choice(Vec::from_iter(net.running())).expect("a process");
            let (loss, first) = (rng.f64() * 0.3, rng.usize(..KEYS));
            let value = vec![rng.u8(..); rng.usize(..5_000)];
            match rng.u8(..10) {
                0..2 => start(net, rng),
                2 if at > 1 => net.stop(at),
                3 => net.link(at).mtu = rng.bool().then_some(900),
                4 => net.loss = Box::new(move |_, _| loss),
                5 => net.loss = Box::new(move |from, to| f64::from((from > at) != (to > at))),
                6 => super::set(net, at, "own", &value),
                7 => super::share(net, at, &format!("h{first}"), &value),
                _ => fill(net, at, first..KEYS),
            }
            net.run(rng.u64(1..5_000));
        }
        net.loss = Box::new(|_, _| 0.0);
        (0..8).for_each(|at| net.link(at).mtu = None);
        net.run(120_000);
        let host = &net.processes[0].host;
        for at in net.running() {
            let member = &net.processes[at];
            assert!(member.is_ready(), "{at} is not ready");
            assert_eq!(living(member).len(), net.running().count(), "at {at}");
            assert!(living(member) == living(&net.processes[0]), "{at} has other own keys");
            assert!(member.host.view().shared_entries() == host.view().shared_entries(), "at {at}");
            // Only its relays need the true address of a member.
            let mut others = net.running().filter(|other| *other != at);
            let id = member.host.id();
            assert!(others.any(|other| address_at(&net.processes[other], id) == Some(name(at))));
        }
    });
}

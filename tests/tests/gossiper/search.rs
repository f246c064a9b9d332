//! Mixes service names, NAT, reused addresses, unequal and shared links and a small MTU with loss,
//! partitions, deaths and writes. In the end, all members must be ready, agree on the living, and
//! have what the programs wrote.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, MemberState};
use plasmid_tests::datagrams::{Member, SERVICE, name, options};
use plasmid_tests::search;

use super::{Cluster, NOBODY, cluster, seeds};

/// The shared keys that the cluster has before its first fault.
const KEYS: usize = 300;

/// What the programs have written.
#[derive(Default)]
struct Written {
    /// The value of the key `own` of the process at each address.
    own: BTreeMap<usize, Vec<u8>>,
    /// The writes of each shared key, oldest first. All clocks are right, so the last one wins.
    shared: BTreeMap<Vec<u8>, Vec<Write>>,
}

struct Write {
    value: Vec<u8>,
    /// Whether its last copy has ended with a process. A datagram under way can still have it.
    may_be_lost: bool,
}

impl Written {
    fn set_own(&mut self, net: &mut Cluster, at: usize, value: &[u8]) {
        super::set(net, at, "own", value);
        self.own.insert(at, value.to_vec());
    }

    fn share(&mut self, net: &mut Cluster, at: usize, keys: Range<usize>, value: &[u8]) {
        // These programs keep their own time, which a host learns only from ticks.
        net.processes[at].host.tick(Duration::from_millis(net.now_ms));
        for key in keys.map(name) {
            net.processes[at].host.set_shared(&key, value, None).expect("a write");
            let write = Write { value: value.to_vec(), may_be_lost: false };
            self.shared.entry(key).or_default().push(write);
        }
        net.pump(at);
    }

    /// Ends the process at an address, if one runs there. It has no storage, so the writes that no
    /// other process has received end with it.
    fn kill(&mut self, net: &mut Cluster, at: usize) {
        if !net.running().any(|running| running == at) {
            return;
        }
        net.stop(at);
        self.own.remove(&at);
        for (key, writes) in &mut self.shared {
            let reached = |at: usize| reached(&net.processes[at], key, writes);
            let by_others = net.running().map(reached).max().expect("a process");
            let by_killed = reached(at);
            for write in writes.iter_mut().take(by_killed).skip(by_others) {
                // Excuse: The last copy.
                write.may_be_lost = true;
            }
        }
    }

    /// Checks that a member has the own key of each running process, and the last shared writes.
    fn check(&self, net: &Cluster, at: usize) {
        let member = &net.processes[at];
        let own = |at: usize| (net.processes[at].host.id(), self.own.get(&at).map(Vec::as_slice));
        let expected = BTreeMap::from_iter(net.running().map(own));
        assert!(living(member) == expected, "{at} has other own keys than the programs wrote");
        for (key, writes) in &self.shared {
            let missed = &writes[reached(member, key, writes)..];
            let key = key.escape_ascii();
            assert!(missed.iter().all(|write| write.may_be_lost), "{at} lacks a write of {key}");
        }
    }
}

/// The number of the `writes` of a key up to the one whose value a member has.
fn reached(member: &Member, key: &[u8], writes: &[Write]) -> usize {
    let Some(value) = member.host.view().get_shared(key) else { return 0 };
    1 + writes.iter().rposition(|write| write.value == value).expect("a value that was written")
}

/// Starts a process with a random kind of link. It can take over the address of another one.
fn start(net: &mut Cluster, rng: &mut Rng, written: &mut Written) {
    let at = rng.usize(2..=net.processes.len().min(7));
    written.kill(net, at);
    net.stop_tcp(at);
    let (mut options, link) = (options(at), net.link(at));
    options.seeds.push(name(SERVICE));
    *link = Default::default();
    match rng.u8(..6) {
        0 => (link.has_nat, options.address) = (true, name(NOBODY)),
        1 => options.address = name(rng.usize(1..at)),
        2 => {
            (link.upload, link.download) = (Some(5_000), Some(5_000));
            options.bytes_per_second = 4_000;
        }
        3 => {
            link.upload = Some(50_000);
            link.download = Some(50_000);
            link.queue_ms = Some(200);
            link.has_policer = rng.bool();
            net.start_tcp(NOBODY, at);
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

search!(all_agree_in_the_end, quick: 10, long: 80);
fn all_agree_in_the_end(runs: u64) {
    seeds(runs, |seed| {
        let (net, rng) = (&mut cluster(seed, 2), &mut Rng::with_seed(seed));
        let written = &mut Written::default();
        written.share(net, 0, 0..KEYS, &net.now_ms.to_be_bytes());
        net.run(5_000);
        net.delay_ms = (5, rng.u64(5..100));
        for _ in 0..40 {
            let at = rng.choice(Vec::from_iter(net.running())).expect("a process");
            let (loss, first) = (rng.f64() * 0.3, rng.usize(..KEYS));
            let value = vec![rng.u8(..); rng.usize(..5_000)];
            match rng.u8(..10) {
                0..2 => start(net, rng, written),
                2 if at > 1 => written.kill(net, at),
                3 => net.link(at).mtu = rng.bool().then_some(900),
                4 => net.loss = Box::new(move |_, _| loss),
                5 => net.loss = Box::new(move |from, to| f64::from((from > at) != (to > at))),
                6 => written.set_own(net, at, &value),
                7 => written.share(net, at, first..first + 1, &value),
                _ => written.share(net, at, first..KEYS, &net.now_ms.to_be_bytes()),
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
            written.check(net, at);
            assert!(member.host.view().shared_entries() == host.view().shared_entries(), "at {at}");
            // Only its relays need the true address of a member.
            let mut others = net.running().filter(|other| *other != at);
            let id = member.host.id();
            assert!(others.any(|other| address_at(&net.processes[other], id) == Some(name(at))));
        }
    });
}

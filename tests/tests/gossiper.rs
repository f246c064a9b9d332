//! Gossipers on a simulated network, in virtual time.

mod addresses;
mod bounds;
mod deletes;
mod failures;
mod leaving;
mod membership;
mod monitoring;
mod readiness;
mod rest;
mod search;
mod settings;
mod sharing;
mod strangers;
mod traffic;
mod transfers;
mod waiting;
mod warnings;
mod world;

use plasmid_core::{Config, Gossiper, GossiperConfig, MemberState};
use plasmid_tests::datagrams::{Member, Network, name, options};
use plasmid_tests::seeds::{Coverage, run_all};

type Cluster = Network<Member>;

/// The default failure timeout, and the five seconds that a verdict may take beyond it.
const VERDICT_MS: u64 = 15_000;

/// An address at which nobody runs.
const NOBODY: usize = 99;

/// Runs a test with some seeds.
fn seeds(count: u64, test: impl Fn(u64) + Sync) {
    run_all(count, &[], |seed| {
        test(seed);
        Coverage::new()
    });
}

fn cluster(seed: u64, count: usize) -> Cluster {
    cluster_with(seed, count, &Config::default(), |_| {})
}

/// Starts members that have one seed, and waits until each knows all.
fn cluster_with(
    seed: u64,
    count: usize,
    config: &Config,
    change: impl Fn(&mut GossiperConfig),
) -> Cluster {
    let (mut net, mut interval_ms) = (Network::new(seed), 0);
    for at in 0..count {
        let mut options = options(at);
        change(&mut options);
        interval_ms =
            if options.interval.is_zero() { 1000 } else { options.interval.as_millis() as u64 };
        net.add(Member::new(at, net.now_ms, config.clone(), options));
    }
    net.until(20 * interval_ms, |it| it.host.view().count() == count).expect("all have joined");
    net.run(3 * interval_ms);
    net
}

/// Starts a member at the next address.
fn join(net: &mut Cluster, change: impl FnOnce(&mut GossiperConfig)) {
    let at = net.processes.len();
    let mut options = options(at);
    change(&mut options);
    net.add(Member::new(at, net.now_ms, Config::default(), options));
}

fn gossiper(net: &mut Cluster, at: usize) -> &mut Gossiper {
    net.processes[at].gossiper.as_mut().expect("a gossiper")
}

/// Counts the datagrams to an address in some time.
fn calls_to(net: &mut Cluster, to: usize, ms: u64) -> usize {
    net.log = Some(Vec::new());
    net.run(ms);
    net.log.take().iter().flatten().filter(|it| it.to == to).count()
}

/// Sets shared keys to the present time.
fn fill(net: &mut Cluster, at: usize, keys: std::ops::Range<usize>) {
    let value = net.now_ms.to_be_bytes();
    for key in keys {
        net.processes[at].host.set_shared(&name(key), &value, None).expect("a write");
    }
    net.pump(at);
}

fn set(net: &mut Cluster, at: usize, key: &str, value: &[u8]) {
    net.processes[at].host.set(key.as_bytes(), value).expect("a write");
    net.pump(at);
}

fn share(net: &mut Cluster, at: usize, key: &str, value: &[u8]) {
    net.processes[at].host.set_shared(key.as_bytes(), value, None).expect("a write");
    net.pump(at);
}

fn has_shared(key: &str) -> impl Fn(&Member) -> bool {
    move |member| member.host.view().get_shared(key.as_bytes()).is_some()
}

fn has_failed(id: usize) -> impl Fn(&Member) -> bool {
    move |member| member.state(id) == Some(MemberState::Failed)
}

fn is_alive(id: usize) -> impl Fn(&Member) -> bool {
    move |member| member.state(id) == Some(MemberState::Alive)
}

/// Checks that the members from `first` on stay alive for each other.
#[track_caller]
fn stay_alive(net: &mut Cluster, first: usize, ms: u64) {
    if let Some(verdict) = wrong_verdict(net, first, ms) {
        panic!("{verdict}");
    }
}

/// Runs for some time. If a member from `first` on fails for another one, describes the first case.
fn wrong_verdict(net: &mut Cluster, first: usize, ms: u64) -> Option<String> {
    let (count, mut seen) = (net.processes.len(), vec![0; net.processes.len()]);
    let mut verdict = None;
    net.watch(ms, |at, member| {
        let changes = member.host.member_change_count();
        if at >= first
            && std::mem::replace(&mut seen[at], changes) != changes
            && let Some(id) = (first..count).find(|id| !is_alive(*id)(member))
        {
            verdict.get_or_insert_with(|| format!("{id} has failed at {at}"));
        }
    });
    verdict
}

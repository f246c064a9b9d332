//! Replays, junk, and hosts without a gossiper.

use plasmid_core::{Config, Host, MemberState};
use plasmid_tests::datagrams::{Datagram, Member, Process as _, name, options, process};
use plasmid_tests::kit::next_warning;

use super::{Cluster, NOBODY, VERDICT_MS, cluster, cluster_with, has_failed, set, stay_alive};

/// Returns the datagrams of all kinds that the member 1 sends in a busy time.
fn record(net: &mut Cluster) -> Vec<Datagram> {
    net.log = Some(Vec::new());
    (0..2).for_each(|at| set(net, at, "large", &[7; 50_000]));
    net.run(5_000);
    set(net, 1, "small", b"1");
    net.run(5_000);
    net.log.take().into_iter().flatten().filter(|it| it.from == 1).collect()
}

#[test]
fn replays_neither_keep_a_member_alive_nor_revive_it() {
    let mut net = cluster(1, 3);
    let recorded = record(&mut net);
    net.stop(1);
    for tenth in 0..250 {
        recorded.iter().skip(tenth % 5).step_by(5).for_each(|it| net.send(it.clone()));
        net.watch(100, |_, it| assert!(100 * (tenth as u64) < VERDICT_MS || has_failed(1)(it)));
    }
}

#[test]
fn an_address_that_has_never_answered_gets_one_datagram_for_each() {
    let mut net = cluster(1, 2);
    for datagram in record(&mut net) {
        // A host that knows no member has only the sender's address to turn to.
        let mut new = Member::new(5, net.now_ms, Config::default(), options(0));
        for member in [&mut new, &mut net.processes[0]] {
            member.receive(&datagram.bytes, NOBODY, net.now_ms);
            let sent = (0..30).flat_map(|step| member.transmit(net.now_ms + 250 * step));
            assert!(sent.filter(|(to, _)| *to == NOBODY).count() <= 1);
        }
    }
}

#[test]
fn replays_from_elsewhere_do_not_move_a_silent_member() {
    let mut net = cluster(1, 2);
    let recorded = record(&mut net);
    net.stop(1);
    for datagram in recorded {
        net.send(Datagram { from: NOBODY, ..datagram });
        assert!(super::calls_to(&mut net, NOBODY, 1_000) <= 1);
    }
    assert_eq!(super::calls_to(&mut net, NOBODY, 30_000), 0);
}

#[test]
fn damaged_and_foreign_datagrams_change_nothing_and_cause_a_warning() {
    let mut net = cluster(1, 2);
    let other = Config { cluster: b"other".into(), ..Config::default() };
    let mut junk = record(&mut net);
    junk.iter_mut().for_each(|it| it.bytes[10] ^= 1);
    junk.extend(record(&mut cluster_with(2, 2, &other, |_| {})));
    let member = &mut net.processes[0];
    let before = member.host.change_count();
    junk.iter().for_each(|it| member.receive(&it.bytes, NOBODY, net.now_ms));
    assert_eq!((member.transmit(net.now_ms), member.host.change_count()), (vec![], before));
    let refused = member.host.refused_messages();
    assert!(refused.malformed > 0 && refused.foreign > 0);
    for cause in ["malformed message", "the data comes from another cluster"] {
        let warning = next_warning(&mut member.host).expect("a warning");
        assert!(warning.contains(&format!("from 'h{NOBODY}': {cause}")), "{warning}");
    }
}

#[test]
fn a_flood_fills_no_queue_without_bound() {
    let mut net = cluster(1, 2);
    let syn = net.processes[1].host.initiate(1200).expect("a Syn");
    (0..3000).for_each(|from| net.processes[0].receive(&syn, from, net.now_ms));
    assert_eq!(net.processes[0].transmit(net.now_ms).len(), 1024);
}

#[test]
fn a_seed_without_a_gossiper_exchanges_keys_and_is_not_judged() {
    let mut net = cluster(1, 1);
    let host = Host::new(&name(0), process(0, net.now_ms), Config::default()).expect("a host");
    (net.processes[0].host, net.processes[0].gossiper) = (host, None);
    set(&mut net, 0, "large", &[7; 20_000]);
    (1..3).for_each(|at| net.add(Member::new(at, net.now_ms, Config::default(), options(at))));
    set(&mut net, 1, "small", b"1");
    net.until(5_000, |it| it.get(0, "large").and(it.get(1, "small")).is_some()).expect("all keys");
    assert_eq!(net.processes[0].host.refused_messages(), Default::default());
    net.stop(0);
    net.run(60_000);
    assert_eq!(net.processes[1].state(0), Some(MemberState::Alive));
}

#[test]
fn a_member_that_goes_back_to_plain_rounds_stays_alive() {
    let mut net = cluster(1, 3);
    net.processes[1].gossiper = None;
    stay_alive(&mut net, 0, 60_000);
}

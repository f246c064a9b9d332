//! `has_left` does not hide a write that nobody has.

use plasmid_core::{Config, Digests, Host, Status};
use plasmid_tests::datagrams::{CHANNEL, Member, SERVICE, name, options, process};

use super::{Cluster, cluster, cluster_with, fill, gossiper, has_shared, join, seeds, share};

fn leave(net: &mut Cluster, at: usize) {
    net.processes[at].host.leave().expect("a present host");
    net.pump(at);
}

/// Runs for some time, and stops each member as soon as it may.
fn run(net: &mut Cluster, ms: u64) {
    for _ in 0..ms {
        for at in 0..net.processes.len() {
            let Member { host, gossiper, .. } = &net.processes[at];
            if gossiper.as_ref().is_some_and(|gossiper| gossiper.has_left(host)) {
                net.stop(at);
            }
        }
        net.run(1);
    }
}

#[test]
fn a_member_that_is_leaving_too_confirms_nothing() {
    let net = &mut cluster(0, 3);
    net.run(3_000);
    net.loss = Box::new(|_, _| 1.0);
    share(net, 2, "flag", b"on");
    // Host 2 reaches only host 1, which leaves between its SynAck and the Ack.
    for (lost, leaver, ms) in [((2, 0), Some(2), 15), ((1, 2), Some(1), 1), ((1, 0), None, 44)] {
        net.loss = Box::new(move |from, to| f64::from(from + to == 2 || (from, to) == lost));
        leaver.into_iter().for_each(|at| leave(net, at));
        run(net, ms);
    }
    net.loss = Box::new(|_, _| 0.0);
    run(net, 9_000);
    assert!(net.running().eq([0]) && has_shared("flag")(&net.processes[0]));
}

#[test]
fn a_shared_write_after_the_leave_is_handed_over() {
    let net = &mut cluster(1, 3);
    leave(net, 2);
    net.run(15);
    share(net, 2, "flag", &[1; 20_000]);
    run(net, 9_000);
    assert!(net.running().eq([0, 1]) && has_shared("flag")(&net.processes[0]));
}

#[test]
fn a_writer_that_is_cut_off_waits() {
    for joined_ms in [0, 5_000] {
        let net = &mut cluster(1, 1);
        join(net, |_| {});
        net.run(joined_ms);
        net.stop(0);
        share(net, 1, "flag", b"on");
        leave(net, 1);
        run(net, 30_000);
        net.pump(0);
        run(net, 9_000);
        assert!(net.running().eq([0]) && has_shared("flag")(&net.processes[0]));
    }
}

#[test]
fn a_writer_waits_for_seeds_that_have_answered_only_its_pings() {
    let net = &mut cluster(1, 2);
    net.link(2).mtu = Some(300);
    join(net, |it| it.seeds = vec![name(0), name(1)]);
    net.run(3_000);
    net.loss = Box::new(|from, to| f64::from(from == 2 || to == 2));
    share(net, 2, "flag", b"on");
    leave(net, 2);
    run(net, 30_000);
    assert!(net.running().eq([0, 1, 2]));

    net.link(2).mtu = None;
    net.loss = Box::new(|_, _| 0.0);
    run(net, 9_000);
    assert!(net.running().eq([0, 1]) && has_shared("flag")(&net.processes[0]));
}

#[test]
fn a_new_gossiper_brings_a_host_back_that_has_left() {
    let net = &mut cluster(1, 2);
    leave(net, 1);
    run(net, 1_000);
    let host = net.processes.remove(1).host;
    net.processes.push(Member::of(host, options(1)));
    net.pump(1);
    let is_back =
        |it: &Member| it.host.participant(b"h1").is_some_and(|it| it.status() == Status::Present);
    net.until(5_000, is_back).expect("a return");
}

#[test]
fn a_member_leaves_a_cluster_that_never_agrees() {
    seeds(2, |seed| {
        let net = &mut cluster(seed, 4);
        net.loss = Box::new(|_, _| 0.05);
        for step in 0..400 {
            fill(net, 0, step % 20 * 100..step % 20 * 100 + 100);
            if step == 40 {
                share(net, 3, "flag", &[1; 3_000]);
                leave(net, 3);
            }
            run(net, 50);
            if net.running().count() == 3 {
                return assert!(net.processes[..3].iter().any(has_shared("flag")));
            }
        }
        panic!("the member still waits");
    });
}

#[test]
fn a_member_leaves_whose_digest_fits_into_no_datagram() {
    seeds(4, |seed| {
        let digests = Digests::Plain;
        let config = Config { digests, pad_datagrams: seed % 2 == 1, ..Config::default() };
        let net = &mut cluster_with(seed, 2, &config, |_| {});
        net.loss = Box::new(|_, _| 0.2);
        fill(net, 1, 0..1_000);
        leave(net, 1);
        run(net, 30_000);
        assert!(net.running().eq([0]));
        assert!((0..1_000).all(|key| has_shared(&format!("h{key}"))(&net.processes[0])));
    });
}

#[test]
fn a_refusal_holds_up_only_the_writer() {
    for (len, writer) in [(200, 1), (200, 2), (20_000, 1), (20_000, 2)] {
        let mut config = Config::default();
        config.limits.value_bytes = 100;
        let net = &mut cluster_with(1, 1, &config, |_| {});
        (1..3).for_each(|_| join(net, |_| {}));
        net.run(5_000);
        share(net, writer, "large", &vec![1; len]);
        net.run(5_000);
        net.stop(2);
        leave(net, 1);
        run(net, 3_000);
        assert_eq!(net.running().count(), if writer == 1 { 2 } else { 1 });
    }
}

#[test]
fn a_seed_without_a_gossiper_confirms_the_own_map() {
    let mut plain = Member::new(0, 1, Config::default(), options(0));
    plain.host = Host::new(b"h0", process(0, 1), Config::default()).expect("a host");
    plain.gossiper = None;
    let net = &mut Cluster::new(1);
    net.add(plain);
    join(net, |_| {});
    net.run(3_000);
    leave(net, 1);
    run(net, 3_000);
    assert!(net.running().eq([0]));
    assert_eq!(net.processes[0].host.participant(b"h1").map(|it| it.status()), Some(Status::Left));
}

#[test]
fn a_writer_waits_for_a_member_that_has_stopped() {
    let net = &mut cluster(1, 2);
    net.processes[0].host.announce_stop().expect("a present host");
    run(net, 2_000);
    share(net, 1, "flag", b"on");
    leave(net, 1);
    run(net, 5_000);
    assert!(net.running().eq([1]));
}

#[test]
fn a_member_that_has_stopped_acknowledges_nothing_new() {
    let net = &mut cluster(1, 2);
    net.processes[0].host.announce_stop().expect("a present host");
    net.processes[1].host.broadcast(b"job", b"done").expect("a message");
    net.pump(1);
    net.run(2_000);
    assert!(net.processes[1].host.has_unacked_messages());
}

#[test]
fn a_writer_waits_although_its_seed_has_led_to_itself() {
    seeds(8, |seed| {
        let net = &mut cluster(seed, 1);
        join(net, |it| it.seeds.clear());
        gossiper(net, 1).add_seed(&name(SERVICE)).expect("a valid address");
        share(net, 1, "flag", b"on");
        leave(net, 1);
        run(net, 9_000);
        assert!(net.running().eq([0]) && has_shared("flag")(&net.processes[0]));
    });
}

#[test]
fn members_that_all_stop_at_once_do_not_wait_for_each_other() {
    let net = &mut cluster(1, 6);
    for at in 0..6 {
        share(net, at, "flag", &name(at));
        net.processes[at].host.announce_stop().expect("a present host");
        net.pump(at);
    }
    run(net, 1_500);
    assert_eq!(net.running().count(), 0);
}

#[test]
fn the_restart_of_a_peer_costs_a_leaving_member_no_failure_timeout() {
    let net = &mut cluster(1, 2);
    net.delay_ms = (50, 50);
    fill(net, 1, 0..10_000);
    leave(net, 1);
    run(net, 600);
    net.processes[0] = Member::new(0, net.now_ms, Config::default(), options(0));
    net.pump(0);
    run(net, 7_000);
    assert!(net.running().eq([0]));
    assert_eq!(net.processes[0].host.view().shared_len(), 10_000);
}

/// Another program can take over the address, and would warn of each such packet.
#[test]
fn no_channel_outlasts_a_member_that_has_left() {
    seeds(10, |seed| {
        let net = &mut cluster(seed, 4);
        fill(net, 0, 0..3_000);
        net.run(5_000);
        for step in 0..20 + seed as usize % 20 {
            (0..4).for_each(|at| fill(net, at, at * 100 + step..at * 100 + step + 30));
            net.run(17);
        }
        leave(net, 3);
        while net.running().count() == 4 {
            run(net, 1);
        }
        net.run(20);
        net.log = Some(Vec::new());
        net.run(15_000);
        let log = net.log.take().expect("a log");
        let packet = log.iter().find(|it| it.to == 3 && it.bytes[0] == CHANNEL);
        assert!(packet.is_none(), "{packet:?}");
    });
}

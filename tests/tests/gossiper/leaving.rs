//! `has_left` does not hide a write that nobody has.

use plasmid_core::{Config, Status};
use plasmid_tests::datagrams::{Member, options};

use super::{Cluster, cluster, has_shared, share};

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
        net.add(Member::new(1, net.now_ms, Config::default(), options(1)));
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

//! A closing node hands its shared writes to a member that stays, or it gives a warning.

use std::time::Duration;

use crate::error::Error;
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::tcp::Cluster;
use crate::sys::fake_disk::FakeDisk;

const MEMBER: usize = 0;
const READER: usize = 1;
const WRITER: usize = 2;

/// One machine without seeds, on which `running` have met.
fn machine(running: &[usize]) -> Cluster {
    let mut cluster = Cluster::switched_off(1, 3, 1);
    cluster.nodes.iter_mut().for_each(|node| node.seeds.clear());
    cluster.settle_with(running.iter().copied())
}

/// Closes a node, and returns what its one warning says after "the node closes, but".
fn loss(cluster: &mut Cluster, at: usize) -> Option<String> {
    let (_, mut warnings) = cluster.close_node(at);
    assert!(warnings.len() <= 1, "{warnings:?}");
    warnings.pop().map(|text| text.replace("the node closes, but ", ""))
}

/// Starts a reader and a writer beside a member that is frozen for `time`, and writes.
fn beside_frozen_member(time: Duration) -> Cluster {
    let mut cluster = machine(&[MEMBER]);
    cluster.pause(MEMBER, time);
    [READER, WRITER].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(SECOND / 10);
    cluster.set_flag(WRITER, "flag");
    cluster
}

#[test]
fn a_writer_that_has_met_only_a_new_node_waits_for_a_slow_member() {
    let mut cluster = beside_frozen_member(SECOND);
    assert_eq!(loss(&mut cluster, WRITER), None);
    assert!(cluster.has_flag(MEMBER, "flag"));
}

#[test]
fn a_writer_that_has_met_only_a_new_node_warns() {
    let expected = "no other node is known to have received a shared write: a port of this machine \
                    has not answered";
    assert_eq!(loss(&mut beside_frozen_member(60 * SECOND), WRITER).as_deref(), Some(expected));
}

#[test]
fn the_last_node_with_a_write_warns_if_a_member_has_never_answered() {
    let mut cluster = beside_frozen_member(100 * SECOND);
    cluster.advance(30 * SECOND);
    assert_eq!(loss(&mut cluster, WRITER), None);
    let text = loss(&mut cluster, READER).expect("a warning");
    assert!(text.ends_with("shared writes: port 7527 of this machine does not answer"), "{text}");
}

#[test]
fn the_last_node_with_a_write_warns_if_a_member_is_silent() {
    let mut cluster = machine(&[MEMBER, READER, WRITER]);
    cluster.pause(MEMBER, 60 * SECOND);
    cluster.set_flag(WRITER, "flag");
    assert_eq!(loss(&mut cluster, WRITER), None);
    let expected =
        "no member that stays is known to have the latest shared writes: 'node-0' does not answer";
    assert_eq!(loss(&mut cluster, READER).as_deref(), Some(expected));
}

#[test]
fn the_copy_of_a_killed_node_does_not_prevent_the_warning() {
    for (killed, closing) in [(READER, WRITER), (WRITER, READER)] {
        let mut cluster = machine(&[MEMBER, READER, WRITER]);
        cluster.pause(MEMBER, 60 * SECOND);
        cluster.set_flag(WRITER, "flag");
        cluster.advance(5 * SECOND);
        cluster.exit(killed);
        cluster.advance(SECOND);
        let text = loss(&mut cluster, closing).expect("a warning");
        assert!(text.starts_with("no member that stays is known to have"), "{text}");
    }
}

#[test]
fn a_node_that_closes_slowly_does_not_miss_the_ring() {
    let mut cluster = machine(&[MEMBER, READER, WRITER]);
    cluster.pause(MEMBER, 60 * SECOND);
    cluster.mailbox(WRITER).close(Some(9 * SECOND));
    cluster.wake(WRITER);
    cluster.advance(5 * SECOND);
    let problems = cluster.mailbox(WRITER).status(|it| it.problems.list());
    assert!(!problems.iter().any(|it| it.contains("shares no memory")), "{problems:?}");
}

#[test]
fn a_node_with_nothing_to_hand_over_closes_at_once_beside_a_frozen_peer() {
    // The frozen member has sent the key, or has confirmed it.
    for (writer, has_file) in [(MEMBER, false), (READER, false), (MEMBER, true)] {
        let mut cluster = machine(&[MEMBER]);
        cluster.nodes[READER].disk = has_file.then(FakeDisk::default);
        cluster.start(READER);
        cluster.advance(SECOND);
        cluster.set_flag(writer, "flag");
        cluster.advance(if writer == READER { 5 * SECOND } else { SECOND / 1000 });
        cluster.pause(MEMBER, 3 * SECOND);
        let (time, warnings) = cluster.close_node(READER);
        assert!(time < SECOND / 3 && warnings.is_empty(), "{time:?} {warnings:?}");
        cluster.advance(4 * SECOND);
        let host = cluster.host(MEMBER).expect("a node");
        assert_eq!(host.read(plasmid_core::Host::others_alive), Ok(0));
        assert_ne!(cluster.member_state(MEMBER, READER), Some(plasmid_core::MemberState::Failed));
    }
}

#[test]
fn a_cluster_that_ends_gives_no_warning() {
    with_seeds(15, end_a_cluster);
}

#[test]
fn the_last_gateway_confirms_the_write_of_a_sibling_that_closes_with_it() {
    end_a_cluster(1_091_230_705);
}

fn end_a_cluster(seed: u64) {
    let mut cluster = Cluster::switched_off(2, 3, seed).settle_with(0..6);
    (0..6).for_each(|at| cluster.set_flag(at, &format!("flag-{at}")));
    cluster.advance(SECOND / 10);
    cluster.exit(5);
    cluster.advance_randomly(0..2_000_000, MS / 1000);
    for at in 0..5 {
        cluster.stop(at);
        cluster.advance_randomly(0..500, MS / 1000);
    }
    assert_eq!(cluster.wait_closed(&[0, 1, 2, 3, 4]), [""; 0]);
}

#[test]
fn the_last_node_closes_without_an_error_however_the_others_have_ended() {
    with_seeds(20, |seed| {
        let rng = &mut fastrand::Rng::with_seed(seed);
        let mut cluster = Cluster::switched_off(1, rng.usize(3..8), seed);
        for node in &mut cluster.nodes {
            node.seeds.clear();
            node.dir = (seed % 2 == 0).then(FakeDisk::default);
        }
        let mut all = Vec::from_iter(0..cluster.nodes.len());
        let mut cluster = cluster.settle_with(all.clone());
        rng.shuffle(&mut all);
        let last = all[0];
        let others = &all[1..];
        cluster.set_flag(all[rng.usize(..all.len())], "flag");
        cluster.advance_randomly(0..3_000, MS);
        if rng.bool() {
            cluster.exit(others[0]);
            cluster.advance_randomly(0..1_000, MS);
            cluster.nodes[others[0]].id = b"successor".to_vec();
            cluster.start(others[0]);
            cluster.advance_randomly(0..1_000, MS);
        }
        let mut closing = Vec::new();
        for &at in others {
            if rng.u8(..3) == 0 {
                cluster.exit(at);
            } else {
                cluster.stop(at);
                closing.push(at);
            }
            cluster.advance_randomly(0..2_000, MS / 1000);
        }
        cluster.wait_closed(&closing);
        cluster.advance_randomly(0..3, [MS, 100 * MS, SECOND][rng.usize(..3)]);
        assert_eq!(loss(&mut cluster, last), None);
    });
}

#[test]
fn the_last_node_does_not_warn_of_a_write_that_a_peer_had_when_it_left() {
    with_seeds(15, |seed| {
        let mut cluster = machine(&[MEMBER, WRITER]);
        cluster.set_flag(WRITER, "flag");
        cluster.advance(SECOND / 500);
        cluster.stop(MEMBER);
        // A write that the member has yet to receive makes the two states differ.
        cluster.advance(Duration::from_micros(seed % 16 * 20));
        if seed % 2 == 0 {
            cluster.host(WRITER).expect("a node").set("load", "1").expect("an open host");
        }
        assert_eq!(cluster.wait_closed(&[MEMBER]), [""; 0]);
        assert_eq!(loss(&mut cluster, WRITER), None);
    });
}

#[test]
fn writers_that_close_together_hand_all_writes_to_the_member_that_stays() {
    with_seeds(25, |seed| {
        let mut cluster = Cluster::switched_off(2, 2, seed).settle_with(0..4);
        for at in 1..4 {
            cluster.set_flag(at, &format!("done-{at}"));
            cluster.stop(at);
            cluster.advance_randomly(0..400, MS / 1000);
        }
        assert_eq!(cluster.wait_closed(&[1, 2, 3]), [""; 0]);
        assert!((1..4).all(|at| cluster.has_flag(MEMBER, &format!("done-{at}"))));
    });
}

#[test]
fn a_refusal_is_a_warning_that_names_the_member_and_the_limit() {
    let mut cluster = machine(&[MEMBER]);
    cluster.nodes[MEMBER].config.limits.value_bytes = 1000;
    [MEMBER, WRITER].into_iter().for_each(|at| cluster.start(at));
    cluster.advance(SECOND);
    cluster.write_flag(WRITER, "rules", 5000);
    let (time, warnings) = cluster.close_node(WRITER);
    let expected = "but 'node-0' refuses 'rules', because its limit value_bytes is 1000";
    assert!(time < SECOND / 10 && warnings.concat().contains(expected), "{time:?} {warnings:?}");
}

#[test]
fn a_writer_waits_for_the_first_message_of_a_large_state_but_not_for_the_rest() {
    let mut cluster = machine(&[MEMBER]);
    cluster.write_flag(MEMBER, "large", 1_000_000);
    cluster.network.bandwidth = 200_000;
    cluster.network.local_bandwidth = 200_000;
    cluster.start(WRITER);
    cluster.set_flag(WRITER, "flag");
    let (time, warnings) = cluster.close_node(WRITER);
    assert!((SECOND..3 * SECOND).contains(&time) && warnings.is_empty(), "{time:?} {warnings:?}");
    assert!(cluster.has_flag(MEMBER, "flag"));
}

#[test]
fn closing_fails_only_for_a_writer_or_its_heir_whose_cluster_may_live_on() {
    let fails = |cluster: &mut Cluster, at: usize| {
        cluster.close_node(at);
        cluster.nodes[at].ending.as_ref().expect("an ending").0.loss.is_some()
    };
    let mut cluster = beside_frozen_member(60 * SECOND);
    assert!(fails(&mut cluster, WRITER), "it has reached no ready member");

    let mut cluster = machine(&[MEMBER, READER, WRITER]);
    cluster.pause(MEMBER, 60 * SECOND);
    cluster.set_flag(WRITER, "flag");
    assert!(!fails(&mut cluster, WRITER), "the reader has its write");
    assert!(fails(&mut cluster, READER), "it has the last copy");

    let mut cluster = machine(&[MEMBER, READER]);
    cluster.set_flag(MEMBER, "flag");
    cluster.advance(SECOND);
    cluster.pause(MEMBER, 60 * SECOND);
    cluster.advance(30 * SECOND);
    assert!(!fails(&mut cluster, READER), "the failed writer still has its write");

    let mut cluster = Cluster::switched_off(2, 2, 1).settle_with(0..4);
    cluster.network.cut_off(&[1]);
    cluster.set_flag(3, "flag");
    assert_eq!([3, 2].map(|at| fails(&mut cluster, at)), [false, true], "a cut-off machine");

    for is_frozen in [false, true] {
        let mut cluster = machine(&[MEMBER, WRITER]);
        if is_frozen {
            cluster.pause(MEMBER, 60 * SECOND)
        } else {
            cluster.exit(MEMBER)
        }
        cluster.set_flag(WRITER, "flag");
        assert_eq!(fails(&mut cluster, WRITER), is_frozen);
    }

    let mut cluster = Cluster::switched_off(2, 1, 1).seeded_by(&[0]);
    cluster.start(1);
    cluster.set_flag(1, "flag");
    assert!(fails(&mut cluster, 1), "its seed may be restarting");
}

#[test]
fn a_lone_writer_warns_unless_its_disk_has_the_write() {
    for (has_dir, is_full) in [(false, false), (true, false), (true, true)] {
        let mut cluster = machine(&[MEMBER]);
        cluster.exit(MEMBER);
        cluster.nodes[WRITER].dir = has_dir.then(FakeDisk::default);
        cluster.start(WRITER);
        cluster.nodes[WRITER].set_disk_full(is_full);
        cluster.set_flag(WRITER, "flag");
        assert_eq!(loss(&mut cluster, WRITER).is_none(), has_dir && !is_full);
    }
}

#[test]
fn a_script_beside_a_member_that_does_not_listen_delivers_or_warns() {
    with_seeds(8, |seed| {
        let mut cluster = machine(&[MEMBER]);
        cluster.nodes[MEMBER].port = None;
        cluster.start(MEMBER);
        cluster.advance(Duration::from_millis(seed % 16 * 997));
        cluster.start(WRITER);
        cluster.advance(Duration::from_millis(seed % 16 * 100));
        cluster.set_flag(WRITER, "flag");
        assert_eq!(loss(&mut cluster, WRITER).is_none(), cluster.has_flag(MEMBER, "flag"));
    });
}

#[test]
fn leaving_takes_the_time_that_the_program_sets() {
    let mut cluster = machine(&[MEMBER, WRITER]);
    cluster.pause(MEMBER, 60 * SECOND);
    let start = cluster.now;
    cluster.mailbox(WRITER).close(Some(SECOND));
    cluster.wake(WRITER);
    assert_eq!(cluster.ending(WRITER, start), (SECOND, Vec::new()));
    let error = cluster.nodes[WRITER].ending.take().and_then(|(ending, _)| ending.unconfirmed);
    assert!(matches!(error, Some(Error::TimedOut(text)) if text.contains("'node-0'")));
}

#[test]
fn a_write_that_has_expired_causes_no_warning() {
    for (ttl, warns) in [(SECOND, false), (100 * SECOND, true)] {
        let mut cluster = machine(&[MEMBER, WRITER]);
        cluster.pause(MEMBER, 100 * SECOND);
        let shared = cluster.host(WRITER).expect("a node").shared();
        shared.set_expiring("cached", "page", ttl).expect("an open host");
        cluster.wake(WRITER);
        cluster.advance(2 * SECOND);
        assert_eq!(loss(&mut cluster, WRITER).is_some(), warns, "{ttl:?}");
    }
}

//! Tests of `wait_seen`, and of the wait with which the command confirms its writes.

use std::time::Duration;

use plasmid_core::Status;

use crate::error::Error;
use crate::node::engine::Purpose;
use crate::node::simulation::checks::SECOND;
use crate::node::simulation::cluster::Task;
use crate::node::simulation::program::Waited;
use crate::node::simulation::tcp::Cluster;
use crate::receipts::quorum::Quorum;
use crate::sys::fake_disk::FakeDisk;

const ROUND_TRIP: Duration = Duration::from_micros(450);

/// Starts all nodes but the last, which is left for a visitor.
fn cluster(members: usize, prepare: impl FnOnce(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::switched_off(members + 1, 1, 1).seeded_by(&[0]);
    prepare(&mut cluster);
    cluster.settle_with(0..members)
}

fn confirm(cluster: &mut Cluster, at: usize, len: usize, peers: Option<u64>) -> Waited {
    cluster.write_flag(at, "rules", len);
    let seen = cluster.host(at).expect("a node").begin_wait_seen(None, peers).expect("a host");
    cluster.wait(at, "rules", seen, 5 * SECOND)
}

/// Does what `plasmid set` does.
fn command(cluster: &mut Cluster, key: &str, len: usize, all: bool) -> Waited {
    let at = cluster.nodes.len() - 1;
    cluster.start_visitor(at, key, Purpose::Delivery);
    cluster.advance(SECOND / 50);
    assert_eq!(cluster.answer(at), Some(true));
    cluster.write_flag(at, key, len);
    let seen = cluster.host(at).expect("a node").begin_wait_stored(all).expect("a host");
    let outcome = cluster.wait(at, key, seen, 10 * SECOND);
    cluster.exit(at);
    outcome
}

fn refusal((result, _): Waited) -> String {
    match result {
        Err(Error::Refused { text, .. }) => text,
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_command_waits_for_a_member_of_its_own_machine() {
    let mut cluster = Cluster::switched_off(2, 4, 1).settle_with(0..7);
    cluster.start_visitor(7, "command", Purpose::Delivery);
    cluster.advance(SECOND / 50);
    // The members of the other machine answer first.
    (4..7).for_each(|at| cluster.pause(at, 2 * SECOND));
    cluster.write_flag(7, "key", 8);
    let seen = cluster.host(7).expect("a node").begin_wait_stored(false).expect("a host");
    assert!(cluster.wait(7, "key", seen, 5 * SECOND).0.is_ok());
    assert!((4..7).all(|at| cluster.has_flag(at, "key")));
}

#[test]
fn a_confirmation_takes_one_round_trip_however_often_it_is_needed() {
    for members in [3, 20] {
        let mut cluster = cluster(members, |_| {});
        let rounds = cluster.rounds();
        for count in 0..200 {
            let (result, time) = confirm(&mut cluster, count % 3, 8, None);
            assert!(result == Ok(3.min(members - 1)) && time <= ROUND_TRIP, "{result:?} {time:?}");
        }
        assert!(cluster.rounds() - rounds < 10);
    }
}

#[test]
fn the_other_members_get_a_confirmed_write_a_millisecond_later() {
    let mut cluster = cluster(20, |_| {});
    confirm(&mut cluster, 0, 8, None).0.expect("three peers");
    let holders = |it: &Cluster| (1..20).filter(|at| it.has_flag(*at, "next")).count();
    cluster.set_flag(0, "next");
    cluster.advance(ROUND_TRIP);
    assert_eq!(holders(&cluster), 3);
    cluster.advance(Duration::from_millis(1));
    assert_eq!(holders(&cluster), 19);
    cluster.set_flag(0, "unconfirmed");
    cluster.advance(ROUND_TRIP);
    assert!(cluster.has_flag(19, "unconfirmed"));
}

#[test]
fn confirmations_stay_fast_while_all_others_write() {
    let mut cluster = cluster(8, |_| {});
    for count in 0..5_000 {
        let time = Duration::from_micros(100 * count as u64);
        cluster.schedule_task(time, 1 + count % 7, Task::Write { is_shared: count % 2 == 0 });
    }
    for _ in 0..50 {
        let (result, time) = confirm(&mut cluster, 0, 8, None);
        assert!(result.is_ok() && time <= 8 * ROUND_TRIP, "{result:?} {time:?}");
        let host = cluster.host(0).expect("a node");
        let version = host.set("load", "1").expect("a host");
        let seen = host.begin_wait_seen(Some(version), None).expect("a host");
        let (result, time) = cluster.wait(0, "rules", seen, SECOND);
        assert!(result.is_ok() && time <= ROUND_TRIP, "{result:?} {time:?}");
    }
}

#[test]
fn a_frozen_peer_delays_one_confirmation_by_milliseconds() {
    for frozen in 1..6 {
        let mut cluster = cluster(6, |_| {});
        cluster.pause(frozen, 10 * SECOND);
        assert!(confirm(&mut cluster, 0, 8, None).1 <= SECOND / 50);
        assert!(confirm(&mut cluster, 0, 8, None).1 <= ROUND_TRIP);
    }
}

#[test]
fn a_refusal_fails_the_wait_at_once_if_too_few_peers_are_left() {
    for writer in [0, 2] {
        let mut cluster = cluster(3, |it| it.nodes[1].config.limits.value_bytes = 1000);
        let outcome = confirm(&mut cluster, writer, 5000, None);
        assert!(outcome.1 < SECOND / 50);
        let expected = "'node-1' refuses 'rules', because its limit value_bytes is 1000";
        assert!(refusal(outcome).starts_with(expected));
        assert_eq!(confirm(&mut cluster, writer, 5000, Some(1)).0, Ok(1));
        // Another host is not to blame for the key, and a smaller value ends the refusal.
        let seen = cluster.host(2 - writer).expect("a node").begin_wait_seen(None, None);
        cluster.set_flag(2 - writer, "other");
        assert_eq!(cluster.wait(2 - writer, "other", seen.expect("a host"), SECOND).0, Ok(2));
        assert_eq!(confirm(&mut cluster, writer, 8, None).0, Ok(2));
    }
}

#[test]
fn a_refused_own_key_fails_the_wait_for_its_version() {
    let mut cluster = cluster(2, |it| it.nodes[1].config.limits.value_bytes = 1000);
    let host = cluster.host(0).expect("a node");
    let version = host.set("large", [7; 5000]).expect("a host");
    let seen = host.begin_wait_seen(Some(version), None).expect("a host");
    let text = refusal(cluster.wait(0, "none", seen, SECOND));
    assert!(text.contains("the keys of 'node-0', because its limit value_bytes is 1000"), "{text}");
}

#[test]
fn members_that_do_not_listen_confirm_to_each_other_and_to_the_command() {
    let mut cluster = cluster(5, |cluster| {
        cluster.nodes[1..].iter_mut().for_each(|node| node.port = None);
        cluster.nodes[3].dir = Some(FakeDisk::default());
        cluster.nodes[4].config.limits.value_bytes = 1000;
    });
    let (result, time) = confirm(&mut cluster, 1, 8, Some(4));
    assert!(result == Ok(4) && time <= 4 * ROUND_TRIP, "{result:?} {time:?}");
    assert_eq!(command(&mut cluster, "small", 8, true).0, Ok(5));
    let text = refusal(command(&mut cluster, "large", 5000, true));
    assert!(text.starts_with("'node-4' refuses 'large'") && !text.contains("node-3"), "{text}");
}

#[test]
fn the_command_waits_for_a_slow_disk_and_hears_of_a_full_one() {
    for has_file in [true, false] {
        let mut cluster = cluster(2, |cluster| match has_file {
            true => cluster.nodes[1].disk = Some(FakeDisk::default()),
            false => cluster.nodes[1].dir = Some(FakeDisk::default()),
        });
        cluster.nodes[1].disk_time = 3 * SECOND;
        let (result, time) = command(&mut cluster, "slow", 8, true);
        assert!(result == Ok(2) && time >= 3 * SECOND, "{result:?} {time:?}");
        // A member needs no disk for its own waits.
        assert!(confirm(&mut cluster, 0, 8, None).1 <= ROUND_TRIP);

        cluster.nodes[1].set_disk_full(true);
        let text = refusal(command(&mut cluster, "full", 8, true));
        assert!(text.starts_with("'node-1' cannot store"), "{text}");
        cluster.nodes[1].set_disk_full(false);
        assert_eq!(command(&mut cluster, "free", 8, true).0, Ok(2));
    }
}

#[test]
#[ignore = "a slow simulation"]
fn all_members_of_a_large_cluster_confirm_to_the_command() {
    let mut cluster = cluster(80, |it| it.nodes[70..].iter_mut().for_each(|node| node.port = None));
    let (result, time) = command(&mut cluster, "sale", 8, true);
    assert!(result == Ok(80) && time < SECOND, "{result:?} {time:?}");
}

#[test]
fn the_command_does_not_wait_long_for_the_siblings_that_no_intermediary_reaches() {
    let mut cluster = Cluster::switched_off(1, 21, 1).settle_with(0..20);
    let (result, time) = command(&mut cluster, "sale", 8, true);
    assert!(result == Ok(20) && time < SECOND / 50, "{result:?} {time:?}");
}

#[test]
fn a_confirmed_delete_outlives_its_writer_although_the_ledgers_overflow() {
    let keys = || (0..8400).map(|n| format!("key-{n}"));
    let mut cluster = cluster(3, |cluster| {
        cluster.nodes.iter_mut().for_each(|node| node.config.remembered = 8300);
        cluster.nodes[2].dir = Some(FakeDisk::default());
    });
    cluster.set_flag(0, "revoked");
    cluster.advance(SECOND);
    cluster.close_node(2);
    let host = cluster.host(0).expect("a node").clone();
    keys().try_for_each(|key| host.shared().set(key, "").map(drop)).expect("small writes");
    assert_eq!(confirm(&mut cluster, 0, 8, Some(1)).0, Ok(1));
    for key in ["revoked".to_owned()].into_iter().chain(keys()) {
        host.shared().delete(&key).expect("a write");
        if key == "revoked" || key == "key-4000" {
            cluster.wake(0);
            cluster.advance(SECOND / 200);
        }
    }
    assert_eq!(confirm(&mut cluster, 0, 8, Some(1)).0, Ok(1));
    cluster.exit(0);
    cluster.network.records = Some(vec![1]);
    cluster.start(2);
    cluster.advance(10 * SECOND);
    assert!(cluster.has_flag(2, "rules"));
    assert!(!cluster.has_flag(1, "revoked") && !cluster.has_flag(2, "revoked"));
}

#[test]
fn the_keys_of_a_large_import_stay_deleted_after_the_importer_has_ended() {
    let keys = || (0..8400).map(|n| format!("key-{n}"));
    let mut cluster = cluster(2, |cluster| {
        cluster.nodes.iter_mut().for_each(|node| node.config.remembered = 100);
        cluster.nodes[1].dir = Some(FakeDisk::default());
    });
    cluster.start_visitor(2, "import", Purpose::Delivery);
    cluster.advance(SECOND / 50);
    for key in keys() {
        cluster.set_flag(2, &key);
        cluster.advance(SECOND / 100_000);
    }
    assert_eq!(confirm(&mut cluster, 2, 8, None).0, Ok(2));
    cluster.exit(2);
    cluster.close_node(1);
    let host = cluster.host(0).expect("a node").clone();
    keys().try_for_each(|key| host.shared().delete(key).map(drop)).expect("small writes");
    cluster.start(1);
    cluster.advance(10 * SECOND);
    assert!(cluster.has_flag(0, "rules") && cluster.has_flag(1, "rules"));
    assert_eq!(keys().find(|key| cluster.has_flag(0, key) || cluster.has_flag(1, key)), None);
}

#[test]
fn an_eviction_is_confirmed_only_when_the_peer_has_it() {
    let mut cluster = cluster(2, |cluster| cluster.nodes[1].disk = Some(FakeDisk::default()));
    cluster.close_node(1);
    cluster.start_visitor(2, "evict", Purpose::Visit);
    cluster.advance(SECOND / 10);
    let host = cluster.host(2).expect("a node").clone();
    host.change(|host| host.evict_as_visitor(b"node-1")).expect("a host").expect("a member");
    let seen = host.begin_wait_seen(None, None).expect("a host");
    cluster.wake(2);
    let end = cluster.now + SECOND;
    while !seen.wait(Some(Duration::ZERO), false).expect("no refusal") {
        assert!(cluster.now < end, "nobody has confirmed");
        cluster.advance(SECOND / 20_000);
    }
    let view = cluster.host(0).expect("a node").view().expect("a host");
    assert_eq!(view.participant(b"node-1").map(|gone| gone.status()), Some(Status::Evicted));
}

/// After a second eviction, a node waits for half a minute until it takes a new generation.
#[test]
fn a_peer_that_has_evicted_the_writer_confirms_only_its_next_generation() {
    let mut cluster = cluster(2, |_| {});
    let [peer, writer] = [0, 1].map(|at| cluster.host(at).expect("a node").clone());
    for _ in 0..2 {
        peer.evict("node-1").expect("a member");
        cluster.perform_actions(0);
        cluster.advance(3 * SECOND);
    }
    writer.set("key", "new").expect("a host");
    let seen = writer.begin_wait_seen(None, Some(1)).expect("a host");
    let rounds = cluster.rounds();
    let (result, time) = cluster.wait(1, "key", seen, 60 * SECOND);
    assert!(cluster.rounds() - rounds < 100, "the wait keeps starting rounds");
    assert!(result == Ok(1) && time < 30 * SECOND, "{result:?} {time:?}");
    let view = peer.view().expect("a host");
    assert_eq!(view.participant(b"node-1").and_then(|it| it.get(b"key")), Some(&b"new"[..]));
}

#[test]
fn a_peer_that_lacks_a_live_key_never_objects_to_it() {
    let mut cluster = cluster(3, |cluster| {
        cluster.nodes.iter_mut().for_each(|node| node.config.remembered = 2);
        cluster.nodes[1].config.limits.value_bytes = 100;
        cluster.nodes[1].dir = Some(FakeDisk::default());
    });
    cluster.write_flag(0, "large", 5000);
    let host = cluster.host(0).expect("a node").clone();
    for key in (0..8).map(|n| format!("key-{n}")) {
        cluster.set_flag(0, &key);
        cluster.advance(SECOND / 100);
        host.shared().delete(&key).expect("a write");
    }
    assert!(refusal(confirm(&mut cluster, 0, 8, Some(2))).contains("refuses 'large'"));
    cluster.close_node(1);
    cluster.nodes[1].config.limits.value_bytes = 10_000;
    cluster.start(1);
    cluster.advance(10 * SECOND);
    assert!((0..3).all(|at| cluster.has_flag(at, "large")));
}

#[test]
fn a_question_behind_many_pushes_is_sent_although_the_program_writes_meanwhile() {
    let mut cluster = Cluster::switched_off(1, 4, 1).settle_with(0..4);
    (0..20).for_each(|key| cluster.write_flag(0, &key.to_string(), 100_000));
    let seen = cluster.host(0).expect("a node").begin_wait_seen(None, None).expect("a host");
    cluster.wake(0);
    cluster.set_flag(0, "meanwhile");
    assert_eq!(cluster.wait(0, "19", seen, SECOND / 5).0, Ok(3));
}

/// Starts two machines with four nodes each. Returns them with a paused second machine.
fn beside_paused_machine(time: Duration) -> Cluster {
    let mut cluster = Cluster::new(8, 4, 1).settle();
    (4..8).for_each(|at| cluster.pause(at, time));
    cluster
}

fn confirm_by(cluster: &mut Cluster, quorum: Quorum) -> Waited {
    cluster.write_flag(0, "rules", 8);
    let seen = cluster.host(0).expect("a node").begin_wait_seen_by(None, quorum).expect("a host");
    cluster.wait(0, "rules", seen, 5 * SECOND)
}

#[test]
fn siblings_confirm_a_write_but_not_for_another_machine() {
    let mut cluster = beside_paused_machine(SECOND);
    assert!(confirm_by(&mut cluster, Quorum::default().peers(3)).1 < SECOND / 10);
    let (result, time) = confirm_by(&mut cluster, Quorum::default().machines(1));
    assert!(result.is_ok() && time > SECOND / 2, "{result:?} {time:?}");
    assert!(confirm_by(&mut cluster, Quorum::default().machines(1)).1 < SECOND / 10);
    let error = confirm_by(&mut cluster, Quorum::default().machines(2)).0.expect_err("one other");
    assert!(error.to_string().contains("machines"), "{error}");
}

#[test]
fn the_default_wait_needs_another_machine_while_one_is_alive() {
    let mut cluster = beside_paused_machine(SECOND);
    let (result, time) = confirm_by(&mut cluster, Quorum::default());
    assert!(result.is_ok() && time > SECOND / 2, "{result:?} {time:?}");
    assert!((4..8).any(|at| cluster.has_flag(at, "rules")));

    (4..8).for_each(|at| drop(cluster.close_node(at)));
    let (result, time) = confirm_by(&mut cluster, Quorum::default());
    assert!(result.is_ok() && time < SECOND / 10, "{result:?} {time:?}");
}

#[test]
fn all_peers_are_the_live_members_or_nobody() {
    let mut cluster = beside_paused_machine(SECOND);
    assert_eq!(confirm_by(&mut cluster, Quorum::default().all_peers()).0, Ok(7));
    (1..8).for_each(|at| drop(cluster.close_node(at)));
    assert_eq!(confirm_by(&mut cluster, Quorum::default().all_peers()), (Ok(0), Duration::ZERO));
}

#[test]
fn a_closing_node_hands_its_writes_to_another_machine() {
    let mut cluster = beside_paused_machine(SECOND);
    cluster.write_flag(0, "rules", 8);
    assert_eq!(cluster.close_node(0).1, [""; 0]);
    assert!((4..8).any(|at| cluster.has_flag(at, "rules")));
}

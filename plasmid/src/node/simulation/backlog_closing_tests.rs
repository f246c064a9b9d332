//! Tests of nodes that close while changes wait for a [slow link](super::slow_link).

use std::time::Duration;

use plasmid_core::{MemberState, MessageKind, Status};

use crate::features::messages::Messages;
use crate::node::simulation::bottleneck::Bottleneck;
use crate::node::simulation::checks::{MS, SECOND, has_converged, with_seeds};
use crate::node::simulation::network::Cut;
use crate::node::simulation::slow_link::{BRANCH, Kind, Life, Run, STEP};
use crate::node::simulation::tcp::Cluster;
use crate::receipts::quorum::Quorum;
use crate::sys::fake_disk::FakeDisk;

/// An office with a zone of its own writes behind an uplink of 800 kbit/s.
const UPLINK: Life = Life { has_zones: true, is_upload: true, rate: 100_000, ..BRANCH };

/// The default of `keep_messages_ms`.
const KEEP_MESSAGES: Duration = Duration::from_secs(20);

/// What a further connection may carry besides its digests: a push, and the first parts of a round.
const FIRST_MESSAGES: u64 = 600_000;

/// The bytes for each key in the digests of a round that finds thousands of differences.
const DIGESTS: u64 = 32;

/// The most bytes and time that a backlog may take, if so many `pairs` of nodes compare their
/// states across the link. Two rounds can go on side by side, and each pair can begin another one.
/// `further_copies` is the number of receivers that may also fetch all of it.
fn allowance(run: &Run, pairs: usize, further_copies: usize) -> (u64, Duration) {
    let per_pair = FIRST_MESSAGES + DIGESTS * run.written as u64;
    let copy = run.needed() / run.life.copies() as u64;
    let bytes = 5 * run.needed() / 2 + pairs as u64 * per_pair + further_copies as u64 * copy;
    (bytes, 15 * SECOND + SECOND * bytes as u32 / run.life.rate)
}

#[test]
#[ignore = "a slow simulation"]
fn nodes_that_close_beside_their_backlog_deliver_it_at_a_bounded_cost() {
    with_seeds(8, close_beside_a_backlog);
}

#[test]
#[ignore = "a slow simulation"]
fn a_close_beside_a_backlog_adds_about_half_a_copy_on_average() {
    let copies = (1..=12).map(close_beside_a_backlog).sum::<f64>() / 12.0;
    assert!(copies <= 1.5, "{copies}");
}

#[test]
fn a_closing_node_does_not_give_up_its_upload_because_a_download_begins() {
    // Six nodes close together. Each starts to receive a large state during its upload.
    close_beside_a_backlog(1_802_705_890);
}

#[test]
#[ignore = "a slow simulation"]
fn connections_do_not_time_out_on_a_crowded_link() {
    // Sixty connections list 23,000 keys. Each timeout would start that again.
    assert!(close_beside_a_backlog(5_059) < 7.0);
}

/// Returns the number of copies that the link has carried.
fn close_beside_a_backlog(seed: u64) -> f64 {
    let life = Life { is_upload: true, kind: Kind::Shared, ..Life::random(seed) };
    let mut run = Run::new(life, seed);
    let before = run.carried();
    let writer = run.random_writer();
    run.write(writer, life.values_in(life.burst) as usize);
    run.cluster.advance_randomly(0..1_000, MS);

    let closing = if run.cluster.rng.bool() { vec![writer] } else { run.writers.clone() };
    let needed = run.needed();
    let (max_bytes, max_time) = allowance(&run, closing.len() * run.readers.len(), 0);
    let start = run.cluster.now;
    closing.iter().for_each(|at| run.cluster.stop(*at));
    let are_gone = |cluster: &Cluster| closing.iter().all(|at| cluster.host(*at).is_none());
    assert!(run.cluster.run_until(max_time.min(299 * SECOND), are_gone), "{life:?}");
    let warnings = run.cluster.wait_closed(&closing);
    for key in 1..=run.written {
        let has_key = |cluster: &Cluster| cluster.has_flag(0, &key.to_string());
        let time = (start + max_time).saturating_sub(run.cluster.now);
        assert!(run.cluster.run_until(time, has_key), "{key} {warnings:?} {life:?}");
    }
    let carried = run.carried() - before;
    println!("{:.2} copies in {life:?}", carried as f64 / needed as f64);
    assert!(carried <= max_bytes, "{carried} bytes for {needed} in {life:?}");
    carried as f64 / needed as f64
}

#[test]
#[ignore = "a slow simulation"]
fn any_node_can_close_beside_any_backlog() {
    with_seeds(8, close_any_node);
}

#[test]
#[ignore = "a slow simulation"]
fn declined_rounds_do_not_resume_together() {
    // The first gateway closes, and a node behind the link then has six full rounds.
    let copies = close_any_node(2_020);
    assert!(copies < 2.0, "{copies}");
}

#[test]
#[ignore = "a slow simulation"]
fn a_node_that_closes_beside_a_download_does_not_fetch_it_from_each_peer() {
    let run = Run::new(Life { per_machine: 2, load: 0.0, burst: 12 * SECOND, ..BRANCH }, 1);
    let closer = run.readers[0];
    let copies = close_beside_all_kinds(run, 0, closer);
    assert!(copies < 1.8, "{copies}");
}

/// Closes the writer of a backlog, or a gateway or another node on either side of the link.
fn close_any_node(seed: u64) -> f64 {
    let mut run = Run::new(Life::random(seed), seed);
    let writer = run.random_writer();
    let side = if run.cluster.rng.bool() { &run.writers } else { &run.readers };
    let gateway = run.gateway(side);
    let other = side[run.cluster.rng.usize(..side.len())];
    let closer = [writer, gateway, other][run.cluster.rng.usize(..3)];
    close_beside_all_kinds(run, writer, closer)
}

/// The `writer` makes a backlog. The `closer` then writes a message, an add and a shared key, and
/// closes. All must reach the nodes that stay. Returns the number of copies that the link carries.
fn close_beside_all_kinds(mut run: Run, writer: usize, closer: usize) -> f64 {
    let life = run.life;
    let mut staying = run.cluster.running();
    staying.retain(|at| *at != closer);
    let subscribe = |at: &usize| run.cluster.host(*at).expect("a running node").messages("");
    let inboxes = Vec::from_iter(staying.iter().map(subscribe));
    let before = run.carried();
    let written_at = run.cluster.now;
    run.write(writer, life.values_in(life.burst) as usize);
    run.cluster.advance_randomly(0..1_000, MS);

    let host = run.cluster.host(closer).expect("a running node");
    host.broadcast("farewell", "").expect("an open host");
    host.totals("hits/").add("page", 7, 3_000 * SECOND).expect("an open host");
    run.cluster.set_flag(closer, "flag");
    run.cluster.stop(closer);

    // The next gateway also connects to the other side. Until all have found it, each receiver
    // can begin to fetch the backlog for itself.
    let across = if run.writers.contains(&closer) { &run.readers } else { &run.writers };
    let further_copies = run.readers.len() - 1;
    let (max_bytes, max_time) = allowance(&run, 2 * across.len(), further_copies);
    let sent = 1 + if life.kind == Kind::Broadcast { run.written } else { 0 };
    let is_over = |cluster: &Cluster| cluster.host(closer).is_none() && has_converged(cluster);
    assert!(run.cluster.run_until(max_time, is_over), "{:?} {life:?}", run.cluster.problem());
    assert_eq!(run.cluster.wait_closed(&[closer]), [""; 0], "{life:?}");

    // Peers can show the closer as failed, while its last messages are still on their way.
    let has_left = |cluster: &Cluster, at: usize| {
        let view = cluster.host(at).expect("a running node").view().expect("an open host");
        view.participant(&cluster.nodes[closer].id).is_none_or(|it| it.status() != Status::Present)
    };
    let is_known = |cluster: &Cluster| staying.iter().all(|at| has_left(cluster, *at));
    let time_left = (written_at + max_time).saturating_sub(run.cluster.now);
    assert!(run.cluster.run_until(time_left, is_known), "{life:?}");
    let can_have_expired = run.cluster.now >= written_at + KEEP_MESSAGES;

    for (&at, inbox) in staying.iter().zip(inboxes) {
        let host = run.cluster.host(at).expect("a running node");
        assert_eq!(host.totals("hits/").get("page"), Ok(7), "node {at} in {life:?}");
        assert!(run.cluster.has_flag(at, "flag"), "node {at} in {life:?}");
        if life.kind == Kind::Shared {
            assert!((1..=run.written).all(|key| run.cluster.has_flag(at, &key.to_string())));
        }
        let (messages, has_gap) = count_messages(inbox.expect("an open host"));
        let is_told = messages < sent && can_have_expired && has_gap;
        assert!(messages == sent || is_told, "node {at} has {messages} of {sent} in {life:?}");
    }
    run.cluster.record.failed.remove(&run.cluster.nodes[closer].id);
    assert!(run.cluster.record.failed.is_empty(), "{:?} {life:?}", run.cluster.record.accusations);
    let carried = run.carried() - before;
    let copies = carried as f64 / run.needed() as f64;
    println!("{copies:.2} copies, {carried} of {max_bytes} bytes in {life:?}");
    assert!(carried <= max_bytes, "{copies:.2} copies in {life:?}");
    copies
}

/// Returns the number of messages that have arrived, and whether there is a gap among them.
fn count_messages(mut inbox: Messages) -> (usize, bool) {
    let items = Vec::from_iter(std::iter::from_fn(|| inbox.try_next().expect("an open host")));
    let messages = items.iter().filter(|it| it.kind() == MessageKind::Message).count();
    (messages, messages < items.len())
}

#[test]
fn the_last_gateway_of_a_site_passes_on_the_messages_of_its_closed_neighbours() {
    let life = Life { office: 4, kind: Kind::Broadcast, rate: 110_000, ..UPLINK };
    let mut run = Run::new(life, 1);
    let inbox = run.cluster.host(0).expect("a running node").messages("").expect("an open host");
    let mut office = run.writers.clone();
    // The oldest node is the gateway, and closes last.
    office.sort_by_key(|at| run.cluster.nodes[*at].process.as_ref().map(|it| it.started_at));
    run.write(office[3], 300);
    for &at in office.iter().rev() {
        assert_eq!(run.cluster.close_node(at).1, [""; 0]);
    }
    run.cluster.advance(5 * SECOND);
    assert_eq!(count_messages(inbox).0, 300);
}

#[test]
fn a_durable_node_delivers_its_own_keys_before_it_stops() {
    let mut run = Run::new(Life { kind: Kind::Own, rate: 250_000, ..UPLINK }, 1);
    run.cluster.close_node(5);
    run.cluster.nodes[5].disk = Some(FakeDisk::default());
    run.cluster.start(5);
    run.cluster.advance(10 * SECOND);
    run.write(5, 300);
    assert_eq!(run.cluster.close_node(5).1, [""; 0]);
    run.cluster.advance(SECOND);
    assert_eq!(run.cluster.member_state(0, 5), Some(MemberState::Stopped));
    assert_eq!(run.cluster.record.accusations, []);
}

#[test]
fn a_closing_node_that_was_paused_goes_on_with_its_upload() {
    for after_ms in [100, 1_999, 11_000] {
        for pause in [3_500 * MS, 20 * SECOND] {
            let mut run = Run::new(Life { centre: 1, rate: 50_000, ..UPLINK }, 1);
            run.write(1, 400);
            run.cluster.stop(1);
            run.cluster.advance(after_ms * MS);
            run.cluster.pause(1, pause);
            run.cluster.advance(pause);
            assert_eq!(run.cluster.wait_closed(&[1]), [""; 0], "{after_ms} {pause:?}");
            assert!((1..=400).all(|key| run.cluster.has_flag(0, &key.to_string())));
        }
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_writer_that_closes_or_waits_sends_its_backlog_over_its_uplink_once() {
    with_seeds(4, |seed| {
        let kind = [Kind::Shared, Kind::Broadcast][seed as usize % 2];
        for closes in [true, false] {
            let mut run = Run::new(Life { kind, rate: 500_000, ..UPLINK }, seed);
            let before = run.carried();
            run.write(5, 2_000);
            if closes {
                assert_eq!(run.cluster.close_node(5).1, [""; 0], "{kind:?}");
            } else {
                run.cluster.set_flag(5, "done");
                let host = run.cluster.host(5).expect("a running node");
                let seen = host.begin_wait_stored_by(Quorum::default()).expect("an open host");
                assert!(run.cluster.wait(5, "done", seen, 27 * SECOND).0.is_ok(), "{kind:?}");
            }
            run.cluster.advance(10 * SECOND);
            let copies = (run.carried() - before) as f64 / run.needed() as f64;
            assert!((1.0..=1.3).contains(&copies), "{copies} {kind:?} {closes}");
        }
    });
}

#[test]
fn a_node_that_departs_keeps_pushing_its_backlog_to_its_parent() {
    for centre in 3..=7 {
        let mut run = Run::new(Life { centre, rate: 500_000, ..UPLINK }, 1);
        let echo = |run: &Run| run.cluster.network.bottlenecks[1].carried;
        let before = echo(&run);
        run.write(centre, 800);
        run.cluster.advance(600 * MS);
        assert_eq!(run.cluster.close_node(centre).1, [""; 0], "{centre}");
        // A new parent would send the node its own backlog, as that arrives from the old one.
        assert!(echo(&run) - before < run.needed() / 10, "{centre} {}", echo(&run) - before);
    }
}

#[test]
fn a_close_waits_for_a_parent_that_is_slow_but_moving() {
    let mut cluster = Cluster::switched_off(4, 1, 1);
    cluster.nodes[3].port = None;
    cluster.nodes[3].place.zone = Some("office".into());
    // With this delay, the parent's queue does not make it late, so it stays the parent.
    cluster.network.delay = 50 * MS;
    let mut cluster = cluster.settle_in_order(0..4);
    // The parent needs 30 seconds for the writes, and each other peer six.
    cluster.network.bandwidth = 1_000_000;
    cluster.network.machines[0].zone = 1;
    cluster.network.bottlenecks =
        vec![Bottleneck::new(100_000_000, MS), Bottleneck::new(200_000, 20 * MS)];
    (0..1_200).for_each(|key| cluster.write_flag(3, &key.to_string(), 5_000));
    cluster.perform_actions(3);
    cluster.advance(3 * SECOND);
    assert!((0..3).all(|at| !cluster.has_flag(at, "1199")));
    let (time, warnings) = cluster.close_node(3);
    assert!(time < 30 * SECOND && warnings.is_empty(), "{time:?} {warnings:?}");
    assert!((0..3).any(|at| (0..1_200).all(|key| cluster.has_flag(at, &key.to_string()))));
}

#[test]
fn a_job_does_not_wait_for_the_backlog_of_another_writer() {
    let mut cluster = Cluster::switched_off(3, 1, 1).seeded_by(&[0]).settle_in_order([0, 1]);
    for machine in &mut cluster.network.machines[1..] {
        machine.uplink = Some(Bottleneck::new(250_000, 100 * MS));
    }
    (0..2_000).for_each(|key| cluster.write_flag(1, &format!("other/{key}"), 5_000));
    cluster.perform_actions(1);
    cluster.advance(2 * SECOND);

    // The job's first round carries its writes, for which its uplink needs four seconds.
    cluster.start(2);
    (0..200).for_each(|key| cluster.write_flag(2, &key.to_string(), 5_000));
    cluster.stop(2);
    cluster.advance(6 * SECOND);
    assert!((0..200).all(|key| cluster.has_flag(0, &key.to_string())));
}

#[test]
fn jobs_with_their_own_uplinks_do_not_wait_for_each_other() {
    let jobs = [1, 2, 3, 4];
    let mut cluster = Cluster::switched_off(5, 1, 1).seeded_by(&[0]).settle_in_order([0]);
    for job in jobs {
        cluster.network.machines[job].uplink = Some(Bottleneck::new(250_000, 100 * MS));
        cluster.nodes[job].port = None;
        cluster.start(job);
        (0..200).for_each(|key| cluster.write_flag(job, &format!("{job}/{key}"), 5_000));
        cluster.stop(job);
    }
    // Each uplink needs four seconds.
    cluster.advance(6 * SECOND);
    for job in jobs {
        assert!((0..200).all(|key| cluster.has_flag(0, &format!("{job}/{key}"))), "{job}");
    }
    assert_eq!(cluster.wait_closed(&jobs), [""; 0]);
}

#[test]
fn the_direct_peers_of_a_closing_node_get_the_rest_of_their_pushes() {
    let mut run = Run::new(Life { has_zones: false, rate: 1_000_000, ..UPLINK }, 1);
    run.write(5, 400);
    run.cluster.advance(3 * SECOND);
    assert_eq!(run.cluster.close_node(5).1, [""; 0]);
    run.cluster.advance(SECOND);
    assert!((0..5).all(|at| run.cluster.has_flag(at, "400")));
    assert_eq!(run.cluster.record.failed.len(), 0);
}

#[test]
fn a_closing_writer_waits_until_its_slow_uplink_has_carried_its_last_byte() {
    for centre in 1..=5 {
        let mut run = Run::new(Life { centre, rate: 40_000, ..UPLINK }, 1);
        run.write(centre, 80);
        let (time, warnings) = run.cluster.close_node(centre);
        assert!(time > 10 * SECOND && warnings.is_empty(), "{centre} {time:?} {warnings:?}");
        assert!((0..centre).any(|at| run.cluster.has_flag(at, "80")), "{centre}");
    }
}

#[test]
fn a_close_outlasts_a_stall_or_a_reset_during_its_upload() {
    for is_reset in [false, true] {
        for after_ms in [1_999, 3_000, 11_999, 13_000] {
            let mut run = Run::new(Life { centre: 1, rate: 50_000, ..UPLINK }, 1);
            run.write(1, 250);
            run.cluster.stop(1);
            run.cluster.advance(after_ms * MS);
            if is_reset {
                run.cluster.reset_connections(1);
            } else {
                run.cluster.pause(0, 4 * SECOND);
            }
            assert_eq!(run.cluster.wait_closed(&[1]), [""; 0], "{is_reset} {after_ms}");
            assert!(run.cluster.has_flag(0, "250"), "{is_reset} {after_ms}");
        }
    }
}

#[test]
fn a_script_that_closes_before_its_first_round_delivers_its_backlog() {
    for count in [10, 40, 70] {
        let mut run = Run::new(Life { centre: 1, rate: 10_000, ..UPLINK }, 1);
        run.cluster.close_node(1);
        run.cluster.advance(5 * SECOND);
        run.cluster.start(1);
        run.write(1, count);
        assert_eq!(run.cluster.close_node(1).1, [""; 0], "{count}");
        assert!((1..=count).all(|key| run.cluster.has_flag(0, &key.to_string())), "{count}");
    }
}

#[test]
fn the_only_holder_hands_its_state_to_a_node_that_has_just_begun_to_join() {
    for delay_ms in [20, 300, 750] {
        let mut cluster = Cluster::switched_off(2, 1, 1).seeded_by(&[0]).settle_with([0]);
        cluster.network.delay = delay_ms * MS;
        (0..300).for_each(|key| cluster.write_flag(0, &key.to_string(), 5_000));
        cluster.start(1);
        let count = |it: &Cluster| (0..300).filter(|key| it.has_flag(1, &key.to_string())).count();
        while count(&cluster) == 0 {
            cluster.advance(10 * MS);
        }
        assert_eq!(cluster.close_node(0).1, [""; 0], "{delay_ms}");
        assert_eq!(count(&cluster), 300, "{delay_ms}");
    }
}

#[test]
fn a_close_waits_for_the_round_that_follows_a_partition() {
    for kind in [Kind::Shared, Kind::Broadcast] {
        let mut run = Run::new(Life { centre: 2, kind, ..UPLINK }, 1);
        run.cluster.network.cut_off(&[2]);
        run.cluster.advance(30 * SECOND);
        run.write(2, 200);
        run.cluster.network.heal();
        let before = run.carried();
        while run.carried() < before + 100_000 {
            run.cluster.advance(STEP);
        }
        // The node still shows its peers as failed.
        assert_eq!(run.cluster.close_node(2).1, [""; 0], "{kind:?}");
        assert!(run.carried() - before > run.needed() * 9 / 10, "{kind:?}");
    }
}

#[test]
fn the_writes_of_a_closing_node_overtake_a_download_on_a_new_connection() {
    let time = close_during_a_first_round(true);
    assert!(time < 15 * SECOND, "{time:?}");
}

#[test]
fn the_writes_of_a_closing_node_overtake_a_download_on_its_own_connection() {
    let time = close_during_a_first_round(false);
    assert!(time < 15 * SECOND, "{time:?}");
}

/// After a partition, a node downloads for a minute. It writes meanwhile, and closes. Returns the
/// time until it has ended. With `connects_later`, most of its peers answer only then.
fn close_during_a_first_round(connects_later: bool) -> Duration {
    let mut run = Run::new(Life { centre: 4, has_zones: true, value_len: 10_000, ..BRANCH }, 7);
    run.cluster.network.bottlenecks[0] = Bottleneck::new(12_000_000, 100 * MS);
    run.cluster.network.cut_off(&[4]);
    run.write(1, 3_000);
    run.cluster.advance(9 * SECOND);
    run.cluster.network.heal();
    if connects_later {
        for other in [0, 2, 3] {
            run.cluster.network.cuts.extend([((4, other), Cut::Reject), ((other, 4), Cut::Reject)]);
        }
    }
    let before = run.carried();
    while run.carried() < before + 500_000 {
        run.cluster.advance(STEP);
    }
    run.cluster.network.heal();

    (0..100).for_each(|key| run.cluster.write_flag(4, &format!("last/{key}"), 10_000));
    run.cluster.stop(4);
    let start = run.cluster.now;
    let has_all = |it: &Cluster| (0..100).all(|key| it.has_flag(0, &format!("last/{key}")));
    assert!(run.cluster.run_until(300 * SECOND, has_all));
    assert_eq!(run.cluster.wait_closed(&[4]), [""; 0]);
    run.cluster.now - start
}

#[test]
fn a_close_waits_for_a_receipt_that_is_behind_a_backlog() {
    for centre in 1..=3 {
        let mut run = Run::new(Life { centre, rate: 50_000, ..BRANCH }, 1);
        run.write(0, 1_000);
        run.cluster.advance(5 * SECOND);
        run.cluster.set_flag(centre, "flag");
        run.cluster.stop(centre);
        let has_ended = run.cluster.run_until(299 * SECOND, |it| it.host(centre).is_none());
        assert!(has_ended, "{centre}");
        assert_eq!(run.cluster.wait_closed(&[centre]), [""; 0], "{centre}");
        assert!(run.cluster.has_flag(0, "flag"), "{centre}");
    }
}

#[test]
fn a_close_ends_after_eight_seconds_if_another_node_stays_and_has_the_backlog() {
    let mut run = Run::new(Life { centre: 1, per_machine: 2, ..UPLINK }, 1);
    let writer = run.random_writer();
    run.write(writer, 600);
    let (time, warnings) = run.cluster.close_node(writer);
    assert_eq!((time.as_secs(), warnings.len()), (8, 0));
}

#[test]
fn a_long_close_says_why_and_ends_after_five_minutes() {
    let mut run = Run::new(Life { centre: 1, rate: 20_000, ..UPLINK }, 1);
    run.write(1, 1_500);
    let start = run.cluster.now;
    run.cluster.stop(1);
    run.cluster.advance(9 * SECOND);
    let events = format!("{:?}", run.cluster.mailbox(1).wait_events(0, Duration::ZERO));
    assert!(events.contains("the close goes on"), "{events}");
    run.cluster.advance(282 * SECOND);
    let (time, warnings) = run.cluster.ending(1, start);
    assert_eq!((time.as_secs(), warnings.len()), (300, 1));
}

#[test]
fn a_closing_writer_gets_its_backlog_past_a_frozen_or_slow_parent() {
    for is_frozen in [true, false] {
        let mut cluster = Cluster::switched_off(4, 1, 1);
        cluster.nodes[3].port = None;
        cluster.nodes[3].place.zone = Some("office".into());
        let mut cluster = cluster.settle_in_order(0..4);
        if is_frozen {
            cluster.pause(0, 60 * SECOND);
        } else {
            cluster.network.bottlenecks = vec![Bottleneck::new(50_000, 200 * MS); 2];
            cluster.network.machines[0].zone = 1;
        }
        (0..300).for_each(|key| cluster.write_flag(3, &key.to_string(), 5_000));
        cluster.perform_actions(3);
        cluster.stop(3);
        cluster.advance(SECOND);
        assert!(cluster.has_flag(1, "299") || cluster.has_flag(2, "299"), "{is_frozen}");
        assert_eq!(cluster.wait_closed(&[3]), [""; 0]);
    }
}

#[test]
fn no_slow_upload_of_another_office_holds_up_the_writes_of_a_partition() {
    for (is_pushed, closes) in [(true, true), (true, false), (false, true)] {
        let mut cluster = Cluster::switched_off(4, 1, 1).seeded_by(&[0]);
        for (office, rate) in [(2, 20_000), (3, 1_000_000)] {
            cluster.nodes[office].port = None;
            cluster.network.machines[office].uplink = Some(Bottleneck::new(rate, 100 * MS));
        }
        let mut cluster = cluster.settle_in_order(0..4);
        // The slow office needs eight minutes, by pushes or by a round.
        cluster.network.cut_off(if is_pushed { &[3] } else { &[2, 3] });
        for (office, count) in [(2, 2_000), (3, 400)] {
            (0..count)
                .for_each(|key| cluster.write_flag(office, &format!("{office}/{key}"), 5_000));
            cluster.perform_actions(office);
        }
        cluster.advance(20 * SECOND);
        cluster.network.heal();
        cluster.network.cut_off(&[3]);
        cluster.advance(10 * SECOND);
        cluster.network.heal();
        cluster.advance(5 * SECOND);
        if closes {
            assert_eq!(cluster.close_node(3).1, [""; 0], "{is_pushed}");
        }
        let has_all = |it: &Cluster, at| (0..400).all(|key| it.has_flag(at, &format!("3/{key}")));
        let has_arrived = cluster.run_until(10 * SECOND, |it| has_all(it, 0) || has_all(it, 1));
        assert!(has_arrived, "{is_pushed} {closes}");
    }
}

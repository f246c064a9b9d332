//! Tests of messages between nodes. Each value is the number of its message in the whole test.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use plasmid_core::{MemberState, Message, MessageKind, Status};

use crate::features::messages::Messages;
use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::tcp::Cluster;

/// Three machines with three ready workers each. The fourth place of each is free.
fn fleet(seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(3, 4, seed);
    cluster.network.delay = MS;
    cluster.network.records = Some(vec![0, 1]);
    cluster.settle_in_order((0..12).filter(|at| at % 4 != 3))
}

fn subscribe(cluster: &Cluster, at: usize) -> Messages {
    cluster.host(at).expect("a running node").messages("").expect("an open host")
}

fn post(cluster: &mut Cluster, at: usize, numbers: Range<usize>) {
    let host = cluster.host(at).expect("a running node");
    numbers.for_each(|it| host.broadcast("topic", it.to_string()).expect("an open host"));
    cluster.perform_actions(at);
}

fn number(message: &Message) -> Option<usize> {
    let text = String::from_utf8_lossy(message.value());
    (message.kind() == MessageKind::Message).then(|| text.parse().expect("a number"))
}

fn read(reader: &mut Messages) -> Vec<Message> {
    std::iter::from_fn(|| reader.try_next().expect("an open host")).collect()
}

/// The numbers that a reader gets. Only the members `killed` may cause a gap.
fn numbers(cluster: &Cluster, reader: &mut Messages, killed: &[usize]) -> Vec<usize> {
    let is_killed = |it: &Message| killed.iter().any(|at| cluster.nodes[*at].id == it.sender());
    let all = read(reader).into_iter().filter(|it| !is_killed(it));
    all.map(|it| number(&it).unwrap_or_else(|| panic!("{it:?}"))).collect()
}

#[test]
fn a_short_fault_loses_nothing() {
    type Fault = fn(&mut Cluster);
    let faults: [Fault; 6] = [
        |cluster| cluster.exit(0),
        |cluster| cluster.exit(4),
        |cluster| cluster.reset_connections(1),
        |cluster| cluster.pause(4, 5 * SECOND),
        |cluster| cluster.pause(9, 8 * SECOND),
        |cluster| cluster.network.loss = 20,
    ];
    with_seeds(1, |seed| {
        for fault in faults {
            let mut cluster = fleet(seed);
            let mut readers = [1, 5, 9].map(|at| subscribe(&cluster, at));
            for step in 0..100 {
                if step == 30 {
                    fault(&mut cluster);
                }
                post(&mut cluster, 6, step..step + 1);
                cluster.advance(50 * MS);
            }
            cluster.network.heal();
            cluster.advance(15 * SECOND);
            for reader in &mut readers {
                assert_eq!(numbers(&cluster, reader, &[0, 4, 9]), Vec::from_iter(0..100));
            }
        }
    });
}

#[test]
fn a_burst_has_no_gap_and_is_forgotten_after_a_minute() {
    let mut cluster = fleet(1);
    let mut readers = [1, 2, 9].map(|at| subscribe(&cluster, at));
    post(&mut cluster, 1, 0..10_000);
    post(&mut cluster, 5, 10_000..20_000);
    cluster.close_node(5);
    cluster.advance(SECOND);
    for reader in &mut readers {
        let mut all = numbers(&cluster, reader, &[]);
        all.sort_by_key(|number| number / 10_000);
        assert!(all == Vec::from_iter(0..20_000));
    }
    cluster.advance(59 * SECOND);
    for at in cluster.running() {
        let snapshot = cluster.host(at).expect("a node").snapshot().expect("an open host");
        assert!(!snapshot.windows(5).any(|bytes| bytes == b"topic"), "node {at}");
    }
    assert!(readers.iter_mut().all(|reader| read(reader).is_empty()));
}

#[test]
fn scripts_with_one_default_id_send_and_close_while_a_machine_is_cut_off() {
    with_seeds(1, |seed| {
        let mut cluster = fleet(seed);
        let mut readers = [1, 5, 9].map(|at| subscribe(&cluster, at));
        cluster.network.cut_off(&[2]);
        cluster.reset_connections(2);
        for step in 0..20 {
            cluster.nodes[7].id = b"script".into();
            cluster.nodes[7].has_default_id = true;
            cluster.start(7);
            cluster.advance((step as u32 % 3) * 2 * MS);
            post(&mut cluster, 7, step..step + 1);
            assert_eq!(cluster.close_node(7).1, [""; 0]);
        }
        cluster.network.heal();
        cluster.advance(10 * SECOND);
        for reader in &mut readers {
            let mut all = numbers(&cluster, reader, &[]);
            all.sort_unstable();
            assert_eq!(all, Vec::from_iter(0..20));
        }
    });
}

#[test]
fn a_sender_leaves_only_after_another_machine_has_its_message() {
    let mut cluster = fleet(1);
    let mut reader = subscribe(&cluster, 0);
    post(&mut cluster, 5, 0..1);
    cluster.stop(5);
    while numbers(&cluster, &mut reader, &[]).is_empty() {
        cluster.advance(MS / 10);
    }
    let sender = cluster.host(5).expect("a running node");
    let status = sender.read(|host| host.participant(host.id()).map(|own| own.status()));
    assert_eq!(status, Ok(Some(Status::Present)));
    assert!(cluster.ending(5, cluster.now).0 < 20 * MS);
}

#[test]
fn a_new_worker_gets_no_old_message_and_no_old_gap() {
    let mut cluster = fleet(1);
    [1, 5, 9].into_iter().for_each(|at| post(&mut cluster, at, 0..5));
    cluster.close_node(5);
    cluster.exit(9);
    cluster.advance(3 * SECOND);
    cluster.start(3);
    let mut reader = subscribe(&cluster, 3);
    post(&mut cluster, 1, 5..6);
    cluster.advance(60 * SECOND);
    assert_eq!(numbers(&cluster, &mut reader, &[]), [5]);
}

#[test]
fn a_reader_that_starts_as_its_clock_is_set_back_misses_no_message() {
    // A step of less than a second from the last tick looks like a race between threads.
    for seconds in [300, 1] {
        let mut cluster = fleet(1);
        cluster.advance(5 * SECOND + 300 * MS);
        cluster.network.machines[0].clock_error = -seconds;
        let mut readers = [0, 1, 2].map(|at| subscribe(&cluster, at));
        for (number, at) in [4, 5, 6, 8, 9, 10].into_iter().enumerate() {
            post(&mut cluster, at, number..number + 1);
        }
        cluster.advance(SECOND);
        for reader in &mut readers {
            assert_eq!(numbers(&cluster, reader, &[]).len(), 6);
        }
    }
}

/// The reader of one process.
struct Listener {
    process: u64,
    reader: Messages,
    /// The number of the first message that it must get.
    first: usize,
    /// The members that had failed before it started.
    failed: Vec<usize>,
}

/// Each ready process reads, and sends now and then.
#[derive(Default)]
struct Chat {
    listeners: BTreeMap<usize, Listener>,
    /// The sender of each message.
    sent: Vec<usize>,
}

impl Chat {
    fn run(&mut self, cluster: &mut Cluster, time: Duration) {
        let end = cluster.now + time;
        while cluster.now < end {
            for at in cluster.running() {
                self.step(cluster, at);
            }
            cluster.advance(300 * MS);
        }
    }

    fn step(&mut self, cluster: &mut Cluster, at: usize) {
        let Some(process) = &cluster.nodes[at].process else { return };
        if cluster.now < process.paused_until || cluster.answer(at).is_none() {
            return;
        }
        let host = process.host.clone();
        let process = process.number;
        let first = self.sent.len();
        if self.listeners.get(&at).is_none_or(|it| it.process != process) {
            let reader = subscribe(cluster, at);
            let has_failed =
                |it: &usize| cluster.member_state(at, *it) == Some(MemberState::Failed);
            let failed = (0..cluster.nodes.len()).filter(has_failed).collect();
            self.listeners.insert(at, Listener { process, reader, first, failed });
        }
        if cluster.rng.u8(..6) == 0 && host.broadcast("topic", first.to_string()).is_ok() {
            self.sent.push(at);
            cluster.perform_actions(at);
        }
    }

    /// Checks the order, and that a gap stands in the place of each missing message.
    fn check(&mut self, cluster: &Cluster, at: usize) {
        let listener = self.listeners.get_mut(&at).expect("a ready node");
        let all = read(&mut listener.reader);
        for (sender, node) in cluster.nodes.iter().enumerate() {
            let got = all.iter().filter(|it| it.sender() == node.id);
            // This is the loss that no host can detect: a sender ends behind a partition, and the
            // reader has never known it alive.
            // Excuse: The last copy.
            let has_ended = listener.failed.contains(&sender) && cluster.host(sender).is_none();
            if has_ended && got.clone().next().is_none() {
                continue;
            }
            let mut next = 0;
            let mut has_gap = false;
            for number in got.map(number).chain([Some(self.sent.len())]) {
                let Some(number) = number else {
                    has_gap = true;
                    continue;
                };
                assert!(number >= next, "{at} gets {number} of {sender} after {next}");
                let missing =
                    (next.max(listener.first)..number).find(|it| self.sent[*it] == sender);
                assert!(has_gap || missing.is_none(), "{at} lacks {missing:?} of {sender}");
                next = number + 1;
                has_gap = false;
            }
        }
    }
}

#[test]
#[ignore = "a slow simulation"]
fn a_message_arrives_once_and_in_order_or_is_a_gap_under_all_faults() {
    with_seeds(3, |seed| {
        let mut cluster = Cluster::new(9, [1, 3][seed as usize % 2], seed).settle();
        let mut chat = Chat::default();
        for _ in 0..8 {
            cluster.inject_fault(4);
            let time = Duration::from_millis(cluster.rng.u64(..40_000));
            chat.run(&mut cluster, time);
            if cluster.rng.bool() {
                cluster.network.heal();
            }
        }
        cluster.network.heal();
        cluster.advance(12 * SECOND);
        cluster.converge(100 * SECOND);
        for at in cluster.running() {
            let process = cluster.nodes[at].process.as_ref().map(|it| it.number);
            if chat.listeners.get(&at).map(|it| it.process) == process {
                chat.check(&cluster, at);
            }
        }
    });
}

#[test]
fn scripts_reuse_their_default_id_while_all_members_answer() {
    let mut cluster = fleet(1);
    let mut reader = subscribe(&cluster, 9);
    for step in 0..20 {
        cluster.nodes[7].id = b"script".into();
        cluster.nodes[7].has_default_id = true;
        cluster.start(7);
        cluster.advance((step as u32 % 2) * 100 * MS);
        post(&mut cluster, 7, step..step + 1);
        assert_eq!(cluster.close_node(7).1, [""; 0]);
    }
    cluster.advance(60 * SECOND);
    assert_eq!(numbers(&cluster, &mut reader, &[]), Vec::from_iter(0..20));
    assert_eq!(cluster.host(9).expect("a node").read(|host| host.view().count()), Ok(10));
}

#[test]
fn a_closing_node_warns_of_messages_only_if_somebody_lacks_them() {
    for (count, warnings) in [(1, 0), (2, 1)] {
        let mut cluster = Cluster::new(count, 1, 1);
        cluster.advance(15 * SECOND);
        (1..count).for_each(|at| cluster.pause(at, 60 * SECOND));
        cluster.host(0).expect("a node").shared().set("flag", "on").expect("an open host");
        post(&mut cluster, 0, 0..1);
        let all = cluster.close_node(0).1;
        assert_eq!(all.iter().filter(|it| it.contains("its last messages")).count(), warnings);
    }
}

#[test]
fn flags_pass_the_messages_on_a_full_link() {
    for sender in [0, 1] {
        let mut cluster = Cluster::new(6, 3, 1).settle();
        cluster.network.bandwidth = 300_000;
        let frame = Vec::from_iter((0..60_000).map(|_| cluster.rng.u8(..)));
        let [near, other, far] = [sender, 2, 4].map(|at| cluster.host(at).expect("a node").clone());
        for step in 0..100_u8 {
            near.broadcast("frame", &frame).expect("an open host");
            near.shared().set([step], "on").expect("an open host");
            other.set([step], "on").expect("an open host");
            [sender, 2].into_iter().for_each(|at| cluster.perform_actions(at));
            cluster.advance(100 * MS);
            let Some(due) = step.checked_sub(19) else { continue };
            assert!(matches!(far.shared().get([due]), Ok(Some(_))), "flag {due} of {sender}");
            assert!(matches!(far.get_from(&cluster.nodes[2].id, [due]), Ok(Some(_))), "key {due}");
        }
    }
}

#[test]
fn a_message_that_has_waited_for_a_paused_node_stays_old() {
    let mut cluster = Cluster::switched_off(3, 1, 1).seeded_by(&[0]);
    (0..2).for_each(|at| cluster.start(at));
    cluster.advance(15 * SECOND);
    let mut first = subscribe(&cluster, 0);
    cluster.pause(0, 8 * SECOND);
    post(&mut cluster, 1, 0..1);
    cluster.close_node(1);
    cluster.advance(4 * SECOND);
    cluster.start(2);
    let mut late = subscribe(&cluster, 2);
    cluster.advance(15 * SECOND);
    assert_eq!([&mut first, &mut late].map(|it| read(it).iter().find_map(number)), [Some(0), None]);
}

#[test]
fn a_dead_member_gives_no_gap_for_each_later_script_of_its_machine() {
    let mut cluster = fleet(1);
    (8..10).for_each(|at| _ = cluster.close_node(at));
    cluster.exit(10);
    let run_script = |cluster: &mut Cluster| {
        cluster.advance(20 * SECOND);
        cluster.start(8);
        cluster.advance(2 * SECOND);
        cluster.close_node(8);
    };
    run_script(&mut cluster);
    let mut reader = subscribe(&cluster, 1);
    run_script(&mut cluster);
    assert_eq!(numbers(&cluster, &mut reader, &[]).len(), 0);
}

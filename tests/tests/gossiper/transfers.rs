//! A long transfer holds up nothing else, and no kind of program holds up a transfer.

use plasmid_core::{Config, MessageKind, Status};
use plasmid_tests::datagrams::{CHANNEL, Member, Network, Process, name, options};

use super::{Cluster, NOBODY, cluster, cluster_with, has_shared, join, seeds, set, share};

/// Adds a member whose link carries 20 kB/s, and waits until it is ready.
fn join_slowly(net: &mut Cluster) {
    let at = net.processes.len();
    let link = net.link(at);
    link.upload = Some(20_000);
    link.download = Some(20_000);
    link.queue_ms = Some(1_000);
    join(net, |_| {});
    net.run(10_000);
}

fn leave(net: &mut Cluster, at: usize) {
    net.processes[at].host.leave().expect("a present host");
    net.pump(at);
}

/// Loses the leaver's push, after which its peer would fetch the rest by itself.
fn leave_unheard(net: &mut Cluster, at: usize) {
    net.loss = Box::new(|_, _| 1.0);
    leave(net, at);
    net.loss = Box::new(|_, _| 0.0);
}

/// Runs until all members that leave may stop.
fn await_leavers(net: &mut Cluster, max_ms: u64) -> Option<u64> {
    net.until(max_ms, |Member { host, gossiper, .. }| {
        let stays = host.participant(host.id()).is_some_and(|it| it.status() == Status::Present);
        stays || gossiper.as_ref().is_some_and(|it| it.has_left(host))
    })
}

#[test]
fn messages_that_fit_into_no_push_pass_a_large_value() {
    seeds(6, send_messages_beside_a_large_value);
}

#[test]
fn a_pull_gives_way_to_news_whose_call_is_still_open() {
    send_messages_beside_a_large_value(877_179_057);
}

#[test]
fn a_pull_gives_way_to_news_whose_own_pull_was_closed() {
    send_messages_beside_a_large_value(2_087_731_659);
}

#[test]
fn a_pull_of_news_outlasts_an_answer_that_asks_for_a_channel() {
    send_messages_beside_a_large_value(1_440_617_741);
}

fn send_messages_beside_a_large_value(seed: u64) {
    let servers = [1, 3][seed as usize % 2];
    let net = &mut cluster(seed, servers);
    join_slowly(net);
    let reader = net.processes[servers].host.subscribe(b"");
    share(net, 0, "large", &vec![7; 800_000]);
    net.run(seed % 3 * 10_000 + 1_000);
    for _ in 0..10 {
        net.processes[0].host.broadcast(b"", &[7; 1_500]).expect("a message");
        net.pump(0);
        net.run(1_000);
    }
    net.run(8_000);
    let messages = net.processes[servers].host.take_messages(reader, 100);
    assert_eq!(Vec::from_iter(messages.iter().map(|it| it.kind())), [MessageKind::Message; 10]);
    net.until(60_000, has_shared("large")).expect("the value");
}

/// The place of the kind in an unsealed packet, and two of the kinds.
const KIND_AT: usize = 9;
const OPEN: u8 = 0;
const CLOSE: u8 = 4;

fn is_packet(kind: u8, datagram: &[u8]) -> bool {
    datagram[0] == CHANNEL && datagram[KIND_AT] == kind
}

/// Writes 800 KB, as one value or as many.
fn share_much(net: &mut Cluster, count: usize) {
    for key in (0..count).map(name) {
        net.processes[0].host.set_shared(&key, &vec![7; 800_000 / count], None).expect("a write");
    }
    net.pump(0);
}

/// Sends a message and writes a flag. The pushes are lost, and all else for `outage_ms`.
fn write_unheard(net: &mut Cluster, at: usize, outage_ms: u64) {
    net.loss = Box::new(move |from, _| f64::from(from == at));
    net.processes[at].host.broadcast(b"", b"reboot").expect("a message");
    share(net, at, "flag", b"on");
    net.run(outage_ms);
    net.loss = Box::new(|_, _| 0.0);
}

#[test]
fn a_lost_push_is_repeated_beside_a_transfer_which_keeps_its_channel() {
    seeds(16, |seed| {
        let (writer, reader) = [(0, 1), (1, 0)][seed as usize % 2];
        let net = &mut cluster(seed, 1);
        join_slowly(net);
        let subscription = net.processes[reader].host.subscribe(b"");
        share_much(net, [1, 2_000][seed as usize / 2 % 2]);
        net.run(5_000 + seed % 10 * 770);
        net.log = Some(Vec::new());
        write_unheard(net, writer, [0, 4_000][seed as usize / 4 % 2]);
        net.until(3_000, has_shared("flag")).expect("the flag");
        let messages = net.processes[reader].host.take_messages(subscription, 10);
        assert_eq!(Vec::from_iter(messages.iter().map(|it| it.kind())), [MessageKind::Message]);
        net.run(5_000);
        assert!(!net.log.iter().flatten().any(|it| is_packet(OPEN, &it.bytes)));
    });
}

#[test]
fn a_push_that_is_lost_just_before_a_transfer_is_repeated_too() {
    for writer in 0..2 {
        let net = &mut cluster(1, 1);
        join_slowly(net);
        share_much(net, 2_000);
        write_unheard(net, writer, 0);
        net.until(3_000, has_shared("flag")).expect("the flag");
    }
}

#[test]
fn a_lost_flag_is_repeated_although_the_changes_of_other_members_fill_the_push() {
    let net = &mut cluster(1, 2);
    join_slowly(net);
    share_much(net, 2_000);
    net.run(5_000);
    net.loss = Box::new(|_, to| f64::from(to == 2));
    set(net, 1, "status", &[7; 2_000]);
    share(net, 0, "flag", b"on");
    net.run(200);
    net.loss = Box::new(|_, _| 0.0);
    net.until(3_000, has_shared("flag")).expect("the flag");
}

#[test]
fn lost_keys_are_repeated_beside_a_larger_one_and_in_several_pushes() {
    let net = &mut cluster(1, 1);
    join_slowly(net);
    share_much(net, 2_000);
    net.run(5_000);
    net.loss = Box::new(|_, _| 1.0);
    let keys = Vec::from_iter((0..4).map(|number| format!("news{number}")));
    share(net, 0, "larger", &[7; 2_000]);
    keys.iter().for_each(|key| share(net, 0, key, &[7; 400]));
    net.loss = Box::new(|_, _| 0.0);
    net.until(6_000, |it| keys.iter().all(|key| has_shared(key)(it))).expect("the keys");
}

/// Each key has another place in the order of short ids.
#[test]
fn shared_keys_that_fit_into_no_push_pass_a_large_value() {
    let net = &mut cluster(1, 1);
    join_slowly(net);
    share_much(net, 1);
    net.run(2_000);
    let keys = Vec::from_iter((0..5).map(|number| format!("news{number}")));
    keys.iter().for_each(|key| share(net, 0, key, &[7; 1_500]));
    net.until(8_000, |it| keys.iter().all(|key| has_shared(key)(it))).expect("the keys");
}

#[test]
fn a_transfer_follows_its_member_to_a_new_address() {
    let net = &mut cluster(1, 1);
    for at in 1..3 {
        net.link(at).download = Some(100_000);
        net.link(at).has_nat = true;
        join(net, |it| it.address = name(NOBODY));
        net.stop(at);
    }
    net.pump(1);
    net.run(20_000);
    share_much(net, 1);
    net.run(2_000);
    net.processes.swap(1, 2);
    net.stop(1);
    net.pump(2);
    // The link needs 6 s for the rest, and a silent channel would end after 10 s.
    net.until(10_000, has_shared("h0")).expect("the value");
}

#[test]
fn a_gossiper_with_too_many_channels_tells_whom_it_refuses() {
    let net = &mut cluster(1, 2);
    net.log = Some(Vec::new());
    share_much(net, 1);
    net.run(2_000);
    let log = net.log.take().expect("a log");
    let open = log.iter().find(|it| is_packet(OPEN, &it.bytes)).expect("an Open");
    let mut refusals = 0;
    for from in 100..400 {
        net.processes[0].receive(&open.bytes, from, net.now_ms);
        let answers = net.processes[0].transmit(net.now_ms);
        refusals += answers.iter().filter(|(_, bytes)| is_packet(CLOSE, bytes)).count();
    }
    assert_eq!(refusals, 300 - 256);
    // Nobody has followed these up, so they make room.
    share(net, 0, "more", &[7; 100_000]);
    net.until(2_000, has_shared("more")).expect("the value");
}

#[test]
fn a_leaver_need_not_fetch_what_it_lacks() {
    seeds(4, |seed| {
        let net = &mut cluster(seed, 1);
        join_slowly(net);
        share(net, 0, "large", &vec![7; 800_000]);
        net.run(3_000);
        share(net, 1, "last", &[7; 5_000]);
        leave(net, 1);
        await_leavers(net, 2_000).expect("a confirmation");
        assert!(has_shared("last")(&net.processes[0]));
    });
}

/// With many keys, the two differ in too much for a round in datagrams to find the value.
#[test]
fn a_leaver_still_hands_over_a_delete_that_it_has_forgotten() {
    seeds(4, |seed| {
        let net =
            &mut cluster_with(seed, 2, &Config { remembered: 4, ..Config::default() }, |_| {});
        share(net, 0, "flag", b"on");
        net.run(2_000);
        let host = &mut net.processes[1].host;
        host.delete_shared(b"flag").expect("a delete");
        for key in (0..[10, 3_000][seed as usize % 2]).map(name) {
            host.set_shared(&key, b"", None).expect("a write");
        }
        for key in (0..10).map(name) {
            host.delete_shared(&key).expect("a delete");
        }
        leave_unheard(net, 1);
        await_leavers(net, 8_000).expect("a confirmation");
        assert!(!has_shared("flag")(&net.processes[0]));
    });
}

#[test]
fn successors_become_ready_by_what_leavers_hand_over() {
    seeds(6, |seed| {
        let net = &mut cluster(seed, 3);
        net.delay_ms = (50, 50);
        (0..1_000).for_each(|key| share(net, 0, &format!("k{key}"), &[7; 500]));
        net.run(20_000);
        (0..3).for_each(|_| join(net, |it| it.seeds = Vec::from_iter((0..3).map(name))));
        net.run(400 + seed % 3 * 300);
        (0..3).for_each(|at| leave(net, at));
        await_leavers(net, 60_000).expect("confirmations");
        (0..3).for_each(|at| net.stop(at));
        net.until(20_000, Member::is_ready).expect("readiness");
        assert!((0..1_000).all(|key| has_shared(&format!("k{key}"))(&net.processes[3])));
    });
}

/// The members publish other names than the sources of their datagrams.
#[test]
fn a_channel_opens_although_its_address_may_get_only_few_bytes() {
    let config = Config { pad_datagrams: false, ..Config::default() };
    let net = &mut cluster_with(1, 2, &config, |it| it.address[0] = b'x');
    net.processes[1].host.set_shared(b"large", &vec![7; 500_000], None).expect("a write");
    leave_unheard(net, 1);
    await_leavers(net, 1_000).expect("a confirmation");
}

const FRAME_MS: u64 = 100;

/// A program that serves its gossiper once in each frame.
struct Game {
    member: Member,
    inbox: Vec<(usize, Vec<u8>)>,
    next_frame_ms: u64,
    now_ms: u64,
}

impl Process for Game {
    fn receive(&mut self, datagram: &[u8], from: usize, _: u64) {
        self.inbox.push((from, datagram.into()));
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        self.now_ms = now_ms;
        if now_ms < self.next_frame_ms {
            return Vec::new();
        }
        self.next_frame_ms = now_ms + FRAME_MS;
        for (from, datagram) in self.inbox.drain(..) {
            self.member.receive(&datagram, from, now_ms);
        }
        self.member.transmit(now_ms)
    }

    fn timeout_ms(&self) -> u64 {
        self.next_frame_ms - self.now_ms
    }
}

#[test]
fn a_program_that_ignores_the_timeout_still_gets_a_fast_channel() {
    for offset_ms in [0, 5, 50] {
        let net = &mut Network::new(1);
        for at in 0..2 {
            let member = Member::new(at, net.now_ms, Config::default(), options(at));
            net.add(Game { member, inbox: Vec::new(), next_frame_ms: 0, now_ms: 0 });
            net.run(offset_ms);
        }
        net.run(5_000);
        net.processes[0].member.host.set(b"large", &vec![7; 500_000]).expect("a write");
        let ms = net.until(60_000, |it| it.member.get(0, "large").is_some());
        assert!(ms.is_some_and(|ms| ms <= 4_000), "{ms:?} ms");
    }
}

/// The newcomer's pull stays open for a failure timeout.
#[test]
fn a_newcomer_whose_source_has_died_passes_on_its_writes() {
    seeds(4, |seed| {
        let net = &mut cluster(seed, 3);
        set(net, 0, "large", &vec![7; 500_000]);
        net.link(0).upload = Some(20_000);
        join(net, |_| {});
        net.run(2_000);
        net.stop(0);
        net.run(4_000);
        share(net, 3, "own", &vec![7; 50_000]);
        net.until(1_000, has_shared("own")).expect("the value");
    });
}

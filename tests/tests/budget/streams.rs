//! The order of updates on a stream, when a round takes several messages.

use plasmid_core::wire::{Message, cluster_hash};
use plasmid_core::{Config, Digests, Host, Limits, Mode, Ordering, Rounds};
use plasmid_tests::craft::{Craft, digest_of_range, frames, more, prefixed, tag};
use plasmid_tests::kit::{A, B, Link, fill, host, host_with, stream_round};

const ORDERINGS: [Ordering; 2] = [Ordering::Depth, Ordering::Breadth];

/// The participants of most tests, with their numbers of updates.
const MAPS: [(&str, u32); 4] = [("a", 3000), ("b", 9000), ("c", 6000), ("d", 4000)];

/// The participants in one message, with their numbers of updates.
type Sent = Vec<(String, usize)>;

fn owner(id: &str, keys: u32, len: usize) -> Host {
    let mut owner = host(id);
    fill(&mut owner, keys, len);
    owner
}

fn hub(ordering: Ordering, owners: impl IntoIterator<Item = Host>) -> Host {
    let mut hub = host_with("hub", Config { ordering, ..Config::default() });
    for mut owner in owners {
        round(&mut hub, &mut owner, Mode::Pull);
    }
    hub
}

fn owners() -> [Host; 4] {
    MAPS.map(|(id, keys)| owner(id, keys, 200))
}

/// Runs a round. Returns the deltas of the messages that the initiator and the responder sent.
fn round(initiator: &mut Host, responder: &mut Host, mode: Mode) -> [Vec<Sent>; 2] {
    let frames = stream_round(initiator, responder, mode);
    frames.map(|frames| frames.iter().filter_map(|frame| sent(frame)).collect())
}

fn sent(frame: &[u8]) -> Option<Sent> {
    let delta = Message::decode(frame).expect("a valid message").delta?;
    let parts = delta.participants();
    Some(parts.map(|part| (part.id.escape_ascii().to_string(), part.entries.count())).collect())
}

/// Returns the messages in which the hub sends its state to a new host: as the responder, and as
/// the initiator.
fn cold_syncs(hub: &mut Host) -> [Vec<Sent>; 2] {
    let (mut puller, mut responder) = (host("r"), host("s"));
    let [_, pulled] = round(&mut puller, hub, Mode::Pull);
    let [pushed, _] = round(hub, &mut responder, Mode::PushPull);
    assert_eq!([lacks(&puller, hub), lacks(&responder, hub)], [[""; 0]; 2]);
    [pulled, pushed]
}

/// Returns the participants of which `reader` has fewer updates than `source`.
fn lacks(reader: &Host, source: &Host) -> Vec<String> {
    let all = source.view().participants().into_iter();
    let version = |id| reader.participant(id).map_or(0, |copy| copy.max_version());
    let behind = all.filter(|copy| version(copy.id()) < copy.max_version());
    behind.map(|copy| copy.id().escape_ascii().to_string()).collect()
}

#[test]
fn depth_sends_one_map_after_another_and_the_longest_first() {
    for messages in cold_syncs(&mut hub(Ordering::Depth, owners())) {
        let mut ids: Vec<&str> = messages.iter().flatten().map(|(id, _)| &**id).collect();
        ids.dedup();
        assert_eq!(ids, ["b", "c", "d", "a"]);
    }
}

#[test]
fn breadth_advances_all_maps_evenly() {
    for messages in cold_syncs(&mut hub(Ordering::Breadth, owners())) {
        let mut held = [0; 4];
        for message in &messages {
            for (id, count) in message {
                held[MAPS.iter().position(|map| map.0 == id).expect("an owner")] += count;
            }
            let level = held.into_iter().max().expect("four maps");
            assert_eq!(held, MAPS.map(|(_, keys)| level.min(keys as usize)));
        }
        assert!(messages.len() <= 20, "the messages are not full: {messages:?}");
    }
}

#[test]
fn copies_that_are_in_sync_do_not_affect_the_order() {
    let mut hub = hub(Ordering::Depth, (0..1000).map(|n| owner(&format!("p{n}"), 1, 1)));
    for key in 0..5000_u32 {
        hub.set_shared(&key.to_be_bytes(), b"on", None).expect("within the limits");
    }
    let mut reader = host("r");
    round(&mut reader, &mut hub, Mode::Pull);
    for mut owner in owners() {
        round(&mut hub, &mut owner, Mode::Pull);
    }
    let [_, messages] = round(&mut reader, &mut hub, Mode::Pull);
    let mut ids: Vec<&str> = messages.iter().flatten().map(|(id, _)| &**id).collect();
    ids.dedup();
    assert_eq!(ids, ["b", "c", "d", "a"]);
}

#[test]
fn shared_keys_go_first() {
    for ordering in ORDERINGS {
        let mut hub = hub(ordering, owners());
        for key in ["x", "y", "z"] {
            hub.set_shared(key.as_bytes(), b"on", None).expect("within the limits");
        }
        for messages in cold_syncs(&mut hub) {
            assert!(messages[0][..3].iter().all(|(id, _)| "xyz".contains(id)), "{messages:?}");
        }
    }
}

#[test]
fn the_order_survives_updates_that_need_fragments() {
    let owners = || [owner("a", 1, 600_000), owner("b", 3, 600_000), owner("c", 2, 600_000)];
    for messages in cold_syncs(&mut hub(Ordering::Depth, owners())) {
        let mut ids: Vec<&str> = messages.iter().flatten().map(|(id, _)| &**id).collect();
        ids.dedup();
        assert_eq!(ids, ["b", "c", "a"]);
    }
    // An update that almost fills a message does not make the other maps trickle.
    for len in [200_000, 261_800, 600_000] {
        let large = ["a", "b", "c"].map(|id| owner(id, 1, len));
        cold_syncs(&mut hub(Ordering::Breadth, large.into_iter().chain([owner("d", 9000, 10)])));
    }
}

/// The refused map is at the front of the order, so its updates fill whole messages.
#[test]
fn a_refused_map_does_not_hold_up_the_others() {
    for ordering in ORDERINGS {
        for refused in ["e", "f", "g", "h"] {
            let mut hub = hub(ordering, owners().into_iter().chain([owner(refused, 12_000, 300)]));
            let limits = Limits { value_bytes: 250, ..Limits::default() };
            let mut reader = host_with("r", Config { limits, ..Config::default() });
            round(&mut reader, &mut hub, Mode::Pull);
            assert_eq!(lacks(&reader, &hub), [refused]);
        }
    }
}

#[test]
fn a_fast_writer_does_not_hold_up_the_others() {
    for ordering in ORDERINGS {
        let (mut hub, mut reader, mut key) = (hub(ordering, owners()), host("r"), 0_u32);
        Link::new([&mut reader, &mut hub], Rounds::One, Mode::Pull).finish(|[_, hub]| {
            for _ in 0..1500 {
                key += 1;
                hub.set(&key.to_be_bytes(), &[1; 200]).expect("within the limits");
            }
        });
        assert_eq!(lacks(&reader, &hub), ["hub"]);
    }
}

/// Each message is useless when it arrives, because another peer was faster.
#[test]
fn a_round_is_complete_although_its_messages_bring_no_news() {
    for ordering in ORDERINGS {
        let (mut hub, mut other) = (hub(ordering, owners()), hub(ordering, owners()));
        let mut reader = host("r");
        let mut streams = [(); 2].map(|()| reader.create_stream(Rounds::One, Mode::Pull));
        let mut exchanges = [other.exchange(Rounds::One), hub.exchange(Rounds::One)];
        for turn in 0..200 {
            // The faster peer disappears before it has sent everything.
            let first = usize::from(turn >= 10);
            for (at, peer) in [&mut other, &mut hub].into_iter().enumerate().skip(first) {
                let request = streams[at].transmit(&mut reader, usize::MAX);
                exchanges[at].receive(peer, &request).expect("a valid message");
                let answer = exchanges[at].transmit(usize::MAX);
                streams[at].receive(&mut reader, &answer).expect("a valid message");
            }
        }
        assert!(streams[1].is_finished());
        assert_eq!(lacks(&reader, &hub), [""; 0]);
    }
}

/// The digest that asks for the rest lists every copy that was sent ahead of its turn.
#[test]
fn a_large_cluster_finishes_in_short_id_order() {
    let owners = (0..2000).map(|n| owner(&format!("p{n}"), 1 + n % 50, 100));
    let mut hub = hub(Ordering::Depth, owners);
    let [_, messages] = round(&mut host("r"), &mut hub, Mode::Pull);
    assert_eq!(messages[0][0].1, 50);
    let has_long_map = |message: &Sent| message.iter().any(|(_, count)| *count > 20);
    assert!(messages.iter().all(has_long_map), "the short maps were kept for the end");
}

/// The initiator's digest does not fit into its Syn, and the responder's answer is truncated too.
#[test]
fn a_round_is_complete_if_both_the_digest_and_the_delta_are_truncated() {
    let config = Config { digests: Digests::Plain, ..Config::default() };
    let (mut initiator, mut responder) = (host_with("a", config.clone()), host_with("b", config));
    let write = |host: &mut Host, keys: std::ops::Range<u32>| {
        for key in keys {
            host.set_shared(&key.to_be_bytes(), b"on", None).expect("within the limits");
        }
    };
    write(&mut responder, 0..30_000);
    round(&mut initiator, &mut responder, Mode::Pull);
    write(&mut responder, 30_000..60_000);
    let mut link = Link::new([&mut initiator, &mut responder], Rounds::One, Mode::PushPull);
    link.send(A);
    let bytes = link.transmit(B, usize::MAX);
    // The digest alone must cover all that the delta omits.
    let syn_ack = Message::decode(frames(&bytes)[1]).expect("a valid message");
    let first = syn_ack.digest.and_then(|digest| digest.range()).expect("a partial digest").0;
    assert!(Some(first) <= syn_ack.more.and_then(|more| more.from));

    round(&mut initiator, &mut responder, Mode::PushPull);
    assert_eq!(initiator.view().shared_len(), 60_000);
}

/// The responder's digest starts above the point at which it truncated its delta.
#[test]
fn the_initiator_asks_for_omitted_updates_outside_the_digest_of_a_syn_ack() {
    let mut initiator = host("a");
    let mut stream = initiator.create_stream(Rounds::One, Mode::PushPull);
    stream.transmit(&mut initiator, usize::MAX);
    let syn_ack = Craft::new(2, cluster_hash(b""))
        .section(tag::MORE, &more(1, Some(160)))
        .section(tag::DIGEST, &digest_of_range(320, u64::MAX, &[]));
    let bytes = [prefixed(&[0]), prefixed(&syn_ack.finish())].concat();
    stream.receive(&mut initiator, &bytes).expect("a valid message");
    let ack = stream.transmit(&mut initiator, usize::MAX);
    let digest = Message::decode(frames(&ack)[0]).expect("a valid message").digest;
    assert_eq!(digest.and_then(|digest| digest.range()), Some((160, u64::MAX)));
}

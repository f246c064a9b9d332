//! Forged messages that impersonate or evict the victim. The damage must be limited during the
//! attack, and be repaired automatically afterwards.

use std::time::Duration;

use plasmid_tests::craft::{Craft, EVICTED, acked, answering, digest, set, tag, updates};
use plasmid_tests::kit::{self, answering_host, cluster, gossip, inject, process, short};

use crate::hostile::fleet::{correct_copies, new_fleet};

/// Starts a message from another process with the victim's id.
fn twin(generation: u64) -> Craft {
    Craft::from(3, cluster(), b"a", generation, 666)
}

#[test]
fn forged_messages_of_a_twin_do_not_stop_a_host() {
    for (has_clock, count) in [(false, 2), (true, 2), (true, 1000)] {
        let mut victim = answering_host("a");
        if has_clock {
            victim.tick(Duration::from_secs(1));
        }
        for number in 1..=count {
            victim.receive(&twin(number << 20).finish(), 0).expect("a valid message");
            victim.set(b"k", b"v").expect("a burst of messages does not prove a live twin");
        }
        assert_eq!(victim.conflicts(), count);
        victim.tick(Duration::from_secs(1));
        victim.tick(Duration::from_secs(10));
        assert!(victim.generation() > count << 20, "the victim has the newest generation");
    }
}

/// The section `acked` of a reflected message describes a peer's map, so the host must ignore it.
#[test]
fn a_reflected_acknowledgement_is_ignored() {
    let mut victim = kit::start("a", process(1, 2), answering());
    let version = victim.set(b"k", b"v").expect("a small value");
    for (sender, expected) in [(b"a", 1), (b"b", 2)] {
        let message = Craft::from(3, cluster(), sender, 1, 2);
        let message = message.section(tag::ACKED, &acked(1, version, 7)).finish();
        victim.receive(&message, 0).expect("a valid message");
        assert_eq!(victim.generation().min(2), expected);
    }
}

/// These generations are so close to the maximum that the owner could hardly overtake them.
#[test]
fn the_greatest_generations_are_refused_without_a_clock() {
    let mut victim = answering_host("a");
    for generation in [(1 << 63) - 1, (1 << 63) - 1000, (1 << 62) + (1 << 50)] {
        let forged = updates(b"a", generation, 0, 1, &set(1, b"k", b"forged"));
        let evicted = updates(b"a", generation, 0, EVICTED, b"");
        let line = digest(&[(short(b"a"), generation, 1)]);
        let messages = [
            twin(generation),
            Craft::new(3, cluster()).section(tag::DELTA, &forged),
            Craft::new(3, cluster()).section(tag::DELTA, &evicted),
            Craft::new(1, cluster()).section(tag::DIGEST, &line),
        ];
        for message in messages {
            victim.receive(&message.finish(), 0).expect("a valid message");
            victim.set(b"k", b"v").expect("the victim can still write");
        }
    }
    assert_eq!((victim.generation(), victim.conflicts()), (1, 0));
    assert!(victim.renew().is_ok());
}

/// Hosts without a clock accept this forged generation. They must then also accept the higher one
/// with which the owner replaces it.
#[test]
fn the_greatest_accepted_generation_can_be_replaced() {
    let (mut victim, mut peer) = (answering_host("a"), answering_host("b"));
    victim.set(b"k", b"v").expect("a small value");
    let forged = updates(b"a", 1 << 62, 0, 9, &set(9, b"k", b"forged"));
    inject(&mut peer, &forged);
    for _ in 0..3 {
        gossip(&mut victim, &mut peer, 1400);
        gossip(&mut peer, &mut victim, 1400);
    }
    assert_eq!(peer.participant(b"a").and_then(|copy| copy.get(b"k")), Some(&b"v"[..]));
}

/// The forgery arrives just after the peer has started, before its first tick.
#[test]
fn a_host_forgets_absurd_generations_when_it_gets_a_clock() {
    let now = Duration::from_secs(1_766_000_000);
    let (mut victim, mut peer) = (answering_host("a"), answering_host("b"));
    victim.set(b"k", b"v").expect("a small value");
    victim.tick(now);
    let forged = updates(b"a", 1 << 60, 0, 1, &set(1, b"k", b"forged"));
    inject(&mut peer, &forged);
    peer.tick(now);
    gossip(&mut victim, &mut peer, 1400);
    assert_eq!(peer.participant(b"a").and_then(|copy| copy.get(b"k")), Some(&b"v"[..]));
}

#[test]
fn endless_forged_evictions_less_than_double_the_traffic() {
    const SECONDS: u64 = 300;
    let mut fleet = new_fleet(answering());
    let idle = fleet.gossip_for(SECONDS);
    let mut sent = 0;
    for second in 0..SECONDS as usize {
        let eviction = updates(b"a", fleet[0].generation(), 0, EVICTED, b"");
        inject(&mut fleet[1 + second % 7], &eviction);
        sent += fleet.gossip_for(1);
        assert_eq!(correct_copies(&fleet, 0), 7, "a map is hidden in second {second}");
    }
    assert!(sent < 2 * idle, "{sent} bytes, and {idle} without the attack");
}

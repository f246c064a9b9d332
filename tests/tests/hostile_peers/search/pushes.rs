//! Forged pushes, and the streams on which they arrive.

use fastrand::Rng;
use plasmid_core::wire::{Kind, Message, cluster_hash};
use plasmid_core::{Host, Mode, Rounds};
use plasmid_tests::craft::{Craft, digest, prefixed, push, tag};
use plasmid_tests::world::{World, pick};

use super::attacker::{self, Forgery};

/// Returns a forged message with the section `push`. About one in three is not a valid push.
pub(super) fn forge(rng: &mut Rng, world: &World) -> Forgery {
    let may_be_any = rng.u8(..8) == 0;
    let forgery = loop {
        let forgery = attacker::message(rng, world);
        let is_ack = |message: Message<'_>| message.kind == Kind::Ack;
        if may_be_any || Message::decode(&forgery.bytes()).is_ok_and(is_ack) {
            break forgery;
        }
    };
    let body = match rng.u8(..8) {
        0 => push(rng.u8(..8), pick(rng, &[&[][..], &[0, u64::MAX], &[16, 16]])),
        1 => push(2, &(0..rng.u64(1023..=1025)).collect::<Vec<_>>()),
        _ => push(rng.u8(..6), &[]),
    };
    forgery.with(tag::PUSH, body)
}

/// Opens a stream with `host`, agrees on pushes, and sends `message`. Returns whether the host has
/// accepted it.
pub(super) fn deliver(host: &mut Host, message: &[u8], is_initiator: bool) -> bool {
    let start = |message: Craft| {
        [prefixed(&[0]), prefixed(&message.section(tag::FEATURES, &[1]).finish())].concat()
    };
    if is_initiator {
        let mut stream = host.create_stream(Rounds::Many, Mode::PushPull);
        stream.enable_push(host);
        stream.gossip();
        stream.transmit(host, usize::MAX);
        stream.receive(host, &start(Craft::new(2, cluster_hash(b"")))).expect("a valid SynAck");
        stream.receive(host, &prefixed(message)).is_ok()
    } else {
        let mut exchange = host.exchange(Rounds::Many);
        exchange.enable_push(host);
        let syn = Craft::new(1, cluster_hash(b"")).section(tag::DIGEST, &digest(&[]));
        exchange.receive(host, &start(syn)).expect("a valid Syn");
        exchange.transmit(usize::MAX);
        exchange.receive(host, &prefixed(message)).is_ok()
    }
}

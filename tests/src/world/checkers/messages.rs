//! The contents of datagrams.

use std::collections::BTreeMap;

use plasmid_core::wire::{Kind, Message};
use plasmid_core::{Answer, Host, Status, View};

use crate::craft::{EVICTED, tag};
use crate::world::host::position;
use crate::world::{Checker, Event, Packet, World};

/// Checks that each datagram matches the state of its sender, that a host answers when it must,
/// and that it asks for another round only when updates remain.
#[derive(Default)]
pub struct Messages {
    /// The result of [`positions`] before the current datagram was received.
    before: Vec<Option<(u64, u64)>>,
    /// For each host, whether an Ack can still end a round that has not found all differences.
    awaits_ack: BTreeMap<usize, bool>,
    /// For each host and peer, the host's states since the peer first had a part of an update.
    pinnable: BTreeMap<(usize, usize), Vec<View>>,
}

impl Checker for Messages {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        world.machines[at].host.read(|host| match event {
            Event::Sent(packet, _) => {
                if packet.message().kind == Kind::Syn {
                    self.awaits_ack.remove(&at);
                }
                let pinnable = self.pinnable.entry((at, packet.to)).or_default();
                check_contents(host.view(), pinnable, packet);
            }
            Event::Receiving(packet, _) => self.before = positions(host, &packet.message()),
            Event::Received(packet, budget, Ok(answer)) => {
                let message = packet.message();
                let pinnable = self.pinnable.entry((at, packet.from)).or_default();
                if message.fragments.is_some() || !pinnable.is_empty() {
                    pinnable.push(host.view().clone());
                }
                let has_news = positions(host, &message) != self.before;
                let awaits_ack = self.awaits_ack.entry(at).or_default();
                check_answer(host, &message, budget, answer, has_news, awaits_ack);
            }
            _ => {}
        });
    }
}

/// Returns the positions of the host's copies for which the message has updates.
fn positions(host: &Host, message: &Message<'_>) -> Vec<Option<(u64, u64)>> {
    let others = message.updates().filter(|delta| delta.id != host.id());
    others.map(|delta| host.participant(delta.id).map(position)).collect()
}

/// Checks that each delta contains all updates that the sender holds in the delta's version range.
/// With `more`, a delta can instead match one of the `pinnable` states.
fn check_contents(sender: &View, pinnable: &[View], packet: &Packet) {
    let message = packet.message();
    assert_eq!(message.encode(), packet.bytes, "decoding and encoding changes a message");
    assert!(message.sender.id == sender.id() && message.sender.generation <= sender.generation());
    // A message can make its receiver take a new generation, after the answer was created.
    let is_renewed = message.sender.generation < sender.generation();
    let deltas = message.delta.iter().flat_map(|delta| delta.participants());
    for delta in deltas.filter(|delta| !is_renewed || delta.id != sender.id()) {
        let matches = |sender: &View| {
            let copy = sender.participant(delta.id).ok_or("it has no such copy")?;
            if delta.to == EVICTED || delta.generation != copy.generation() {
                // With a clock, readers still see the former copy for a while.
                let is_evicted = copy.status() == Status::Evicted || sender.now().is_some();
                return is_evicted.then_some(()).ok_or("another generation");
            }
            let version = copy.max_version();
            if delta.to > delta.from.max(version) || delta.to > 0 && delta.horizon < version {
                return Err("another version");
            }
            let held =
                copy.updates().filter(|op| (delta.from + 1..=delta.to).contains(&op.version));
            let held: Vec<_> = held.map(|op| (op.version, op.key, op.value)).collect();
            let mut sent = delta
                .entries
                .flat_map(|entry| entry.ops().map(move |op| (entry.version, op.key, op.value)));
            let is_whole = match copy.gc_version() {
                0 => sent.eq(held),
                // After a missed compaction, a host withholds entries that may have been deleted.
                _ => sent.all(|update| held.contains(&update)),
            };
            is_whole.then_some(()).ok_or("a gap")
        };
        let is_pin = |former: &View| {
            let generation = former.participant(delta.id).map(|copy| copy.generation());
            message.more.is_some()
                && generation == Some(delta.generation)
                && matches(former).is_ok()
        };
        let result = matches(sender);
        assert!(result.is_ok() || pinnable.iter().any(is_pin), "{result:?} in {delta:?}");
    }
}

fn check_answer(
    host: &Host,
    message: &Message<'_>,
    budget: usize,
    answer: &Answer,
    has_news: bool,
    awaits_ack: &mut bool,
) {
    let budget = budget.min(host.config().limits.message_bytes as usize);
    let (is_own, needed) = (message.sender.id == host.id(), host.room_needed());
    assert!(is_own || needed == 0 || needed > budget, "room_needed is {needed} with {budget}");
    if is_own || budget == 0 {
        assert!(answer.message.is_none(), "an answer to the host itself, or without a budget");
    } else if message.kind == Kind::Syn {
        assert!(answer.message.is_some(), "a Syn is not answered");
    }
    // If the answer is truncated too, the peer starts the next round.
    let reply = answer.message.as_deref().and_then(|bytes| Message::decode(bytes).ok());
    let is_truncated = |message: &Message<'_>| message.delta.is_some() && message.more.is_some();
    let may_repeat = is_truncated(message) && !reply.as_ref().is_some_and(is_truncated);
    let must_repeat = may_repeat && has_news && !is_own;
    // The peer could not compare the two states in full, so differences may remain.
    let is_undecided = message.kind == Kind::SynAck
        && (message.sketch.is_some()
            || message.digest.is_some()
            || message.skipped.iter().any(|section| section.0 == tag::SWEPT));
    let was_undecided = *awaits_ack && message.kind == Kind::Ack;
    *awaits_ack |= is_undecided;
    assert!(
        may_repeat || is_undecided || was_undecided || !answer.again,
        "`again` is set without a reason"
    );
    assert!(answer.again || !must_repeat, "updates remain, but `again` is not set");
}

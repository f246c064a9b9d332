//! Convergence after the faults have stopped.

use std::mem;

use plasmid_core::wire::{Kind, Message, short_id};
use plasmid_core::{MIN_BUDGET, Mode, Participant, View};

use crate::world::host::position;
use crate::world::{Call, Checker, Event, World};

/// A budget that is large enough for every message.
const LARGE: usize = 1 << 24;

/// An evicted host waits up to 30 seconds before it returns. Without a clock, it counts each
/// message as half a second, and gets at least two in a pass.
const UNTIMED_RETURN_PASSES: usize = 30;

/// The transport of the rounds with which hosts converge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// Datagrams that are large enough for all updates.
    Large,
    /// Datagrams of the minimum size.
    Small,
    /// Like `Small`, with an extra round whenever the responder's `room_needed` asks for more.
    Adaptive,
    /// Streams that transfer this many bytes at a time.
    Streams(Mode, usize),
}

/// Checks that the hosts get in sync within a bounded number of passes, and that their rounds are
/// then idle. In a pass, each host initiates one round. The hosts must be in memory.
pub struct Convergence {
    transport: Transport,
    writes: usize,
    evictions: usize,
}

impl Checker for Convergence {
    fn observe(&mut self, _: &mut World, _: usize, event: Event<'_>) {
        self.writes += usize::from(matches!(event, Event::Called(_, Ok(1..))));
        self.evictions += usize::from(matches!(event, Event::Called(Call::Evict(_), Ok(1..))));
    }

    fn finish(&mut self, world: &mut World) {
        for packet in mem::take(&mut world.packets) {
            world.deliver(&packet, 0);
        }
        for at in world.all() {
            // A host that has yielded to a twin would wait for the twin's silence.
            if world.machines[at].has_met_twin {
                world.call(at, Call::Renew);
            }
            // A host that has never ticked must converge without a clock.
            if world.view(at).now().is_none() {
                world.machines[at].spec.clock_skew_ms = None;
            }
        }
        let ring = world.members();
        let pairs =
            |distance| ring.iter().copied().zip(ring.iter().copied().cycle().skip(distance));
        for pass in 0.. {
            let Err(difference) = in_sync(world) else { break };
            assert!(pass < self.max_passes(world), "after {pass} passes, {difference}");
            // An evicted host returns after a pause, and readers see evictions after a minute.
            world.advance(30_000);
            // Every pair must meet, because a generation without updates is not relayed by hosts
            // that do not know the participant.
            pairs(1 + pass % (ring.len() - 1)).for_each(|(a, b)| self.meet(world, a, b));
        }
        // Generations without updates can still be spreading among hosts that are in sync.
        (0..4).flat_map(|_| pairs(1)).for_each(|(a, b)| drop(world.round(a, b, LARGE)));
        pairs(1).for_each(|(a, b)| check_idle_round(world, a, b));
    }
}

impl Convergence {
    /// Creates a checker whose rounds use this transport.
    pub fn over(transport: Transport) -> Convergence {
        Convergence { transport, writes: 0, evictions: 0 }
    }

    fn max_passes(&self, world: &World) -> usize {
        let is_untimed = world.all().any(|at| world.view(at).now().is_none());
        let waits = if is_untimed && self.evictions > 0 { UNTIMED_RETURN_PASSES } else { 0 };
        match self.transport {
            Transport::Small | Transport::Adaptive => 40 + 30 * self.writes,
            // Updates need two passes, but a generation without updates may advance by only one
            // host per pass. The factor allows for an evicted host that returns, and for a copy
            // that has missed a compaction and must meet a complete copy.
            Transport::Large | Transport::Streams(..) => 3 * (3 + world.machines.len()) + waits,
        }
    }

    fn meet(&self, world: &mut World, a: usize, b: usize) {
        if let Transport::Streams(mode, chunk) = self.transport {
            world.stream_round([a, b], mode, chunk, |_| ());
            if mode == Mode::Pull {
                world.stream_round([b, a], mode, chunk, |_| ());
            }
            return;
        }
        world.round(a, b, if self.transport == Transport::Large { LARGE } else { MIN_BUDGET });
        if self.transport == Transport::Adaptive && world[b].room_needed() > 0 {
            world.round(a, b, world[b].room_needed());
        }
    }
}

/// Compares the copies of all members, and describes the first difference. Copies without updates
/// are ignored, because other hosts need not know them.
pub fn in_sync(world: &World) -> Result<(), String> {
    compare_copies(world, |_| true)
}

/// Like [`in_sync`], but compares only the versions of a map whose id no process has. A copy can
/// skip a replaced value, and the write that has replaced it can have ended with its owner.
/// Excuse: A dead owner.
pub fn in_sync_beside_orphans(world: &World) -> Result<(), String> {
    compare_copies(world, |id| world.machines.iter().any(|machine| machine.spec.id == id))
}

fn compare_copies(world: &World, compares_entries: impl Fn(&[u8]) -> bool) -> Result<(), String> {
    fn copies(view: &View) -> Vec<Participant<'_>> {
        view.participants().into_iter().filter(|copy| position(*copy).1 > 0).collect()
    }
    fn outline<'a>(copy: &Participant<'a>) -> impl PartialEq + use<'a> {
        (copy.id(), copy.status(), copy.generation(), copy.max_version())
    }
    for pair in world.members().windows(2) {
        let views = [world.view(pair[0]), world.view(pair[1])];
        let [a, b] = views.each_ref().map(copies);
        let differs = |n: &usize| match (a.get(*n), b.get(*n)) {
            (Some(a), Some(b)) if outline(a) == outline(b) => {
                compares_entries(a.id()) && a.entries() != b.entries()
            }
            _ => true,
        };
        if let Some(n) = (0..a.len().max(b.len())).find(differs) {
            return Err(format!("hosts {pair:?} differ in {:?} and {:?}", a.get(n), b.get(n)));
        }
    }
    Ok(())
}

/// Checks that a round consists of a Syn and a SynAck, without updates or requests.
fn check_idle_round(world: &mut World, a: usize, b: usize) {
    let syn = world[a].initiate(usize::MAX).expect("the budget is large enough");
    let answer = world[b].receive(&syn, usize::MAX).expect("the Syn is valid");
    assert_eq!((answer.again, world[b].room_needed()), (false, 0));
    let bytes = answer.message.expect("every Syn is answered");
    let message = Message::decode(&bytes).expect("the answer is valid");
    assert_eq!(message.kind, Kind::SynAck);
    // Sketches omit participants without updates. An occasional digest can therefore still cause
    // an empty delta or a want for such a participant.
    let copies = world[a].view().participants();
    let empty = copies.iter().filter(|copy| copy.max_version() == 0);
    let empty: Vec<u64> = empty.map(|copy| short_id(message.cluster, copy.id())).collect();
    let sends = message.updates().any(|delta| delta.to > 0) || message.more.is_some();
    let mut wants = message.want.iter().flat_map(|want| want.lines());
    let wants = wants.any(|line| !empty.contains(&line.short));
    let describes = message.digest.is_some() || message.sketch.is_some();
    assert!(!sends && !wants && !describes, "a host in sync is not idle: {message:?}");
    let last = world[a].receive(&bytes, usize::MAX).expect("the answer is valid");
    assert!(!last.again && (last.message.is_none() || message.want.is_some()), "a needless Ack");
}

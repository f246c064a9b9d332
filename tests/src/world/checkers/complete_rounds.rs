//! The completeness of rounds on streams.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::Status;

use crate::craft::EVICTED;
use crate::world::host::{own, position};
use crate::world::{Call, Checker, Event, World};

/// The (generation, version) of copies, by participant id.
type Positions = BTreeMap<Vec<u8>, (u64, u64)>;

/// Keys, each with a value.
type Pairs = BTreeSet<(Vec<u8>, Vec<u8>)>;

/// Checks that a round on a stream delivers everything that the peer had when the round started.
/// This holds only if no limit refuses updates.
#[derive(Default)]
pub struct CompleteRounds {
    /// The highest `gc_version` of each owner, by id and generation.
    compactions: BTreeMap<(Vec<u8>, u64), u64>,
    /// The copies that the current round must deliver, by stream number and receiver.
    expected: BTreeMap<(u64, usize), Positions>,
    /// The newest stream, unless a call, a datagram or a restart has occurred since it was opened.
    undisturbed: Option<u64>,
    /// All that was written with a TTL.
    expiring: Pairs,
}

impl Checker for CompleteRounds {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        if event.may_change_state() {
            let view = world.view(at);
            let highest =
                self.compactions.entry((view.id().into(), view.generation())).or_default();
            *highest = own(&view).gc_version().max(*highest);
        }
        if let Event::Calling(Call::Set(key, value, Some(_))) = event {
            self.expiring.insert((key.clone(), value.clone()));
        }
        match event {
            Event::Connected(stream, peer) => {
                self.expected.insert((stream, at), self.sendable(world, peer));
                self.undisturbed = Some(stream);
            }
            Event::RoundCompleted(stream, peer) => {
                let sendable = self.sendable(world, peer);
                for (id, expected) in &self.expected[&(stream, at)] {
                    // The owner may have compacted its map or restarted during the round.
                    if sendable.get(id).is_some_and(|now| now.0 == expected.0) {
                        let is_undisturbed = self.undisturbed == Some(stream);
                        check_copy(world, at, id, *expected, is_undisturbed, &self.expiring);
                    }
                }
                self.expected.insert((stream, at), sendable);
            }
            Event::Streamed(..) => {}
            _ => self.undisturbed = None,
        }
    }
}

impl CompleteRounds {
    /// Returns the copies that a host sends to a peer without state. These exclude copies without
    /// updates, and copies that may have missed a compaction.
    fn sendable(&self, world: &World, at: usize) -> Positions {
        let view = world.view(at);
        let mut sendable = Positions::new();
        for copy in view.participants() {
            let held = view.reached_by(copy.id()).expect("a copy");
            let compacted = self.compactions.get(&(copy.id().to_vec(), copy.generation()));
            let is_compacted = held == position(copy) && compacted == Some(&copy.gc_version());
            if held.1 == EVICTED || held.1 > 0 && is_compacted {
                sendable.insert(copy.id().to_vec(), held);
            }
        }
        sendable
    }
}

fn check_copy(
    world: &World,
    at: usize,
    id: &[u8],
    expected: (u64, u64),
    is_undisturbed: bool,
    expiring: &Pairs,
) {
    let view = world.view(at);
    if id == view.id() {
        return;
    }
    let held = view.reached_by(id);
    assert!(held >= Some(expected), "a round has not delivered {id:?} at {expected:?}");
    let copy = view.participant(id).expect("a copy");
    if held != Some(position(copy)) {
        // An eviction outranks all updates of its generation. Readers see it only after a minute.
        return;
    }
    let Some(owner) = world.machines.iter().find(|machine| machine.spec.id == id) else { return };
    let owner = owner.host.view();
    // A copy that is behind its owner can still contain deleted values.
    if is_undisturbed && position(own(&owner)) == expected && copy.status() == Status::Present {
        assert!(copy.gc_version() >= own(&owner).gc_version(), "{copy:?} has not caught up");
        // A TTL can end at the reader before the owner ticks. `host/lifetimes.rs` checks that time.
        let mut owned = own(&owner).entries();
        owned.retain(|it| {
            let pair = (it.key.to_vec(), it.value.unwrap_or_default().to_vec());
            copy.get(it.key).is_some() || !expiring.contains(&pair)
        });
        assert!(copy.entries() == owned, "{copy:?} differs from its owner");
    }
}

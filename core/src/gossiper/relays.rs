//! *Relays* keep a member in its cluster although some members cannot call it, as behind NAT.
//!
//! 1. A host that cannot call a live member says on its card that it *misses* that member.
//! 2. The member then names a relay on its own card: a member that answers it.
//! 3. The two are *neighbours*. Each calls the other regularly, and doubts it if it is silent.
//! 4. A member is *relayed* for a host if a chain of neighbours leads to it from a member that
//!    answers the host. The host then leaves the calls and the doubts to these neighbours.
//!
//! A doubt alone names no relay. A pause or a partition causes doubts too, and each relay costs a
//! ping a second for good.
//!
//! The member names its relays, so no host has to search for a way to it. That takes one change for
//! each device, not one search for each pair.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::wire::short::ShortId;

/// The neighbours of each member that has any.
#[derive(Debug, Default)]
pub(super) struct Neighbours(BTreeMap<ShortId, BTreeSet<ShortId>>);

impl Neighbours {
    /// Adds a member with the relays on its card.
    pub(super) fn add(&mut self, member: ShortId, relays: &[ShortId]) {
        for relay in relays {
            self.0.entry(member).or_default().insert(*relay);
            self.0.entry(*relay).or_default().insert(member);
        }
    }

    pub(super) fn of(&self, member: ShortId) -> impl Iterator<Item = ShortId> {
        self.0.get(&member).into_iter().flatten().copied()
    }

    pub(super) fn has_any(&self, member: ShortId) -> bool {
        self.0.contains_key(&member)
    }

    pub(super) fn are_linked(&self, one: ShortId, other: ShortId) -> bool {
        self.0.get(&one).is_some_and(|all| all.contains(&other))
    }

    /// Returns the members of all chains that begin at a start, and have only sound members.
    pub(super) fn chains(
        &self,
        is_start: impl Fn(ShortId) -> bool,
        is_sound: impl Fn(ShortId) -> bool,
    ) -> BTreeSet<ShortId> {
        let members = self.0.keys().copied();
        let mut open = Vec::from_iter(members.filter(|it| is_sound(*it) && is_start(*it)));
        let mut found = BTreeSet::from_iter(open.iter().copied());
        while let Some(member) = open.pop() {
            for neighbour in self.of(member) {
                if is_sound(neighbour) && found.insert(neighbour) {
                    open.push(neighbour);
                }
            }
        }
        found
    }
}

//! The maps and packs from which a host has its shares.
//!
//! A share is safe while its *carrier* is gossiped and stays. Otherwise a host that joins would
//! not get it, so it must be packed.

use alloc::collections::BTreeMap;

use crate::maps::copy::Replica;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::short::ShortId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Carrier {
    /// The host has joined the share from two versions, of which neither has all.
    Nobody,
    /// A participant's map in one generation.
    Map(ShortId, u64),
    /// One version of a shared key.
    Pack(ShortId, u64),
}

/// Stands for a carrier in each of its shares.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CarrierId(u64);

impl CarrierId {
    pub(super) const fn is_pack(self) -> bool {
        self.0 & 1 == 1
    }
}

impl Carrier {
    pub(super) const fn map(short: ShortId, copy: &Replica) -> Self {
        Carrier::Map(short, copy.generation)
    }

    /// Short ids are random, so two carriers have the same id with a probability of 2⁻⁶⁰.
    pub(super) const fn id(self) -> CarrierId {
        CarrierId(match self {
            Carrier::Nobody => 0,
            Carrier::Map(short, generation) => short.wrapping_add(generation << 1) & !1,
            Carrier::Pack(short, version) => short.wrapping_add(version << 1) | 1,
        })
    }

    /// Returns the key and the value of a pack that is still gossiped.
    pub(super) fn pack(self, view: &View) -> Option<(&[u8], &[u8])> {
        let Carrier::Pack(short, version) = self else { return None };
        let Held::Key(held) = view.held(short)? else { return None };
        let value = view.shared_value(&held).filter(|_| held.gossiped_version() == version)?;
        Some((held.key, value))
    }

    /// Whether the carrier has gone, or its process has ended.
    pub(super) fn is_lost(self, view: &View) -> bool {
        let runs = |copy: &Replica, generation| copy.generation == generation && copy.is_running();
        match self {
            Carrier::Map(short, generation) => {
                !view.at(short).is_some_and(|it| runs(it, generation))
            }
            Carrier::Pack(..) | Carrier::Nobody => self.pack(view).is_none(),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Carriers {
    /// Each carrier, and the time at which this host packs its shares, if it needs that.
    all: BTreeMap<CarrierId, (Carrier, Option<u64>)>,
}

impl Carriers {
    pub(super) fn add(&mut self, carrier: Carrier) -> CarrierId {
        self.all.entry(carrier.id()).or_insert((carrier, None));
        carrier.id()
    }

    pub(super) fn remove(&mut self, carrier: Carrier) {
        self.all.remove(&carrier.id());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Carrier> {
        self.all.values().map(|(carrier, _)| *carrier)
    }

    /// Gives each carrier that `needs_packing` the time `turn_ms`, unless it has one. Returns those
    /// whose time has come.
    pub(super) fn due(
        &mut self,
        needs_packing: impl Fn(Carrier) -> bool,
        (now_ms, turn_ms): (u64, u64),
    ) -> impl Iterator<Item = Carrier> {
        self.all.values_mut().filter_map(move |(carrier, due_ms)| {
            *due_ms = needs_packing(*carrier).then(|| due_ms.unwrap_or(turn_ms));
            due_ms.is_some_and(|at| at <= now_ms).then_some(*carrier)
        })
    }
}

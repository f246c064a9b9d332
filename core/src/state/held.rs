//! A participant's map or a shared key. Digests, sketches, deltas and files list both kinds.

use crate::maps::catch_up::Sendable;
use crate::maps::copy::Replica;
use crate::shared::key::SharedKey;
use crate::sketch::Numbers;
use crate::wire::shared::SharedValue;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Held<'a> {
    Map(&'a Replica),
    Key(SharedKey<'a>),
}

/// The id and version numbers of a map or shared key, which a message sends beside its updates.
pub(crate) struct Head<'a> {
    pub(crate) id: &'a [u8],
    pub(crate) generation: u64,
    pub(crate) max_version: u64,
    pub(crate) gc_version: u64,
    pub(crate) horizon: u64,
}

impl<'a> Held<'a> {
    pub(crate) const fn is_key(&self) -> bool {
        matches!(self, Held::Key(_))
    }

    #[inline]
    pub(crate) fn head(&self) -> Head<'a> {
        match *self {
            Held::Map(&Replica {
                ref id, generation, max_version, gc_version, horizon, ..
            }) => Head { id, generation, max_version, gc_version, horizon },
            Held::Key(SharedKey { key, version, .. }) => {
                Head { id: key, generation: 0, max_version: version, gc_version: 0, horizon: 0 }
            }
        }
    }

    pub(crate) const fn key(&self) -> Option<SharedKey<'a>> {
        match *self {
            Held::Map(_) => None,
            Held::Key(key) => Some(key),
        }
    }

    /// The newest write of a shared key. `None` for a map.
    pub(crate) fn write(&self) -> Option<SharedValue<'a>> {
        self.key()?.write()
    }

    /// The generation and the version. A greater pair is newer.
    pub(crate) const fn reached(&self) -> (u64, u64) {
        match self {
            Held::Map(copy) => copy.reached(),
            Held::Key(key) => (0, key.version),
        }
    }

    /// The generation and version that this adds to a sketch, the summary that hosts compare.
    pub(crate) const fn numbers(&self) -> Numbers {
        match self {
            Held::Map(copy) => copy.numbers(),
            Held::Key(key) => (0, key.gossiped_version()),
        }
    }

    /// The two numbers that a digest lists: (generation, version) for a map, and (tie-breaker,
    /// version) for a shared key. `None` for a key that the host stores but does not gossip.
    #[inline]
    pub(crate) fn line(&self) -> Option<(u64, u64)> {
        match self {
            Held::Map(copy) => Some(copy.reached()),
            Held::Key(key) if key.withheld.is_some() => None,
            Held::Key(key) => {
                let (version, tie) = key.gossiped_order();
                Some((tie, version))
            }
        }
    }

    /// The position of the latest record about this map or key in the host's journal of changes.
    pub(crate) const fn changed_at(&self) -> u64 {
        match self {
            Held::Map(copy) => copy.changed_at,
            Held::Key(key) => key.changed_at,
        }
    }

    /// The entries above `version` that peers may get.
    pub(crate) fn sendable_after(&self, version: u64) -> Sendable<'a> {
        match *self {
            Held::Map(copy) => copy.sendable_after(version),
            Held::Key(key) if key.version > version => Sendable::one(key.bytes, key.version),
            Held::Key(_) => Sendable::of(&[]),
        }
    }
}

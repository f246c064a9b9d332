//! `time := <milliseconds since 1970 (Varint)> <usage (3 Varints)>?`: the section in which a host
//! shows its clock to a peer that is not a member, or dates a push in shared memory. If the peer
//! asks for only some keys, `usage` tells it how much room all of them take.

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::varint;

/// How much the shared keys of a host count towards their limits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SharedUsage {
    /// The number of values without a TTL.
    pub permanent_keys: u64,
    /// The number of keys whose TTL has not ended.
    pub ttl_keys: u64,
    /// The size of all values and their keys.
    pub bytes: u64,
}

impl SharedUsage {
    /// The higher number of each pair.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        SharedUsage {
            permanent_keys: self.permanent_keys.max(other.permanent_keys),
            ttl_keys: self.ttl_keys.max(other.ttl_keys),
            bytes: self.bytes.max(other.bytes),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Time {
    pub(crate) wall_ms: u64,
    pub(crate) usage: Option<SharedUsage>,
}

impl Time {
    /// The maximum size of the section, in bytes.
    pub(super) const LEN: usize = 39;

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        let wall_ms = body.varint().ok()?;
        let usage = body.varint().ok().map(|permanent_keys| SharedUsage {
            permanent_keys,
            ttl_keys: body.varint().unwrap_or(0),
            bytes: body.varint().unwrap_or(0),
        });
        Some(Time { wall_ms, usage })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.wall_ms);
        if let Some(SharedUsage { permanent_keys, ttl_keys, bytes }) = self.usage {
            [permanent_keys, ttl_keys, bytes].into_iter().for_each(|it| varint::put(out, it));
        }
    }
}

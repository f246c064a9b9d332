//! `scope := <0 (Byte)> <key> | <1 (Byte)> <prefix>`: the section in which a peer that is no member
//! names the keys that it needs.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::wire::reader::Reader;

/// Some keys, in the shared map and in the maps of all participants.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scope {
    /// One key. An empty key means that the peer needs no keys.
    Key(Arc<[u8]>),
    /// The keys with a prefix.
    Prefix(Arc<[u8]>),
}

/// A longer key or prefix is sent as a prefix of this length.
const MAX_BYTES: usize = 1024;

impl Scope {
    /// The maximum size of the section, in bytes.
    pub(crate) const LEN: usize = MAX_BYTES + 4;

    pub(super) fn read(body: Reader<'_>) -> Option<Scope> {
        match body.rest().split_first()? {
            (0, key) => Some(Scope::Key(key.into())),
            (1, prefix) => Some(Scope::Prefix(prefix.into())),
            _ => None,
        }
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        let (kind, bytes) = match self {
            Scope::Key(key) if key.len() <= MAX_BYTES => (0, &**key),
            Scope::Key(start) | Scope::Prefix(start) => (1, &start[..start.len().min(MAX_BYTES)]),
        };
        out.extend([kind].iter().chain(bytes));
    }

    pub(crate) fn has(&self, key: &[u8]) -> bool {
        match self {
            Scope::Key(only) => *key == **only,
            Scope::Prefix(prefix) => key.starts_with(prefix),
        }
    }
}

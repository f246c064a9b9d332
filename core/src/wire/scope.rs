//! `scope := <0 (Byte)> <key> | <1 (Byte)> <prefix> | <2 (Byte)> <prefix (Bytes)>* | <3 (Byte)>`:
//! the section in which a visitor names the keys that it needs.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::varint;

/// Some keys, in the shared map and in the maps of all participants.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scope {
    /// One key. An empty key means that the peer needs no keys.
    Key(Arc<[u8]>),
    /// The keys with a prefix.
    Prefix(Arc<[u8]>),
    /// The keys with any of these prefixes, which are sorted. None starts with another.
    Prefixes(Arc<[Vec<u8>]>),
    /// The keys that can hold totals.
    Totals,
}

/// A longer key or prefix is sent as a prefix of this length.
const MAX_BYTES: usize = 1024;

/// The length of the end of a key that holds totals: `#` and a number.
pub(crate) const TOTALS_SUFFIX_LEN: usize = 17;

/// A quick test that every key with totals passes.
#[inline(always)]
pub(crate) fn has_totals_suffix(key: &[u8]) -> bool {
    key.len().checked_sub(TOTALS_SUFFIX_LEN).is_some_and(|at| key[at] == b'#')
}

impl Scope {
    /// The maximum size of the section, in bytes.
    pub(crate) const LEN: usize = MAX_BYTES + 4;

    /// Returns a scope with all keys that have one of these prefixes. If they are too many for a
    /// message, it has shorter ones.
    pub fn covering<'a>(prefixes: impl IntoIterator<Item = &'a [u8]>) -> Scope {
        let mut all = Vec::from_iter(prefixes);
        all.sort_unstable();
        loop {
            all.dedup_by(|later, earlier| later.starts_with(earlier));
            if all.iter().map(|it| 2 + it.len()).sum::<usize>() <= MAX_BYTES {
                return Scope::Prefixes(all.into_iter().map(Vec::from).collect());
            }
            let len = all.iter().map(|it| it.len()).max().unwrap_or(0) * 7 / 8;
            all.iter_mut().for_each(|it| *it = &it[..len.min(it.len())]);
        }
    }

    pub(super) fn read(body: Reader<'_>) -> Option<Scope> {
        match body.rest().split_first()? {
            (0, key) => Some(Scope::Key(key.into())),
            (1, prefix) => Some(Scope::Prefix(prefix.into())),
            (2, list) => {
                let mut list = Reader::new(list);
                let mut prefixes = Vec::new();
                while !list.is_empty() {
                    prefixes.push(list.slice().ok()?);
                }
                Some(Scope::covering(prefixes))
            }
            (3, []) => Some(Scope::Totals),
            _ => None,
        }
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        match self {
            Scope::Key(key) if key.len() <= MAX_BYTES => out.extend([0].iter().chain(&**key)),
            Scope::Key(start) | Scope::Prefix(start) => {
                out.extend([1].iter().chain(start.iter().take(MAX_BYTES)));
            }
            Scope::Prefixes(prefixes) => {
                out.push(2);
                for prefix in prefixes.iter() {
                    varint::put(out, prefix.len() as u64);
                    out.extend(prefix);
                }
            }
            Scope::Totals => out.push(3),
        }
    }

    /// Whether the scope reveals nothing of any key.
    pub fn names_no_key(&self) -> bool {
        match self {
            Scope::Key(start) | Scope::Prefix(start) => start.is_empty(),
            Scope::Prefixes(prefixes) => prefixes.iter().all(Vec::is_empty),
            Scope::Totals => true,
        }
    }

    /// Whether the key is in the scope.
    pub fn has(&self, key: &[u8]) -> bool {
        match self {
            Scope::Key(only) => *key == **only,
            Scope::Prefix(prefix) => key.starts_with(prefix),
            Scope::Prefixes(prefixes) => {
                let below = &prefixes[..prefixes.partition_point(|it| **it <= *key)];
                below.last().is_some_and(|prefix| key.starts_with(prefix))
            }
            Scope::Totals => has_totals_suffix(key),
        }
    }
}

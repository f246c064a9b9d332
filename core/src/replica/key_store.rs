//! The storage of the shared keys: a table of small rows, which point into [`Blocks`].
//!
//! `Record := <withheld (Byte)> <key length (Byte)> <entry length (4 bytes)> <key> <Entry>`

use crate::replica::blocks::{Address, Blocks};
use crate::replica::shared::{SharedKey, Withheld};
use crate::replica::table::Table;
use crate::replica::tie_cache::TieCache;
use crate::wire::short::{ShortId, shared_short_id};

/// The length of a record without its key and its entry.
const HEAD_LEN: usize = 6;

/// The number of records that a scan loads together. Their order in memory is that of the writes.
const LOAD_AHEAD: usize = 32;

const WITHHELD: [Option<Withheld>; 4] =
    [None, Some(Withheld::Displaced), Some(Withheld::Ahead), Some(Withheld::Dead)];

#[derive(Clone, Debug, Default)]
struct Row {
    changed_at: u64,
    block: u32,
    offset: u16,
    tie: TieCache,
}

/// The shared keys, sorted by short id. A clone is cheap, and later changes do not affect it.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyStore {
    rows: Table<Row>,
    blocks: Blocks,
}

impl KeyStore {
    pub(crate) const fn len(&self) -> usize {
        self.rows.len()
    }

    #[inline]
    pub(crate) fn get(&self, short: ShortId) -> Option<SharedKey<'_>> {
        self.rows.get(short).map(|row| row.read(&self.blocks))
    }

    /// Returns the short id of the key at position `nth`.
    pub(super) fn nth(&self, nth: usize) -> Option<ShortId> {
        self.rows.nth(nth)
    }

    /// Returns the keys from `first` to `last`, both included.
    pub(super) fn range(
        &self,
        first: ShortId,
        last: ShortId,
    ) -> impl Iterator<Item = (ShortId, SharedKey<'_>)> {
        let (mut rows, mut loaded) = (self.rows.range(first, last), 0);
        core::iter::from_fn(move || {
            let (short, row) = rows.next()?;
            loaded = usize::checked_sub(loaded, 1).unwrap_or_else(|| {
                let ahead = rows.ahead().iter().take(LOAD_AHEAD);
                self.blocks.load(ahead.clone().map(|(_, row)| row.address()));
                ahead.len()
            });
            Some((short, row.read(&self.blocks)))
        })
    }

    /// Stores a key. `note` gets the one that it replaces, and returns the new `changed_at`.
    pub(super) fn put(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        note: impl FnOnce(Option<SharedKey<'_>>) -> u64,
    ) {
        let (row, is_new) = self.rows.get_or_insert(short, Row::default);
        let old = (!is_new).then(|| row.read(&self.blocks));
        let (place, changed_at) = (old.map(|old| (row.address(), len(&old))), note(old));
        let [a, b, c, d] = (new.bytes.len() as u32).to_le_bytes();
        let head = [code(new.withheld), new.key.len() as u8, a, b, c, d];
        let (block, offset) = self.blocks.replace(place, &[&head, new.key, new.bytes]);
        *row = Row { changed_at, block, offset, tie: TieCache::default() };
    }

    /// Changes all about a key but its write.
    pub(super) fn mark(&mut self, short: ShortId, withheld: Option<Withheld>, changed_at: u64) {
        let Some(row) = self.rows.get_mut(short) else { return };
        row.changed_at = changed_at;
        if self.blocks.at(row.address())[0] != code(withheld) {
            self.blocks.at_mut(row.address())[0] = code(withheld);
        }
    }

    pub(super) fn remove(&mut self, short: ShortId) {
        if let Some(row) = self.rows.remove(short) {
            self.blocks.release(row.address(), len(&row.read(&self.blocks)));
        }
    }

    /// Frees the memory of replaced and removed keys. The short ids are those of `cluster`.
    pub(super) fn tidy(&mut self, cluster: u64) {
        while let Some((block, bytes)) = self.blocks.next_sparse() {
            let mut offset = 0;
            while offset < bytes.len() {
                let (key, address) = (decode(&bytes[offset..]), (block, offset as u16));
                let (short, len) = (shared_short_id(cluster, key.key), len(&key));
                if let Some(row) = self.rows.get_mut(short).filter(|it| it.address() == address) {
                    self.blocks.release(address, len);
                    (row.block, row.offset) = self.blocks.replace(None, &[&bytes[offset..][..len]]);
                }
                offset += len;
            }
        }
    }
}

impl Row {
    const fn address(&self) -> Address {
        (self.block, self.offset)
    }

    #[inline]
    fn read<'a>(&'a self, blocks: &'a Blocks) -> SharedKey<'a> {
        let key = decode(blocks.at(self.address()));
        SharedKey { changed_at: self.changed_at, tie: Some(&self.tie), ..key }
    }
}

#[inline]
fn decode(record: &[u8]) -> SharedKey<'_> {
    let (head, rest) = record.split_first_chunk::<HEAD_LEN>().expect("a block has whole records");
    let [withheld, key_len, entry_len @ ..] = *head;
    let (key, rest) = rest.split_at(key_len.into());
    let entry = &rest[..u32::from_le_bytes(entry_len) as usize];
    SharedKey { withheld: WITHHELD[usize::from(withheld)], ..SharedKey::new(key, entry) }
}

fn code(withheld: Option<Withheld>) -> u8 {
    withheld.map_or(0, |reason| reason as u8 + 1)
}

const fn len(key: &SharedKey<'_>) -> usize {
    HEAD_LEN + key.key.len() + key.bytes.len()
}

#[cfg(test)]
mod tests;

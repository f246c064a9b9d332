//! The storage of the shared keys: a [table](KeyTable) of small rows, which point into [`Blocks`].
//!
//! ```text
//! Record := <marks (Byte)> <changed at (8 bytes)> <key length (Byte)> <entry length (4 bytes)>
//!           <key> <Entry>
//! ```

use alloc::sync::Arc;

use crate::shared::blocks::Blocks;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::key_table::{KeyRow, KeyTable};
use crate::wire::short::{ShortId, shared_short_id};

/// The length of the first two fields of a record, which can change without a write.
const MARKS_LEN: usize = 9;

/// The length of a record without its key and its entry.
const HEAD_LEN: usize = MARKS_LEN + 5;

/// The number of records that a scan prefetches. They lie in write order, so a scan jumps around.
const LOAD_AHEAD: usize = 32;

/// The most records that a [selection](KeyStore::select) has.
const MAX_SELECTED: usize = 4096;

const WITHHELD: [Option<Withheld>; 3] = [None, Some(Withheld::Ahead), Some(Withheld::Dead)];

/// The bit of the marks for [`SharedKey::is_early`]. The lower bits are an index into [`WITHHELD`].
const EARLY: u8 = 4;

/// The bit of the marks for a hidden value.
const HIDDEN: u8 = 8;

/// The bit of the marks for [`SharedKey::is_written_here`].
const WRITTEN_HERE: u8 = 16;

/// The shared keys, sorted by short id. A clone is cheap, and later changes do not affect it.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyStore {
    parts: Arc<Parts>,
    len: usize,
    /// The size of all records.
    bytes: usize,
}

#[derive(Clone, Debug, Default)]
struct Parts {
    rows: KeyTable,
    blocks: Blocks,
}

impl KeyStore {
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    #[inline]
    pub(crate) fn get(&self, short: ShortId) -> Option<SharedKey<'_>> {
        self.parts.rows.get(short).map(|row| read(row, &self.parts.blocks))
    }

    /// Returns the short id of the key at position `nth`.
    pub(crate) fn nth(&self, nth: usize) -> Option<ShortId> {
        self.parts.rows.nth(nth)
    }

    /// Returns the keys from `first` to `last`, both included.
    pub(crate) fn range(
        &self,
        first: ShortId,
        last: ShortId,
    ) -> impl Iterator<Item = (ShortId, SharedKey<'_>)> {
        let mut rows = self.parts.rows.range(first, last);
        let mut loaded = 0;
        core::iter::from_fn(move || {
            if loaded == 0 {
                self.parts.blocks.load(rows.clone().take(LOAD_AHEAD).map(KeyRow::address));
                loaded = LOAD_AHEAD;
            }
            loaded -= 1;
            rows.next().map(|row| (row.short, read(row, &self.parts.blocks)))
        })
    }

    /// Returns a store with only the wanted keys, or `None` if those are many. This reads the
    /// records as they lie in memory, which is several times faster than [`range`](Self::range).
    pub(crate) fn select(&self, cluster: u64, is_wanted: impl Fn(&[u8]) -> bool) -> Option<Self> {
        let Parts { rows: all, blocks } = &*self.parts;
        let mut rows = KeyTable::default();
        let (mut count, mut bytes) = (0, 0);
        let wanted = blocks.contents().flat_map(records).filter(|it| is_wanted(it.key));
        for (found, record) in wanted.enumerate() {
            if found == MAX_SELECTED {
                return None;
            }
            // The record may be one that was replaced or removed.
            let short = shared_short_id(cluster, record.key);
            if let Some(row) = all.get(short)
                && rows.get(short).is_none()
            {
                rows.put(short, |_| row.address());
                count += 1;
                bytes += len(&read(row, blocks));
            }
        }
        let parts = Arc::new(Parts { rows, blocks: blocks.clone() });
        Some(KeyStore { parts, len: count, bytes })
    }

    /// Stores a key. `note` gets the replaced key, if any, and returns the new `changed_at`.
    #[inline]
    pub(super) fn put(
        &mut self,
        short: ShortId,
        new: &SharedKey<'_>,
        note: impl FnOnce(Option<SharedKey<'_>>) -> u64,
    ) {
        let Parts { rows, blocks } = Arc::make_mut(&mut self.parts);
        rows.put(short, |row| {
            self.len += usize::from(row.is_none());
            let old = row.map(|row| read(row, blocks));
            let place = row.map(KeyRow::address).zip(old.as_ref().map(len));
            self.bytes = self.bytes + len(new) - place.map_or(0, |(_, len)| len);
            let marks = marks(&SharedKey { changed_at: note(old), ..*new });
            let (address, record) = blocks.replace(place, len(new));
            let (head, body) = record.split_at_mut(HEAD_LEN);
            head[..MARKS_LEN].copy_from_slice(&marks);
            head[MARKS_LEN] = new.key.len() as u8;
            head[MARKS_LEN + 1..].copy_from_slice(&(new.bytes.len() as u32).to_le_bytes());
            let (key, entry) = body.split_at_mut(new.key.len());
            key.copy_from_slice(new.key);
            entry.copy_from_slice(new.bytes);
            address
        });
    }

    /// Changes the marks and `changed_at` of a key. Its entry stays as it is.
    pub(super) fn mark(&mut self, short: ShortId, change: impl FnOnce(&mut SharedKey<'_>)) {
        if let Some(address) = self.parts.rows.get(short).map(KeyRow::address) {
            let record = Arc::make_mut(&mut self.parts).blocks.at_mut(address);
            let mut key = decode(record);
            change(&mut key);
            let marks = marks(&key);
            record[..MARKS_LEN].copy_from_slice(&marks);
        }
    }

    pub(super) fn remove(&mut self, short: ShortId) {
        let Parts { rows, blocks } = Arc::make_mut(&mut self.parts);
        if let Some(address) = rows.remove(short) {
            let len = len(&decode(blocks.at(address)));
            blocks.release(address, len);
            self.len -= 1;
            self.bytes -= len;
        }
    }

    /// Frees the memory of replaced and removed keys. `cluster` is needed to compute short ids.
    #[inline]
    pub(super) fn tidy(&mut self, cluster: u64) {
        if self.parts.blocks.may_have_sparse() {
            let parts = Arc::make_mut(&mut self.parts);
            while let Some(sparse) = parts.blocks.next_sparse() {
                parts.move_out(sparse.number, &sparse.bytes[..sparse.end], cluster);
            }
        }
    }
}

impl Parts {
    /// Moves the records of a block that are still in use to the open block.
    fn move_out(&mut self, block: u32, bytes: &[u8], cluster: u64) {
        let mut offset = 0;
        for key in records(bytes) {
            let address = (block, offset as u16);
            let short = shared_short_id(cluster, key.key);
            let len = len(&key);
            if self.rows.get(short).is_some_and(|row| row.address() == address) {
                self.blocks.release(address, len);
                let (address, record) = self.blocks.replace(None, len);
                record.copy_from_slice(&bytes[offset..][..len]);
                self.rows.put(short, |_| address);
            }
            offset += len;
        }
    }
}

/// Splits the bytes of a block.
fn records(mut block: &[u8]) -> impl Iterator<Item = SharedKey<'_>> {
    core::iter::from_fn(move || {
        if block.is_empty() {
            return None;
        }
        let record = decode(block);
        block = &block[len(&record)..];
        Some(record)
    })
}

#[inline]
fn read<'a>(row: &'a KeyRow, blocks: &'a Blocks) -> SharedKey<'a> {
    SharedKey { tie: Some(&row.tie), ..decode(blocks.at(row.address())) }
}

#[inline]
fn decode(record: &[u8]) -> SharedKey<'_> {
    let (head, rest) = record.split_first_chunk::<HEAD_LEN>().expect("a block has whole records");
    let [marks, changed_at @ .., key_len, a, b, c, d] = *head;
    let (key, rest) = rest.split_at(key_len.into());
    SharedKey {
        withheld: WITHHELD[usize::from(marks % EARLY)],
        is_early: marks & EARLY != 0,
        is_hidden: marks & HIDDEN != 0,
        is_written_here: marks & WRITTEN_HERE != 0,
        changed_at: u64::from_le_bytes(changed_at),
        ..SharedKey::new(key, &rest[..u32::from_le_bytes([a, b, c, d]) as usize])
    }
}

fn marks(key: &SharedKey<'_>) -> [u8; MARKS_LEN] {
    let index = key.withheld.map_or(0, |reason| reason as u8 + 1);
    let mut marks = [0; MARKS_LEN];
    marks[0] = index
        + EARLY * u8::from(key.is_early)
        + HIDDEN * u8::from(key.is_hidden)
        + WRITTEN_HERE * u8::from(key.is_written_here);
    marks[1..].copy_from_slice(&key.changed_at.to_le_bytes());
    marks
}

const fn len(key: &SharedKey<'_>) -> usize {
    HEAD_LEN + key.key.len() + key.bytes.len()
}

#[cfg(test)]
mod tests;

//! Stores many small records without an allocation for each, in copy-on-write blocks.
//!
//! New records are appended to the open block. A block whose records are mostly released is
//! *sparse*. Its owner moves the others out, and the block is then freed.

use alloc::sync::Arc;
use alloc::vec::Vec;

/// The size of a block. A write after a clone copies this much, and so does emptying a block.
const BLOCK_BYTES: usize = 16 << 10;

/// A longer record gets a block of its own.
const MAX_PACKED: usize = BLOCK_BYTES / 8;

/// The number of a block, and an offset in it.
pub(super) type Address = (u32, u16);

#[derive(Clone, Debug, Default)]
struct Block {
    /// `None` if the block is free.
    bytes: Option<Arc<Vec<u8>>>,
    /// The bytes of the records that are not released.
    used: usize,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Blocks {
    all: Vec<Block>,
    free: Vec<u32>,
    open: Option<u32>,
    /// The blocks that may be sparse.
    shrunk: Vec<u32>,
}

impl Blocks {
    /// The bytes from a record to the end of its block.
    #[inline]
    pub(super) fn at(&self, (block, offset): Address) -> &[u8] {
        self.all[block as usize].bytes.as_ref().map_or(&[], |bytes| &bytes[offset.into()..])
    }

    /// Brings the first three cache lines of each record into the cache. The processor waits for
    /// many independent reads at once.
    pub(super) fn load(&self, records: impl Iterator<Item = Address>) {
        let bytes = records.flat_map(|it| [0, 64, 128].map(|offset| self.at(it).get(offset)));
        core::hint::black_box(bytes.flatten().fold(0, |all, byte| all | byte));
    }

    pub(super) fn at_mut(&mut self, (block, offset): Address) -> &mut [u8] {
        &mut Arc::make_mut(self.all[block as usize].bytes.get_or_insert_default())[offset.into()..]
    }

    /// Stores the concatenation of `parts`, in place of the record with this address and length.
    pub(super) fn replace(&mut self, old: Option<(Address, usize)>, parts: &[&[u8]]) -> Address {
        let len = parts.iter().map(|part| part.len()).sum();
        if let Some(((block, offset), _)) = old.filter(|old| old.1 == len)
            && let Some(bytes) = self.all[block as usize].bytes.as_mut().and_then(Arc::get_mut)
        {
            let mut at = usize::from(offset);
            for part in parts {
                bytes[at..at + part.len()].copy_from_slice(part);
                at += part.len();
            }
            return (block, offset);
        }
        old.into_iter().for_each(|(address, len)| self.release(address, len));
        let number = self.block_for(len);
        let Block { bytes, used } = &mut self.all[number as usize];
        let bytes = Arc::make_mut(bytes.get_or_insert_default());
        let offset = bytes.len();
        if bytes.capacity() < offset + len {
            bytes.reserve_exact((offset + len).next_power_of_two() - offset);
        }
        parts.iter().for_each(|part| bytes.extend_from_slice(part));
        *used += len;
        (number, offset as u16)
    }

    fn block_for(&mut self, len: usize) -> u32 {
        match self.open {
            _ if len > MAX_PACKED => self.add(len),
            Some(open) if self.at((open, 0)).len() + len <= BLOCK_BYTES => open,
            full => {
                // The first block grows, because many hosts have only a few keys.
                let new = self.add(full.map_or(len, |_| BLOCK_BYTES));
                self.shrunk.extend(full);
                *self.open.insert(new)
            }
        }
    }

    fn add(&mut self, capacity: usize) -> u32 {
        let number = self.free.pop().unwrap_or_else(|| {
            self.all.push(Block::default());
            self.all.len() as u32 - 1
        });
        self.all[number as usize].bytes = Some(Arc::new(Vec::with_capacity(capacity)));
        number
    }

    pub(super) fn release(&mut self, (block, _): Address, len: usize) {
        self.all[block as usize].used -= len;
        if self.shrunk.last() != Some(&block) {
            self.shrunk.push(block);
        }
    }

    /// Frees the empty blocks. Returns the number and the bytes of a sparse one, if there is any.
    pub(super) fn next_sparse(&mut self) -> Option<(u32, Arc<Vec<u8>>)> {
        while let Some(number) = self.shrunk.pop() {
            let Block { bytes, used } = &mut self.all[number as usize];
            match bytes.as_ref().filter(|_| self.open != Some(number)) {
                Some(_) if *used == 0 => {
                    *bytes = None;
                    self.free.push(number);
                }
                Some(bytes) if 2 * *used < bytes.len() => return Some((number, bytes.clone())),
                _ => {}
            }
        }
        None
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.all.iter().flat_map(|block| &block.bytes).map(|bytes| bytes.capacity()).sum()
    }
}

//! Stores many small records without an allocation for each, in copy-on-write blocks.
//!
//! New records are appended to the open block. A block whose records are mostly released is
//! *sparse*. The caller moves the remaining records out, and the block is then freed.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::iter::repeat_n;

/// The size of a block. The first write after a clone copies a block, and emptying one scans it.
const BLOCK_BYTES: usize = 16 << 10;

/// A longer record gets a block of its own.
const MAX_PACKED: usize = BLOCK_BYTES / 8;

/// The number of a block, and an offset in it.
pub(super) type Address = (u32, u16);

#[derive(Clone, Debug, Default)]
struct Block {
    /// `None` if the block is free.
    bytes: Option<Arc<[u8]>>,
    /// The end of the last record.
    end: u32,
    /// The bytes of the records that are not released.
    used: u32,
}

impl Block {
    fn capacity(&self) -> usize {
        self.bytes.as_deref().map_or(0, <[u8]>::len)
    }

    fn grow(&mut self, capacity: usize) {
        let old = self.bytes.take();
        let new = Arc::make_mut(self.bytes.insert(repeat_n(0, capacity).collect()));
        if let Some(old) = old {
            new[..old.len()].copy_from_slice(&old);
        }
    }
}

/// A block whose remaining records should move out.
pub(super) struct Sparse {
    pub(super) number: u32,
    pub(super) bytes: Arc<[u8]>,
    /// The end of the last record.
    pub(super) end: usize,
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

    /// Brings the first three cache lines of each record into the cache. The reads are independent,
    /// so their cache misses overlap.
    pub(super) fn load(&self, records: impl Iterator<Item = Address>) {
        let bytes = records.flat_map(|it| [0, 64, 128].map(|offset| self.at(it).get(offset)));
        core::hint::black_box(bytes.flatten().fold(0, |all, byte| all | byte));
    }

    /// The records of each block, including the released ones.
    pub(super) fn contents(&self) -> impl Iterator<Item = &[u8]> {
        self.all.iter().filter_map(|block| Some(&block.bytes.as_ref()?[..block.end as usize]))
    }

    #[inline]
    pub(super) fn at_mut(&mut self, (block, offset): Address) -> &mut [u8] {
        let bytes = self.all[block as usize].bytes.as_mut();
        bytes.map_or(&mut [], |bytes| &mut Arc::make_mut(bytes)[offset.into()..])
    }

    /// Returns the space for a record of `len` bytes, which replaces the one with this address and
    /// length.
    #[inline]
    pub(super) fn replace(
        &mut self,
        old: Option<(Address, usize)>,
        len: usize,
    ) -> (Address, &mut [u8]) {
        let is_private = |block: &Block| block.bytes.iter().all(|it| Arc::strong_count(it) == 1);
        let address = match old {
            Some((address, old)) if old == len && is_private(&self.all[address.0 as usize]) => {
                address
            }
            _ => {
                if let Some((address, len)) = old {
                    self.release(address, len);
                }
                self.append(len)
            }
        };
        (address, &mut self.at_mut(address)[..len])
    }

    fn append(&mut self, len: usize) -> Address {
        let number = match self.open {
            _ if len > MAX_PACKED => self.add(len),
            Some(open) if self.all[open as usize].end as usize + len <= BLOCK_BYTES => open,
            Some(full) => {
                self.shrunk.push(full);
                let new = self.add(BLOCK_BYTES);
                *self.open.insert(new)
            }
            None => {
                // The first block starts small and grows, because many hosts have only a few keys.
                let new = self.add(len);
                *self.open.insert(new)
            }
        };
        let block = &mut self.all[number as usize];
        let offset = block.end;
        block.end = offset + len as u32;
        block.used += len as u32;
        if block.capacity() < block.end as usize {
            block.grow(block.end.next_power_of_two() as usize);
        }
        (number, offset as u16)
    }

    fn add(&mut self, capacity: usize) -> u32 {
        let number = self.free.pop().unwrap_or_else(|| {
            self.all.push(Block::default());
            self.all.len() as u32 - 1
        });
        self.all[number as usize].grow(capacity);
        number
    }

    pub(super) fn release(&mut self, (block, _): Address, len: usize) {
        self.all[block as usize].used -= len as u32;
        if self.shrunk.last() != Some(&block) {
            self.shrunk.push(block);
        }
    }

    pub(super) const fn may_have_sparse(&self) -> bool {
        !self.shrunk.is_empty()
    }

    /// Frees empty blocks, until it finds a sparse one.
    pub(super) fn next_sparse(&mut self) -> Option<Sparse> {
        while let Some(number) = self.shrunk.pop() {
            if self.open == Some(number) {
                continue;
            }
            let block = &mut self.all[number as usize];
            let Some(bytes) = &block.bytes else { continue };
            if block.used == 0 {
                *block = Block::default();
                self.free.push(number);
            } else if block.used < block.end.div_ceil(2) {
                return Some(Sparse { number, bytes: bytes.clone(), end: block.end as usize });
            }
        }
        None
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.all.iter().map(Block::capacity).sum()
    }
}

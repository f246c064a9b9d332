//! `rates := <desired (Varint)> <allowed (Varint)>`: the section of flow control.

use alloc::vec::Vec;

use super::reader::Reader;
use super::varint;

/// The highest valid rate, about 280 GB a second.
pub(crate) const MAX_RATE: u64 = 1 << 48;

/// How fast a host wants to write, and how fast it may. Both are in bytes per 1,000 seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Rates {
    pub(crate) desired: u64,
    pub(crate) allowed: u64,
}

impl Rates {
    /// The maximum size of the section, in bytes.
    pub(crate) const LEN: usize = 16;

    pub(super) fn read(mut body: Reader<'_>) -> Option<Rates> {
        let mut rate = || body.varint().ok().filter(|rate| *rate <= MAX_RATE);
        Some(Rates { desired: rate()?, allowed: rate()? })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.desired);
        varint::put(out, self.allowed);
    }
}

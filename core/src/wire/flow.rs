//! The section `flow`, by which two nodes know what is on its way between them.
//!
//! ```text
//! flow := <read (Varint)> <clock (Varint)> <lag (Varint)> <cut off (Varint)> <any bytes>
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::reader::Reader;
use crate::wire::varint;

/// What a node says in each *push*, a message that delivers changes at once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FlowReport {
    /// The number of bytes that the sender has read on this stream.
    pub read: u64,
    /// The time at which the sender has built the push, by a clock that never goes back.
    pub clock_ms: u64,
    /// The age of the oldest change that has yet to follow, or 0 if there is none.
    pub lag_ms: u64,
    /// The time for which the sender has been cut off from its cluster, or 0.
    pub cut_off_ms: u64,
}

impl FlowReport {
    pub(super) fn read(mut body: Reader<'_>) -> Result<Self, Error> {
        Ok(FlowReport {
            read: body.varint()?,
            clock_ms: body.varint()?,
            lag_ms: body.varint()?,
            cut_off_ms: body.varint()?,
        })
    }

    pub(super) fn put(self, out: &mut Vec<u8>) {
        for number in [self.read, self.clock_ms, self.lag_ms, self.cut_off_ms] {
            varint::put(out, number);
        }
    }
}

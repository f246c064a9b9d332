//! `time := <milliseconds since 1970 (Varint)> <keys (Varint)>?`: the section in which a host shows
//! its clock to a peer that is not a member, or dates a push in shared memory. If the peer asks for
//! only some keys, `keys` tells it the number of all shared keys without a TTL.

use alloc::vec::Vec;

use crate::wire::reader::Reader;
use crate::wire::varint;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Time {
    pub(crate) wall_ms: u64,
    pub(crate) permanent_keys: Option<u64>,
}

impl Time {
    /// The maximum size of the section, in bytes.
    pub(super) const LEN: usize = 21;

    pub(super) fn read(mut body: Reader<'_>) -> Option<Self> {
        Some(Time { wall_ms: body.varint().ok()?, permanent_keys: body.varint().ok() })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.wall_ms);
        if let Some(count) = self.permanent_keys {
            varint::put(out, count);
        }
    }
}

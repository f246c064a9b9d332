//! All that only the crate `plasmid` needs: the hooks of a node, and the reads of its command.
//!
//! Programs should not use this module or its methods, so the documentation hides them.

use crate::wire::extensions::Extensions;
use crate::wire::message::Message;

#[doc(hidden)]
impl Message<'_> {
    /// The time by the sender's clock, in milliseconds since 1970. Only visitors get it.
    pub fn time_ms(&self) -> Option<u64> {
        Some(Extensions::time(self)?.wall_ms)
    }
}

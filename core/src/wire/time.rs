//! `time := <milliseconds since 1970 (Varint)>`: the section in which a host shows its clock to a
//! visitor.

use super::message::{Message, Writer, tag};
use super::reader::Reader;
use super::varint;

/// The start of the id of every visitor.
pub(crate) const VISITOR_PREFIX: &[u8] = b"plasmid-visitor:";

/// The maximum size of the section, in bytes.
pub(crate) const TIME_LEN: usize = 12;

/// Appends the section to a message.
pub(crate) fn put_time(out: &mut Writer, wall_ms: u64) {
    out.section(tag::TIME, TIME_LEN, 1, |out, _| varint::put(out, wall_ms));
}

impl Message<'_> {
    /// The time by the sender's clock, in milliseconds since 1970. Only visitors get it.
    #[doc(hidden)]
    pub fn time_ms(&self) -> Option<u64> {
        let (_, body) = self.skipped.iter().find(|(tag, _)| *tag == tag::TIME)?;
        Reader::new(body).varint().ok()
    }
}

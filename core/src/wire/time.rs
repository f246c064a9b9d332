//! `time := <milliseconds since 1970 (Varint)> <keys (Varint)>?`: the section in which a host shows
//! its clock to a visitor. One with a scope also learns the number of permanent shared keys.

use super::message::{Message, Writer, tag};
use super::reader::Reader;
use super::varint;

/// The start of the id of every visitor.
pub(crate) const VISITOR_PREFIX: &[u8] = b"plasmid-visitor:";

/// The maximum size of the section, in bytes.
pub(crate) const TIME_LEN: usize = 21;

/// Appends the section to a message.
pub(crate) fn put_time(out: &mut Writer, (wall_ms, keys): (u64, Option<u64>)) {
    let numbers = [wall_ms].into_iter().chain(keys);
    out.section(tag::TIME, TIME_LEN, 1, |out, _| numbers.for_each(|it| varint::put(out, it)));
}

impl Message<'_> {
    /// The time by the sender's clock, in milliseconds since 1970. Only visitors get it.
    #[doc(hidden)]
    pub fn time_ms(&self) -> Option<u64> {
        self.time()?.varint().ok()
    }

    /// The number of permanent shared keys at the sender.
    pub(crate) fn permanent_keys(&self) -> Option<u64> {
        let mut reader = self.time()?;
        reader.varint().and_then(|_| reader.varint()).ok()
    }

    fn time(&self) -> Option<Reader<'_>> {
        self.skipped.iter().find(|(tag, _)| *tag == tag::TIME).map(|(_, body)| Reader::new(body))
    }
}

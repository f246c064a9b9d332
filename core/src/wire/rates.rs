//! `rates := <desired (Varint)> <allowed (Varint)>`: the section of [flow control](crate::round::flow).

use super::message::{Message, Writer, tag};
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

    /// Returns the rates of the sender. Skips an invalid section.
    pub(crate) fn of(message: &Message<'_>) -> Option<Rates> {
        let (_, body) = message.skipped.iter().find(|(tag, _)| *tag == tag::RATES)?;
        let mut reader = Reader::new(body);
        let mut rate = || reader.varint().ok().filter(|rate| *rate <= MAX_RATE);
        Some(Rates { desired: rate()?, allowed: rate()? })
    }

    pub(crate) fn put(self, out: &mut Writer) {
        out.section(tag::RATES, Rates::LEN, 1, |out, _| {
            varint::put(out, self.desired);
            varint::put(out, self.allowed);
        });
    }
}

//! The section that tells the ages of the [messages](crate::Message) that programs send to other
//! members. They travel as updates of their sender's map, in a *delta*. Ages need no common clock:
//! each host passes on what the sender's clock shows by now.
//!
//! ```text
//! ages    := <uptime + 1, or 0 (Varint)> <acquaintance (Varint)> <AgeLine>*
//! AgeLine := <ShortId> <clock (Varint)> <lag (Varint)> <steady (Varint)> <count (Byte)> <Omitted>?
//! Omitted := <origin (U64)> <Stamp> <version (Varint)> <id (Bytes)>
//! Stamp   := <generation (Varint)> <number (Varint)> <time (Varint)>
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::bounds::MAX_ID_BYTES;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint;

/// A receiver lowers each time to this, so that sums of times cannot overflow.
pub(crate) const MAX_US: u64 = 1 << 60;

/// The sequence number and send time of a message. Its *origin*, the sending process, assigns them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MessageStamp {
    pub(crate) generation: u64,
    pub(crate) number: u64,
    /// The time by the sender's clock.
    pub(crate) sent_us: u64,
}

impl MessageStamp {
    pub(crate) fn read(it: &mut Reader<'_>) -> Result<Self, Error> {
        let generation = it.varint()?;
        let number = it.varint()?;
        Ok(MessageStamp { generation, number, sent_us: it.varint()?.min(MAX_US) })
    }

    pub(crate) fn put(self, out: &mut Vec<u8>) {
        [self.generation, self.number, self.sent_us].iter().for_each(|it| varint::put(out, *it));
    }
}

/// The clock of a sender at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reading {
    pub(crate) now_us: u64,
    /// A `sent_us` can be this much too early, because the sender's clock advances only at ticks.
    pub(crate) lag_ms: u64,
    /// The time since the clock of any forwarding host last jumped. An age above this may be wrong.
    pub(crate) steady_ms: u64,
}

impl Reading {
    pub(crate) const fn age_us(&self, stamp: MessageStamp) -> u64 {
        self.now_us.saturating_sub(stamp.sent_us)
    }
}

/// The newest of the messages that a host does not pass on. It omits all earlier ones too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OmittedMessages {
    pub(crate) origin: u64,
    pub(crate) stamp: MessageStamp,
    pub(crate) version: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AgeLine {
    pub(crate) short: ShortId,
    pub(crate) clock: Reading,
    pub(crate) omitted: Option<OmittedMessages>,
    /// The sender's id, if its map no longer exists. Empty if the line comes with a delta.
    pub(crate) gone: Vec<u8>,
}

impl AgeLine {
    pub(crate) fn len(&self) -> usize {
        let len = |numbers: &[u64]| numbers.iter().copied().map(varint::len).sum::<usize>();
        let omitted = self.omitted.map_or(0, |OmittedMessages { stamp, version, .. }| {
            8 + len(&[stamp.generation, stamp.number, stamp.sent_us, version])
                + varint::prefixed_len(self.gone.len())
        });
        9 + len(&[self.clock.now_us, self.clock.lag_ms, self.clock.steady_ms]) + omitted
    }

    fn read(it: &mut Reader<'_>) -> Result<Self, Error> {
        let short = it.u64()?;
        let now_us = it.varint()?.min(MAX_US);
        let clock = Reading { now_us, lag_ms: read_ms(it)?, steady_ms: read_ms(it)? };
        let mut line = AgeLine { short, clock, omitted: None, gone: Vec::new() };
        if it.byte()? > 0 {
            let origin = it.u64()?;
            let stamp = MessageStamp::read(it)?;
            line.omitted = Some(OmittedMessages { origin, stamp, version: it.version()? });
            line.gone.extend(it.slice()?.iter().take(MAX_ID_BYTES));
        }
        Ok(line)
    }

    fn put(&self, out: &mut Vec<u8>) {
        let Reading { now_us, lag_ms, steady_ms } = self.clock;
        out.extend(self.short.to_be_bytes());
        [now_us, lag_ms, steady_ms].iter().for_each(|it| varint::put(out, *it));
        out.push(self.omitted.is_some().into());
        if let Some(OmittedMessages { origin, stamp, version }) = self.omitted {
            out.extend(origin.to_be_bytes());
            stamp.put(out);
            varint::put(out, version);
            varint::put_bytes(out, &self.gone);
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ages {
    /// The uptime of this section's writer, if it has just started. Peers may omit older messages.
    pub(crate) uptime_ms: Option<u64>,
    /// The time since the sender has first heard from the receiving process.
    pub(crate) acquaintance_ms: u64,
    pub(crate) lines: Vec<AgeLine>,
}

impl Ages {
    /// The size of the section from [`of`](Ages::of) without its lines, at most.
    pub(crate) const BARE_LEN: usize = 7;

    /// Returns the section with only these lines, or `None` if there are no lines.
    pub(crate) fn of(lines: Vec<AgeLine>) -> Option<Self> {
        (!lines.is_empty()).then_some(Ages { lines, ..Ages::default() })
    }

    /// The maximum size of the section without its lines, in bytes.
    pub(crate) fn head_len(&self) -> usize {
        5 + varint::len(self.uptime_ms.map_or(0, |ms| ms + 1)) + varint::len(self.acquaintance_ms)
    }

    pub(super) fn read(mut it: Reader<'_>) -> Result<Self, Error> {
        let uptime_ms = read_ms(&mut it)?.checked_sub(1);
        let acquaintance_ms = read_ms(&mut it)?;
        let mut lines = Vec::new();
        while !it.is_empty() {
            lines.push(AgeLine::read(&mut it)?);
        }
        Ok(Ages { uptime_ms, acquaintance_ms, lines })
    }

    /// Appends as many lines as fit into `space` bytes.
    pub(super) fn put(&self, out: &mut Vec<u8>, space: usize) {
        let end = out.len() + space;
        varint::put(out, self.uptime_ms.map_or(0, |ms| ms + 1));
        varint::put(out, self.acquaintance_ms);
        for line in &self.lines {
            if out.len() + line.len() <= end {
                line.put(out);
            }
        }
    }
}

fn read_ms(it: &mut Reader<'_>) -> Result<u64, Error> {
    Ok(it.varint()?.min(MAX_US / 1000))
}

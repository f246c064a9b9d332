//! The keys and values in which a host's map carries its [messages](crate::Message).
//!
//! ```text
//! Envelope := <Stamp> <member (Bytes)> <topic (Bytes)> <value>
//! Marker   := <Stamp> <stage (Byte)>?
//! Header   := <origin (16 hexadecimal digits)> " " <milliseconds (decimal digits)>
//! ```
//!
//! A message key holds an envelope, whose *stamp* has the sequence number and the send time. The
//! key [`MARKER`] has the stamp of the last message, for a host that has missed that message.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::error::Error;
use crate::maps::copy::Replica;
use crate::maps::log::index::KeyHasher;
use crate::wire::ages::MessageStamp;
use crate::wire::entry::Entry;
use crate::wire::reader::Reader;
use crate::wire::reserved::{self, HEADER, Key, MARKER, PREFIX};
use crate::wire::short::ShortId;
use crate::wire::varint;

/// Returns the *message key* with this index. It holds one message at a time.
pub(super) fn message_key(index: u32) -> Key {
    let mut key = MARKER;
    for (digit, shift) in key[PREFIX.len()..].iter_mut().zip([15, 10, 5, 0]) {
        *digit = b"0123456789abcdefghijklmnopqrstuv"[(index >> shift & 31) as usize];
    }
    key
}

/// The inverse of [`message_key`].
pub(super) fn key_index(key: &[u8]) -> Option<u32> {
    u32::from_str_radix(core::str::from_utf8(key.strip_prefix(&PREFIX)?).ok()?, 32).ok()
}

/// The time for which a sender keeps its messages, unless it says otherwise.
pub(super) const KEPT_MS: u64 = 20_000;

/// The minimum and maximum time for which a sender can keep its messages.
pub(super) const KEPT_RANGE_MS: (u64, u64) = (1_000, 7 * 86_400_000);

/// The properties that all messages of a map share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Header {
    /// Identifies the process that sent the map's first message. A new id or generation keeps it.
    pub(super) origin: u64,
    pub(super) kept_ms: u64,
}

impl Header {
    /// Returns the header of a map. One from a file of 0.1.2 has none, so its id is the origin.
    pub(super) fn of(copy: &Replica, short: ShortId, hasher: &KeyHasher) -> Self {
        let written = copy.log.get(&HEADER, hasher).and_then(|it| Header::read(it.value?));
        written.unwrap_or(Header { origin: short, kept_ms: KEPT_MS })
    }

    fn read(value: &[u8]) -> Option<Self> {
        let mut words = core::str::from_utf8(value).ok()?.split(' ');
        let origin = u64::from_str_radix(words.next()?, 16).ok()?;
        let kept_ms = words.next()?.parse::<u64>().ok()?.clamp(KEPT_RANGE_MS.0, KEPT_RANGE_MS.1);
        Some(Header { origin, kept_ms })
    }

    /// Encodes the header.
    pub(super) fn text(self) -> String {
        format!("{:016x} {}", self.origin, self.kept_ms)
    }
}

/// How far a sender has come in its shutdown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ShutdownStage {
    #[default]
    Running,
    /// The sender is about to leave. If another process replaces it now, no loss is reported.
    Closing,
    /// All live members have confirmed the sender's messages.
    Delivered,
}

/// A message without its sender.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Content<'a> {
    /// The id of the recipient. Empty for a broadcast.
    pub(crate) member: &'a [u8],
    pub(crate) topic: &'a [u8],
    pub(crate) value: &'a [u8],
}

impl Content<'_> {
    /// An upper bound for the bytes of an envelope beside its topic and value.
    pub(super) const OVERHEAD: usize = 192;

    pub(super) fn is_for(self, id: &[u8]) -> bool {
        self.member.is_empty() || self.member == id
    }

    pub(super) fn put(self, out: &mut Vec<u8>) {
        varint::put_bytes(out, self.member);
        varint::put_bytes(out, self.topic);
        out.extend_from_slice(self.value);
    }
}

/// The value of a reserved key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Envelope<'a> {
    pub(super) stamp: MessageStamp,
    /// `None` in the marker.
    pub(super) content: Option<Content<'a>>,
    pub(super) stage: ShutdownStage,
}

impl<'a> Envelope<'a> {
    /// Reads the envelope of an entry. Returns `None` if it has none, or a malformed one.
    pub(super) fn of(entry: &Entry<'a>) -> Option<Self> {
        let (key, value) = reserved::set_by(entry).filter(|(key, _)| **key != HEADER)?;
        Envelope::read(key, value).ok()
    }

    fn read(key: &[u8], value: &'a [u8]) -> Result<Self, Error> {
        let mut it = Reader::new(value);
        let stamp = MessageStamp::read(&mut it)?;
        if *key == MARKER {
            let stage = match it.rest() {
                [1, ..] => ShutdownStage::Closing,
                [2, ..] => ShutdownStage::Delivered,
                _ => ShutdownStage::Running,
            };
            return Ok(Envelope { stamp, content: None, stage });
        }
        let content = Content { member: it.slice()?, topic: it.slice()?, value: it.rest() };
        Ok(Envelope { stamp, content: Some(content), stage: ShutdownStage::Running })
    }
}

//! Frames: the messages on a stream, each with its length in front.
//!
//! The first frame of each end is its [`hello`](HELLO_COMPRESSED), which says whether the end
//! accepts compressed messages.

use alloc::borrow::Cow;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::config::Compression;
use crate::error::{Error, Limit};
use crate::wire::reader::Reader;
use crate::wire::varint;

/// The most bytes of a message on a stream. A larger answer takes several messages.
pub(crate) const MAX_STREAM_MESSAGE: usize = 256 << 10;

/// The hello of an end that accepts compressed messages. Otherwise the byte is 0. Later versions
/// may use the other bits.
pub(crate) const HELLO_COMPRESSED: u8 = 1;

/// The first byte of a compressed message. Other messages have their wire version there.
const COMPRESSED: u8 = 0;

/// Shorter messages are not compressed.
const MIN_COMPRESSED: usize = 1024;

/// A message is at most this many times as long as its frame. So the work and the memory that a
/// peer causes stay in proportion to the bytes that it sends.
const MAX_RATIO: usize = 64;

/// Puts frames together from bytes that arrive split anywhere.
#[derive(Debug, Default)]
pub(crate) struct Inbound {
    /// The length of the next frame, or its first bytes.
    length: Vec<u8>,
    /// The first bytes of this frame.
    frame: Vec<u8>,
}

impl Inbound {
    /// Whether a part of a frame has arrived. A frame of one byte has no parts.
    pub(crate) const fn is_within_frame(&self) -> bool {
        !self.frame.is_empty()
    }

    /// Take bytes from the front of `bytes` until a frame is whole. `None`: more bytes are needed.
    pub(crate) fn take(&mut self, bytes: &mut &[u8]) -> Result<Option<Vec<u8>>, Error> {
        loop {
            if let Some(len) = length(&self.length)? {
                Limit::MessageBytes.check(len, 0, MAX_STREAM_MESSAGE as u64)?;
                let missing = len as usize - self.frame.len();
                let taken = bytes.split_off(..missing.min(bytes.len())).unwrap_or_default();
                self.frame.extend_from_slice(taken);
                if taken.len() < missing {
                    return Ok(None);
                }
                self.length.clear();
                return Ok(Some(core::mem::take(&mut self.frame)));
            }
            let Some(byte) = bytes.split_off_first() else {
                return Ok(None);
            };
            self.length.push(*byte);
        }
    }
}

/// The number in these bytes. `None`: more bytes are needed.
fn length(bytes: &[u8]) -> Result<Option<u64>, Error> {
    // A number has at most nine bytes, and all but the last one are 0x80 or more.
    let is_truncated = bytes.len() < 9 && bytes.iter().all(|byte| *byte >= 0x80);
    if is_truncated { Ok(None) } else { Reader::new(bytes).varint().map(Some) }
}

/// Bytes that wait to be transmitted.
#[derive(Debug, Default)]
pub(crate) struct Outbound {
    /// The frames, and before each one its length.
    parts: VecDeque<Vec<u8>>,
    /// The transmitted bytes of the first part.
    sent: usize,
}

impl Outbound {
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Add a frame.
    pub(crate) fn push(&mut self, frame: Vec<u8>) {
        let mut length = Vec::new();
        varint::put(&mut length, frame.len() as u64);
        self.parts.extend([length, frame]);
    }

    /// The next bytes, `max` at most.
    pub(crate) fn take(&mut self, max: usize) -> Vec<u8> {
        let mut taken = Vec::new();
        while let Some(part) = self.parts.front() {
            let end = part.len().min(self.sent.saturating_add(max - taken.len()));
            taken.extend_from_slice(&part[self.sent..end]);
            self.sent = end;
            if end < part.len() {
                break;
            }
            self.parts.pop_front();
            self.sent = 0;
        }
        taken
    }
}

/// The frame of a compressed message. `None`: the message is small, or does not get smaller.
///
/// If the message compresses too well, padding makes the frame long enough for [`MAX_RATIO`].
pub(crate) fn compress(message: &[u8], compression: &Compression) -> Option<Vec<u8>> {
    if message.len() < MIN_COMPRESSED {
        return None;
    }
    let compressed = (compression.compress)(message)?;
    let padding = (message.len() / MAX_RATIO).saturating_sub(compressed.len());
    let mut frame = Vec::with_capacity(10 + padding + compressed.len());
    frame.push(COMPRESSED);
    varint::put(&mut frame, message.len() as u64);
    varint::put(&mut frame, padding as u64);
    frame.resize(frame.len() + padding, 0);
    frame.extend_from_slice(&compressed);
    (frame.len() < message.len()).then_some(frame)
}

/// The message in a frame. The peer says how long it is, but cannot claim more than a whole
/// message, or than [`MAX_RATIO`] allows.
pub(crate) fn decompress<'f>(
    frame: Cow<'f, [u8]>,
    compression: &Compression,
) -> Result<Cow<'f, [u8]>, Error> {
    let [COMPRESSED, compressed @ ..] = &*frame else {
        return Ok(frame);
    };
    let mut reader = Reader::new(compressed);
    let len = reader.varint()?;
    Limit::MessageBytes.check(len, 1, MAX_STREAM_MESSAGE as u64)?;
    if len as usize > MAX_RATIO * frame.len() {
        return Err(Error::Malformed("the compression ratio is above 64"));
    }
    reader.slice()?;
    let message = (compression.decompress)(reader.rest(), len as usize);
    let message = message.filter(|message| message.len() as u64 == len);
    message.map(Cow::Owned).ok_or(Error::Malformed("a compressed message is damaged"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Frames arrive whole, however their bytes are split.
    #[test]
    fn frames_come_back_from_pieces_of_any_size() {
        let frames = [&[1; 5][..], &[], &[2; 300]];
        let mut outbound = Outbound::default();
        frames.iter().for_each(|frame| outbound.push(frame.to_vec()));
        let bytes = outbound.take(usize::MAX);
        for size in 1..=bytes.len() {
            let (mut inbound, mut received) = (Inbound::default(), Vec::new());
            for mut piece in bytes.chunks(size) {
                while let Some(frame) = inbound.take(&mut piece).expect("sound frames") {
                    received.push(frame);
                }
            }
            assert_eq!(received, frames, "{size}");
        }
    }

    #[test]
    fn a_frame_that_is_too_long_is_refused_at_once() {
        let mut bytes = Vec::new();
        varint::put(&mut bytes, MAX_STREAM_MESSAGE as u64 + 1);
        let refused = Inbound::default().take(&mut &bytes[..]);
        assert!(matches!(refused, Err(Error::Limit { limit: Limit::MessageBytes, .. })));
        assert!(Inbound::default().take(&mut &[0xff; 9][..]).is_err());
    }

    /// Not a real compression: it removes zeros at the end.
    const TRIM: Compression = Compression {
        compress: |message| {
            let end = message.iter().rposition(|byte| *byte > 0)? + 1;
            Some(message[..end].to_vec())
        },
        decompress: |bytes, len| {
            let mut message = bytes.to_vec();
            message.resize(len, 0);
            Some(message)
        },
    };

    #[test]
    fn a_message_is_compressed_if_that_makes_it_smaller() {
        let mut message = alloc::vec![0; MIN_COMPRESSED];
        message[0] = 1;
        let frame = compress(&message, &TRIM).expect("it gets smaller");
        assert!(frame.len() < 25);
        assert_eq!(decompress((&frame).into(), &TRIM).expect("it is sound"), message);
        assert_eq!(decompress((&message).into(), &TRIM).expect("it is sound"), message);
        assert_eq!(compress(&message[1..], &TRIM), None);
        assert_eq!(compress(&alloc::vec![1; 5000], &TRIM), None);
    }

    #[test]
    fn a_peer_cannot_claim_more_than_a_whole_message() {
        for (len, is_valid) in
            [(0, false), (MAX_STREAM_MESSAGE, true), (MAX_STREAM_MESSAGE + 1, false)]
        {
            assert_eq!(
                decompress(claim(len, MAX_STREAM_MESSAGE).into(), &TRIM).is_ok(),
                is_valid,
                "{len}"
            );
        }
    }

    #[test]
    fn a_frame_never_unpacks_to_more_than_64_times_its_length() {
        let message = alloc::vec![1; MAX_STREAM_MESSAGE];
        let same = Compression { compress: |message| Some(Vec::from(&message[..1])), ..TRIM };
        let frame = compress(&message, &same).expect("it gets smaller");
        assert!((4096..4110).contains(&frame.len()), "{} bytes", frame.len());
        assert!(decompress((&frame).into(), &TRIM).is_ok());

        let frame = claim(MAX_STREAM_MESSAGE, 4096 - 7);
        assert_eq!(frame.len(), 4096);
        assert!(decompress((&frame).into(), &TRIM).is_ok());
        assert!(decompress(claim(MAX_STREAM_MESSAGE, 4096 - 8).into(), &TRIM).is_err());
    }

    /// A frame that claims to contain a message of `len` bytes.
    fn claim(len: usize, padding: usize) -> Vec<u8> {
        let mut frame = Vec::from([COMPRESSED]);
        varint::put(&mut frame, len as u64);
        varint::put(&mut frame, padding as u64);
        frame.resize(frame.len() + padding, 0);
        frame.push(1);
        frame
    }
}

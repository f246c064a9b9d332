//! Length-prefixed framing of the messages on a stream.
//!
//! The first frame in each direction is a one-byte [hello](HELLO_COMPRESSED), which announces
//! whether its sender accepts compressed messages.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::error::{Error, Limit};
use crate::wire::reader::Reader;
use crate::wire::varint;

/// The bit in the hello byte that is set if the sender accepts compressed messages. The other bits
/// are 0, and reserved for later versions.
pub(crate) const HELLO_COMPRESSED: u8 = 1;

/// Reassembles frames from chunks of any size.
#[derive(Debug, Default)]
pub(crate) struct Inbound {
    /// The bytes of the current frame's length prefix that have arrived so far.
    length: Vec<u8>,
    /// The bytes of the current frame's body that have arrived so far.
    frame: Vec<u8>,
}

impl Inbound {
    /// Whether a frame's body has partly arrived. This is never true for a one-byte frame.
    pub(crate) const fn is_within_frame(&self) -> bool {
        !self.frame.is_empty()
    }

    /// Consumes bytes from the front of `bytes` until a frame is complete, and returns the frame.
    /// Returns `None` if more bytes are needed.
    pub(crate) fn take<'b>(
        &mut self,
        bytes: &mut &'b [u8],
        max: usize,
    ) -> Result<Option<Cow<'b, [u8]>>, Error> {
        loop {
            if let Some(len) = length(&self.length)? {
                Limit::MessageBytes.check(len, 0, max as u64)?;
                let missing = len as usize - self.frame.len();
                let taken = bytes.split_off(..missing.min(bytes.len())).unwrap_or_default();
                if taken.len() == len as usize {
                    // The whole frame is in this chunk, so it needs no copy.
                    self.length.clear();
                    return Ok(Some(Cow::Borrowed(taken)));
                }
                self.frame.extend_from_slice(taken);
                if taken.len() < missing {
                    return Ok(None);
                }
                self.length.clear();
                return Ok(Some(Cow::Owned(core::mem::take(&mut self.frame))));
            }
            let Some(byte) = bytes.split_off_first() else {
                return Ok(None);
            };
            self.length.push(*byte);
        }
    }
}

/// Decodes a length prefix. Returns `None` if more bytes are needed.
fn length(bytes: &[u8]) -> Result<Option<u64>, Error> {
    // A varint has at most nine bytes, and all but the last have the high bit set.
    let is_truncated = bytes.len() < 9 && bytes.iter().all(|byte| *byte >= 0x80);
    if is_truncated { Ok(None) } else { Reader::new(bytes).varint().map(Some) }
}

/// The queue of frames to transmit.
#[derive(Debug, Default)]
pub(crate) struct Outbound {
    /// The frames, each with its length prefix.
    bytes: Vec<u8>,
    /// The number of `bytes` that have been transmitted.
    sent: usize,
}

impl Outbound {
    pub(crate) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    pub(crate) fn push(&mut self, frame: &[u8]) {
        self.bytes.reserve_exact(varint::prefixed_len(frame.len()));
        varint::put_bytes(&mut self.bytes, frame);
    }

    /// Removes and returns up to `max` bytes from the front of the queue.
    pub(crate) fn take(&mut self, max: usize) -> Vec<u8> {
        let unsent = &self.bytes[self.sent..];
        if unsent.len() > max {
            self.sent += max;
            return unsent[..max].to_vec();
        }
        let Outbound { mut bytes, sent } = core::mem::take(self);
        bytes.drain(..sent);
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::bounds::MAX_STREAM_MESSAGE;

    #[test]
    fn frames_are_reassembled_from_chunks_of_any_size() {
        let frames = [&[1; 5][..], &[], &[2; 300]];
        let mut outbound = Outbound::default();
        frames.iter().for_each(|frame| outbound.push(frame));
        let bytes = outbound.take(usize::MAX);
        for size in 1..=bytes.len() {
            let mut inbound = Inbound::default();
            let mut received = Vec::new();
            for mut chunk in bytes.chunks(size) {
                while let Some(frame) = inbound.take(&mut chunk, 300).expect("valid frames") {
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
        let refused = Inbound::default().take(&mut &bytes[..], MAX_STREAM_MESSAGE);
        assert!(matches!(refused, Err(Error::Limit { limit: Limit::MessageBytes, .. })));
        assert!(Inbound::default().take(&mut &[0xff; 9][..], MAX_STREAM_MESSAGE).is_err());
    }
}

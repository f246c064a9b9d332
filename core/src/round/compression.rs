//! Compresses the large messages on a stream.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use crate::config::Compression;
use crate::error::{Error, Limit};
use crate::wire::reader::Reader;
use crate::wire::varint;

/// The first byte of a compressed message. A plain message starts with its wire version instead.
const COMPRESSED: u8 = 0;

/// The minimum size at which a message is compressed, in bytes.
const MIN_COMPRESSED: usize = 1024;

/// The maximum compression ratio. It guards against decompression bombs, by keeping the receiver's
/// work and memory proportional to the bytes that the peer sends.
const MAX_RATIO: usize = 64;

/// Compresses a message into a frame. Returns `None` if the message is small or does not shrink.
///
/// The frame is padded if it would otherwise exceed the compression ratio [`MAX_RATIO`].
pub(super) fn compress(message: &[u8], compression: &Compression) -> Option<Vec<u8>> {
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

/// Decompresses a frame, or returns it unchanged if it is not compressed. The declared length is
/// untrusted, so it is first checked against `max` and [`MAX_RATIO`].
pub(super) fn decompress<'f>(
    frame: Cow<'f, [u8]>,
    compression: &Compression,
    max: u64,
) -> Result<Cow<'f, [u8]>, Error> {
    let [COMPRESSED, compressed @ ..] = &*frame else {
        return Ok(frame);
    };
    let mut reader = Reader::new(compressed);
    let len = reader.varint()?;
    Limit::MessageBytes.check(len, 0, max)?;
    if len as usize > MAX_RATIO * frame.len() {
        return Err(Error::Malformed("the compression ratio is above 64"));
    }
    reader.slice()?;
    let message = (compression.decompress)(reader.rest(), len as usize);
    let message = message.filter(|message| len > 0 && message.len() as u64 == len);
    message.map(Cow::Owned).ok_or(Error::Malformed("a compressed message is damaged"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::bounds::MAX_STREAM_MESSAGE;

    fn decompress<'f>(frame: Cow<'f, [u8]>, with: &Compression) -> Result<Cow<'f, [u8]>, Error> {
        super::decompress(frame, with, MAX_STREAM_MESSAGE as u64)
    }

    #[test]
    fn an_empty_compressed_message_is_malformed() {
        let compression = Compression { compress: |_| None, decompress: |_, _| Some(Vec::new()) };
        let refused = decompress(Cow::Borrowed(&[COMPRESSED, 0, 0]), &compression);
        assert_eq!(refused, Err(Error::Malformed("a compressed message is damaged")));
    }

    /// A fake compression that strips trailing zeros.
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
        let frame = compress(&message, &TRIM).expect("a compressible message");
        assert!(frame.len() < 25);
        assert_eq!(decompress((&frame).into(), &TRIM).expect("a valid frame"), message);
        assert_eq!(decompress((&message).into(), &TRIM).expect("a valid frame"), message);
        assert_eq!(compress(&message[1..], &TRIM), None);
        assert_eq!(compress(&alloc::vec![1; 5000], &TRIM), None);
    }

    #[test]
    fn the_declared_length_must_be_within_the_message_limit() {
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
        let frame = compress(&message, &same).expect("a compressible message");
        assert!((4096..4110).contains(&frame.len()), "{} bytes", frame.len());
        assert!(decompress((&frame).into(), &TRIM).is_ok());

        let frame = claim(MAX_STREAM_MESSAGE, 4096 - 7);
        assert_eq!(frame.len(), 4096);
        assert!(decompress((&frame).into(), &TRIM).is_ok());
        assert!(decompress(claim(MAX_STREAM_MESSAGE, 4096 - 8).into(), &TRIM).is_err());
    }

    /// Builds a compressed frame that declares a message of `len` bytes.
    fn claim(len: usize, padding: usize) -> Vec<u8> {
        let mut frame = Vec::from([COMPRESSED]);
        varint::put(&mut frame, len as u64);
        varint::put(&mut frame, padding as u64);
        frame.resize(frame.len() + padding, 0);
        frame.push(1);
        frame
    }
}

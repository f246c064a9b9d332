//! Bounds-checked reading of numbers and slices from untrusted bytes.

use super::varint;
use crate::error::Error;

pub(crate) const TRUNCATED: Error = Error::Malformed("the message is truncated");

#[derive(Clone, Copy, Debug)]
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(crate) const fn new(bytes: &'a [u8]) -> Self {
        Reader { rest: bytes }
    }

    #[inline]
    pub(crate) const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    #[inline]
    pub(crate) const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// Reads a LEB128 number, which must be below 2⁶³ and in its shortest form.
    #[inline(always)]
    pub(crate) fn varint(&mut self) -> Result<u64, Error> {
        match *self.rest {
            // Fast path: nearly all lengths and versions use one to three bytes.
            [first, ref rest @ ..] if first < 0x80 => {
                self.rest = rest;
                Ok(u64::from(first))
            }
            [first, last @ 1..0x80, ref rest @ ..] => {
                self.rest = rest;
                Ok(u64::from(first & 0x7f) | u64::from(last) << 7)
            }
            [first, second, last @ 1..0x80, ref rest @ ..] if second >= 0x80 => {
                self.rest = rest;
                let low = u64::from(first & 0x7f) | u64::from(second & 0x7f) << 7;
                Ok(low | u64::from(last) << 14)
            }
            _ => match varint::decode(self.rest) {
                (_, 0) => Err(invalid_varint(self.rest)),
                (value, len) => self.take(len as u64).map(|_| value),
            },
        }
    }

    #[inline]
    pub(crate) fn byte(&mut self) -> Result<u8, Error> {
        let (first, rest) = self.rest.split_first().ok_or(TRUNCATED)?;
        self.rest = rest;
        Ok(*first)
    }

    #[inline]
    pub(crate) fn take(&mut self, len: u64) -> Result<&'a [u8], Error> {
        let len = usize::try_from(len).map_err(|_| TRUNCATED)?;
        let (taken, rest) = self.rest.split_at_checked(len).ok_or(TRUNCATED)?;
        self.rest = rest;
        Ok(taken)
    }

    /// Skips `len` bytes that the caller has already parsed. Panics if fewer are left.
    #[inline]
    pub(crate) fn skip(&mut self, len: usize) {
        self.rest = &self.rest[len..];
    }

    /// Reads a length-prefixed slice.
    #[inline(always)]
    pub(crate) fn slice(&mut self) -> Result<&'a [u8], Error> {
        let len = self.varint()?;
        self.take(len)
    }

    /// Reads a big-endian `u64`.
    #[inline]
    pub(crate) fn u64(&mut self) -> Result<u64, Error> {
        let (bytes, rest) = self.rest.split_first_chunk::<8>().ok_or(TRUNCATED)?;
        self.rest = rest;
        Ok(u64::from_be_bytes(*bytes))
    }

    /// Reads a big-endian `u32`.
    #[inline]
    pub(crate) fn u32(&mut self) -> Result<u32, Error> {
        let (bytes, rest) = self.rest.split_first_chunk::<4>().ok_or(TRUNCATED)?;
        self.rest = rest;
        Ok(u32::from_be_bytes(*bytes))
    }

    /// Reads a length-prefixed participant id.
    #[inline(always)]
    pub(crate) fn id(&mut self) -> Result<&'a [u8], Error> {
        let id = self.slice()?;
        if id.is_empty() || id.len() > super::bounds::MAX_ID_BYTES {
            return Err(Error::Malformed("an id is not 1 to 128 bytes long"));
        }
        Ok(id)
    }

    #[inline(always)]
    pub(crate) fn generation(&mut self) -> Result<u64, Error> {
        self.varint()
    }

    /// Reads a version, or the `EVICTED` sentinel.
    #[inline]
    pub(crate) fn reached(&mut self) -> Result<u64, Error> {
        let version = self.varint()?;
        if version > super::bounds::EVICTED {
            return Err(Error::Malformed("a version is above 2^60"));
        }
        Ok(version)
    }

    #[inline]
    pub(crate) fn version(&mut self) -> Result<u64, Error> {
        let version = self.varint()?;
        if version > super::bounds::MAX_VERSION {
            return Err(Error::Malformed("a version is 2^60 or more"));
        }
        Ok(version)
    }
}

/// Says why `bytes` do not start with a valid number.
#[cold]
fn invalid_varint(bytes: &[u8]) -> Error {
    if bytes.iter().take(9).any(|byte| *byte < 0x80) {
        return Error::Malformed("a number is not in its shortest form");
    }
    if bytes.len() < 9 { TRUNCATED } else { Error::Malformed("a number is 2^63 or more") }
}

//! Keep lists: the versions that a sender still holds. A copy that missed a compaction compares
//! them with its own versions, and so finds the entries that the owner may have deleted.
//!
//! `KeepList := <CatchUp> <end (Version)> <gap (Version)>*`

use alloc::vec::Vec;

use super::reader::Reader;
use super::varint;
use crate::error::Error;

/// The progress of a copy that is catching up after it missed a compaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CatchUp {
    /// The version up to which the owner compacted. The copy may have missed deletes up to this
    /// version.
    pub compacted_to: u64,
    /// Entries up to this version have been checked against keep lists.
    pub checked_to: u64,
    /// Entries up to this version must be checked.
    pub check_until: u64,
}

impl CatchUp {
    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        let catch_up = CatchUp {
            compacted_to: reader.version()?,
            checked_to: reader.version()?,
            check_until: reader.version()?,
        };
        let CatchUp { compacted_to, checked_to, check_until } = catch_up;
        if checked_to > check_until || check_until >= compacted_to {
            return Err(Error::Malformed("a catch-up has inconsistent versions"));
        }
        Ok(catch_up)
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.compacted_to);
        varint::put(out, self.checked_to);
        varint::put(out, self.check_until);
    }
}

/// A decoded keep list, borrowed from its message.
#[derive(Clone, Copy, Debug)]
pub struct KeepList<'a> {
    /// The catch-up that this list belongs to. The list starts after `catch_up.checked_to`.
    pub catch_up: CatchUp,
    /// The version at which the list ends, at most `catch_up.check_until`.
    pub end: u64,
    gaps: Reader<'a>,
}

impl<'a> KeepList<'a> {
    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        let catch_up = CatchUp::read(&mut reader)?;
        let end = reader.version()?;
        let list = KeepList { catch_up, end, gaps: reader };
        let mut version = catch_up.checked_to;
        while !reader.is_empty() {
            let gap = reader.version()?;
            version += gap;
            if gap == 0 || version > end {
                return Err(Error::Malformed("a keep list repeats a version or exceeds its end"));
            }
        }
        if end < catch_up.checked_to || end > catch_up.check_until {
            return Err(Error::Malformed("a keep list ends outside of the catch-up"));
        }
        Ok(list)
    }

    /// The versions that the sender still holds, in ascending order.
    pub fn versions(&self) -> impl Iterator<Item = u64> + use<'a> {
        let mut gaps = self.gaps;
        let mut version = self.catch_up.checked_to;
        core::iter::from_fn(move || {
            version += gaps.version().ok()?;
            Some(version)
        })
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut gaps = Vec::new();
        let mut last = self.catch_up.checked_to;
        for version in self.versions() {
            varint::put(&mut gaps, version - last);
            last = version;
        }
        encoded(self.catch_up, self.end, &gaps)
    }
}

/// Encodes a keep list with as many of `versions` as fit into `space` bytes. Returns the list and
/// its `end` version, or `None` if not even an empty list fits.
pub(crate) fn list(
    catch_up: CatchUp,
    versions: impl Iterator<Item = u64>,
    space: usize,
) -> Option<(Vec<u8>, u64)> {
    let gaps_space = space.checked_sub(encoded(catch_up, catch_up.check_until, &[]).len())?;
    let mut gaps = Vec::new();
    let mut last = catch_up.checked_to;
    for version in versions.take_while(|version| *version <= catch_up.check_until) {
        let before = gaps.len();
        varint::put(&mut gaps, version - last);
        if gaps.len() > gaps_space {
            return Some((encoded(catch_up, last, &gaps[..before]), last));
        }
        last = version;
    }
    Some((encoded(catch_up, catch_up.check_until, &gaps), catch_up.check_until))
}

/// Encodes a keep list that covers no versions. Its only effect is to start the receiver's
/// catch-up.
pub(crate) fn empty(catch_up: CatchUp) -> Vec<u8> {
    encoded(catch_up, catch_up.checked_to, &[])
}

fn encoded(catch_up: CatchUp, end: u64, gaps: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    catch_up.put(&mut out);
    varint::put(&mut out, end);
    out.extend_from_slice(gaps);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_truncated_list_ends_at_its_last_version() {
        let catch_up = CatchUp { compacted_to: 1000, checked_to: 10, check_until: 900 };
        let versions = [12, 300, 301, 899, 950];
        assert_eq!(list(catch_up, versions.into_iter(), 6), None);
        for (space, end, count) in
            [(7, 10, 0), (8, 12, 1), (10, 300, 2), (11, 301, 3), (99, 900, 4)]
        {
            let (bytes, returned_end) =
                list(catch_up, versions.into_iter(), space).expect("enough space");
            let decoded = KeepList::decode(&bytes).expect("a valid encoding");
            assert!(bytes.len() <= space);
            assert_eq!((decoded.end, decoded.versions().count()), (end, count), "{space}");
            assert_eq!(returned_end, end);
            assert!(decoded.versions().eq(versions.into_iter().take(count)));
            assert_eq!(decoded.encode(), bytes);
        }
    }
}

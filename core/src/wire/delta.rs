//! `Delta := <ParticipantDelta>+`: the updates in one message, grouped by participant.

use alloc::vec::Vec;

use super::bounds::EVICTED;
use super::entries::Entries;
use super::keep::KeepList;
use super::reader::Reader;
use super::shared::SharedValue;
use super::short::{ShortId, shared_short_id, short_id};
use super::varint;
use crate::error::Error;

/// The flags in the `parts` byte of a participant delta. `SHARED` marks a shared key, and each
/// other flag announces an optional field.
mod part {
    pub(super) const GC_VERSION: u8 = 1;
    pub(super) const HORIZON: u8 = 2;
    pub(super) const KEEP: u8 = 4;
    pub(super) const FRAGMENT: u8 = 8;
    pub(super) const SHARED: u8 = 16;
    pub(super) const ALL: u8 = 31;
}

/// The updates of one participant with versions in `(from, to]`, and the metadata that the receiver
/// needs to apply them.
#[derive(Clone, Copy, Debug)]
pub struct ParticipantDelta<'a> {
    /// The id of the participant that wrote the updates. If `is_shared` is set, this is a shared
    /// key instead, and the only entry is the key's latest write.
    pub id: &'a [u8],
    /// Whether `id` is a shared key rather than a participant id.
    pub is_shared: bool,
    /// The generation in which the participant wrote the updates.
    pub generation: u64,
    /// The version that the receiver's copy must already have reached for the updates to apply.
    pub from: u64,
    /// The version of the receiver's copy after the updates, or 2⁶⁰ if the participant was evicted.
    pub to: u64,
    /// The version up to which the sender's copy is compacted, and thus has no tombstones.
    pub gc_version: u64,
    /// The highest version of the participant that the sender knows to exist. The sender may not
    /// have all entries up to this version yet, so the values that it sends may be outdated.
    pub horizon: u64,
    /// The *keep list*: the versions that the sender still holds. Present only if the receiver
    /// missed a compaction, so that it can drop the entries that were deleted.
    pub keep: Option<KeepList<'a>>,
    /// The updates, in ascending version order. If an update does not fit into the message, all
    /// later updates of this participant are omitted too (Scuttlebutt paper, §3).
    pub entries: Entries<'a>,
    /// A fragment of the next update, if that update is too large for one message.
    pub fragment: Option<Fragment<'a>>,
}

/// A fragment of an entry that is too large for one message. The entry is the first one after the
/// participant delta's version `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fragment<'a> {
    /// The version of the entry.
    pub version: u64,
    /// The size of the whole entry, in bytes.
    pub total: u64,
    /// The byte offset of this fragment in the encoded entry.
    pub offset: u64,
    /// The bytes of the fragment. Never empty.
    pub bytes: &'a [u8],
}

impl<'a> Fragment<'a> {
    /// Returns the key and the start of the value, if this is the first fragment of a `Set`.
    pub(crate) fn set(&self) -> Option<(&'a [u8], &'a [u8])> {
        if self.offset == 0 { super::entry::start_of_set(self.bytes) } else { None }
    }

    /// The number of bytes of the entry that follow this fragment.
    pub(crate) const fn rest_len(&self) -> u64 {
        self.total - self.offset - self.bytes.len() as u64
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Error> {
        let version = reader.version()?;
        let total = reader.varint()?;
        let offset = reader.varint()?;
        let bytes = reader.slice()?;
        let end = offset.checked_add(bytes.len() as u64);
        if bytes.is_empty() || end.is_none_or(|end| end > total) {
            return Err(Error::Malformed("a fragment is empty or extends past its entry"));
        }
        Ok(Fragment { version, total, offset, bytes })
    }

    fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.version);
        varint::put(out, self.total);
        varint::put(out, self.offset);
        varint::put_bytes(out, self.bytes);
    }
}

impl<'a> ParticipantDelta<'a> {
    /// Reads the fields, and the byte with the flags.
    #[inline(always)]
    fn read_fields(reader: &mut Reader<'a>) -> Result<(Self, u8), Error> {
        let id = reader.id()?;
        let generation = reader.generation()?;
        let from = reader.version()?;
        let entries = Entries::new(reader.slice()?);
        let to = reader.reached()?;
        let parts = reader.byte()?;
        require(parts & !part::ALL == 0, "a participant delta has an unknown flag")?;
        let has = |part| parts & part != 0;
        let gc_version = if has(part::GC_VERSION) { reader.version()? } else { 0 };
        let horizon = if has(part::HORIZON) { reader.version()? } else { to };
        let keep = if has(part::KEEP) { Some(KeepList::decode(reader.slice()?)?) } else { None };
        let fragment = if has(part::FRAGMENT) { Some(Fragment::read(reader)?) } else { None };
        let updates = ParticipantDelta {
            id,
            is_shared: has(part::SHARED),
            generation,
            from,
            to,
            gc_version,
            horizon,
            keep,
            entries,
            fragment,
        };
        Ok((updates, parts))
    }

    /// Checks that the version fields are consistent, and that no optional field is encoded with
    /// its default value. `parts` is the flags byte.
    fn check_numbers(&self, parts: u8) -> Result<(), Error> {
        let has = |part| parts & part != 0;
        if self.to == EVICTED {
            let is_bare = self.from == 0 && parts == 0 && self.entries.bytes().is_empty();
            return require(is_bare, "an evicted participant has updates");
        }
        // An empty participant delta is valid only as the announcement of a new generation.
        let has_news = self.from < self.to || self.keep.is_some() || self.fragment.is_some();
        let is_new_generation = self.to == 0 && parts == 0;
        let is_valid = self.from <= self.to && (has_news || is_new_generation);
        require(is_valid, "a participant delta has an empty version range")?;
        require(!has(part::GC_VERSION) || self.gc_version > 0, "an explicit gc_version is 0")?;
        require(
            !has(part::HORIZON) || self.horizon != self.to,
            "an explicit horizon is redundant",
        )?;
        // The horizon can be below `to` if there are no updates: a sender that is behind the
        // receiver can still send a keep list.
        let within_horizon = self.horizon >= self.to || self.from == self.to;
        require(
            within_horizon && self.gc_version <= self.horizon,
            "a version is above the horizon",
        )?;
        if let Some(keep) = self.keep {
            let is_compacted = keep.catch_up.compacted_to <= self.gc_version;
            require(is_compacted, "a keep list's compacted_to is above the gc_version")?;
        }
        if let Some(fragment) = self.fragment {
            let is_next = self.to < fragment.version && fragment.version <= self.horizon;
            require(is_next, "a fragment's version is out of range")?;
        }
        Ok(())
    }

    /// The short id of the participant, or of the shared key.
    pub(crate) fn short(&self, cluster: u64) -> ShortId {
        if self.is_shared { shared_short_id(cluster, self.id) } else { short_id(cluster, self.id) }
    }

    /// The id of the host that has written the updates. Of a shared key's fragments, only the first
    /// one tells.
    pub(crate) fn writer(&self) -> Option<&'a [u8]> {
        if !self.is_shared {
            return Some(self.id);
        }
        if let Some(fragment) = self.fragment {
            return Some(SharedValue::read(fragment.set()?.1)?.writer);
        }
        let entry = self.entries.into_iter().next()?;
        Some(SharedValue::of(&entry)?.writer)
    }

    /// Checks that the delta of a shared key contains exactly one write, or one fragment of a
    /// write.
    fn check_shared(&self) -> Result<(), Error> {
        let is_bare = self.generation == 0 && self.from == 0 && self.gc_version == 0;
        let mut entries = self.entries;
        let is_valid = match (entries.next(), self.fragment) {
            (Some(entry), None) => {
                let is_value = entry.version == self.to && SharedValue::of(&entry).is_some();
                is_value && self.horizon == self.to
            }
            (None, Some(_)) => self.to == 0 && self.entries.byte_len() == 0,
            _ => false,
        };
        let is_valid = is_valid && is_bare && self.keep.is_none() && entries.byte_len() == 0;
        require(is_valid, "a shared key does not have exactly one write")
    }

    fn check_entries(&self) -> Result<(), Error> {
        if self.is_shared {
            return self.check_shared();
        }
        let to = if self.to == EVICTED { 0 } else { self.to };
        let has_left = self.entries.check(self.from, to)?;
        let is_plain = self.gc_version == 0
            && self.horizon == self.to
            && self.keep.is_none()
            && self.fragment.is_none();
        require(!has_left || is_plain, "a delta with a Leave has optional parts")
    }

    /// Returns the generation, and a lower bound for the version, of the sender's copy.
    ///
    /// If there are no updates, `to` only echoes the receiver's version, which may belong to
    /// another generation. The bound is `gc_version` in that case.
    pub(crate) const fn reaches(&self) -> (u64, u64) {
        let version = if self.from < self.to { self.to } else { self.gc_version };
        (self.generation, version)
    }
}

fn require(holds: bool, rule: &'static str) -> Result<(), Error> {
    if holds { Ok(()) } else { Err(Error::Malformed(rule)) }
}

/// Appends the fields of a participant delta that precede its entries.
pub(crate) fn put_header(out: &mut Vec<u8>, id: &[u8], generation: u64, from: u64) {
    varint::put_bytes(out, id);
    varint::put(out, generation);
    varint::put(out, from);
}

/// The fields of a participant delta that follow its entries.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trailer<'a> {
    pub(crate) to: u64,
    pub(crate) gc_version: u64,
    pub(crate) horizon: u64,
    /// The encoded keep list, or an empty slice if there is none.
    pub(crate) keep: &'a [u8],
    pub(crate) fragment: Option<Fragment<'a>>,
    pub(crate) is_shared: bool,
}

impl Trailer<'_> {
    /// Creates a trailer without optional fields.
    pub(crate) const fn bare(to: u64) -> Self {
        Trailer { to, gc_version: 0, horizon: to, keep: &[], fragment: None, is_shared: false }
    }

    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put(out, self.to);
        let parts_at = out.len();
        out.push(0);
        let mut parts = if self.is_shared { part::SHARED } else { 0 };
        if self.gc_version > 0 {
            parts |= part::GC_VERSION;
            varint::put(out, self.gc_version);
        }
        if self.horizon != self.to {
            parts |= part::HORIZON;
            varint::put(out, self.horizon);
        }
        if !self.keep.is_empty() {
            parts |= part::KEEP;
            varint::put_bytes(out, self.keep);
        }
        if let Some(fragment) = &self.fragment {
            parts |= part::FRAGMENT;
            fragment.put(out);
        }
        out[parts_at] = parts;
    }
}

/// A decoded delta, borrowed from its message.
#[derive(Clone, Copy, Debug)]
pub struct Delta<'a> {
    participants: Reader<'a>,
    /// The bytes of the last participant delta.
    last: Reader<'a>,
}

impl<'a> Delta<'a> {
    pub(crate) fn decode(body: &'a [u8]) -> Result<Self, Error> {
        let mut reader = Reader::new(body);
        loop {
            let last = reader;
            let (updates, parts) = ParticipantDelta::read_fields(&mut reader)?;
            updates.check_numbers(parts)?;
            updates.check_entries()?;
            if reader.is_empty() {
                return Ok(Delta { participants: Reader::new(body), last });
            }
        }
    }

    pub(crate) fn last(&self) -> Option<ParticipantDelta<'a>> {
        ParticipantDeltas { reader: self.last }.next()
    }

    /// Appends the encoded delta to `out`.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        for updates in self.participants() {
            let ParticipantDelta {
                id, generation, from, to, gc_version, horizon, fragment, ..
            } = updates;
            let keep = updates.keep.map_or_else(Vec::new, |keep| keep.encode());
            put_header(out, id, generation, from);
            varint::put_bytes(out, updates.entries.bytes());
            let is_shared = updates.is_shared;
            Trailer { to, gc_version, horizon, keep: &keep, fragment, is_shared }.put(out);
        }
    }

    /// Returns the participant deltas in message order. A participant can appear twice, in which
    /// case the second delta continues the first.
    pub fn participants(&self) -> ParticipantDeltas<'a> {
        ParticipantDeltas { reader: self.participants }
    }
}

/// Iterator over the participants of a [`Delta`].
#[derive(Clone, Debug)]
pub struct ParticipantDeltas<'a> {
    reader: Reader<'a>,
}

impl<'a> Iterator for ParticipantDeltas<'a> {
    type Item = ParticipantDelta<'a>;

    #[inline]
    fn next(&mut self) -> Option<ParticipantDelta<'a>> {
        if self.reader.is_empty() {
            return None;
        }
        // `Delta::decode` has validated the bytes.
        ParticipantDelta::read_fields(&mut self.reader).ok().map(|(updates, _)| updates)
    }
}

//! The serialization of *copies*, for snapshots and files. A copy is a participant's map, or one
//! *shared key*, which every host may write. The *ledger* lists replaced values of shared keys.
//!
//! `Copy := <Id> <generation> <status (Byte)> <max_version> <gc_version> <horizon> <catch-up (Byte,
//! CatchUp?)> <suspects> <entries (Bytes)>`. Ids, generations, versions and entries have the same
//! form as in messages.
//!
//! The status is 0 for a present participant, 1 for one that has left, 2 for an evicted one, and 3
//! for a shared key. `catch-up` starts with 1 if a CatchUp follows, and with 0 otherwise.
//! `suspects` is a count, followed by that many ascending versions.
//!
//! A shared key has 0 in `gc_version`, `horizon`, `catch-up` and `suspects`. Its generation is 0,
//! or 1 if its value is set aside, or 2 for a record of the ledger.

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::error::Error;
use crate::ground::membership::Status;
use crate::maps::copy::{CopySettings, Replica};
use crate::maps::extras::MissedCompaction;
use crate::maps::suspects::Suspects;
use crate::shared::key::{SharedKey, Withheld};
use crate::state::held::Held;
use crate::wire::entry::{Body, Entry};
use crate::wire::keep::CatchUp;
use crate::wire::reader::Reader;
use crate::wire::shared::SharedValue;
use crate::wire::short::{ShortId, shared_short_id, short_id};
use crate::wire::varint;

/// The value of the status byte that marks a copy as a shared key.
const SHARED: u8 = 3;

/// The stored generation of a shared key whose value is hidden, because the cluster has deleted or
/// replaced it.
const SET_ASIDE: u64 = 1;

/// The stored generation of a record of [the ledger](super::ledger).
pub(crate) const LEDGER: u64 = 2;

pub(crate) const MALFORMED: Error = Error::Malformed("the stored copy of a participant is invalid");

/// The contents of a stored copy: a participant's map, a shared key, or a ledger.
pub(crate) enum Stored<'a> {
    Map(Replica),
    Key(SharedKey<'a>),
    Ledger(SharedKey<'a>),
}

impl<'a> Stored<'a> {
    pub(crate) fn read(reader: &mut Reader<'a>, settings: CopySettings<'_>) -> Result<Self, Error> {
        let id = reader.id()?;
        let generation = reader.generation()?;
        match reader.rest().first() {
            Some(&SHARED) => Stored::read_key(id, generation, reader),
            _ => Replica::new(id, generation).read_rest(reader, settings).map(Stored::Map),
        }
    }

    /// Like [`read`](Stored::read), but refuses a participant's map.
    pub(crate) fn read_shared(reader: &mut Reader<'a>) -> Result<Self, Error> {
        let id = reader.id()?;
        let generation = reader.generation()?;
        Stored::read_key(id, generation, reader)
    }

    /// Reads all fields of a shared key after the generation.
    fn read_key(id: &'a [u8], generation: u64, reader: &mut Reader<'a>) -> Result<Self, Error> {
        let status = reader.byte()?;
        let max_version = reader.version()?;
        let gc_version = reader.version()?;
        let horizon = reader.version()?;
        let catch_up = reader.byte()?;
        let suspects = reader.varint()?;
        let key = SharedKey::new(id, reader.slice()?);
        // A shared key has a single entry, or none if only fragments of it have arrived.
        let mut entries = Reader::new(key.bytes);
        let write = match max_version {
            0 => None,
            _ => Some(SharedValue::of(&Entry::read(&mut entries)?).ok_or(MALFORMED)?),
        };
        let is_plain = status == SHARED && gc_version == 0 && catch_up == 0 && suspects == 0;
        if !is_plain || horizon.max(key.version) > max_version || !entries.is_empty() {
            return Err(MALFORMED);
        }
        let is_dead = generation == SET_ASIDE && write.is_some_and(|write| write.value.is_some());
        Ok(match generation {
            LEDGER => Stored::Ledger(key),
            _ => Stored::Key(SharedKey { withheld: is_dead.then_some(Withheld::Dead), ..key }),
        })
    }

    /// The short id and the id of a participant or a key.
    pub(crate) fn name(&self, cluster: u64) -> Option<(ShortId, &[u8])> {
        match self {
            Stored::Map(copy) => Some((short_id(cluster, &copy.id), &copy.id)),
            Stored::Key(SharedKey { key, .. }) => Some((shared_short_id(cluster, key), key)),
            Stored::Ledger(_) => None,
        }
    }
}

impl Held<'_> {
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        match self {
            Held::Map(copy) => copy.put(out),
            Held::Key(key) => put_key(out, key, if key.is_set_aside() { SET_ASIDE } else { 0 }),
        }
    }
}

pub(crate) fn put_key(out: &mut Vec<u8>, key: &SharedKey<'_>, generation: u64) {
    varint::put_bytes(out, key.key);
    varint::put(out, generation);
    out.push(SHARED);
    varint::put(out, key.version);
    // The fields `gc_version`, `horizon`, `catch-up` and `suspects` are 0 for a shared key.
    out.extend([0; 4]);
    varint::put_bytes(out, key.bytes);
}

impl Status {
    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Error> {
        match reader.byte()? {
            0 => Ok(Status::Present),
            1 => Ok(Status::Left),
            2 => Ok(Status::Evicted),
            _ => Err(MALFORMED),
        }
    }
}

impl Replica {
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        varint::put_bytes(out, &self.id);
        varint::put(out, self.generation);
        out.push(self.status as u8);
        for version in [self.max_version, self.gc_version, self.horizon] {
            varint::put(out, version);
        }
        out.push(u8::from(self.catch_up().is_some()));
        if let Some(catch_up) = self.catch_up() {
            catch_up.put(out);
        }
        let missed = self.extras.missed.as_ref().filter(|missed| !missed.suspects.is_empty());
        let suspects = missed.iter().flat_map(|missed| {
            let versions = self.log.after(0).map(|entry| entry.version);
            versions.filter(|version| missed.suspects.contains(*version))
        });
        varint::put(out, suspects.clone().count() as u64);
        suspects.for_each(|version| varint::put(out, version));
        // For a participant that has left, store only the last entry, which is its `Leave`.
        let has_left = self.status == Status::Left;
        let entries = self.log.after(if has_left { self.max_version.saturating_sub(1) } else { 0 });
        let len = if has_left { entries.len() } else { self.log.len() };
        varint::put(out, len as u64);
        entries.copy(len, out);
    }

    /// Reads all fields after the generation.
    fn read_rest(self, reader: &mut Reader<'_>, settings: CopySettings<'_>) -> Result<Self, Error> {
        let mut copy = Replica { status: Status::read(reader)?, ..self };
        let max_version = reader.version()?;
        let gc_version = reader.version()?;
        let horizon = reader.version()?;
        let catch_up = match reader.byte()? {
            0 => None,
            1 => Some(CatchUp::read(reader)?),
            _ => return Err(MALFORMED),
        };
        let mut suspects = Suspects::default();
        let mut last = 0;
        for _ in 0..reader.varint()? {
            let version = reader.version()?;
            if last >= version {
                return Err(MALFORMED);
            }
            suspects.add((version, version));
            last = version;
        }
        let mut entries = Reader::new(reader.slice()?);
        while !entries.is_empty() {
            let entry = Entry::read(&mut entries)?;
            let is_valid_leave = (entry.body == Body::Leave) == (copy.status == Status::Left);
            if entry.version <= copy.max_version || entry.version > max_version || !is_valid_leave {
                return Err(MALFORMED);
            }
            copy.log.append(&entry, settings.config.state.history, settings.hasher);
            copy.max_version = entry.version;
            if let Body::Compact { up_to } = entry.body {
                copy.schedule_compaction(up_to);
            }
        }
        let is_gone = copy.status != Status::Present;
        let must_catch_up = catch_up.is_some() || !suspects.is_empty();
        let keeps = gc_version > 0 || horizon > max_version || must_catch_up;
        // A participant that left has a single entry, its `Leave`. An evicted one has none.
        let ends = match copy.status {
            Status::Present => true,
            Status::Left => copy.max_version == max_version && max_version > 0,
            Status::Evicted => copy.max_version == 0,
        };
        if gc_version > max_version || !ends || (is_gone && keeps) {
            return Err(MALFORMED);
        }
        copy.max_version = max_version;
        copy.mark_compacted(gc_version);
        copy.horizon = horizon;
        if must_catch_up {
            let missed = MissedCompaction { catch_up, suspects };
            copy.extras.change(|extras| extras.missed = Some(Box::new(missed)));
        }
        Ok(copy)
    }
}

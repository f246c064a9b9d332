//! The encoding of the records in a store.
//!
//! `Record := <kind (Byte)> <body>`. Numbers, ids and entries have the same form as in messages.
//!
//! ```text
//!  1 entry      <Entry>                      an entry was added to the host's own map
//!  2 membership <generation> <status (Byte)> <has entry (Byte)> <Entry?>
//!                                            the host's generation or status changed
//!  3 start      <now> <wall>                 the clock was set for the first time
//!  4 clock      <now> <wall> <latest>        the time of the host's clock
//!  5 copy       <Copy>                       the whole copy of a participant or shared key
//!  6 deadlines  <count> (<version> <deadline>)*
//!                                            all deadlines of the host's own values
//!  7 growth     <Id> <generation> <from> <to> <horizon> <entries (Bytes)>
//!                                            a copy received these entries
//!  8 process    <cluster (U64)> <Id> <nonce (U64)> <is relaxed (Byte)>
//!                                            a process opened the store
//!  9 end                                     the process closed the host, and nothing was lost
//! 10 deadline   <version> <deadline>         a value of the host got a deadline
//! 11 forgotten  <short id (U64)>             the host forgot a participant
//! 12 untimed    <version>                    TTLs above this version start at the next tick
//! 13 rename     <Id> <generation>            the host switched to another id and a new generation
//! ```

use alloc::vec::Vec;

use crate::error::Error;
use crate::ground::clock::Clock;
use crate::ground::membership::Status;
use crate::maps::change::OwnChange;
use crate::maps::expiry::Expiry;
use crate::records::ledger::LedgerMark;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::entry::Entry;
use crate::wire::reader::Reader;
use crate::wire::short::ShortId;
use crate::wire::varint::{self, put_bytes};

const ENTRY: u8 = 1;
const MEMBERSHIP: u8 = 2;
const START: u8 = 3;
const CLOCK: u8 = 4;
const COPY: u8 = 5;
const DEADLINES: u8 = 6;
const GROWTH: u8 = 7;
const PROCESS: u8 = 8;
const END: u8 = 9;
const DEADLINE: u8 = 10;
const FORGOTTEN: u8 = 11;
const UNTIMED: u8 = 12;
const RENAME: u8 = 13;

const MALFORMED: Error = Error::Malformed("a stored record is invalid");

/// The entries that a copy has received since it was stored.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Growth<'a> {
    pub(crate) id: &'a [u8],
    pub(crate) generation: u64,
    pub(crate) from: u64,
    pub(crate) to: u64,
    pub(crate) horizon: u64,
    pub(crate) entries: &'a [u8],
}

/// The identity of a process that opened the store.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ProcessInfo<'a> {
    pub(crate) cluster: u64,
    pub(crate) id: &'a [u8],
    pub(crate) nonce: u64,
    pub(crate) is_relaxed: bool,
}

/// One record of a store. The module documentation lists the encodings.
#[derive(Debug)]
pub(crate) enum Record<'a> {
    Own(OwnChange<'a>),
    Clock(Clock),
    /// The header of a stored copy. The caller decodes the body with `Stored::read`.
    Copy,
    /// The header of the list of deadlines. The caller decodes the body with [`Expiry::read`].
    Deadlines,
    Growth(Growth<'a>),
    Forgotten(ShortId),
    Untimed(u64),
    Process(ProcessInfo<'a>),
    End,
}

impl<'a> Record<'a> {
    pub(crate) fn read(reader: &mut Reader<'a>) -> Result<Self, Error> {
        Ok(match reader.byte()? {
            ENTRY => Record::Own(OwnChange::Entry(Entry::read(reader)?)),
            DEADLINE => {
                let version = reader.version()?;
                let deadline = reader.varint()?;
                Record::Own(OwnChange::Deadline { version, deadline })
            }
            MEMBERSHIP => {
                let generation = reader.generation()?;
                let status = Status::read(reader)?;
                let leave_entry = if flag(reader)? { Some(Entry::read(reader)?) } else { None };
                Record::Own(OwnChange::Membership { generation, status, leave_entry })
            }
            START => {
                let now_ms = reader.varint()?;
                let wall_ms = reader.varint()?;
                Record::Own(OwnChange::Start { now_ms, wall_ms })
            }
            RENAME => {
                let id = reader.id()?;
                let generation = reader.generation()?;
                Record::Own(OwnChange::Rename { id, generation })
            }
            CLOCK => Record::Clock(Clock {
                now_ms: reader.varint()?,
                wall_ms: reader.varint()?,
                latest_ms: reader.varint()?,
                step_ms: 0,
            }),
            COPY => Record::Copy,
            DEADLINES => Record::Deadlines,
            GROWTH => Record::Growth(Growth {
                id: reader.id()?,
                generation: reader.generation()?,
                from: reader.version()?,
                to: reader.version()?,
                horizon: reader.version()?,
                entries: reader.slice()?,
            }),
            PROCESS => Record::Process(ProcessInfo {
                cluster: reader.u64()?,
                id: reader.id()?,
                nonce: reader.u64()?,
                is_relaxed: flag(reader)?,
            }),
            END => Record::End,
            FORGOTTEN => Record::Forgotten(reader.u64()?),
            UNTIMED => Record::Untimed(reader.version()?),
            _ => return Err(MALFORMED),
        })
    }

    /// Appends the record to `out`. For `Copy` and `Deadlines`, the caller must append the body.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        match self {
            Record::Own(change) => change.put(out),
            Record::Clock(Clock { now_ms, wall_ms, latest_ms, .. }) => {
                out.push(CLOCK);
                put_numbers(out, [*now_ms, *wall_ms, *latest_ms]);
            }
            Record::Copy => out.push(COPY),
            Record::Deadlines => out.push(DEADLINES),
            Record::Growth(Growth { id, generation, from, to, horizon, entries }) => {
                out.push(GROWTH);
                put_bytes(out, id);
                put_numbers(out, [*generation, *from, *to, *horizon]);
                put_bytes(out, entries);
            }
            Record::Forgotten(short) => {
                out.push(FORGOTTEN);
                out.extend_from_slice(&short.to_be_bytes());
            }
            Record::Untimed(version) => {
                out.push(UNTIMED);
                put_numbers(out, [*version]);
            }
            Record::Process(ProcessInfo { cluster, id, nonce, is_relaxed }) => {
                out.push(PROCESS);
                out.extend_from_slice(&cluster.to_be_bytes());
                put_bytes(out, id);
                out.extend_from_slice(&nonce.to_be_bytes());
                out.push(u8::from(*is_relaxed));
            }
            Record::End => out.push(END),
        }
    }
}

/// Appends the record of a participant's whole map, or of one shared key.
pub(crate) fn put_copy(out: &mut Vec<u8>, copy: Held<'_>) {
    Record::Copy.put(out);
    copy.put(out);
}

/// Appends the records of the *ledger*, which lists the replaced values of shared keys. With
/// `mark`, appends only the changes since then.
pub(crate) fn put_ledger(out: &mut Vec<u8>, view: &View, mark: Option<LedgerMark>) {
    put_stored(out, view.shared().stored_ledger(mark));
}

/// Appends a record with a body in the form of a copy, if there is one.
pub(crate) fn put_stored(out: &mut Vec<u8>, body: Option<Vec<u8>>) {
    if let Some(body) = body {
        Record::Copy.put(out);
        out.extend(body);
    }
}

/// Appends the record of all deadlines.
pub(crate) fn put_deadlines(out: &mut Vec<u8>, expiry: &Expiry) {
    Record::Deadlines.put(out);
    expiry.put(out);
}

impl OwnChange<'_> {
    /// Appends the record of this change.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        match self {
            OwnChange::Entry(entry) => {
                out.push(ENTRY);
                out.extend_from_slice(entry.bytes);
            }
            OwnChange::Deadline { version, deadline } => {
                out.push(DEADLINE);
                put_numbers(out, [*version, *deadline]);
            }
            OwnChange::Membership { generation, status, leave_entry } => {
                out.push(MEMBERSHIP);
                put_numbers(out, [*generation]);
                out.push(*status as u8);
                out.push(u8::from(leave_entry.is_some()));
                out.extend_from_slice(leave_entry.map_or(&[], |leave_entry| leave_entry.bytes));
            }
            OwnChange::Start { now_ms, wall_ms } => {
                out.push(START);
                put_numbers(out, [*now_ms, *wall_ms]);
            }
            OwnChange::Rename { id, generation } => {
                out.push(RENAME);
                put_bytes(out, id);
                put_numbers(out, [*generation]);
            }
        }
    }
}

fn flag(reader: &mut Reader<'_>) -> Result<bool, Error> {
    match reader.byte()? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(MALFORMED),
    }
}

/// Appends each number as a varint. Numbers too large for a varint, which only times can be, are
/// clamped.
fn put_numbers<const N: usize>(out: &mut Vec<u8>, numbers: [u64; N]) {
    numbers.iter().for_each(|number| varint::put(out, (*number).min(MAX_GENERATION)));
}

//! Rebuilds a host from the records of a store.
//!
//! The records are not trusted. A record that is malformed, or that cannot follow the ones before
//! it, is refused.

use alloc::sync::Arc;

use crate::config::{Config, Process};
use crate::data::Data;
use crate::error::Error;
use crate::feed::Feed;
use crate::ground::clock::Clock;
use crate::host::Host;
use crate::maps::change::OwnChange;
use crate::maps::expiry::Expiry;
use crate::maps::id::Id;
use crate::persist::adopt::{adopt, adopt_own};
use crate::records::queue::UnsavedQueue;
use crate::records::record::{Growth, ProcessInfo, Record};
use crate::records::stored::Stored;
use crate::state::State;
use crate::state::view::View;
use crate::wire::entries::Entries;
use crate::wire::entry::Body;
use crate::wire::reader::Reader;

const MALFORMED: Error = Error::Malformed("the stored records contradict each other");

/// Determines when the changes of a host with a store become visible to readers and peers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Durability {
    /// A change becomes visible after it is stored. So a visible change is never lost.
    #[default]
    Full,
    /// A change is visible immediately. A crash can lose the latest changes, so the host starts a
    /// new generation after a crash.
    Relaxed,
}

/// Rebuilds a host from stored records. The [module](super) has an example.
#[derive(Debug)]
pub struct Recovery {
    host: Host,
    /// The id that the recovered host must have. `None` accepts any id.
    id: Option<Id>,
    durability: Durability,
    /// The [`Process::generation`] of this process: the minimum if a new generation is needed.
    generation: u64,
    /// Whether the host's own copy has been read.
    has_own: bool,
    /// The durability with which the store was last opened. `None` for a new store.
    last: Option<Durability>,
    has_ended: bool,
    /// Whether the record of the host's first tick has been read.
    has_started: bool,
    /// The configured limit on remembered participants that have departed. `finish` restores it.
    departed: u64,
    untimed_above: Option<u64>,
}

impl Recovery {
    /// Starts a recovery. If no records are read, the result is a new, empty host.
    ///
    /// # Errors
    ///
    /// The same as for [`Host::new`].
    pub fn new(
        id: &[u8],
        process: Process,
        config: Config,
        durability: Durability,
    ) -> Result<Self, Error> {
        Ok(Recovery::of(Host::new(id, process, config)?, process, durability))
    }

    /// Starts from a [`snapshot`](Host::snapshot) instead of records. The host starts a new
    /// generation.
    ///
    /// # Errors
    ///
    /// The same as for [`Host::restore`].
    pub fn from_snapshot(
        id: &[u8],
        snapshot: &[u8],
        process: Process,
        config: Config,
        durability: Durability,
    ) -> Result<Self, Error> {
        let host = Host::restore(snapshot, process, config)?;
        let last = Some(Durability::Full);
        let recovery = Recovery::of(host, process, durability);
        Ok(Recovery { id: Some(id.into()), has_own: true, last, has_ended: true, ..recovery })
    }

    /// Accepts a store with any participant id. The host keeps the stored id. The id passed to the
    /// constructor is used only if the store is empty.
    #[must_use]
    pub fn of_any_id(self) -> Self {
        Recovery { id: None, ..self }
    }

    fn of(mut host: Host, process: Process, durability: Durability) -> Self {
        // Lift the `departed` limit until `finish`: during replay, there can be more departed
        // participants than the host ever had at one time.
        let limits = &mut Arc::make_mut(&mut host.data.state.view.env.config).limits;
        let departed = core::mem::replace(&mut limits.departed, u64::MAX);
        Recovery {
            id: Some(host.id().into()),
            host,
            durability,
            generation: process.generation,
            has_own: false,
            last: None,
            has_ended: false,
            has_started: false,
            departed,
            untimed_above: None,
        }
    }

    /// Applies the next chunk of the store, which must consist of whole records.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if these are not records, or cannot follow those before them.
    /// [`Error::Foreign`] if they belong to another cluster.
    pub fn read(&mut self, records: &[u8]) -> Result<(), Error> {
        let mut reader = Reader::new(records);
        while !reader.is_empty() {
            self.read_next(&mut reader)?;
        }
        Ok(())
    }

    /// Like [`read`](Recovery::read), but for a store of any cluster, from which chunks can be
    /// missing. Use only the [`view`](Recovery::view) afterwards.
    ///
    /// # Errors
    ///
    /// The first error. The records after it are applied if they can be parsed.
    pub fn salvage(&mut self, records: &[u8]) -> Result<(), Error> {
        let mut reader = Reader::new(records);
        let mut result = Ok(());
        while !reader.is_empty() {
            let record = Record::read(&mut Reader::new(reader.rest()))?;
            match (&record, self.last) {
                (Record::Process(first), None) => {
                    self.host.data.state.view.adopt_cluster(first.cluster);
                }
                (Record::Process(_), Some(_)) => {}
                // The first chunk is missing, and with it the host's id and its own copy.
                (_, None) => {
                    self.last = Some(Durability::Full);
                    self.has_own = true;
                }
                (_, Some(_)) => self.has_ended = false,
            }
            match self.read_next(&mut reader) {
                // The length of an invalid copy is unknown, so the next record cannot be found.
                Err(error) if matches!(record, Record::Copy) => return Err(error),
                Err(error) if result.is_ok() => result = Err(error),
                _ => {}
            }
        }
        result
    }

    /// The state that the records so far describe.
    pub const fn view(&self) -> &View {
        self.host.view()
    }

    fn read_next(&mut self, reader: &mut Reader<'_>) -> Result<(), Error> {
        let record = Record::read(reader)?;
        let Host { data: Data { state, .. }, identity, .. } = &mut self.host;
        // A store starts with a `Process` record and the host's own copy. Only another `Process`
        // record may follow an `End`.
        let can_follow = match record {
            Record::Process(_) => true,
            Record::Copy => self.last.is_some() && !self.has_ended,
            _ => self.has_own && !self.has_ended,
        };
        if !can_follow {
            return Err(MALFORMED);
        }
        match record {
            Record::Process(process) => {
                if process.cluster != state.env.cluster {
                    return Err(Error::Foreign);
                }
                if *process.id != *state.own().id {
                    if self.last.is_some() {
                        return Err(MALFORMED);
                    }
                    let generation = state.own().generation;
                    state.copies_mut().apply_own(&OwnChange::Rename { id: process.id, generation });
                }
                identity.add_earlier_nonce(process.nonce);
                let is_relaxed = process.is_relaxed;
                let last = if is_relaxed { Durability::Relaxed } else { Durability::Full };
                self.last = Some(last);
                self.has_ended = false;
            }
            Record::Own(change) => {
                if !change.can_follow(state.own()) {
                    return Err(MALFORMED);
                }
                if let OwnChange::Start { now_ms, wall_ms } = change {
                    // `Start` shifts every deadline, so it is accepted only once. It can follow a
                    // `Clock`, if a relaxed host stored its copies right after its first tick.
                    if core::mem::replace(&mut self.has_started, true) {
                        return Err(MALFORMED);
                    }
                    let clock = Clock { now_ms, ..Clock::first(wall_ms) };
                    state.view.env.clock = Some(clock);
                }
                let before = state.own().generation;
                state.copies_mut().apply_own(&change);
                if state.own().generation != before {
                    identity.note_earlier_renewal();
                }
            }
            Record::Copy => match Stored::read(reader, state.settings())? {
                Stored::Map(copy) if *copy.id == *state.own().id => {
                    if self.has_own {
                        // A relaxed host was renamed, and stored the map of the other process with
                        // its old id before the `Rename` record. Skip that copy. Peers will send it
                        // again.
                        return Ok(());
                    }
                    self.has_own = true;
                    return adopt_own(state, copy);
                }
                stored => {
                    if let Some((short, id)) = stored.name(state.env.cluster)
                        && state.held(short).is_some_and(|other| other.head().id != id)
                    {
                        // Two ids have the same hash (`short`). The host must have forgotten the
                        // earlier one before it stored this one.
                        state.remove(short);
                    }
                    adopt(&mut self.host.data, stored)?;
                }
            },
            Record::Deadlines => {
                let max_version = state.own().max_version;
                state.view.copies.expiry = Expiry::read(reader, max_version)?.into();
            }
            Record::Growth(growth) => grow(state, growth)?,
            Record::Forgotten(short) => {
                if short != state.own_short() {
                    state.remove(short);
                }
            }
            Record::Clock(clock) => {
                state.view.env.clock = Some(clock);
                self.untimed_above = None;
            }
            Record::Untimed(version) => self.untimed_above = Some(version),
            Record::End => self.has_ended = true,
        }
        self.host.pass_on();
        Ok(())
    }

    /// Returns the recovered host. Before using it, the program must store either its
    /// [`unsaved`](super::unsaved) records or a [`Checkpoint`](super::Checkpoint).
    ///
    /// The host stays in its generation, with one exception. If the last process was relaxed and
    /// did not [`end`](super::end), the host starts a new generation, which is at least
    /// [`Process::generation`].
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if the records end too early, [`Error::Foreign`] if they belong to
    /// another participant, and [`Error::Limit`] if the generations are exhausted.
    pub fn finish(self) -> Result<Host, Error> {
        let Recovery { mut host, id, durability, has_own, last, has_ended, departed, .. } = self;
        if last.is_some() != has_own {
            return Err(MALFORMED);
        }
        if id.is_some_and(|id| *id != *host.id()) {
            return Err(Error::Foreign);
        }
        let has_lost = last == Some(Durability::Relaxed) && !has_ended;
        if has_lost {
            host.identity.renew_after_loss(&mut host.data.writer(), self.generation)?;
        }
        Arc::make_mut(&mut host.data.state.view.env.config).limits.departed = departed;
        host.data.state.copies_mut().forget_departed();
        host.pass_on();
        host.take_over(self.untimed_above);
        if has_own && !has_lost {
            host.identity.take_over(host.data.state.own());
        }
        host.feed = Feed::new(host.view());

        let is_relaxed = durability == Durability::Relaxed;
        if !is_relaxed {
            host.data.state.own_map.hide_unsaved(&host.data.state.view.copies);
        }
        let mut queue = UnsavedQueue::new(is_relaxed);
        let view = host.view();
        let process = ProcessInfo {
            cluster: view.env.cluster,
            id: view.id(),
            nonce: view.env.nonce,
            is_relaxed,
        };
        let generation = view.generation();
        let status = view.own().status;
        queue.push(|out| {
            Record::Process(process).put(out);
            if has_lost {
                OwnChange::Membership { generation, status, leave_entry: None }.put(out);
            }
        });
        host.data.sinks.queue = Some(queue.into());
        Ok(host)
    }
}

/// Applies a `Growth` record, which appends entries to a stored copy. The record is ignored if it
/// does not continue the copy. That happens if the host forgot the participant in between, and
/// peers will then send the entries again.
fn grow(state: &mut State, growth: Growth<'_>) -> Result<(), Error> {
    let Growth { id, generation, from, to, horizon, entries } = growth;
    let entries = Entries::new(entries);
    let has_left = entries.check(from, to)?;
    if to <= from || horizon < to || has_left {
        return Err(MALFORMED);
    }
    let short = state.env.short(id);
    if short != state.own_short()
        && let Some(copy) = state.copies.at(short)
        && *copy.id == *id
        && copy.generation == generation
        && copy.max_version == from
        && copy.is_plain()
    {
        state.copies_mut().change(short, |copy, settings, _| {
            for entry in entries {
                copy.append(&entry, settings);
                if let Body::Compact { up_to } = entry.body {
                    copy.schedule_compaction(up_to);
                }
            }
            copy.max_version = to;
            copy.horizon = horizon;
        });
    }
    Ok(())
}

//! Rebuilds a host from the records of a store.
//!
//! The records are not trusted. A record that is malformed, or that cannot follow the ones before
//! it, is refused.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::{Config, Process};
use crate::error::Error;
use crate::host::Host;
use crate::maps::change::OwnChange;
use crate::maps::copies::Copies;
use crate::maps::expiry::Expiry;
use crate::maps::id::Id;
use crate::persist::queue::{Durable, Written};
use crate::persist::record::{Growth, ProcessInfo, Record};
use crate::persist::stored::Stored;
use crate::state::State;
use crate::state::clock::Clock;
use crate::state::view::View;
use crate::wire::entries::Entries;
use crate::wire::entry::Body;
use crate::wire::reader::Reader;

/// The maximum number of earlier processes of one generation whose nonces the host remembers. A
/// delayed message from an even earlier process looks like an id conflict, and causes a new
/// generation.
const MAX_EARLIER_NONCES: usize = 16;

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
    pub(crate) has_ended: bool,
    /// Whether the record of the host's first tick has been read.
    has_started: bool,
    /// The configured `departed` limit, which is lifted during recovery and restored by `finish`.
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
        let limits = &mut Arc::make_mut(&mut host.state.view_mut().config).limits;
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
        let (mut reader, mut result) = (Reader::new(records), Ok(()));
        while !reader.is_empty() {
            let record = Record::read(&mut Reader::new(reader.rest()))?;
            match (&record, self.last) {
                (Record::Process(first), None) => {
                    self.host.state.view_mut().adopt_cluster(first.cluster);
                }
                (Record::Process(_), Some(_)) => {}
                // The first chunk is missing, and with it the host's id and its own copy.
                (_, None) => (self.last, self.has_own) = (Some(Durability::Full), true),
                (_, Some(_)) => self.has_ended = false,
            }
            match self.read_next(&mut reader) {
                // The end of an invalid copy is unknown.
                Err(error) if matches!(record, Record::Copy) => return Err(error),
                next => result = result.and(next),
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
        let Host { state, copies, identity, shared, .. } = &mut self.host;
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
                if process.cluster != state.cluster {
                    return Err(Error::Foreign);
                }
                if *process.id != *state.own().id {
                    if self.last.is_some() {
                        return Err(MALFORMED);
                    }
                    let generation = state.own().generation;
                    copies.apply_own(state, &OwnChange::Rename { id: process.id, generation });
                }
                remember(&mut identity.earlier_nonces, process.nonce);
                let is_relaxed = process.is_relaxed;
                let last = if is_relaxed { Durability::Relaxed } else { Durability::Full };
                (self.last, self.has_ended) = (Some(last), false);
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
                    state.view_mut().clock = Some(clock);
                }
                let before = state.own().generation;
                copies.apply_own(state, &change);
                if state.own().generation > before {
                    // The new generation was started by the latest process, so drop the nonces of
                    // the processes before it.
                    let last = identity.earlier_nonces.len().saturating_sub(1);
                    identity.earlier_nonces.drain(..last);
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
                    return state.adopt_own(copy);
                }
                stored => {
                    if let Some((short, id)) = stored.name(state.cluster)
                        && state.held(short).is_some_and(|other| other.head().id != id)
                    {
                        // Two ids have the same short id. The host must have forgotten the earlier
                        // one before it stored this one.
                        copies.remove(state, short);
                        shared.remove(state, short);
                    }
                    state.adopt(copies, shared, stored)?;
                }
            },
            Record::Deadlines => {
                let max_version = state.own().max_version;
                state.view_mut().expiry = Expiry::read(reader, max_version)?.into();
            }
            Record::Growth(growth) => grow(copies, state, growth)?,
            Record::Forgotten(short) => {
                if short != state.own_short() {
                    copies.remove(state, short);
                    shared.remove(state, short);
                }
            }
            Record::Clock(clock) => {
                state.view_mut().clock = Some(clock);
                self.untimed_above = None;
            }
            Record::Untimed(version) => self.untimed_above = Some(version),
            Record::End => self.has_ended = true,
        }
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
            let generation = host.next_generation()?.max(self.generation);
            host.take_generation(generation, host.own().status);
        }
        Arc::make_mut(&mut host.state.view_mut().config).limits.departed = departed;
        host.copies.forget_departed(&mut host.state);
        host.take_over(self.untimed_above);
        if has_own && !has_lost {
            host.identity.taken_over = Some((host.generation(), host.state.own().max_version));
        }
        host.reset_instance_id();

        let is_relaxed = durability == Durability::Relaxed;
        let (own, expiry) = (host.state.own().clone(), Arc::clone(&host.state.expiry));
        let mut durable = Durable::new((!is_relaxed).then_some(Written { own, expiry }));
        let view = host.view();
        let process =
            ProcessInfo { cluster: view.cluster, id: view.id(), nonce: view.nonce, is_relaxed };
        let (generation, status) = (view.generation(), view.own().status);
        durable.push(|out| {
            Record::Process(process).put(out);
            if has_lost {
                OwnChange::Membership { generation, status, leave_entry: None }.put(out);
            }
        });
        host.sinks.queue = Some(durable.into());
        Ok(host)
    }
}

/// Applies a `Growth` record, which appends entries to a stored copy. The record is ignored if it
/// does not continue the copy. That happens if the host forgot the participant in between, and
/// peers will then send the entries again.
fn grow(copies: &mut Copies, state: &mut State, growth: Growth<'_>) -> Result<(), Error> {
    let Growth { id, generation, from, to, horizon, entries } = growth;
    let entries = Entries::new(entries);
    let has_left = entries.check(from, to)?;
    if to <= from || horizon < to || has_left {
        return Err(MALFORMED);
    }
    let short = state.short(id);
    let copy = state.at(short).filter(|copy| *copy.id == *id && short != state.own_short());
    let follows = copy.is_some_and(|copy| {
        copy.generation == generation && copy.max_version == from && copy.is_plain()
    });
    if follows {
        copies.change(state, short, |copy, settings, _| {
            for entry in entries {
                copy.log.append(&entry, settings.config.state.history, settings.hasher);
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

/// Appends `nonce` as the most recent one, dropping the oldest if the list is full.
fn remember(earlier_nonces: &mut Vec<u64>, nonce: u64) {
    earlier_nonces.retain(|other| *other != nonce);
    if earlier_nonces.len() >= MAX_EARLIER_NONCES {
        earlier_nonces.remove(0);
    }
    earlier_nonces.push(nonce);
}

//! Makes a host from the records of a store.
//!
//! The records are not trusted. A record that is malformed, or that cannot follow the ones before
//! it, is refused.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::{Config, Process};
use crate::error::Error;
use crate::host::Host;
use crate::host::durable::{Durable, Written};
use crate::persist::record::{Growth, ProcessInfo, Record};
use crate::replica::change::OwnChange;
use crate::replica::clock::Clock;
use crate::replica::copy::Replica;
use crate::replica::expiry::Expiry;
use crate::replica::id::Id;
use crate::replica::state::State;
use crate::wire::entries::Entries;
use crate::wire::entry::Body;
use crate::wire::reader::Reader;

/// The number of earlier processes of one generation that the host remembers. If a late message
/// comes from an even earlier process, the host believes that this process is still running, and
/// takes a new generation.
const MAX_EARLIER_NONCES: usize = 16;

const MALFORMED: Error = Error::Malformed("the records of a host contradict each other");

/// The time at which others see a change of a host with a store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Durability {
    /// Others see a change when it is stored. No change that others have seen is ever lost.
    #[default]
    Full,
    /// Others see a change at once. A crash can lose the last changes, and the host then takes a
    /// new generation.
    Relaxed,
}

/// A host that is being made from records. The [module](super) has an example.
#[derive(Debug)]
pub struct Recovery {
    host: Host,
    /// The id that the host must have in the end. `None`: any.
    id: Option<Id>,
    durability: Durability,
    /// The generation of this process.
    generation: u64,
    /// The records contain the host's own copy.
    has_own: bool,
    /// The durability of the last process. `None`: there was none.
    last: Option<Durability>,
    has_ended: bool,
    /// The configured limit on departed participants.
    departed: u64,
    untimed_above: Option<u64>,
}

impl Recovery {
    /// Begin with an empty store.
    ///
    /// # Errors
    ///
    /// As [`Host::new`].
    pub fn new(
        id: &[u8],
        process: Process,
        config: Config,
        durability: Durability,
    ) -> Result<Self, Error> {
        Ok(Recovery::of(Host::new(id, process, config)?, process, durability))
    }

    /// Begin with a [`snapshot`](Host::snapshot) instead of records. The host takes a new
    /// generation.
    ///
    /// # Errors
    ///
    /// As [`Host::restore`].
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

    /// Accept any host of this cluster. It keeps the id that it has in the store. Only a new host
    /// gets the id that this recovery was begun with.
    #[must_use]
    pub fn of_any_id(self) -> Self {
        Recovery { id: None, ..self }
    }

    fn of(mut host: Host, process: Process, durability: Durability) -> Self {
        // The records can contain more departed participants than there ever were at once.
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
            departed,
            untimed_above: None,
        }
    }

    /// Read the next records. They were stored together.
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

    fn read_next(&mut self, reader: &mut Reader<'_>) -> Result<(), Error> {
        let record = Record::read(reader)?;
        let Host { state, identity, .. } = &mut self.host;
        // The first record names the host, and the second one is its own copy.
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
                    state.apply_own(&OwnChange::Rename { id: process.id, generation });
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
                    if state.clock.is_some() {
                        // This changes all deadlines, so it must not come again and again.
                        return Err(MALFORMED);
                    }
                    let clock = Clock { now_ms, ..Clock::first(wall_ms) };
                    state.view_mut().clock = Some(clock);
                }
                let before = state.own().generation;
                state.apply_own(&change);
                if state.own().generation > before {
                    // Only the last process has been in this generation.
                    let last = identity.earlier_nonces.len().saturating_sub(1);
                    identity.earlier_nonces.drain(..last);
                }
            }
            Record::Copy => {
                let copy = Replica::read(reader, state.settings())?;
                if !copy.is_shared && *copy.id == *state.own().id {
                    if self.has_own {
                        // Another process has this id, and a relaxed host has taken another one.
                        // The record of that follows. Other hosts send this copy again.
                        return Ok(());
                    }
                    self.has_own = true;
                    return state.adopt_own(copy);
                }
                let short = state.short_of(&copy);
                if state.at(short).is_some_and(|other| *other.id != *copy.id) {
                    // The host had forgotten that participant, and then met this one.
                    state.remove(short);
                }
                if copy.is_shared {
                    state.adopt_shared(&copy);
                } else {
                    state.adopt(copy)?;
                }
            }
            Record::Deadlines => {
                let max_version = state.own().max_version;
                state.view_mut().expiry = Expiry::read(reader, max_version)?.into();
            }
            Record::Growth(growth) => grow(state, growth)?,
            Record::Forgotten(short) => {
                if short != state.own_short() {
                    state.remove(short);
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

    /// Return the host. Before anybody sees it, the program must store its first records: those
    /// that are [`unsaved`](super::unsaved), or a [`Checkpoint`](super::Checkpoint).
    ///
    /// The host stays in its generation, with one exception. If the last process was relaxed and
    /// did not [`end`](super::end), the host takes a new generation, which is at least that of this
    /// process.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if the records end too early, [`Error::Foreign`] if they belong to
    /// another participant, and [`Error::Limit`] if no greater generation is left.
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
        host.state.forget_departed();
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
        host.durable = Some(durable.into());
        Ok(host)
    }
}

/// Add the entries that a copy has received since it was stored. Entries that do not follow the
/// copy are left out: the host had forgotten the participant in between, and other hosts will send
/// these entries again.
fn grow(state: &mut State, growth: Growth<'_>) -> Result<(), Error> {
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
        state.change(short, |copy, settings, _| {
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

/// Remember the nonce of one more process, the last one.
fn remember(earlier_nonces: &mut Vec<u64>, nonce: u64) {
    earlier_nonces.retain(|other| *other != nonce);
    if earlier_nonces.len() >= MAX_EARLIER_NONCES {
        earlier_nonces.remove(0);
    }
    earlier_nonces.push(nonce);
}

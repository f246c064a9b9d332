//! The [`Host`] type, which is the entry point of the crate.
//!
//! [`protocol`](crate::host::protocol) shows how a host handles messages. The files in `host/` contain
//! everything else that it does.

// The documentation of `Host` shows its methods in the order of these modules.
mod parts;
mod protocol;
pub(crate) mod steps;
mod write;

mod shared;

mod messages;

mod totals;

mod compact;
mod tick;

mod pace;

pub(crate) mod changes;
mod generation;
mod ledger;
mod mark;
mod packs;
pub(crate) mod refused;
mod secrets;
mod visitors;

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use core::fmt;

use crate::config::{Config, Process};
use crate::data::Data;
use crate::error::{Error, Limit};
use crate::feed::Feed;
use crate::host::refused::RefusedMessages;
use crate::maps::copy::Replica;
use crate::maps::identity::Identity;
use crate::maps::participant::Participant;
use crate::maps::silence::Silence;
use crate::messages::Messages;
use crate::round::Reconciler;
use crate::state::State;
use crate::state::view::View;
use crate::stream::unheard::Unheard;
use crate::totals::Totals;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};

/// One participant's state, and copies of the state of all others.
///
/// A host owns one map, which only it can write. It receives the maps of the other participants
/// from its peers. No method does I/O, waits, or reads a clock.
pub struct Host {
    pub(crate) data: Data,
    pub(crate) identity: Identity,
    silence: Silence,
    pub(crate) reconciler: Reconciler,
    pub(crate) feed: Feed,
    pub(crate) messages: Messages,
    pub(crate) totals: Totals,
    unheard: Unheard,
    refused: RefusedMessages,
    /// The value of [`Host::learned_count`].
    learned: u64,
    /// The highest number of permanent shared keys that a peer has reported to this visitor.
    pub(crate) reported_keys: Option<u64>,
}

impl Host {
    /// Creates a host for the participant `id`. The id must have 1 to 128 bytes and be unique in
    /// the cluster.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the id, the generation or an option is out of range.
    pub fn new(id: &[u8], process: Process, config: Config) -> Result<Host, Error> {
        Limit::IdBytes.check(id.len() as u64, 1, MAX_ID_BYTES as u64)?;
        Limit::Generation.check(process.generation, 0, MAX_GENERATION)?;
        config.validate()?;
        let Process { generation, nonce, seed } = process;

        let own = Replica::new(id, generation);
        let mut state = State::new(own, nonce, Arc::new(config), seed);
        state.events.watch(|key| Messages::watches(key) || Totals::watches(key));
        Ok(Host {
            identity: Identity::default(),
            silence: Silence::default(),
            reconciler: Reconciler::new(id),
            feed: Feed::new(&state),
            messages: Messages::default(),
            totals: Totals::new(&state),
            unheard: Unheard::default(),
            refused: RefusedMessages::default(),
            learned: 0,
            reported_keys: None,
            data: Data::new(state),
        })
    }

    /// Tells the parts above the maps what has happened. Each call that can cause an
    /// [event](crate::state::events::Event) ends with this.
    #[inline]
    pub(crate) fn pass_on(&mut self) {
        if !self.data.state.events.is_empty() {
            self.pass_on_waiting();
        }
    }

    fn pass_on_waiting(&mut self) {
        for event in self.data.state.events.take() {
            self.messages.on_event(&self.data.state, &event);
            self.totals.on_event(&event);
        }
    }

    /// The current state of the host. Clone the view to get a snapshot that later changes do not
    /// affect.
    pub const fn view(&self) -> &View {
        debug_assert!(self.data.state.events.is_empty(), "a call has not passed its events on");
        &self.data.state.view
    }

    /// The options of the host.
    pub fn config(&self) -> &Config {
        &self.view().config
    }

    /// The id of the host's own participant.
    pub fn id(&self) -> &[u8] {
        self.view().id()
    }

    /// The generation of the host's own participant.
    pub const fn generation(&self) -> u64 {
        self.view().generation()
    }

    /// Returns the newest value of one of the host's own keys.
    #[inline]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        self.view().get(key)
    }

    /// Returns the participant with the given id, which can be the host's own, or `None` if it is
    /// unknown.
    pub fn participant(&self, id: &[u8]) -> Option<Participant<'_>> {
        self.view().participant(id)
    }

    /// Returns the version of this host's own map that `peer` has acknowledged directly to this
    /// host. Returns `None` if the peer has acknowledged nothing yet, or has restarted since.
    pub fn acked_version(&self, peer: &[u8]) -> Option<u64> {
        self.data.own.acks.of(&self.data.state, self.view().short(peer))
    }

    /// Returns the number of peers whose [`acked_version`](Host::acked_version) is at least
    /// `version`. Peers that have left or were evicted do not count.
    pub fn acked_by(&self, version: u64) -> u64 {
        self.data.own.acks.all(&self.data.state).filter(|acked| *acked >= version).count() as u64
    }

    /// The number of other participants that are present, and not marked as failed or stopped.
    pub fn others_alive(&self) -> usize {
        self.data.state.others().filter(|(_, copy)| copy.is_running()).count()
    }

    /// The budget that the last answer would have needed to contain its largest update in full. 0
    /// if no update was too large, or if there was no answer. An update that exceeds the budget is
    /// still delivered, in fragments over several rounds.
    pub const fn room_needed(&self) -> usize {
        self.reconciler.room_needed()
    }

    /// The number of times that the host could not apply new updates of some participant: earlier
    /// updates were missing, or a limit was reached. The host asks for them again.
    pub const fn skipped(&self) -> u64 {
        self.reconciler.skipped()
    }

    /// Returns the limit that has last made the host skip an update, and a message about it.
    /// Returns `None` if that has not happened since the last call.
    #[doc(hidden)]
    pub fn take_excess(&mut self) -> Option<(Limit, String)> {
        self.reconciler.take_excess().map(|excess| (excess.limit, excess.to_string()))
    }

    /// The approximate memory of all maps and shared keys, in bytes. It includes the deleted and
    /// the expired keys, which do not count towards any limit.
    pub fn memory(&self) -> u64 {
        let valueless = self.data.shared.remembered().valueless_memory();
        (self.data.state.usage.cost.memory + self.data.state.own().log.memory() + valueless) as u64
    }

    /// The number of messages that revealed another process with this host's id.
    ///
    /// A few can come from an earlier process. The host then starts a new generation, which
    /// resolves the conflict. If the number keeps growing, another process is running, and one of
    /// the two stops writing ([`Error::Conflict`]).
    pub const fn conflicts(&self) -> u64 {
        self.identity.conflicts()
    }

    /// Sets whether the changes that this host receives can be pushed on to other peers.
    #[doc(hidden)]
    pub const fn set_relaying(&mut self, is_relaying: bool) {
        self.data.sinks.outbox.is_relaying = is_relaying;
    }

    /// Stops recording the changes that this host receives, because no peer would get them.
    #[doc(hidden)]
    pub const fn relay_nothing(&mut self) {
        self.data.sinks.outbox.is_relaying = false;
    }

    /// Lets the changes that this host receives be pushed on, unless they come from `peers`.
    #[doc(hidden)]
    pub fn relay_all_but(&mut self, peers: BTreeSet<u64>) {
        (self.data.sinks.outbox.is_relaying, self.data.sinks.outbox.unrelayed) = (true, peers);
    }
}

impl fmt::Debug for Host {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let own = self.data.state.own();
        f.debug_struct("Host")
            .field("id", &format_args!("{}", own.id.escape_ascii()))
            .field("generation", &own.generation)
            .field("max_version", &own.max_version)
            .field("participants", &self.data.state.count())
            .finish_non_exhaustive()
    }
}

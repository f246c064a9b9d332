//! The [`Host`] type, which is the entry point of the crate.
//!
//! [`protocol`](crate::host::protocol) shows how a host handles messages. The files in `host/` contain
//! everything else that it does.

// The documentation of `Host` shows its methods in the order of these modules.
mod protocol;
mod write;

mod shared;

mod messages;

mod totals;

mod compact;
mod tick;

mod pace;

pub(crate) mod changes;
mod generation;
mod learn;
mod ledger;
mod mark;
mod own;
mod packs;
pub(crate) mod peers;
pub(crate) mod refused;
mod secrets;
mod visitors;

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use fastrand::Rng;

use crate::config::{Config, Process};
use crate::data::Sinks;
use crate::error::{Error, Limit};
use crate::feed::read_ahead::ReadAhead;
use crate::host::peers::PeerRecords;
use crate::host::refused::RefusedMessages;
use crate::maps::copies::Copies;
use crate::maps::copy::Replica;
use crate::maps::participant::Participant;
use crate::maps::sent::SentVersions;
use crate::maps::status::Status;
use crate::messages::slots::Slots;
use crate::round::describe::Opening;
use crate::round::terms::{Pushes, Terms};
use crate::shared::SharedMap;
use crate::state::State;
use crate::state::view::View;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::short::{ShortId, short_id};

/// One participant's state, and copies of the state of all others.
///
/// A host owns one map, which only it can write. It receives the maps of the other participants
/// from its peers. No method does I/O, waits, or reads a clock.
pub struct Host {
    pub(crate) state: State,
    pub(crate) rng: Rng,
    pub(crate) identity: Identity,
    pub(crate) upkeep: Upkeep,
    pub(crate) peers: PeerRecords,
    /// Identifies this `Host` instance in cursors, so that cursors of other instances are detected.
    pub(crate) instance_id: u64,
    read_ahead: ReadAhead,
    pub(crate) room_needed: usize,
    pub(crate) skipped: u64,
    /// The value of [`Host::learned_count`].
    pub(crate) learned: u64,
    pub(crate) refused: RefusedMessages,
    pub(crate) copies: Copies,
    pub(crate) shared: SharedMap,
    pub(crate) sinks: Sinks,
    /// The section `unheard` of the message that is being applied.
    pub(crate) unheard: Vec<ShortId>,
    /// `None` unless the host has sent messages.
    slots: Option<Box<Slots>>,
    /// Whether the host has looked for messages in the state with which it has started.
    has_adopted_messages: bool,
    /// `None` until this process adds to a total.
    adder: Option<Adder>,
    /// The buffer in which the host encodes its own entries.
    pub(crate) scratch: Vec<u8>,
}

/// The number that names this process in its shares of totals, and the count of its adds.
#[derive(Clone, Copy, Debug)]
struct Adder {
    writer: u64,
    adds: u64,
}

/// The state for detecting and resolving conflicts with *twins*: other processes with this host's
/// id. All times are values of [`View::elapsed_ms`].
#[derive(Debug, Default)]
pub(crate) struct Identity {
    /// The number of messages that revealed a past or present twin.
    pub(crate) conflicts: u64,
    /// The time when another process with this id last gave a sign of life.
    pub(crate) twin_at: u64,
    /// The highest (generation, version) of this participant in any received message.
    pub(crate) seen: (u64, u64),
    /// Set if the host must start a new generation as soon as the backoff allows.
    pub(crate) pending_renewal: Option<RenewalReason>,
    /// The time at which the host last started a new generation automatically.
    pub(crate) renewed_at: Option<u64>,
    /// The number of consecutive new generations caused by a twin.
    pub(crate) attempts: u32,
    /// Whether the twin detected the conflict first, and had already overtaken this process.
    /// Decides which of the two should change its id.
    pub(crate) is_second: bool,
    /// Whether writes are refused, because the host has yielded to a twin, or its file has failed
    /// or was closed.
    pub(crate) is_fenced: bool,
    /// The (generation, version) that this process recovered from its file. Used to detect an
    /// outdated file.
    pub(crate) taken_over: Option<(u64, u64)>,
    /// The versions of its own map that this process has recently sent in this generation.
    pub(crate) sent: SentVersions,
    /// The nonces of the earlier processes of this generation, oldest first.
    pub(crate) earlier_nonces: Vec<u64>,
}

/// The reason why a host must start a new generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RenewalReason {
    /// Peers have evicted this host or hold a wrong copy of its map. Only a new generation replaces
    /// their copies.
    BadCopies,
    /// Another process writes, or wrote, under this host's id.
    Overtaken,
}

/// The state of the host's periodic maintenance ([`Host::tick`]) and automatic compaction.
#[derive(Debug, Default)]
pub(crate) struct Upkeep {
    /// The log size in bytes below which non-urgent compactions are skipped. This avoids a retry on
    /// every write when a compaction frees little.
    pub(crate) next_compaction: usize,
    /// Samples of (time, version) of the host's own map, oldest first. They give the age of
    /// tombstones.
    pub(crate) versions: Vec<(u64, u64)>,
    /// The time of the first tick after the last long pause. Silence before it does not count
    /// towards eviction.
    pub(crate) awake_since: u64,
    /// The time at which the host last looked for silent participants.
    pub(crate) silence_checked_at: u64,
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
        let mut rng = Rng::with_seed(seed);
        let own = Replica::new(id, generation);
        let state = State::new(own, nonce, Arc::new(config), rng.u64(..));
        let mut host = Host {
            shared: SharedMap::new(&state.config),
            state,
            rng,
            identity: Identity::default(),
            upkeep: Upkeep::default(),
            peers: PeerRecords::new(short_id(0, id)),
            instance_id: 0,
            read_ahead: ReadAhead::default(),
            room_needed: 0,
            skipped: 0,
            learned: 0,
            refused: RefusedMessages::default(),
            copies: Copies::default(),
            sinks: Sinks::default(),
            unheard: Vec::new(),

            slots: None,
            has_adopted_messages: false,
            adder: None,
            scratch: Vec::new(),
        };
        host.reset_instance_id();
        Ok(host)
    }

    /// Derives `instance_id` from the nonce and the current generation, which invalidates the
    /// cursors of earlier instances.
    pub(crate) fn reset_instance_id(&mut self) {
        self.instance_id = short_id(self.state.nonce, &self.view().generation().to_be_bytes());
    }

    /// The current state of the host. Clone the view to get a snapshot that later changes do not
    /// affect.
    pub const fn view(&self) -> &View {
        self.state.view()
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
        self.held_by(self.view().short(peer))
    }

    fn held_by(&self, peer: ShortId) -> Option<u64> {
        let since = self.state.at(peer).map_or(0, |peer| peer.generation);
        self.peers.acked(peer, self.generation(), since)
    }

    /// Returns the number of peers whose [`acked_version`](Host::acked_version) is at least
    /// `version`. Peers that have left or were evicted do not count.
    pub fn acked_by(&self, version: u64) -> u64 {
        self.acked_versions().filter(|acked| *acked >= version).count() as u64
    }

    /// The number of other participants that are present, and not marked as failed or stopped.
    pub fn others_alive(&self) -> usize {
        self.state.others().filter(|(_, copy)| copy.is_running()).count()
    }

    /// Iterates over the version of this host's map that each present peer has acknowledged, with 0
    /// for none.
    fn acked_versions(&self) -> impl Iterator<Item = u64> {
        // A peer that has never written has no copy here, but counts as present.
        self.peers.all_acked(self.generation(), |short| match self.state.at(short) {
            None => Some(0),
            Some(copy) => (copy.status == Status::Present).then_some(copy.generation),
        })
    }

    /// The budget that the last answer would have needed to contain its largest update in full. 0
    /// if no update was too large, or if there was no answer. An update that exceeds the budget is
    /// still delivered, in fragments over several rounds.
    pub const fn room_needed(&self) -> usize {
        self.room_needed
    }

    /// The number of times that the host could not apply new updates of some participant: earlier
    /// updates were missing, or a limit was reached. The host asks for them again.
    pub const fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Returns the limit that has last made the host skip an update, and a message about it.
    /// Returns `None` if that has not happened since the last call.
    #[doc(hidden)]
    pub fn take_excess(&mut self) -> Option<(Limit, String)> {
        self.state.excess.take().map(|excess| (excess.limit, excess.to_string()))
    }

    /// The approximate memory of all maps and shared keys, in bytes. It includes the deleted and
    /// the expired keys, which do not count towards any limit.
    pub fn memory(&self) -> u64 {
        let valueless = self.shared.remembered().valueless_memory();
        (self.state.usage.cost.memory + self.state.own().log.memory() + valueless) as u64
    }

    /// The number of messages that revealed another process with this host's id.
    ///
    /// A few can come from an earlier process. The host then starts a new generation, which
    /// resolves the conflict. If the number keeps growing, another process is running, and one of
    /// the two stops writing ([`Error::Conflict`]).
    pub const fn conflicts(&self) -> u64 {
        self.identity.conflicts
    }

    /// Sets whether the changes that this host receives can be pushed on to other peers.
    #[doc(hidden)]
    pub const fn set_relaying(&mut self, is_relaying: bool) {
        self.sinks.outbox.is_relaying = is_relaying;
    }

    /// Stops recording the changes that this host receives, because no peer would get them.
    #[doc(hidden)]
    pub const fn relay_nothing(&mut self) {
        self.sinks.outbox.is_relaying = false;
    }

    /// Lets the changes that this host receives be pushed on, unless they come from `peers`.
    #[doc(hidden)]
    pub fn relay_all_but(&mut self, peers: BTreeSet<u64>) {
        (self.sinks.outbox.is_relaying, self.sinks.outbox.unrelayed) = (true, peers);
    }

    /// Starts a round by choosing the contents of its Syn: a digest or a sketch and, on a stream,
    /// whether to include the host's own new updates.
    pub fn begin(&mut self, terms: &Terms) -> Opening {
        let request = self.peers.next_request(self.state.total(), self.change_count(), terms);
        if request.needs_full_sketch(&self.state) {
            self.state.view.track_full_sketch();
        }
        // On a stream with pushes, the peer already has the host's new updates.
        let stream =
            terms.stream.filter(|stream| !stream.is_pull && stream.pushes != Pushes::Agreed);
        let peer = stream.and_then(|stream| stream.peer);
        let held = peer.and_then(|peer| self.held_by(peer));
        let held = held.filter(|held| self.view().own_updates(*held).is_some());
        if held.is_some() {
            let own = self.state.own();
            self.identity.sent.add(own.max_version, own.log.checksum());
        }
        let peer = terms.stream.and_then(|stream| stream.peer);
        let objections = self.shared.begin(&mut self.state, peer);
        Opening {
            request,
            held,
            objections,
            rates: self.offer_rates(terms),
            seed: self.rng.u64(..),
        }
    }
}

impl fmt::Debug for Host {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let own = self.state.own();
        f.debug_struct("Host")
            .field("id", &format_args!("{}", own.id.escape_ascii()))
            .field("generation", &own.generation)
            .field("max_version", &own.max_version)
            .field("participants", &self.state.count())
            .finish_non_exhaustive()
    }
}

//! The host: the object that a program holds.
//!
//! [`protocol`](crate::protocol) shows how a host handles messages. The files in `host/` contain
//! everything else that it does.

// The documentation of `Host` shows its methods in the order of these modules.
mod write;

mod shared;

mod compact;
mod tick;

pub(crate) mod change;
pub(crate) mod changes;
pub(crate) mod cursor;
pub(crate) mod durable;
mod generation;
mod learn;
mod mark;
mod own;
pub(crate) mod peers;
pub(crate) mod refused;
mod secrets;
mod sent;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use fastrand::Rng;

use crate::config::{Config, Process};
use crate::error::{Error, Limit};
use crate::exchange::describe::Opening;
use crate::exchange::terms::Terms;
use crate::host::durable::Durable;
use crate::host::peers::Peers;
use crate::host::refused::RefusedMessages;
use crate::host::sent::SentVersions;
use crate::replica::copy::Replica;
use crate::replica::member_state::MemberState;
use crate::replica::participant::Participant;
use crate::replica::state::State;
use crate::replica::status::Status;
use crate::replica::view::View;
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
    pub(crate) peers: Peers,
    /// Identifies this host object. A cursor of another one is refused.
    pub(crate) instance_id: u64,
    pub(crate) room_needed: usize,
    pub(crate) skipped: u64,
    /// The number of changes that peers have brought.
    pub(crate) learned: u64,
    pub(crate) refused: RefusedMessages,
    /// The buffer in which the host encodes its own entries.
    pub(crate) scratch: Vec<u8>,
    /// Only a host with a file has this.
    pub(crate) durable: Option<Box<Durable>>,
}

/// The host's knowledge of other processes with its own id. All times are by
/// [`View::elapsed_ms`].
#[derive(Debug, Default)]
pub(crate) struct Identity {
    /// The number of messages that showed another process, past or present.
    pub(crate) conflicts: u64,
    /// The time when another process with this id last gave a sign of life.
    pub(crate) twin_at: u64,
    /// The greatest generation and version of this participant that others have shown.
    pub(crate) seen: (u64, u64),
    /// The host must take a new generation, as soon as it may.
    pub(crate) pending_renewal: Option<RenewalReason>,
    /// The time of the last new generation that the host has taken by itself.
    pub(crate) renewed_at: Option<u64>,
    /// The number of new generations in a row that a twin was the reason for.
    pub(crate) attempts: u32,
    /// The twin had already overtaken this process when this process first heard of it.
    pub(crate) is_second: bool,
    /// The host does not write, because another process is running or the file has failed.
    pub(crate) is_fenced: bool,
    /// The generation and version at which this process took the host over from a file.
    pub(crate) taken_over: Option<(u64, u64)>,
    /// The own map as this process has sent it in this generation.
    pub(crate) sent: SentVersions,
    /// The nonces of the earlier processes of this generation, the last one last.
    pub(crate) earlier_nonces: Vec<u64>,
}

/// The reason for which a host must take a new generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RenewalReason {
    /// Others lack its map, and cannot receive it in the present generation.
    BadCopies,
    /// Another process writes, or wrote, under its id.
    Overtaken,
}

/// The notes of the host for its regular work ([`Host::tick`]).
#[derive(Debug, Default)]
pub(crate) struct Upkeep {
    /// No compaction while the log has fewer bytes than this, because the last one freed too
    /// little.
    pub(crate) next_compaction: usize,
    /// The version of the own map at some times, as (time, version), the oldest first.
    pub(crate) versions: Vec<(u64, u64)>,
    /// The time since when the program has set the clock without a long pause.
    pub(crate) awake_since: u64,
    /// The time at which the host last looked for silent participants.
    pub(crate) silence_checked_at: u64,
    /// The host was restored, and the clock was not set since. The deadlines of own values above
    /// this version do not count yet.
    pub(crate) untimed_above: Option<u64>,
}

impl Host {
    /// Make a host for the participant with that id. An id has 1 to 128 bytes and is unique in the
    /// cluster.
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
            state,
            rng,
            identity: Identity::default(),
            upkeep: Upkeep::default(),
            peers: Peers::new(short_id(0, id)),
            instance_id: 0,
            room_needed: 0,
            skipped: 0,
            learned: 0,
            refused: RefusedMessages::default(),
            scratch: Vec::new(),
            durable: None,
        };
        host.reset_instance_id();
        Ok(host)
    }

    /// Refuse the cursors of earlier host objects from now on.
    pub(crate) fn reset_instance_id(&mut self) {
        self.instance_id = short_id(self.state.nonce, &self.view().generation().to_be_bytes());
    }

    /// Everything that the host holds now. A clone of the view stays as it is.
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

    /// The newest value of one of the host's own keys.
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        self.view().get(key)
    }

    /// The participant with that id, which can be the host's own. `None`: the host does not know
    /// it.
    pub fn participant(&self, id: &[u8]) -> Option<Participant<'_>> {
        self.view().participant(id)
    }

    /// The version of this host's own map that a peer holds, as the peer said in a message to this
    /// host. `None`: it has said nothing yet, or has started again since.
    pub fn acked_version(&self, peer: &[u8]) -> Option<u64> {
        self.held_by(self.view().short(peer))
    }

    fn held_by(&self, peer: ShortId) -> Option<u64> {
        let since = self.state.at(peer).map_or(0, |peer| peer.generation);
        self.peers.acked(peer, self.generation(), since)
    }

    /// The number of peers that hold this version of this host's own map, or a later one, as
    /// [`acked_version`](Host::acked_version) returns it. Peers that have left or were evicted do
    /// not count.
    pub fn acked_by(&self, version: u64) -> u64 {
        self.acked_versions().filter(|acked| *acked >= version).count() as u64
    }

    /// The number of other participants that are present and alive, as far as this host knows.
    pub fn others_alive(&self) -> usize {
        let is_alive = |copy: &Replica| {
            let state = copy.extras.member_state;
            copy.status == Status::Present
                && matches!(state, MemberState::Alive | MemberState::Suspect)
        };
        self.state.others().filter(|(_, copy)| is_alive(copy)).count()
    }

    /// The version that each present peer holds, or 0 if the peer has not said so.
    fn acked_versions(&self) -> impl Iterator<Item = u64> {
        // A peer that has not written anything is unknown here, but it is present.
        self.peers.all_acked(self.generation(), |short| match self.state.at(short) {
            None => Some(0),
            Some(copy) => (copy.status == Status::Present).then_some(copy.generation),
        })
    }

    /// The budget that the answer to the last message would have needed for its largest update. 0:
    /// no update was too large, or there was no answer. A larger update is sent in pieces, over
    /// several rounds.
    pub const fn room_needed(&self) -> usize {
        self.room_needed
    }

    /// The number of times that the host could not apply new updates of some participant: earlier
    /// updates were missing, or a limit was reached. The host asks for them again.
    pub const fn skipped(&self) -> u64 {
        self.skipped
    }

    /// The number of messages that brought news of another process under this host's id.
    ///
    /// A few can come from an earlier process. The host then takes a new generation, and its peers
    /// follow. If the number keeps growing, another process is running, and one of the two stops
    /// writing ([`Error::Conflict`]).
    pub const fn conflicts(&self) -> u64 {
        self.identity.conflicts
    }

    /// Decide how the next round begins.
    pub fn begin(&mut self, terms: &Terms) -> Opening {
        let request = self.peers.next_request(self.state.total(), terms);
        if request.needs_full_sketch(&self.state) {
            self.state.track_full_sketch();
        }
        let peer = terms.stream.filter(|stream| !stream.is_pull).and_then(|stream| stream.peer);
        let held = peer.and_then(|peer| self.held_by(peer));
        let held = held.filter(|held| self.view().own_updates(*held).is_some());
        if held.is_some() {
            let own = self.state.own();
            self.identity.sent.add(own.max_version, own.log.checksum());
        }
        Opening { request, held, seed: self.rng.u64(..) }
    }
}

impl fmt::Debug for Host {
    /// The id and the version of the host. The state can be large.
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

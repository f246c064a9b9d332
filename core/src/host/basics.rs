//! The methods that create a host, set its options, and read its state and its counters.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::config::{Config, Process};
use crate::data::Data;
use crate::error::{Error, Limit};
use crate::feed::Feed;
use crate::host::Host;
use crate::host::refused::RefusedMessages;
use crate::host::unheard::Unheard;
use crate::maps::copy::Replica;
use crate::maps::identity::Identity;
use crate::maps::participant::Participant;
use crate::maps::silence::Silence;
use crate::messages::Messages;
use crate::round::Reconciler;
use crate::round::flow::Flow;
use crate::seal::Secret;
use crate::state::State;
use crate::state::view::View;
use crate::totals::Totals;
use crate::visitors;
use crate::warnings::checks::Checks;
use crate::warnings::queue::WarningQueue;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::reserved::is_reserved;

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
        state.events.is_watched = |key| is_reserved(key) || Totals::watches(key);
        state.shared_map.events().is_watched = Totals::watches;
        Ok(Host {
            identity: Identity::default(),
            silence: Silence::default(),
            reconciler: Reconciler::new(id),
            feed: Feed::new(&state),
            messages: Messages::new(&state),
            totals: Totals::new(&state),
            unheard: Unheard::default(),
            checks: Checks::default(),
            warnings: WarningQueue::default(),
            is_searching: false,
            has_stopped: false,
            refused: RefusedMessages::default(),
            learned: 0,
            reported_usage: Default::default(),
            data: Data::new(state),
        })
    }

    /// The current state of the host. Clone the view to get a snapshot that later changes do not
    /// affect.
    pub const fn view(&self) -> &View {
        debug_assert!(!self.data.state.has_events(), "a call has not passed its events on");
        &self.data.state.view
    }

    /// The options of the host.
    pub fn config(&self) -> &Config {
        &self.view().env.config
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
    /// host. Returns `None` if the peer has acknowledged nothing yet, or has restarted since. If
    /// the host has removed entries that the peer lacked, it stays until the peer has caught up.
    pub fn acked_version(&self, peer: &[u8]) -> Option<u64> {
        self.data.state.own_map.acks.of(&self.data.state.copies, self.view().env.short(peer))
    }

    /// Returns the number of peers whose [`acked_version`](Host::acked_version) is at least
    /// `version`. Peers that have left or were evicted do not count.
    pub fn acked_by(&self, version: u64) -> u64 {
        let State { own_map, view, .. } = &self.data.state;
        own_map.acks.all(&view.copies).filter(|acked| *acked >= version).count() as u64
    }

    /// The number of other participants that are present, and not marked as failed or stopped.
    /// A command that sends a message does not count.
    pub fn others_alive(&self) -> usize {
        let others = self.data.state.copies.others();
        others.filter(|(_, copy)| copy.is_running() && !visitors::has_prefix(&copy.id)).count()
    }

    /// The size limit (budget) that the last answer would have needed to contain its largest update
    /// in full. 0 if no update was too large, or if there was no answer. An update that exceeds the
    /// budget is still delivered, in fragments over several rounds.
    pub const fn room_needed(&self) -> usize {
        self.reconciler.room_needed()
    }

    /// The number of times that the host could not apply new updates of some participant: earlier
    /// updates were missing, or a limit was reached. The host asks for them again.
    pub const fn skipped(&self) -> u64 {
        self.reconciler.skipped()
    }

    /// The approximate memory of all maps and shared keys, in bytes. It includes the deleted and
    /// the expired keys, which do not count towards any limit.
    pub fn memory(&self) -> u64 {
        let valueless = self.data.state.shared_map.remembered().valueless_memory();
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

    /// Turns flow control on, with the number of writes that the program would like to make. 0
    /// turns it off, which is the default. See [`write_delay`](Host::write_delay).
    pub fn set_writes_per_minute(&mut self, desired: u64) {
        self.data.sinks.set_writes_per_minute(desired);
    }

    /// The time to wait before the next write, so that gossip over datagrams can keep up. It counts
    /// from the last [`tick`](Host::tick), and is zero without flow control. This is only advice:
    /// the host refuses no write.
    pub fn write_delay(&self) -> Duration {
        Duration::from_millis(self.data.sinks.flow.as_deref().map_or(0, Flow::delay_ms))
    }

    /// Whether this process should [`rename`](Host::rename) itself to resolve an id conflict. The
    /// other process in the conflict gets `false`, and keeps the id. If the two have started within
    /// four milliseconds, both can get `true`.
    pub const fn should_rename(&self) -> bool {
        self.identity.should_rename()
    }

    /// Replaces the [secrets](Config::secrets) while the host runs. From now on, the host refuses
    /// unsealed messages, even if it has accepted them until now.
    ///
    /// To replace an old secret by a new one, call this three times on every host, with `[old,
    /// new]`, `[new, old]` and `[new]`. Finish each step on all hosts before you start the next
    /// one.
    ///
    /// # Errors
    ///
    /// [`Error::NoSecret`] if `secrets` is empty. [`Error::Limit`] if `message_bytes` is below 545,
    /// the minimum for sealed messages.
    pub fn set_secrets(&mut self, secrets: Vec<Secret>) -> Result<(), Error> {
        self.data.set_secrets(secrets)
    }

    /// The number of messages that the host has refused, by reason.
    pub const fn refused_messages(&self) -> RefusedMessages {
        self.refused
    }

    /// Counts a message that was refused with this error. [`Host::receive`] does so automatically.
    pub fn note_refused(&mut self, error: &Error) {
        let count = match error {
            Error::Malformed(_) => &mut self.refused.malformed,
            Error::Foreign => &mut self.refused.foreign,
            Error::Limit { .. } => &mut self.refused.too_large,
            Error::Unsealed => &mut self.refused.unsealed,
            Error::UnknownSecret => &mut self.refused.unknown_secret,
            _ => return,
        };
        *count += 1;
    }
}

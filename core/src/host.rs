//! The [`Host`] type, which is the entry point of the crate. It holds the parts, and its methods
//! delegate to them.
//!
//! [`protocol`] shows how a host handles messages.

pub(crate) mod ignored;
mod parts;
pub(crate) mod protocol;
pub(crate) mod refused;
pub(crate) mod steps;
mod unheard;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;
use core::{fmt, mem};

use crate::batch::Batch;
use crate::config::{Config, Process, millis};
use crate::data::Data;
use crate::error::{Error, Limit};
use crate::feed::change::Filter;
use crate::feed::{Changes, Feed};
use crate::ground::clock::Step;
use crate::ground::membership::{MemberState, Status};
use crate::host::ignored::Ignored;
use crate::host::refused::RefusedMessages;
use crate::host::unheard::Unheard;
use crate::maps::copy::Replica;
use crate::maps::identity::Identity;
use crate::maps::participant::Participant;
use crate::maps::silence::Silence;
use crate::messages::Messages;
use crate::messages::arrivals::Told;
use crate::messages::delivery::Message;
use crate::messages::envelope::Stage;
use crate::messages::queues::ReaderId;
use crate::round::Reconciler;
use crate::round::flow::Flow;
use crate::seal::Secret;
use crate::shared::refusal::Refusal;
use crate::state::State;
use crate::state::view::View;
use crate::totals::Totals;
use crate::wire::bounds::{MAX_GENERATION, MAX_ID_BYTES};
use crate::wire::entry::Op;
use crate::wire::short::ShortId;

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
    pub(crate) ignored: Ignored,
    /// Whether the host's node or gossiper still looks for its first members.
    pub(crate) is_searching: bool,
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
        state.events.is_watched = |key| Messages::watches(key) || Totals::watches(key);
        state.shared_map.events().is_watched = Totals::watches;
        Ok(Host {
            identity: Identity::default(),
            silence: Silence::default(),
            reconciler: Reconciler::new(id),
            feed: Feed::new(&state),
            messages: Messages::new(&state),
            totals: Totals::new(&state),
            unheard: Unheard::default(),
            ignored: Ignored::default(),
            is_searching: false,
            refused: RefusedMessages::default(),
            learned: 0,
            reported_keys: None,
            data: Data::new(state),
        })
    }

    /// Tells the parts above the maps what has happened. Each call that can cause an
    /// [event](crate::maps::event::Event) ends with this.
    #[inline]
    pub(crate) fn pass_on(&mut self) {
        while self.data.state.has_events() {
            self.pass_on_waiting((None, None));
        }
    }

    fn pass_on_waiting(&mut self, source: (Option<ShortId>, Option<Told>)) {
        for event in mem::take(&mut self.data.state.events.waiting) {
            self.messages.on_event(&mut self.data, &event, source, self.is_searching);
            self.totals.on_event(&mut self.data, &event);
        }
        for write in mem::take(&mut self.data.state.shared_map.events().waiting) {
            self.totals.on_shared_write(&mut self.data, &write);
        }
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
    /// host. Returns `None` if the peer has acknowledged nothing yet, or has restarted since.
    pub fn acked_version(&self, peer: &[u8]) -> Option<u64> {
        self.data.state.own_map.acks.of(&self.data.state.copies, self.view().env.short(peer))
    }

    /// Returns the number of peers whose [`acked_version`](Host::acked_version) is at least
    /// `version`. Peers that have left or were evicted do not count.
    pub fn acked_by(&self, version: u64) -> u64 {
        self.data
            .state
            .own_map
            .acks
            .all(&self.data.state.copies)
            .filter(|acked| *acked >= version)
            .count() as u64
    }

    /// The number of other participants that are present, and not marked as failed or stopped.
    pub fn others_alive(&self) -> usize {
        self.data.state.copies.others().filter(|(_, copy)| copy.is_running()).count()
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
}

// The host's own map.
impl Host {
    /// Sets a key of the host's own map. Returns the version of this change, which is one more than
    /// that of the last change. The first one is 1. Setting a key to the value that it already has
    /// is a change too.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// assert_eq!(host.set(b"color", b"red")?, 1);
    /// assert_eq!(host.set(b"color", b"blue")?, 2);
    /// assert_eq!(host.get(b"color"), Some(&b"blue"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// * [`Error::Limit`] if the change would exceed a limit.
    /// * [`Error::Conflict`] if another process runs under this id.
    /// * [`Error::Left`] after [`leave`](Host::leave).
    /// * [`Error::Store`] if the host's file has failed or was closed.
    ///
    /// After an error, nothing has changed, and no version was used.
    #[inline]
    pub fn set(&mut self, key: &[u8], value: &[u8]) -> Result<u64, Error> {
        self.data.writer().write(&[Op { key, value: Some(value) }])
    }

    /// Sets a key with a time to live. The host deletes the key at the first [`tick`](Host::tick)
    /// after `ttl` has elapsed. Any later change of the key cancels the expiry.
    ///
    /// Only this host needs a clock. If this process has not called `tick` yet, whether the host is
    /// new or restored, the TTL starts at the first call.
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.tick(Duration::from_secs(10));
    /// host.set_expiring(b"lease", b"mine", Duration::from_secs(5))?;
    /// host.tick(Duration::from_secs(14));
    /// assert_eq!(host.get(b"lease"), Some(&b"mine"[..]));
    /// host.tick(Duration::from_secs(15));
    /// assert_eq!(host.get(b"lease"), None);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn set_expiring(&mut self, key: &[u8], value: &[u8], ttl: Duration) -> Result<u64, Error> {
        self.data.writer().set_expiring(key, value, ttl)
    }

    /// Deletes a key of the host's own map. Returns the version of this change. If the key has no
    /// value, nothing changes, and this returns the version of the last change.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn delete(&mut self, key: &[u8]) -> Result<u64, Error> {
        self.data.writer().write(&[Op { key, value: None }])
    }

    /// Applies all changes of a batch atomically, with a single version. Returns the version. If
    /// the batch changes nothing, this returns the version of the last change.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set), for the batch as a whole.
    pub fn commit(&mut self, batch: &Batch) -> Result<u64, Error> {
        self.data.writer().write(&batch.ops().collect::<Vec<_>>())
    }

    /// Leaves the cluster. The host's map becomes empty, and all other hosts learn that it has
    /// left. Returns the version of this change. The host does not write until
    /// [`renew`](Host::renew) is called.
    ///
    /// Keep gossiping until at least one peer has received this change.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if another process runs under this id, [`Error::Store`] if the host's
    /// file has failed, and [`Error::Limit`] if the versions are exhausted.
    pub fn leave(&mut self) -> Result<u64, Error> {
        if self.data.own().status != Status::Present {
            return Ok(self.data.own().max_version);
        }
        self.data.writer().check_writable()?;
        self.hand_over();
        self.data.writer().leave()
    }

    /// Writes what must outlast this process: the marker of its last message, and the
    /// records of totals that are in no pack.
    pub(crate) fn hand_over(&mut self) {
        self.messages.mark(&mut self.data, Stage::Running);
        self.totals.pack_strays(&mut self.data);
        self.pass_on();
    }

    /// Evicts another participant: all hosts drop its map, and refuse late updates of its current
    /// generation. Returns the version of this change of the host's own map. If the participant is
    /// evicted already, nothing changes, and this returns the version of the last change.
    ///
    /// A participant that is still running rejoins automatically, in a new generation. So other
    /// hosts with a recent sign of life from it keep showing its map for a minute, unless they
    /// have marked it as failed or stopped.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`], [`Error::OwnParticipant`], and otherwise the same as for
    /// [`set`](Host::set).
    pub fn evict(&mut self, participant: &[u8]) -> Result<u64, Error> {
        self.data.writer().evict(participant).inspect(|_| self.pass_on())
    }

    /// Sets this host's card, replacing the previous one. A card is metadata that all hosts receive
    /// ([`Participant::card`](crate::Participant::card)), but that is not part of the map or the
    /// change feed. The networking layer uses it, for example to publish the host's addresses.
    ///
    /// Returns the version of this change. Writing the same card again is a change too, which shows
    /// that the host is alive. After [`leave`](Host::leave), the host has no card.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.set_card(b"at 10.0.0.7:7527\n")?;
    /// let own = host.participant(b"a").and_then(|own| own.card());
    /// assert_eq!(own, Some(&b"at 10.0.0.7:7527\n"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the card has more than 4,096 bytes. Otherwise the same as for
    /// [`set`](Host::set).
    pub fn set_card(&mut self, card: &[u8]) -> Result<u64, Error> {
        self.data.writer().set_card(card)
    }

    /// Removes the replaced values and the tombstones of the host's own map up to the version
    /// `up_to`, here and at all other hosts. `None` removes all of them. Returns the version up to
    /// which the map is compacted now.
    ///
    /// The returned version can be below `up_to`. A batch is kept as a whole while any of its
    /// values is current, and the tombstones of its other keys must then be kept too. With `None`,
    /// the host avoids this by first rewriting the current values of such batches.
    ///
    /// A peer that has not reached `up_to` yet needs extra traffic to catch up. So it is cheaper to
    /// wait until all hosts have acknowledged that version
    /// ([`acked_version`](Host::acked_version)).
    /// [`Config::auto_compact`](crate::Config::auto_compact) does so.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if `up_to` is above the last version, and otherwise the same as for
    /// [`set`](Host::set).
    pub fn compact(&mut self, up_to: Option<u64>) -> Result<u64, Error> {
        self.data.writer().compact(up_to)
    }
}

// The shared map.
impl Host {
    /// Sets a shared key. Returns the version of this write.
    ///
    /// Every host can write every shared key, and the newest write wins at every host. The value
    /// stays when this host leaves. With a `ttl`, each host hides the value once it has expired by
    /// that host's clock.
    ///
    /// Hosts gossip up to 65,536 shared keys whose TTL has not ended. See
    /// [`shared_dropped`](Host::shared_dropped) for what happens to further ones.
    ///
    /// Concurrent writes are ordered by the clocks of their hosts ([`tick`](Host::tick)). But a
    /// write always wins over the writes that its host has seen.
    ///
    /// A key that holds [totals](Host::add_to_total) keeps its value and its version.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.set_shared(b"flags/checkout", b"new", None)?;
    /// assert_eq!(host.view().get_shared(b"flags/checkout"), Some(&b"new"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the key has more than 128 bytes, if the value is too large, or if there
    /// are too many shared keys. [`Error::Store`] if the host's file has failed or was closed.
    /// After an error, nothing has changed.
    #[inline]
    pub fn set_shared(
        &mut self,
        key: &[u8],
        value: &[u8],
        ttl: Option<Duration>,
    ) -> Result<u64, Error> {
        let result = if self.totals.is_pack(&self.data, key) {
            self.totals.set_pack(&mut self.data, key, value)
        } else {
            self.data.set_shared(key, value, ttl)
        };
        self.pass_on();
        result
    }

    /// Deletes a shared key. Returns the version of this write, or `None` if the key has no value
    /// at this host.
    ///
    /// The host of a node writes the delete in either case, because the value may not have arrived
    /// yet. Any other host changes nothing if it returns `None`, unless it drops a value that it
    /// has set aside.
    ///
    /// A key that holds [totals](Host::add_to_total) is only hidden from this host's readers,
    /// until it changes or the host restarts.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn delete_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        if self.totals.is_pack(&self.data, key) {
            return Ok(self.totals.hide_pack(&mut self.data, key));
        }
        let result = self.data.shared_writer().delete(key);
        self.pass_on();
        result
    }

    /// The number of shared keys that this host has dropped from its gossip before they expired.
    ///
    /// A key is dropped if 65,536 keys with a TTL were written after it, and as many expire after
    /// it. Deleted keys count too. A host that lacks such a key does not get it, and its readers
    /// get [`Change::Reset`](crate::Change::Reset). A host that has the key and a clock keeps it
    /// until it expires, up to 65,536 such keys.
    pub const fn shared_dropped(&self) -> u64 {
        self.data.state.shared_map.dropped_count()
    }

    /// The number of times that a write of a shared key was refused because the writer's clock is
    /// too far ahead. This counts both refusals by this host, and refusals of this host's writes
    /// that peers have reported. One write can be refused several times.
    pub const fn shared_refusals(&self) -> u64 {
        self.view().shared.refusals().count
    }

    /// The most recent of the [`shared_refusals`](Host::shared_refusals). Its `Display` text
    /// explains how to fix the problem.
    pub fn last_shared_refusal(&self) -> Option<&Refusal> {
        self.view().shared.refusals().last.as_deref()
    }
}

// Messages.
impl Host {
    /// Sends a message to the readers of all members, including this host. It travels like a write,
    /// so keep gossiping. The host keeps it for 20 seconds, among at most 110,000 with 16 MiB.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// let reader = host.subscribe(b"chat/");
    /// host.broadcast(b"chat/room1", b"hello")?;
    /// assert_eq!(host.take_messages(reader, 10)[0].value(), b"hello");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the topic exceeds `key_bytes`, or if the topic, the value and 192 more
    /// bytes exceed `value_bytes`. Otherwise the same as for [`set`](Host::set).
    pub fn broadcast(&mut self, topic: &[u8], value: &[u8]) -> Result<(), Error> {
        self.messages.broadcast(&mut self.data, topic, value)
    }

    /// Like [`broadcast`](Host::broadcast), but only the readers of one member get the message. All
    /// other members carry it, so it is no secret from them.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] unless the member is present. Otherwise the same as for
    /// [`broadcast`](Host::broadcast).
    pub fn send(&mut self, member: &[u8], topic: &[u8], value: &[u8]) -> Result<(), Error> {
        self.messages.send(&mut self.data, member, topic, value)
    }

    /// Starts a reader of the messages whose topics have a prefix. The host queues up to 32 MiB for
    /// it, until [`unsubscribe`](Host::unsubscribe).
    pub fn subscribe(&mut self, prefix: &[u8]) -> ReaderId {
        self.messages.subscribe(&self.data.state, prefix)
    }

    /// Ends a reader, and frees its queue.
    pub fn unsubscribe(&mut self, reader: ReaderId) {
        self.messages.unsubscribe(reader);
    }

    /// Takes up to `limit` messages and gaps from a reader's queue. Those of one sender are in
    /// order. While [`change_count`](Host::change_count) stays the same, there are no new ones.
    pub fn take_messages(&mut self, reader: ReaderId, limit: usize) -> Vec<Message> {
        self.messages.take(reader, limit)
    }

    /// Sets for how long this host keeps its messages for peers that lack them. The default is 20
    /// seconds. A time below a second or above a week counts as that bound.
    ///
    /// Give all hosts the same time, before they send. One that hears no peer for that long reports
    /// a gap.
    pub fn keep_messages_for(&mut self, time: Duration) {
        self.messages.keep_for(millis(time));
    }
}

// Totals.
impl Host {
    /// Adds `amount` to a total, and returns the total that this host knows. The total ends `ttl`
    /// after its first add, and the next add starts another one. The `ttl` of other adds is unused.
    ///
    /// The amount stays when this host leaves, fails or is replaced. The keys that carry it start
    /// with `prefix`.
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.tick(Duration::from_secs(10));
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 2, Duration::from_secs(60))?, 2);
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 3, Duration::from_secs(60))?, 5);
    /// host.tick(Duration::from_secs(70));
    /// assert_eq!(host.total(b"hits/", b"alice")?, 0);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// * [`Error::Overflow`] if the total or this host's share would exceed 64 bits.
    /// * [`Error::Untimed`] before the first [`tick`](Host::tick).
    /// * [`Error::Limit`] if `ttl` is below a millisecond, if the prefix, the name and 17 more
    ///   bytes exceed `key_bytes`, or if a new total finds no room.
    ///
    /// Otherwise the same as for [`set`](Host::set).
    pub fn add_to_total(
        &mut self,
        prefix: &[u8],
        name: &[u8],
        amount: i64,
        ttl: Duration,
    ) -> Result<i64, Error> {
        let result =
            self.totals.add(&mut self.data, (prefix, name), amount, ttl, self.is_searching);
        self.pass_on();
        result
    }

    /// Returns a total, or 0 if there is none.
    ///
    /// # Errors
    ///
    /// [`Error::Overflow`] if the adds of several hosts together exceed 64 bits.
    pub fn total(&self, prefix: &[u8], name: &[u8]) -> Result<i64, Error> {
        self.totals.get(&self.data, prefix, name)
    }

    /// Returns the time until a total ends, or `None` if there is none.
    pub fn total_ttl(&self, prefix: &[u8], name: &[u8]) -> Option<Duration> {
        self.totals.ttl(&self.data, prefix, name)
    }

    /// Returns the names of all totals with a prefix, without that prefix and sorted.
    pub fn total_names(&self, prefix: &[u8]) -> Vec<&[u8]> {
        self.totals.names(&self.data, prefix)
    }

    /// Ends a total now, on all hosts. An add that races with this may count or not.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn clear_total(&mut self, prefix: &[u8], name: &[u8]) -> Result<(), Error> {
        let result = self.totals.clear(&mut self.data, prefix, Some(name));
        self.pass_on();
        result
    }

    /// Ends all totals that start with `prefix`, with one write.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn clear_totals(&mut self, prefix: &[u8]) -> Result<(), Error> {
        let result = self.totals.clear(&mut self.data, prefix, None);
        self.pass_on();
        result
    }
}

// The change feed, and member states.
impl Host {
    /// Returns a page of up to about `limit` changes since `cursor`. Without a cursor, the feed
    /// starts with the host's whole state. Each key appears once, with its newest value or as
    /// deleted.
    ///
    /// Call again with the returned cursor: immediately if `more` is set, otherwise when the host
    /// may have changed. The host keeps no state per reader, so there can be any number of readers.
    /// A reader that falls too far behind gets [`Change::Replace`](crate::Change::Replace) and all
    /// keys of the participant. If the cursor is unusable, or the reader may have missed a shared
    /// key with a TTL, it gets [`Change::Reset`](crate::Change::Reset) and the whole state. A
    /// change made between two pages may be reported twice, mainly while a whole map is being
    /// reported.
    ///
    /// A page can be longer than `limit`, because batches are never split.
    ///
    /// ```
    /// # use plasmid_core::{Change, Config, Filter, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// let cursor = host.changes(None, 100, Filter::default()).cursor;
    /// host.set(b"color", b"red")?;
    /// host.set(b"color", b"blue")?;
    /// let changes = host.changes(Some(&cursor), 100, Filter::default());
    /// assert!(matches!(changes.list[..], [Change::Set { key: b"color", value: b"blue", .. }]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn changes(
        &mut self,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Changes<'_> {
        // On a node, the time passes between two ticks too.
        let shared_ms = self.data.state.shared_mut().keys.report_expiries();
        let View { env, copies, .. } = self.view();
        if copies.deadlines(env).is_some()
            && let Some(clock) = env.current_clock()
        {
            self.data.writer().delete_expired(clock.now_ms);
        }
        self.feed.read(&mut self.data.state, shared_ms, cursor, limit, filter)
    }

    /// A number that grows with every change that [`changes`](Host::changes) reports. While it
    /// stays the same, readers have nothing new to read.
    pub const fn change_count(&self) -> u64 {
        self.data.state.journal.changes()
    }

    /// The part of [`change_count`](Host::change_count) that was received from peers or caused by
    /// [`mark`](Host::mark). The host need not push these changes to its peers immediately.
    pub const fn learned_count(&self) -> u64 {
        self.learned
    }

    /// The part of [`change_count`](Host::change_count) that this host has caused itself.
    pub const fn written_count(&self) -> u64 {
        self.change_count() - self.learned
    }

    /// A number that grows with every change that concerns a failure detector: another participant
    /// joins, restarts, departs or writes its card, or one that is not marked as alive writes.
    pub const fn member_change_count(&self) -> u64 {
        self.data.state.view.copies.member_changes().0
    }

    /// Sets the member state of another participant. It appears in
    /// [`Participant::member_state`](crate::Participant::member_state) and in the change feed. It
    /// is local to this host: it is neither gossiped nor stored.
    ///
    /// A participant that starts a new generation, or comes back after it left, is alive again. For
    /// the host itself, and for participants that are not present, this does nothing.
    ///
    /// ```
    /// # use plasmid_core::{Change, Config, Filter, Host, MemberState, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// # let process = |nonce| Process { generation: 1, nonce, seed: 1 };
    /// let mut host = Host::new(b"a", process(1), Config::default())?;
    /// # let mut other = Host::new(b"b", process(2), Config::default())?;
    /// # other.set(b"color", b"red")?;
    /// # let syn = host.initiate(1400)?;
    /// # let answer = other.receive(&syn, 1400)?.message.unwrap_or_default();
    /// # host.receive(&answer, 1400)?;
    /// let cursor = host.changes(None, 100, Filter::default()).cursor;
    /// host.mark(b"b", MemberState::Failed);
    /// let changes = host.changes(Some(&cursor), 100, Filter::default());
    /// assert!(matches!(changes.list[..], [Change::Fail(_)]));
    /// # Ok(())
    /// # }
    /// ```
    pub fn mark(&mut self, participant: &[u8], state: MemberState) {
        let before = self.change_count();
        self.data.state.copies_mut().mark(participant, state);
        // A mark is not gossiped, so keep it out of `written_count`.
        self.learned += self.change_count() - before;
        self.pass_on();
    }
}

// Time and flow control.
impl Host {
    /// Sets the clock of the host to `now`, the time since 1970, and runs periodic maintenance.
    /// Call this about once a second. The host has no other clock. If the program's clock is set
    /// back, the host's clock continues from where it was. If it jumps ahead, values expire
    /// earlier. So call this only after the time of the machine is set.
    ///
    /// The host frees old messages, ended totals and the values of expired shared keys. It deletes
    /// its own expired values ([`set_expiring`](Host::set_expiring)), removes old tombstones
    /// ([`Config::tombstone_age`](crate::Config::tombstone_age)), and evicts
    /// participants that have been silent for too long
    /// ([`Config::evict_after`](crate::Config::evict_after), off by default). If it has yielded to
    /// another process with its id, it resumes writing when that process has been silent for a
    /// minute.
    pub fn tick(&mut self, now: Duration) {
        let before = self.data.state.env.clock;
        let (clock, step) = self.data.state.view.env.set_clock(millis(now));
        if step != Step::Forward {
            self.data.state.copies_mut().forget_future_generations();
        }
        self.data.state.shared_mut().tick(&mut self.data.sinks, before, clock, step);
        let now_ms = clock.now_ms;
        self.data.pass_time(clock.step_ms);
        self.identity.renew_if_due(&mut self.data.writer());
        self.data.state.copies_mut().show_evictions(now_ms);
        self.data.writer().start_deadlines(before, clock);
        self.data.state.view.env.untimed_above = None;
        self.data.writer().delete_expired(now_ms);
        self.pass_on();
        self.messages.tick(&mut self.data, clock.wall_ms, step);
        if step == Step::Back {
            self.totals.index_all(&self.data);
        }
        self.totals.tick(&mut self.data);
        self.data.writer().compact_old_tombstones(now_ms);
        self.silence.tick(&mut self.data.writer(), before, now_ms);
        self.pass_on();
    }

    /// Turns flow control on, with the number of writes that the program would like to make. 0
    /// turns it off, which is the default. See [`write_delay`](Host::write_delay).
    pub fn set_writes_per_minute(&mut self, desired: u64) {
        self.data.sinks.flow.get_or_insert_default().writes_per_minute = desired;
        self.data.sinks.flow.take_if(|_| desired == 0);
    }

    /// The time to wait before the next write, so that rounds in datagrams keep up. It counts from
    /// the last [`tick`](Host::tick), and is zero without flow control. This is only advice: the
    /// host refuses no write.
    pub fn write_delay(&self) -> Duration {
        Duration::from_millis(self.data.sinks.flow.as_deref().map_or(0, Flow::delay_ms))
    }
}

// Generations and secrets.
impl Host {
    /// Starts a new generation, above all that the host has seen for its id, and returns it. The
    /// host keeps its entries and versions.
    ///
    /// This clears [`Error::Conflict`] and [`Error::Left`], so the host can write again. After
    /// [`leave`](Host::leave), it rejoins with an empty map. A conflict also clears automatically
    /// when the other process has been silent for a minute. Call this to skip the wait if you know
    /// that the other process has stopped.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the generations are exhausted, and [`Error::Store`] if the host's file
    /// has failed.
    pub fn renew(&mut self) -> Result<u64, Error> {
        self.identity.renew(&mut self.data.writer())
    }

    /// Whether this process should [`rename`](Host::rename) itself to resolve an id conflict. The
    /// other process in the conflict gets `false`, and keeps the id.
    pub const fn should_rename(&self) -> bool {
        self.identity.should_rename()
    }

    /// Switches to another id and a new generation, and returns the generation. The host keeps its
    /// map, with all versions and deadlines, and its copies of other participants. Readers of the
    /// change feed start over ([`Change::Reset`](crate::Change::Reset)).
    ///
    /// This ends a conflict with another process permanently: the other one keeps the old id. To
    /// other hosts, this host is a new participant. They show its map under the old id too, until
    /// the other process has replaced it.
    ///
    /// # Errors
    ///
    /// [`Error::Conflict`] if a participant with that id is present. [`Error::Limit`] if the id
    /// does not have 1 to 128 bytes, or if the generations are exhausted. [`Error::Store`] if the
    /// host's file has failed or was closed.
    pub fn rename(&mut self, id: &[u8]) -> Result<u64, Error> {
        let generation = self.identity.rename(&mut self.data.writer(), id)?;
        self.pass_on();
        self.messages.on_renamed(&mut self.data);
        Ok(generation)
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
        if secrets.is_empty() {
            return Err(Error::NoSecret);
        }
        let config = Config { secrets, accept_unsealed: false, ..self.config().clone() };
        config.validate()?;
        self.data.state.view.env.config = Arc::new(config);
        Ok(())
    }

    /// The number of messages that the host has refused, by reason.
    pub const fn refused_messages(&self) -> RefusedMessages {
        self.refused
    }

    /// Counts a message that was refused with this error. [`Host::receive`] does so automatically.
    /// This is for programs that handle a message in [steps](Host::apply).
    pub fn note_refused(&mut self, error: &Error) {
        self.refused.count(error);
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

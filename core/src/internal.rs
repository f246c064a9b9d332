//! All that only the crate `plasmid` needs: the hooks of a node, and the reads of its command.
//!
//! A *node* runs a host on the network. A *push* sends new changes to a peer without a request. A
//! *total* is a cluster-wide sum, and a *share* is one process's part of it. A *visitor* is a host
//! that never joins the cluster, such as the command-line tool.
//!
//! Programs should not use this module or its methods, so the documentation hides them.

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::panic::AssertUnwindSafe;
use core::time::Duration;

use crate::config::millis;
use crate::error::Error;
use crate::gossiper::Gossiper;
use crate::gossiper::card::announce_stop;
use crate::ground::clock::TimeSource;
use crate::ground::env::Timekeeper;
use crate::host::Host;
use crate::host::steps::Answer;
use crate::maps::participant::Participant;
use crate::messages::envelope::ShutdownStage;
use crate::messages::queues::ReaderId;
use crate::persist::StoredCopies;
use crate::round::Excess;
use crate::round::flow::Flow;
use crate::seal::Secret;
use crate::shared::key::SharedKey;
use crate::shared::losses::FIRST_REAL_MS;
use crate::state::view::View;
use crate::stream::{Exchange, Stream};
use crate::visitors;
use crate::warnings::checks::{self, HostParts};
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::ShortId;

pub use crate::control::Control;
pub use crate::data::outbox::Source;
pub use crate::gossiper::confirmation::Confirmation;
pub use crate::gossiper::report::ChannelReport;
pub use crate::host::protocol::{Access, take_steps};
pub use crate::host::steps::{Applied, Opening};
pub use crate::monitoring::limits::{changed_limits, limit_disagreements, limit_lines};
pub use crate::monitoring::metrics::{Carrier, HostSample, Sample};
pub use crate::round::lack::{Lack, Lacks};
pub use crate::round::terms::{StreamTerms, Terms};
pub use crate::stream::cursor::Mark;
pub use crate::stream::endpoint::{Endpoint, RoundEnd};
pub use crate::stream::fanout::Fanout;
pub use crate::stream::pusher::{Backlog, Pusher};
pub use crate::text::{NotText, decode_text, decode_text_lossy};
pub use crate::totals::Room;
use crate::totals::Totals;
pub use crate::warnings::throttle::Throttle;
pub use crate::warnings::warning::Warning;
pub use crate::wire::flow::FlowReport;
pub use crate::wire::notice::{Invitation, Notice};
pub use crate::wire::push::Weight;
pub use crate::wire::receipt::{Objection, Question, Receipt};
pub use crate::wire::scope::Scope;
pub use crate::wire::time::SharedUsage;

#[doc(hidden)]
impl Host {
    // The life of a node.

    /// Lets the host record all changes for pushes from now on, although it has no stream yet.
    pub fn record_changes(&mut self) {
        self.forward_all_but(BTreeSet::new());
        self.data.sinks.outbox.is_used = true;
    }

    /// Whether `now` is so long before this host's start that, with this clock, the host would
    /// refuse its peers for having started too far in the future.
    pub fn is_too_early(&self, now: Duration) -> bool {
        self.view().is_too_early(now)
    }

    /// Whether this is the host of a node.
    pub const fn has_node(&self) -> bool {
        self.view().env.is_node()
    }

    /// Whether peers take the own map of this `generation`, as far as the host knows. A peer that
    /// has evicted it, or knows a later one, asks for none of its updates. So it seems to have all.
    /// That is true enough for a map without keys and messages.
    pub fn is_accepted_in(&self, generation: u64) -> bool {
        let own = self.view().own();
        own.log.keys() == 0 || generation == own.generation && !self.identity.awaits_renewal(own)
    }

    /// Makes this the host of a node, which must have ticked already. The host then calls `read`
    /// for the time since 1970 whenever it stamps a write or checks a TTL. It still needs ticks.
    pub fn follow_clock(&mut self, read: Arc<dyn Fn() -> Duration + Send + Sync>) {
        let env = &mut self.data.state.view.env;
        env.system_clock = Some(TimeSource::Running(AssertUnwindSafe(read)));
        env.timekeeper = Timekeeper::Node;
        self.data.state.shared_map.on_node_started(self.data.state.view.shared());
    }

    /// Makes a new host without a node call `read` for the time since 1970, and tick by itself.
    /// A clock that is not set yet, as on a device without a battery, changes nothing.
    pub fn follow_system_clock(&mut self, read: fn() -> Duration) {
        if millis(read()) >= FIRST_REAL_MS {
            let env = &mut self.data.state.view.env;
            env.system_clock = Some(TimeSource::Running(AssertUnwindSafe(Arc::new(read))));
            env.timekeeper = Timekeeper::System;
        }
    }

    /// Records whether the next ticks have a time of the program's own, or that of the system.
    pub const fn set_has_own_time(&mut self, has_own_time: bool) {
        let env = &mut self.data.state.view.env;
        if !env.is_node() {
            env.timekeeper = if has_own_time { Timekeeper::Program } else { Timekeeper::System };
        }
    }

    /// Whether the host can read the time by itself.
    pub const fn has_system_clock(&self) -> bool {
        self.view().env.system_clock.is_some()
    }

    /// Whether the host keeps any broadcast of its own, which a peer may still lack.
    pub fn has_messages(&self) -> bool {
        self.messages.poster.has_messages()
    }

    /// The version of the map entry that carries the last broadcast of this process, or 0.
    pub const fn last_message(&self) -> u64 {
        self.messages.poster.posted()
    }

    /// Whether no peer that is still present has acknowledged this host's last broadcast.
    pub fn has_unacked_messages(&self) -> bool {
        self.last_message() > 0 && self.acked_by(self.last_message()) == 0
    }

    /// Tells the peers which broadcast is this host's last, before the host leaves.
    pub fn end_messages(&mut self) {
        self.messages.mark(&mut self.data, ShutdownStage::Closing);
    }

    /// Records that all live members have the last broadcast, so a new node can take this id.
    pub fn note_messages_delivered(&mut self) {
        self.messages.poster.note_delivered();
    }

    /// Tells this host's subscribers that broadcasts of a member may be missing.
    pub fn report_gap(&mut self, member: &[u8]) {
        self.messages.report_gap(&self.data.state, member);
    }

    /// Sets whether the host's node is still looking for its cluster.
    pub const fn set_searching(&mut self, is_searching: bool) {
        self.is_searching = is_searching;
    }

    pub const fn is_searching(&self) -> bool {
        self.is_searching
    }

    /// Fails until the host's node or gossiper has the state of its cluster. A clear needs that,
    /// because it ends only what the host knows.
    ///
    /// # Errors
    ///
    /// [`Error::NotReady`].
    pub const fn check_ready(&self) -> Result<(), Error> {
        if self.is_searching { Err(Error::NotReady) } else { Ok(()) }
    }

    /// Writes what must outlast this process. Call this before it stops. [`leave`](Host::leave)
    /// does so.
    pub fn prepare_to_stop(&mut self) {
        self.hand_over();
    }

    /// Tells the members of a gossiper's cluster that this host closes, and may return.
    pub fn announce_stop(&mut self) -> Result<(), Error> {
        announce_stop(self)
    }

    /// Makes this process add to totals under the identity `slot`, which outlasts processes. It
    /// must have the earlier adds of that slot, and no other running process may have the slot.
    pub const fn set_slot(&mut self, slot: u64) {
        self.totals.node_slot = Some(slot);
    }

    /// Like `set_slot`, for a *lineage*: the processes that have used one state file in a row. The
    /// file must be as the last of them has left it.
    pub const fn set_lineage(&mut self, lineage: u64) {
        self.totals.lineage = Some(lineage);
    }

    /// Whether a shared key holds totals, so that a set or a delete leaves it as it is.
    pub fn holds_totals(&self, key: &[u8]) -> bool {
        self.totals.is_pack(&self.data, key)
    }

    /// Whether a set would have no effect, because the key holds totals. If the value has totals
    /// too, a set merges them.
    pub fn ignores_set(&self, key: &[u8], value: &[u8]) -> bool {
        self.holds_totals(key) && !Totals::has_records(value)
    }

    /// How many totals and how many shares the host holds, each with its limit.
    pub fn room_of_totals(&self) -> [Room; 2] {
        self.totals.rooms(&self.config().limits)
    }

    /// Like [`member_change_count`](Host::member_change_count), but counts this host too.
    pub const fn all_member_change_count(&self) -> u64 {
        self.data.state.view.copies.member_changes().0
            + self.data.state.view.copies.member_changes().1
    }

    /// The rate of writes that flow control allows, in bytes per 1,000 seconds.
    pub fn write_pace(&self) -> Option<u64> {
        self.data.sinks.flow.as_deref().map(Flow::pace)
    }

    /// Stops recording the changes that this host receives, because no peer would get them.
    pub const fn forward_nothing(&mut self) {
        self.data.sinks.outbox.is_forwarding = false;
    }

    /// Lets the changes that this host receives be pushed on, unless they come from `peers`.
    pub fn forward_all_but(&mut self, peers: BTreeSet<u64>) {
        self.data.sinks.outbox.is_forwarding = true;
        self.data.sinks.outbox.unforwarded = peers;
    }

    // The shared map.

    /// Like [`delete_shared`](Host::delete_shared), but a value that has not arrived yet is deleted
    /// only if it is older than the node. So a program that polls for a value, and removes it when
    /// it is there, does not destroy a value that is on its way. That holds also if an earlier
    /// value has arrived.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn take_shared(&mut self, key: &[u8]) -> Result<Option<u64>, Error> {
        self.start_clock();
        if self.totals.is_pack(&self.data, key) {
            return Ok(self.totals.hide_pack(&mut self.data, key));
        }
        let result = self.data.shared_writer().take(key);
        self.pass_on();
        result
    }

    /// Returns the value of a shared key. If it has none, writes `default` first. That write loses
    /// to each one that this host has not seen.
    ///
    /// # Errors
    ///
    /// The same as for [`set_shared`](Host::set_shared).
    pub fn shared_or_default(&mut self, key: &[u8], default: &[u8]) -> Result<Vec<u8>, Error> {
        if self.totals.is_pack(&self.data, key) {
            return Ok(self.view().get_shared(key).unwrap_or(default).to_vec());
        }
        let result = self.data.write_shared(|writer| writer.set_default(key, default));
        self.pass_on();
        result
    }

    /// Like [`get`](Host::get), but also sees the own writes that still wait for the disk.
    pub fn get_newest(&self, key: &[u8]) -> Option<&[u8]> {
        let update = self.data.own().log.get(key, &self.data.state.copies.hasher)?;
        // Only a visible value can have expired.
        if update.version > self.view().own().max_version { update.value } else { self.get(key) }
    }

    /// The number of shared sets and deletes that this process has made.
    pub const fn shared_write_count(&self) -> u64 {
        self.data.state.shared_map.counts().writes
    }

    /// The number of shared sets and deletes that this process has made, up to the last one that
    /// has not expired.
    pub fn unexpired_write_count(&self) -> u64 {
        self.data.state.shared_map.writes.unexpired_count(self.view().shared().now_ms())
    }

    /// Whether the host holds a value or a delete of a shared key that has not expired.
    pub fn has_unexpired_writes(&self) -> bool {
        let now_ms = self.data.state.shared().now_ms();
        self.view().shared_writes().any(|write| write.end_ms.is_none_or(|end_ms| now_ms < end_ms))
    }

    /// The number of shared sets and deletes that this process has made or received.
    pub const fn shared_change_count(&self) -> u64 {
        self.data.state.shared_map.counts().changes
    }

    /// Whether `version` is that of a shared write, and not of the host's own map.
    pub fn is_shared_version(&self, version: u64) -> bool {
        version > self.data.own().max_version && self.data.state.shared().could_be_shared(version)
    }

    // Warnings.

    /// Adds a warning for the program, unless the last one about its subject is too recent.
    pub fn add_warning(&mut self, warning: Warning) {
        self.warnings.add(warning, self.data.state.env.elapsed_ms);
    }

    /// Takes the next warning of a host without a node.
    pub fn take_warning(&mut self) -> Option<Warning> {
        // A new warning would replace a waiting one, whose count would then be lost.
        if self.warnings.is_empty() {
            self.run_checks();
        }
        self.warnings.take()
    }

    /// Takes the texts of all warnings, including those that only a node gives.
    pub fn take_warnings(&mut self) -> Vec<String> {
        let mut warnings = self.warnings.take_all();
        self.checks.run_for_node(&self.data.state, &mut self.warnings);
        self.run_checks();
        warnings.extend(self.warnings.take_all());
        warnings.iter().map(Warning::to_string).collect()
    }

    /// Returns a warning about the limit that has last made the host skip an update. Returns `None`
    /// if that has not happened since the last call.
    pub fn take_excess_warning(&mut self) -> Option<Warning> {
        let Excess { limit, id, is_shared } = self.reconciler.take_excess()?;
        Some(Warning::Excess { limit, id: id.into(), is_shared })
    }

    /// Describes the shared values that are *set aside*, if any: old values that this host keeps
    /// but hides, because the cluster has deleted or replaced them.
    pub fn set_aside_problem(&self) -> Option<String> {
        checks::set_aside(&self.data.state).as_ref().map(Warning::to_string)
    }

    /// Describes what is wrong with the host's state: values that are set aside, and totals near
    /// their limits.
    pub fn problems(&self) -> Vec<String> {
        let totals = self.room_of_totals().into_iter().filter_map(|room| room.problem());
        self.set_aside_problem().into_iter().chain(totals).collect()
    }

    /// Returns the last warning about each subject, oldest first, after its age in milliseconds.
    pub fn last_warnings(&self) -> impl Iterator<Item = (u64, &Warning)> {
        self.warnings.last(self.data.state.env.elapsed_ms)
    }

    fn run_checks(&mut self) {
        let parts =
            HostParts { state: &self.data.state, identity: &self.identity, totals: &self.totals };
        self.checks.run(parts, &mut self.warnings);
    }

    // Readers.

    /// Returns the cursor after all changes so far.
    pub fn skip_changes(&mut self) -> Vec<u8> {
        self.report_expired();
        self.data.expire_between_ticks();
        self.feed.end(&mut self.data.state)
    }

    /// Grows whenever a reader may have something new. A gap among messages needs no change.
    pub const fn news_count(&self) -> u64 {
        self.change_count() + self.messages.gap_count()
    }

    /// Returns the readers of messages whose queues have grown since the last call.
    pub fn take_filled_queues(&mut self) -> impl Iterator<Item = ReaderId> + use<> {
        self.messages.take_filled()
    }

    // Visitors.

    /// The start of the id of every visitor.
    pub const VISITOR_PREFIX: &'static [u8] = visitors::PREFIX;

    /// Whether the peer with this id is a visitor.
    pub fn is_visitor(&self, id: &[u8]) -> bool {
        visitors::is_visitor(self.view(), id)
    }

    /// Makes a visitor ask only for the keys in `scope`. Call this before the first message. It has
    /// no effect on any other host.
    pub fn set_scope(&mut self, scope: Scope) {
        self.data.state.view.own_scope = visitors::has_prefix(self.id()).then_some(scope);
    }

    /// Whether the host asks only for some keys.
    pub const fn has_scope(&self) -> bool {
        !self.data.state.view.has_whole_copies()
    }

    /// The room that the cluster's shared keys take. Peers report it only after `set_scope`.
    pub const fn reported_usage(&self) -> SharedUsage {
        self.reported_usage
    }

    /// Like [`evict`](Host::evict), but without a change of the host's own map. So only rounds
    /// carry the eviction, and no file stores it before the next tick.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`] and [`Error::OwnParticipant`].
    pub fn evict_as_visitor(&mut self, participant: &[u8]) -> Result<(), Error> {
        visitors::evict(&mut self.data, participant)?;
        self.pass_on();
        Ok(())
    }
}

#[doc(hidden)]
impl View {
    /// The generation and the visible version of the host's own map.
    pub fn reached(&self) -> (u64, u64) {
        self.own().reached()
    }

    /// The time since 1970 at which a participant's value with `version` ends, if it has a TTL.
    pub fn end_ms(&self, of: Participant<'_>, version: u64) -> Option<u64> {
        let expiry = if of.is_own { &self.copies.expiry } else { of.deadlines?.expiry };
        let deadline = expiry.get(version)?;
        let clock = self.env.current_clock()?;
        Some((deadline + clock.wall_ms).saturating_sub(clock.now_ms))
    }

    /// The generation and version of a copy, as peers see it. Readers see an eviction later.
    pub fn reached_by(&self, id: &[u8]) -> Option<(u64, u64)> {
        self.copy(id).map(|copy| copy.reached())
    }

    /// Returns the short id of a participant.
    pub fn short_id(&self, id: &[u8]) -> ShortId {
        self.env.short(id)
    }

    /// Returns the id of the participant with this short id, or the shared key and its writer.
    pub fn subject(&self, short: ShortId) -> Option<(&[u8], Option<&[u8]>)> {
        let copy = self.held(short)?;
        Some((copy.head().id, copy.write().map(|write| write.writer)))
    }

    /// The size of the entries of the host's own map, in bytes.
    pub fn own_bytes(&self) -> usize {
        self.own().log.len()
    }

    /// The highest version of any shared key so far.
    pub const fn newest_shared(&self) -> u64 {
        self.shared.newest()
    }

    /// Returns the newest write of a shared key.
    pub fn shared_write(&self, key: &[u8]) -> Option<SharedWrite<'_>> {
        write_of(self.shared().key(key).filter(|copy| !copy.is_set_aside())?)
    }

    /// Returns the milliseconds until the value of a shared key expires. The inner `None` is for a
    /// value without a TTL.
    pub fn shared_ttl_ms(&self, key: &[u8]) -> Option<Option<u64>> {
        // A deleted or expired key has a write, but no value.
        self.get_shared(key)?;
        let end_ms = self.shared_write(key)?.end_ms;
        Some(end_ms.map(|end_ms| end_ms.saturating_sub(self.shared().now_ms())))
    }

    /// Returns the newest write of each shared key, in no particular order.
    pub fn shared_writes(&self) -> impl Iterator<Item = SharedWrite<'_>> {
        self.shared()
            .keys()
            .filter(|(_, copy)| !copy.is_set_aside())
            .filter_map(|(_, copy)| write_of(copy))
    }

    /// Returns the values that are set aside, in no particular order.
    pub fn set_aside_writes(&self) -> impl Iterator<Item = SharedWrite<'_>> {
        self.shared()
            .keys()
            .filter(|(_, copy)| copy.is_set_aside())
            .filter_map(|(_, copy)| write_of(copy))
    }
}

#[doc(hidden)]
impl Participant<'_> {
    /// Whether the copy has all updates that this host knows to exist.
    pub fn is_complete(&self) -> bool {
        self.copy.extras.missed.is_none() && self.copy.horizon <= self.copy.max_version
    }
}

#[doc(hidden)]
impl Stream {
    /// The state machine, for a caller that has its own way to the host.
    pub fn into_end(self) -> Endpoint {
        self.end
    }

    /// Like `into_end`, but only borrows it.
    pub const fn end(&mut self) -> &mut Endpoint {
        &mut self.end
    }
}

#[doc(hidden)]
impl Exchange {
    /// The state machine, for a caller that has its own way to the host.
    pub fn into_end(self) -> Endpoint {
        self.end
    }

    /// Like `into_end`, but only borrows it.
    pub const fn end(&mut self) -> &mut Endpoint {
        &mut self.end
    }
}

#[doc(hidden)]
impl StoredCopies {
    /// Like `update`, but also stores the clock of a host that is idle.
    pub fn update_with_clock(&mut self, view: &View) -> Vec<u8> {
        let mut out = self.update(view);
        self.put_clock(&mut out, view);
        out
    }
}

#[doc(hidden)]
impl Terms {
    /// Lets the message say whether this host has lately skipped a write of the peer.
    pub const fn set_skipped(&mut self, has_skipped: bool) {
        self.has_skipped = has_skipped;
    }

    /// Whether a [decoded](Terms::decode) message is a push. It needs no answer.
    pub fn is_push(&self, message: &Message<'_>) -> bool {
        matches!(self.push_in(message), Ok(Some(_)))
    }
}

#[doc(hidden)]
impl Answer {
    /// Whether the received message came from another process that uses this host's id. Such a
    /// message is not answered.
    pub const fn is_for_twin(&self) -> bool {
        self.is_for_twin
    }

    /// Whether the received message was a push, which is not part of any round.
    pub const fn is_for_push(&self) -> bool {
        self.push.is_some()
    }

    /// Whether the received message contained updates that were new to this host.
    pub const fn is_for_news(&self) -> bool {
        self.cx.is_news
    }

    /// Whether the received message came from a read-only exchange, which drops all updates.
    pub const fn is_for_read_only_peer(&self) -> bool {
        self.features.is_read_only
    }

    /// Whether the received message or this answer has cut the round short.
    pub const fn is_cut(&self) -> bool {
        self.is_cut
    }

    /// The generation that the sender holds for this host's id, according to the received message.
    pub fn shown_generation(&self) -> Option<u64> {
        self.cx.own.map(|(generation, _)| generation)
    }

    /// Whether the host has skipped an update that the sender of the message may have written.
    pub const fn has_skipped_peer(&self) -> bool {
        self.cx.has_skipped_peer
    }

    /// Whether this answer declines the rest of the peer's updates in this round.
    pub const fn declines(&self) -> bool {
        self.cx.declines
    }

    /// Whether the received message has declined the rest of this host's updates.
    pub const fn is_declined(&self) -> bool {
        self.is_declined
    }

    /// The length of the answer before it is compressed. All limits of its size apply to that.
    pub const fn plain_len(&self) -> usize {
        self.cx.plain_len
    }

    /// Takes the updates that the received message has shown the peer of a stream to lack.
    pub fn take_lacks(&mut self) -> Vec<Lack> {
        core::mem::take(&mut self.lacks)
    }
}

impl Lacks {
    /// Records whether the peer's message has said that the peer has skipped a write.
    pub const fn note_skips(&mut self, answer: &Answer) {
        self.has_peer_skipped |= answer.has_peer_skipped;
    }

    /// Whether `peer` may lack a write of `host` that this round has offered, although the round
    /// `next` does not show that it refuses one.
    pub fn doubt_own_writes(&self, next: &Lacks, host: &Host, peer: &[u8]) -> bool {
        self.leave_doubt(next, host.view(), host.acked_version(peer).unwrap_or(0))
    }
}

#[doc(hidden)]
impl Secret {
    /// Removes the [`warning`](Secret::warning), for a binding that has shown it already.
    #[must_use]
    pub const fn without_warning(mut self) -> Secret {
        self.needs_warning = false;
        self
    }
}

#[doc(hidden)]
impl ParticipantDelta<'_> {
    /// Splits off the first entries, with about `len` bytes. The two parts are like the deltas of
    /// two successive messages. Returns `None` if no entry would be left.
    #[inline]
    pub fn split_first(&mut self, len: usize) -> Option<Self> {
        let (entries, to) = self.entries.split_first(len)?;
        let first = ParticipantDelta { entries, to, fragment: None, ..*self };
        self.from = to;
        self.keep = None;
        Some(first)
    }
}

#[doc(hidden)]
impl Gossiper {
    /// Asks up to `count` of these `members` to confirm the host's state. Repeat the call with the
    /// same ticket before each `transmit`, until enough have confirmed.
    pub fn confirm(&mut self, ticket: u64, count: usize, members: &BTreeSet<ShortId>) {
        self.ask(ticket, count, |member| members.contains(&member));
    }

    /// Whether a closed host still has to tell its members that it has stopped.
    pub fn is_stopping(&self, host: &Host) -> bool {
        host.has_stopped && self.is_in_last_moments(host)
    }

    /// Whether this host has found that it cannot call a live member.
    pub fn cannot_call(&self, member: ShortId) -> bool {
        self.is_out_of_reach(member)
    }

    /// Returns the numbers for monitoring.
    pub fn sample(&self, host: &Host) -> Sample {
        self.reporter(host).sample()
    }

    /// Describes the open channels.
    pub fn open_channels(&self, host: &Host) -> Vec<ChannelReport> {
        self.reporter(host).channels()
    }

    /// The time for which the gossiper has run, until its last call.
    pub const fn running_ms(&self) -> u64 {
        self.now
    }

    /// Whether some seed is this host itself, or leads to a member that answers.
    pub fn has_working_seed(&self) -> bool {
        self.reaches_a_seed()
    }

    /// Makes the timeout zero, because the host has written.
    pub const fn on_write(&mut self) {
        self.due = self.now;
    }

    /// Whether a channel is bringing the host's state to a member that should confirm it.
    pub fn is_handing_over(&self) -> bool {
        self.channels.is_confirming_any()
    }

    /// Takes the confirmation in the last received datagram.
    pub const fn take_confirmation(&mut self) -> Option<Confirmation> {
        self.confirmations.take_latest()
    }
}

impl Pusher {
    /// Whether some changes of the host have been neither pushed nor skipped.
    pub fn has_changes(&self, host: &Host) -> bool {
        self.cursor.is_behind(&host.data)
    }

    /// Starts the pushes before any round is complete. They carry the changes since the start of
    /// the last round, or else `all` that the host has recorded. Returns `false` if they have
    /// started before.
    pub fn start(&mut self, host: &Host, all: bool) -> bool {
        self.cursor.start(&host.data, all)
    }

    /// Passes over all changes so far, except those of the host's own map.
    pub fn skip(&mut self, host: &Host) {
        self.cursor.skip_outbox(&host.data);
    }

    /// Passes over all changes so far. The peer then needs a round for later ones of the own map.
    pub fn skip_all(&mut self, host: &Host) {
        self.cursor.skip_outbox(&host.data);
        self.cursor.skip_own(&host.data);
    }
}

#[doc(hidden)]
impl Message<'_> {
    /// The time by the sender's clock, in milliseconds since 1970. Only visitors get it.
    pub fn time_ms(&self) -> Option<u64> {
        Some(Extensions::time(self)?.wall_ms)
    }
}

/// The newest write of a shared key. It can be a delete, and its value can have expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SharedWrite<'a> {
    /// The key.
    pub key: &'a [u8],
    /// The value, or `None` for a delete and for an expired value that the host has freed.
    pub value: Option<&'a [u8]>,
    /// The id of the host that made the write.
    pub writer: &'a [u8],
    /// The version of the write.
    pub version: u64,
    /// The time of the write, in milliseconds since 1970.
    pub time_ms: u64,
    /// The time at which the value expires, if it has a TTL.
    pub end_ms: Option<u64>,
}

fn write_of(copy: SharedKey<'_>) -> Option<SharedWrite<'_>> {
    let write @ SharedValue { writer, value, .. } = copy.write()?;
    let version = copy.version;
    let end_ms = Some(write.expiry_ms()).filter(|end_ms| *end_ms > 0);
    Some(SharedWrite { key: copy.key, value, writer, version, time_ms: time_of(version), end_ms })
}

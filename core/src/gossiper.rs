//! Runs a whole cluster over any transport of datagrams. It has no thread, socket or clock.
//!
//! | Part | Decides |
//! |---|---|
//! | [`members`], [`member`] | which members have a [card](card), and which can be called |
//! | [`detector`] | which members are alive, from answers and cards |
//! | [`own_card`] | which doubts and relays this host publishes |
//! | [`cardless`] | whether a member without a card may have a gossiper |
//! | [`route`] | at which address to call a member, and whether its link has room |
//! | [`relays`] | which neighbours watch a member that some others cannot call |
//! | [`partners`] | which members get a call or a push |
//! | [`seeds`] | which addresses to try beside those of the members |
//! | [`clock`], [`schedule`] | how much time has passed, and when an interval starts |
//! | [`calls`], [`attempts`] | when to repeat a call, and which datagrams it then needs |
//! | [`call`], [`call_table`] | what a call is for, and which one an answer belongs to |
//! | [`congestion`] | when an answer counts as lost |
//! | [`arrival`], [`replies`] | what a message shows, and what its source gets in return |
//! | [`pulls`] | from which peer to fetch updates next |
//! | [`channels`] | which channels to open, to accept and to close |
//! | [`connections`] | which channel sends next |
//! | [`transfer`], [`session`] | what the rounds on one channel prove |
//! | [`pushes`] | when to send new changes to members that have not asked for them |
//! | [`repeats`] | which changes to push again beside a long transfer |
//! | [`confirmation`] | whether a member holds all that this host has |
//! | [`company`] | whether a host without a live member may still get one |
//! | [`outlet`] | when the next datagram may leave |
//! | [`readiness`] | whether the host has the state of its cluster |
//! | [`freshness`] | how old its state may be, and whether a link is too slow |
//! | [`report`] | what to tell the program |
//!
//! In a *round*, two hosts compare their states and exchange updates: Syn, SynAck, Ack. A *call* is
//! a round or a ping that is repeated until it is answered. A *pull* is a round with a peer that is
//! known to have updates. It continues on a *channel*, a reliable stream, if it does not fit into
//! datagrams. A *card* is the text in which a member publishes its address.
//!
//! This file connects the parts. All times are milliseconds in which the gossiper has run.

mod arrival;
mod attempts;
mod call;
mod call_table;
mod calls;
pub(crate) mod card;
mod cardless;
mod channels;
mod clock;
mod company;
mod compose;
pub(crate) mod config;
pub(crate) mod confirmation;
mod congestion;
mod connections;
mod detector;
mod freshness;
mod member;
mod members;
mod outlet;
mod own_card;
mod partners;
mod pulls;
mod pushes;
mod readiness;
mod relays;
mod repeats;
mod replies;
pub(crate) mod report;
mod route;
mod schedule;
mod seeds;
mod session;
mod steps;
mod transfer;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use fastrand::Rng;

use crate::data::Data;
use crate::error::Error;
use crate::gossiper::arrival::ReceivedMessage;
use crate::gossiper::attempts::Caller;
use crate::gossiper::call::{Call, Callee, Purpose};
use crate::gossiper::calls::Calls;
use crate::gossiper::channels::Channels;
use crate::gossiper::clock::{CallClock, TICK_MS};
use crate::gossiper::config::{GossiperConfig, Pace, check_address};
use crate::gossiper::confirmation::{Confirmations, farewell_ticket};
use crate::gossiper::connections::Path;
use crate::gossiper::detector::Detector;
use crate::gossiper::freshness::Freshness;
use crate::gossiper::members::Members;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::pulls::{Repeat, Running, Waiting};
use crate::gossiper::pushes::Pushes;
use crate::gossiper::readiness::Readiness;
use crate::gossiper::repeats::Repeats;
use crate::gossiper::replies::Replier;
use crate::gossiper::report::{GossiperMember, Reporter, Traffic};
use crate::gossiper::schedule::{Schedule, Situation};
use crate::gossiper::seeds::Seeds;
use crate::gossiper::session::Surroundings;
use crate::gossiper::steps::stays;
use crate::gossiper::transfer::{Goal, TransferOutcome};
use crate::ground::membership::Status;
use crate::host::Host;
use crate::host::steps::Answer;
use crate::round::terms::Terms;
use crate::warnings::warning::Warning;
use crate::wire::call::StartStage;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::packet::Packet;
use crate::wire::short::{ShortId, short_id};

/// By default, a host keeps the program's broadcasts for at least this many intervals.
const KEPT_ROUNDS: u64 = 20;

/// The number of members that a host asks at a time to confirm that it has left.
const FAREWELLS: usize = 3;

/// Finds the peers of a host, keeps it up to date, and notices which members have failed. The
/// program only carries the datagrams. An address is any bytes that the program can send to.
///
/// Pass the same host to every call. Each call [ticks](Host::tick) it with `now`, the time since
/// 1970.
///
/// ```
/// # use core::time::Duration;
/// # use plasmid_core::{Config, Gossiper, GossiperConfig, Host, Process};
/// # fn main() -> Result<(), plasmid_core::Error> {
/// let process = |nonce| Process { generation: 1, nonce, seed: nonce };
/// let mut a = Host::new(b"a", process(1), Config::default())?;
/// let mut b = Host::new(b"b", process(2), Config::default())?;
/// let mut at_a = Gossiper::new(&mut a, GossiperConfig::new("here").seed("there"))?;
/// let mut at_b = Gossiper::new(&mut b, GossiperConfig::new("there"))?;
/// b.set(b"shape", b"round")?;
///
/// let now = Duration::from_secs(1);
/// while let Some((_address, datagram)) = at_a.transmit(&mut a, now) {
///     at_b.receive(&mut b, &datagram, b"here", now)?;
///     while let Some((_address, datagram)) = at_b.transmit(&mut b, now) {
///         at_a.receive(&mut a, &datagram, b"there", now)?;
///     }
/// }
/// assert_eq!(a.participant(b"b").and_then(|b| b.get(b"shape")), Some(&b"round"[..]));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Gossiper {
    pace: Pace,
    rng: Rng,
    members: Members,
    detector: Detector,
    seeds: Seeds,
    calls: Calls,
    pub(crate) channels: Channels,
    pub(crate) confirmations: Confirmations,
    pushes: Pushes,
    repeats: Repeats,
    outlet: Outlet,
    readiness: Readiness,
    freshness: Freshness,
    traffic: Traffic,
    waiting: Waiting,
    clock: CallClock,
    schedule: Schedule,
    pub(crate) now: u64,
    /// The earliest time at which the gossiper has work to do.
    pub(crate) due: u64,
    /// The time at which the gossiper has noticed that its host is closed.
    stopped_at: Option<u64>,
}

impl Gossiper {
    /// Starts to gossip for a host, which must have no other gossiper. The gossiper writes the
    /// host's [card](Host::set_card), and [marks](Host::mark) the members that have a gossiper.
    /// A host that has left joins again.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if an address or an option is out of range. [`Error::BudgetTooSmall`] as
    /// for [`Host::initiate`].
    pub fn new(host: &mut Host, config: GossiperConfig) -> Result<Self, Error> {
        let pace = config.pace(host.view())?;
        let seeds = Seeds::new(&config)?;
        if host.view().own().status == Status::Left {
            host.renew()?;
        }
        host.is_searching = true;
        host.messages.keep_by_default(KEPT_ROUNDS * pace.interval_ms);
        if host.config().evict_after.is_none() {
            Arc::make_mut(&mut host.data.state.view.env.config).evict_after =
                config.eviction(&pace);
        }
        Ok(Gossiper {
            pace,
            // Mix in the nonce and the id, so that processes with the same random seed do not
            // choose the same tokens. A token matches an answer with its call.
            rng: Rng::with_seed(
                host.data.state.rng.u64(..) ^ short_id(host.view().env.nonce, host.id()),
            ),
            pushes: Pushes::new(&mut host.data),
            repeats: Repeats::new(&host.data),
            members: Members::new(host.view(), pace),
            detector: Detector::new(host, config.address, &pace),
            seeds,
            calls: Calls::new(pace),
            channels: Channels::new(pace, host.data.state.rng.u64(..) ^ host.view().env.nonce),
            confirmations: Confirmations::default(),
            outlet: Outlet::new(pace),
            readiness: Readiness::new(pace),
            freshness: Freshness::new(pace),
            traffic: Traffic::default(),
            waiting: Waiting::default(),
            clock: CallClock::new(pace),
            schedule: Schedule::new(pace),
            now: 0,
            due: 0,
            stopped_at: None,
        })
    }

    /// The address at which the other members reach this one.
    pub fn address(&self) -> &[u8] {
        &self.detector.own_card().card().address
    }

    /// Adds an address at which a member may be found. The next `transmit` calls it, even if it is
    /// a seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] unless the address has 1 to 255 bytes.
    pub fn add_seed(&mut self, address: &[u8]) -> Result<(), Error> {
        self.due = self.now;
        self.seeds.add(address)
    }

    /// Stops calling an address as a seed. A member at that address stays a member.
    pub fn remove_seed(&mut self, address: &[u8]) {
        self.seeds.remove(address);
        self.calls.end_seed(address);
    }

    /// Handles a datagram from the address `sender`. Call [`transmit`](Gossiper::transmit) next.
    ///
    /// # Errors
    ///
    /// Those of [`Host::receive`], and [`Error::Limit`] unless `sender` has 1 to 255 bytes. The
    /// datagram is then dropped and counted, and the gossiper goes on.
    pub fn receive(
        &mut self,
        host: &mut Host,
        datagram: &[u8],
        sender: &[u8],
        now: Duration,
    ) -> Result<(), Error> {
        self.tick(host, now);
        self.due = self.now;
        self.confirmations.take_latest();
        self.traffic.datagrams_in += 1;
        self.traffic.bytes_in += datagram.len() as u64;
        let result = check_address(sender).and_then(|()| self.on_datagram(host, datagram, sender));
        result.inspect_err(|error| {
            host.note_refused(error);
            // Noise lacks a seal too, but only a real message points to a host without the secret.
            let noise =
                if *error == Error::Unsealed { Message::decode(datagram).err() } else { None };
            let error = noise.unwrap_or(*error);
            host.add_warning(Warning::DroppedDatagram { sender: sender.into(), error });
        })
    }

    /// Returns the next address and the datagram to send there. Call this until it returns `None`:
    /// after [`receive`](Gossiper::receive), after a write, and at the
    /// [timeout](Gossiper::timeout).
    pub fn transmit(&mut self, host: &mut Host, now: Duration) -> Option<(Vec<u8>, Vec<u8>)> {
        self.tick(host, now);
        let (address, datagram) = self.outlet.take().or_else(|| {
            self.work(host);
            self.outlet.take()
        })?;
        self.traffic.datagrams_out += 1;
        self.traffic.bytes_out += datagram.len() as u64;
        Some((address, datagram))
    }

    /// The time from the last call until [`transmit`](Gossiper::transmit) has work, if nothing
    /// arrives and nothing is written. It is at most a second.
    pub fn timeout(&self) -> Duration {
        let wait_ms = self.due.saturating_sub(self.now).min(TICK_MS);
        Duration::from_millis(self.outlet.wait_ms().map_or(wait_ms, |it| it.min(wait_ms)))
    }

    /// Whether the host has the members and the keys of its cluster. It stays ready.
    ///
    /// By default, the first hosts of a cluster are ready after three seconds. A host whose seeds
    /// are all silent does not become ready, unless it is one of its seeds.
    pub fn is_ready(&self) -> bool {
        self.readiness.stage() == StartStage::Ready
    }

    /// Returns all members that have not left or been evicted, including this host, sorted by id.
    pub fn members(&self, host: &Host) -> Vec<GossiperMember> {
        self.reporter(host).members()
    }

    /// Returns the names and values of all numbers for monitoring, such as `members_alive` and
    /// `bytes_in`. Later versions can add names.
    pub fn counters(&self, host: &Host) -> Vec<(&'static str, u64)> {
        self.reporter(host).sample().counters()
    }

    /// Returns a message for each current problem, such as a silent seed, a sender with another
    /// secret, a slow link, or members with different limits.
    pub fn problems(&self, host: &Host) -> Vec<String> {
        self.reporter(host).problems()
    }

    pub(crate) fn reporter<'a>(&'a self, host: &'a Host) -> Reporter<'a> {
        Reporter {
            host,
            pace: &self.pace,
            members: &self.members,
            detector: &self.detector,
            seeds: &self.seeds,
            channels: &self.channels,
            readiness: &self.readiness,
            freshness: &self.freshness,
            traffic: &self.traffic,
            now: self.now,
        }
    }

    /// Whether the program can stop after [`Host::leave`]. That is so when a member that stays has
    /// confirmed the host's whole state, or when nobody is left to tell.
    ///
    /// Give the wait a deadline. A host that has written shared keys, totals or messages also
    /// waits for its failed members and its silent seeds, because it may itself be cut off. If it
    /// has left, it waits for its stopped members too.
    pub fn has_left(&self, host: &Host) -> bool {
        let is_last = self.members.live().is_empty()
            && self.detector.cards_due(host).is_none()
            && (host.has_stopped || !self.is_searching(host))
            && !company::must_await_absent(host, &self.members, &self.seeds, self.is_ready());
        !stays(host)
            && (is_last && host.has_stopped || !self.pushes.has_news(&host.data))
            && self.outlet.wait_ms().is_none()
            && (self.confirmations.has_farewell(host) || is_last)
    }

    /// Whether the gossiper of a closed host should go on, so that its members learn of that.
    pub(crate) fn is_in_last_moments(&self, host: &Host) -> bool {
        match self.stopped_at {
            Some(at) => self.now < at + 2 * self.pace.interval_ms.max(1000),
            None => !self.members.live().is_empty() || !self.has_left(host),
        }
    }

    /// Whether the host may still discover members through its seed addresses.
    fn is_searching(&self, host: &Host) -> bool {
        let may_join = |peer| company::may_become_member(host, peer, self.is_ready());
        let mut heard = self.seeds.heard_since(self.now.saturating_sub(self.pace.timeout_ms));
        self.is_pulling()
            || !self.seeds.are_tried()
            || self.members.live().is_empty() && heard.any(may_join)
    }

    /// Asks up to `count` of the members that `is_open` accepts for a [`Confirmation`]. A call with
    /// the same ticket asks again only after a while.
    pub(crate) fn ask(&mut self, ticket: u64, count: usize, is_open: impl Fn(ShortId) -> bool) {
        if !self.confirmations.begin_asking(ticket, self.pace.retry_ms(), self.now) {
            return;
        }
        for callee in partners::pick(&self.members, &mut self.rng, count, is_open) {
            if let Some(member) = callee.member
                && !self.channels.is_confirming(member)
            {
                self.confirmations.begin(member, ticket);
                self.call(callee, Purpose::Confirm);
            }
        }
    }

    pub(crate) fn reaches_a_seed(&self) -> bool {
        self.seeds.has_working(|it| self.members.is_in_reach(it) && !self.calls.is_repeating(it))
    }

    pub(crate) fn is_out_of_reach(&self, member: ShortId) -> bool {
        self.members.undoubted(member).is_some() && !self.members.is_callable(member)
    }

    fn tick(&mut self, host: &mut Host, now: Duration) {
        let Some(step) = self.clock.advance(now) else { return };
        if step.ends_pause {
            // The peers have given up their channels to this host, and their calls.
            self.channels.clear();
            self.outlet.clear();
        }
        self.now += step.ms;
        self.outlet.on_time(step.ms);
        host.tick(now);
    }

    fn call(&mut self, callee: Callee, purpose: Purpose) {
        self.calls.start(callee, purpose, self.rng.u64(..), self.now);
    }
}

// What arrives.
impl Gossiper {
    fn on_datagram(&mut self, host: &mut Host, bytes: &[u8], source: &[u8]) -> Result<(), Error> {
        let mut terms = host.view().datagram_terms(self.pace.budget)?;
        let opened = terms.unpack(bytes)?;
        if Packet::is_packet(&opened) {
            let path = Path { address: source.into(), is_sealed: terms.is_sealed };
            self.on_packet(host, Packet::decode(&opened)?, path, bytes.len());
            return Ok(());
        }
        let mut message = terms.decode(&opened)?;
        steps::spare_closed_host(host, &mut message);
        let call = self.calls.on_answer(&message, bytes.len(), source, self.now);
        let is_sealed = terms.is_sealed;
        let arrival = ReceivedMessage { message, source, len: bytes.len(), is_sealed, call };
        self.on_message(host, &arrival, terms);
        Ok(())
    }

    fn on_packet(&mut self, host: &mut Host, packet: Packet<'_>, path: Path, len: usize) {
        let (channels, outlet, around) = &mut self.channel_parts(host);
        let result = channels.receive(around, outlet, packet, &path);
        self.calls.on_packet(len, self.now);
        match result {
            Ok(Some(TransferOutcome::Synced { started_at, stage, .. })) => {
                self.readiness.on_complete_round(stage, self.now);
                self.freshness.on_complete_round(started_at);
            }
            Ok(Some(TransferOutcome::Confirmed(confirmation))) => {
                self.confirmations.add(host, confirmation)
            }
            Ok(Some(
                TransferOutcome::Undecoded { peer, .. } | TransferOutcome::Yielded { peer },
            )) => {
                if let Some(callee) = self.members.callee(peer) {
                    self.waiting.add(callee, 0, false);
                }
            }
            Ok(Some(TransferOutcome::Unproven) | None) => {}
            // The packet itself was valid, and may have completed other messages before.
            Err(error) => {
                host.note_refused(&error);
                host.add_warning(Warning::DroppedDatagram { sender: path.address, error });
            }
        }
    }

    /// Handles a message in this order: what it proves about its sender, its updates, what these
    /// prove about the two states, the reply, and the rest of the round.
    fn on_message(&mut self, host: &mut Host, arrival: &ReceivedMessage<'_>, mut terms: Terms) {
        let ReceivedMessage { message, call, .. } = arrival;
        let is_loading = !self.is_ready() && self.channels.is_pull_flowing(self.now);
        match call {
            Some(call) => self.on_answer(host, call, message.sender.short),
            None => self.replier().on_request(host, arrival, is_loading, &mut terms),
        }
        if arrival.has_proven_source() {
            // A short answer would leave no room for a reply, such as an objection to its value.
            terms.budget = terms.full_budget;
        }
        let is_elder = self.readiness.is_founder() && arrival.is_from_unknown_elder(host.view());
        terms.stage = self.readiness.stage();
        terms.accepts_channels = stays(host);
        let (mut answer, _) = steps::take(host, &mut self.members, message, &terms, self.now);
        if message.sender.short == host.view().own_short() {
            return self.on_own_id(host, arrival, &answer);
        }
        if is_elder && answer.may_lack_host {
            host.add_warning(Warning::OlderCluster { address: arrival.source.into() });
        }
        self.follow_peer(host, arrival, &answer);
        let mut goal = self.follow_request_to_confirm(host, arrival, &answer);
        if goal.is_some() && !arrival.has_proven_source() {
            // The few bytes that this source may get must open the channel, which replaces the Ack.
            answer.message = None;
        }
        let reply_len = self.replier().reply(host, arrival, &mut answer, &terms);
        let may_end = host.has_stopped || self.confirmations.has_farewell(host);
        if !may_end && arrival.needs_channel(host.view(), &answer, self.readiness.stage()) {
            goal.get_or_insert(Goal::Pull);
        }
        if let Some(goal) = goal {
            let has_opened = self.open(host, arrival, goal, &answer, reply_len);
            if has_opened {
                self.waiting.remove(message.sender.short);
            } else {
                self.pull_again(arrival, reply_len > 0);
            }
        } else if self.needs_pull(arrival, &answer) {
            self.pull_again(arrival, reply_len > 0);
        }
    }

    /// Whether to call the sender of a message for its updates, or for the proof of readiness.
    fn needs_pull(&self, arrival: &ReceivedMessage<'_>, answer: &Answer) -> bool {
        let is_loading = self.readiness.is_loading(self.now);
        let has_pull = self.calls.is_pulling() || self.channels.is_pulling();
        arrival.has_more(answer, is_loading)
            || is_loading && arrival.is_ready_members_round() && !has_pull
    }

    /// Whether a first round with a seed or a pull is under way.
    fn is_pulling(&self) -> bool {
        self.calls.is_searching() || self.channels.is_pulling()
    }

    fn channel_parts<'a>(
        &'a mut self,
        host: &'a mut Host,
    ) -> (&'a mut Channels, &'a mut Outlet, Surroundings<'a>) {
        // A host that is still loading would have to compare its whole state for each new pull.
        let has_news = self.waiting.has_news() || self.calls.is_pulling();
        let has_waiting_news = self.is_ready() && has_news;
        let whole_pushes_since = self.pushes.whole_since();
        let Gossiper { members, channels, outlet, readiness, now, .. } = self;
        let stage = readiness.stage();
        let around =
            Surroundings { host, members, stage, has_waiting_news, whole_pushes_since, now: *now };
        (channels, outlet, around)
    }

    fn replier(&mut self) -> Replier<'_> {
        let slow_source = self.freshness.slow_source();
        let Gossiper { pace, rng, members, detector, calls, outlet, now, .. } = self;
        Replier { pace: *pace, rng, members, detector, calls, outlet, slow_source, now: *now }
    }

    /// The called address leads to this host itself, or to another process with its id.
    fn on_own_id(&mut self, host: &mut Host, arrival: &ReceivedMessage<'_>, answer: &Answer) {
        if let Some(address) = self.calls.on_own_call(Extensions::call(&arrival.message)) {
            self.seeds.on_answer(&address, arrival.message.sender.short, self.now);
        } else if answer.is_for_twin {
            let id = host.id().to_vec();
            host.add_warning(Warning::DuplicateIdAt { id, address: arrival.source.into() });
        }
    }

    /// Records what a message shows about its sender and about this host's readiness.
    fn follow_peer(&mut self, host: &mut Host, arrival: &ReceivedMessage<'_>, answer: &Answer) {
        let message = &arrival.message;
        let has_gossiper = Extensions::call(message).is_some();
        if message.kind != Kind::Ack && (arrival.call.is_some() || has_gossiper) {
            self.readiness.on_peer(Extensions::stage(message), self.now);
        }
        if message.kind != Kind::Ack && !has_gossiper {
            self.detector.on_plain_round(message.sender.short);
        }
        let Some(call) = &arrival.call else { return };
        self.channels.on_answer(message.sender, call.callee.trip_ms, self.now);
        if has_gossiper {
            self.members.meet(host.view(), message.sender.short, &call.callee.address, self.now);
        }
        if let Some(member) = self.members.get_mut(message.sender.short) {
            member.slow_source = arrival.slow_source();
        }
        if message.kind == Kind::SynAck && !host.has_stopped {
            self.traffic.rounds += 1;
            if arrival.is_complete(answer) {
                self.freshness.on_complete_round(self.now.saturating_sub(call.callee.trip_ms));
            }
            steps::follow_corrected_clock(host, message);
            if !answer.cx.has_skipped {
                let lacks_ledger = arrival.offers_ledger(host.view());
                self.readiness.on_answer(host.view(), message, lacks_ledger, self.now);
            }
        }
    }

    /// Handles the answer to a request to confirm. Returns a goal if that needs a channel.
    fn follow_request_to_confirm(
        &mut self,
        host: &Host,
        arrival: &ReceivedMessage<'_>,
        answer: &Answer,
    ) -> Option<Goal> {
        if arrival.call.as_ref()?.purpose != Purpose::Confirm {
            return None;
        }
        let has_dead_values = !answer.lacks.is_empty();
        self.confirmations.on_answer(host, &arrival.message, has_dead_values).map(Goal::Confirm)
    }

    /// Records that `peer` has answered a call, which proves its life and its address.
    fn on_answer(&mut self, host: &mut Host, call: &Call, peer: ShortId) {
        let address = &call.callee.address;
        let was_live = self.members.get(peer).is_some_and(|it| it.health.is_live());
        self.seeds.on_answer(address, peer, self.now);
        if self.detector.on_answer(host, &mut self.members, peer, &call.callee, self.now) {
            self.calls.redirect(peer, address);
            self.channels.redirect(peer, address);
        }
        if call.purpose == Purpose::Push {
            self.repeats.on_answer(peer);
        }
        if call.loses_all_rounds() {
            host.add_warning(Warning::OnlySmallDatagrams { address: address.to_vec() });
        }
        // A stranger was pinged because it may have updates, and may now get more than a ping.
        let is_new_seed = call.purpose == Purpose::Knock && !was_live;
        if is_new_seed || call.purpose == Purpose::Challenge && call.callee.member.is_none() {
            self.call(call.callee.clone(), Purpose::Pull);
        }
    }
}

// Pulls.
impl Gossiper {
    /// Opens a channel to the source of an answer, which has got `reply_len` bytes in return.
    fn open(
        &mut self,
        host: &mut Host,
        arrival: &ReceivedMessage<'_>,
        goal: Goal,
        answer: &Answer,
        reply_len: usize,
    ) -> bool {
        let Some(peer) = arrival.answerer(answer, reply_len) else { return false };
        let member = peer.sender.short;
        let full_trip_ms = arrival.full_trip_ms(self.pace.budget);
        let is_admitted = self.pulls().admit_channel(member, full_trip_ms);
        if matches!(goal, Goal::Pull) && !is_admitted {
            return false;
        }
        host.reconciler.end_sweep();
        if matches!(goal, Goal::Confirm(_)) {
            // A pin can hold an older state than the one to confirm. A later pin cannot.
            host.data.state.view.pins.release(member);
        }
        let has_opened = self.channels.open(host, peer, goal, self.repeats.recent(), self.now);
        if has_opened {
            self.calls.end_pull(member);
        }
        has_opened
    }

    fn pulls(&self) -> Running<'_> {
        Running {
            pace: self.pace,
            calls: &self.calls,
            channels: &self.channels,
            is_ready: self.is_ready(),
            now: self.now,
        }
    }

    /// Plans another round with the sender of a message.
    fn pull_again(&mut self, arrival: &ReceivedMessage<'_>, has_replied: bool) {
        match pulls::repeat(arrival, &self.members, &self.pace) {
            Repeat::Pull(callee) => {
                let trip_ms = arrival.full_trip_ms(self.pace.budget);
                self.waiting.add(callee, trip_ms, arrival.tells_of_news());
            }
            Repeat::InPlaceOfReply(callee, purpose) if !has_replied => self.call(callee, purpose),
            Repeat::InPlaceOfReply(..) => {}
        }
    }

    /// The closed pull may have been the only way for some news, so its peer waits for its turn.
    fn postpone_needless_pull(&mut self, host: &mut Host) {
        if let Some(peer) = self.channels.end_needless_pull(host, &mut self.outlet, self.now)
            && let Some(callee) = self.members.callee(peer)
        {
            self.waiting.add(callee, 0, true);
        }
    }

    fn start_waiting_pull(&mut self) {
        if self.pace.bytes_per_second > 0 && self.calls.awaits_updates() {
            return;
        }
        if let Some(at) = self.waiting.first_admitted(&self.pulls()) {
            let callee = self.waiting.take(at);
            self.call(callee, Purpose::Pull);
        }
    }
}

// What the gossiper sends by itself.
impl Gossiper {
    /// Does what is due. Verdicts come first, because they change the card and the choice of peers.
    /// Then the outlet goes to pushes, to calls, and last to the channels, which take any room.
    fn work(&mut self, host: &mut Host) {
        let is_round_due = self.now >= self.schedule.due();
        self.judge_members(host, is_round_due);
        while let Some(seed) = self.seeds.take_new() {
            self.calls.end_seed(&seed);
            self.call(Callee::stranger(seed, &self.pace), Purpose::Seed);
        }
        self.start_waiting_pull();
        if is_round_due {
            if !self.is_pulling() {
                self.detector.meet_cardless(host.view(), &mut self.members, self.now);
            }
            self.start_rounds(host);
            self.repeat_pushes(&host.data);
            self.freshness.on_interval(&self.members, self.channels.oldest_pull(), self.now);
            self.warn(host);
        }
        if is_round_due || self.now >= self.schedule.watch_due() {
            self.watch_neighbours();
        }
        self.say_farewell(host);
        self.update_readiness(host);
        host.is_searching = !self.is_ready();
        self.push(&mut host.data);
        self.caller().send_attempts(host);
        self.postpone_needless_pull(host);
        let (channels, outlet, around) = &mut self.channel_parts(host);
        channels.transmit(around, outlet);
        // A relay delays its push until a pull ends, and `transmit` may just have ended one.
        self.push(&mut host.data);
        self.due = self.next_due(host);
    }

    /// Warns of the problems that show in no single datagram.
    fn warn(&self, host: &mut Host) {
        self.detector.own_card().check(host);
        if self.members.have_all_failed() {
            host.add_warning(Warning::Alone);
        }
        if self.readiness.is_late(self.now) {
            host.add_warning(Warning::NotReady);
        }
        if let Some(warning) = self.reporter(host).slow_links() {
            host.add_warning(warning);
        }
    }

    fn next_due(&self, host: &Host) -> u64 {
        let calls = if self.outlet.has_room_for_call() { self.calls.due() } else { None };
        let channels = self.channels.due(self.now + self.outlet.channel_wait_ms());
        let asking = Some(self.confirmations.due());
        let watching = Some(self.schedule.watch_due());
        let judging = self.detector.due(host, &self.members);
        let later = [judging, self.pushes.due(&host.data), asking, watching];
        let later = later.into_iter().flatten().filter(|at| *at > self.now);
        later.chain(calls).chain(channels).fold(self.schedule.due(), u64::min)
    }

    /// Reads the cards and the calls without an answer, and publishes the host's own card.
    fn judge_members(&mut self, host: &mut Host, is_round_due: bool) {
        let now = self.now;
        for call in self.calls.take_silent(now) {
            self.seeds.on_silence(&call.callee.address, call.started);
            // Warn of a seed after its first call, and again for as long as the host is alone.
            let is_first = call.purpose == Purpose::Seed;
            let is_alone = self.members.live().is_empty() && call.purpose != Purpose::Knock;
            if (is_first || is_alone)
                && self.seeds.failing(&self.pace, now).any(|seed| seed == call.callee.address)
            {
                host.add_warning(Warning::SilentSeed { address: call.callee.address.to_vec() });
            }
            self.detector.on_silence(call);
        }
        if self.detector.due(host, &self.members).is_some_and(|due| due <= now)
            || is_round_due && self.detector.has_work(host, &self.members)
        {
            let new_calls = self.detector.judge(host, &mut self.members, now);
            self.calls.retain(|call| detector::is_needed(&self.members, call));
            new_calls.into_iter().for_each(|(callee, purpose)| self.call(callee, purpose));
        }
        // Brief rounds pass no signs of life on. Only a member that has failed is evicted.
        if is_round_due && host.silence.needs_signs() {
            let mut copies = host.data.state.copies_mut();
            self.members.live().iter().for_each(|member| copies.excuse_silence(*member));
        }
        self.confirmations.retain(|member| self.calls.is_confirming(member));
        self.detector.publish(host);
    }

    /// Asks members to confirm the final state of a host that has left or stopped.
    fn say_farewell(&mut self, host: &mut Host) {
        if host.has_stopped {
            self.stopped_at.get_or_insert(self.now);
        }
        let is_going = host.has_stopped || host.view().own().status == Status::Left;
        if !is_going {
            return;
        }
        let ticket = farewell_ticket(host);
        if self.confirmations.has_farewell(host) {
            self.channels.close_after_farewell(host, &mut self.outlet, ticket);
            return;
        }
        self.ask(ticket, FAREWELLS, |_| true);
        // A pull would fill this host's link, and so delay the answers.
        for member in self.confirmations.asked() {
            self.channels.close_pull(host, &mut self.outlet, member);
        }
    }

    fn update_readiness(&mut self, host: &Host) {
        if self.is_ready() {
            return;
        }
        self.readiness.follow_source(host.view(), self.now);
        let is_live = |it| it == host.view().own_short() || self.members.is_in_reach(it);
        let has_searched = !self.calls.awaits_seed() && self.seeds.lead_to(is_live);
        let has_maps = |time| self.members.have_arrived(host.view(), time);
        let has_source =
            |time| self.members.has_source(time) || self.detector.cards_due(host).is_some();
        self.readiness.update(has_searched, has_maps, has_source, self.now);
    }

    /// Starts the calls of one interval.
    fn start_rounds(&mut self, host: &mut Host) {
        let has_searched = self.readiness.stage() == StartStage::Searched;
        let has_found_nobody = has_searched && self.members.live().is_empty();
        self.schedule.start_interval(&mut self.rng, has_found_nobody, self.now);
        let interval = self.clock.interval();
        let Gossiper { schedule, members, calls, channels, rng, .. } = self;
        let situation = Situation { interval, is_looking: false, calls, channels };
        for (callee, mut purpose) in schedule.insiders(&situation, members, rng) {
            let Some(member) = callee.member else { continue };
            self.members.check_address(host, member, self.detector.own_card().card());
            if purpose == Purpose::Round && !self.reserve_round(member, callee.trip_ms) {
                purpose = Purpose::Ping;
            }
            self.call(callee, purpose);
        }
        // Only a call can show that the peer of a stalled channel has failed.
        for peer in self.channels.stalled_peers(self.now) {
            if let Some(callee) = self.members.callee(peer) {
                self.call(callee, Purpose::Ping);
            }
        }
        let is_looking = has_searched && self.calls.has_room(self.now);
        let Gossiper { schedule, members, seeds, calls, channels, rng, now, .. } = self;
        let situation = Situation { interval, is_looking, calls, channels };
        for (callee, purpose) in schedule.outsiders(&situation, members, seeds, rng, *now) {
            self.call(callee, purpose);
        }
    }

    fn repeat_pushes(&mut self, data: &Data) {
        let Ok(terms) = data.state.syn_terms(self.pace.budget) else { return };
        for peer in self.repeats.start_interval(data, self.channels.long_busy_peers(self.now)) {
            if let Some(callee) = self.members.callee(peer)
                && let Some(push) = self.repeats.push(data, peer, &terms)
                && push.len() <= self.outlet.spare_bytes()
                && self.members.spend(peer, push.len(), self.now)
                && self.calls.start(callee, Purpose::Push, self.rng.u64(..), self.now)
            {
                self.repeats.on_call(peer, &push);
            }
        }
    }

    fn watch_neighbours(&mut self) {
        for callee in self.schedule.quiet_neighbours(&self.members, self.now) {
            if !self.calls.has_round_with(&callee) {
                self.call(callee, Purpose::Ping);
            }
        }
    }

    /// Returns whether both links have room for a round with a member, and takes that room.
    fn reserve_round(&mut self, member: ShortId, trip_ms: u64) -> bool {
        // A round would fetch what a pull is bringing.
        self.calls.has_room(self.now)
            && !self.channels.is_long_busy_with(member, self.now)
            && self.pulls().admit(Some(member), trip_ms)
            && self.members.spend(member, self.pace.budget, self.now)
    }

    fn push(&mut self, data: &mut Data) {
        let is_loading_from =
            |peer| self.channels.is_receiving_from(peer) || self.calls.is_pulling_from(peer);
        let is_relay = self.members.is_own_host_relay();
        if let Some(news) = self.pushes.next(data, &self.pace, self.now, is_relay, is_loading_from)
        {
            news.send(&mut self.members, &mut self.outlet, &mut self.rng, self.now);
        }
    }

    fn caller(&mut self) -> Caller<'_> {
        Caller {
            pace: self.pace,
            stage: self.readiness.stage(),
            rng: &mut self.rng,
            members: &mut self.members,
            detector: &mut self.detector,
            calls: &mut self.calls,
            channels: &self.channels,
            confirmations: &mut self.confirmations,
            repeats: &mut self.repeats,
            outlet: &mut self.outlet,
            now: self.now,
        }
    }
}

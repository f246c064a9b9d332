//! Runs a whole cluster over any transport of datagrams. It has no thread, socket or clock.
//!
//! | Part | Decides |
//! |---|---|
//! | [`members`] | who is alive, from answers and gossiped [cards](card) |
//! | [`route`] | at which address to call a member, and whether its link has room |
//! | [`seeds`] | which addresses to try beside those of the members |
//! | [`calls`] | when to repeat a call |
//! | [`congestion`] | how many datagrams an answer may have, and when it counts as lost |
//! | [`lane`] | which shared keys to compare next, if two hosts differ in many |
//! | [`pushes`] | when to send new changes to members that have not asked for them |
//! | [`audits`] | whether a member holds all that this host has |
//! | [`outlet`] | when the next datagram may leave |
//! | [`readiness`] | whether the host has the state of its cluster |
//! | [`report`], [`problem`] | what to tell the program |
//!
//! In a *round*, two hosts compare their states and exchange updates: Syn, SynAck, Ack. A *call* is
//! a round or a ping that is repeated until it is answered. A *pull* is a round with a peer that is
//! known to have updates. A *ticket* is a number for the state of the host at one moment, which a
//! member is asked to confirm. A *card* is the text in which a member publishes its address.
//!
//! This file connects the parts. All times are milliseconds in which the gossiper has run.

pub(crate) mod audits;
mod calls;
pub(crate) mod card;
mod compose;
pub(crate) mod config;
mod congestion;
mod lane;
mod members;
mod outlet;
mod problem;
mod pushes;
mod readiness;
pub(crate) mod report;
mod route;
mod seeds;

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use fastrand::Rng;

use crate::config::millis;
use crate::data::Data;
use crate::error::Error;
use crate::gossiper::audits::{Audits, Confirmation};
use crate::gossiper::calls::{Call, Callee, Calls, Purpose, Subject};
use crate::gossiper::config::{GossiperConfig, Pace, check_address};
use crate::gossiper::lane::Lane;
use crate::gossiper::members::Members;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::problem::Problem;
use crate::gossiper::pushes::Pushes;
use crate::gossiper::readiness::Readiness;
use crate::gossiper::report::{GossiperMember, Traffic};
use crate::gossiper::seeds::Seeds;
use crate::ground::membership::Status;
use crate::host::Host;
use crate::host::ignored::Reason;
use crate::host::protocol::take_steps;
use crate::host::steps::Answer;
use crate::maps::copy::Replica;
use crate::round::context::Context;
use crate::round::terms::Terms;
use crate::shared::losses::FIRST_REAL_MS;
use crate::wire::call::{CallSection, Segment, Stage};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::part::Part;
use crate::wire::short::{ShortId, keyed_hash, short_id};

/// The longest time between two ticks of the host.
const TICK_MS: u64 = 1000;

/// A silent seed or a failed member is tried in one of this many rounds.
const LOST_EVERY: u64 = 5;

/// By default, a host keeps the program's broadcasts for at least this many intervals.
const KEPT_ROUNDS: u64 = 20;

/// A host warns if it is not ready after this many failure timeouts.
const READY_TIMEOUTS: u64 = 6;

/// The number of members that a host asks at a time to confirm that it has left.
const FAREWELLS: usize = 3;

/// Tickets with this bit ask a member to confirm the final state of a host that has left.
const FAREWELL: u64 = 1 << 63;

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
    seeds: Seeds,
    calls: Calls,
    audits: Audits,
    pushes: Pushes,
    outlet: Outlet,
    readiness: Readiness,
    traffic: Traffic,
    /// The distance between differing shared keys that a [`Lane`] has last measured.
    gap: u64,
    /// The program's time at the last call.
    wall_ms: Option<u64>,
    now: u64,
    /// The earliest time at which the gossiper has work to do.
    due: u64,
    next_round: u64,
    /// The last ticket for which members were asked, and the time at which to ask again.
    asking: (u64, u64),
    /// The confirmation of a ticket that the last received datagram has completed, if any.
    pub(crate) confirmation: Option<Confirmation>,
    /// The ticket with which a member has last confirmed that this host has left or stopped.
    farewell: Option<u64>,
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
        host.is_searching = !seeds.are_tried();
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
            members: Members::new(host, config.address, pace),
            seeds,
            calls: Calls::new(pace),
            audits: Audits::default(),
            outlet: Outlet::new(pace),
            readiness: Readiness::new(pace),
            traffic: Traffic::default(),
            gap: u64::MAX,
            wall_ms: None,
            now: 0,
            due: 0,
            next_round: 0,
            asking: (0, 0),
            confirmation: None,
            farewell: None,
            stopped_at: None,
        })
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
        (self.due, self.confirmation) = (self.now, None);
        self.traffic.datagrams_in += 1;
        self.traffic.bytes_in += datagram.len() as u64;
        let result = check_address(sender).and_then(|()| match Segment::read(datagram) {
            None => self.on_message(host, datagram, sender),
            Some(segment) => {
                let whole =
                    self.calls.on_segment(&segment, self.now, host.config().limits.message_bytes);
                whole.map_or(Ok(()), |message| self.on_message(host, &message, sender))
            }
        });
        result.inspect_err(|error| {
            host.note_refused(error);
            host.ignored.add(Reason::Invalid(*error));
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
    /// The first hosts of a cluster are ready after three intervals. A host whose seeds are all
    /// silent does not become ready, unless it is one of its seeds.
    pub fn is_ready(&self) -> bool {
        self.readiness.stage() == Stage::Ready
    }

    /// Returns all members that have not left or been evicted, including this host, sorted by id.
    pub fn members(&self, host: &Host) -> Vec<GossiperMember> {
        report::members(host.view(), &self.members)
    }

    /// Returns the names and values of all numbers for monitoring, such as `members_alive` and
    /// `bytes_in`. Later versions can add names.
    pub fn counters(&self, host: &Host) -> Vec<(&'static str, u64)> {
        report::counters(host, &self.traffic, self.seeds.silent().count())
    }

    /// Whether the program can stop after [`Host::leave`]. That is so when a member that stays has
    /// confirmed the host's whole state, or when nobody is left to tell.
    ///
    /// Give the wait a deadline. A host that has written shared keys, totals or messages also
    /// waits for its failed members and its silent seeds, because it may itself be cut off. If it
    /// has left, it waits for its stopped members too.
    pub fn has_left(&self, host: &Host) -> bool {
        let may_get_a_peer = self.members.has_failed_ones()
            || self.members.has_stopped_ones() && !host.has_stopped
            || self.seeds.silent().next().is_some();
        let is_last = self.members.is_alone(host)
            && (host.has_stopped || !self.is_searching(host))
            && !(may_get_a_peer
                && (host.unexpired_write_count() > 0 || host.has_unacked_messages()));
        !stays(host)
            && (is_last && host.has_stopped || !self.pushes.has_news(&host.data))
            && self.outlet.wait_ms().is_none()
            && (self.farewell == Some(farewell_ticket(host)) || is_last)
    }

    /// Whether the gossiper of a closed host should go on, so that its members learn of that.
    pub(crate) fn is_in_last_moments(&self, host: &Host) -> bool {
        match self.stopped_at {
            Some(at) => self.now < at + 2 * self.pace.interval_ms.max(1000),
            None => self.members.live_count() > 0 || !self.has_left(host),
        }
    }

    /// Whether the host may still discover members through its seed addresses.
    fn is_searching(&self, host: &Host) -> bool {
        // A seed counts as a member only once its card has arrived, which can be long after its
        // first answer. So keep searching, unless that seed has stopped running.
        let has_ended = |short| host.view().copies.at(short).is_some_and(|copy| !copy.is_running());
        // A seed without a gossiper never sends a card. A leaving host stops waiting once that seed
        // has acknowledged its map, unless it has shared writes, which such a seed cannot confirm.
        let has_all = |short| {
            host.data.state.own_map.acks.of(&host.view().copies, short)
                == Some(host.view().own().max_version)
                && !stays(host)
                && host.unexpired_write_count() == 0
        };
        // A seed that has led to this host itself may lead to a member next time.
        let own = host.view().own_short();
        let is_known = |it| if it == own { self.is_ready() } else { has_ended(it) || has_all(it) };
        let mut heard = self.seeds.heard_since(self.now.saturating_sub(self.pace.timeout_ms));
        self.calls.is_searching()
            || !self.seeds.are_tried()
            || self.members.live_count() == 0 && !heard.all(is_known)
    }

    /// Asks up to `count` of the members that `is_open` accepts for a [`Confirmation`]. A call with
    /// the same ticket asks again only after a while.
    pub(crate) fn ask(&mut self, ticket: u64, count: usize, is_open: impl Fn(ShortId) -> bool) {
        if ticket != self.asking.0 || self.now >= self.asking.1 {
            self.asking = (ticket, self.now + self.pace.retry_ms());
            for callee in self.members.pick(&mut self.rng, count, is_open) {
                if let Some(member) = callee.member {
                    self.audits.begin(member, ticket);
                }
                self.call(callee, Purpose::Audit);
            }
        }
    }

    /// Advances the time. A jump of the clock or a pause of the process counts only as a short
    /// time, so that it does not make the members seem to have failed.
    fn tick(&mut self, host: &mut Host, now: Duration) {
        let (wall_ms, before) = (millis(now), self.wall_ms);
        // Ignore a time slightly before the last one: threads can pass their times out of order.
        if before.is_none_or(|before| !(wall_ms..wall_ms.saturating_add(TICK_MS)).contains(&before))
        {
            self.wall_ms = Some(wall_ms);
            let step = before
                .map_or(0, |before| wall_ms.saturating_sub(before))
                .min(self.pace.interval_ms.max(self.pace.timeout_ms / 10));
            self.now += step;
            self.outlet.on_time(step);
            host.tick(now);
        }
    }

    fn call(&mut self, callee: Callee, purpose: Purpose) {
        self.calls.start(callee, purpose, self.rng.u64(..), self.now);
    }
}

// What arrives.
impl Gossiper {
    fn on_message(&mut self, host: &mut Host, bytes: &[u8], sender: &[u8]) -> Result<(), Error> {
        let mut terms = host.view().datagram_terms(self.pace.budget)?;
        let opened = terms.unpack(bytes)?;
        let mut message = terms.decode(&opened)?;
        let (peer, section) = (message.sender.short, Extensions::call(&message));
        // A closed host would acknowledge updates that it cannot store. It only needs to learn
        // which members are going too.
        let is_going = matches!(section, Some(CallSection::Answer { lacks: None, .. }));
        if host.has_stopped && !is_going && !card::tells_of_stop(&message) {
            message.delta = None;
            Extensions::remove_changes(&mut message);
        }
        let call = self.calls.on_answer(&message, bytes.len(), sender, self.now);
        if let Some(call) = &call {
            self.on_answer(host, call, peer);
        } else {
            // A call to a member has reached another host, or has come back to this one.
            if let Some(CallSection::Answer { token, .. } | CallSection::Ask { token, .. }) =
                section
                && let Some(called) = self.calls.called(token, self.now)
            {
                self.members.on_wrong_host(called, self.now);
            }
            self.fit_answer(host, &mut terms, &message, sender);
        }

        terms.part = Some(compose::own_part(host, Extensions::part(&message).unwrap_or(Part::All)));
        terms.stage = self.readiness.stage();
        let refusals = host.view().shared.refusals().count;
        let Ok(answer) = take_steps(host, &message, &terms);
        problem::report_refused_updates(host, refusals);
        if peer == host.view().own_short() {
            // The called address leads to this host itself, or to another process with its id.
            if let Some(address) = self.calls.on_own_call(section) {
                self.seeds.on_answer(&address, peer, self.now);
            } else if answer.is_for_twin {
                Problem::Twin(sender).report(host);
            }
            return Ok(());
        }

        self.members.on_unheard(host, Extensions::unheard(&message).unwrap_or_default());
        self.members.on_failed(host, Extensions::failed(&message).unwrap_or_default(), self.now);
        match &call {
            Some(call) if call.purpose == Purpose::Audit => self.audit(host, &message, &answer),
            Some(call) if section.is_some() => {
                self.members.meet(host.view(), peer, &call.callee.address, self.now);
            }
            _ => {}
        }
        if message.kind != Kind::Ack && (call.is_some() || section.is_some()) {
            self.readiness.on_peer(Extensions::stage(&message), self.now);
        }
        if let Some(call) = &call
            && message.kind == Kind::SynAck
            && !host.has_stopped
        {
            self.traffic.rounds += 1;
            follow_corrected_clock(host, &message);
            if !answer.cx.has_skipped {
                self.readiness.on_answer(&message, terms.part, self.now);
            }
            self.pull_keys(host, call, &message, &answer.cx);
        }
        let is_behind = self.is_behind(&message, &answer);
        let has_replied = self.reply(host, &message, sender, answer, &terms);
        if is_behind && !self.calls.is_pulling() {
            self.pull(&message, sender, call.map(|call| call.callee.address), has_replied);
        }
        Ok(())
    }

    /// Whether the sender of a message has more updates, which no call fetches yet.
    fn is_behind(&self, message: &Message<'_>, answer: &Answer) -> bool {
        if let Some(Part::Keys(_)) = Extensions::part(message) {
            return answer.again && message.kind == Kind::Ack;
        }
        let is_loading = self.readiness.is_loading(self.now) && !self.calls.has_lanes();
        let is_push = message.kind == Kind::Ack && message.heard.is_none();
        answer.again
            || is_loading && answer.cx.is_news
            || is_push && (message.more.is_some() || answer.cx.has_skipped)
    }

    /// Sends the reply to a message. Returns whether its source gets a datagram.
    fn reply(
        &mut self,
        host: &mut Host,
        message: &Message<'_>,
        sender: &[u8],
        answer: Answer,
        terms: &Terms,
    ) -> bool {
        let (section, mut reply) = (Extensions::call(message), answer.message);
        let is_call = matches!(section, Some(CallSection::Ask { .. }));
        // A gossiper repeats a call that gets no reply, so another datagram can take its place.
        if (is_call || reply.is_none()) && self.challenge(message.sender.short, sender) {
            return true;
        }
        if is_call && message.kind == Kind::Ack && host.view().count() == 1 {
            // The members of a host that has lost its state may send it nothing but pings.
            self.call(Callee::stranger(sender.into(), &self.pace), Purpose::Once);
            return true;
        }
        let can_confirm = message.kind == Kind::Ack && stays(host);
        let lacks = can_confirm.then_some(answer.cx.has_skipped.into());
        if reply.is_none()
            && let Some(section) = section
            && let Some(pong) = self.on_signal(host, section, lacks)
            && self.outlet.has_room_for_pong()
        {
            reply = Some(compose::signal(&mut host.data, terms, pong));
        }
        let Some(reply) = reply else { return false };
        match terms.call {
            Some(CallSection::Answer { token, .. }) if reply.len() > self.pace.budget => {
                Segment::cut(&reply, token, self.pace.budget)
                    .for_each(|it| self.outlet.add(sender, it));
            }
            _ => self.outlet.add(sender, reply),
        }
        true
    }

    /// Records that `peer` has answered a call, which proves its life and its address.
    fn on_answer(&mut self, host: &mut Host, call: &Call, peer: ShortId) {
        let address = &call.callee.address;
        self.seeds.on_answer(address, peer, self.now);
        if self.members.on_answer(host, peer, &call.callee, self.now) {
            self.calls.redirect(peer, address);
        }
        if call.loses_all_rounds() {
            Problem::OnlySmallDatagrams(address).report(host);
        }
    }

    /// Pings the source of a member's datagram, if the member is not known to answer anywhere.
    ///
    /// Returns whether that ping takes the place of the reply. A source can be forged, so it gets
    /// one datagram for each that it sends.
    fn challenge(&mut self, peer: ShortId, sender: &[u8]) -> bool {
        let (Some(member), Some(route)) = (self.members.callee(peer), self.members.route(peer))
        else {
            return false;
        };
        let is_other = member.address != sender;
        let is_needed = self.members.has_failed(peer) || is_other && route.is_broken();
        let source = Callee { address: sender.into(), ..member };
        is_needed
            && self.calls.start(source, Purpose::Challenge, self.rng.u64(..), self.now)
            && is_other
    }

    /// Handles the section `call` of a message that the round does not answer, such as a ping.
    /// Returns the section to send back.
    fn on_signal(
        &mut self,
        host: &mut Host,
        section: CallSection,
        lacks: Option<u16>,
    ) -> Option<CallSection> {
        match section {
            CallSection::Ask { token, .. } => Some(CallSection::Answer { token, lacks }),
            CallSection::Answer { .. } => None,
            CallSection::Probe { token, member } => {
                // The sender cannot reach `member`. Ping that member, and reply at once with the
                // age of its last answer. The sender's next probe gets the ping's result.
                self.call(self.members.undoubted(member)?, Purpose::Ping);
                Some(CallSection::Witness {
                    token,
                    age_ms: self.members.silence_ms(member, self.now)?,
                })
            }
            CallSection::Witness { token, age_ms } => {
                let member = self.calls.on_witness(token, age_ms, self.now)?;
                self.members.on_sign_of_life(host, member, self.now);
                None
            }
        }
    }

    /// Sets the size and the section `call` of the answer to a message.
    fn fit_answer(&mut self, host: &Host, terms: &mut Terms, message: &Message<'_>, sender: &[u8]) {
        let (token, window) = match Extensions::call(message) {
            Some(CallSection::Ask { token, window }) => (token, usize::from(window)),
            // Add the section to every SynAck, so the peer can tell that this host has a gossiper.
            _ if message.kind == Kind::Syn => (0, 1),
            _ => (0, 0),
        };
        if window > 0 {
            terms.call = Some(CallSection::Answer { token, lacks: stays(host).then_some(0) });
        }
        if !self.outlet.has_room_for_answer() {
            (terms.budget, terms.full_budget) = (0, 0);
        } else if window > 1 && self.calls.has_answered(sender) {
            let len =
                window.min(self.outlet.spare_datagrams()) * (self.pace.budget - Segment::HEAD_LEN);
            let len = len.min(terms.message_bytes as usize).saturating_sub(terms.config.seal_len());
            terms.budget = len.max(terms.full_budget);
        } else if window > 1
            && let Some(callee) = self.members.callee(message.sender.short)
        {
            // The address could be forged, so ping the sender before sending it long answers.
            self.call(callee, Purpose::Ping);
        }
    }

    /// Starts another round with a peer that has more updates. `called` is the address at which it
    /// has just answered.
    fn pull(
        &mut self,
        message: &Message<'_>,
        sender: &[u8],
        called: Option<Vec<u8>>,
        has_replied: bool,
    ) {
        let peer = message.sender.short;
        let stranger = |address| Callee::stranger(address, &self.pace);
        let mut callee = self.members.callee(peer);
        if let Some(called) = called
            && (self.calls.has_answered(sender) || self.seeds.has(&called))
            && self
                .members
                .route(peer)
                .is_none_or(|it| it.address() != called && it.answered_at().is_none())
        {
            callee = Some(stranger(called));
        }
        if let Some(callee) = callee {
            let has_parts = Extensions::part(message).is_some();
            self.call(callee, Purpose::Pull(if has_parts { Subject::Maps } else { Subject::All }));
        } else if !has_replied {
            // The address could be forged, so send it at most one datagram for each that came.
            self.call(stranger(sender.to_vec()), Purpose::Once);
        }
    }

    /// Starts to compare the shared keys if a pull of the maps shows that they differ, or goes on.
    fn pull_keys(&mut self, host: &mut Host, call: &Call, answer: &Message<'_>, cx: &Context) {
        let mut lanes = Vec::new();
        if let Purpose::Pull(Subject::Keys(lane)) = call.purpose
            && let Some(step) = lane.follow(host.view(), answer, cx)
        {
            self.gap = step.gap;
            self.readiness.on_slice(answer, step.settled, self.now);
            if let Some(lane) = step.next {
                lanes = lane.split(self.calls.spare_lanes());
            }
        } else if let Some(theirs @ Part::Maps { .. }) = Extensions::part(answer)
            && theirs != compose::own_part(host, theirs)
            && !self.calls.has_lanes()
        {
            self.calls.end_lanes();
            self.readiness.on_first_slice();
            lanes.push(Lane::new(self.gap));
        }
        for lane in lanes {
            self.call(call.callee.clone(), Purpose::Pull(Subject::Keys(lane)));
        }
    }

    /// Handles the answer to a question of an audit.
    fn audit(&mut self, host: &Host, message: &Message<'_>, answer: &Answer) {
        let view = host.view();
        let peer = message.sender.short;
        if !answer.lacks.is_empty() {
            // The member holds a deleted value. A later audit shows whether it got the objection.
            return self.audits.retain(|member| member != peer);
        }
        match self.audits.on_answer(host, message) {
            Some(it) if it.ticket < FAREWELL => self.confirmation = Some(it),
            Some(it)
                if it.refuses.is_none()
                    && view.copies.at(peer).is_some_and(Replica::is_running) =>
            {
                self.farewell = Some(it.ticket);
            }
            _ => {}
        }
        if self.audits.has(peer)
            && let Some(callee) = self.members.callee(peer)
        {
            self.call(callee, Purpose::Audit);
        }
    }
}

// What the gossiper sends by itself.
impl Gossiper {
    fn work(&mut self, host: &mut Host) {
        let (now, is_round_due) = (self.now, self.now >= self.next_round);
        let silent = self.calls.take_silent(now);
        let mut doubted = self.members.follow(host, now, is_round_due || !silent.is_empty());
        for call in silent {
            if let Some(callee) = self.members.on_silence(host, &call) {
                doubted.push((callee, Purpose::Check));
            }
            // Warn of a seed after its first call, and again for as long as the host is alone.
            let is_first = call.purpose == Purpose::Seed;
            if (is_first || self.members.live_count() == 0)
                && self.seeds.silent().any(|seed| seed == call.callee.address)
            {
                Problem::SilentSeed(&call.callee.address).report(host);
            }
        }
        self.audits.retain(|member| self.calls.is_auditing(member));
        self.calls.retain_checks(|short, since| self.members.is_doubted_since(short, since));
        doubted.into_iter().for_each(|(callee, purpose)| self.call(callee, purpose));
        self.members.publish(host);

        while let Some(seed) = self.seeds.take_new() {
            self.calls.end_seed(&seed);
            self.call(Callee::stranger(seed, &self.pace), Purpose::Seed);
        }
        if is_round_due {
            self.start_rounds(host);
            self.members.check_own_card(host);
            if !self.is_ready() && now > READY_TIMEOUTS * self.pace.timeout_ms {
                Problem::NotReady.report(host);
            }
        }
        if host.has_stopped {
            self.stopped_at.get_or_insert(now);
        }
        let is_going = host.has_stopped || host.view().own().status == Status::Left;
        if is_going && self.farewell != Some(farewell_ticket(host)) {
            self.ask(farewell_ticket(host), FAREWELLS, |_| true);
        }
        host.is_searching = host.is_searching && self.is_searching(host);
        if !self.is_ready() {
            self.update_readiness(host);
        }
        self.push(&mut host.data);
        self.send_calls(host);

        let calls = if self.outlet.has_room_for_call() { self.calls.due() } else { None };
        let later = [self.members.due(host), self.pushes.due(&host.data), Some(self.asking.1)];
        let later = later.into_iter().flatten().filter(|at| *at > now);
        self.due = later.chain(calls).fold(self.next_round, u64::min);
    }

    fn update_readiness(&mut self, host: &Host) {
        let is_live = |it| it == host.view().own_short() || self.members.is_in_reach(it);
        let has_searched = !self.calls.awaits_seed() && self.seeds.lead_to(is_live);
        let has_maps = || self.members.have_arrived(host.view());
        self.readiness.update(has_searched, has_maps, self.members.is_alone(host), self.now);
    }

    /// Starts the rounds of one interval. They also test whether the called members are alive.
    fn start_rounds(&mut self, host: &mut Host) {
        let (interval_ms, own) = (self.pace.interval_ms, host.view().own_short());
        let len = if self.next_round == 0 {
            // Hosts that start together must not stay in step.
            self.rng.u64(1..=interval_ms)
        } else if self.readiness.stage() == Stage::Searched && self.members.live_count() == 0 {
            // The seeds may have led to this host only by chance.
            self.pace.retry_ms()
        } else {
            interval_ms
        };
        self.next_round = (self.next_round + len).max(self.now + len.div_ceil(2));
        let interval = self.wall_ms.unwrap_or(0) / interval_ms;
        let mut callees = Vec::from_iter(self.members.for_interval(own, interval));
        // Some calls are unanswered, so the chosen member may be down too. Call two more.
        if self.calls.has_overdue() {
            callees.extend(self.members.pick(&mut self.rng, 2, |_| true));
        }
        for callee in callees {
            let Some(member) = callee.member else { continue };
            self.members.check_address(host, member);
            let has_room = self.calls.has_room(self.now)
                && self.members.spend(member, self.pace.budget, self.now);
            self.call(callee, if has_room { Purpose::Round } else { Purpose::Ping });
        }
        self.call_outsiders(own, interval);
    }

    /// Looks for hosts beyond the live members, which heals partitions.
    fn call_outsiders(&mut self, own: ShortId, interval: u64) {
        // The members take turns, so that some member looks in every interval.
        let count = self.members.live_count() as u64 + 1;
        let rank = self.members.rank(own) as u64;
        let is_in_reach = |short| short == own || self.members.is_in_reach(short);
        let mut addresses = Vec::new();
        // A working seed rarely leads to anybody new, so one call by the whole cluster is enough.
        let is_new = count == 1
            || self.readiness.stage() == Stage::Searched && self.calls.has_room(self.now);
        if is_new || (interval + rank * LOST_EVERY).is_multiple_of(count * LOST_EVERY) {
            addresses.push(self.seeds.any_working(&mut self.rng, is_in_reach));
        }
        if (interval + rank).is_multiple_of(LOST_EVERY.min(count)) {
            addresses.push(self.seeds.next_lost(is_in_reach));
            match self.members.any_absent(&mut self.rng) {
                Some(member) => self.call(member, Purpose::Once),
                None => addresses.push(self.members.any_evicted(&mut self.rng, self.now)),
            }
        }
        for address in addresses.into_iter().flatten() {
            self.call(Callee::stranger(address, &self.pace), Purpose::Once);
        }
    }

    fn push(&mut self, data: &mut Data) {
        let is_behind = self.calls.is_pulling();
        let Some(push) = self.pushes.next(data, &self.pace, self.now, is_behind) else {
            return;
        };
        // With this fanout, a change misses some host of the cluster in about one of twenty cases.
        let fanout = (self.members.live_count() + 1).ilog2() as usize + 2;
        // If this host leaves, tell all members. A member that first sees a later process with the
        // same id would conclude that this process has crashed.
        let fanout = if push.is_departure { usize::MAX } else { fanout };
        let fanout = fanout.min(self.outlet.spare_bytes() / 2 / push.message.len());
        for callee in self.members.pick(&mut self.rng, fanout, |short| Some(short) != push.source) {
            let Some(member) = callee.member else { continue };
            if push.is_departure || self.members.spend(member, push.message.len(), self.now) {
                self.outlet.add(&callee.address, push.message.clone());
            }
        }
    }

    fn send_calls(&mut self, host: &mut Host) {
        while self.outlet.has_room_for_call()
            && let Some(attempt) = self.calls.next_attempt(self.now)
        {
            // A secret that the program has added since the start takes a part of the budget.
            let mut terms = match host.view().syn_terms(self.pace.budget) {
                Ok(terms) => terms,
                Err(error) => {
                    Problem::CannotSend(error).report(host);
                    continue;
                }
            };
            (terms.call, terms.stage) = (Some(attempt.section), self.readiness.stage());
            let datagram = if attempt.purpose == Purpose::Audit
                && let Some(member) = attempt.callee.member
                && let Some((out, ages)) = self.audits.question(member, host.view(), terms.budget)
            {
                compose::question(&mut host.data, &terms, out, ages)
            } else if attempt.is_round {
                compose::syn(host, attempt.purpose, terms.clone())
            } else {
                compose::signal(&mut host.data, &terms, attempt.section)
            };
            self.outlet.add(&attempt.callee.address, datagram);
            if let Some((probe, seed)) = attempt.probe {
                let is_undoubted = |short| self.members.undoubted(short).is_some();
                for witness in self.members.pick(&mut Rng::with_seed(seed), 1, is_undoubted) {
                    self.outlet
                        .add(&witness.address, compose::signal(&mut host.data, &terms, probe));
                }
            }
            // If a member is slow to answer, ping some others too. Members often fail together, and
            // the rounds alone would take long to reach them all.
            if let Some(short) = attempt.overdue {
                for callee in self.members.on_overdue(short, self.now) {
                    self.call(callee, Purpose::Ping);
                }
            }
        }
    }
}

/// Starts a generation of the present if the host has begun with a clock that was far ahead. The
/// sender of `answer` must agree with the host's clock, which could otherwise be the wrong one.
fn follow_corrected_clock(host: &mut Host, answer: &Message<'_>) {
    let env = &host.view().env;
    if env.is_too_far_ahead(host.data.own().generation)
        && !env.is_too_far_ahead(answer.sender.generation)
        && answer.acked.is_none()
        && let Some(clock) = env.clock
        && clock.wall_ms >= FIRST_REAL_MS
        && host.data.state.own_map.acks.all(&host.view().copies).all(|version| version == 0)
        && let Err(error) = host.identity.renew_at(&mut host.data.writer(), clock.wall_ms)
    {
        Problem::CannotPublish(error).report(host);
    }
    host.pass_on();
}

/// Whether the host has neither left nor stopped. Otherwise it confirms nobody's state.
fn stays(host: &Host) -> bool {
    host.view().own().is_running() && !host.has_stopped
}

/// The ticket of a host that has left or stopped. It changes with each further write.
fn farewell_ticket(host: &Host) -> u64 {
    FAREWELL
        | keyed_hash(
            host.generation(),
            host.shared_write_count() + host.view().own().max_version,
            b"",
        )
}

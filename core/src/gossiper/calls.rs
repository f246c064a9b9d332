//! The *calls* of a gossiper: requests that are repeated until they are answered. Each attempt is a
//! ping or a Syn, which starts a round of gossip. A peer that does not answer a Syn gets pings. If
//! it answers a ping, the Syn or its answer was lost, and not merely delayed.
//!
//! Each attempt has a token: the call's random number plus the time since its start. So an answer
//! proves that its sender is alive now, and gives the round-trip time. A replay proves nothing.

use alloc::vec::Vec;

use crate::gossiper::config::Pace;
use crate::gossiper::congestion::Congestion;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;

/// A call makes about this many attempts before its time is over. At 30 % loss, one such call in a
/// million stays without an answer.
const ATTEMPTS: u64 = 20;

/// A call times out only after this many attempts, even if the host could not send for long.
const MIN_ATTEMPTS: u32 = 8;

/// A member is *overdue* once a call to it has needed this many attempts.
const OVERDUE: u32 = 6;

/// A call gives up after this many lost rounds. At 30 % loss, one call in a million does so.
const MAX_LOST_ROUNDS: u32 = 20;

/// An ordinary call may ask witnesses after this many attempts.
const ATTEMPTS_WITHOUT_WITNESS: u32 = 2;

/// The limit on open calls, for each purpose that peers or the program can cause at will.
const MAX_OPTIONAL_CALLS: usize = 64;

/// The receiver of a call.
#[derive(Clone, Debug)]
pub(super) struct Callee {
    pub(super) address: Vec<u8>,
    pub(super) member: Option<ShortId>,
    /// Its failure timeout.
    pub(super) timeout_ms: u64,
    /// The time that a round trip to it may take, or 0 if that is unknown.
    pub(super) trip_ms: u64,
}

impl Callee {
    /// An unknown host at an address.
    pub(super) const fn stranger(address: Vec<u8>, pace: &Pace) -> Self {
        Callee { address, member: None, timeout_ms: pace.timeout_ms, trip_ms: 0 }
    }

    /// The time for which a call waits for its answer.
    pub(super) const fn patience_ms(&self) -> u64 {
        self.timeout_ms / 2
    }

    /// The time that a check lasts from its first attempt. It is more than half of the patience,
    /// because the member's refutation may need another round to arrive.
    fn refutation_ms(&self, pace: &Pace) -> u64 {
        self.patience_ms().div_ceil(2) + pace.interval_ms.min(1000) * 3 / 2
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The regular round that the gossiper starts once per interval.
    Round,
    /// The first round with a seed.
    Seed,
    /// A round with a peer that has more updates.
    Pull,
    /// A round that asks a member to [confirm](super::confirmation) that it holds the host's state.
    Confirm,
    /// A round that is not repeated.
    Once,
    /// Asks only for a sign of life.
    Ping,
    /// Asks for a sign of life on behalf of a member that cannot reach the callee.
    Witness,
    /// A ping that is not repeated, to the source of a datagram. That source can be forged.
    Challenge,
    /// A ping that is not repeated, to a lost seed.
    Knock,
    /// The last call to a suspected member before it counts as failed. It starts late, because
    /// most members refute the suspicion by themselves.
    Check,
    /// A call to a member that may be dead, also through witnesses. Any fresh answer ends it.
    Recall,
}

impl Purpose {
    /// How many attempts send a Syn before the call changes to pings. Some calls keep sending Syns,
    /// because a host without a gossiper answers no ping.
    const fn rounds(self) -> u32 {
        match self {
            Purpose::Ping | Purpose::Witness | Purpose::Recall => 0,
            Purpose::Challenge | Purpose::Knock => 0,
            Purpose::Once | Purpose::Check | Purpose::Round => 1,
            Purpose::Confirm | Purpose::Pull | Purpose::Seed => u32::MAX,
        }
    }

    const fn is_repeated(self) -> bool {
        !matches!(self, Purpose::Once | Purpose::Challenge | Purpose::Knock)
    }

    /// Whether the callee is not known to be alive.
    pub(super) const fn is_for_suspect(self) -> bool {
        matches!(self, Purpose::Check | Purpose::Recall)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) callee: Callee,
    pub(super) purpose: Purpose,
    token: u64,
    pub(super) started: u64,
    deadline: u64,
    /// The time of the next attempt.
    due: u64,
    attempts: u32,
    /// How often in a row the callee has answered a ping, but not the Syn before it.
    lost_rounds: u32,
    /// The token of the last Syn.
    round_token: u64,
}

impl Call {
    /// Whether only small datagrams pass between this host and the callee.
    pub(super) const fn loses_all_rounds(&self) -> bool {
        self.lost_rounds == MAX_LOST_ROUNDS
    }

    fn is_pulling(&self) -> bool {
        self.purpose == Purpose::Pull && !self.is_overdue()
    }

    const fn is_overdue(&self) -> bool {
        self.attempts >= OVERDUE || self.lost_rounds >= OVERDUE
    }

    /// Returns the time since the attempt with this token, if it belongs to this call.
    fn age_of(&self, token: u64, now: u64) -> Option<u64> {
        (now - self.started).checked_sub(token.wrapping_sub(self.token))
    }
}

/// A datagram that a call needs now.
pub(super) struct Attempt {
    pub(super) callee: Callee,
    pub(super) purpose: Purpose,
    /// The start of the call.
    pub(super) started: u64,
    pub(super) section: CallSection,
    /// Whether it is a Syn, and not a ping.
    pub(super) is_round: bool,
    /// Whether the callee has just become overdue.
    pub(super) is_overdue: bool,
    pub(super) probe: Option<Probe>,
}

/// A request to a witness that it ping the member of a call.
pub(super) struct Probe {
    pub(super) section: CallSection,
    /// The random seed that picks the witnesses of this call.
    pub(super) seed: u64,
    /// The number of the attempt, which selects one of those witnesses.
    pub(super) turn: usize,
}

#[derive(Debug)]
pub(super) struct Calls {
    pace: Pace,
    open: Vec<Call>,
    /// The calls whose time is over. On a congested link, their answers can still arrive.
    over: Vec<Call>,
    congestion: Congestion,
}

impl Calls {
    pub(super) const fn new(pace: Pace) -> Self {
        Calls { pace, open: Vec::new(), over: Vec::new(), congestion: Congestion::new(pace) }
    }

    /// Starts a call, unless the same one is open. Returns whether it has.
    pub(super) fn start(&mut self, callee: Callee, purpose: Purpose, token: u64, now: u64) -> bool {
        let address = &callee.address;
        let member = callee.member;
        let is_optional =
            !purpose.is_repeated() || matches!(purpose, Purpose::Pull | Purpose::Confirm);
        let alike = || self.open.iter().filter(|it| it.purpose == purpose);
        // A member gets one request to confirm at a time, even if it changes its address.
        let is_same = |it: &Call| {
            it.callee.member == member
                && (it.callee.address == *address || purpose == Purpose::Confirm)
        };
        // Start no round or ping to a peer whose answer is late: it could worsen a congestion.
        let is_late = |it: &Call| {
            it.callee.member == member && it.callee.address == *address && it.attempts > 2
        };
        let can_wait = matches!(purpose, Purpose::Round | Purpose::Ping | Purpose::Witness);
        // A round would fetch the same updates as a pull from that peer.
        let is_pulled = |it: &Call| it.callee.member == member && it.is_pulling();
        if can_wait && self.open.iter().any(is_late)
            || purpose == Purpose::Round && self.open.iter().any(is_pulled)
            || is_optional && alike().count() >= MAX_OPTIONAL_CALLS
            || purpose != Purpose::Once && alike().any(is_same)
        {
            return false;
        }
        let patience = callee.patience_ms();
        let free_at = self.congestion.free_at().max(now);
        let (due, deadline) = match purpose {
            Purpose::Check => {
                let due = now + patience / 2;
                (due, due + callee.refutation_ms(&self.pace))
            }
            Purpose::Challenge | Purpose::Knock => (now, now + self.pace.interval_ms / 2),
            Purpose::Pull => (free_at, free_at + patience),
            _ => (now, now + patience),
        };
        self.open.push(Call {
            callee,
            purpose,
            token,
            started: now,
            deadline,
            due,
            attempts: 0,
            lost_rounds: 0,
            round_token: 0,
        });
        true
    }

    /// Starts a call again whose round was lost. The pause before it grows with each loss.
    fn restart(&mut self, call: &Call, now: u64) {
        // Use a token above all earlier ones, so that no earlier answer matches.
        let token = call.token.wrapping_add(now - call.started + 1);
        if self.start(call.callee.clone(), call.purpose, token, now)
            && let Some(again) = self.open.last_mut()
        {
            let pause_ms =
                (self.pace.retry_ms() * u64::from(call.lost_rounds / 4)).min(self.pace.interval_ms);
            again.lost_rounds = call.lost_rounds;
            again.due += pause_ms;
            again.deadline += pause_ms;
        }
    }

    /// Gives a member its whole time to refute a doubt that this host has just published.
    pub(super) fn prolong_check(&mut self, member: ShortId, now: u64) {
        for call in &mut self.open {
            if call.purpose == Purpose::Check && call.callee.member == Some(member) {
                call.deadline = now + call.callee.refutation_ms(&self.pace);
            }
        }
    }

    /// Sends the further attempts of all calls to a member to its new address.
    pub(super) fn redirect(&mut self, member: ShortId, address: &[u8]) {
        for call in self.open.iter_mut().filter(|call| call.callee.member == Some(member)) {
            call.callee.address = address.into();
        }
    }

    pub(super) fn due(&self) -> Option<u64> {
        self.open.iter().map(|call| call.due).min()
    }

    pub(super) fn next_attempt(&mut self, now: u64) -> Option<Attempt> {
        let call =
            self.open.iter_mut().filter(|call| call.due <= now).min_by_key(|call| call.due)?;
        let retry_ms = self.congestion.retry_ms(call.callee.trip_ms);
        call.attempts += 1;
        // A member answers pings, which show whether the last answer is lost or only late.
        let may_be_queued =
            call.purpose == Purpose::Pull && call.attempts > 2 && call.callee.member.is_some();
        let is_round = call.attempts <= call.purpose.rounds() && !may_be_queued;
        // The answer to a Syn can be large, so Syns back off exponentially. Pings keep a steady
        // pace, but at most one per round-trip time. One late answer must not delay a verdict by
        // more than that time.
        let trip_ms = self.congestion.trip_ms(call.callee.trip_ms);
        let slowest_ms = (call.callee.patience_ms() + trip_ms) / u64::from(MIN_ATTEMPTS);
        let ping_ms = (call.callee.patience_ms() / ATTEMPTS).max(1 + trip_ms.min(slowest_ms));
        call.due = match call.purpose {
            purpose if !purpose.is_repeated() => call.deadline.max(now + 1),
            _ if is_round || may_be_queued => {
                now + (retry_ms << (call.attempts - 1).min(16))
                    .min(ping_ms.max(4 * retry_ms))
                    .min(call.callee.patience_ms().max(1))
            }
            _ if now < call.deadline => call.deadline.min(now + ping_ms),
            _ => now + ping_ms,
        };
        let token = call.token.wrapping_add(now - call.started);
        if is_round {
            call.round_token = token;
        }
        let mut attempt = Attempt {
            callee: call.callee.clone(),
            purpose: call.purpose,
            started: call.started,
            section: CallSection::Ask { token },
            is_round,
            probe: None,
            is_overdue: !call.purpose.is_for_suspect() && call.attempts == OVERDUE,
        };
        let may_ask_witness = match call.purpose {
            Purpose::Check | Purpose::Recall => !is_round,
            Purpose::Witness => false,
            _ => call.attempts > ATTEMPTS_WITHOUT_WITNESS,
        };
        if may_ask_witness && let Some(member) = call.callee.member {
            let section = CallSection::Probe { token, member };
            let turn = call.attempts as usize;
            attempt.probe = Some(Probe { section, seed: call.token, turn });
        }
        Some(attempt)
    }

    /// Ends the call that a message of `len` bytes answers, and returns it.
    pub(super) fn on_answer(
        &mut self,
        message: &Message<'_>,
        len: usize,
        sender: &[u8],
        now: u64,
    ) -> Option<Call> {
        let token = match Extensions::call(message) {
            Some(CallSection::Answer { token, .. }) => Some(token),
            // A host without a gossiper does not echo the token, so match its answer by address.
            None if message.kind == Kind::SynAck => None,
            _ => return None,
        };
        let is_it = |call: &Call| {
            // Another host can have the address of a member that has gone.
            call.callee.member.is_none_or(|member| member == message.sender.short)
                && token.map_or_else(
                    || call.callee.address == sender,
                    |it| call.age_of(it, now).is_some(),
                )
        };
        let take = |calls: &mut Vec<Call>| Some(calls.swap_remove(calls.iter().position(is_it)?));
        let mut call = match take(&mut self.open) {
            Some(call) => call,
            None if token.is_some() => take(&mut self.over)?,
            None => return None,
        };
        let trip_ms = token.and_then(|token| call.age_of(token, now));
        self.congestion.on_received(len, now);
        if let Some(trip_ms) = trip_ms {
            self.congestion.on_trip(trip_ms);
            call.callee.trip_ms = trip_ms;
        }
        let is_lost = message.kind == Kind::Ack && token != Some(call.round_token);
        if is_lost && matches!(call.purpose, Purpose::Pull | Purpose::Round) {
            call.lost_rounds += 1;
            if !call.loses_all_rounds() {
                self.restart(&call, now);
            }
        }
        Some(call)
    }

    /// Returns the member to which the open call with this token goes.
    pub(super) fn called(&self, token: u64, now: u64) -> Option<&Callee> {
        Some(&self.open.iter().find(|call| call.age_of(token, now).is_some())?.callee)
    }

    /// Returns the member of the call, if its last answer to a witness is fresh enough. Except
    /// for a `Recall`, that answer must be later than the start of the call.
    pub(super) fn on_witness(&self, token: u64, age_ms: u64, now: u64) -> Option<ShortId> {
        let call = self.open.iter().find(|call| call.age_of(token, now).is_some())?;
        let is_fresh = match call.purpose {
            Purpose::Recall => age_ms <= call.callee.timeout_ms,
            _ => age_ms < token.wrapping_sub(call.token),
        };
        if is_fresh { call.callee.member } else { None }
    }

    /// Ends a call whose address has turned out to lead to this host itself. Returns the address.
    pub(super) fn on_own_call(&mut self, section: Option<CallSection>) -> Option<Vec<u8>> {
        let CallSection::Ask { token } = section? else { return None };
        let at = self
            .open
            .iter()
            .position(|call| call.callee.member.is_none() && call.round_token == token)?;
        Some(self.open.swap_remove(at).callee.address)
    }

    /// Ends the calls whose time is over, and returns them.
    pub(super) fn take_silent(&mut self, now: u64) -> Vec<Call> {
        let is_over = |call: &mut Call| {
            let needed = if call.purpose.is_repeated() { MIN_ATTEMPTS } else { 1 };
            call.due.max(call.deadline) <= now && call.attempts >= needed
        };
        self.over.retain(|call| now < call.deadline + 2 * call.callee.patience_ms());
        let silent = Vec::from_iter(self.open.extract_if(.., is_over));
        for call in silent.iter().filter(|call| call.callee.member.is_some()) {
            self.over.push(Call { purpose: Purpose::Ping, ..call.clone() });
        }
        silent
    }

    /// Ends the first call to a seed, if that is open.
    pub(super) fn end_seed(&mut self, address: &[u8]) {
        self.open.retain(|call| call.purpose != Purpose::Seed || call.callee.address != address);
    }

    /// Ends the pull from a member, if that is open.
    pub(super) fn end_pull(&mut self, member: ShortId) {
        self.open.retain(|it| (it.purpose, it.callee.member) != (Purpose::Pull, Some(member)));
    }

    /// Ends the calls that `is_needed` refuses.
    pub(super) fn retain(&mut self, is_needed: impl Fn(&Call) -> bool) {
        self.open.retain(is_needed);
    }

    pub(super) fn has_round_with(&self, callee: &Callee) -> bool {
        self.open.iter().any(|it| it.purpose == Purpose::Round && it.callee.member == callee.member)
    }

    /// Whether a call to a member has had to be repeated.
    pub(super) fn is_repeating(&self, member: ShortId) -> bool {
        self.open.iter().any(|call| call.callee.member == Some(member) && call.attempts > 1)
    }

    pub(super) fn is_confirming(&self, member: ShortId) -> bool {
        self.open
            .iter()
            .any(|call| (call.purpose, call.callee.member) == (Purpose::Confirm, Some(member)))
    }

    /// The times for which the open pulls from the chosen callees have waited.
    pub(super) fn pull_delays_ms(
        &self,
        now: u64,
        is_chosen: impl Fn(&Callee) -> bool,
    ) -> impl Iterator<Item = u64> {
        let pulls = self.open.iter().filter(move |it| it.is_pulling() && is_chosen(&it.callee));
        pulls.map(move |call| now.saturating_sub(call.started.max(self.congestion.free_at())))
    }

    pub(super) fn is_pulling(&self) -> bool {
        self.open.iter().any(Call::is_pulling)
    }

    pub(super) fn is_pulling_from(&self, peer: ShortId) -> bool {
        self.open.iter().any(|call| call.is_pulling() && call.callee.member == Some(peer))
    }

    /// Counts a packet of a channel towards the host's link.
    pub(super) fn on_packet(&mut self, len: usize, now: u64) {
        self.congestion.on_received(len, now);
    }

    /// Whether the host's link has room for the answer to a round. A limited link has room for one
    /// answer at a time.
    pub(super) fn has_room(&self, now: u64) -> bool {
        self.pace.bytes_per_second == 0
            || self.congestion.free_at() <= now && !self.awaits_updates()
    }

    pub(super) fn awaits_updates(&self) -> bool {
        let is_round = |call: &Call| call.purpose == Purpose::Round && !call.is_overdue();
        self.open.iter().any(|call| call.is_pulling() || is_round(call))
    }

    /// The members that are slow to answer, or are being checked.
    pub(super) fn overdue(&self) -> impl Iterator<Item = ShortId> {
        let is_slow = |it: &&Call| it.attempts >= OVERDUE - 1 || it.purpose == Purpose::Check;
        self.open.iter().filter(is_slow).filter_map(|call| call.callee.member)
    }

    pub(super) fn awaits_seed(&self) -> bool {
        self.open.iter().any(|call| call.purpose == Purpose::Seed)
    }

    /// Whether a first round with a seed, or a pull, is open and may still discover members.
    pub(super) fn is_searching(&self) -> bool {
        self.open.iter().any(|call| matches!(call.purpose, Purpose::Seed | Purpose::Pull))
    }
}

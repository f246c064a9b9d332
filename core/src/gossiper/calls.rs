//! The *calls* of a gossiper: requests that are repeated until they are answered. Each attempt is a
//! ping or a Syn, which starts a round of gossip. A peer that does not answer a Syn gets pings. If
//! it answers a ping, the Syn or its answer was lost, and not merely delayed.
//!
//! Each attempt has a token: the call's random number plus the time since its start. So an answer
//! proves that its sender is alive now, and gives the round-trip time. A replay proves nothing.

use alloc::vec::Vec;

use crate::gossiper::call::{Call, Callee, OVERDUE, Purpose};
use crate::gossiper::call_table::CallTable;
use crate::gossiper::config::Pace;
use crate::gossiper::congestion::Congestion;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::{ShortId, keyed_hash};

/// A call makes about this many attempts before its time is over. At 30 % loss, one such call in a
/// million stays without an answer.
const ATTEMPTS: u64 = 20;

/// A call times out only after this many attempts, even if the host could not send for long.
const MIN_ATTEMPTS: u32 = 8;

/// An ordinary call may ask witnesses after this many attempts.
const ATTEMPTS_WITHOUT_WITNESS: u32 = 2;

/// The limit on open calls, for each purpose that peers or the program can cause at will.
const MAX_OPTIONAL_CALLS: usize = 64;

/// A datagram that a call needs now.
pub(super) struct Attempt {
    pub(super) callee: Callee,
    pub(super) purpose: Purpose,
    /// The start of the call.
    pub(super) started: u64,
    pub(super) section: CallSection,
    /// Whether it is a Syn, and not a ping.
    pub(super) is_round: bool,
    /// Whether that Syn is [brief](crate::round::terms::Terms::is_brief).
    pub(super) is_brief: bool,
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
    pub(super) number: usize,
}

#[derive(Debug)]
pub(super) struct Calls {
    pace: Pace,
    open: CallTable,
    /// The calls whose time is over. On a congested link, their answers can still arrive.
    /// Here `due` is the time at which a call is forgotten.
    over: CallTable,
    congestion: Congestion,
}

impl Calls {
    pub(super) fn new(pace: Pace) -> Self {
        let congestion = Congestion::new(pace);
        Calls { pace, open: CallTable::default(), over: CallTable::default(), congestion }
    }

    /// Starts a call with a `random` number, unless the same one is open. Returns whether it has.
    pub(super) fn start(
        &mut self,
        callee: Callee,
        purpose: Purpose,
        random: u64,
        now: u64,
    ) -> bool {
        // The tokens of the attempts must not wrap around.
        let Some(call) = self.new_call(callee, purpose, random / 2, now) else { return false };
        self.open.add(call);
        true
    }

    fn new_call(&self, callee: Callee, purpose: Purpose, token: u64, now: u64) -> Option<Call> {
        let address = &callee.address;
        let member = callee.member;
        let is_optional =
            !purpose.is_repeated() || matches!(purpose, Purpose::Pull | Purpose::Confirm);
        // A member gets one push or request to confirm at a time, even if it changes its address.
        let is_single = matches!(purpose, Purpose::Confirm | Purpose::Push);
        let is_same =
            |it: &Call| it.purpose == purpose && (it.callee.address == *address || is_single);
        // Start no round or ping to a peer whose answer is late: it could worsen a congestion.
        let is_late = |it: &Call| {
            it.callee.address == *address && it.attempts > 2 && it.purpose != Purpose::Push
        };
        let can_wait = matches!(purpose, Purpose::Round | Purpose::Ping | Purpose::Witness);
        // A round would fetch the same updates as a pull from that peer.
        if can_wait && self.open.to(member).any(is_late)
            || purpose == Purpose::Round && self.open.to(member).any(Call::is_pulling)
            || is_optional && self.open.with(purpose).count() >= MAX_OPTIONAL_CALLS
            || purpose != Purpose::Once && self.open.to(member).any(is_same)
        {
            return None;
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
        Some(Call {
            callee,
            purpose,
            token,
            started: now,
            deadline,
            due,
            attempts: 0,
            lost_rounds: 0,
            round_token: 0,
        })
    }

    /// Starts a call again whose round was lost. The delay before it grows with each loss.
    fn restart(&mut self, call: &Call, now: u64) {
        // Use a token above all earlier ones, so that no earlier answer matches.
        let token = call.token.wrapping_add(now - call.started + 1);
        if let Some(mut again) = self.new_call(call.callee.clone(), call.purpose, token, now) {
            let delay_ms =
                (self.pace.retry_ms() * u64::from(call.lost_rounds / 4)).min(self.pace.interval_ms);
            again.lost_rounds = call.lost_rounds;
            again.due += delay_ms;
            again.deadline += delay_ms;
            self.open.add(again);
        }
    }

    /// Gives a member its whole time to refute a doubt that this host has just published.
    pub(super) fn prolong_check(&mut self, member: ShortId, now: u64) {
        for mut call in self.take_all_to(Some(member), |it| it.purpose == Purpose::Check) {
            call.deadline = now + call.callee.refutation_ms(&self.pace);
            self.open.add(call);
        }
    }

    /// Sends the further attempts of all calls to a member to its new address.
    pub(super) fn redirect(&mut self, member: ShortId, address: &[u8]) {
        for mut call in self.take_all_to(Some(member), |_| true) {
            call.callee.address = address.into();
            self.open.add(call);
        }
    }

    fn take_all_to(&mut self, member: Option<ShortId>, is_it: impl Fn(&Call) -> bool) -> Vec<Call> {
        let tokens = Vec::from_iter(self.open.to(member).filter(|it| is_it(it)).map(|it| it.token));
        self.open.take_all(tokens)
    }

    pub(super) fn due(&self) -> Option<u64> {
        Some(self.open.all().next()?.due)
    }

    /// Returns the next attempt that is due. It ends the calls before it that `is_needed` refuses.
    /// A regular round starts brief if `may_be_brief` with its member.
    pub(super) fn next_attempt(
        &mut self,
        is_needed: impl Fn(&Call) -> bool,
        may_be_brief: impl Fn(ShortId) -> bool,
        now: u64,
    ) -> Option<Attempt> {
        loop {
            let token = self.open.all().next().filter(|call| call.due <= now)?.token;
            let mut call = self.open.take(token)?;
            if is_needed(&call) {
                let is_first = call.purpose == Purpose::Round && call.lost_rounds == 0;
                let is_brief = is_first && call.callee.member.is_some_and(may_be_brief);
                let attempt = self.attempt(&mut call, is_brief, now);
                self.open.add(call);
                return Some(attempt);
            }
        }
    }

    fn attempt(&self, call: &mut Call, is_brief: bool, now: u64) -> Attempt {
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
        let wait_ms = if call.purpose == Purpose::Push {
            retry_ms.max(ping_ms).min(self.pace.interval_ms)
        } else if is_round || may_be_queued {
            (retry_ms << (call.attempts - 1).min(16))
                .min(ping_ms.max(4 * retry_ms))
                .min(call.callee.patience_ms().max(1))
        } else {
            ping_ms
        };
        // Calls that start together must not stay in step. A full queue would drop the same ones.
        let jitter_ms = keyed_hash(call.token, now, b"") % (wait_ms / 4 + 1);
        let next_at = now + wait_ms - wait_ms / 8 + jitter_ms;
        call.due = match call.purpose {
            purpose if !purpose.is_repeated() => call.deadline.max(now + 1),
            _ if now < call.deadline && !is_round && !may_be_queued => call.deadline.min(next_at),
            _ => next_at,
        };
        let token = call.token.wrapping_add(now - call.started);
        // If a brief Syn is answered like a ping, the round starts again as if it were lost.
        if is_round && !is_brief {
            call.round_token = token;
        }
        let mut attempt = Attempt {
            callee: call.callee.clone(),
            purpose: call.purpose,
            started: call.started,
            section: CallSection::Ask { token },
            is_round,
            is_brief,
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
            let number = call.attempts as usize;
            attempt.probe = Some(Probe { section, seed: call.token, number });
        }
        attempt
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
        // Another host can have the address of a member that has gone.
        let is_to_sender =
            |it: &&Call| it.callee.member.is_none_or(|it| it == message.sender.short);
        let take = |calls: &mut CallTable| {
            let call = match token {
                Some(token) => calls.of_attempt(token, now).filter(is_to_sender),
                None => calls.all().filter(is_to_sender).find(|it| it.callee.address == sender),
            };
            calls.take(call?.token)
        };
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
        Some(&self.open.of_attempt(token, now)?.callee)
    }

    /// Returns the member of the call, if its last answer to a witness is fresh enough. Except
    /// for a `Recall`, that answer must be later than the start of the call.
    pub(super) fn on_witness(&self, token: u64, age_ms: u64, now: u64) -> Option<ShortId> {
        let call = self.open.of_attempt(token, now)?;
        let is_fresh = match call.purpose {
            Purpose::Recall => age_ms <= call.callee.timeout_ms,
            _ => age_ms < token.wrapping_sub(call.token),
        };
        if is_fresh { call.callee.member } else { None }
    }

    /// Ends a call whose address has turned out to lead to this host itself. Returns the address.
    pub(super) fn on_own_call(&mut self, section: Option<CallSection>) -> Option<Vec<u8>> {
        let CallSection::Ask { token } = section? else { return None };
        let call = self.open.to(None).find(|call| call.round_token == token)?;
        Some(self.open.take(call.token)?.callee.address)
    }

    /// Ends the calls whose time is over, and returns them.
    pub(super) fn take_silent(&mut self, now: u64) -> Vec<Call> {
        let forgotten = self.over.all().take_while(|call| call.due <= now);
        self.over.take_all(forgotten.map(|call| call.token).collect());

        let is_over = |call: &&Call| {
            let needed = if call.purpose.is_repeated() { MIN_ATTEMPTS } else { 1 };
            call.deadline <= now && call.attempts >= needed
        };
        let due = self.open.all().take_while(|call| call.due <= now);
        let silent = self.open.take_all(due.filter(is_over).map(|call| call.token).collect());
        for call in silent.iter().filter(|call| call.callee.member.is_some()) {
            let due = call.deadline + 2 * call.callee.patience_ms();
            self.over.add(Call { purpose: Purpose::Ping, due, ..call.clone() });
        }
        silent
    }

    /// Ends the first call to a seed, if that is open.
    pub(super) fn end_seed(&mut self, address: &[u8]) {
        self.take_all_to(None, |it| it.purpose == Purpose::Seed && it.callee.address == address);
    }

    /// Ends the pull from a member, if that is open.
    pub(super) fn end_pull(&mut self, member: ShortId) {
        self.take_all_to(Some(member), |it| it.purpose == Purpose::Pull);
    }

    /// Ends the calls that `is_needed` refuses.
    pub(super) fn retain(&mut self, is_needed: impl Fn(&Call) -> bool) {
        let needless = self.open.all().filter(|call| !is_needed(call));
        self.open.take_all(needless.map(|call| call.token).collect());
    }

    pub(super) fn has_round_with(&self, callee: &Callee) -> bool {
        self.open.to(callee.member).any(|call| call.purpose == Purpose::Round)
    }

    /// Whether a call to a member has had to be repeated.
    pub(super) fn is_repeating(&self, member: ShortId) -> bool {
        self.open.to(Some(member)).any(|call| call.attempts > 1)
    }

    pub(super) fn is_confirming(&self, member: ShortId) -> bool {
        self.open.to(Some(member)).any(|call| call.purpose == Purpose::Confirm)
    }

    /// The times for which the open pulls from the chosen callees have waited.
    pub(super) fn pull_delays_ms(
        &self,
        now: u64,
        is_chosen: impl Fn(&Callee) -> bool,
    ) -> impl Iterator<Item = u64> {
        let pulls = self.pulls().filter(move |it| is_chosen(&it.callee));
        pulls.map(move |call| now.saturating_sub(call.started.max(self.congestion.free_at())))
    }

    fn pulls(&self) -> impl Iterator<Item = &Call> {
        self.open.with(Purpose::Pull).filter(|call| call.is_pulling())
    }

    pub(super) fn is_pulling(&self) -> bool {
        self.pulls().next().is_some()
    }

    pub(super) fn is_pulling_from(&self, peer: ShortId) -> bool {
        self.open.to(Some(peer)).any(Call::is_pulling)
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
        self.is_pulling() || self.open.with(Purpose::Round).any(|call| !call.is_overdue())
    }

    /// The members that are slow to answer, or are being checked.
    pub(super) fn overdue(&self) -> impl Iterator<Item = ShortId> {
        let is_slow = |it: &&Call| it.attempts >= OVERDUE - 1 || it.purpose == Purpose::Check;
        self.open.all().filter(is_slow).filter_map(|call| call.callee.member)
    }

    pub(super) fn awaits_seed(&self) -> bool {
        self.open.with(Purpose::Seed).next().is_some()
    }

    /// Whether a first round with a seed, or a pull, is open and may still discover members.
    pub(super) fn is_searching(&self) -> bool {
        self.awaits_seed() || self.open.with(Purpose::Pull).next().is_some()
    }
}

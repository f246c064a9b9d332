//! The calls that wait for an answer. A call is repeated with a new Syn, and later with pings.
//!
//! Each attempt has a token: the call's random number plus the time since its start. So an answer
//! proves that its sender is alive now, and gives the round-trip time. A replay proves nothing.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::mem::{self, discriminant};

use crate::gossiper::config::Pace;
use crate::wire::call::{CallSection, MAX_WINDOW, Segment};
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::short::ShortId;

/// A call makes about this many attempts before its time is over. At 30 % loss, one such call in a
/// million stays without an answer.
const ATTEMPTS: u64 = 20;

/// Silence is evidence only after this many attempts, even if the host could not send for long.
const MIN_ATTEMPTS: u32 = 8;

/// A member is *overdue* at this attempt.
const OVERDUE: u32 = 6;

/// A check asks this many other members in turn.
const WITNESSES: u32 = 3;

/// Strangers and waits cannot start further calls while this many are open.
const MAX_OPTIONAL_CALLS: usize = 64;

/// The number of addresses that are remembered as having answered.
const MAX_ANSWERED: usize = 256;

/// The receiver of a call.
#[derive(Clone, Debug)]
pub(super) struct Callee {
    pub(super) address: Vec<u8>,
    pub(super) member: Option<ShortId>,
    /// Its failure timeout.
    pub(super) timeout_ms: u64,
}

impl Callee {
    /// An unknown host at an address.
    pub(super) const fn stranger(address: Vec<u8>, pace: &Pace) -> Self {
        Callee { address, member: None, timeout_ms: pace.timeout_ms }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The round of an interval.
    Round,
    /// The first round with a seed.
    Seed,
    /// A round with a peer that has more updates. Its answer can have several datagrams.
    Pull,
    /// A round whose answer should confirm the state of this ticket.
    Confirm(u64),
    /// A round that is not repeated.
    Once,
    /// Only a sign of life.
    Ping,
    /// The last chance of a member in doubt. Most doubts are refuted before the first attempt.
    Check,
}

impl Purpose {
    /// The number of attempts that are a Syn. A host without a gossiper answers no ping.
    const fn rounds(self) -> u32 {
        match self {
            Purpose::Ping => 0,
            Purpose::Once | Purpose::Check => 1,
            Purpose::Round | Purpose::Confirm(_) => 3,
            Purpose::Pull | Purpose::Seed => u32::MAX,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) address: Vec<u8>,
    member: Option<ShortId>,
    purpose: Purpose,
    token: u64,
    started: u64,
    /// Half of the callee's failure timeout.
    patience: u64,
    deadline: u64,
    /// The time of the next attempt.
    due: u64,
    attempts: u32,
    /// The token of the last attempt, and the segments of its answer so far.
    segments: (u64, BTreeMap<u8, Vec<u8>>),
}

impl Call {
    /// Returns the time since the attempt with this token, if it belongs to this call.
    fn age_of(&self, token: u64, now: u64) -> Option<u64> {
        (now - self.started).checked_sub(token.wrapping_sub(self.token))
    }

    /// Returns the ticket, if the answer with this section confirms it.
    pub(super) const fn confirms(&self, section: Option<CallSection>) -> Option<u64> {
        match (self.purpose, section) {
            (Purpose::Confirm(ticket), Some(CallSection::Answer { lacks: Some(0), .. })) => {
                Some(ticket)
            }
            _ => None,
        }
    }

    /// Whether the answer asks for all that its sender lacks, so that the Ack can be confirmed.
    pub(super) fn needs_follow_up(&self, answer: &Message<'_>) -> bool {
        match (self.purpose, Extensions::call(answer), answer.want) {
            (
                Purpose::Confirm(_),
                Some(CallSection::Answer { lacks: Some(lacks), .. }),
                Some(want),
            ) => want.lines().count() == usize::from(lacks),
            _ => false,
        }
    }
}

/// A datagram that a call needs now.
pub(super) struct Attempt {
    pub(super) address: Vec<u8>,
    pub(super) section: CallSection,
    /// Whether it is a Syn, and not a ping.
    pub(super) is_round: bool,
    /// The member, if it has just become overdue.
    pub(super) overdue: Option<ShortId>,
    /// In a check, the question for another member, and a seed that picks this witness.
    pub(super) probe: Option<(CallSection, u64)>,
}

#[derive(Debug)]
pub(super) struct Calls {
    pace: Pace,
    open: Vec<Call>,
    /// The mean round-trip time and its mean deviation, in eighths of a millisecond.
    trip: Option<(u64, u64)>,
    /// The datagrams for the answer to a pull. They grow by one, and halve at a loss.
    window: u8,
    /// The addresses from which answers have come, newest first.
    answered: VecDeque<Vec<u8>>,
}

impl Calls {
    pub(super) const fn new(pace: Pace) -> Self {
        Calls { pace, open: Vec::new(), trip: None, window: 2, answered: VecDeque::new() }
    }

    /// Starts a call, unless the same one is open.
    pub(super) fn start(
        &mut self,
        Callee { address, member, timeout_ms }: Callee,
        purpose: Purpose,
        token: u64,
        now: u64,
    ) {
        let is_optional = matches!(purpose, Purpose::Once | Purpose::Pull | Purpose::Confirm(_));
        let alike =
            || self.open.iter().filter(|it| discriminant(&it.purpose) == discriminant(&purpose));
        let is_same =
            |it: &Call| (it.purpose, it.member, &it.address) == (purpose, member, &address);
        if is_optional && alike().count() >= MAX_OPTIONAL_CALLS
            || purpose != Purpose::Once && alike().any(is_same)
        {
            return;
        }
        let patience = timeout_ms / 2;
        let (due, deadline) = match purpose {
            // The refutation may need a further round to arrive.
            Purpose::Check => {
                (now + patience / 2, now + patience + self.pace.interval_ms.min(1000) * 3 / 2)
            }
            _ => (now, now + patience),
        };
        self.open.push(Call {
            address,
            member,
            purpose,
            token,
            started: now,
            patience,
            deadline,
            due,
            attempts: 0,
            segments: Default::default(),
        });
    }

    /// Continues an answered call with an Ack that has this token.
    pub(super) fn expect(&mut self, call: &Call, token: u64, now: u64) {
        let (due, deadline) = (now + self.retry_ms(), now + call.patience);
        self.open.push(Call { token, started: now, due, deadline, attempts: 1, ..call.clone() });
    }

    /// The time after which an attempt is probably lost.
    fn retry_ms(&self) -> u64 {
        self.trip
            .map_or(self.pace.retry_ms(), |(mean, deviation)| (2 * mean + 4 * deviation) / 8 + 10)
    }

    pub(super) fn due(&self) -> Option<u64> {
        self.open.iter().map(|call| call.due).min()
    }

    pub(super) fn next_attempt(&mut self, now: u64) -> Option<Attempt> {
        let retry_ms = self.retry_ms();
        let call =
            self.open.iter_mut().filter(|call| call.due <= now).min_by_key(|call| call.due)?;
        let is_pull = call.purpose == Purpose::Pull;
        if is_pull && call.attempts > 0 {
            self.window = self.window.div_ceil(2);
        }
        call.attempts += 1;
        let is_round = call.attempts <= call.purpose.rounds();
        // A Syn can fetch much, so its repeats back off. Pings keep a steady pace.
        let ping_ms = (call.patience / ATTEMPTS).max(1);
        call.due = match call.purpose {
            Purpose::Once => call.deadline.max(now + 1),
            _ if call.attempts < call.purpose.rounds() => {
                now + (retry_ms << (call.attempts - 1).min(16))
                    .min(ping_ms.max(4 * retry_ms))
                    .min(call.patience.max(1))
            }
            _ if now < call.deadline => call.deadline.min(now + ping_ms),
            _ => now + ping_ms,
        };
        let token = call.token.wrapping_add(now - call.started);
        call.segments = (token, BTreeMap::new());
        Some(Attempt {
            address: call.address.clone(),
            section: CallSection::Ask { token, window: if is_pull { self.window } else { 1 } },
            is_round,
            probe: call.member.filter(|_| call.purpose == Purpose::Check && !is_round).map(
                |member| {
                    (
                        CallSection::Probe { token, member },
                        call.token ^ u64::from(call.attempts % WITNESSES),
                    )
                },
            ),
            overdue: call
                .member
                .filter(|_| call.attempts == OVERDUE && call.purpose != Purpose::Check),
        })
    }

    /// Adds a segment. Returns the message once it is whole.
    pub(super) fn on_segment(
        &mut self,
        segment: &Segment<'_>,
        now: u64,
        max_len: u64,
    ) -> Option<Vec<u8>> {
        let retry_ms = self.retry_ms();
        let is_it = |call: &&mut Call| {
            call.purpose == Purpose::Pull && call.attempts > 0 && call.segments.0 == segment.token
        };
        let Call { segments: (_, parts), due, .. } = self.open.iter_mut().find(is_it)?;
        let len = parts.values().map(Vec::len).sum::<usize>() + segment.bytes.len();
        if len as u64 > max_len || parts.contains_key(&segment.index) {
            return None;
        }
        parts.insert(segment.index, segment.bytes.into());
        // After the last segment, only reordered ones can come.
        *due = now + if parts.contains_key(&(segment.count - 1)) { retry_ms / 4 } else { retry_ms };
        let is_whole = parts.len() == usize::from(segment.count);
        is_whole.then(|| Vec::from_iter(mem::take(parts).into_values()).concat())
    }

    /// Ends the call that a message answers, and returns it.
    pub(super) fn on_answer(
        &mut self,
        message: &Message<'_>,
        sender: &[u8],
        now: u64,
    ) -> Option<Call> {
        let token = match Extensions::call(message) {
            Some(CallSection::Answer { token, .. }) => Some(token),
            // A host without a gossiper repeats no token.
            None if message.kind == Kind::SynAck => None,
            _ => return None,
        };
        let at = self.open.iter().position(|call| {
            // Another host can have the address of a member that has gone.
            call.member.is_none_or(|member| member == message.sender.short)
                && token.map_or_else(|| call.address == sender, |it| call.age_of(it, now).is_some())
        })?;
        let call = self.open.swap_remove(at);
        if let Some(trip) = token.and_then(|token| call.age_of(token, now)).map(|ms| 8 * ms) {
            let (mean, deviation) = self.trip.unwrap_or((trip, trip / 4));
            self.trip = Some(((7 * mean + trip) / 8, (3 * deviation + mean.abs_diff(trip)) / 4));
            self.answered.retain(|address| address != sender);
            self.answered.truncate(MAX_ANSWERED - 1);
            self.answered.push_front(sender.into());
        }
        if call.purpose == Purpose::Pull {
            self.window = MAX_WINDOW.min(self.window + 1);
        }
        Some(call)
    }

    /// Returns the member of a check, if it has answered a witness since the check began.
    pub(super) fn on_witness(&self, token: u64, age_ms: u64, now: u64) -> Option<ShortId> {
        let is_it =
            |call: &&Call| call.purpose == Purpose::Check && call.age_of(token, now).is_some();
        self.open.iter().find(is_it).filter(|call| age_ms < token.wrapping_sub(call.token))?.member
    }

    /// Ends a call to a stranger that has reached this very host. Returns its address.
    pub(super) fn on_own_call(&mut self, section: Option<CallSection>) -> Option<Vec<u8>> {
        let CallSection::Ask { token, .. } = section? else { return None };
        let at =
            self.open.iter().position(|call| call.member.is_none() && call.segments.0 == token)?;
        Some(self.open.swap_remove(at).address)
    }

    /// Ends the calls whose time is over. Returns their members, each with the start of its call
    /// and whether that was a check.
    pub(super) fn take_silent(&mut self, now: u64) -> Vec<(ShortId, u64, bool)> {
        let is_over = |call: &mut Call| {
            let needed = if call.purpose == Purpose::Once { 1 } else { MIN_ATTEMPTS };
            call.due.max(call.deadline) <= now && call.attempts >= needed
        };
        let over = self.open.extract_if(.., is_over);
        over.filter_map(|call| Some((call.member?, call.started, call.purpose == Purpose::Check)))
            .collect()
    }

    /// Ends the checks that `is_needed` refuses. It gets the member and the start of the check.
    pub(super) fn retain_checks(&mut self, is_needed: impl Fn(ShortId, u64) -> bool) {
        self.open.retain(|call| {
            call.purpose != Purpose::Check
                || call.member.is_some_and(|it| is_needed(it, call.started))
        });
    }

    pub(super) fn has_answered(&self, address: &[u8]) -> bool {
        self.answered.iter().any(|it| it == address)
    }

    /// Whether the host is fetching updates. Two pulls at a time would fetch the same ones.
    pub(super) fn is_pulling(&self) -> bool {
        self.open.iter().any(|call| call.purpose == Purpose::Pull && call.attempts < OVERDUE)
    }

    pub(super) fn has_overdue(&self) -> bool {
        self.open.iter().any(|call| call.member.is_some() && call.attempts >= OVERDUE - 1)
    }

    /// Whether a first round with a seed, or a pull, may still bring members.
    pub(super) fn is_searching(&self) -> bool {
        self.open.iter().any(|call| matches!(call.purpose, Purpose::Seed | Purpose::Pull))
    }
}

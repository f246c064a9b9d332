//! Decides what the source of a datagram gets in return. A source can be forged, so it gets at most
//! one datagram for each that it sends.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::arrival::ReceivedMessage;
use crate::gossiper::call::{Callee, Purpose};
use crate::gossiper::calls::Calls;
use crate::gossiper::compose;
use crate::gossiper::config::Pace;
use crate::gossiper::detector::{self, Detector};
use crate::gossiper::member::Health;
use crate::gossiper::members::Members;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::steps::stays;
use crate::host::Host;
use crate::host::steps::Answer;
use crate::round::terms::Terms;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::call::CallSection;
use crate::wire::extensions::Extensions;
use crate::wire::message::Kind;
use crate::wire::short::ShortId;

/// The parts that a reply concerns.
pub(super) struct Replier<'a> {
    pub(super) pace: Pace,
    pub(super) rng: &'a mut Rng,
    pub(super) members: &'a mut Members,
    pub(super) detector: &'a Detector,
    pub(super) calls: &'a mut Calls,
    pub(super) outlet: &'a mut Outlet,
    /// The peer whose changes have long been waiting for the link to this host.
    pub(super) slow_source: Option<ShortId>,
    pub(super) now: u64,
}

impl Replier<'_> {
    /// Handles a message that answers no call, and sets the size and the section `call` of its
    /// answer. A host `is_loading` while a pull brings it the state for its start.
    pub(super) fn on_request(
        &mut self,
        host: &Host,
        arrival: &ReceivedMessage<'_>,
        is_loading: bool,
        terms: &mut Terms,
    ) {
        let message = &arrival.message;
        let section = Extensions::call(message);
        // A call to a member has reached another host, or has come back to this one.
        if let Some(CallSection::Answer { token, .. } | CallSection::Ask { token }) = section
            && let Some(called) = self.calls.called(token, self.now)
        {
            self.members.on_wrong_host(called, self.now);
        }
        let lacks = stays(host).then_some(0);
        terms.call = match section {
            Some(CallSection::Ask { token }) => Some(self.answer(token, lacks)),
            // Add the section to every SynAck, so the peer can tell that this host has a gossiper.
            _ if message.kind == Kind::Syn => Some(self.answer(0, lacks)),
            _ => None,
        };
        if message.kind == Kind::Syn && section.is_some() && message.heard.is_none() {
            // `reply` drops an answer that is too long for a source that may be forged.
            terms.is_brief = true;
            terms.budget = terms.budget.max(MIN_BUDGET);
        }
        // Each round of a ready member would bring a newcomer a part of what its pull is bringing.
        if !self.outlet.has_room_for_answer() || is_loading && arrival.is_ready_members_round() {
            terms.budget = 0;
            terms.full_budget = 0;
        }
    }

    /// Sends the reply to a message. Returns the bytes that its source gets, or may get.
    pub(super) fn reply(
        &mut self,
        host: &mut Host,
        arrival: &ReceivedMessage<'_>,
        answer: &mut Answer,
        terms: &Terms,
    ) -> usize {
        let ReceivedMessage { message, source, .. } = arrival;
        let route = self.members.route(message.sender.short);
        let is_members_address = route.is_some_and(|route| route.address() == *source);
        let is_allowed = |bytes: &Vec<u8>| {
            !terms.is_brief || is_members_address || terms.allows_answer(bytes.len())
        };
        let mut reply = answer.message.take().filter(is_allowed);
        let section = Extensions::call(message);
        let is_call = matches!(section, Some(CallSection::Ask { .. }));
        // A gossiper repeats a call that gets no reply, so another datagram can take its place.
        if (is_call || reply.is_none()) && self.challenge(message.sender.short, source) {
            return self.pace.budget;
        }
        if is_call && message.kind == Kind::Ack && host.view().count() == 1 {
            // The members of a host that has lost its state may send it nothing but pings.
            self.call(Callee::stranger(source.to_vec(), &self.pace), Purpose::Challenge);
            return self.pace.budget;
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
        let Some(reply) = reply else { return 0 };
        let len = reply.len();
        self.outlet.add(source, reply);
        len
    }

    /// Pings the source of a member's datagram, if the member is not known to answer anywhere.
    /// Returns whether that ping takes the place of the reply.
    fn challenge(&mut self, peer: ShortId, source: &[u8]) -> bool {
        let Some(member) = self.members.get(peer) else { return false };
        let is_other = member.route.address() != source;
        let is_lost =
            member.route.is_broken() || !member.is_direct() && self.calls.is_repeating(peer);
        let is_needed = member.health == Health::Failed || is_other && is_lost;
        if !is_needed {
            return false;
        }
        let callee = Callee { address: source.into(), ..member.callee() };
        let has_started = self.call(callee, Purpose::Challenge);
        has_started && is_other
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
            CallSection::Ask { token } => Some(self.answer(token, lacks)),
            CallSection::Answer { .. } => None,
            CallSection::Probe { token, member } => {
                // The sender cannot reach `member`. Ping that member, and reply at once with the
                // age of its last answer. The sender's next probe gets the ping's result.
                let callee = self.members.undoubted(member)?.callee();
                if !self.members.is_relayed(member) {
                    self.call(callee, Purpose::Witness);
                }
                let age_ms = detector::silence_ms(self.members, member, self.now)?;
                Some(CallSection::Witness { token, age_ms })
            }
            CallSection::Witness { token, age_ms } => {
                let member = self.calls.on_witness(token, age_ms, self.now)?;
                self.detector.on_sign_of_life(host, self.members, member, self.now);
                None
            }
        }
    }

    const fn answer(&self, token: u64, lacks: Option<u16>) -> CallSection {
        CallSection::Answer { token, lacks, slow_source: self.slow_source }
    }

    fn call(&mut self, callee: Callee, purpose: Purpose) -> bool {
        self.calls.start(callee, purpose, self.rng.u64(..), self.now)
    }
}

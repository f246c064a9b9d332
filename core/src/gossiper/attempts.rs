//! Turns the attempts of [calls](super::calls) into datagrams. An attempt is a round or a ping. A
//! member that is slow to answer also gets pings through *witnesses*, which are other members.

use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::call::Purpose;
use crate::gossiper::calls::{Attempt, Calls};
use crate::gossiper::channels::Channels;
use crate::gossiper::config::Pace;
use crate::gossiper::confirmation::Confirmations;
use crate::gossiper::detector::{self, Detector};
use crate::gossiper::members::Members;
use crate::gossiper::outlet::Outlet;
use crate::gossiper::repeats::Repeats;
use crate::gossiper::steps::stays;
use crate::gossiper::{compose, partners};
use crate::host::Host;
use crate::round::terms::Terms;
use crate::state::view::View;
use crate::warnings::warning::Warning;
use crate::wire::call::StartStage;
use crate::wire::short::ShortId;

/// The parts that an attempt concerns.
pub(super) struct Caller<'a> {
    pub(super) pace: Pace,
    pub(super) stage: StartStage,
    pub(super) rng: &'a mut Rng,
    pub(super) members: &'a mut Members,
    pub(super) detector: &'a mut Detector,
    pub(super) calls: &'a mut Calls,
    pub(super) channels: &'a Channels,
    pub(super) confirmations: &'a mut Confirmations,
    pub(super) repeats: &'a mut Repeats,
    pub(super) outlet: &'a mut Outlet,
    pub(super) now: u64,
}

impl Caller<'_> {
    /// Sends the attempts that are due, as far as the outlet has room.
    pub(super) fn send_attempts(&mut self, host: &mut Host) {
        let is_idle = self.stage == StartStage::Ready
            && host.reconciler.is_idle()
            && !host.silence.needs_signs();
        while self.outlet.has_room_for_call()
            && let Some(attempt) = self.calls.next_attempt(
                |it| detector::is_needed(self.members, it),
                |member| is_idle && takes_brief_rounds(host.view(), member),
                self.now,
            )
        {
            // A secret that the program has added since the start takes a part of the budget.
            match host.view().syn_terms(self.pace.budget) {
                Ok(terms) => self.send(host, &attempt, terms),
                Err(error) => host.add_warning(Warning::CannotSend(error)),
            }
        }
    }

    fn send(&mut self, host: &mut Host, attempt: &Attempt, mut terms: Terms) {
        terms.call = Some(attempt.section);
        terms.stage = self.stage;
        terms.is_brief = attempt.is_brief;
        terms.accepts_channels = stays(host);
        terms.stream.is_pull = attempt.purpose != Purpose::Confirm
            && self.channels.keeps_updates_from(attempt.callee.member, self.now);
        let datagram = self.datagram(host, attempt, &terms);
        self.outlet.add(&attempt.callee.address, datagram);

        let Some(member) = attempt.callee.member else { return };
        self.ask_witness(host, attempt, member, &terms);
        if attempt.purpose == Purpose::Check && self.detector.on_check(self.members, member) {
            self.calls.prolong_check(member, self.now);
        }
        // If a member is slow to answer, ping some others too. Members often fail together, and
        // the rounds alone would take long to reach them all.
        if attempt.is_overdue {
            for callee in
                partners::on_overdue(self.members, self.rng, member, attempt.started, self.now)
            {
                self.calls.start(callee, Purpose::Ping, self.rng.u64(..), self.now);
            }
        }
    }

    /// Builds a Syn, a push or a ping.
    fn datagram(&mut self, host: &mut Host, attempt: &Attempt, terms: &Terms) -> Vec<u8> {
        if attempt.purpose == Purpose::Confirm
            && let Some(member) = attempt.callee.member
        {
            self.confirmations.prepare(member, host.view());
        }
        if attempt.purpose == Purpose::Push
            && let Some(member) = attempt.callee.member
        {
            return match self.repeats.push(&host.data, member, terms) {
                Some(push) => push.finish(&mut host.data, terms),
                None => compose::signal(&mut host.data, terms, attempt.section),
            };
        }
        let is_hopeless = attempt.purpose == Purpose::Check
            && attempt.callee.member.is_some_and(|it| self.members.is_left_to_others(it));
        if attempt.is_round && !is_hopeless {
            host.build_syn(terms)
        } else {
            compose::signal(&mut host.data, terms, attempt.section)
        }
    }

    /// Asks the next witness to ping `member`, if the attempt needs that.
    fn ask_witness(&mut self, host: &mut Host, attempt: &Attempt, member: ShortId, terms: &Terms) {
        let Some(probe) = &attempt.probe else { return };
        let needs_witness = attempt.purpose.is_for_suspect()
            || detector::needs_witness(self.members, member, self.now);
        if !needs_witness {
            return;
        }
        let witnesses = partners::witnesses(self.members, &mut Rng::with_seed(probe.seed), member);
        if let Some(at) = probe.number.checked_rem(witnesses.len()) {
            let datagram = compose::signal(&mut host.data, terms, probe.section);
            self.outlet.add(&witnesses[at].address, datagram);
        }
    }
}

/// A member of 0.1.5, whose card has no version, answers no brief Syn.
fn takes_brief_rounds(view: &View, member: ShortId) -> bool {
    let copy = view.copies.at(member);
    copy.is_some_and(|copy| view.copies.participant(&view.env, copy).library_version().is_some())
}

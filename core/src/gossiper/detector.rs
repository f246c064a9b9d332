//! Decides which members are alive. Suspicion works as in SWIM.
//!
//! 1. A host calls a member in vain for half of its failure timeout. It also asks *witnesses*:
//!    other members that ping it.
//! 2. Without any sign of life, the host publishes a *doubt* on its card. With one, it *misses* the
//!    member, which then names a [relay](super::relays).
//! 3. The member refutes a doubt with any newer version of its map.
//! 4. Each host that sees the doubt *checks* the member for the other half, also via witnesses.
//! 5. The member has failed if there is neither an answer nor a newer version.
//! 6. Only a fresh answer revives it. A newer version may have waited in a queue.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::mem;

use crate::gossiper::call::{Call, Callee, Purpose};
use crate::gossiper::card::{Tag, card_of, tag_of};
use crate::gossiper::cardless::Cardless;
use crate::gossiper::config::Pace;
use crate::gossiper::member::{Health, Member, mark};
use crate::gossiper::members::Members;
use crate::gossiper::own_card::OwnCard;
use crate::gossiper::partners;
use crate::gossiper::route::Route;
use crate::ground::membership::MemberState;
use crate::host::Host;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// A sign of life outweighs a silent call, unless it comes in the first of this many parts of the
/// member's failure timeout. The member may have written just before its death.
const EARLY_PARTS: u64 = 8;

/// The calls that a decision needs.
type NewCalls = Vec<(Callee, Purpose)>;

#[derive(Debug)]
pub(super) struct Detector {
    own: OwnCard,
    /// The doubts on all cards.
    doubts: BTreeSet<Tag>,
    cardless: Cardless,
    /// The host's `change_count` and `member_change_count` when the cards were last read.
    seen: Option<(u64, u64)>,
    /// The calls that have had no answer since the last pass.
    silent: Vec<Call>,
    /// The earliest time of the next pass. It visits all members, which is slow in a large cluster.
    next_look: u64,
    /// The number of times that this host has found a member to have failed.
    pub(super) verdicts: u64,
    /// The number of doubts that their members have refuted, including those about this host.
    pub(super) refuted: u64,
}

// The pass, which draws all conclusions from cards and from silence.
impl Detector {
    pub(super) fn new(host: &mut Host, address: Vec<u8>, pace: &Pace) -> Self {
        let mut own = OwnCard::new(address, pace, &host.config().limits);
        own.publish(host, false);
        // Members restored from a file may have ended long ago, so mark them as suspect.
        let view = host.view();
        let known = view
            .copies
            .others()
            .filter(|(_, copy)| copy.is_running() && card_of(view, copy).is_some());
        for short in Vec::from_iter(known.map(|(short, _)| short)) {
            mark(host, short, MemberState::Suspect);
        }
        let cardless = Cardless::default();
        Detector {
            own,
            doubts: BTreeSet::new(),
            cardless,
            seen: None,
            silent: Vec::new(),
            next_look: 0,
            verdicts: 0,
            refuted: 0,
        }
    }

    /// The time at which to read the cards, if some have changed.
    pub(super) fn cards_due(&self, host: &Host) -> Option<u64> {
        self.seen.is_none_or(|seen| seen.1 != host.member_change_count()).then_some(self.next_look)
    }

    /// The time of the next [pass](Detector::judge), if there is a reason for one.
    pub(super) fn due(&self, host: &Host, members: &Members) -> Option<u64> {
        let has_news = !self.silent.is_empty() || members.may_have_new_chains();
        if has_news { Some(self.next_look) } else { self.cards_due(host) }
    }

    /// Whether to start an interval with a pass. Any write can refute a doubt, also without a card.
    pub(super) fn has_work(&self, host: &Host, members: &Members) -> bool {
        self.has_unread_versions(host) || members.has_any(Health::Cleared)
    }

    fn has_unread_versions(&self, host: &Host) -> bool {
        self.seen != Some((host.change_count(), host.member_change_count()))
    }

    /// Records that a call has had no answer.
    pub(super) fn on_silence(&mut self, call: Call) {
        if !matches!(call.purpose, Purpose::Challenge | Purpose::Push)
            && call.callee.member.is_some()
        {
            self.silent.push(call);
        }
    }

    /// Reads the cards, judges the silent calls, and checks each member whose chain has changed.
    pub(super) fn judge(&mut self, host: &mut Host, members: &mut Members, now: u64) -> NewCalls {
        let unproven = if self.has_unread_versions(host) {
            self.read_cards(host, members, now)
        } else {
            Vec::new()
        };
        // A member that loses its chain to a new card has not been silent, so it is not cut off.
        members.read_relays(&self.own.card().relays);
        let regained = members.connect().gained;
        self.own.prune_miss(members);

        let mut calls = self.follow_doubts(host, members, now);
        calls.extend(self.check_cleared(members, now));
        let mut silent = mem::take(&mut self.silent);
        silent.retain(|call| is_needed(members, call));
        silent.iter().for_each(|call| forget_answers(members, call));
        let mut lost = members.connect().lost;
        // A member with a silent call is judged by that call, and not by its lost chain.
        for member in silent.iter().filter_map(|call| call.callee.member) {
            lost.remove(&member);
        }
        for call in &silent {
            calls.extend(self.judge_silence(host, members, call, now));
        }
        lost.extend(members.connect().lost);
        lost.extend(stranded_by(members, &calls));
        calls.extend(cut_off(members, lost));

        if self.own.choose_relay(members) {
            members.read_relays(&self.own.card().relays);
        }
        calls.extend(self.recall_neighbours(members, &regained));
        calls.extend(partners::untried_relays(members).into_iter().map(|it| (it, Purpose::Ping)));
        for short in unproven {
            calls.extend(prove(host, members, short));
        }
        self.seen = Some((host.change_count(), host.member_change_count()));
        self.next_look = now + members.count() as u64 / 8;
        calls
    }

    /// Returns the members that are new or have a new version, and are not marked as alive.
    fn read_cards(&mut self, host: &mut Host, members: &mut Members, now: u64) -> Vec<ShortId> {
        let doubted = self.doubts.iter().filter_map(|tag| members.tagged(*tag));
        let doubted = Vec::from_iter(doubted.map(|it| (it.short, it.tag, it.life.known_since)));
        let unproven = members.read_cards(host.view(), now);
        for (short, tag, known_since) in doubted {
            // A new process with the same id does not show that the doubt was wrong.
            let has_refuted = |it: &Member| it.tag != tag && it.life.known_since == known_since;
            self.refuted += u64::from(members.get(short).is_some_and(has_refuted));
        }
        follow_stops(host, members);
        self.own.prune_doubts(members);
        let cards = members.all().map(|member| &member.card).chain([self.own.card()]);
        self.doubts = cards.flat_map(|card| &card.doubts).copied().collect();
        self.cardless.read(host, members);
        self.cardless.meet(host.view(), members, |copy| self.doubts.contains(&tag_of(copy)), now);
        unproven
    }

    /// Applies the doubts on the cards. Returns the checks that begin.
    fn follow_doubts(&self, host: &mut Host, members: &mut Members, now: u64) -> NewCalls {
        let mut checks = Vec::new();
        let mut doubted = Vec::new();
        for member in members.all().filter(|it| self.doubts.contains(&it.tag)) {
            if !matches!(member.health, Health::Alive | Health::CutOff) {
                continue;
            }
            // Mark a newly discovered member as suspect at once: the doubt may be very old.
            if member.heard_at.is_none() && now < member.known_since + member.card.timeout_ms / 2 {
                mark(host, member.short, MemberState::Suspect);
            }
            checks.push((member.suspect(), Purpose::Check));
            doubted.push(member.short);
        }
        doubted.into_iter().for_each(|short| members.set_health(short, Health::Doubted));
        checks
    }

    /// Checks those members again that have answered a doubt a while ago, but not refuted it.
    fn check_cleared(&self, members: &mut Members, now: u64) -> NewCalls {
        let is_due = |it: &&Member| {
            it.health == Health::Cleared && it.heard_at <= now.checked_sub(it.watch_ms * 2 / 5)
        };
        let due = members.all().filter(is_due).map(|it| (it.short, it.tag, it.suspect()));
        let mut checks = Vec::new();
        for (short, tag, callee) in Vec::from_iter(due) {
            if self.doubts.contains(&tag) {
                members.set_health(short, Health::Doubted);
                checks.push((callee, Purpose::Check));
            } else {
                members.set_health(short, Health::Alive);
            }
        }
        checks
    }

    /// Calls the failed neighbours of the members that have `regained` a chain. A member that has
    /// failed together with its neighbours has no doubt to refute, so it gives no sign of life.
    fn recall_neighbours(&self, members: &Members, regained: &BTreeSet<ShortId>) -> NewCalls {
        let neighbours = regained.iter().flat_map(|short| members.neighbours().of(*short));
        let failed = neighbours
            .filter_map(|short| members.get(short))
            .filter(|it| it.health == Health::Failed && !self.doubts.contains(&it.tag));
        failed.map(|member| (member.suspect(), Purpose::Recall)).collect()
    }

    /// Starts to judge the members whose cards are missing. Call this when no pull is under way.
    pub(super) fn meet_cardless(&self, view: &View, members: &mut Members, now: u64) {
        self.cardless.meet(view, members, |_| true, now);
    }

    /// Records that a member has taken part in a round without a gossiper.
    pub(super) fn on_plain_round(&mut self, member: ShortId) {
        self.cardless.on_plain_round(member);
    }

    /// Writes this host's card if that has changed, or to refute a doubt.
    pub(super) fn publish(&mut self, host: &mut Host) {
        let is_doubted =
            |host: &Host| !self.doubts.is_empty() && self.doubts.contains(&tag_of(host.data.own()));
        let must_refute = is_doubted(host);
        self.own.publish(host, must_refute);
        if must_refute && !is_doubted(host) {
            self.refuted += 1;
        }
    }

    pub(super) const fn own_card(&self) -> &OwnCard {
        &self.own
    }
}

// Judging members by their answers and their silence.
impl Detector {
    /// Records that a member has answered a call to `called`. Returns whether its address changes.
    pub(super) fn on_answer(
        &self,
        host: &mut Host,
        members: &mut Members,
        short: ShortId,
        called: &Callee,
        now: u64,
    ) -> bool {
        let Some(member) = members.get(short) else { return false };
        if member.health == Health::Failed && called.trip_ms > called.patience_ms() {
            return false;
        }
        let was_direct = member.is_direct();
        let has_moved = members.on_answer(short, called, now);
        self.on_sign_of_life(host, members, short, now);
        if !was_direct {
            members.on_reachable(short);
        }
        has_moved
    }

    pub(super) fn on_sign_of_life(
        &self,
        host: &mut Host,
        members: &mut Members,
        short: ShortId,
        now: u64,
    ) {
        let Some(member) = members.get_mut(short) else { return };
        member.on_sign_of_life(now);
        match member.health {
            Health::Alive | Health::Cleared => {}
            // It still answers for a moment. If it returns, it writes a new card.
            Health::Stopped => return,
            Health::CutOff | Health::Doubted | Health::Failed => {
                let is_doubted = self.doubts.contains(&member.tag);
                members.set_health(short, if is_doubted { Health::Cleared } else { Health::Alive });
                members.on_reachable(short);
            }
        }
        mark(host, short, MemberState::Alive);
    }

    fn judge_silence(
        &mut self,
        host: &mut Host,
        members: &mut Members,
        call: &Call,
        now: u64,
    ) -> NewCalls {
        let Some(member) = call.callee.member.and_then(|it| members.get(it)) else {
            return Vec::new();
        };
        let short = member.short;
        if member.is_direct() || member.health == Health::Stopped {
            return Vec::new();
        }
        if member.health == Health::Failed {
            // Publish the doubt again if no card has it, as its first publisher may have left. New
            // hosts must still see the doubt, and so must the member, to refute it when it returns.
            self.add_doubt(member.tag);
            return Vec::new();
        }
        // The others rely on the doubt of a neighbour. So its verdict waits for room on its card.
        let is_unpublished = member.health == Health::Doubted && !self.doubts.contains(&member.tag);
        let check = (member.suspect(), Purpose::Check);
        if call.purpose == Purpose::Check && is_unpublished && members.is_neighbour(short) {
            return Vec::from([check]);
        }
        if call.purpose != Purpose::Check {
            return self.miss_or_doubt(members, short, call, now);
        }
        members.set_health(short, Health::Failed);
        mark(host, short, MemberState::Failed);
        if let Some(member) = members.get_mut(short) {
            member.verdict_at = Some(now);
        }
        self.verdicts += 1;
        Vec::new()
    }

    /// Decides what follows from a silent call that was no check.
    fn miss_or_doubt(
        &mut self,
        members: &mut Members,
        short: ShortId,
        call: &Call,
        now: u64,
    ) -> NewCalls {
        // A relayed member needs no answer, but a `Recall` needs at least a witness.
        if members.is_relayed(short) && call.purpose != Purpose::Recall {
            // Only a broken route makes a host look for the member's address.
            if let Some(member) = members.get_mut(short) {
                member.route = Route::new(&member.card.address);
            }
            return Vec::new();
        }
        let Some(member) = members.get(short) else { return Vec::new() };
        let part_ms = early_end(call) - call.started;
        if member.heard_at > Some(call.started) && member.route.is_bypassed_for(part_ms, now) {
            let relays = self.own.card().relays.clone();
            self.own.miss(members, member, now);
            if self.own.card().relays != relays {
                members.read_relays(&self.own.card().relays);
            }
        }
        let Some(member) = members.get(short) else { return Vec::new() };
        if member.health.is_in_doubt() || member.heard_at > Some(early_end(call)) {
            return Vec::new();
        }
        // If the member refutes the doubt, the ping shows whether this host can call it.
        let calls = [(member.suspect(), Purpose::Check), (member.callee(), Purpose::Ping)];
        self.doubt(members, short);
        calls.into()
    }

    /// Publishes the doubt about a member whose check has begun. A member without a sound neighbour
    /// needs none, because it names a new relay anyway. Returns whether the doubt is new.
    pub(super) fn on_check(&mut self, members: &mut Members, short: ShortId) -> bool {
        let Some(member) = members.get(short) else { return false };
        if members.is_stranded(short, &member.card) {
            return false;
        }
        let is_new = member.health == Health::CutOff;
        self.doubt(members, short);
        is_new
    }

    fn doubt(&mut self, members: &mut Members, short: ShortId) {
        let Some(tag) = members.get(short).map(|member| member.tag) else { return };
        if !self.doubts.contains(&tag) {
            self.own.make_room_for_doubt(members);
            self.add_doubt(tag);
        }
        members.set_health(short, Health::Doubted);
    }

    /// Adds a doubt to this host's card, unless some card has it.
    fn add_doubt(&mut self, tag: Tag) {
        if !self.doubts.contains(&tag) && self.own.add_doubt(tag) {
            self.doubts.insert(tag);
        }
    }
}

/// The time until which a sign of life is too early to outweigh the silence of a call.
const fn early_end(call: &Call) -> u64 {
    call.started + call.callee.timeout_ms / EARLY_PARTS
}

/// Records on the route of a silent call that the earlier answers no longer count.
fn forget_answers(members: &mut Members, call: &Call) {
    if let Some(member) = call.callee.member.and_then(|short| members.get_mut(short)) {
        // An early answer to another call counts only if that has gone to another address.
        let is_on_route = call.callee.address == member.route.address();
        member.route.on_silence(if is_on_route { early_end(call) } else { call.started });
    }
}

fn follow_stops(host: &mut Host, members: &mut Members) {
    let is_newly_stopped = |it: &&Member| it.card.is_stopped && it.health != Health::Stopped;
    for short in Vec::from_iter(members.all().filter(is_newly_stopped).map(|it| it.short)) {
        members.set_health(short, Health::Stopped);
        mark(host, short, MemberState::Stopped);
    }
}

/// The members whose last sound relay gets one of these checks. They may have had no chain to lose,
/// because another member has just left that relay.
fn stranded_by(members: &Members, calls: &NewCalls) -> Vec<ShortId> {
    let checks = calls.iter().filter(|(_, purpose)| *purpose == Purpose::Check);
    let relays = checks.filter_map(|(callee, _)| callee.member);
    let clients = relays.flat_map(|relay| members.neighbours().of(relay));
    let clients = clients.filter_map(|short| members.get(short));
    clients.filter(|it| members.is_stranded(it.short, &it.card)).map(|it| it.short).collect()
}

/// Starts to check the members that have `lost` their chains. They usually name other relays before
/// the first attempt of the check.
fn cut_off(members: &mut Members, lost: BTreeSet<ShortId>) -> NewCalls {
    let mut checks = Vec::new();
    for short in lost {
        if let Some(member) = members.undoubted(short) {
            checks.push((member.suspect(), Purpose::Check));
            members.set_health(short, Health::CutOff);
        }
    }
    checks
}

/// Handles a member with a new version that is not marked as alive. Returns a call, because a
/// version that has only just arrived may still be old.
fn prove(host: &mut Host, members: &Members, short: ShortId) -> Option<(Callee, Purpose)> {
    let member = members.get(short)?;
    if member.heard_at.is_some() && member.health == Health::Alive {
        mark(host, short, MemberState::Alive);
    }
    let needs_witness = member.heard_at.is_none() && members.neighbours().has_any(short);
    if member.health == Health::Failed || needs_witness {
        Some((member.suspect(), Purpose::Recall))
    } else if members.is_relayed(short) {
        None
    } else {
        Some((member.callee(), Purpose::Ping))
    }
}

/// Whether a call is still needed. A sign of life ends a `Check` and a `Recall`.
pub(super) fn is_needed(members: &Members, call: &Call) -> bool {
    if !call.purpose.is_for_suspect() {
        return true;
    }
    let Some(member) = call.callee.member.and_then(|it| members.get(it)) else { return false };
    let is_unheard = member.heard_at <= Some(call.started);
    match member.health {
        // A `Recall` would accept a witness that knows nothing of the doubt.
        Health::CutOff | Health::Doubted => call.purpose == Purpose::Check && is_unheard,
        Health::Alive | Health::Cleared => call.purpose == Purpose::Recall && is_unheard,
        Health::Failed => call.purpose == Purpose::Recall,
        Health::Stopped => false,
    }
}

/// Whether a witness could prevent a doubt about a member, and none just has. After a recent
/// answer, the member's link is more likely full than closed, and further pings would add to that.
pub(super) fn needs_witness(members: &Members, short: ShortId, now: u64) -> bool {
    let Some(member) = members.get(short) else { return false };
    let is_stale = |heard_at| heard_at + member.watch_ms / EARLY_PARTS <= now;
    let has_answered = member.route.answered_at().is_some_and(|at| now < at + member.watch_ms);
    !has_answered && !members.is_relayed(short) && member.heard_at.is_none_or(is_stale)
}

/// The time since a member's last answer, which this host reports as a witness. For a relayed
/// member, this is its failure timeout, because its neighbours would have doubted it by then.
pub(super) fn silence_ms(members: &Members, short: ShortId, now: u64) -> Option<u64> {
    let member = members.get(short)?;
    if members.is_relayed(short) {
        return Some(member.card.timeout_ms);
    }
    Some(now - member.route.answered_at()?)
}

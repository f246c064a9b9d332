//! The card of this host: what goes onto it, and when it is published.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::config::Limits;
use crate::gossiper::card::{Card, DOUBT_BYTES, MAX_DOUBTS, MAX_RELAYS, Tag, card_of};
use crate::gossiper::config::Pace;
use crate::gossiper::member::Member;
use crate::gossiper::members::Members;
use crate::ground::membership::Status;
use crate::host::Host;
use crate::monitoring::limits::{changed_limits, limit_lines};
use crate::warnings::warning::Warning;
use crate::wire::short::ShortId;

#[derive(Debug)]
pub(super) struct OwnCard {
    card: Card,
    /// The lines with the limits of this host, which follow those of `card`.
    limit_lines: String,
    /// The card that this host has last published, and the host's generation at that time.
    published: Option<(Card, u64)>,
    /// The time from which another miss may replace the one on the card.
    miss_ends_at: u64,
}

impl OwnCard {
    pub(super) fn new(address: Vec<u8>, pace: &Pace, limits: &Limits) -> Self {
        let Pace { timeout_ms, bytes_per_second, .. } = *pace;
        let card = Card { address, timeout_ms, bytes_per_second, ..Card::default() };
        OwnCard {
            card,
            limit_lines: limit_lines(&changed_limits(limits)),
            published: None,
            miss_ends_at: 0,
        }
    }

    pub(super) const fn card(&self) -> &Card {
        &self.card
    }

    /// Writes the card if it has changed, or if the host `must_refute` a doubt. A host that cannot
    /// write tries again at the next call.
    pub(super) fn publish(&mut self, host: &mut Host, must_refute: bool) {
        let own = host.data.own();
        let generation = own.generation;
        let is_current =
            self.published.as_ref().is_some_and(|it| (&it.0, it.1) == (&self.card, generation));
        if is_current && !must_refute || own.status != Status::Present || host.has_stopped {
            return;
        }
        match host.set_card(format!("{}{}", self.card, self.limit_lines).as_bytes()) {
            Ok(_) => self.published = Some((self.card.clone(), generation)),
            Err(error) => host.add_warning(Warning::CannotPublish(error)),
        }
    }

    /// Warns if another gossiper has replaced the card.
    pub(super) fn check(&self, host: &mut Host) {
        if self.published.is_some()
            && let Some(card) = card_of(host.view(), host.data.own())
            && card.address != self.card.address
        {
            host.add_warning(Warning::SecondGossiper { address: card.address.to_vec() });
        }
    }

    /// Removes the doubts that have been refuted.
    pub(super) fn prune_doubts(&mut self, members: &Members) {
        self.card.doubts.retain(|tag| members.tagged(*tag).is_some());
    }

    /// Removes the miss, if its member has answered or has named a relay.
    pub(super) fn prune_miss(&mut self, members: &Members) {
        let is_missed =
            |it: &Member| it.health.is_live() && !it.is_direct() && !members.is_relayed(it.short);
        self.card.misses.take_if(|tag| {
            !members.all().any(|it| it.card.miss_tag(it.short) == *tag && is_missed(it))
        });
    }

    /// Adds a doubt, if the card has room. Returns whether it has.
    pub(super) fn add_doubt(&mut self, tag: Tag) -> bool {
        let has_room = self.has_room_for_doubt();
        if has_room {
            self.card.doubts.push(tag);
        }
        has_room
    }

    const fn has_room_for_doubt(&self) -> bool {
        self.card.doubts.len() + self.limit_lines.len().div_ceil(DOUBT_BYTES) < MAX_DOUBTS
    }

    /// Removes the oldest doubt from a full card, unless it concerns a live member.
    pub(super) fn make_room_for_doubt(&mut self, members: &Members) {
        let is_open = |tag| members.tagged(tag).is_some_and(|it| it.health.is_live());
        if !self.has_room_for_doubt() && !is_open(self.card.doubts[0]) {
            self.card.doubts.remove(0);
        }
    }

    /// Records that this host cannot call a live member. Such a member is of no use as a relay.
    pub(super) fn miss(&mut self, members: &Members, member: &Member, now: u64) {
        self.card.relays.retain(|relay| *relay != member.short);
        if !members.neighbours().has_any(members.own())
            && is_hidden(members)
            && let Some(relay) = best_relay(members, &self.card)
        {
            self.card.relays.push(relay);
            return;
        }
        let tag = member.card.miss_tag(member.short);
        let has_room = self.card.misses.is_none() || self.miss_ends_at <= now;
        // The card has room for one miss. If that renewed its time, no other could replace it.
        let is_known = self.card.misses == Some(tag) || is_on_a_card(members, tag);
        if has_room && !is_known {
            self.card.misses = Some(tag);
            self.miss_ends_at = now + member.card.timeout_ms;
        }
    }

    /// Names a further relay if a member misses this host, or if all neighbours are in doubt.
    /// Returns whether it has.
    pub(super) fn choose_relay(&mut self, members: &Members) -> bool {
        let is_missed = is_on_a_card(members, self.card.miss_tag(members.own()));
        if !is_missed && !members.is_stranded(members.own(), &self.card) {
            return false;
        }
        let Some(relay) = best_relay(members, &self.card) else { return false };
        let relays = &mut self.card.relays;
        relays.retain(|it| members.undoubted(*it).is_some());
        if relays.len() == MAX_RELAYS {
            relays.remove(0);
        }
        relays.push(relay);
        true
    }
}

/// Whether the host cannot call most of the members that it has tried. Then they probably cannot
/// call it either.
fn is_hidden(members: &Members) -> bool {
    let broken = members.all().filter(|it| it.health.is_live() && it.route.is_broken());
    broken.count() >= members.all().filter(|it| it.is_direct()).count()
}

fn is_on_a_card(members: &Members, miss: Tag) -> bool {
    members.all().any(|it| it.card.misses == Some(miss) && it.health.is_live())
}

/// Picks the member that has answered last. It prefers one that misses this host, and then one
/// without relays, which all can call.
fn best_relay(members: &Members, own: &Card) -> Option<ShortId> {
    let miss = Some(own.miss_tag(members.own()));
    let is_fit = |it: &&Member| {
        it.health.is_undoubted() && it.is_direct() && !members.is_neighbour(it.short)
    };
    let fit = members.all().filter(is_fit);
    let rank =
        |it: &&Member| (it.card.misses == miss, it.card.relays.is_empty(), it.route.answered_at());
    Some(fit.max_by_key(rank)?.short)
}

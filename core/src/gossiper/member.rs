//! What a host knows of one other member that has a gossiper.

use crate::gossiper::call::Callee;
use crate::gossiper::card::{Card, Tag, tag_of};
use crate::gossiper::config::transmission_ms;
use crate::gossiper::route::Route;
use crate::ground::membership::MemberState;
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::short::ShortId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Health {
    Alive,
    /// The member's chain of [relays](super::relays) has broken, but no card has a doubt about it.
    CutOff,
    Doubted,
    /// The member was doubted, but has since shown a sign of life without writing a new version.
    Cleared,
    Failed,
    Stopped,
}

impl Health {
    pub(super) const fn is_live(self) -> bool {
        !matches!(self, Health::Failed | Health::Stopped)
    }

    pub(super) const fn is_undoubted(self) -> bool {
        matches!(self, Health::Alive | Health::Cleared)
    }

    /// Whether the member fails unless it passes a check.
    pub(super) const fn is_in_doubt(self) -> bool {
        matches!(self, Health::CutOff | Health::Doubted)
    }
}

/// One run of a member's process, from its start to its end.
#[derive(Clone, Copy, Debug)]
pub(super) struct Life {
    generation: u64,
    pub(super) known_since: u64,
}

#[derive(Debug)]
pub(super) struct Member {
    pub(super) short: ShortId,
    pub(super) card: Card,
    pub(super) tag: Tag,
    pub(super) health: Health,
    pub(super) known_since: u64,
    pub(super) life: Life,
    /// The generation and the newest version that its map was then known to have.
    pub(super) first_horizon: (u64, u64),
    /// The time of its last sign of life: an answer, also to a witness, or a new version.
    pub(super) heard_at: Option<u64>,
    /// The time of its last answer to this host.
    pub(super) answered_at: Option<u64>,
    /// The time at which this host has last found it to have failed.
    pub(super) verdict_at: Option<u64>,
    /// The host whose changes have long been waiting for the link to it, by its last answer.
    pub(super) slow_source: Option<ShortId>,
    pub(super) route: Route,
    /// The timeout for calls to the member. For a relay, this is the lowest failure timeout among
    /// itself and the members that name it, because a dead relay cannot report their deaths.
    pub(super) watch_ms: u64,
    /// Until this time, the member gets no ping because another one is slow to answer.
    pub(super) spared_until: u64,
}

impl Member {
    pub(super) fn new(short: ShortId, card: Card, copy: &Replica, known_since: u64) -> Self {
        Member {
            short,
            route: Route::new(&card.address),
            watch_ms: card.timeout_ms,
            card,
            tag: tag_of(copy),
            health: Health::Alive,
            known_since,
            life: Life { generation: copy.generation, known_since },
            first_horizon: (copy.generation, copy.horizon),
            heard_at: None,
            answered_at: None,
            verdict_at: None,
            slow_source: None,
            spared_until: 0,
        }
    }

    pub(super) fn callee(&self) -> Callee {
        Callee {
            address: self.route.address().into(),
            member: Some(self.short),
            timeout_ms: self.watch_ms,
            trip_ms: self
                .route
                .trip_ms()
                .max(transmission_ms(MIN_BUDGET, self.card.bytes_per_second)),
        }
    }

    /// The callee for a check, which waits for the rest of the member's own failure timeout.
    pub(super) fn suspect(&self) -> Callee {
        Callee { timeout_ms: 2 * self.card.timeout_ms - self.watch_ms, ..self.callee() }
    }

    /// Whether the member has answered this host, and has not been silent for a whole call since.
    pub(super) const fn is_direct(&self) -> bool {
        self.route.answered_at().is_some()
    }

    pub(super) const fn on_sign_of_life(&mut self, now: u64) {
        self.heard_at = Some(now);
        self.route.on_sign_of_life(now);
    }

    /// Takes a new version of the member's map, which has `card`.
    pub(super) fn on_version(&mut self, card: Card, copy: &Replica, now: u64) {
        if self.life.generation != copy.generation {
            self.life = Life { generation: copy.generation, known_since: now };
            self.slow_source = None;
        }
        // The host marks a new generation as alive, like a new member.
        let has_failed = copy.extras.member_state == MemberState::Failed;
        let has_returned = !self.health.is_live() && !has_failed;
        if self.card.address != card.address || has_returned {
            self.route = Route::new(&card.address);
        }
        if !has_failed {
            self.health = Health::Alive;
            self.on_sign_of_life(now);
        }
        self.watch_ms = self.watch_ms.min(card.timeout_ms);
        self.card = card;
        self.tag = tag_of(copy);
    }
}

/// Sets the state that the program sees for a member.
pub(super) fn mark(host: &mut Host, short: ShortId, state: MemberState) {
    if let Some(id) = host.view().copies.at(short).map(|copy| copy.id.clone()) {
        host.mark(&id, state);
    }
}

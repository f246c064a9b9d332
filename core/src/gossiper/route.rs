//! The way to one member: at which address to call it, and how much its link can take.
//!
//! A member publishes an address, but that can be private, wrong or outdated. So the host calls the
//! address at which the member has last answered. An answer repeats a random token of its call, so
//! neither a replay nor a forged source can change the address.

use alloc::vec::Vec;

#[derive(Debug, Default)]
pub(super) struct Route {
    published: Vec<u8>,
    /// The address at which the member has last answered, unless that is the published one.
    detour: Option<Vec<u8>>,
    /// The time of the last answer, unless a whole call has been silent since.
    answered_at: Option<u64>,
    /// The last round-trip time.
    trip_ms: u64,
    /// Whether a call has been overdue since the last answer.
    is_broken: bool,
    /// The first time at which the member has shown a sign of life although the route was broken.
    bypassed_at: Option<u64>,
    /// The time since which another host answers at the published address.
    misleads_since: Option<u64>,
    /// The time at which this host's share of the member's link has carried all that it was given.
    busy_until: u64,
}

impl Route {
    pub(super) fn new(published: &[u8]) -> Self {
        Route { published: published.into(), ..Route::default() }
    }

    pub(super) fn address(&self) -> &[u8] {
        self.detour.as_ref().unwrap_or(&self.published)
    }

    pub(super) const fn is_detour(&self) -> bool {
        self.detour.is_some()
    }

    pub(super) const fn answered_at(&self) -> Option<u64> {
        self.answered_at
    }

    pub(super) const fn trip_ms(&self) -> u64 {
        self.trip_ms
    }

    pub(super) const fn is_broken(&self) -> bool {
        self.is_broken
    }

    pub(super) fn on_answer(&mut self, called: &[u8], trip_ms: u64, now: u64) {
        self.trip_ms = trip_ms;
        self.answered_at = Some(now);
        self.is_broken = false;
        self.bypassed_at = None;
        if called == self.published {
            self.detour = None;
            self.misleads_since = None;
        } else {
            self.detour = Some(called.into());
        }
    }

    /// Records that a call is overdue. Returns another address to try, if there is one.
    pub(super) fn on_overdue(&mut self) -> Option<&[u8]> {
        self.is_broken = true;
        self.detour.is_some().then_some(&self.published)
    }

    pub(super) const fn on_sign_of_life(&mut self, now: u64) {
        if self.is_broken && self.bypassed_at.is_none() {
            self.bypassed_at = Some(now);
        }
    }

    /// Whether the route has stayed broken for `ms` after a sign of life. A shorter time can be the
    /// end of a partition.
    pub(super) fn is_bypassed_for(&self, ms: u64, now: u64) -> bool {
        self.bypassed_at.is_some_and(|at| at + ms <= now)
    }

    /// Records that a call has had no answer. The answers up to `time` then no longer count.
    pub(super) fn on_silence(&mut self, time: u64) {
        self.answered_at.take_if(|at| *at <= time);
    }

    /// Records that another host has answered a call to the member.
    pub(super) fn on_wrong_host(&mut self, called: &[u8], now: u64) {
        if called == self.published {
            self.misleads_since.get_or_insert(now);
        }
    }

    /// Returns once whether the published address has led to another host since `before`.
    pub(super) fn take_misleading(&mut self, before: u64) -> bool {
        self.misleads_since.take_if(|since| *since < before).is_some()
    }

    /// Occupies this host's share of the link for `ms`, unless that exceeds the longest burst.
    pub(super) fn occupy(&mut self, ms: u64, burst_ms: u64, now: u64) -> bool {
        let until = self.busy_until.max(now) + ms;
        let fits = until <= now + burst_ms;
        if fits {
            self.busy_until = until;
        }
        fits
    }
}

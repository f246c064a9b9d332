//! The rules by which a host writes shared keys and merges the writes of its peers.

use super::rules::{Rule, Rules};
use super::write::{Kind, List, Write, order};

/// The maximum number of keys.
pub(crate) const KEYS: usize = 3;
/// Times are in hours.
pub(crate) const HOUR: u8 = 1;
/// A year, scaled down. It only has to exceed the skew between correct clocks.
pub(crate) const YEAR: u8 = 10;
/// The maximum timestamp of a write.
pub(crate) const MAX_TIME: u8 = 31;

/// The clock of a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Clock {
    /// The clock is correct, apart from a small skew.
    Right(u8),
    /// The clock has jumped to `MAX_TIME`. The field is the correct time.
    Jumped(u8),
    /// The host has no clock. The field is the newest timestamp that it has accepted.
    Unset(u8),
}

/// The state of one host.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Host {
    /// The winning write of each key at this host.
    pub(crate) held: [Option<Write>; KEYS],
    /// For each key, this host's last write that is not on disk yet. Readers and peers cannot see
    /// it.
    pub(crate) waiting: [Option<Write>; KEYS],
    pub(crate) clock: Clock,
    /// The maximum number of keys that the host keeps on each [`List`].
    pub(crate) remembered: usize,
    /// The newest write of each key that has arrived, even if the host discarded it. Only the
    /// checks use this field, not the rules.
    pub(crate) received: [Option<Write>; KEYS],
}

impl Host {
    pub(crate) fn new(clock: Clock, remembered: usize) -> Host {
        let none = [None; KEYS];
        Host { held: none, waiting: none, clock, remembered, received: none }
    }

    pub(crate) fn now(&self) -> u8 {
        match self.clock {
            Clock::Right(now) | Clock::Unset(now) => now,
            Clock::Jumped(_) => MAX_TIME,
        }
    }

    /// Returns whether `write` sets a value that has not expired by this host's clock.
    pub(crate) fn shows(&self, write: Option<Write>) -> bool {
        let set = write.filter(|write| write.kind == Kind::Set);
        set.is_some_and(|set| set.expiry == 0 || self.now() < set.expiry)
    }

    /// Returns the newest write of `key`, including one that is not on disk yet.
    pub(crate) fn newest(&self, key: u8, rules: Rules) -> Option<Write> {
        let (held, waiting) = (self.held[key as usize], self.waiting[key as usize]);
        // Ignore a pending write whose timestamp comes from a clock that has since been corrected.
        let waiting = waiting.filter(|waiting| !self.is_too_far_ahead(*waiting, YEAR));
        let is_older = order(waiting) < order(held) && rules.has(Rule::WritesExceedVisible);
        if is_older || rules.lacks(Rule::WritesExceedPending) { held } else { waiting.or(held) }
    }

    /// Returns the writes of `key` that this host's next write must supersede. For the checks.
    pub(crate) fn seen(&self, key: u8) -> impl Iterator<Item = Write> {
        let seen = [self.received[key as usize], self.waiting[key as usize]];
        seen.into_iter().flatten().filter(|seen| !self.is_too_far_ahead(*seen, YEAR))
    }

    /// Builds a write without applying it. Returns `None` if its timestamp would exceed `MAX_TIME`.
    pub(crate) fn write(&self, key: u8, kind: Kind, ttl: u8, rules: Rules) -> Option<Write> {
        let held = self.newest(key, rules);
        let after = held.map_or(0, |held| held.time + 1);
        let after = if rules.has(Rule::WritesExceed) { after } else { 0 };
        let expiry = match kind {
            Kind::Set if ttl > 0 => self.now().saturating_add(ttl),
            Kind::Set => 0,
            Kind::Delete | Kind::Expire | Kind::Stub => held.map_or(0, |held| held.expiry),
        };
        let write = Write { key, time: self.now().max(after).max(1), hash: 1, kind, expiry };
        let time = write.time.max(self.earliest_time(write, rules));
        (time <= MAX_TIME).then_some(Write { time, ..write })
    }

    /// Returns the earliest timestamp at which `write` would stay on its list, whatever its key.
    fn earliest_time(&self, write: Write, rules: Rules) -> u8 {
        if rules.lacks(Rule::WritesAreRemembered) {
            return 0;
        }
        let Some(list) = write.list(rules) else { return 0 };
        let mut times = Vec::from_iter(self.writes_on(list, rules).map(|held| held.time));
        times.sort_unstable();
        times.iter().rev().nth(self.remembered - 1).map_or(0, |oldest| oldest + 1)
    }

    /// Returns the stub of a key, if the host may free its value.
    pub(crate) fn stub(&self, key: u8, rules: Rules) -> Option<Write> {
        let is_trusted = match self.clock {
            Clock::Right(_) => true,
            Clock::Jumped(_) => rules.lacks(Rule::JumpsAreDistrusted),
            Clock::Unset(_) => false,
        };
        let held = self.held[key as usize].filter(|held| held.kind == Kind::Set && is_trusted);
        if self.shows(held) {
            return None;
        }
        held.map(|held| Write { kind: Kind::Stub, ..held })
    }

    /// Returns whether this is the stub of a value that is live by this host's clock.
    pub(crate) fn is_early_stub(&self, write: Write) -> bool {
        let has_clock = !matches!(self.clock, Clock::Unset(_));
        write.kind == Kind::Stub && has_clock && self.shows(Some(write.origin()))
    }

    /// Returns the writes that the host shows to its peers.
    pub(crate) fn gossiped(&self, rules: Rules) -> [Option<Write>; KEYS] {
        let is_withheld = |held| self.is_early_stub(held) && rules.lacks(Rule::EarlyStubsSpread);
        self.held.map(|held| held.filter(|held| !is_withheld(*held)))
    }

    /// Returns whether the host lists its write of `key` just below its true place.
    pub(crate) fn yields(&self, key: usize, rules: Rules) -> bool {
        rules.has(Rule::EarlyStubsYield) && self.held[key].is_some_and(|it| self.is_early_stub(it))
    }

    /// Merges a write from a peer or from the local program.
    pub(crate) fn receive(&mut self, write: Write, rules: Rules) {
        if !self.is_too_far_ahead(write, YEAR) {
            self.note(write);
        }
        let max = if rules.has(Rule::FutureIsMoreThanAYear) { YEAR } else { HOUR };
        let is_refused = rules.has(Rule::FutureIsRefused) && self.is_too_far_ahead(write, max);
        let is_wanted =
            self.held[write.key as usize].is_some() || self.would_remember(write, rules);
        if self.has_new_data(write, rules) && is_wanted && !is_refused {
            if let Clock::Unset(newest) = &mut self.clock {
                *newest = write.time.max(*newest);
            }
            self.held[write.key as usize] = Some(write);
            self.forget(rules);
        }
    }

    fn has_new_data(&self, write: Write, rules: Rules) -> bool {
        let held = self.held[write.key as usize];
        if rules.lacks(Rule::NewerWins) {
            return held != Some(write);
        }
        if held.is_some_and(|held| self.is_early_stub(held) && held.origin() == write) {
            return true;
        }
        let (new, old) = (order(Some(write)), order(held));
        if rules.has(Rule::HashesDecide) { new > old } else { new.0 > old.0 }
    }

    /// Returns false if the list of `write` is full of newer writes, which would displace it at
    /// once.
    pub(crate) fn would_remember(&self, write: Write, rules: Rules) -> bool {
        match write.list(rules) {
            Some(list) if rules.has(Rule::ForgottenIsSkipped) => self.has_place(write, list, rules),
            _ => true,
        }
    }

    /// Returns whether `write` ranks high enough on its list.
    fn has_place(&self, write: Write, list: List, rules: Rules) -> bool {
        let held = self.writes_on(list, rules);
        let newer = held.filter(|held| held.age() > write.age());
        let can_last = list == List::Expiring && rules.has(Rule::LastingKeysStay);
        let displacing = newer.filter(|held| !can_last || held.time >= write.expiry);
        displacing.count() < self.remembered
    }

    /// Returns the host's writes that are on `list`.
    fn writes_on(&self, list: List, rules: Rules) -> impl Iterator<Item = Write> + Clone {
        let held = self.held.into_iter().flatten();
        held.filter(move |held| held.list(rules) == Some(list))
    }

    /// Drops the keys that have no place on their lists.
    fn forget(&mut self, rules: Rules) {
        for list in [List::Deleted, List::Expiring] {
            let host = *self;
            self.drop_if(|it| it.list(rules) == Some(list) && !host.has_place(it, list, rules));
        }
        let now = self.now();
        let is_deleted = |held: Write| held.list(rules) == Some(List::Deleted);
        if rules.lacks(Rule::DeletesStay) {
            self.drop_if(is_deleted);
        }
        if rules.lacks(Rule::AgeDoesNotCount) {
            self.drop_if(|held| is_deleted(held) && now >= held.time + HOUR);
        }
    }

    /// Advances the clock, if it is a correct one.
    pub(crate) fn pass_time(&mut self, hours: u8, rules: Rules) {
        if let Clock::Right(now) = &mut self.clock {
            *now += hours;
        }
        self.forget(rules);
    }

    fn drop_if(&mut self, is_dropped: impl Fn(Write) -> bool) {
        for held in &mut self.held {
            *held = held.filter(|held| !is_dropped(*held));
        }
    }

    /// Undoes a jump of the clock, and drops the writes that are then too far ahead.
    pub(crate) fn correct_clock(&mut self, rules: Rules) {
        if let Clock::Jumped(now) = self.clock {
            self.clock = Clock::Right(now);
        }
        let host = *self;
        let is_ahead = |write| host.is_too_far_ahead(write, YEAR);
        if rules.has(Rule::FutureIsDropped) {
            self.drop_if(is_ahead);
        }
        if rules.lacks(Rule::EarlyStubsStay) {
            self.drop_if(|held| host.is_early_stub(held));
        }
        self.received =
            self.received.map(|received| received.filter(|received| !is_ahead(*received)));
    }

    fn is_too_far_ahead(&self, write: Write, max: u8) -> bool {
        !matches!(self.clock, Clock::Unset(_)) && write.time > self.now().saturating_add(max)
    }

    fn note(&mut self, write: Write) {
        let received = &mut self.received[write.key as usize];
        if order(Some(write)) > order(*received) {
            *received = Some(write);
        }
    }
}

//! Signs of life of a participant. All times are by this host's clock.

/// The time without a sign of life after which a process is presumed dead.
pub(crate) const SILENCE_MS: u64 = 60_000;

/// The times at which a participant was known to be alive, in its current generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Evidence {
    /// The time at which this host started to wait for evidence.
    pub(crate) since: u64,
    /// The last time at which the participant was known to be alive.
    pub(crate) heard_at: Option<u64>,
    /// The latest sign of life that included the participant's version, as (time, version).
    pub(crate) seen: Option<(u64, u64)>,
    /// The last time at which this host's copy was known to be complete, not counting `seen`.
    complete_at: Option<u64>,
}

impl Evidence {
    pub(crate) const fn new(now: u64) -> Self {
        Evidence { since: now, heard_at: None, seen: None, complete_at: None }
    }

    /// Records that the participant was alive at the time `at`. `version` is the version that it
    /// had reached then, if that is known. `reached` is the version of this host's copy.
    pub(crate) fn add(&mut self, at: u64, version: Option<u64>, reached: u64) {
        self.heard_at = self.heard_at.max(Some(at));
        if let Some(version) = version
            && self.seen.is_none_or(|(seen, _)| seen < at)
        {
            self.complete_at = self.complete_at(reached);
            self.seen = Some((at, version));
        }
    }

    /// Returns the last time at which the copy was known to be complete. `reached` is the copy's
    /// current version.
    pub(crate) fn complete_at(&self, reached: u64) -> Option<u64> {
        let seen = self.seen.filter(|(_, version)| *version <= reached);
        self.complete_at.max(seen.map(|(at, _)| at))
    }
}

//! `plasmid watch --settle`: combines a burst of changes into its net effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use plasmid::{Change, Diff, Origin};

/// A burst that never settles ends after this many times the quiet time.
const MAX_QUIET_TIMES: u32 = 10;

/// The first and the longest delay before a failed report is repeated.
const RETRY: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(60));

/// A member and its key. A shared key has the empty member.
type Name = (Arc<[u8]>, Arc<[u8]>);
type Keys = BTreeMap<Name, Arc<[u8]>>;

pub(super) struct Settled {
    quiet_time: Duration,
    /// The keys as of the last report. They outlive a visitor, so a reconnect is no change.
    reported: Keys,
    current: Keys,
    /// The times of the first and of the last change since the last report.
    burst: Option<(Instant, Instant)>,
    /// The keys of the reports that have failed since then. Those may have had some effect.
    failed: BTreeSet<Name>,
    /// The time of the last failure, and the delay after it.
    retry: Option<(Instant, Duration)>,
}

impl Settled {
    pub(super) const fn new(quiet_time: Duration) -> Self {
        Settled {
            quiet_time,
            reported: Keys::new(),
            current: Keys::new(),
            burst: None,
            failed: BTreeSet::new(),
            retry: None,
        }
    }

    /// Forgets the current keys, because the views of a new visitor will add them all again.
    pub(super) fn restart(&mut self, now: Instant) {
        self.current = Keys::new();
        self.burst = Some((now, now));
    }

    /// Takes in a difference: all of it, or the part about one member.
    pub(super) fn add(&mut self, diff: Diff, member: Option<&[u8]>, now: Instant) {
        let set = diff.added.into_iter().chain(diff.changed.into_iter().map(|(_, new)| new));
        let all = set.map(|it| (it, true)).chain(diff.removed.into_iter().map(|it| (it, false)));
        for (entry, is_set) in all.filter(|(it, _)| member.is_none_or(|id| *it.member == *id)) {
            match is_set {
                true => self.current.insert((entry.member, entry.key), entry.value),
                false => self.current.remove(&(entry.member, entry.key)),
            };
            self.burst = Some((self.burst.map_or(now, |(first, _)| first), now));
        }
    }

    /// The time until a report is due.
    pub(super) fn left(&self, now: Instant) -> Duration {
        let retry = self.retry.map_or(Duration::MAX, |(at, delay)| delay.saturating_sub(now - at));
        self.burst.map_or(retry, |(first, last)| {
            let longest =
                self.quiet_time.saturating_mul(MAX_QUIET_TIMES).saturating_sub(now - first);
            self.quiet_time.saturating_sub(now - last).min(longest)
        })
    }

    /// The changes since the last report.
    pub(super) fn changes<'a>(&'a self) -> Vec<Change<'a>> {
        let origin = |id: &'a [u8]| Origin {
            participant: id,
            generation: 0,
            version: 0,
            is_shared: id.is_empty(),
        };
        let changes =
            self.changed().into_iter().map(|name @ (id, key)| match self.current.get(name) {
                Some(value) => Change::Set { origin: origin(id), key, value },
                None => Change::Delete { origin: origin(id), key },
            });
        changes.collect()
    }

    fn changed(&self) -> BTreeSet<&Name> {
        let all = self.reported.keys().chain(self.current.keys());
        let differing = all.filter(|name| self.reported.get(name) != self.current.get(name));
        differing.chain(&self.failed).collect()
    }

    pub(super) fn on_reported(&mut self) {
        self.reported = self.current.clone();
        self.burst = None;
        self.failed = BTreeSet::new();
        self.retry = None;
    }

    pub(super) fn on_failed(&mut self, now: Instant) {
        let delay = self.retry.map_or(RETRY.0, |(_, delay)| RETRY.1.min(2 * delay));
        self.failed = self.changed().into_iter().cloned().collect();
        self.burst = None;
        self.retry = Some((now, delay));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_ends_after_a_quiet_time_or_ten_of_them_with_its_net_effect()
    -> Result<(), plasmid::Error> {
        let host = plasmid::Host::new("a", plasmid::Config::default())?;
        let start = Instant::now();
        let second = Duration::from_secs(1);
        let mut diffs = host.live("")?.diffs()?;
        let mut settled = Settled::new(2 * second);
        for step in 0..=20 {
            if step % 2 == 0 { host.set("k", "on") } else { host.delete("k") }?;
            let now = start + step * second;
            settled.add(diffs.try_next()?.expect("a difference"), None, now);
            assert_eq!(settled.left(now), 2.min(20 - step) * second);
            assert_eq!(settled.changes().len(), usize::from(step % 2 == 0));
        }
        settled.on_reported();
        host.delete("k")?;
        settled.add(diffs.try_next()?.expect("a difference"), Some(b"another"), start);
        assert_eq!((settled.left(start), settled.changes()), (Duration::MAX, vec![]));
        Ok(())
    }

    #[test]
    fn a_failed_report_is_repeated_even_if_its_change_is_undone() -> Result<(), plasmid::Error> {
        let host = plasmid::Host::new("a", plasmid::Config::default())?;
        let now = Instant::now();
        let mut diffs = host.live("")?.diffs()?;
        let mut settled = Settled::new(Duration::ZERO);
        host.set("k", "bad")?;
        settled.add(diffs.try_next()?.expect("a difference"), None, now);
        for seconds in [1, 2, 4, 8, 16, 32, 60, 60] {
            settled.on_failed(now);
            assert_eq!((settled.left(now).as_secs(), settled.changes().len()), (seconds, 1));
        }
        host.delete("k")?;
        settled.add(diffs.try_next()?.expect("a difference"), None, now);
        assert!(matches!(settled.changes()[..], [Change::Delete { key: b"k", .. }]));
        settled.on_reported();
        assert_eq!((settled.left(now), settled.changes()), (Duration::MAX, vec![]));
        Ok(())
    }
}

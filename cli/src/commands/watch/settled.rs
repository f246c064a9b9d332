//! `plasmid watch --settle`: combines a burst of changes into its net effect.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plasmid::{Change, Diff, Origin};

/// A burst that never pauses ends after this many times the pause.
const MAX_PAUSES: u32 = 10;

/// The value of each (member, key). A shared key has the empty member.
type Keys = BTreeMap<(Arc<[u8]>, Arc<[u8]>), Arc<[u8]>>;

pub(super) struct Settled {
    pause: Duration,
    /// The keys as of the last report. They outlive a visitor, so a reconnect is no change.
    reported: Keys,
    current: Keys,
    /// The times of the first and of the last change since the last report.
    burst: Option<(Instant, Instant)>,
}

impl Settled {
    pub(super) const fn new(pause: Duration) -> Self {
        Settled { pause, reported: Keys::new(), current: Keys::new(), burst: None }
    }

    /// Forgets the current keys, because the views of a new visitor will add them all again.
    pub(super) fn restart(&mut self, now: Instant) {
        (self.current, self.burst) = (Keys::new(), Some((now, now)));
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
        self.burst.map_or(Duration::MAX, |(first, last)| {
            let longest = self.pause.saturating_mul(MAX_PAUSES).saturating_sub(now - first);
            self.pause.saturating_sub(now - last).min(longest)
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
        let gone = self.reported.keys().filter(|name| !self.current.contains_key(name));
        let set = self.current.iter().filter(|(name, it)| self.reported.get(name) != Some(it));
        gone.map(|(id, key)| Change::Delete { origin: origin(id), key })
            .chain(set.map(|((id, key), value)| Change::Set { origin: origin(id), key, value }))
            .collect()
    }

    pub(super) fn on_reported(&mut self) {
        (self.reported, self.burst) = (self.current.clone(), None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_ends_after_a_pause_or_ten_of_them_with_its_net_effect() -> Result<(), plasmid::Error>
    {
        let host = plasmid::Host::new("a", plasmid::Config::default())?;
        let (start, second) = (Instant::now(), Duration::from_secs(1));
        let (mut diffs, mut settled) = (host.live("")?.diffs()?, Settled::new(2 * second));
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
}

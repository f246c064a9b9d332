//! Holds the warnings of a host until the program takes them.

use alloc::vec::Vec;
use core::time::Duration;

use crate::warnings::throttle::Throttle;
use crate::warnings::warning::Warning;

/// The most senders whose last warnings about one subject are kept.
const MAX_SENDERS: usize = 8;

/// Has at most one warning about each subject, so warnings that nobody takes do not pile up.
#[derive(Debug, Default)]
pub(crate) struct WarningQueue {
    /// Oldest first.
    waiting: Vec<Warning>,
    throttle: Throttle,
    /// The last warning about each subject and sender, after its time. Oldest first.
    last: Vec<(u64, Warning)>,
}

impl WarningQueue {
    /// Adds a warning, unless one about its subject is less than a minute old. If that one still
    /// waits, it gets the new details. `elapsed_ms` is the running time of the host. Returns
    /// whether the program will get the warning.
    #[cold]
    pub(crate) fn add(&mut self, warning: Warning, elapsed_ms: u64) -> bool {
        self.remember(warning.clone(), elapsed_ms);
        let is_due = self.throttle.allows(warning.subject(), Duration::from_millis(elapsed_ms));
        if let Some(old) = self.waiting.iter_mut().find(|old| old.subject() == warning.subject()) {
            *old = warning;
            return true;
        }
        if is_due {
            self.waiting.push(warning);
        }
        is_due
    }

    fn remember(&mut self, warning: Warning, elapsed_ms: u64) {
        let is_alike = |(_, old): &(u64, Warning)| old.subject() == warning.subject();
        self.last.retain(|old| !is_alike(old) || old.1.sender() != warning.sender());
        if self.last.iter().filter(|old| is_alike(old)).count() == MAX_SENDERS
            && let Some(oldest) = self.last.iter().position(is_alike)
        {
            self.last.remove(oldest);
        }
        self.last.push((elapsed_ms, warning));
    }

    /// Returns the last warnings, each after its age, even if the throttle has held them back.
    pub(crate) fn last(&self, elapsed_ms: u64) -> impl Iterator<Item = (u64, &Warning)> {
        self.last.iter().map(move |(at, warning)| (elapsed_ms.saturating_sub(*at), warning))
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn take(&mut self) -> Option<Warning> {
        if self.is_empty() { None } else { Some(self.waiting.remove(0)) }
    }

    pub(crate) fn take_all(&mut self) -> Vec<Warning> {
        core::mem::take(&mut self.waiting)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silent(seed: &str) -> Warning {
        Warning::SilentSeed { address: seed.into() }
    }

    #[test]
    fn warnings_that_nobody_takes_do_not_pile_up() {
        let mut queue = WarningQueue::default();
        queue.add(silent("old"), 0);
        queue.add(Warning::Alone, 0);
        queue.add(silent("new"), 600_000);
        assert_eq!(queue.take_all(), [silent("new"), Warning::Alone]);
    }

    #[test]
    fn a_warning_silences_only_its_own_subject_for_a_minute() {
        let mut queue = WarningQueue::default();
        assert!(queue.add(silent("a"), 0));
        assert_eq!(queue.take(), Some(silent("a")));
        assert!(!queue.add(silent("b"), 59_999));
        assert!(queue.add(Warning::Alone, 59_999));
        assert!(queue.add(silent("c"), 60_000));
        assert_eq!(queue.take_all(), [Warning::Alone, silent("c")]);
    }
}

//! Keeps a log from repeating itself.

use alloc::borrow::ToOwned;
use alloc::collections::BTreeMap;
use alloc::string::String;
use core::time::Duration;

/// The minimum interval between two messages with the same subject.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// Allows one message a minute for each subject.
#[derive(Debug, Default)]
pub struct Throttle {
    /// The time of the last message of each recent subject.
    logged: BTreeMap<String, Duration>,
}

impl Throttle {
    /// Returns a throttle that has allowed nothing yet.
    pub const fn new() -> Self {
        Throttle { logged: BTreeMap::new() }
    }

    /// Whether a message about `subject` may be logged at the time `now`. If so, records that time.
    pub fn allows(&mut self, subject: &str, now: Duration) -> bool {
        // A clock that is set back must not silence the log.
        let is_recent = |at: &Duration| at.abs_diff(now) < REPEAT_AFTER;
        if self.logged.get(subject).is_some_and(is_recent) {
            return false;
        }
        self.logged.retain(|_, at| is_recent(at));
        self.logged.insert(subject.to_owned(), now);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_subject_is_logged_once_a_minute() {
        let mut throttle = Throttle::new();
        let calls = [("a", 100), ("a", 159), ("b", 159), ("a", 160), ("a", 161), ("a", 7)];
        let allowed = calls.map(|(subject, at)| throttle.allows(subject, Duration::from_secs(at)));
        assert_eq!(allowed, [true, false, true, true, false, true]);
    }
}

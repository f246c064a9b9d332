//! Holds the warnings of the code that runs a host, until the program takes them.

use alloc::collections::BTreeMap;
use alloc::string::String;

use crate::shared::losses::REPEAT_MS;

/// Keeps one warning of each kind a minute. It drops the others, so that none appears long after
/// its problem has ended.
#[derive(Debug, Default)]
pub(crate) struct Warnings {
    waiting: BTreeMap<&'static str, String>,
    quiet_until: BTreeMap<&'static str, u64>,
}

impl Warnings {
    pub(crate) fn add(&mut self, kind: &'static str, text: String, elapsed_ms: u64) {
        let quiet_until = self.quiet_until.entry(kind).or_default();
        if *quiet_until <= elapsed_ms {
            *quiet_until = elapsed_ms.saturating_add(REPEAT_MS);
            self.waiting.insert(kind, text);
        }
    }

    pub(crate) fn take(&mut self) -> Option<String> {
        self.waiting.pop_first().map(|(_, text)| text)
    }
}

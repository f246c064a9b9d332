//! The shared keys that a [lagging](crate::persist::set_lagging) store cannot leave to others.

use alloc::vec::Vec;

use crate::replica::shared::key::SharedKey;
use crate::wire::short::ShortId;

#[derive(Debug, Default)]
pub(crate) struct Lag {
    pub(crate) is_on: bool,
    /// The keys for the next append, or `None` if that takes all changes.
    pub(crate) due: Option<Vec<ShortId>>,
}

impl Lag {
    #[inline]
    pub(crate) fn add(&mut self, key: ShortId) {
        if let Some(due) = &mut self.due {
            due.push(key);
        }
    }
}

/// The time until which a key has a value, as a rank. A withheld one is above all, because its
/// successor may have an older version.
pub(crate) fn life(key: Option<SharedKey<'_>>) -> u64 {
    match key.and_then(|key| Some((key.withheld, key.write()?))) {
        Some((Some(_), _)) => u64::MAX,
        Some((None, write)) if write.is_permanent() => u64::MAX - 1,
        Some((None, write)) if write.value.is_some() => write.end_ms,
        _ => 0,
    }
}

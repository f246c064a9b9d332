//! Lets a store of shared keys leave the writes from broadcasts to the stores of their writers.
//!
//! Such a store *lags*: it has old values of some keys. A newer write in another store overrules
//! them, but only until hosts forget that write. So every store takes the writes that shorten the
//! life of a key, and an old value never outlives its successor.

use alloc::vec::Vec;
use core::mem;

use crate::host::Host;
use crate::persist::shared_keys::records_of;

/// Sets whether the store of this host lags. The next append is complete in either case.
pub fn set_lagging(host: &mut Host, is_lagging: bool) {
    (host.lag.is_on, host.lag.due) = (is_lagging, None);
}

/// Makes the next append complete.
pub fn catch_up(host: &mut Host) {
    host.lag.due = None;
}

/// Returns the records that a lagging store must append. After `None`, the caller owes a complete
/// append with [`shared_since`](super::shared_since).
pub fn shared_due(host: &mut Host) -> Option<Vec<u8>> {
    let mut due = mem::replace(&mut host.lag.due, host.lag.is_on.then(Vec::new))?;
    due.sort_unstable();
    due.dedup();
    // The ledger stays out, because it promises that the store has all keys.
    Some(records_of(host, due.into_iter()))
}

//! Functions that remain only for compatibility. A store always gets all shared keys.

use alloc::vec::Vec;

use crate::host::Host;

/// Does nothing.
pub const fn set_lagging(_: &mut Host, _: bool) {}

/// Does nothing.
pub const fn catch_up(_: &mut Host) {}

/// Returns `None`, which tells the caller to append the result of `shared_since`.
pub const fn shared_due(_: &mut Host) -> Option<Vec<u8>> {
    None
}

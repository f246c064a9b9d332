//! A received update that a limit of this host has kept out.

use alloc::boxed::Box;
use core::fmt;

use crate::error::Limit;

/// The limit, and the participant or shared key whose update has exceeded it.
#[derive(Debug)]
pub(crate) struct Excess {
    pub(crate) limit: Limit,
    pub(crate) id: Box<[u8]>,
    pub(crate) is_shared: bool,
}

impl fmt::Display for Excess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = if self.is_shared { "the shared key" } else { "keys of the member" };
        write!(
            f,
            "this host lacks {what} '{}', because of its limit {}: raise that limit, and give all \
             hosts the same limits",
            self.id.escape_ascii(),
            self.limit.name(),
        )
    }
}

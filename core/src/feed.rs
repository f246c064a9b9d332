//! The change feed.

pub(crate) mod change;
pub(crate) mod cursor;
pub(crate) mod journal;
pub(crate) mod read_ahead;

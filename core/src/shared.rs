//! The shared map. Every host may write each of its keys, and the newest write wins.
//!
//! Start with [`SharedKey`](key::SharedKey), which is one key, and with [`map`], which reads and
//! writes the keys in the [`key_store`]. A write from a peer or a file enters through [`admit`].
//! [`remembered`] decides which deleted and expiring keys a host keeps. The [`ledger`] stops a
//! value from returning after its delete is forgotten.

pub(crate) mod admit;
mod blocks;
mod freeing;
pub(crate) mod key;
mod key_changes;
pub(crate) mod key_store;
mod key_table;
pub(crate) mod ledger;
pub(crate) mod losses;
mod map;
mod ranking;
pub(crate) mod refusal;
pub(crate) mod remembered;
mod set_aside;
mod spans;
pub(crate) mod stubs;
mod tie_cache;
mod withhold;
pub(crate) mod write;

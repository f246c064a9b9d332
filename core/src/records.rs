//! The records in which a store keeps a host, and the queue of those that are not stored yet.
//! [`persist`](crate::persist) writes and reads whole stores with them.

pub(crate) mod deadlines;
pub(crate) mod ledger;
pub(crate) mod queue;
pub(crate) mod record;
pub(crate) mod stored;

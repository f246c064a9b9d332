//! What programs build on the keys of a host: the change feed and its iterator, live views,
//! messages, totals, and the publisher for untrusted followers.

pub(crate) mod changes;
pub(crate) mod live;
pub(crate) mod messages;
pub(crate) mod publish;
pub(crate) mod totals;
pub(crate) mod watch;

//! Live keys for followers that are not trusted, such as browser tabs.
//!
//! ```text
//! host --(change feed)--> mirror --(read-only exchange)--> copy --> the follower's map
//! ```
//!
//! 1. [`selection`] decides which value followers see for each key with the prefix.
//! 2. [`publisher`] writes these values into the *mirror*, a host of its own. The mirror has no
//!    secret, no peers and no other keys, so it cannot reveal them.
//! 3. [`subscription`] serves the mirror on one connection, within the follower's limits.
//! 4. [`follower`] is the other end.
//!
//! Nothing here does I/O. The program moves the messages, for example over a WebSocket.

pub(crate) mod follower;
mod mirror;
pub(crate) mod publisher;
mod selection;
pub(crate) mod subscription;

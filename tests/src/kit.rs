//! The kit for scripted tests of a few hosts. Its functions panic if a host refuses a call.
//!
//! [`host`] makes a host. [`round`] connects two with datagrams, and a [`Link`] with a stream.
//! [`inject`] gives a host updates that nobody has written. For random faults, use the
//! [world](crate::world). For delays and timers, use the [network](crate::datagrams::Network).

mod clock;
mod forged;
mod hosts;
mod link;
mod rounds;

pub use clock::Clock;
pub use forged::{cluster, from, id, ids, inject, short, teach};
pub use hosts::{
    answering_host, fill, host, host_with, len, next_warning, process, set, set_shared, start,
    value, version,
};
pub use link::{A, B, DIRECTIONS, Link, stream_round};
pub use rounds::{MAX_DATAGRAM, answer, finish_round, gossip, pull, round, sync, try_round};

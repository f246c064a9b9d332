//! Hostile input: one [`grammar`], one [mutator](mutate), and one set of [`checks`].
//!
//! The tests in `tests/tests/hostile` drive them with seeded random numbers. `make fuzz` drives
//! them with libFuzzer, whose targets in `fuzz/` call the functions below.

pub mod calls;
pub mod channel;
pub mod checks;
pub mod choices;
pub mod connection;
pub mod corpus;
pub mod file;
pub mod gossiper;
pub mod grammar;
pub mod host;
pub mod mutate;
pub mod seeds;
pub mod shared_memory;
pub mod stream;
pub mod values;

use self::choices::Choices;
use self::connection::Connection;
use crate::checksum;

/// The id of the host under test.
pub const OWN: &[u8] = b"target";

/// A fuzz target: a function that panics if its input violates an invariant.
pub type Target = fn(&[u8]);

/// All fuzz targets, by name.
pub const TARGETS: [(&str, Target); 8] = [
    ("message", message),
    ("stream", stream),
    ("file", file),
    ("calls", calls),
    ("ring", ring),
    ("values", values),
    ("gossiper", gossiper),
    ("channel", channel),
];

/// Delivers `input` as a datagram, and on a stream in every role. Its last four bytes seed the
/// configuration of the receiving host, and are replaced with a valid checksum.
pub fn message(input: &[u8]) {
    let mut message = input.to_vec();
    checksum::fix_checksum(&mut message);
    let seed = input.last_chunk().map_or(0, |seed| u32::from_le_bytes(*seed));
    let mut pick = Choices::random(seed.into());
    let mut host = host::target(&mut pick);
    checks::datagram(&mut host, &message, [512, 4096][pick.usize(..2)]);
    for role in stream::ROLES {
        Connection::deliver(&mut host::target(&mut pick), role, &message);
    }
}

/// Generates the traffic of hostile stream peers and followers from `input`.
pub fn stream(input: &[u8]) {
    stream::run(&mut Choices::given(input), &stream::ROLES, usize::MAX);
}

/// Generates writes, reads and damage of a ring in shared memory from `input`.
pub fn ring(input: &[u8]) {
    shared_memory::run(&mut Choices::given(input), usize::MAX);
}

/// Opens `input` as a state file, a snapshot, or the records of a state file.
pub fn file(input: &[u8]) {
    file::run(input);
}

/// Generates a sequence of messages and API calls from `input`.
pub fn calls(input: &[u8]) {
    calls::run(&mut Choices::given(input), usize::MAX);
}

/// Generates datagrams for a gossiper from `input`, and the cards of its peers.
pub fn gossiper(input: &[u8]) {
    gossiper::run(&mut Choices::given(input), 200);
}

/// Lets `input` decide which datagrams between two gossipers are lost, late, repeated or copied.
pub fn channel(input: &[u8]) {
    channel::run(&mut Choices::given(input), 2_000);
}

/// Generates envelopes, shares and packs from `input`, and calls for messages and totals.
pub fn values(input: &[u8]) {
    values::run(&mut Choices::given(input), usize::MAX);
}

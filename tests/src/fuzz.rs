//! Generators of hostile inputs, and checks of the invariants that must hold after each input.
//!
//! The tests in `tests/tests/fuzz` drive the generators with seeded random numbers. `make fuzz`
//! drives them with libFuzzer, whose targets in `fuzz/` call the five functions below.

pub mod calls;
pub mod choices;
pub mod corpus;
pub mod file;
pub mod follow;
pub mod grammar;
pub mod host;
pub mod read_only;
pub mod seeds;
pub mod shared_memory;
pub mod stream;

use self::choices::Choices;
use crate::checksum;

/// The id of the host under test.
pub const OWN: &[u8] = b"target";

/// A fuzz target: a function that panics if its input violates an invariant.
pub type Target = fn(&[u8]);

/// All fuzz targets, by name.
pub const TARGETS: [(&str, Target); 5] =
    [("message", message), ("stream", stream), ("file", file), ("calls", calls), ("ring", ring)];

/// Delivers `input` as a datagram, and on a read-only exchange. Its last four bytes seed the
/// configuration of the receiving host, and are replaced with a valid checksum.
pub fn message(input: &[u8]) {
    let mut message = input.to_vec();
    checksum::fix_checksum(&mut message);
    let seed = input.last_chunk().map_or(0, |seed| u32::from_le_bytes(*seed));
    let mut pick = Choices::random(seed.into());
    let mut host = host::target(&mut pick);
    host::receive(&mut host, &message, [512, 4096][pick.usize(..2)]);
    read_only::deliver(&mut host::target(&mut pick), &message);
}

/// Generates the traffic of hostile stream peers and followers from `input`.
pub fn stream(input: &[u8]) {
    stream::run(&mut Choices::given(input));
    read_only::run(&mut Choices::given(input));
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

//! What the behaviour tests share: the language of the transcripts, a naive model of what copies
//! may contain, a network that loses, repeats, reorders and damages messages, and simulated fleets.
//!
//! The tests themselves are in `tests/`. All of them use public interfaces only.

pub mod checksum;
pub mod contents;
pub mod craft;
pub mod disk;
pub mod dump;
pub mod fleet;
pub mod fuzz;
pub mod memory;
pub mod reader;
pub mod recorder;
pub mod recordings;
pub mod seal;
pub mod seeds;
pub mod sketches;
pub mod transcript;
pub mod words;
pub mod world;
pub mod writer;

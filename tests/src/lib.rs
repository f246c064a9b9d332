//! Support code for the behaviour tests: the [`kit`] for scripts, the simulated [`world`] with its
//! checkers, the interpreter of transcripts, hand-crafted messages, fuzzing, and measurements of
//! fleets.
//!
//! The tests themselves are in `tests/`. All of them use public interfaces only.

pub mod checksum;
pub mod child;
pub mod contents;
pub mod craft;
pub mod datagrams;
pub mod disk;
pub mod dump;
pub mod fleet;
pub mod fuzz;
pub mod kit;
pub mod memory;
pub mod paper;
pub mod reader;
pub mod recorder;
pub mod recordings;
pub mod seal;
pub mod seeds;
pub mod sketches;
pub mod transcript;
pub mod values;
pub mod words;
pub mod world;
pub mod writer;

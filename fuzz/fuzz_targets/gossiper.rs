//! Fuzzes `Gossiper::receive` with changed datagrams, forged answers, packets and cards.

#![no_main]

use plasmid_tests::{fuzz, memory};

#[global_allocator]
static MEMORY: memory::Counted = memory::Counted;

libfuzzer_sys::fuzz_target!(|input: &[u8]| fuzz::gossiper(input));

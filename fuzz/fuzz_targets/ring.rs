//! Fuzzes the contents of the ring in shared memory.

#![no_main]

use plasmid_tests::{fuzz, memory};

#[global_allocator]
static MEMORY: memory::Counted = memory::Counted;

libfuzzer_sys::fuzz_target!(|input: &[u8]| fuzz::ring(input));

//! Fuzzes the calls for messages and totals, beside the envelopes, shares and packs of peers.

#![no_main]

use plasmid_tests::{fuzz, memory};

#[global_allocator]
static MEMORY: memory::Counted = memory::Counted;

libfuzzer_sys::fuzz_target!(|input: &[u8]| fuzz::values(input));

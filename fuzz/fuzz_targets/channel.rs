//! Fuzzes the channels of two gossipers with lost, late, repeated and copied datagrams.

#![no_main]

use plasmid_tests::{fuzz, memory};

#[global_allocator]
static MEMORY: memory::Counted = memory::Counted;

libfuzzer_sys::fuzz_target!(|input: &[u8]| fuzz::channel(input));

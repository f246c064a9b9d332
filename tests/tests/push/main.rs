//! Tests pushes between the two ends of a stream in memory.

mod agreement;
mod delivery;
mod link;
mod relays;
mod repair;

use plasmid_tests::memory::Counted;

#[global_allocator]
static MEMORY: Counted = Counted;

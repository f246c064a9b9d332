//! The tests that use only public interfaces. They are one program, because Cargo links and runs
//! several programs one after the other.

mod budget;
mod convergence;
mod crash;
mod durable;
mod fleets;
mod gossiper;
mod host;
mod hostile;
mod large_states;
mod lifecycle;
mod lives;
mod memory;
mod nodes;
mod push;
mod tidy;
mod transcripts;
mod vectors;

use plasmid_tests::memory::Counted;

#[global_allocator]
static MEMORY: Counted = Counted;

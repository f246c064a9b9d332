//! The tests that use only public interfaces. They are one program, because Cargo links and runs
//! several programs one after the other.

#[cfg(feature = "all-modules")]
mod budget;
mod convergence;
mod crash;
#[cfg(feature = "all-modules")]
mod deprecated;
mod durable;
mod fleets;
#[cfg(feature = "all-modules")]
mod gossiper;
mod host;
mod hostile;
mod large_states;
#[cfg(feature = "all-modules")]
mod lifecycle;
#[cfg(feature = "all-modules")]
mod lives;
#[cfg(feature = "all-modules")]
mod memory;
mod nodes;
#[cfg(feature = "all-modules")]
mod push;
#[cfg(feature = "all-modules")]
mod tidy;
mod transcripts;
#[cfg(feature = "all-modules")]
mod vectors;

use plasmid_tests::memory::Counted;

#[global_allocator]
static MEMORY: Counted = Counted;

//! Behaviour that shows only over a long time: repeated restarts, processes with the same id,
//! endless overwriting, lagging copies, and values far larger than a datagram.
//! The transcripts cover the same subjects with short examples.

mod again;
mod catching_up;
mod large_values;
mod long_lives;
mod twins;

use plasmid_core::{Config, Host, Update};
use plasmid_tests::world::{Spec, World};

/// A budget that is large enough for all updates.
const LARGE: usize = 1 << 20;
/// The minimum budget.
const DATAGRAM: usize = 512;

/// Adds a host with the default options.
fn join(world: &mut World, id: &[u8], generation: u64) {
    world.add(Spec { generation, ..Spec::new(id, Config::default()) });
}

/// Returns the version and the value of each key of a participant.
fn values<'a>(host: &'a Host, id: &[u8]) -> Vec<Update<'a>> {
    host.participant(id).map(|copy| copy.entries()).unwrap_or_default()
}

//! Code shared by the crash tests (`tests/crash/`) and the process that they kill
//! (`bin/writer.rs`): its arguments, its workload, its output and its faulty disks.

pub mod args;
pub mod faulty_disk;
pub mod line;
pub mod writes;

/// The participant id of the writer.
pub const ID: &[u8] = b"writer";

/// A budget that is large enough for the writer's whole map.
pub const BUDGET: usize = 16 << 20;

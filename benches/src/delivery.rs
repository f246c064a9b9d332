//! `bench delivery`: the time from a write until another process has read it.
//!
//! There are three levels of processes. This one starts a `bench delivery-cluster` for each system,
//! in its own namespaces. That process starts the members, gives them their schedules, and turns
//! their samples into figures. `benches/README.md` describes the method.

mod cases;
mod client;
mod clock;
mod cluster;
mod contest;
mod figures;
mod member;
mod node;
mod plot;
mod programs;
mod redis;
mod setup;
mod table;
mod tcp;

pub(crate) use cases::{all_cases, one_case};
pub(crate) use cluster::serve as cluster;
pub(crate) use member::serve as member;

use crate::process::Result;

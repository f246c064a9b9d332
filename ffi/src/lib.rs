//! libplasmid: the C API of the `plasmid` crate.
//!
//! This crate only converts: pointers to slices, errors to status codes, and panics to
//! `PLASMID_INTERNAL`. The modules `boundary` and `handle` contain almost all pointer accesses.
//!
//! The doc comments of exported items are written for C programmers, and are copied into
//! `include/plasmid.h`. That header's section "Rules for all functions" comes from `plasmid.h.in`.
//! Exported items have the same names in Rust and C, so one search finds both.

// Exported types use their C names.
#![allow(non_camel_case_types)]
// The header states the safety requirements once, for all functions.
#![allow(clippy::missing_safety_doc)]

mod allocating;
mod batch;
mod boundary;
mod cancel;
mod changes;
mod config;
mod durable;
mod error_limit;
mod exchange;
mod exit;
#[cfg(feature = "forced-panic")]
mod forced_panic;
mod gossiper;
mod gossiper_report;
mod handle;
mod host;
mod iterate;
mod limits;
mod live;
mod mark;
mod messages;
mod metrics;
mod monitor;
mod news;
mod node;
mod options;
mod participant;
mod perror;
mod read;
mod receipt;
mod rows;
mod secrets;
mod shared;
mod slice;
mod snapshot;
mod status;
mod stream;
mod sys;
mod tickets;
mod totals;
mod version;
mod warnings;
mod write;

pub use allocating::*;
pub use batch::*;
pub use changes::*;
pub use config::*;
pub use durable::*;
pub use error_limit::*;
pub use exchange::*;
pub use exit::*;
#[cfg(feature = "forced-panic")]
pub use forced_panic::*;
pub use gossiper::*;
pub use gossiper_report::*;
pub use host::*;
pub use iterate::*;
pub use limits::*;
pub use live::*;
pub use mark::*;
pub use messages::*;
pub use metrics::*;
pub use monitor::*;
pub use news::*;
pub use node::*;
pub use options::*;
pub use participant::*;
pub use perror::*;
pub use read::*;
pub use receipt::*;
pub use secrets::*;
pub use shared::*;
pub use slice::*;
pub use snapshot::*;
pub use status::*;
pub use stream::*;
pub use tickets::*;
pub use totals::*;
pub use version::*;
pub use warnings::*;
pub use write::*;

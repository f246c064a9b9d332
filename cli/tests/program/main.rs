//! Tests of the program `plasmid`, in processes of its own.

mod agent;
mod cluster;
mod command;
#[cfg(target_os = "linux")]
mod users;

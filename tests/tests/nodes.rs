//! Tests of nodes in real processes, under attack. tests/chaos has the crashes and network faults.

#![cfg(target_os = "linux")]

mod cluster;
mod process;
mod strangers;

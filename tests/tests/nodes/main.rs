//! Tests of nodes in real processes, under crashes, pauses, network faults and attacks.
//!
//! `make test` runs the short tests. `make test-deep` and `make soak` run the others too. They set
//! `FAULT` to the number of seconds for which each fault lasts.

#![cfg(target_os = "linux")]

mod cluster;
mod crash;
mod network;
mod network_faults;
mod overload;
mod process;
mod restart;
mod strangers;

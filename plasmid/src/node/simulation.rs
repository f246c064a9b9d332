//! A deterministic simulation of many nodes and their network, in virtual time.
//!
//! Each node runs the real peer selection and failure detector
//! ([`Peers`](crate::node::peers::Peers)). The protocol is simplified: a host's state is a version
//! vector, and a round merges two vectors. The same random seed always gives the same run.

mod basic_tests;
mod cluster;
mod connections;
mod fault_tests;
mod faults;
mod members;
mod network;
mod process;
mod state;

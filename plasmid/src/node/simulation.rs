//! Many nodes on a simulated network, in virtual time.
//!
//! The real [`Peers`](crate::node::peers::Peers) of each node decide whom it calls and who is
//! alive. The rest is a model: a round makes the states of two hosts the same, and a state is only
//! the number of the newest change of each member. The same seed always gives the same run.

mod basic_tests;
mod cluster;
mod connections;
mod fault_tests;
mod faults;
mod members;
mod network;
mod process;
mod state;

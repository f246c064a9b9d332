//! A deterministic simulation of many nodes and their network, in virtual time.
//!
//! Each node is a real [`Engine`](crate::node::engine::Engine) with a real host, and the nodes
//! exchange real bytes. The simulation replaces only sockets, DNS, clocks and the file system.
//! The same random seed always gives the same run.

mod address_tests;
mod aftermath_tests;
mod backlog_closing_tests;
mod basic_tests;
mod bottleneck;
mod checks;
mod closing_tests;
mod cluster;
mod confirm_tests;
mod cost_tests;
mod deployment;
mod deployment_tests;
mod driver;
mod fault_tests;
mod faults;
mod fleet;
mod gateway_tests;
mod lag_tests;
mod layout_tests;
mod life_tests;
mod liveness_tests;
mod lives;
mod member_tests;
mod memory;
mod message_tests;
mod network;
mod oracle;
mod overload_tests;
mod place_tests;
mod procedure_tests;
mod process;
mod program;
mod push_tests;
mod ready_tests;
mod ring_tests;
mod scripts;
mod site;
mod slow_link;
mod storage_model;
mod storage_search;
mod storage_tests;
mod tcp;
mod total_tests;
mod truth;

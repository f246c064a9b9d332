//! The benchmarks that send the same requests to several programs, and compare the answers.

mod bindings;
mod chitchat;
mod contestant;
mod faults;
mod node;
mod original;
mod table;

pub(crate) use bindings::bindings;
pub(crate) use chitchat::chitchat;
pub(crate) use node::clusters;
pub(crate) use original::original;

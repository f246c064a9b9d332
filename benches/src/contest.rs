//! The benchmarks that send the same requests to several programs, and compare the answers.

mod chitchat;
mod contestant;
mod node;
mod table;

pub(crate) use chitchat::chitchat;
pub(crate) use node::clusters;

//! Tests of the crate through its public interface.

mod following;
mod gossip;
mod live;
mod news;
mod nodes;
mod open_files;
mod operating;
mod push;
mod threads;
mod wait_seen;

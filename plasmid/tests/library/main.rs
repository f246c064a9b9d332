//! Tests of the crate through its public interface.

mod clock;
mod following;
mod gossip;
mod helpers;
mod live;
mod news;
mod open_files;
mod operating;
mod push;
mod selective;
mod threads;
mod wait_seen;
mod warnings;

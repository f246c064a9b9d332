//! Tests pushes between the two ends of a stream in memory.

mod agreement;
mod broadcast;
mod delivery;
mod link;
mod relays;
mod repair;

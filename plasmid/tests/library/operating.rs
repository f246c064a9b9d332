//! Tests of what running a cluster needs: options, monitoring, watching and visitors.
#![cfg(feature = "node")]

mod event_loop;
mod helpers;
mod monitoring;
mod nodes;
mod sharing;
mod visitors;
mod watching;

//! Tests of what running a cluster needs: options, monitoring, watching and visitors.
#![cfg(feature = "node")]

mod helpers;
mod monitoring;
mod visitors;
mod watching;

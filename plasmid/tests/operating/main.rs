//! Tests of what running a cluster needs: options, monitoring, watching and visitors.
#![cfg(all(feature = "node", unix))]

mod helpers;
mod monitoring;
mod visitors;
mod watching;

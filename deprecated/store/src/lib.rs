//! Deprecated: use `plasmid::Host::open`. This crate keeps programs of the first release working.

#![forbid(unsafe_code)]
#![allow(deprecated)]

pub use plasmid::deprecated::store::{Disk, DurableState, FileDisk, StoreError};

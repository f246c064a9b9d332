//! Deprecated: use `plasmid::Host::open`. This crate keeps the programs of release a18b765 working.

#![forbid(unsafe_code)]
#![allow(deprecated)]

pub use plasmid::deprecated::store::{Disk, DurableState, FileDisk, StoreError};

//! The addon of the npm package `plasmid`: the functions that the code in `../lib/` calls.
//!
//! This crate converts arguments, results and errors. The JavaScript code is the interface for
//! programs: it has the classes and their documentation, and checks arguments. The protocol and the
//! network are in the crate `plasmid`.
//!
//! Some functions borrow the bytes of a `Uint8Array`. Those bytes cannot change meanwhile, because
//! `../lib/arguments.js` copies shared memory first.

#![deny(unsafe_code)]
#![expect(unreachable_pub, reason = "napi-rs accepts only public items")]
#![cfg_attr(test, allow(dead_code, reason = "napi-rs exports nothing when clippy checks tests"))]

mod changes;
mod error;
mod gossip;
mod handle;
mod host;
mod hot;
mod node;
mod options;
mod promise;
mod queue;
mod read;
mod shared;
mod slot;
mod stream;
mod value;
mod write;

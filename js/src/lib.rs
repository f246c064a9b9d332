//! The addon of the npm package `plasmid`: a native library, or a WebAssembly module.
//!
//! This crate only converts arguments, results and errors. The public classes, their documentation
//! and argument validation are in `../lib/`. The protocol and the networking are in the crate
//! `plasmid`.
//!
//! It exports functions, because the classes of napi-rs add 0.4 µs to each call.
//!
//! Some functions borrow the bytes of a `Uint8Array`. No other thread can change those bytes,
//! because `../lib/arguments.js` first copies any view of a `SharedArrayBuffer`.

#![deny(unsafe_code)]
#![expect(unreachable_pub, reason = "napi-rs accepts only public items")]
#![cfg_attr(test, allow(dead_code, reason = "napi-rs exports nothing when clippy checks tests"))]

mod changes;
mod error;
mod follow;
mod freeable;
mod gossip;
mod gossiper;
mod handle;
mod host;
#[cfg(target_family = "wasm")]
mod hot;
mod live;
mod messages;
#[cfg(not(target_family = "wasm"))]
mod news_callback;
#[cfg(unix)]
mod news_pipe;
#[cfg(not(target_family = "wasm"))]
mod node;
mod options;
mod promise;
mod queue;
mod read;
mod shared;
mod stream;
mod sys;
mod tickets;
mod totals;
mod value;
mod write;

//! The protocol of `plasmid`: anti-entropy gossip as bytes in, bytes out.
//!
//! This crate is for programs that provide their own transport, and for devices without an
//! operating system. It opens no sockets, reads no clock, needs no source of randomness and starts
//! no threads. Most Rust programs should use the `plasmid` crate, which is built on this one.
//!
//! Each process has a [`Host`]. The host owns a map of keys and values, and holds copies of the
//! maps of all other participants. Two hosts bring each other up to date in a *round* of two to
//! five messages, here three:
//!
//! ```
//! use plasmid_core::{Config, Host, Process};
//!
//! # fn main() -> Result<(), plasmid_core::Error> {
//! // A real program gets these numbers from the operating system.
//! let process = |nonce| Process { generation: 1, nonce, seed: nonce };
//! let mut a = Host::new(b"a", process(1), Config::default())?;
//! let mut b = Host::new(b"b", process(2), Config::default())?;
//! a.set(b"color", b"red")?;
//! b.set(b"shape", b"round")?;
//!
//! let budget = 1200; // bytes, for example one datagram
//! // The Syn summarizes a's state.
//! let syn = a.initiate(budget)?;
//! // The SynAck contains the updates that a lacks, and requests those that b lacks.
//! let syn_ack = b.receive(&syn, budget)?.message.expect("every Syn is answered");
//! // The Ack contains the requested updates.
//! let ack = a.receive(&syn_ack, budget)?.message.expect("b has requested updates");
//! assert!(b.receive(&ack, budget)?.message.is_none());
//!
//! assert_eq!(a.participant(b"b").and_then(|b| b.get(b"shape")), Some(&b"round"[..]));
//! assert_eq!(b.participant(b"a").and_then(|a| a.get(b"color")), Some(&b"red"[..]));
//! # Ok(())
//! # }
//! ```
//!
//! A [`Gossiper`] starts the rounds of a whole cluster, and notices failed members.
//! On a byte stream, [`Host::create_stream`] and [`Host::exchange`] run complete rounds of any
//! size. The file `PROTOCOL.md` in this crate describes the messages.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
#[macro_use]
extern crate std;

mod batch;
mod channel;
mod config;
mod control;
mod data;
mod error;
mod feed;
mod gossiper;
mod ground;
mod host;
#[doc(hidden)]
pub mod internal;
mod maps;
mod messages;
mod monitoring;
#[doc(hidden)]
pub mod persist;
mod random;
mod read_count;
mod records;
mod round;
mod seal;
mod shared;
mod sketch;
mod state;
mod stream;
mod text;
mod totals;
mod visitors;
mod warnings;
#[doc(hidden)]
pub mod wire;

pub use batch::Batch;
pub use config::{Compression, Config, Digests, Limits, LocalState, Ordering, Process};
pub use error::{Error, Limit};
pub use feed::Changes;
pub use feed::change::{Change, Filter, Origin};
pub use feed::cursor::MAX_CURSOR_BYTES;
pub use gossiper::Gossiper;
pub use gossiper::config::{GossiperConfig, MAX_ADDRESS_BYTES};
pub use gossiper::report::GossiperMember;
pub use ground::membership::MemberState;
pub use ground::membership::Status;
pub use host::Host;
pub use host::refused::RefusedMessages;
pub use host::steps::Answer;
pub use maps::log::subject::Update;
pub use maps::participant::Participant;
pub use messages::delivery::{Message, MessageKind};
pub use messages::queues::ReaderId;
pub use seal::Secret;
pub use seal::text::SecretError;
pub use shared::refusal::Refusal;
pub use state::view::View;
pub use stream::{Exchange, Mode, Rounds, Stream};
#[doc(inline)]
pub use wire::{MAX_ID_BYTES, MIN_BUDGET};

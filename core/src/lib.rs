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
//! On a byte stream, [`Host::create_stream`] and [`Host::exchange`] run complete rounds of any
//! size. The module [`wire`] describes the messages.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
#[macro_use]
extern crate std;

mod batch;
mod config;
mod error;
mod exchange;
mod flow;
mod frame;
mod host;
mod log;
#[doc(hidden)]
pub mod persist;
mod protocol;
mod push;
mod random;
mod read_count;
mod record;
mod replica;
mod seal;
mod sketch;
mod stream;
pub mod wire;

// This module comes last, so that the documentation of each type ends with its methods.
mod deprecated;

pub use batch::Batch;
pub use config::{Compression, Config, Digests, Limits, LocalState, Ordering, Process};
pub use error::{Error, Limit};
pub use exchange::answer::Answer;
pub use exchange::apply::Applied;
pub use exchange::describe::Opening;
#[doc(hidden)]
pub use exchange::lack::Lack;
pub use exchange::terms::{StreamTerms, Terms};
pub use host::Host;
pub use host::change::{Change, Filter, Origin};
pub use host::changes::Changes;
pub use host::cursor::MAX_CURSOR_BYTES;
pub use host::refused::RefusedMessages;
pub use log::subject::Update;
#[doc(hidden)]
pub use push::receipt::{Objection, Question, Receipt};
#[doc(hidden)]
pub use push::{broadcast::Broadcast, notice::Invitation, notice::Notice, outbox::Source};
#[doc(hidden)]
pub use push::{control::Control, pusher::Pusher};
pub use replica::copies::member_state::MemberState;
pub use replica::copies::participant::Participant;
pub use replica::copies::status::Status;
pub use replica::messages::message::{Message, MessageKind};
pub use replica::messages::queues::ReaderId;
pub use replica::shared::refusal::Refusal;
#[doc(hidden)]
pub use replica::shared::write::SharedWrite;
pub use replica::view::View;
pub use seal::Secret;
pub use seal::text::SecretError;
pub use stream::{Exchange, Mode, Rounds, Stream};
#[doc(hidden)]
pub use wire::scope::Scope;
pub use wire::{MAX_ID_BYTES, MIN_BUDGET};

#[doc(hidden)]
#[allow(deprecated)]
pub use deprecated::{
    changes::ChangeKind,
    persist::{Checkpoint, Kept, Recovery, Unsaved},
    slip::Slip,
    turns::Turns,
};

//! `plasmid` lets every process of a fleet share small, fast-changing state, without a server.
//!
//! Each process has a [`Host`] with a map that only it writes. Hosts gossip: each host periodically
//! contacts a random peer, and the two bring each other up to date. Soon every host holds a copy of
//! every map.
//!
//! With the feature `node`, a `Node` finds its peers and gossips over TCP automatically. A plain
//! [`Host`] opens no connections. It builds and handles messages, and the program transports them:
//!
//! ```
//! use plasmid::{Config, Host};
//!
//! # fn main() -> Result<(), plasmid::Error> {
//! let a = Host::new("a", Config::default())?;
//! let b = Host::new("b", Config::default())?;
//! a.set("color", "red")?;
//! b.set("shape", "round")?;
//!
//! // One round: `a` initiates, and the hosts take turns until there is no answer.
//! let mut message = Some(a.initiate(1200)?);
//! let hosts = [&b, &a];
//! for host in hosts.into_iter().cycle() {
//!     let Some(received) = message else { break };
//!     message = host.receive(&received, 1200)?.message;
//! }
//! assert_eq!(a.get_from("b", "shape")?, Some(b"round".to_vec()));
//! assert_eq!(b.get_from("a", "color")?, Some(b"red".to_vec()));
//! # Ok(())
//! # }
//! ```
//!
//! * Messages fit into datagrams of any size from 512 bytes. On a byte stream, such as a TCP
//!   connection, [`Host::create_stream`] and [`Host::exchange`] run complete rounds of any size.
//! * A [`Host`] is thread-safe. A clone is another handle to the same host.
//! * A host with a [`DurableState`] keeps its map in a file, and resumes after a restart.
//!
//! The protocol is in the crate [`plasmid_core`], which works without an operating system.

#![deny(unsafe_code)]

// The documentation of `Host` shows its methods in the order of these modules.
mod host;

mod transport;

mod features;
mod wait;

#[cfg(feature = "node")]
mod node;

mod error;
mod lock;
mod options;
mod process;
mod receipts;
mod report;
mod store;
mod sys;
#[cfg(feature = "node")]
mod udp;
mod wake;

#[doc(hidden)]
pub use plasmid_core::internal::Throttle;
pub use plasmid_core::{
    self as core, Answer, Batch, Change, Compression, Config, Digests, Filter, GossiperConfig,
    GossiperMember, Limit, Limits, LocalState, MAX_ADDRESS_BYTES, MAX_CURSOR_BYTES, MAX_ID_BYTES,
    MIN_BUDGET, MemberState, Message, MessageKind, Mode, Ordering, Origin, Participant, Process,
    Refusal, RefusedMessages, Rounds, Secret, SecretError, Status, Update, View,
};

pub use crate::error::kind::ErrorKind;
pub use crate::error::limit::ViolatedLimit;
pub use crate::error::{Error, FileError, InvalidOption};
pub use crate::features::changes::Changes;
pub use crate::features::live::diff::{Diff, LiveEntry};
pub use crate::features::live::{Diffs, Live};
pub use crate::features::messages::Messages;
pub use crate::features::publish::follower::Follower;
pub use crate::features::publish::publisher::Publisher;
pub use crate::features::publish::subscription::Subscription;
pub use crate::features::totals::Totals;
pub use crate::features::watch::{Watch, WatchItem};
pub use crate::host::Host;
pub use crate::host::secrets::new_secret;
pub use crate::host::shared::Shared;
#[cfg(feature = "node")]
pub use crate::node::builder::NodeBuilder;
#[cfg(feature = "node")]
#[doc(hidden)]
pub use crate::node::trust::{Distrust, Trust};
#[cfg(feature = "node")]
pub use crate::node::{Event, Member, Node, NodeOptions, Place, Stats};
pub use crate::options::info::OptionInfo;
pub use crate::options::settings::Settings;
pub use crate::options::value::{OptionType, OptionValue};
pub use crate::process::{new_process, was_forked};
pub use crate::receipts::quorum::Quorum;
pub use crate::store::disk::{Disk, FileDisk, Whereabouts};
pub use crate::store::durable_state::DurableState;
#[doc(hidden)]
pub use crate::store::inspect::Inspection;
pub use crate::sys::exports::*;
pub use crate::transport::gossiper::Gossiper;
pub use crate::transport::stream::{Exchange, Stream};
pub use crate::wait::news::News;
#[doc(hidden)]
pub use crate::wait::seen::Answers;
pub use crate::wait::seen::WaitSeen;
#[doc(hidden)]
pub use crate::wake::tickets::Tickets;

// Exported for the fuzzer: the ring buffer through which the nodes of one machine share writes.
#[cfg(feature = "node")]
#[doc(hidden)]
pub use crate::node::ring::Ring;

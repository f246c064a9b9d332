#![doc = include_str!("../PROTOCOL.md")]
//!
//! # In this module
//!
//! [`Message::decode`] and [`Message::encode`] are for tests, tools and other implementations. A
//! program that gossips needs neither, because [`Host`](crate::Host) accepts and returns bytes.
//!
//! ```
//! # use plasmid_core::{Config, Error, Host, Process, wire::Message};
//! # fn main() -> Result<(), Error> {
//! let process = Process { generation: 1, nonce: 1, seed: 1 };
//! let mut host = Host::new(b"a", process, Config::default())?;
//! host.set(b"color", b"red")?;
//! let bytes = host.initiate(1200)?;
//! let message = Message::decode(&bytes)?;
//! assert_eq!(message.sender.id, b"a");
//! let lines = message.digest.into_iter().flat_map(|digest| digest.lines());
//! assert_eq!(lines.map(|line| line.max_version).collect::<Vec<_>>(), [1]);
//! assert_eq!(message.encode(), bytes);
//! # Ok(())
//! # }
//! ```

pub(crate) mod ages;
pub(crate) mod bounds;
pub(crate) mod call;
pub(crate) mod checksum;
pub(crate) mod deadlines;
pub(crate) mod delta;
pub(crate) mod digest;
pub(crate) mod doubts;
pub(crate) mod entries;
pub(crate) mod entry;
pub(crate) mod extensions;
pub(crate) mod flow;
pub(crate) mod keep;
pub(crate) mod ledger;
pub(crate) mod lines;
pub(crate) mod message;
pub(crate) mod notice;
pub(crate) mod packet;
pub(crate) mod push;
pub(crate) mod rates;
pub(crate) mod reader;
pub(crate) mod receipt;
pub(crate) mod reserved;
pub(crate) mod scope;
pub(crate) mod shared;
pub(crate) mod short;
pub(crate) mod sketch;
pub(crate) mod swept;
pub(crate) mod time;
pub(crate) mod unheard;
pub(crate) mod varint;
pub(crate) mod want;

pub use bounds::{MAX_ID_BYTES, MIN_BUDGET};
pub use delta::{Delta, Fragment, ParticipantDelta, ParticipantDeltas};
pub use digest::{Digest, DigestLine, DigestLines};
pub use entries::Entries;
pub use entry::{Body, Entry, Op, Ops};
pub use keep::{CatchUp, KeepList};
pub use lines::{Acked, CatchUpLine, FragmentLine, HeardLine, Lines, Refused};
pub use message::{Kind, Message, More, Sender};
pub use shared::SharedValue;
pub use short::{ShortId, cluster_hash, shared_short_id, short_id};
pub use sketch::{Cell, Sketch};
pub use want::{Want, WantLine};

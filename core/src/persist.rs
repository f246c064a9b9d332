//! How a program keeps a host in a store of its own.
//!
//! Most programs do not need this: the crate `plasmid` has a host with a file. [`Host::snapshot`]
//! and [`Host::restore`] serve programs that can lose the last changes.
//!
//! A store keeps records, one after the other. A [`Checkpoint`] contains everything that a host
//! holds. After it come the changes of the host's own participant ([`unsaved`]), and between them
//! the changes of other participants, as often as the program likes ([`StoredCopies`]). A [`Recovery`]
//! makes a host from these records again.
//!
//! ```
//! use plasmid_core::persist::{self, Checkpoint, Durability, Recovery};
//! use plasmid_core::{Config, Process};
//!
//! # fn main() -> Result<(), plasmid_core::Error> {
//! let process = |nonce| Process { generation: 1, nonce, seed: nonce };
//! let new = |nonce| Recovery::new(b"a", process(nonce), Config::default(), Durability::Full);
//! let mut host = new(1)?.finish()?;
//! let mut stored: Vec<Vec<u8>> = Checkpoint::new(&mut host).records().collect(); // in a file
//!
//! host.set(b"color", b"red")?;
//! assert_eq!(host.get(b"color"), None); // nobody sees the change yet
//! while let Some(unsaved) = persist::unsaved(&mut host) {
//!     stored.push(unsaved.bytes().to_vec());
//!     persist::saved(&mut host, unsaved);
//! }
//! assert_eq!(host.get(b"color"), Some(&b"red"[..]));
//!
//! drop(host); // the process ends, for whatever reason
//! let mut recovery = new(2)?;
//! for records in &stored {
//!     recovery.read(records)?;
//! }
//! let host = recovery.finish()?;
//! assert_eq!(host.get(b"color"), Some(&b"red"[..]));
//! assert_eq!(host.generation(), 1);
//! # Ok(())
//! # }
//! ```
//!
//! [`Host::snapshot`]: crate::Host::snapshot
//! [`Host::restore`]: crate::Host::restore

mod checkpoint;
pub(crate) mod record;
mod recovery;
mod saving;
mod snapshot;

pub use checkpoint::{Checkpoint, StoredCopies};
pub use recovery::{Durability, Recovery};
pub use saving::{Unsaved, end, fail, made, saved, stored, stored_view, unsaved, unsaved_len};
pub use snapshot::{is_snapshot, snapshot};

//! The interface for persisting a host in a custom store.
//!
//! Most programs do not need this module, because the `plasmid` crate can keep a host in a file.
//! Programs that can afford to lose recent changes can also use [`Host::snapshot`] and
//! [`Host::restore`].
//!
//! A store is a sequence of records. It starts with a [`Checkpoint`] of the host's whole state. The
//! program then appends the host's own changes ([`unsaved`]) and, as often as it likes, the changes
//! of other participants ([`StoredCopies`]). A [`Recovery`] rebuilds the host from these records.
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
//! assert_eq!(host.get(b"color"), None); // not visible until it is saved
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

mod adopt;
mod checkpoint;
mod recovery;
mod saving;
mod shared_keys;
mod snapshot;

pub use checkpoint::{Checkpoint, StoredCopies};
pub use recovery::{Durability, Recovery};
pub use saving::{
    Unsaved, end, fail, made, put_back, saved, stored, stored_view, unsaved, unsaved_len,
};
pub use shared_keys::{
    Merge, SharedPosition, adopt_shared, all_shared, all_shared_len, has_shared_write,
    last_shared_write, last_total_write, salvage_shared, shared_since,
};
pub use snapshot::{is_snapshot, restore_any_cluster, snapshot};

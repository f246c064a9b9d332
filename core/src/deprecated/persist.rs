//! The former names of the interface for custom stores.

use alloc::vec::Vec;

use crate::error::Error;
use crate::host::Host;
use crate::persist::{self, StoredCopies};
// These are re-exports, although the compiler warns only about type aliases. An alias would be
// ambiguous in a program that imports `*` from both the crate and `persist`.
#[deprecated(note = "use the type of the same name in `persist`")]
pub use crate::persist::{Checkpoint, Recovery, Unsaved};
use crate::state::view::View;

/// The former name of `persist::StoredCopies`.
#[deprecated(note = "use `persist::StoredCopies`")]
pub type Kept = StoredCopies;

impl Host {
    /// Takes the records of the changes since the last call.
    #[deprecated(note = "use `persist::unsaved`")]
    pub fn unsaved(&mut self) -> Option<Unsaved> {
        persist::unsaved(self)
    }

    /// Reports that the records are stored, which makes their changes visible.
    #[deprecated(note = "use `persist::saved`")]
    pub fn saved(&mut self, unsaved: Unsaved) {
        persist::saved(self, unsaved);
    }

    /// Reports that the store has failed. All further writes fail.
    #[deprecated(note = "use `persist::fail`")]
    pub fn lose(&mut self) {
        persist::fail(self);
    }

    /// The number of changes that the host has queued for its store.
    #[deprecated(note = "use `persist::made`")]
    pub fn written(&self) -> u64 {
        persist::made(self)
    }

    /// The number of changes that have been stored.
    #[deprecated(note = "use `persist::stored`")]
    pub fn durable(&self) -> u64 {
        persist::stored(self)
    }

    /// The size of the changes that wait to be stored, in bytes.
    #[deprecated(note = "use `persist::unsaved_len`")]
    pub fn unsaved_len(&self) -> usize {
        persist::unsaved_len(self)
    }

    /// Closes the host for writing, and queues a record of the clean shutdown.
    #[deprecated(note = "use `persist::end`")]
    pub fn end(&mut self) {
        persist::end(self);
    }

    /// Captures the complete persistent state of the host.
    #[deprecated(note = "use `persist::Checkpoint::new`")]
    pub fn checkpoint(&mut self) -> Checkpoint {
        Checkpoint::new(self)
    }

    /// The approximate size of a checkpoint, in bytes.
    #[deprecated(note = "use `persist::Checkpoint::expected_len`")]
    pub fn kept_len(&self) -> usize {
        Checkpoint::expected_len(self)
    }
}

impl Checkpoint {
    /// The state that the checkpoint has captured.
    #[deprecated(note = "pass the checkpoint to `persist::StoredCopies::new`")]
    pub const fn view(&self) -> &View {
        &self.view
    }
}

impl StoredCopies {
    /// Starts tracking a store that contains all copies in `view`. This encodes each copy once.
    #[deprecated(note = "use `persist::StoredCopies::new`")]
    pub fn all_of(view: &View) -> Self {
        let mut copies = StoredCopies::default();
        copies.update(view);
        copies
    }

    /// Returns the records that bring the store up to date with `view`.
    #[deprecated(note = "use `persist::StoredCopies::update`")]
    pub fn catch_up(&mut self, view: &View) -> Vec<u8> {
        self.update(view)
    }
}

impl Recovery {
    /// Applies the next chunk of the store.
    ///
    /// # Errors
    ///
    /// The same as for [`read`](Recovery::read).
    #[deprecated(note = "use `persist::Recovery::read`")]
    pub fn take(&mut self, records: &[u8]) -> Result<(), Error> {
        self.read(records)
    }

    /// Whether the records so far end with a clean shutdown.
    #[deprecated(note = "`persist::Recovery::finish` handles both cases")]
    pub const fn has_ended(&self) -> bool {
        self.has_ended
    }
}

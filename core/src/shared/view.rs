//! The part of the shared map that a [`View`](crate::View) has. Only this folder can change it.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use core::ops::Deref;

use crate::shared::key_store::KeyStore;
use crate::shared::ledger::Ledger;
use crate::shared::refusal::Refusals;
use crate::state::fragments::PartialUpdate;
use crate::wire::short::ShortId;

#[derive(Clone, Debug, Default)]
pub(crate) struct SharedView {
    pub(super) keys: KeyStore,
    /// The writes of which only some fragments have arrived.
    pub(super) partials: Arc<BTreeMap<ShortId, Arc<PartialUpdate>>>,
    pub(super) newest: u64,
    pub(super) ledger: Ledger,
    pub(super) refusals: Refusals,
}

impl SharedView {
    pub(crate) fn partial(&self, short: ShortId) -> Option<&PartialUpdate> {
        self.partials.get(&short).map(Arc::as_ref)
    }

    /// The highest version of any shared key so far.
    pub(crate) const fn newest(&self) -> u64 {
        self.newest
    }

    pub(crate) const fn len(&self) -> usize {
        self.keys.len()
    }

    pub(crate) const fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    pub(crate) const fn refusals(&self) -> &Refusals {
        &self.refusals
    }
}

impl Deref for SharedView {
    type Target = KeyStore;

    fn deref(&self) -> &KeyStore {
        &self.keys
    }
}

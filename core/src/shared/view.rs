//! The part of the shared map that snapshots have, and the ways to read it.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use core::ops::Deref;
use core::time::Duration;

use crate::ground::ShortIds;
use crate::ground::env::Env;
use crate::ground::fragments::PartialUpdate;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::key_store::KeyStore;
use crate::shared::ledger::Ledger;
use crate::shared::refusal::Refusals;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::shared::time_of;
use crate::wire::short::{ShortId, shared_short_id};

/// The latest write time that a host without a clock initially accepts. It is a year before the
/// maximum time that a version can encode.
const MAX_WRITE_MS: u64 = time_of(MAX_VERSION) - 365 * 24 * 3600 * 1000;

/// The shared keys, and the *ledger*, which keeps old values from returning after their deletes are
/// forgotten. A clone is a cheap snapshot. Only the module `shared` changes it.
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

impl ShortIds for SharedView {
    fn contains(&self, short: ShortId) -> bool {
        self.keys.get(short).is_some()
    }
}

/// Reads the shared map at the current time of its host.
#[derive(Clone, Copy)]
pub(crate) struct SharedRef<'a> {
    pub(crate) view: &'a SharedView,
    pub(crate) env: &'a Env,
}

impl<'a> SharedRef<'a> {
    /// Returns a key, even if it is deleted or has expired.
    #[inline]
    pub(crate) fn key(self, key: &[u8]) -> Option<SharedKey<'a>> {
        self.view.get(shared_short_id(self.env.cluster, key)).filter(|held| held.key == key)
    }

    /// All keys, sorted by short id.
    pub(crate) fn keys(self) -> impl Iterator<Item = (ShortId, SharedKey<'a>)> {
        self.view.range(0, ShortId::MAX)
    }

    /// The current wall-clock time. A host without a clock uses the time of the newest write that
    /// it has seen.
    pub(crate) fn now_ms(self) -> u64 {
        self.env.current_clock().map_or(time_of(self.view.newest), |clock| clock.wall_ms)
    }

    /// Like [`now_ms`](Self::now_ms), but finer than a millisecond if the host has a time source.
    pub(crate) fn now(self) -> Duration {
        match self.env.time_source() {
            Some(source) => source.wall(),
            None => Duration::from_millis(self.now_ms()),
        }
    }

    /// Returns the value that readers see. `None` if the key was deleted, or has expired.
    pub(crate) fn value<'k>(self, key: &SharedKey<'k>) -> Option<&'k [u8]> {
        self.value_at(key, || self.now_ms())
    }

    /// Like [`value`](Self::value), at the time that `now_ms` returns. Only a key with a TTL needs
    /// the time.
    pub(crate) fn value_at<'k>(
        self,
        key: &SharedKey<'k>,
        now_ms: impl FnOnce() -> u64,
    ) -> Option<&'k [u8]> {
        if key.is_hidden || key.is_set_aside() {
            return None;
        }
        // The write is dated too far ahead. If the program sets the clock, trust it and hide the
        // value. A host that reads the machine's clock shows the value, as that clock may be wrong.
        if key.withheld == Some(Withheld::Ahead) && self.env.time_source().is_none() {
            return None;
        }
        let write = key.write()?;
        let value = write.value?;
        (write.end_ms == 0 || now_ms() < write.end_ms).then_some(value)
    }

    /// Whether `version` is in the range of the versions of shared writes so far.
    pub(crate) const fn could_be_shared(self, version: u64) -> bool {
        time_of(version) > 0 && version <= self.view.newest
    }

    /// If the write with `version` is too far in the future to be accepted, returns how many
    /// milliseconds it is ahead of the host's clock.
    pub(crate) fn too_far_ahead(self, version: u64) -> Option<u64> {
        let time = time_of(version);
        let is_ahead = self.env.is_beyond_clocks(time, MAX_WRITE_MS);
        is_ahead.then(|| time.saturating_sub(self.now_ms()))
    }

    /// Whether the ledger has anything for messages and files. It goes there before any delete is
    /// forgotten, because all members can be replaced until then.
    pub(crate) fn has_ledger(self) -> bool {
        !self.view.ledger.is_empty()
    }
}

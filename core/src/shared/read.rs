//! Reads the shared keys and the ledger of a view.

use alloc::vec::Vec;
use core::time::Duration;

use crate::maps::log::subject::Update;
use crate::shared::key::{SharedKey, Withheld};
use crate::state::clock::TimeSource;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::ledger::Objection;
use crate::wire::shared::{SharedValue, time_of};
use crate::wire::short::{ShortId, shared_short_id};

/// The latest write time that a host without a clock initially accepts. It is a year before the
/// maximum time that a version can encode.
const MAX_WRITE_MS: u64 = time_of(MAX_VERSION) - 365 * 24 * 3600 * 1000;

/// Something else has the short id of a key. The probability is 2⁻⁶⁰ for each pair.
pub(crate) struct Collision;

impl View {
    /// Returns a shared key, even if it is deleted or has expired.
    #[inline]
    pub(crate) fn shared_key(&self, key: &[u8]) -> Option<SharedKey<'_>> {
        self.shared.get(shared_short_id(self.cluster, key)).filter(|held| held.key == key)
    }

    /// Returns what a write of `key`, which has this short id, would replace.
    #[inline]
    pub(crate) fn replaced_by(
        &self,
        short: ShortId,
        key: &[u8],
    ) -> Result<Option<SharedKey<'_>>, Collision> {
        match self.held(short) {
            Some(Held::Key(held)) if held.key == key => Ok(Some(held)),
            Some(_) => Err(Collision),
            None => Ok(None),
        }
    }

    /// The current wall-clock time, for shared keys. A host without a clock uses the time of the
    /// newest write that it has seen.
    pub(crate) fn shared_now(&self) -> u64 {
        self.current_clock().map_or(time_of(self.shared.newest), |clock| clock.wall_ms)
    }

    /// Like [`shared_now`](View::shared_now), but a node also has the parts of a millisecond.
    pub(crate) fn shared_time(&self) -> Duration {
        let ticked = || Duration::from_millis(self.shared_now());
        self.time_source.as_ref().map_or_else(ticked, TimeSource::wall)
    }

    /// Returns the value of a shared key. `None` if the key was deleted, or has expired.
    pub(crate) fn shared_value<'a>(&self, copy: &SharedKey<'a>) -> Option<&'a [u8]> {
        self.shared_value_at(copy, || self.shared_now())
    }

    /// Like [`shared_value`](View::shared_value), at the time that `now` returns. Only a key with a
    /// TTL needs the time.
    pub(crate) fn shared_value_at<'a>(
        &self,
        copy: &SharedKey<'a>,
        now: impl FnOnce() -> u64,
    ) -> Option<&'a [u8]> {
        // A program that sets the clock itself vouches for it. A node must also work on a machine
        // that starts with a wrong clock.
        let is_hidden = copy.withheld == Some(Withheld::Ahead) && self.time_source.is_none()
            || copy.is_set_aside()
            || copy.is_hidden;
        let write = copy.write().filter(|_| !is_hidden)?;
        write.value.filter(|_| write.end_ms == 0 || now() < write.end_ms)
    }

    /// Returns the value of a shared key.
    #[inline]
    pub fn get_shared(&self, key: &[u8]) -> Option<&[u8]> {
        self.shared_value(&self.shared_key(key)?)
    }

    /// All shared keys that have a value, sorted by key.
    pub fn shared_entries(&self) -> Vec<Update<'_>> {
        let now = self.shared_now();
        let all = self.shared_keys().filter_map(|(_, copy)| {
            let value = Some(self.shared_value_at(&copy, || now)?);
            Some(Update { version: copy.version, key: copy.key, value })
        });
        let mut all: Vec<Update<'_>> = all.collect();
        all.sort_unstable_by_key(|entry| entry.key);
        all
    }

    /// The number of shared keys that have a value.
    pub fn shared_len(&self) -> usize {
        let now = self.shared_now();
        self.shared_keys().filter_map(|(_, copy)| self.shared_value_at(&copy, || now)).count()
    }

    /// Whether `version` is in the range of the versions of shared writes so far.
    pub(crate) const fn could_be_shared(&self, version: u64) -> bool {
        time_of(version) > 0 && version <= self.shared.newest
    }

    /// If the write with `version` is too far in the future to be accepted, returns how many
    /// milliseconds it is ahead of the host's clock.
    pub(crate) fn too_far_ahead(&self, version: u64) -> Option<u64> {
        let time = time_of(version);
        let is_ahead = |clock| time > self.max_accepted_ms(clock, MAX_WRITE_MS);
        // The clock may have jumped ahead since the last tick.
        let is_ahead = is_ahead(self.clock) && is_ahead(self.current_clock());
        is_ahead.then(|| time.saturating_sub(self.shared_now()))
    }

    /// Whether the ledger belongs in messages and files. A node shares it from the start, because
    /// all members can be replaced between a delete and the time when it is forgotten.
    pub(crate) fn shares_ledger(&self) -> bool {
        !self.shared.ledger.is_empty() && self.would_share_ledger()
    }

    /// Like [`shares_ledger`](View::shares_ledger), once the ledger has a span.
    pub(crate) fn would_share_ledger(&self) -> bool {
        self.shared.ledger.forgotten > 0
            || self.shared.ledger.is_inherited
            || self.time_source.is_some()
    }

    /// If the ledger covers a new value of this host, returns the version that it must exceed.
    #[inline]
    pub(super) fn covered_until(&self, key: ShortId, version: u64) -> Option<u64> {
        let ledger = &self.shared.ledger;
        let of_key = || {
            let end = ledger.spans.of_key(key).filter(|_| version < ledger.forgotten)?.to;
            (version <= end && self.too_far_ahead(end).is_none()).then_some(end)
        };
        ledger.covered_until(self.own_short(), version).or_else(of_key)
    }

    /// Returns the objection to a write that would replace `held`, if it is a dead value.
    pub(super) fn objection(
        &self,
        key: ShortId,
        held: Option<&SharedKey<'_>>,
        version: u64,
        write: &SharedValue<'_>,
    ) -> Option<Objection> {
        match held.map(|held| (held.withheld, held.version)) {
            _ if !write.is_permanent() => None,
            Some((Some(Withheld::Dead), dead)) if version <= dead => {
                Some(Objection { key, version, span: (version, version) })
            }
            _ if version >= self.shared.ledger.forgotten => None,
            Some((withheld, held)) if held == version || withheld == Some(Withheld::Ahead) => None,
            _ => self.shared.ledger.judge(key, self.short(write.writer), version),
        }
    }
}

//! Adds to totals, reads them and clears them. A total is the sum of one *share* for each process
//! that has added to it. A share is an own key, until it goes into a [pack](super::packs).

use alloc::vec::Vec;
use core::time::Duration;

use crate::batch::Batch;
use crate::config::millis;
use crate::error::{Error, Limit};
use crate::host::{Adder, Host};
use crate::totals::carriers::Carrier;
use crate::totals::total::Sum;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::share::{self, Name, PACK_OVERHEAD, SUFFIX_LEN, Share};
use crate::wire::short::keyed_hash;

/// The limit on shares is `state_bytes` divided by this. A share needs far fewer bytes, so the
/// existing totals and other keys still have room at that limit.
const BYTES_PER_SHARE: u64 = 512;

impl Host {
    /// Adds `amount` to a total, and returns the total that this host knows. The total ends `ttl`
    /// after its first add, and the next add starts another one. The `ttl` of other adds is unused.
    ///
    /// The amount stays when this host leaves, fails or is replaced. The keys that carry it start
    /// with `prefix`.
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.tick(Duration::from_secs(10));
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 2, Duration::from_secs(60))?, 2);
    /// assert_eq!(host.add_to_total(b"hits/", b"alice", 3, Duration::from_secs(60))?, 5);
    /// host.tick(Duration::from_secs(70));
    /// assert_eq!(host.total(b"hits/", b"alice")?, 0);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// * [`Error::Overflow`] if the total or this host's share would exceed 64 bits.
    /// * [`Error::Untimed`] before the first [`tick`](Host::tick).
    /// * [`Error::Limit`] if `ttl` is below a millisecond, if the prefix, the name and 17 more
    ///   bytes exceed `key_bytes`, or if a new total finds no room.
    ///
    /// Otherwise the same as for [`set`](Host::set).
    pub fn add_to_total(
        &mut self,
        prefix: &[u8],
        name: &[u8],
        amount: i64,
        ttl: Duration,
    ) -> Result<i64, Error> {
        Limit::Ttl.check(millis(ttl), 1, u64::MAX)?;
        if self.state.is_untimed() {
            return Err(Error::Untimed);
        }
        let (whole, now_ms, adder) =
            ([prefix, name].concat(), self.state.shared_now(), self.adder());
        let (sum, old) = match self.state.totals.get_mut(&whole) {
            Some(total) => (total.refresh(now_ms), total.share(adder.writer)),
            None => self.check_room_for_total(&whole).map(|()| (Sum::EMPTY, None))?,
        };
        let end_ms = sum.end_ms().unwrap_or(now_ms.saturating_add(millis(ttl)).min(MAX_VERSION));
        let old = match old.unwrap_or(Share { writer: adder.writer, ..Share::default() }) {
            old if old.counts_at(now_ms) => sum.aligned(old).unwrap_or(old),
            old => old.successor(now_ms, end_ms),
        };
        let total = narrow(sum.value + i128::from(amount))?;
        let amount = old.amount.checked_add(amount).ok_or(Error::Overflow)?;
        let share = Share { number: adder.adds + 1, amount, ..old };
        let name = Name { whole: &whole, prefix_len: prefix.len() };
        self.set(&share::key(&whole, share.writer), &share::value(name, &share))?;
        self.adder = Some(Adder { adds: share.number, ..adder });
        self.state.totals.add(name, share, self.own_carrier());
        Ok(total)
    }

    /// Returns a total, or 0 if there is none.
    ///
    /// # Errors
    ///
    /// [`Error::Overflow`] if the adds of several hosts together exceed 64 bits.
    pub fn total(&self, prefix: &[u8], name: &[u8]) -> Result<i64, Error> {
        narrow(self.sum(prefix, name).0.value)
    }

    /// Returns the time until a total ends, or `None` if there is none.
    pub fn total_ttl(&self, prefix: &[u8], name: &[u8]) -> Option<Duration> {
        let (sum, now_ms) = self.sum(prefix, name);
        sum.end_ms().map(|end_ms| Duration::from_millis(end_ms - now_ms))
    }

    /// Returns the names of all totals with a prefix, without that prefix and sorted.
    pub fn total_names(&self, prefix: &[u8]) -> Vec<&[u8]> {
        let now_ms = self.state.shared_now();
        let live = self.state.totals.iter().filter(|it| it.sum(now_ms).end_ms().is_some());
        let mut names = Vec::from_iter(live.filter_map(|it| it.name().whole.strip_prefix(prefix)));
        names.sort_unstable();
        names
    }

    /// Ends a total now, on all hosts. An add that races with this may count or not.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn clear_total(&mut self, prefix: &[u8], name: &[u8]) -> Result<(), Error> {
        self.check_writable()?;
        let ended = |share: Share| (share.end_ms > 0).then_some(Share { end_ms: 0, ..share });
        self.amend(&[prefix, name].concat(), ended)
    }

    fn sum(&self, prefix: &[u8], name: &[u8]) -> (Sum, u64) {
        let (total, now_ms) =
            (self.state.totals.get(&[prefix, name].concat()), self.state.shared_now());
        (total.map_or(Sum::EMPTY, |total| total.sum(now_ms)), now_ms)
    }

    /// Each process is another writer. So an old file or a reused id cannot take an add back.
    fn adder(&self) -> Adder {
        let writer = || keyed_hash(self.state.nonce, self.generation(), self.id());
        self.adder.unwrap_or_else(|| Adder { writer: writer(), adds: 0 })
    }

    pub(super) fn own_carrier(&self) -> Carrier {
        Carrier::map(self.state.own_short(), self.own())
    }

    /// A new total must leave room for the further shares of the existing ones.
    fn check_room_for_total(&self, name: &[u8]) -> Result<(), Error> {
        let (limits, totals, len) = (&self.config().limits, &self.state.totals, name.len() as u64);
        Limit::KeyBytes.check(len + SUFFIX_LEN as u64, 0, limits.key_bytes)?;
        Limit::ValueBytes.check(3 * len + PACK_OVERHEAD as u64, 0, limits.value_bytes)?;
        let (count, keys) = (totals.len().max(self.own().log.keys()), limits.keys_per_participant);
        Limit::Totals.check(count as u64 + 1, 0, keys - keys / 8)?;
        Limit::Shares.check(
            totals.share_count() as u64 + 1,
            0,
            limits.state_bytes / BYTES_PER_SHARE,
        )
    }

    /// Brings the ends of a total's shares forward. The new versions go into this host's own map,
    /// whoever has written the shares.
    fn amend(&mut self, name: &[u8], change: impl Fn(Share) -> Option<Share>) -> Result<(), Error> {
        let Some(total) = self.state.totals.get(name) else { return Ok(()) };
        let name = Name { whole: name, prefix_len: total.name().prefix_len };
        let shares = Vec::from_iter(total.shares().filter_map(|(share, _)| change(share)));
        let mut batch = Batch::new();
        for share in &shares {
            batch.set(share::key(name.whole, share.writer), share::value(name, share));
        }
        self.commit(&batch)?;
        let carrier = self.own_carrier();
        shares.into_iter().for_each(|share| self.state.totals.add(name, share, carrier));
        Ok(())
    }

    /// Deletes the own keys of the shares that are over, and gives racing shares one end.
    pub(super) fn review_totals(&mut self) {
        let now_ms = self.state.shared_now();
        let review = self.state.totals.review(now_ms);
        self.state.drop_left_over_shares(&mut self.copies, now_ms);
        // A host without a map must not become a member. Otherwise these writes fail only if the
        // host is full or cannot write, and the other hosts then align the shares.
        if self.own().max_version == 0 {
            return;
        }
        for key in &review.ended {
            let _ = self.delete(key);
        }
        for name in &review.unaligned {
            let sum = self.state.totals.get(name).map_or(Sum::EMPTY, |total| total.sum(now_ms));
            let _ = self.amend(name, |share| sum.aligned(share));
        }
    }
}

fn narrow(sum: i128) -> Result<i64, Error> {
    sum.try_into().map_err(|_| Error::Overflow)
}

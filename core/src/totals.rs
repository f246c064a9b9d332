//! Adds to totals, reads them and clears them. A total is the sum of one *share* for each process
//! that has added to it. A share is an own key, until it goes into a [pack](packs).

mod carriers;
mod index;
mod packs;
mod share;
mod total;

use alloc::vec::Vec;
use core::time::Duration;

use crate::batch::Batch;
use crate::config::millis;
use crate::data::Data;
use crate::error::{Error, Limit};
use crate::maps::copy::Replica;
use crate::maps::status::Status;
use crate::state::events::Event;
use crate::state::view::View;
use crate::totals::carriers::Carrier;
use crate::totals::index::Index;
use crate::totals::packs::Packer;
use crate::totals::share::{Name, PACK_OVERHEAD, SUFFIX_LEN, Share};
use crate::totals::total::Sum;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::delta::ParticipantDelta;
use crate::wire::entry::{Entry, Op};
use crate::wire::short::{ShortId, keyed_hash};

/// The limit on shares is `state_bytes` divided by this. A share needs far fewer bytes, so the
/// existing totals and other keys still have room at that limit.
const BYTES_PER_SHARE: u64 = 512;

/// The number that names this process in its shares of totals, and the count of its adds.
#[derive(Clone, Copy, Debug)]
struct Adder {
    writer: u64,
    adds: u64,
}

#[derive(Debug)]
pub(crate) struct Totals {
    index: Index,
    /// `None` until this process adds to a total.
    adder: Option<Adder>,
}

// What the host passes on.
impl Totals {
    pub(crate) fn new(view: &View) -> Self {
        Totals { index: Index::new(view.hasher.clone()), adder: None }
    }

    /// Whether this part needs the events of a key.
    #[inline]
    pub(crate) fn watches(key: &[u8]) -> bool {
        share::has_suffix(key)
    }

    pub(crate) fn on_event(&mut self, data: &mut Data, event: &Event) {
        match event {
            Event::Advanced { short, copy, from } => {
                self.index.read_map(Carrier::map(*short, copy), copy.log.after(*from));
            }
            Event::SharedSet { short, version, key, value } if share::has_suffix(key) => {
                self.index.read_pack(*short, *version, value);
            }
            Event::Stranger { short, generation } => self.pack_for(data, *short, *generation),
            Event::SharedSet { .. }
            | Event::BrokenOff { .. }
            | Event::Returned
            | Event::Removed { .. } => {}
        }
    }

    /// Indexes the shares of updates that follow a gap. A share needs no earlier update, so a total
    /// stays fresh while a round repairs the copy.
    #[cold]
    pub(crate) fn on_disconnected(&mut self, view: &View, updates: &ParticipantDelta<'_>) {
        let short = updates.short(view.cluster);
        let copy = view.at(short).filter(|_| short != view.own_short());
        if copy.is_some_and(|copy| *copy.id == *updates.id && copy.generation == updates.generation)
        {
            self.index.read_map(Carrier::Map(short, updates.generation), updates.entries);
        }
    }

    /// Indexes all shares. The copies from a file need that, and so does a clock that was ahead.
    pub(crate) fn index_all(&mut self, view: &View) {
        for (short, copy) in view.copies() {
            self.index.read_map(Carrier::map(short, copy), copy.log.after(0));
        }
        for (short, key) in view.shared_keys().filter(|(_, it)| share::has_suffix(it.key)) {
            if let Some(value) = key.write().and_then(|write| write.value) {
                self.index.read_pack(short, key.version, value);
            }
        }
    }

    pub(crate) fn tick(&mut self, data: &mut Data) {
        self.review(data);
        self.packer(data).pack_in_turn();
    }

    /// Packs the lost carriers when a new peer calls, so that its first round brings all shares.
    /// The map of an earlier process with the peer's id counts as lost.
    fn pack_for(&mut self, data: &mut Data, peer: ShortId, its_generation: u64) {
        if !self.index.carriers.is_empty() {
            self.packer(data).pack_lost_and(|carrier| match carrier {
                Carrier::Map(short, generation) => short == peer && generation < its_generation,
                Carrier::Pack(..) | Carrier::Nobody => false,
            });
        }
    }

    /// Packs the shares of this host's map, which is about to go.
    pub(crate) fn pack_own(&mut self, data: &mut Data) {
        let own = own_carrier(data);
        self.packer(data).pack_lost_and(|carrier| carrier == own);
    }

    /// Packs the shares of all maps, if this host has left and no member that stays knows of that.
    pub(crate) fn pack_if_last(&mut self, data: &mut Data) {
        let Replica { status, max_version, .. } = *data.own();
        if status == Status::Left && data.own.acks.all(&data.state).all(|acked| acked < max_version)
        {
            self.packer(data).pack_lost_and(|carrier| matches!(carrier, Carrier::Map(..)));
        }
    }

    fn packer<'a>(&'a mut self, data: &'a mut Data) -> Packer<'a> {
        let own = self.adder.map(|adder| (adder.writer, own_carrier(data)));
        Packer { index: &mut self.index, data, own }
    }
}

// Adding, reading and clearing.
impl Totals {
    pub(crate) fn add(
        &mut self,
        data: &mut Data,
        prefix: &[u8],
        name: &[u8],
        amount: i64,
        ttl: Duration,
    ) -> Result<i64, Error> {
        Limit::Ttl.check(millis(ttl), 1, u64::MAX)?;
        if data.state.is_untimed() {
            return Err(Error::Untimed);
        }
        let (whole, now_ms, adder) =
            ([prefix, name].concat(), data.state.shared_now(), self.adder(data));
        let (sum, old) = match self.index.get_mut(&whole) {
            Some(total) => (total.refresh(now_ms), total.share(adder.writer)),
            None => self.check_room_for_total(data, &whole).map(|()| (Sum::EMPTY, None))?,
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
        let (key, value) = (share::key(&whole, share.writer), share::value(name, &share));
        data.writer().write(&[Op { key: &key, value: Some(&value) }])?;
        self.adder = Some(Adder { adds: share.number, ..adder });
        self.index.add(name, share, own_carrier(data));
        Ok(total)
    }

    pub(crate) fn get(&self, data: &Data, prefix: &[u8], name: &[u8]) -> Result<i64, Error> {
        narrow(self.sum(data, prefix, name).0.value)
    }

    pub(crate) fn ttl(&self, data: &Data, prefix: &[u8], name: &[u8]) -> Option<Duration> {
        let (sum, now_ms) = self.sum(data, prefix, name);
        sum.end_ms().map(|end_ms| Duration::from_millis(end_ms - now_ms))
    }

    pub(crate) fn names(&self, data: &Data, prefix: &[u8]) -> Vec<&[u8]> {
        let now_ms = data.state.shared_now();
        let live = self.index.iter().filter(|it| it.sum(now_ms).end_ms().is_some());
        let mut names = Vec::from_iter(live.filter_map(|it| it.name().whole.strip_prefix(prefix)));
        names.sort_unstable();
        names
    }

    pub(crate) fn clear(
        &mut self,
        data: &mut Data,
        prefix: &[u8],
        name: &[u8],
    ) -> Result<(), Error> {
        data.writer().check_writable()?;
        let ended = |share: Share| (share.end_ms > 0).then_some(Share { end_ms: 0, ..share });
        self.amend(data, &[prefix, name].concat(), ended)
    }

    fn sum(&self, data: &Data, prefix: &[u8], name: &[u8]) -> (Sum, u64) {
        let (total, now_ms) = (self.index.get(&[prefix, name].concat()), data.state.shared_now());
        (total.map_or(Sum::EMPTY, |total| total.sum(now_ms)), now_ms)
    }

    /// Each process is another writer. So an old file or a reused id cannot take an add back.
    fn adder(&self, data: &Data) -> Adder {
        let writer = || keyed_hash(data.state.nonce, data.state.generation(), data.state.id());
        self.adder.unwrap_or_else(|| Adder { writer: writer(), adds: 0 })
    }

    /// A new total must leave room for the further shares of the existing ones.
    fn check_room_for_total(&self, data: &Data, name: &[u8]) -> Result<(), Error> {
        let (limits, totals, len) = (&data.state.config.limits, &self.index, name.len() as u64);
        Limit::KeyBytes.check(len + SUFFIX_LEN as u64, 0, limits.key_bytes)?;
        Limit::ValueBytes.check(3 * len + PACK_OVERHEAD as u64, 0, limits.value_bytes)?;
        let (count, keys) = (totals.len().max(data.own().log.keys()), limits.keys_per_participant);
        Limit::Totals.check(count as u64 + 1, 0, keys - keys / 8)?;
        Limit::Shares.check(
            totals.share_count() as u64 + 1,
            0,
            limits.state_bytes / BYTES_PER_SHARE,
        )
    }

    /// Brings the ends of a total's shares forward. The new versions go into this host's own map,
    /// whoever has written the shares.
    fn amend(
        &mut self,
        data: &mut Data,
        name: &[u8],
        change: impl Fn(Share) -> Option<Share>,
    ) -> Result<(), Error> {
        let Some(total) = self.index.get(name) else { return Ok(()) };
        let name = Name { whole: name, prefix_len: total.name().prefix_len };
        let shares = Vec::from_iter(total.shares().filter_map(|(share, _)| change(share)));
        let mut batch = Batch::new();
        for share in &shares {
            batch.set(share::key(name.whole, share.writer), share::value(name, share));
        }
        data.writer().write(&Vec::from_iter(batch.ops()))?;
        let carrier = own_carrier(data);
        shares.into_iter().for_each(|share| self.index.add(name, share, carrier));
        Ok(())
    }

    /// Deletes the own keys of the shares that are over, and gives racing shares one end.
    fn review(&mut self, data: &mut Data) {
        let now_ms = data.state.shared_now();
        let review = self.index.review(now_ms);
        self.drop_left_over_shares(data, now_ms);
        // A host without a map must not become a member. Otherwise these writes fail only if the
        // host is full or cannot write, and the other hosts then align the shares.
        if data.own().max_version == 0 {
            return;
        }
        for key in &review.ended {
            let _ = data.writer().write(&[Op { key, value: None }]);
        }
        for name in &review.unaligned {
            let sum = self.index.get(name).map_or(Sum::EMPTY, |total| total.sum(now_ms));
            let _ = self.amend(data, name, |share| sum.aligned(share));
        }
    }

    /// Drops the shares that are over from the copies of failed and stopped members, which cannot
    /// delete them.
    fn drop_left_over_shares(&mut self, data: &mut Data, now_ms: u64) {
        let Some(until_ms) = self.index.take_left_over(now_ms) else { return };
        let is_over = |op: Op<'_>| {
            let read = op.value.and_then(|value| share::read(op.key, value));
            read.is_some_and(|(_, share)| share.keep_ms <= until_ms)
        };
        let is_left = |it: &Entry<'_>| it.ops().next().is_some() && it.ops().all(is_over);
        let gone = data.state.others().filter(|(_, copy)| !copy.is_running());
        let gone = gone.filter(|(_, copy)| copy.log.after(0).any(|entry| is_left(&entry)));
        for short in Vec::from_iter(gone.map(|(short, _)| short)) {
            data.copies.retain(&mut data.state, short, |entry| !is_left(entry));
        }
    }
}

fn own_carrier(data: &Data) -> Carrier {
    Carrier::map(data.state.own_short(), data.own())
}

fn narrow(sum: i128) -> Result<i64, Error> {
    sum.try_into().map_err(|_| Error::Overflow)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_event_of_a_map_or_of_a_pack_alone_brings_a_share() {
        let (a, b) = (&mut Data::of(b"a"), &mut Data::of(b"b"));
        a.state.events.watch(Totals::watches);
        let mut adder = Totals::new(&a.state);
        assert_eq!(adder.add(a, b"hits/", b"x", 5, Duration::from_secs(60)), Ok(5));
        adder.pack_own(a);
        for event in [a.advanced(0), a.state.events.take().pop().expect("a pack")] {
            let mut reader = Totals::new(&b.state);
            reader.on_event(b, &event);
            assert_eq!(reader.get(b, b"hits/", b"x"), Ok(5), "{event:?}");
        }
    }

    #[test]
    fn a_pack_stays_that_has_the_key_and_the_version_of_the_lost_one() {
        let (data, emptied) = (&mut Data::of(b"a"), &mut Data::of(b"a"));
        data.state.events.watch(Totals::watches);
        let mut totals = Totals::new(&data.state);
        assert_eq!(totals.add(data, b"hits/", b"x", 5, Duration::from_secs(60)), Ok(5));
        totals.pack_own(data);
        let packed = data.state.events.take().pop().expect("a pack");
        totals.on_event(data, &packed);
        totals.on_event(emptied, &Event::Stranger { short: 0, generation: 1 });
        let Event::SharedSet { key, value, .. } = packed else { panic!("{packed:?}") };
        assert_eq!(emptied.state.get_shared(&key), Some(&*value));
    }
}

//! Connects the copies and the shared keys with the [index of the totals](super::totals).

use alloc::vec::Vec;

use crate::maps::copies::Copies;
use crate::state::State;
use crate::state::view::View;
use crate::totals::Totals;
use crate::totals::carriers::Carrier;
use crate::wire::delta::ParticipantDelta;
use crate::wire::entry::{Entry, Op};
use crate::wire::share;
use crate::wire::short::ShortId;

impl State {
    pub(crate) const fn view_and_totals(&mut self) -> (&View, &mut Totals) {
        (&self.view, &mut self.totals)
    }

    /// Indexes the shares that a copy has gained after the version `before`.
    pub(crate) fn index_shares(&mut self, short: ShortId, before: u64) {
        if let Some(copy) = self.view.at(short) {
            self.totals.read_map(Carrier::map(short, copy), copy.log.after(before));
        }
    }

    /// Indexes the shares of updates that follow a gap. A share needs no earlier update, so a total
    /// stays fresh while a round repairs the copy.
    #[cold]
    pub(crate) fn index_early_shares(&mut self, short: ShortId, updates: &ParticipantDelta<'_>) {
        let copy = self.view.at(short).filter(|_| short != self.view.own_short());
        if copy.is_some_and(|copy| *copy.id == *updates.id && copy.generation == updates.generation)
        {
            self.totals.read_map(Carrier::Map(short, updates.generation), updates.entries);
        }
    }

    /// Drops the shares that are over from the copies of failed and stopped members, which cannot
    /// delete them.
    pub(crate) fn drop_left_over_shares(&mut self, copies: &mut Copies, now_ms: u64) {
        let Some(until_ms) = self.totals.take_left_over(now_ms) else { return };
        let is_over = |op: Op<'_>| {
            let read = op.value.and_then(|value| share::read(op.key, value));
            read.is_some_and(|(_, share)| share.keep_ms <= until_ms)
        };
        let is_left = |it: &Entry<'_>| it.ops().next().is_some() && it.ops().all(is_over);
        let gone = self.others().filter(|(_, copy)| !copy.is_running());
        let gone = gone.filter(|(_, copy)| copy.log.after(0).any(|entry| is_left(&entry)));
        for short in Vec::from_iter(gone.map(|(short, _)| short)) {
            copies.retain(self, short, |entry| !is_left(entry));
        }
    }

    /// Indexes all shares. The copies from a file need that, and so does a clock that was ahead.
    pub(crate) fn index_all_shares(&mut self) {
        let State { view, totals, .. } = self;
        for (short, copy) in view.copies() {
            totals.read_map(Carrier::map(short, copy), copy.log.after(0));
        }
        for (short, key) in view.shared_keys().filter(|(_, it)| share::has_suffix(it.key)) {
            if let Some(value) = key.write().and_then(|write| write.value) {
                totals.read_pack(short, key.version, value);
            }
        }
    }
}

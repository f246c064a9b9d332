//! One total: its shares, and their sum in each window.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use crate::totals::record::{Fact, GRACE_MS, Record, RecordId};
use crate::totals::records::Records;
use crate::totals::share::{self, Share, Window};

/// A total at one time. It depends only on the shares and the time, so hosts agree on it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sum {
    pub(super) value: i128,
    /// The window that ends first, among those that count. The total ends with it.
    pub(super) window: Option<Window>,
    /// The latest end among the windows that are over.
    pub(super) over_ms: u64,
}

/// The shares of one window.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tally {
    pub(super) window: Window,
    pub(super) keep_ms: u64,
    amount: i128,
    lines: usize,
    /// A writer of the first format cannot see newer windows, and goes on adding after their ends.
    is_legacy: bool,
}

impl Tally {
    pub(super) const fn expiry_ms(&self) -> u64 {
        self.keep_ms.saturating_add(GRACE_MS)
    }
}

#[derive(Debug)]
pub(super) struct Total {
    name: Arc<[u8]>,
    /// Sorted by their lines and turns.
    shares: Vec<Arc<Record>>,
    /// Sorted by their windows.
    tallies: Vec<Tally>,
}

impl Total {
    pub(super) fn new(name: &[u8]) -> Self {
        Total { name: name.into(), shares: Vec::new(), tallies: Vec::with_capacity(1) }
    }

    pub(super) fn name(&self) -> &[u8] {
        &self.name
    }

    pub(super) fn shares(&self) -> &[Arc<Record>] {
        &self.shares
    }

    pub(super) fn tallies(&self) -> &[Tally] {
        &self.tallies
    }

    /// The shares of one slot in one window.
    pub(super) fn line(&self, slot: u64, window: Window) -> &[Arc<Record>] {
        &self.shares[self.find((slot, Some(window)))]
    }

    fn find(&self, line: (u64, Option<Window>)) -> Range<usize> {
        let line_of = |it: &Record| it.share().map(Share::line);
        let start = self.shares.partition_point(|it| line_of(it) < Some(line));
        start
            ..start + self.shares[start..].iter().take_while(|it| line_of(it) == Some(line)).count()
    }

    /// A window whose stamp is below the end of another has raced with that, and ends with it.
    pub(super) fn sum(&self, now_ms: u64) -> Sum {
        let (mut sum, mut ended_ms) = (Sum::default(), 0);
        for Tally { window, amount, is_legacy, .. } in
            self.tallies.iter().filter(|it| now_ms < it.expiry_ms())
        {
            if window.stamp < ended_ms && !is_legacy {
                sum.over_ms = window.end_ms;
            } else if window.end_ms <= now_ms {
                (ended_ms, sum.over_ms) = (window.end_ms, window.end_ms);
            } else if window.has_begun(now_ms) {
                sum.value += amount;
                sum.window.get_or_insert(*window);
            }
        }
        sum
    }

    /// Returns the shares that hosts must keep for longer, because their windows end later ones.
    /// Each comes with its new version.
    pub(super) fn prolonged(&self, now_ms: u64) -> Vec<(Arc<Record>, Share)> {
        let mut firsts: Vec<(&Tally, u64)> = Vec::new();
        for tally in self.tallies.iter().filter(|it| now_ms < it.expiry_ms()) {
            match firsts.iter_mut().find(|(first, _)| tally.window.stamp < first.window.end_ms) {
                Some(_) if tally.is_legacy => {}
                Some((_, needed_ms)) => *needed_ms = tally.keep_ms.max(*needed_ms),
                None => firsts.push((tally, 0)),
            }
        }
        firsts.retain(|(first, needed_ms)| {
            first.keep_ms.max(first.window.end_ms.saturating_add(GRACE_MS)) < *needed_ms
        });
        let prolong = |(first, keep_ms): (&Tally, u64)| {
            self.shares.iter().find_map(|it| {
                let share = it.share().filter(|share| share.window == first.window)?;
                Some((it.clone(), Share { keep_ms, ..*share }))
            })
        };
        firsts.into_iter().filter_map(prolong).collect()
    }

    /// Takes in a version of a share. Returns the records of its line. `line` is spare memory, and
    /// `replaced` gets the records that are now outdated.
    pub(super) fn merge(
        &mut self,
        prefix_len: usize,
        share: Share,
        records: &mut Records,
        line: &mut Vec<Share>,
        replaced: &mut Vec<RecordId>,
    ) -> Range<usize> {
        let Range { start, mut end } = self.find(share.line());
        line.clear();
        line.extend(self.shares[start..end].iter().filter_map(|it| it.share()));
        if line.contains(&share) {
            return start..end;
        }
        let old = line.first().map(|first| (first.window, share::amount(line)));
        share::enter(line, share);
        self.count(old, line);
        // An unchanged share keeps its record, because packs list the id of that.
        for (at, share) in (start..).zip(&*line) {
            match (at..end).find(|at| self.shares[*at].share() == Some(share)) {
                Some(held) => self.shares.swap(at, held),
                None => {
                    let new = records.create(self.name.clone(), prefix_len, Fact::Share(*share));
                    self.shares.insert(at, new);
                    end += 1;
                }
            }
        }
        replaced.extend(self.shares.drain(start + line.len()..end).map(|it| it.id));
        start..start + line.len()
    }

    /// Updates the tallies after a change of a line, which had the `old` window and amount.
    fn count(&mut self, old: Option<(Window, i128)>, line: &[Share]) {
        let (window, tallies) = (line[0].window, &mut self.tallies);
        let at = tallies.binary_search_by_key(&window, |it| it.window).unwrap_or_else(|at| {
            tallies.insert(at, Tally { window, keep_ms: 0, amount: 0, lines: 0, is_legacy: false });
            at
        });
        let tally = &mut tallies[at];
        tally.is_legacy |= line[0].turn == 0;
        tally.keep_ms = line.iter().map(|it| it.keep_ms).fold(tally.keep_ms, u64::max);
        (tally.amount, tally.lines) = (tally.amount + share::amount(line), tally.lines + 1);
        if let Some((window, amount)) = old
            && let Ok(at) = tallies.binary_search_by_key(&window, |it| it.window)
        {
            tallies[at].amount -= amount;
            tallies[at].lines -= 1;
            if tallies[at].lines == 0 {
                tallies.remove(at);
            }
        }
    }

    /// Drops some windows. Returns the number of their shares.
    pub(super) fn drop_windows(
        &mut self,
        records: &mut Records,
        mut is_gone: impl FnMut(&Tally) -> bool,
    ) -> usize {
        let Total { shares, tallies, .. } = self;
        let before = (tallies.len(), shares.len());
        tallies.retain(|tally| !is_gone(tally));
        if tallies.len() < before.0 {
            let stays = |it: &Share| tallies.binary_search_by_key(&it.window, |t| t.window).is_ok();
            let gone = shares.extract_if(.., |it| !it.share().is_some_and(stays));
            gone.for_each(|it| records.remove(it.id));
        }
        before.1 - shares.len()
    }
}

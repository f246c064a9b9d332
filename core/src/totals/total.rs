//! One total (an expiring counter): its *shares*, the parts that processes added, and their sums.
//!
//! A *window* is the time from the first add to the expiry. Hosts that start a total concurrently
//! each open one. A *slot* identifies a writer across restarts, and *ordinals* order its processes.
//! The shares of one slot in one window form a *line*.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

use crate::totals::record::{Fact, GRACE_MS, RecordId, TotalRecord};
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

/// The sum of the shares in one window.
#[derive(Clone, Copy, Debug)]
pub(super) struct WindowSum {
    pub(super) window: Window,
    pub(super) keep_ms: u64,
    amount: i128,
    lines: usize,
    /// Whether this window has shares of [the legacy format](super::legacy). Their writers saw no
    /// windows of the other format, so this window does not end with those.
    is_legacy: bool,
}

impl WindowSum {
    pub(super) const fn expiry_ms(&self) -> u64 {
        self.keep_ms.saturating_add(GRACE_MS)
    }
}

#[derive(Debug)]
pub(super) struct Total {
    name: Arc<[u8]>,
    /// Sorted by their lines and ordinals.
    shares: Vec<Arc<TotalRecord>>,
    /// Sorted by their windows.
    sums: Vec<WindowSum>,
}

impl Total {
    pub(super) fn new(name: &[u8]) -> Self {
        Total { name: name.into(), shares: Vec::new(), sums: Vec::with_capacity(1) }
    }

    pub(super) fn name(&self) -> &[u8] {
        &self.name
    }

    pub(super) fn shares(&self) -> &[Arc<TotalRecord>] {
        &self.shares
    }

    pub(super) fn sums(&self) -> &[WindowSum] {
        &self.sums
    }

    /// The shares of one slot in one window.
    pub(super) fn line(&self, slot: u64, window: Window) -> &[Arc<TotalRecord>] {
        &self.shares[self.find((slot, Some(window)))]
    }

    fn find(&self, line: (u64, Option<Window>)) -> Range<usize> {
        let line_of = |it: &TotalRecord| it.share().map(Share::line);
        let start = self.shares.partition_point(|it| line_of(it) < Some(line));
        let len = self.shares[start..].iter().take_while(|it| line_of(it) == Some(line)).count();
        start..start + len
    }

    /// Sums the windows that count now. Overlapping windows are *concurrent*: they all stop
    /// counting when the first of them ends.
    pub(super) fn sum(&self, now_ms: u64) -> Sum {
        let mut sum = Sum::default();
        let mut ended_ms = 0;
        for WindowSum { window, amount, is_legacy, .. } in
            self.sums.iter().filter(|it| now_ms < it.expiry_ms())
        {
            if window.stamp < ended_ms && !is_legacy {
                sum.over_ms = window.end_ms;
            } else if window.end_ms <= now_ms {
                ended_ms = window.end_ms;
                sum.over_ms = window.end_ms;
            } else if window.has_begun(now_ms) {
                sum.value += amount;
                sum.window.get_or_insert(*window);
            }
        }
        sum
    }

    /// Returns the shares that hosts must keep for longer, each with a copy with a later `keep_ms`.
    /// If hosts forgot the window that ends first, the windows concurrent with it would count
    /// again.
    pub(super) fn prolonged(&self, now_ms: u64) -> Vec<(Arc<TotalRecord>, Share)> {
        // The first of each group of concurrent windows, and until when the others are kept.
        let mut firsts: Vec<(&WindowSum, u64)> = Vec::new();
        for sum in self.sums.iter().filter(|it| now_ms < it.expiry_ms()) {
            match firsts.iter_mut().find(|(first, _)| sum.window.stamp < first.window.end_ms) {
                Some(_) if sum.is_legacy => {}
                Some((_, needed_ms)) => *needed_ms = sum.keep_ms.max(*needed_ms),
                None => firsts.push((sum, 0)),
            }
        }
        firsts.retain(|(first, needed_ms)| {
            first.keep_ms.max(first.window.end_ms.saturating_add(GRACE_MS)) < *needed_ms
        });
        let prolong = |(first, keep_ms): (&WindowSum, u64)| {
            self.shares.iter().find_map(|it| {
                let share = it.share().filter(|share| share.window == first.window)?;
                Some((it.clone(), Share { keep_ms, ..*share }))
            })
        };
        firsts.into_iter().filter_map(prolong).collect()
    }

    /// Merges a version of a share. Returns the range of its line in `shares`. `line` is a scratch
    /// buffer, and `replaced` gets the ids of the records that are now outdated.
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
        self.uncount(line);
        share::enter(line, share);
        self.count(line);
        self.sums.retain(|sum| sum.lines > 0);
        // An unchanged share keeps its record, because the host tracks stored records by their ids.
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

    /// Adds the shares of a line to the sums.
    fn count(&mut self, line: &[Share]) {
        for shares in share::by_window(line) {
            let sum = self.sum_of(shares[0].window);
            sum.is_legacy |= shares[0].ordinal == 0;
            sum.keep_ms = shares.iter().map(|it| it.keep_ms).fold(sum.keep_ms, u64::max);
            sum.amount += share::amount(shares);
            sum.lines += 1;
        }
    }

    /// Takes the shares of a line out of the sums.
    fn uncount(&mut self, line: &[Share]) {
        for shares in share::by_window(line) {
            let sum = self.sum_of(shares[0].window);
            sum.amount -= share::amount(shares);
            sum.lines -= 1;
        }
    }

    fn sum_of(&mut self, window: Window) -> &mut WindowSum {
        let at = self.sums.binary_search_by_key(&window, |it| it.window).unwrap_or_else(|at| {
            let empty = WindowSum { window, keep_ms: 0, amount: 0, lines: 0, is_legacy: false };
            self.sums.insert(at, empty);
            at
        });
        &mut self.sums[at]
    }

    /// Drops some windows. Returns the number of their shares.
    pub(super) fn drop_windows(
        &mut self,
        records: &mut Records,
        mut is_gone: impl FnMut(&WindowSum) -> bool,
    ) -> usize {
        let Total { shares, sums, .. } = self;
        let window_count = sums.len();
        let share_count = shares.len();
        sums.retain(|sum| !is_gone(sum));
        if sums.len() < window_count {
            let stays = |it: &Share| sums.binary_search_by_key(&it.window, |t| t.window).is_ok();
            let gone = shares.extract_if(.., |it| !it.share().is_some_and(stays));
            gone.for_each(|it| records.remove(it.id));
        }
        share_count - shares.len()
    }
}

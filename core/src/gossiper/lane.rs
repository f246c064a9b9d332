//! Compares the shared keys of two hosts slice by slice, at a cost that follows the number of their
//! differences, and not of their keys.
//!
//! The sketch in one datagram shows only about two dozen differences. So a *lane* goes through a
//! range of short ids in slices that probably have that many. Each answer tells it how dense the
//! differences are. A lane that finds news splits, so that several slices are under way at a time.

use alloc::vec::Vec;

use crate::round::context::Context;
use crate::round::sweep::largest_sketch;
use crate::sketch::SLICE_CELLS;
use crate::state::view::View;
use crate::wire::extensions::Extensions;
use crate::wire::message::Message;
use crate::wire::part::{Part, Slice};

/// A lane gives up after this many answers without news. The hosts may differ for good.
const MAX_IDLE_ANSWERS: u8 = 16;

/// With this many cells for each difference, about nine sketches in ten can be decoded.
const CELLS_PER_DIFFERENCE: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lane {
    /// The short ids that are left to compare.
    rest: Slice,
    /// The estimated distance between the short ids of two keys that differ.
    gap: u64,
    idle_answers: u8,
}

/// How a lane goes on after an answer.
pub(super) struct Step {
    /// The width of the short ids in which the host now has all that the peer had.
    pub(super) settled: u64,
    pub(super) gap: u64,
    pub(super) next: Option<Lane>,
}

impl Lane {
    /// A lane through all shared keys.
    pub(super) const fn new(gap: u64) -> Self {
        Lane { rest: Slice::WIDEST, gap, idle_answers: 0 }
    }

    /// Returns the next slice, and the cells of its sketch. With 0 cells, a digest is better.
    pub(super) fn next_slice(&self, view: &View, budget: usize) -> (Slice, usize) {
        let most = largest_sketch(view, budget);
        let sizes = [SLICE_CELLS, SLICE_CELLS / 2, SLICE_CELLS / 3, SLICE_CELLS / 4];
        let Some(cells) = sizes.into_iter().find(|cells| *cells <= most) else {
            return (self.rest, 0);
        };
        let slice = self.rest.cut(self.rest.width() / self.slices(cells));
        // A line of a digest is about as long as a cell.
        if view.in_range(slice.range()).nth(cells).is_none() {
            return (self.rest, 0);
        }
        let is_sparse = slice.width() / self.gap <= (SLICE_CELLS / 6) as u64;
        (slice, if is_sparse { cells.min(SLICE_CELLS / 2) } else { cells })
    }

    /// The number of sketches with so many cells that the rest needs.
    fn slices(&self, cells: usize) -> u64 {
        let width = self.gap.saturating_mul((cells / CELLS_PER_DIFFERENCE) as u64);
        // A sketch that is a little too full costs less than two that are half empty.
        self.rest.width().saturating_sub(width / 3).div_ceil(width).max(1)
    }

    /// Reads the answer to the last slice, after the host has applied it.
    pub(super) fn follow(self, view: &View, answer: &Message<'_>, cx: &Context) -> Option<Step> {
        let (Part::Keys(asked), swept) = (Extensions::part(answer)?, Extensions::swept(answer)?)
        else {
            return None;
        };
        let Slice { first, end } = self.rest;
        let mut next = swept.next.clamp(first, end);
        let gap = if next == first {
            // The sketch was too full. If it has shown nothing at all, it was far too full.
            let fitting = asked.width() / (SLICE_CELLS / CELLS_PER_DIFFERENCE) as u64;
            let is_close = answer.delta.is_some() || answer.want.is_some();
            self.gap.min(fitting) / if is_close { 2 } else { 4 }
        } else {
            let wanted = answer.want.iter().flat_map(|want| want.lines());
            let found = answer.updates().count() + wanted.filter(|it| it.short < next).count();
            self.gap.midpoint((next - first) / (found as u64 + 1))
        };
        // Stay at a large value until all its fragments have come.
        let mut unfinished = view.summary.unfinished.range(first..next);
        let has_fragment = answer.updates().any(|updates| updates.fragment.is_some());
        if has_fragment
            && !cx.has_skipped
            && let Some(key) = unfinished.find(|it| view.copies.at(**it).is_none())
        {
            next = *key;
        }
        let idle_answers = if cx.is_news { 0 } else { self.idle_answers + 1 };
        let lane = Lane { rest: Slice { first: next, end }, gap: gap.max(1), idle_answers };
        let goes_on = next < end && idle_answers < MAX_IDLE_ANSWERS;
        let settled = if cx.has_skipped { 0 } else { next - first };
        Some(Step { settled, gap: lane.gap, next: goes_on.then_some(lane) })
    }

    /// Divides the lane into up to `count` lanes, if it has just found news.
    pub(super) fn split(self, count: usize) -> Vec<Lane> {
        let slices = self.slices(SLICE_CELLS);
        let count = if self.idle_answers > 0 { 1 } else { slices.min(count.max(1) as u64) };
        let (mut lanes, mut rest) = (Vec::new(), self.rest);
        for _ in 1..count {
            let head = rest.cut(self.rest.width() / slices * (slices / count));
            rest.first = head.end;
            lanes.push(Lane { rest: head, ..self });
        }
        lanes.push(Lane { rest, ..self });
        lanes.retain(|lane| lane.rest.width() > 0);
        lanes
    }
}

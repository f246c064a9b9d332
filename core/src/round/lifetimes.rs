//! Tells a peer how long the values that it gets from one map have left to live.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::RefCell;

use crate::maps::catch_up::Sendable;
use crate::maps::copy::Replica;
use crate::maps::expiry::Expiry;
use crate::maps::log::scan::Quota;
use crate::state::view::View;
use crate::wire::deadlines::{self, Deadline};
use crate::wire::entry::Entry;
use crate::wire::short::ShortId;

/// The deadlines of one map, and those of them that belong into the message.
#[derive(Clone, Debug)]
pub(crate) struct Lifetimes {
    short: ShortId,
    expiry: Arc<Expiry>,
    now_ms: u64,
    sent: RefCell<Vec<Deadline>>,
}

impl Lifetimes {
    /// Returns `None` unless a value of `copy` above the version `from` has a TTL.
    #[inline]
    pub(super) fn new(view: &View, short: ShortId, copy: &Replica, from: u64) -> Option<Box<Self>> {
        let expiry = match &copy.extras.expiry {
            Some(expiry) => &expiry.deadlines,
            None if short == view.own_short() => &view.copies.expiry,
            None => return None,
        };
        if !expiry.has_any_above(from) {
            return None;
        }
        let now_ms = view.env.running_ms()?;
        let expiry = Arc::clone(expiry);
        Some(Box::new(Lifetimes { short, expiry, now_ms, sent: RefCell::default() }))
    }

    fn line(&self, entry: &Entry<'_>) -> Option<Deadline> {
        let left_ms = self.expiry.get(entry.version)?.saturating_sub(self.now_ms);
        Some(Deadline { short: self.short, version: entry.version, left_ms })
    }

    /// The size of the line for `entry`, or 0 if it has no TTL.
    pub(super) fn line_len(&self, entry: &Entry<'_>) -> usize {
        self.line(entry).map_or(0, |line| line.len())
    }

    /// An upper bound on the size of the lines for `updates`.
    pub(super) fn max_len(&self, updates: &Sendable<'_>) -> usize {
        self.expiry.len().min(updates.max_remaining()) * Deadline::MAX_LEN
    }

    /// The number of `updates` that fit into `quota` together with their lines.
    pub(super) fn count_fitting(&self, updates: &Sendable<'_>, quota: Quota) -> usize {
        let mut used = 0;
        let fits = |entry: &Entry<'_>| {
            used += entry.bytes.len() + self.line_len(entry);
            used <= quota.bytes
        };
        updates.clone().take(quota.entries).take_while(fits).count()
    }

    /// Notes that the message has the first `count` of `updates`.
    pub(super) fn note_sent(&self, updates: &Sendable<'_>, count: usize) {
        let lines = updates.clone().take(count).filter_map(|entry| self.line(&entry));
        self.sent.borrow_mut().extend(lines);
    }

    /// The space that the lines for the sent updates need.
    pub(super) fn sent_len(&self) -> usize {
        deadlines::len(&self.sent.borrow())
    }

    pub(super) fn add_sent_to(&self, lines: &mut Vec<Deadline>) {
        lines.extend_from_slice(&self.sent.borrow());
    }
}

//! The change feed. It reports each key that changed since a cursor once, with its newest value.
//!
//! The host queues nothing for readers. A reader holds a cursor, and the host finds the changes in
//! its copies. If they no longer contain what the reader has missed, the reader gets all keys of
//! that participant again.

pub(crate) mod change;
pub(crate) mod cursor;
mod page;
mod read_ahead;

use alloc::vec::Vec;

use crate::feed::change::{Change, Filter};
use crate::feed::cursor::{FeedCursor, PassStart};
use crate::feed::page::PageBuilder;
use crate::feed::read_ahead::ReadAhead;
use crate::state::State;
use crate::state::view::View;
use crate::wire::short::short_id;

/// A page of changes.
#[derive(Clone, Debug)]
pub struct Changes<'a> {
    /// The changes, grouped by participant, and in version order within each group.
    pub list: Vec<Change<'a>>,
    /// The opaque cursor to pass to the next [`Host::changes`](crate::Host::changes) call. The
    /// reader can store these bytes anywhere.
    pub cursor: Vec<u8>,
    /// Whether more changes are available right now.
    pub more: bool,
}

#[derive(Debug)]
pub(crate) struct Feed {
    /// Identifies this feed in cursors, so that the cursors of other hosts are detected.
    instance_id: u64,
    read_ahead: ReadAhead,
}

impl Feed {
    /// Starts a feed that accepts no cursor of another process, or of another generation.
    pub(crate) fn new(view: &View) -> Self {
        let instance_id = short_id(view.env.nonce, &view.generation().to_be_bytes());
        Feed { instance_id, read_ahead: ReadAhead::default() }
    }

    /// Returns the cursor after all changes so far.
    pub(crate) fn end(&self, state: &mut State) -> Vec<u8> {
        let end = state.journal.issue();
        FeedCursor::new(self.instance_id, PassStart::Position(end), end).encode()
    }

    /// Returns the page after `cursor`. The expiries of shared keys are compared with `shared_ms`.
    pub(crate) fn read<'a>(
        &'a mut self,
        state: &'a mut State,
        shared_ms: u64,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Changes<'a> {
        let instance_id = self.instance_id;
        let journal = &state.journal;
        let end = journal.end();
        let is_valid = |cursor: &FeedCursor| match cursor.from {
            _ if cursor.instance_id != instance_id || cursor.to > end => false,
            PassStart::Position(from) | PassStart::Stale(from) => {
                from <= end && journal.forgotten_since(from).is_some()
            }
            PassStart::Nothing => true,
        };
        let known = cursor.and_then(FeedCursor::decode).filter(is_valid);
        let mut list = Vec::new();
        if cursor.is_some() && known.is_none() {
            list.push(Change::Reset);
        }
        let pass = match known {
            None => FeedCursor::new(instance_id, PassStart::Nothing, end),
            Some(FeedCursor { from: PassStart::Position(position), .. })
                if !journal.reaches(position) =>
            {
                FeedCursor::new(instance_id, PassStart::Stale(position), end)
            }
            // Start a new series of pages, which covers all changes that are recorded so far.
            Some(cursor) if cursor.progress.is_none() => FeedCursor { to: end, ..cursor },
            Some(cursor) => cursor,
        };
        // The journal merges successive changes of a map into one record. Make it start new records
        // now, because the reader would miss a change in a record that its cursor has passed.
        state.journal.issue();
        let lists = &mut self.read_ahead;
        let limit = limit.max(1);
        let read = lists.positions(pass.ahead[0]);
        let mut page = PageBuilder { state, shared_ms, lists, read, pass, filter, limit, list };
        let progress = page.fill();
        let PageBuilder { list, pass, .. } = page;
        let cursor = match progress {
            Some(progress) => FeedCursor { progress: Some(progress), ..pass },
            None => FeedCursor {
                ahead: [pass.ahead[1], 0],
                ..FeedCursor::new(instance_id, PassStart::Position(pass.to), pass.to)
            },
        };
        let more = progress.is_some() || pass.to < end;
        Changes { list, cursor: cursor.encode(), more }
    }
}

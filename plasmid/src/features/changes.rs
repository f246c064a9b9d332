//! The change feed of a host, as pages that own their data.

use std::fmt;
use std::ops::Range;

use plasmid_core::{Change, Filter, Origin};

use crate::error::Error;
use crate::host::Host;
use crate::wake::interests::Number;

impl Host {
    /// Returns a page of up to about `limit` changes since `cursor`.
    ///
    /// Pass `None` to start with the host's whole state, and then the cursor of the previous page.
    /// If the host cannot continue from a cursor, the page starts with [`Change::Reset`]. Use
    /// [`news`](Host::news) to wait for more changes, or [`watch`](Host::watch) for the whole loop.
    ///
    /// ```
    /// # use plasmid::{Change, Config, Filter, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.set("color", "red")?;
    /// let changes = host.changes(None, 100, Filter::default())?;
    /// for change in &changes {
    ///     if let Change::Set { key, value, .. } = change {
    ///         assert_eq!((key, value), (&b"color"[..], &b"red"[..]));
    ///     }
    /// }
    /// assert!(host.changes(Some(&changes.cursor), 100, Filter::default())?.is_empty());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn changes(
        &self,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Result<Changes, Error> {
        self.changes_for(None, cursor, limit, filter)
    }

    /// Like [`changes`](Host::changes). A selective `reader` skips what it has slept through, and
    /// falls asleep again at the end of the feed.
    pub(crate) fn changes_for(
        &self,
        reader: Option<Number>,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Result<Changes, Error> {
        if self.check_process().is_err() {
            self.check_readable()?;
            // A forked child must not block: a lock that was held during the fork is never
            // released.
            let page =
                |host: &mut plasmid_core::Host| Changes::new(host.changes(cursor, limit, filter));
            return self.lock().try_write(|_| true, page)?.map_err(|_| Error::Forked);
        }
        let lock = self.lock();
        let mut writing = lock.begin_fresh_write()?;
        let skip_to = reader.and_then(|reader| lock.with_interests(|all| all.rise(reader)));
        let page = Changes::new(writing.host.changes(skip_to.as_deref().or(cursor), limit, filter));
        if !page.more {
            lock.wakeups.arm_readers();
            if let Some(reader) = reader {
                lock.with_interests(|all| all.await_keys(reader, filter.prefix, &page.cursor));
            }
        }
        lock.end_write(writing);
        lock.wakeups.delegate(lock);
        Ok(page)
    }

    /// Like [`changes`](Host::changes), but skips the pages in which `filter` selects nothing. So
    /// an empty page is the end of the feed.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get).
    pub fn next_changes(
        &self,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Result<Changes, Error> {
        self.next_changes_for(None, cursor, limit, filter)
    }

    pub(crate) fn next_changes_for(
        &self,
        reader: Option<Number>,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Result<Changes, Error> {
        let mut page = self.changes_for(reader, cursor, limit, filter)?;
        while page.is_empty() && page.more {
            page = self.changes_for(reader, Some(&page.cursor), limit, filter)?;
        }
        Ok(page)
    }

    /// Returns the cursor at the end of the feed, as if all changes had been read.
    ///
    /// # Errors
    ///
    /// Same as [`get`](Host::get), and [`Error::Forked`].
    #[doc(hidden)]
    pub fn skip_changes(&self) -> Result<Vec<u8>, Error> {
        self.check_process()?;
        let lock = self.lock();
        let mut writing = lock.begin_fresh_write()?;
        let cursor = writing.host.skip_changes();
        lock.wakeups.arm_readers();
        lock.end_write(writing);
        lock.wakeups.delegate(lock);
        Ok(cursor)
    }
}

/// A page of changes, returned by [`Host::changes`](crate::Host::changes).
#[derive(Clone)]
pub struct Changes {
    changes: Vec<OwnedChange>,
    /// The ids, keys and values of all changes.
    bytes: Vec<u8>,
    /// The cursor to pass to [`Host::changes`] for the next page. It is valid only in this process.
    pub cursor: Vec<u8>,
    /// Whether more changes are available after this page.
    pub more: bool,
}

/// A [`Change`] that refers to the bytes of its page by their positions.
#[derive(Clone)]
struct OwnedChange {
    participant: Range<usize>,
    generation: u64,
    version: u64,
    is_shared: bool,
    kind: ChangeKind,
}

#[derive(Clone)]
enum ChangeKind {
    Set {
        key: Range<usize>,
        value: Range<usize>,
    },
    Delete {
        key: Range<usize>,
    },
    /// A change without a key, stored as the constructor of its [`Change`] variant.
    Participant(for<'a> fn(Origin<'a>) -> Change<'a>),
}

impl Changes {
    pub(crate) fn new(page: plasmid_core::Changes<'_>) -> Self {
        let len = |change: &Change<'_>| match change {
            Change::Set { origin, key, value } => {
                origin.participant.len() + key.len() + value.len()
            }
            _ => change.origin().participant.len() + change.key().map_or(0, <[u8]>::len),
        };
        let mut bytes = Vec::with_capacity(page.list.iter().map(len).sum());
        let changes = page.list.iter().map(|change| OwnedChange::new(change, &mut bytes)).collect();
        Changes { changes, bytes, cursor: page.cursor, more: page.more }
    }

    /// Returns an iterator over the changes, sorted by participant and then by version.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Change<'_>> {
        self.changes.iter().map(|change| change.in_page(&self.bytes))
    }

    /// Returns the change at the zero-based `position`, or `None` if it is out of bounds.
    pub fn get(&self, position: usize) -> Option<Change<'_>> {
        self.changes.get(position).map(|change| change.in_page(&self.bytes))
    }

    /// The number of changes.
    pub fn len(&self) -> usize {
        self.changes.len()
    }

    /// Whether the page contains no changes.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }
}

impl OwnedChange {
    #[expect(clippy::redundant_closure, reason = "a variant alone has only one lifetime")]
    fn new(change: &Change<'_>, page: &mut Vec<u8>) -> Self {
        let mut add = |bytes: &[u8]| {
            page.extend_from_slice(bytes);
            page.len() - bytes.len()..page.len()
        };
        let Origin { participant, generation, version, is_shared } = change.origin();
        let kind = match *change {
            Change::Set { key, value, .. } => ChangeKind::Set { key: add(key), value: add(value) },
            Change::Delete { key, .. } => ChangeKind::Delete { key: add(key) },
            Change::Join(_) => ChangeKind::Participant(|origin| Change::Join(origin)),
            Change::Leave(_) => ChangeKind::Participant(|origin| Change::Leave(origin)),
            Change::Evict(_) => ChangeKind::Participant(|origin| Change::Evict(origin)),
            Change::Replace(_) => ChangeKind::Participant(|origin| Change::Replace(origin)),
            Change::Suspect(_) => ChangeKind::Participant(|origin| Change::Suspect(origin)),
            Change::Fail(_) => ChangeKind::Participant(|origin| Change::Fail(origin)),
            Change::Stop(_) => ChangeKind::Participant(|origin| Change::Stop(origin)),
            Change::Recover(_) => ChangeKind::Participant(|origin| Change::Recover(origin)),
            Change::Conflict(_) => ChangeKind::Participant(|origin| Change::Conflict(origin)),
            Change::Reset => ChangeKind::Participant(|_| Change::Reset),
        };
        OwnedChange { participant: add(participant), generation, version, is_shared, kind }
    }

    fn in_page<'a>(&self, page: &'a [u8]) -> Change<'a> {
        let bytes = |range: &Range<usize>| &page[range.clone()];
        let OwnedChange { ref participant, generation, version, is_shared, ref kind } = *self;
        let origin = Origin { participant: bytes(participant), generation, version, is_shared };
        match kind {
            ChangeKind::Set { key, value } => {
                Change::Set { origin, key: bytes(key), value: bytes(value) }
            }
            ChangeKind::Delete { key } => Change::Delete { origin, key: bytes(key) },
            ChangeKind::Participant(change) => change(origin),
        }
    }
}

impl<'a> IntoIterator for &'a Changes {
    type Item = Change<'a>;
    type IntoIter = std::vec::IntoIter<Change<'a>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter().collect::<Vec<_>>().into_iter()
    }
}

impl fmt::Debug for Changes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

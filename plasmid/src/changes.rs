//! The changes that a reader has not seen yet, as pages that a program can keep.

use std::fmt;

use plasmid_core::{Change, Filter, Origin};

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// The changes since `cursor`, about `limit` at most. `None` begins with everything that the
    /// host holds. Continue with the cursor of the returned page. If the host cannot continue from
    /// a cursor, the page begins with [`Change::Reset`]. [`news`](Host::news) tells when to call
    /// this again.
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
    /// As [`get`](Host::get).
    pub fn changes(
        &self,
        cursor: Option<&[u8]>,
        limit: usize,
        filter: Filter<'_>,
    ) -> Result<Changes, Error> {
        let page = |host: &mut plasmid_core::Host| {
            let page = Changes::new(&host.changes(cursor, limit, filter));
            if !page.more {
                self.lock().changes.arm();
            }
            page
        };
        if self.check_process().is_err() {
            // If another thread of the parent process was using the host, nobody will unlock it
            // here.
            return self.lock().try_write(|_| true, page)?.map_err(|_| Error::Forked);
        }
        self.lock().write(page)
    }
}

/// A page of changes, returned by [`Host::changes`](crate::Host::changes).
#[derive(Clone)]
pub struct Changes {
    changes: Vec<OwnedChange>,
    /// The place where the next call continues. A program can keep these bytes, but only for as
    /// long as the process runs.
    pub cursor: Vec<u8>,
    /// There are more changes already.
    pub more: bool,
}

/// One change that owns its bytes.
#[derive(Clone)]
struct OwnedChange {
    participant: Vec<u8>,
    generation: u64,
    version: u64,
    is_shared: bool,
    kind: Kind,
}

#[derive(Clone)]
enum Kind {
    Set {
        key: Vec<u8>,
        value: Vec<u8>,
    },
    Delete {
        key: Vec<u8>,
    },
    /// A change of the participant itself.
    Participant(for<'a> fn(Origin<'a>) -> Change<'a>),
}

impl Changes {
    pub(crate) fn new(page: &plasmid_core::Changes<'_>) -> Self {
        let changes = page.list.iter().map(OwnedChange::new).collect();
        Changes { changes, cursor: page.cursor.clone(), more: page.more }
    }

    /// The changes, sorted by participant and then by version.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Change<'_>> {
        self.changes.iter().map(OwnedChange::change)
    }

    /// The change at the given position. The first one is at position 0.
    pub fn get(&self, position: usize) -> Option<Change<'_>> {
        self.changes.get(position).map(OwnedChange::change)
    }

    /// The number of changes.
    pub fn len(&self) -> usize {
        self.changes.len()
    }

    /// Whether nothing has changed.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }
}

impl OwnedChange {
    #[expect(clippy::redundant_closure, reason = "a variant alone has only one lifetime")]
    fn new(change: &Change<'_>) -> Self {
        let Origin { participant, generation, version, is_shared } = change.origin();
        let kind = match *change {
            Change::Set { key, value, .. } => Kind::Set { key: key.into(), value: value.into() },
            Change::Delete { key, .. } => Kind::Delete { key: key.into() },
            Change::Join(_) => Kind::Participant(|origin| Change::Join(origin)),
            Change::Leave(_) => Kind::Participant(|origin| Change::Leave(origin)),
            Change::Evict(_) => Kind::Participant(|origin| Change::Evict(origin)),
            Change::Replace(_) => Kind::Participant(|origin| Change::Replace(origin)),
            Change::Suspect(_) => Kind::Participant(|origin| Change::Suspect(origin)),
            Change::Fail(_) => Kind::Participant(|origin| Change::Fail(origin)),
            Change::Stop(_) => Kind::Participant(|origin| Change::Stop(origin)),
            Change::Recover(_) => Kind::Participant(|origin| Change::Recover(origin)),
            Change::Conflict(_) => Kind::Participant(|origin| Change::Conflict(origin)),
            Change::Reset => Kind::Participant(|_| Change::Reset),
        };
        OwnedChange { participant: participant.into(), generation, version, is_shared, kind }
    }

    fn change(&self) -> Change<'_> {
        let OwnedChange { ref participant, generation, version, is_shared, ref kind } = *self;
        let origin = Origin { participant, generation, version, is_shared };
        match kind {
            Kind::Set { key, value } => Change::Set { origin, key, value },
            Kind::Delete { key } => Change::Delete { origin, key },
            Kind::Participant(change) => change(origin),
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

//! `plasmid_changes`: a reader of a host's change feed.

use std::ffi::c_void;
use std::sync::Mutex;

use plasmid::{Change, Changes, Error, Watch};

use crate::boundary::{Buffer, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::iterate::exhausted;
use crate::news::plasmid_news;
use crate::slice::plasmid_slice;
use crate::status::{Outcome, plasmid_status};
use crate::tickets::OwnNews;

/// A key has a new value.
pub const PLASMID_CHANGE_SET: u32 = 1;

/// A key was deleted.
pub const PLASMID_CHANGE_DELETE: u32 = 2;

/// The host has discovered a participant, or a departed participant has returned. The participant's
/// keys follow as `PLASMID_CHANGE_SET` changes.
pub const PLASMID_CHANGE_JOIN: u32 = 3;

/// A participant has left, and its keys are gone.
pub const PLASMID_CHANGE_LEAVE: u32 = 4;

/// A participant was evicted, and its keys are gone.
pub const PLASMID_CHANGE_EVICT: u32 = 5;

/// Discard all keys that you have read for this participant. Its current keys follow as
/// `PLASMID_CHANGE_SET` changes. This happens when the participant restarts without its earlier
/// state, or when the reader or its host is too far behind for incremental changes.
pub const PLASMID_CHANGE_REPLACE: u32 = 6;

/// Another process is writing, or has written, under this host's id. See `plasmid_host_conflicts`.
pub const PLASMID_CHANGE_CONFLICT: u32 = 7;

/// Discard everything that you have read: all participants, their keys and the shared keys. The
/// host's entire state follows. This happens when the reader is so far behind that the host cannot
/// determine which changes it missed, or when the reader was given a cursor from another host.
pub const PLASMID_CHANGE_RESET: u32 = 8;

/// The participant may not be running. See `PLASMID_MEMBER_SUSPECT`.
///
/// A reader reports only the current liveness of a participant, not every transition. After
/// `PLASMID_CHANGE_JOIN` or `PLASMID_CHANGE_REPLACE`, assume that the participant is alive unless
/// the next change reports otherwise.
pub const PLASMID_CHANGE_SUSPECT: u32 = 9;

/// The participant does not answer. Its process has probably ended.
pub const PLASMID_CHANGE_FAIL: u32 = 10;

/// The participant was shut down deliberately, and may restart later.
pub const PLASMID_CHANGE_STOP: u32 = 11;

/// A participant that was reported as suspect, failed or stopped is alive.
pub const PLASMID_CHANGE_RECOVER: u32 = 12;

/// The maximum length of a cursor, in bytes.
pub const PLASMID_MAX_CURSOR_BYTES: usize = 128;

const _: () = assert!(PLASMID_MAX_CURSOR_BYTES == plasmid::MAX_CURSOR_BYTES);

/// The default of `page_size`.
const DEFAULT_PAGE_SIZE: usize = 1024;

/// A reader of a host's change feed. It tracks its own position in the feed.
///
/// The host queues nothing for a reader, so there can be any number of readers. A reader keeps its
/// host's file open after `plasmid_host_free`, until the reader is freed too.
pub struct plasmid_changes {
    inner: Inner<Mutex<ChangeReader>>,
}
impl_handle!(plasmid_changes, Mutex<ChangeReader>);

/// One change, as returned by `plasmid_changes_next`.
#[repr(C)]
pub struct plasmid_change {
    /// One of the `PLASMID_CHANGE_*` constants. Ignore changes of an unknown kind.
    pub kind: u32,
    /// 1 if a key of the shared map was set or deleted. Otherwise 0.
    pub is_shared: u32,
    /// The id of the participant that changed or, for a shared key, of the writer. Empty for
    /// `PLASMID_CHANGE_RESET`.
    pub participant: plasmid_slice,
    /// The key. `key.data` is NULL unless a key was set or deleted.
    pub key: plasmid_slice,
    /// The value. `value.data` is NULL unless a key was set.
    pub value: plasmid_slice,
    /// The version of the set or delete. For other kinds, the version of the host's copy of the
    /// participant, or 0 if unknown.
    pub version: u64,
    /// The generation of the participant, or 0 for a shared key.
    pub generation: u64,
}

/// Options for `plasmid_host_changes`. A zeroed field selects its default, so start with
/// `plasmid_changes_options options = {0};`.
#[repr(C)]
pub struct plasmid_changes_options {
    /// Return only keys with this prefix. Changes without a key, such as joins, are not filtered.
    /// Default: all keys.
    pub prefix: plasmid_slice,
    /// Return only changes of the participant with this id, and the shared keys that it wrote.
    /// Default: all participants.
    pub participant: plasmid_slice,
    /// Resume from this position, obtained with `plasmid_changes_cursor` from another reader of the
    /// same host. Default: start with the host's entire state.
    pub cursor: plasmid_slice,
    /// The approximate number of changes that the reader copies from the host at a time. The host
    /// is locked during each copy. Default: 1,024.
    pub page_size: usize,
}

pub(crate) struct ChangeReader {
    watch: Watch,
    own_news: OwnNews,
    /// The position at which `page` starts. `None` at the start of the feed.
    page_start: Option<Vec<u8>>,
    /// The changes last copied from the host. `None` before the first read, and after the reader
    /// has reported the end of the feed.
    page: Option<Changes>,
    /// The position of the next change in `page`.
    next: usize,
}

impl ChangeReader {
    /// Returns the next change, whose slices point into `page`. Fails with `PLASMID_NOT_FOUND` at
    /// the end of the feed.
    fn next(&mut self) -> Outcome<plasmid_change> {
        self.advance()?;
        self.own_news.is_at_end = self.page.is_none();
        let page = self.page.as_ref().ok_or_else(exhausted)?;
        let change = page.get(self.next).ok_or_else(exhausted)?;
        self.next += 1;
        let origin = change.origin();
        Ok(plasmid_change {
            kind: kind_of(&change),
            is_shared: origin.is_shared.into(),
            participant: plasmid_slice::lend(Some(origin.participant)),
            key: plasmid_slice::lend(change.key()),
            value: plasmid_slice::lend(change.value()),
            version: origin.version,
            generation: origin.generation,
        })
    }

    /// Makes `page` a page with an unread change, or `None` at the end of the feed.
    fn advance(&mut self) -> Result<(), Error> {
        let mut more = self.page.is_none();
        if let Some(page) = self.page.take_if(|page| self.next == page.len()) {
            more = page.more;
            self.next = 0;
        }
        if more {
            self.own_news.reset();
            self.page_start = self.watch.latest_cursor();
            let page = self.watch.next_page()?;
            if !page.is_empty() {
                self.page = Some(page);
            }
        }
        Ok(())
    }

    /// The position from which another reader can resume. Cursors exist only between pages, so a
    /// partly read page is repeated from its start.
    fn cursor(&self) -> Option<Vec<u8>> {
        match &self.page {
            Some(page) if self.next < page.len() => self.page_start.clone(),
            _ => self.watch.latest_cursor(),
        }
    }
}

/// Create a reader of all changes to a host, both local and received from peers.
///
/// A new reader first returns the host's entire state, and then later changes. Call
/// `plasmid_changes_next` until it returns `PLASMID_NOT_FOUND`. Keep the reader, and read again
/// whenever the host may have changed: after a wait for news, or after receiving a message.
///
/// `options` may be NULL, which selects all changes. Free `*changes` with `plasmid_changes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_changes(
    host: *const plasmid_host,
    options: *const plasmid_changes_options,
    changes: *mut *mut plasmid_changes,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires. Some languages pass
    // pointers that are not aligned.
    let (host, options, changes) = unsafe {
        let options = (!options.is_null()).then(|| options.read_unaligned());
        (Ref::new(host), options, Out::new("changes", changes))
    };
    host.create(changes, |host| {
        // If a panic has poisoned the host, fail now instead of at the first read.
        host.read(|_| ())?;
        let mut reader = ChangeReader {
            watch: host.watch().page_size(DEFAULT_PAGE_SIZE),
            own_news: OwnNews::default(),
            page_start: None,
            page: None,
            next: 0,
        };
        if let Some(plasmid_changes_options { prefix, participant, cursor, page_size }) = options {
            // SAFETY: the C program passes valid slices, as the header requires.
            let [prefix, participant, cursor] = unsafe {
                [prefix.input("prefix"), participant.input("participant"), cursor.input("cursor")]
            };
            reader.watch = reader.watch.prefix(prefix.bytes()?);
            let participant = participant.bytes()?;
            if !participant.is_empty() {
                reader.watch = reader.watch.participant(participant);
            }
            let cursor = cursor.bytes()?;
            if !cursor.is_empty() {
                reader.watch = reader.watch.resume(cursor);
            }
            if page_size > 0 {
                reader.watch = reader.watch.page_size(page_size);
            }
        }
        Ok(Mutex::new(reader))
    })
}

/// Like `plasmid_host_changes`, but take the fields of `plasmid_changes_options` as arguments.
/// (NULL, 0) or 0 selects the default.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_changes_with(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    participant: *const c_void,
    participant_len: usize,
    cursor: *const c_void,
    cursor_len: usize,
    page_size: usize,
    changes: *mut *mut plasmid_changes,
) -> plasmid_status {
    let slice = |data: *const c_void, len| plasmid_slice { data: data.cast(), len };
    let options = plasmid_changes_options {
        prefix: slice(prefix, prefix_len),
        participant: slice(participant, participant_len),
        cursor: slice(cursor, cursor_len),
        page_size,
    };
    // SAFETY: the C program passes valid pointers, as the header requires.
    unsafe { plasmid_host_changes(host, &raw const options, changes) }
}

/// Get the next change. Its slices stay valid until the next call on this reader.
///
/// Unread changes to the same key are merged: the reader returns only the newest value or the
/// deletion. A change that happens while the program is reading may be returned twice.
///
/// Returns `PLASMID_NOT_FOUND` if the reader has caught up. Later calls return new changes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_changes_next(
    changes: *mut plasmid_changes,
    change: *mut plasmid_change,
) -> plasmid_status {
    from_c!(Ref(changes), Out(change));
    changes.get(change, |mut reader| reader.next())
}

const fn kind_of(change: &Change<'_>) -> u32 {
    match change {
        Change::Set { .. } => PLASMID_CHANGE_SET,
        Change::Delete { .. } => PLASMID_CHANGE_DELETE,
        Change::Join(_) => PLASMID_CHANGE_JOIN,
        Change::Leave(_) => PLASMID_CHANGE_LEAVE,
        Change::Evict(_) => PLASMID_CHANGE_EVICT,
        Change::Replace(_) => PLASMID_CHANGE_REPLACE,
        Change::Suspect(_) => PLASMID_CHANGE_SUSPECT,
        Change::Fail(_) => PLASMID_CHANGE_FAIL,
        Change::Stop(_) => PLASMID_CHANGE_STOP,
        Change::Recover(_) => PLASMID_CHANGE_RECOVER,
        Change::Conflict(_) => PLASMID_CHANGE_CONFLICT,
        Change::Reset => PLASMID_CHANGE_RESET,
    }
}

/// Copy the reader's position to `out`, as an opaque cursor of at most `PLASMID_MAX_CURSOR_BYTES`.
/// The cursor is empty at the start of the feed.
///
/// To resume from this position, pass the cursor in `plasmid_changes_options` to a new reader of
/// the same host. The new reader may repeat some of the latest changes. A cursor does not survive a
/// restart of the process. Most programs keep their reader instead, and need no cursor.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_changes_cursor(
    changes: *const plasmid_changes,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(changes), Buffer(out, out_cap, out_len));
    changes.call(|reader| out.check()?.put(&reader.cursor().unwrap_or_default()))
}

/// Post `ticket` to `news` once, as soon as this reader may have a change. See
/// `plasmid_news_take_ticket`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_changes_post(
    changes: *mut plasmid_changes,
    news: *const plasmid_news,
    ticket: u64,
) -> plasmid_status {
    from_c!(Ref(changes), Ref(news));
    changes.call(|mut reader| {
        let ChangeReader { watch, own_news, .. } = &mut *reader;
        own_news.post(|| watch.news(), news, ticket)
    })
}

/// Free a reader of changes. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_changes_free(changes: *mut plasmid_changes) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(changes) };
}

#[cfg(test)]
mod tests {
    use plasmid::Origin;

    use super::*;

    /// These numbers are part of the ABI. The C tests cannot trigger all four kinds of change.
    #[test]
    fn liveness_changes_have_stable_numbers() {
        let origin = Origin { participant: b"a", generation: 1, version: 1, is_shared: false };
        let changes = [
            Change::Suspect(origin),
            Change::Fail(origin),
            Change::Stop(origin),
            Change::Recover(origin),
        ];
        assert_eq!(changes.map(|change| kind_of(&change)), [9, 10, 11, 12]);
    }
}

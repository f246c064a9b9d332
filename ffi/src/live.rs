//! `plasmid_live`: a live view of the keys with a prefix, and its differences.

use std::ffi::c_void;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use plasmid::{Diff, Diffs, Live, LiveEntry};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Concurrent, Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::news::{plasmid_news, timeout};
use crate::slice::plasmid_slice;
use crate::status::{Failure, PLASMID_TIMED_OUT, plasmid_status};
use crate::tickets::OwnNews;

/// A live view: the current keys with a prefix. Each call sees the host at one moment, so a batch
/// appears at once. A view is thread-safe, and can outlive its host.
pub struct plasmid_live {
    inner: Inner<Live>,
}
impl_handle!(plasmid_live, Live);

impl Concurrent for Live {}

/// A reader of the differences of a view, for one thread at a time. It can outlive the view.
pub struct plasmid_diffs {
    inner: Inner<Mutex<DiffReader>>,
}
impl_handle!(plasmid_diffs, Mutex<DiffReader>);

pub(crate) struct DiffReader {
    diffs: Diffs,
    own_news: OwnNews,
}

/// An iterator over the entries, the owners or one difference of a view, or over names of totals.
pub struct plasmid_items {
    inner: Inner<Mutex<Items>>,
}
impl_handle!(plasmid_items, Mutex<Items>);

/// One key of a view. The slices stay valid until their iterator is freed.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct plasmid_item {
    /// The id of the member. It is empty for a shared key.
    pub member: plasmid_slice,
    /// The key, with its prefix.
    pub key: plasmid_slice,
    /// The value. It is absent if a difference removes the key.
    pub value: plasmid_slice,
    /// The earlier value if a difference changes or removes the key. Otherwise it is absent.
    pub old_value: plasmid_slice,
}

/// The fields of a [`plasmid_item`], in their order.
type Row = [Option<Arc<[u8]>>; 4];

pub(crate) struct Items {
    rows: Vec<Row>,
    next: usize,
}

fn items_of(rows: impl Iterator<Item = Row>) -> Mutex<Items> {
    Mutex::new(Items { rows: rows.collect(), next: 0 })
}

/// Returns items that have only a key.
pub(crate) fn items_of_keys(keys: Vec<Vec<u8>>) -> Mutex<Items> {
    items_of(keys.into_iter().map(|key| [None, Some(key.into()), None, None]))
}

fn row(entry: LiveEntry) -> Row {
    [Some(entry.member), Some(entry.key), Some(entry.value), None]
}

fn rows(diff: Diff) -> impl Iterator<Item = Row> {
    let after = |old: LiveEntry, new| [Some(old.member), Some(old.key), new, Some(old.value)];
    let changed = diff.changed.into_iter().map(move |(old, new)| after(old, Some(new.value)));
    let removed = diff.removed.into_iter().map(move |old| after(old, None));
    removed.chain(changed).chain(diff.added.into_iter().map(row))
}

/// Create a view of the own keys with a prefix, of all members that are alive. Free `*live` with
/// `plasmid_live_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_live(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    live: *mut *mut plasmid_live,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Out(live));
    host.create(live, |host| Ok(host.live(prefix.bytes()?)?))
}

/// Create a view of the shared keys with a prefix. Free `*live` with `plasmid_live_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_live(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    live: *mut *mut plasmid_live,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Out(live));
    host.create(live, |host| Ok(host.shared().live(prefix.bytes()?)?))
}

/// List the view, sorted by member and then by key. Free `*items` with `plasmid_items_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_live_entries(
    live: *const plasmid_live,
    items: *mut *mut plasmid_items,
) -> plasmid_status {
    from_c!(Ref(live), Out(items));
    live.create(items, |live| Ok(items_of(live.entries()?.into_iter().map(row))))
}

/// Copy the id of the member that owns `key` to `out`. `key` is any name, such as that of a job.
/// Rendezvous hashing chooses among the members that have a key in the view. Hosts that see the
/// same members choose the same one. This is no lock: a partition has an owner on each side.
///
/// Returns `PLASMID_NOT_FOUND` if the view is empty, or is one of shared keys.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_live_owner(
    live: *const plasmid_live,
    key: *const c_void,
    key_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(live), Input(key, key_len), Buffer(out, out_cap, out_len));
    live.call(|live| {
        let out = out.check()?;
        let owner = live.owner(key.bytes()?)?;
        out.put(&owner.ok_or_else(|| Failure::not_found("the view has no member"))?)
    })
}

/// Like `plasmid_live_owner`, but list up to `count` members, with the owner first. The items have
/// only a `member`. Free `*items` with `plasmid_items_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_live_owners(
    live: *const plasmid_live,
    key: *const c_void,
    key_len: usize,
    count: usize,
    items: *mut *mut plasmid_items,
) -> plasmid_status {
    from_c!(Ref(live), Input(key, key_len), Out(items));
    live.create(items, |live| {
        let owners = live.owners(key.bytes()?, count)?.into_iter();
        Ok(items_of(owners.map(|id| [Some(id.into()), None, None, None])))
    })
}

/// Create a reader of the view's differences. Its first difference adds all keys. Free `*diffs`
/// with `plasmid_diffs_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_live_diffs(
    live: *const plasmid_live,
    diffs: *mut *mut plasmid_diffs,
) -> plasmid_status {
    from_c!(Ref(live), Out(diffs));
    live.create(diffs, |live| {
        Ok(Mutex::new(DiffReader { diffs: live.diffs()?, own_news: OwnNews::default() }))
    })
}

/// Wait for the next difference, for at most `timeout_ms`. `UINT64_MAX` means no timeout. Signals
/// do not end the wait. Free `*items` with `plasmid_items_free`, also after an error.
///
/// A difference is never empty, and covers everything since the last one. It has the removed keys
/// first. An event loop passes a timeout of 0 after each signal of a `plasmid_news`.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the view has not changed.
/// - `PLASMID_CLOSED`: the host is closed, and the reader has had its last difference.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_diffs_next(
    diffs: *mut plasmid_diffs,
    timeout_ms: u64,
    items: *mut *mut plasmid_items,
) -> plasmid_status {
    from_c!(Ref(diffs), Out(items));
    diffs.create(items, |mut reader| {
        reader.own_news.reset();
        let diff = reader.diffs.next_timeout(timeout(timeout_ms).unwrap_or(Duration::MAX));
        reader.own_news.is_at_end = !matches!(diff, Ok(Some(_)));
        let timed_out = || Failure::new(PLASMID_TIMED_OUT, "the view has not changed");
        Ok(items_of(rows(diff?.ok_or_else(timed_out)?)))
    })
}

/// Get the next item. Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_items_next(
    items: *mut plasmid_items,
    item: *mut plasmid_item,
) -> plasmid_status {
    from_c!(Ref(items), Out(item));
    items.call(|mut items| {
        let place = item.required()?;
        let row =
            items.rows.get(items.next).ok_or_else(|| Failure::not_found("no item is left"))?;
        let [member, key, value, old_value] =
            row.each_ref().map(|bytes| plasmid_slice::lend(bytes.as_deref()));
        place.put(plasmid_item { member, key, value, old_value });
        items.next += 1;
        Ok(())
    })
}

/// Free an iterator over items. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_items_free(items: *mut plasmid_items) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(items) };
}

/// Post `ticket` to `news` once, as soon as this reader may have a difference. See
/// `plasmid_news_take_ticket`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_diffs_post(
    diffs: *mut plasmid_diffs,
    news: *const plasmid_news,
    ticket: u64,
) -> plasmid_status {
    from_c!(Ref(diffs), Ref(news));
    diffs.call(|mut reader| {
        let DiffReader { diffs, own_news, .. } = &mut *reader;
        own_news.post(|| diffs.news(), news, ticket)
    })
}

/// Free a reader of differences. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_diffs_free(diffs: *mut plasmid_diffs) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(diffs) };
}

/// Free a view. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_live_free(live: *mut plasmid_live) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(live) };
}

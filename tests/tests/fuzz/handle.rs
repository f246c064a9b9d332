//! Safe wrappers around the C API, through which the fuzz test drives a host.

use std::ffi::c_void;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ptr::{null, null_mut};
use std::slice;

use plasmid_ffi::*;

/// An owned `plasmid_host`.
pub(crate) struct CHost(*mut plasmid_host);

/// An owned `plasmid_exchange`.
pub(crate) struct CExchange(*mut plasmid_exchange);

const EMPTY: plasmid_slice = plasmid_slice { data: null(), len: 0 };

/// Borrows the bytes of a `plasmid_slice`. Returns `None` for a null slice, which marks a
/// tombstone.
///
/// # Safety
///
/// `lent` must come from the library, and must not have been invalidated by a later call.
unsafe fn bytes<'a>(lent: plasmid_slice) -> Option<&'a [u8]> {
    // SAFETY: the caller guarantees that the slice is valid.
    (!lent.data.is_null()).then(|| unsafe { slice::from_raw_parts(lent.data.cast(), lent.len) })
}

impl CHost {
    pub(crate) fn new(id: &[u8], ordering: u32, history: u32, digests: u32) -> CHost {
        let mut config = null_mut();
        let mut host = null_mut();
        // SAFETY: every pointer is to a local that outlives its call, every handle is live.
        let statuses = unsafe {
            [
                plasmid_config_new(&mut config),
                plasmid_config_set_ordering(config, ordering),
                plasmid_config_set_history(config, history),
                plasmid_config_set_digests(config, digests),
                plasmid_config_set_seed(config, 1),
                plasmid_config_set_nonce(config, 1),
                plasmid_config_set_generation(config, 5),
                plasmid_config_set_max_message_bytes(config, 1 << 16),
                plasmid_config_set_max_departed(config, 8),
                plasmid_config_set_max_fragment_bytes(config, 4096),
                plasmid_config_set_max_change_records(config, 64),
                plasmid_host_new(id.as_ptr().cast(), id.len(), config, &mut host),
            ]
        };
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_config_free(config) };
        assert_eq!(statuses, [PLASMID_OK; 12]);
        CHost(host)
    }

    pub(crate) fn set(&self, key: &[u8], value: &[u8]) {
        let (data, len) = (value.as_ptr().cast::<c_void>(), value.len());
        // SAFETY: the handle is live, the slices outlive the call.
        let status = unsafe {
            plasmid_host_set(self.0, key.as_ptr().cast(), key.len(), data, len, null_mut())
        };
        assert_eq!(status, PLASMID_OK);
    }

    pub(crate) fn set_shared(&self, key: &[u8], value: &[u8]) {
        let (data, len) = (value.as_ptr().cast::<c_void>(), value.len());
        // SAFETY: the handle is live, the slices outlive the call.
        let status = unsafe {
            plasmid_shared_set(self.0, key.as_ptr().cast(), key.len(), data, len, null_mut())
        };
        assert_eq!(status, PLASMID_OK);
    }

    pub(crate) fn delete(&self, key: &[u8]) {
        // SAFETY: the handle is live, the slice outlives the call.
        let status =
            unsafe { plasmid_host_delete(self.0, key.as_ptr().cast(), key.len(), null_mut()) };
        assert_eq!(status, PLASMID_OK);
    }

    pub(crate) fn compact(&self) {
        // SAFETY: the handle is live.
        let status = unsafe { plasmid_host_compact(self.0, PLASMID_ALL, null_mut()) };
        assert_eq!(status, PLASMID_OK);
    }

    pub(crate) fn tick(&self, now_ms: u64) {
        // SAFETY: the handle is live.
        assert_eq!(unsafe { plasmid_host_tick(self.0, now_ms) }, PLASMID_OK);
    }

    /// Starts a round and returns its Syn.
    pub(crate) fn initiate(&self) -> Vec<u8> {
        let mut out = vec![0; 1 << 14];
        let mut len = 0;
        // SAFETY: the handle is live, the buffer has the given length.
        let status =
            unsafe { plasmid_host_initiate(self.0, out.as_mut_ptr().cast(), out.len(), &mut len) };
        assert_eq!(status, PLASMID_OK);
        out.truncate(len);
        out
    }

    /// Returns the status, and the length of the answer in `out`.
    pub(crate) fn receive(&self, data: &[u8], out: &mut [u8]) -> (plasmid_status, usize) {
        let mut len = 0;
        let (to, capacity) = (out.as_mut_ptr().cast(), out.len());
        // SAFETY: the handle is live, the slices outlive the call.
        let status = unsafe {
            plasmid_host_receive(
                self.0,
                data.as_ptr().cast(),
                data.len(),
                to,
                capacity,
                &mut len,
                null_mut(),
            )
        };
        (status, len)
    }

    pub(crate) fn exchange(&self) -> CExchange {
        let mut exchange = null_mut();
        // SAFETY: the handle is live, the local outlives the call.
        let status = unsafe { plasmid_exchange_new(self.0, 0, &mut exchange) };
        assert_eq!(status, PLASMID_OK);
        CExchange(exchange)
    }

    /// Returns a fingerprint of the host's visible state: a hash of its own map, a hash of all
    /// other state and counters, and the total number of participants and updates.
    pub(crate) fn dump(&self, own: &[u8]) -> (u64, u64, usize) {
        let mut own_hash = DefaultHasher::new();
        let mut others_hash = DefaultHasher::new();
        let mut count = 0;
        let mut participants = null_mut();
        // SAFETY: the handle is live, the local outlives the call.
        let status = unsafe {
            plasmid_host_participants(self.0, PLASMID_PARTICIPANT_ANY, &mut participants)
        };
        assert_eq!(status, PLASMID_OK);
        let mut next = plasmid_participant { id: EMPTY, presence: 0, last_heard_ms: 0 };
        // SAFETY: the handle is live, the local outlives the call.
        while unsafe { plasmid_participants_next(participants, &mut next) } == PLASMID_OK {
            // SAFETY: the id is valid until the next call on the iterator.
            let id = unsafe { bytes(next.id) }.expect("every participant has an id");
            let hasher = if id == own { &mut own_hash } else { &mut others_hash };
            id.hash(hasher);
            count += 1 + self.dump_updates(id, own, hasher);
        }
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_participants_free(participants) };
        let mut shared = null_mut();
        // SAFETY: the handle is live, the local outlives the call.
        let status = unsafe { plasmid_shared_entries(self.0, &mut shared) };
        assert_eq!(status, PLASMID_OK);
        // SAFETY: the iterator is live, and it is not used any more.
        count += unsafe { hash_entries(shared, &mut others_hash) };
        let (mut conflicts, mut skipped, mut forgotten, mut refusals) = (0, 0, 0, 0);
        // SAFETY: the handle is live, the locals outlive the calls.
        let statuses = unsafe {
            [
                plasmid_host_conflicts(self.0, &mut conflicts),
                plasmid_host_skipped(self.0, &mut skipped),
                plasmid_host_forgotten(self.0, &mut forgotten),
                plasmid_shared_refusals(self.0, &mut refusals),
            ]
        };
        assert_eq!(statuses, [PLASMID_OK; 4]);
        (conflicts, skipped, forgotten, refusals).hash(&mut others_hash);
        (own_hash.finish(), others_hash.finish(), count)
    }

    fn dump_updates(&self, id: &[u8], own: &[u8], hasher: &mut DefaultHasher) -> usize {
        let (mut version, mut gc_version, mut generation) = (0, 0, 0);
        let (mut presence, mut updates) = (0, null_mut());
        // SAFETY: the handle is live, the locals and the slice outlive the calls.
        let statuses = unsafe {
            let id = (id.as_ptr().cast::<c_void>(), id.len());
            [
                plasmid_host_max_version(self.0, id.0, id.1, &mut version),
                plasmid_host_compacted_version(self.0, id.0, id.1, &mut gc_version),
                plasmid_host_generation_of(self.0, id.0, id.1, &mut generation),
                plasmid_host_presence(self.0, id.0, id.1, &mut presence),
                plasmid_host_entries(self.0, id.0, id.1, PLASMID_BY_VERSION, &mut updates),
            ]
        };
        assert_eq!(statuses, [PLASMID_OK; 5]);
        // Ignore the host's own generation, which a message may change by revealing a conflict.
        let generation = if id == own { 0 } else { generation };
        (version, gc_version, generation, presence).hash(hasher);
        // SAFETY: the iterator is live, and it is not used any more.
        unsafe { hash_entries(updates, hasher) }
    }
}

/// Hashes all entries of an iterator, frees the iterator, and returns the number of entries.
///
/// # Safety
///
/// `entries` must be live, and must not be used afterwards.
unsafe fn hash_entries(entries: *mut plasmid_entries, hasher: &mut DefaultHasher) -> usize {
    let mut count = 0;
    let mut entry = plasmid_entry { key: EMPTY, value: EMPTY, version: 0 };
    // SAFETY: the caller guarantees a live iterator, the local outlives the call.
    while unsafe { plasmid_entries_next(entries, &mut entry) } == PLASMID_OK {
        // SAFETY: the key and the value are valid until the next call on the iterator.
        let update = unsafe { (entry.version, bytes(entry.key), bytes(entry.value)) };
        update.hash(hasher);
        count += 1;
    }
    // SAFETY: the caller does not use the iterator any more.
    unsafe { plasmid_entries_free(entries) };
    count
}

impl Drop for CHost {
    fn drop(&mut self) {
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_host_free(self.0) };
    }
}

impl CExchange {
    pub(crate) fn receive(&self, data: &[u8]) -> plasmid_status {
        // SAFETY: the handle is live, the slice outlives the call.
        unsafe { plasmid_exchange_receive(self.0, data.as_ptr().cast(), data.len()) }
    }

    /// Returns the status, and the number of bytes written to `out`.
    pub(crate) fn transmit(&self, out: &mut [u8]) -> (plasmid_status, usize) {
        let mut len = 0;
        // SAFETY: the handle is live, the slice outlives the call.
        let status = unsafe {
            plasmid_exchange_transmit(self.0, out.as_mut_ptr().cast(), out.len(), &mut len)
        };
        (status, len)
    }
}

impl Drop for CExchange {
    fn drop(&mut self) {
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_exchange_free(self.0) };
    }
}

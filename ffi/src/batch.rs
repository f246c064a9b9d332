//! `plasmid_batch`: atomic changes to several keys.

use std::ffi::c_void;
use std::sync::Mutex;

use plasmid::{Batch, Host};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::plasmid_status;

/// A set of changes to the host's own map that are committed atomically, under one version. Readers
/// at every host see either all of the changes or none.
///
/// Only one thread at a time can use a batch. A concurrent call returns `PLASMID_BUSY`.
pub struct plasmid_batch {
    inner: Inner<Mutex<BatchState>>,
}
impl_handle!(plasmid_batch, Mutex<BatchState>);

pub(crate) struct BatchState {
    host: Host,
    batch: Batch,
}

/// Create an empty batch for `host`. The host does not change until `plasmid_batch_commit`.
///
/// Free `*batch` with `plasmid_batch_free`. A batch can outlive its host.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_new(
    host: *mut plasmid_host,
    batch: *mut *mut plasmid_batch,
) -> plasmid_status {
    from_c!(Ref(host), Out(batch));
    host.create(batch, |host| {
        // If a panic has poisoned the host, fail now instead of at the commit.
        host.read(|_| ())?;
        Ok(Mutex::new(BatchState { host: host.clone(), batch: Batch::new() }))
    })
}

/// Free a batch and discard its uncommitted changes. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_free(batch: *mut plasmid_batch) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(batch) };
}

/// Copy the batch's latest error text for `status` to `out`. See `plasmid_host_error`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_error(
    batch: *const plasmid_batch,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(batch), Buffer(out, out_cap, out_len));
    batch.copy_error(status, out)
}

/// Add a write of `key` to the batch, replacing any earlier change to that key in the batch. Limits
/// are not checked until `plasmid_batch_commit`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_set(
    batch: *mut plasmid_batch,
    key: *const c_void,
    key_len: usize,
    value: *const c_void,
    value_len: usize,
) -> plasmid_status {
    from_c!(Ref(batch), Input(key, key_len), Input(value, value_len));
    batch.call(|mut state| {
        state.batch.set(key.bytes()?, value.bytes()?);
        Ok(())
    })
}

/// Add a deletion of `key` to the batch, replacing any earlier change to that key in the batch. The
/// deletion has no effect if the key has no value at the time of the commit.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_delete(
    batch: *mut plasmid_batch,
    key: *const c_void,
    key_len: usize,
) -> plasmid_status {
    from_c!(Ref(batch), Input(key, key_len));
    batch.call(|mut state| {
        state.batch.delete(key.bytes()?);
        Ok(())
    })
}

/// Apply all changes in the batch atomically. On success, the batch is empty and can be reused.
///
/// `version` may be NULL. It receives the version of the batch, or the map's current version if the
/// batch changed nothing.
///
/// Errors: as for `plasmid_host_set`, with the whole batch counting as one update. After an error,
/// the host and the batch are unchanged, and `plasmid_batch_error` has the error text.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_batch_commit(
    batch: *mut plasmid_batch,
    version: *mut u64,
) -> plasmid_status {
    from_c!(Ref(batch), Out(version));
    batch.call(|mut state| {
        let committed = state.host.commit(&state.batch)?;
        state.batch.clear();
        version.put_if_wanted(committed);
        Ok(())
    })
}

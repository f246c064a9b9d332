//! Snapshots of a host, and the `plasmid_bytes` buffer in which they are returned.

use std::ffi::c_void;

use crate::boundary::{Input, Out, from_c};
use crate::config::{create_from_config, plasmid_config};
use crate::handle::{Concurrent, Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::slice::plasmid_slice;
use crate::status::plasmid_status;

/// An immutable byte buffer that the library has allocated. It is thread-safe.
pub struct plasmid_bytes {
    inner: Inner<Vec<u8>>,
}
impl_handle!(plasmid_bytes, Vec<u8>);

impl Concurrent for Vec<u8> {}

/// Serialise the host's entire state for `plasmid_host_restore`: its own map, its copies of other
/// maps, the shared map, expiry deadlines and the clock. This is for programs that manage their own
/// storage. Most programs use `plasmid_config_set_path` instead.
///
/// The call takes about a millisecond per 10,000 keys, but does not block other threads.
///
/// Access `*bytes` with `plasmid_bytes_data`, and free it with `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_snapshot(
    host: *const plasmid_host,
    bytes: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Out(bytes));
    host.create(bytes, |host| Ok(host.snapshot()?))
}

/// Create an in-memory host from the output of `plasmid_host_snapshot`. The id and the maps come
/// from the snapshot. The options come from `config`, which may be NULL for the defaults. Free
/// `*host` with `plasmid_host_free`.
///
/// The host starts a new generation, so peers replace their copies with the restored map. Changes
/// to that map since the snapshot are therefore lost at all hosts, and readers of
/// `plasmid_host_changes` receive the whole map again.
///
/// Errors:
/// - `PLASMID_MALFORMED`: `data` is not a complete, valid snapshot.
/// - `PLASMID_FOREIGN`: the snapshot belongs to another cluster.
/// - `PLASMID_LIMIT`: an option is out of range.
/// - `PLASMID_INVALID_ARGUMENT`: the config has a path. To restore a host with a file, write the
///   snapshot to that file and call `plasmid_host_new`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_restore(
    data: *const c_void,
    data_len: usize,
    config: *const plasmid_config,
    host: *mut *mut plasmid_host,
) -> plasmid_status {
    from_c!(Input(data, data_len), Ref(config), Out(host));
    create_from_config(config, host, |settings| Ok(settings.restore_host(data.bytes()?)?))
}

/// Get the contents of a buffer. The slice stays valid until `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_bytes_data(
    bytes: *const plasmid_bytes,
    data: *mut plasmid_slice,
) -> plasmid_status {
    from_c!(Ref(bytes), Out(data));
    bytes.get(data, |bytes| Ok(plasmid_slice::lend(Some(bytes))))
}

/// Free a buffer. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_bytes_free(bytes: *mut plasmid_bytes) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(bytes) };
}

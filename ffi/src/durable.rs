//! Durable hosts: the options for a host's file, and closing a host.

use std::ffi::c_void;
use std::path::PathBuf;

use crate::boundary::{Input, from_c};
use crate::config::{plasmid_config, set};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, plasmid_status};

/// Set the file in which the host stores its state. Default: empty, which keeps the state in memory
/// only.
///
/// If the file does not exist, it is created with the node or host. Otherwise the host resumes from
/// the file, in the same generation. The stored copies of other participants' maps can be a few
/// seconds out of date. The file may also contain a snapshot from `plasmid_host_snapshot`.
///
/// A change is synced to disk before the writing function returns, and before readers or peers see
/// it. Concurrent changes from several threads share one disk write.
///
/// Only one host at a time can use a file. Next to it, the host creates a lock file with the suffix
/// `.plasmid-lock`, and sometimes a temporary file with the suffix `.plasmid-new`. So the directory
/// must be writable, and `path` must not end in either suffix.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if the path contains a NUL byte or, on systems other than
/// Unix, is not UTF-8.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_path(
    config: *mut plasmid_config,
    path: *const c_void,
    path_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(path, path_len));
    config.set(|settings| {
        match path.bytes()? {
            [] => settings.unset("path"),
            _ => settings.set("path", path_of(&path)?)?,
        }
        Ok(())
    })
}

/// Set the directory in which a node keeps the shared keys. Default: none. Any number of processes
/// on one machine can use the same directory. It is created if necessary.
///
/// The node starts with the saved keys. A shared write that has returned survives the end of all
/// processes, even by `kill -9`. It survives a power cut after about a second.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if the path is empty, and otherwise as
/// `plasmid_config_set_path` does.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_data_dir(
    config: *mut plasmid_config,
    path: *const c_void,
    path_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(path, path_len));
    config.set(|settings| match path.bytes()? {
        [] => Err(Failure::invalid("the path of the data directory is empty")),
        _ => Ok(settings.set("data_dir", path_of(&path)?)?),
    })
}

/// Enable (1) or disable (0) relaxed durability. Default: 0. This has no effect without
/// `plasmid_config_set_path`.
///
/// Normally, a change is synced to disk before it becomes visible. A relaxed host shows it
/// immediately, and syncs it at the next `plasmid_host_tick`, so a crash can lose the latest
/// changes. After a crash, the host starts a new generation so that peers replace their copies of
/// its map. The same file can be opened in either mode.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_relaxed(
    config: *mut plasmid_config,
    relaxed: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "relaxed", relaxed) }
}

/// Close a host. If it has a file, sync all state to the file and release it for other hosts. This
/// blocks on disk I/O.
///
/// A closed host is read-only: functions that change it, or that produce or receive messages,
/// return `PLASMID_CLOSED`. Closing it again does nothing. `plasmid_host_free` also closes the
/// host, but cannot report errors.
///
/// Returns `PLASMID_STORE` if the file cannot be written. The host is closed even then.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_close(host: *mut plasmid_host) -> plasmid_status {
    from_c!(Ref(host));
    host.call(|host| Ok(host.close()?))
}

pub(crate) fn path_of(path: &Input<'_>) -> Outcome<PathBuf> {
    if path.bytes()?.contains(&0) {
        return Err(Failure::invalid("the path contains a zero byte"));
    }
    Ok(path.os_str()?.into())
}

//! The address file, which lists the addresses of current and former members.
//!
//! It is stored next to the host's state file. It lets a node find its cluster after all nodes were
//! stopped, even if the node was evicted meanwhile.

use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use crate::sys::file_system::{FileSystem as _, Rights, create_anew, with_suffix};
use crate::sys::real_files::RealFiles;

const SUFFIX: &str = ".peers";

/// Returns the absolute path of the address file for the state file `host`.
pub(crate) fn path_beside(host: &Path) -> PathBuf {
    let beside_link = with_suffix(host, SUFFIX);
    // If `host` is a link, an address file of 0.1.0 lies beside that link.
    let path = if beside_link.exists() {
        RealFiles.resolve(&beside_link)
    } else {
        RealFiles.resolve(host).map(|host| with_suffix(&host, SUFFIX))
    };
    // If the path cannot be resolved, the state file does not open either.
    path.unwrap_or(beside_link)
}

/// Reads the addresses, skipping malformed lines. A missing or unreadable file counts as empty.
pub(crate) fn read(path: &Path) -> Vec<SocketAddr> {
    let text = fs::read_to_string(path).unwrap_or_default();
    text.lines().filter_map(|line| line.parse().ok()).collect()
}

/// Writes one address per line. The file is replaced atomically, but not synced. It gets the owner
/// and the permissions of the state file.
pub(crate) fn write(path: &Path, addresses: &[SocketAddr]) -> io::Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    let new = with_suffix(path, ".new");
    let written = create_anew(&RealFiles, &new, Rights::Like(&path.with_extension("")))
        .and_then(|file| file.append(text.as_bytes()))
        .and_then(|()| RealFiles.rename_patiently(&new, path));
    // This is only cleanup, so its error is ignored.
    written.inspect_err(|_| drop(fs::remove_file(&new)))
}

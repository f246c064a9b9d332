//! The address file, which lists the addresses of current and former members.
//!
//! It is stored next to the host's state file. It lets a node find its cluster after all nodes were
//! stopped, even if the node was evicted meanwhile.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Returns the path of the address file for the state file `host`.
pub(crate) fn path_beside(host: &Path) -> PathBuf {
    let mut path = OsString::from(host);
    path.push(".peers");
    path.into()
}

/// Reads the addresses, skipping malformed lines. A missing or unreadable file counts as empty.
pub(crate) fn read(path: &Path) -> Vec<SocketAddr> {
    let text = fs::read_to_string(path).unwrap_or_default();
    text.lines().filter_map(|line| line.parse().ok()).collect()
}

/// Writes one address per line. The file is replaced atomically, but not synced.
pub(crate) fn write(path: &Path, addresses: &[SocketAddr]) -> io::Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    let mut new = OsString::from(path);
    new.push(".new");
    fs::write(&new, text)?;
    fs::rename(&new, path)
}

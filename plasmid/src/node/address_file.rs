//! The address file, which lists the addresses of current and former members.
//!
//! It is stored next to the host's state file. It lets a node find its cluster after all nodes were
//! stopped, even if the node was evicted meanwhile.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::node::maintenance::ignore_nonfatal;

const TICK_EVERY: Duration = Duration::from_secs(1);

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
fn write(path: &Path, addresses: &[SocketAddr]) -> io::Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    let mut new = OsString::from(path);
    new.push(".new");
    fs::write(&new, text)?;
    fs::rename(&new, path)
}

/// Ticks the host and updates the address file at `path` until the node is closed. Both can block
/// on the disk, so they run outside the event loop.
pub(crate) fn keep(host: &Host, control: &Control, path: Option<&Path>) -> Result<(), Error> {
    let mut stored = path.map(read).unwrap_or_default();
    loop {
        let is_closing = control.sleep(TICK_EVERY);
        let known = control.member_addresses();
        if let Some(path) = path.filter(|_| known != stored && !known.is_empty()) {
            match write(path, &known) {
                Ok(()) => stored = known,
                Err(error) => {
                    control.add_event(format!("cannot write {}: {error}", path.display()));
                }
            }
        }
        if is_closing {
            return Ok(());
        }
        if let Err(error) = host.tick() {
            // Log the error. A host whose file has failed can still gossip.
            control.add_event(error.to_string());
            ignore_nonfatal(Err(error))?;
        }
    }
}

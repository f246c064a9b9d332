//! The file with the addresses of all members, also of earlier ones.
//!
//! It lies beside the file of the host. With it, a node finds its cluster again after everything
//! was stopped, even if it was evicted meanwhile.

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

/// The host's clock is set so often. New addresses are stored then, too.
const TICK_EVERY: Duration = Duration::from_secs(1);

/// The path of the file, for a host with the file `host`.
pub(crate) fn path_beside(host: &Path) -> PathBuf {
    let mut path = OsString::from(host);
    path.push(".peers");
    path.into()
}

/// Read the addresses. A file that is missing or damaged contains none.
pub(crate) fn read(path: &Path) -> Vec<SocketAddr> {
    let text = fs::read_to_string(path).unwrap_or_default();
    text.lines().filter_map(|line| line.parse().ok()).collect()
}

/// Store the addresses, one on each line. A crash leaves the old file or the new one.
fn write(path: &Path, addresses: &[SocketAddr]) -> io::Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    let mut new = OsString::from(path);
    new.push(".new");
    fs::write(&new, text)?;
    fs::rename(&new, path)
}

/// Do the regular work that can wait for the disk, until the node is closed.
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
            // Without its file, the host still gossips.
            control.add_event(error.to_string());
            ignore_nonfatal(Err(error))?;
        }
    }
}

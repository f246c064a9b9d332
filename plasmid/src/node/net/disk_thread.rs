//! The second thread of a node that has a file.

use std::path::Path;

use crate::error::Error;
use crate::host::Host;
use crate::node::control::{Control, ignore_nonfatal};
use crate::node::net::address_file;
use crate::process::wall_clock;

/// Ticks the host and updates the address file at `path` until the node is closed. Both can block
/// on the disk, so they run outside the event loop.
pub(crate) fn run(host: &Host, control: &Control, path: Option<&Path>) -> Result<(), Error> {
    let mut stored = path.map(address_file::read).unwrap_or_default();
    loop {
        let is_closing = control.wait_for_tick();
        let known = control.member_addresses();
        if let Some(path) = path.filter(|_| known != stored && !known.is_empty()) {
            match address_file::write(path, &known) {
                Ok(()) => stored = known,
                Err(error) => {
                    control.add_event(
                        format!("cannot write {}: {error}", path.display()),
                        wall_clock(),
                    );
                }
            }
        }
        if is_closing {
            return Ok(());
        }
        if let Err(error) = host.tick() {
            // Log the error. A host whose file has failed can still gossip.
            control.add_event(error.to_string(), wall_clock());
            ignore_nonfatal(Err(error))?;
        }
    }
}

//! The second thread of a node that has a file.

use std::path::Path;

use crate::error::Error;
use crate::host::Host;
use crate::node::control::{Control, ignore_nonfatal};
use crate::node::net::address_file;
use crate::store::open_store::Store;
use crate::sys::wall_clock;

/// Ticks the host and updates the address file at `path` until the node is closed. Both can block
/// on the disk, so they run outside the event loop.
pub(crate) fn run(host: &Host, control: &Control, path: Option<&Path>) -> Result<(), Error> {
    let mut stored = path.map(address_file::read).unwrap_or_default();
    let mut had_problem = false;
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
        // A host whose file has failed can still gossip. After a shortage, each tick tries again.
        let request = control.open_store_request();
        let ticked = host.tick().and_then(|()| {
            let Some(request) = request else { return Ok(()) };
            host.with_store(Store::store_copies).map(|()| control.note_stored(request, host))
        });
        let problem = host.file_problem().or(ticked.as_ref().err().map(Error::to_string));
        let was_broken = std::mem::replace(&mut had_problem, problem.is_some());
        if let Some(text) = problem.or(was_broken.then(|| "the state file works again".to_owned()))
        {
            control.add_event(text, wall_clock());
        }
        ignore_nonfatal(ticked)?;
    }
}

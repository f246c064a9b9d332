//! Does the disk I/O that a node's engine requests: on the state file (the host's whole state), the
//! address file (the members' addresses) and the data directory (the shared keys).

use std::path::PathBuf;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Job, Stored};
use crate::node::net::address_file;
use crate::store::open_store::Store;
use crate::sys::wall_clock;

/// Writes the received shared keys to the data directory.
pub(crate) fn append(host: &Host) -> Result<Stored, Error> {
    let Some(dir) = host.node_parts().data_dir() else { return Ok(Stored::default()) };
    Ok(match dir.save(host.lock()) {
        Ok(()) => Stored { is_stored: true, is_oversized: dir.is_oversized(), ..Stored::default() },
        Err(error) => Stored { data_problems: Some(problem(host, error)?), ..Stored::default() },
    })
}

/// Syncs the host's state file, if it `has_file`, and its data directory.
pub(crate) fn sync(
    host: &Host,
    has_file: bool,
    copies: bool,
    wall: Duration,
) -> Result<Stored, Error> {
    let mut stored = if has_file { store_file(host, copies, wall)? } else { Stored::default() };
    match host.node_parts().data_dir().map(|dir| dir.maintain(host.lock())) {
        Some(Ok(findings)) => {
            stored.data_problems = Some(findings.problems);
            stored.warnings.extend(findings.warnings);
        }
        Some(Err(error)) => stored.data_problems = Some(problem(host, error)?),
        None => {}
    }
    Ok(stored)
}

/// Ticks the host, which writes its own changes to its state file. With `copies`, this also stores
/// what the host has received from other members.
fn store_file(host: &Host, copies: bool, wall: Duration) -> Result<Stored, Error> {
    let result = host.tick_at(wall);
    let result =
        result.and_then(|()| if copies { host.with_store(Store::store_copies) } else { Ok(()) });
    match result {
        // A host whose file has failed can still gossip. After a temporary lack of resources, each
        // tick tries the file again.
        Ok(()) | Err(Error::Host(_) | Error::File { .. }) => {
            let file_problem = host.file_problem().or(result.as_ref().err().map(Error::to_string));
            Ok(Stored { is_stored: result.is_ok(), file_problem, ..Stored::default() })
        }
        Err(error) => Err(error),
    }
}

/// Turns an error of the data directory into a text for the node's list of problems. An error that
/// ends the node is passed on.
fn problem(host: &Host, error: Error) -> Result<Vec<String>, Error> {
    if matches!(error, Error::Closed | Error::Panicked) {
        return Err(error);
    }
    host.node_parts().count_error(&error);
    Ok(vec![error.to_string()])
}

/// Returns the work of the background thread that syncs a node's files. It also writes the address
/// file at `path`, whenever the addresses have changed or the file is gone.
pub(super) fn syncer(
    host: Host,
    has_file: bool,
    path: Option<PathBuf>,
) -> impl FnMut(&Job) -> Result<Stored, Error> {
    let mut written = path.as_deref().map(address_file::read).unwrap_or_default();
    move |job| {
        let Job::Sync { copies, addresses } = job else { return Ok(Stored::default()) };
        let mut stored = sync(&host, has_file, *copies, wall_clock())?;
        if let Some(path) = &path
            && (*addresses != written || matches!(path.try_exists(), Ok(false)))
            && !addresses.is_empty()
        {
            match address_file::write(path, addresses) {
                Ok(()) => written.clone_from(addresses),
                Err(error) => {
                    stored.warnings.push(format!("cannot write {}: {error}", path.display()))
                }
            }
        }
        Ok(stored)
    }
}

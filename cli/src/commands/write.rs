//! `plasmid set`, `plasmid delete` and `plasmid import`.

use std::ffi::OsStr;
use std::path::Path;
use std::time::Duration;

use serde_json::json;

use crate::args::Quorum;
use crate::confirm::{Writes, confirm};
use crate::document::MAX_BYTES;
use crate::document::parse::{Document, Invalid, parse};
use crate::entries::Entry;
use crate::failure::{Code, Failure, Result};
use crate::input::{self, STDIN};
use crate::limits::Bounds;
use crate::output::Output;
use crate::text::{count, quoted};
use crate::visit::Visit;

/// Sets a key. Returns the number of members that have confirmed it.
pub(crate) fn set(
    visit: &Visit,
    key: &[u8],
    value: &OsStr,
    ttl: Option<Duration>,
    quorum: Quorum,
) -> Result<usize> {
    let bounds = Bounds::of(visit)?;
    let value = if value == STDIN {
        let limit = &bounds.value_bytes;
        let too_large = || Failure::usage(format!("the input is too large: {}", limit.rule));
        input::read(Path::new(STDIN), limit.max)?.ok_or_else(too_large)?
    } else {
        value.as_encoded_bytes().to_vec()
    };
    let ttl_ms = ttl.map(|ttl| ttl.as_millis() as u64);
    let entries = [Entry { key: key.to_vec(), value, ttl_ms }];
    match visit.host().read(|host| bounds.first_excess(host.view(), &entries))? {
        Some((_, cause)) => Err(Failure::usage(cause)),
        None => confirm(visit, &write(visit, &entries)?, quorum),
    }
}

/// Deletes a key. Returns the number of members that have confirmed it.
pub(crate) fn delete(visit: &Visit, key: &[u8], quorum: Quorum) -> Result<usize> {
    let (had_value, version) = visit.host().change(|host| {
        let had_value = host.delete_shared(key).map(|version| version.is_some());
        (had_value, host.view().shared_write(key).map(|write| write.version))
    })?;
    let had_value = had_value.map_err(Failure::usage)?;
    // Confirm even without a value: a member may still hold one after an unconfirmed delete.
    let writes = version.map(|version| (key.to_vec(), version));
    let confirmed = confirm(visit, &writes.into_iter().collect(), quorum)?;
    let missing = || Failure::new(Code::No, format!("there is no shared key {}", quoted(key)));
    had_value.then_some(confirmed).ok_or_else(missing)
}

/// Reads and checks the file of `import`. This needs no cluster.
pub(crate) fn load(file: &Path) -> Result<Document> {
    let (name, max) = (input::name(file), MAX_BYTES >> 20);
    let too_large = || Failure::usage(format!("{name} is larger than {max} MiB: split it"));
    parse(&input::read(file, MAX_BYTES)?.ok_or_else(too_large)?)
        .map_err(|error| invalid(file, error))
}

/// Sets the keys of a document. Returns the number of members that have confirmed them.
pub(crate) fn import(
    visit: &Visit,
    file: &Path,
    Document { entries, lines }: &Document,
    quorum: Quorum,
) -> Result<usize> {
    let bounds = Bounds::of(visit)?;
    match visit.host().read(|host| bounds.first_excess(host.view(), entries))? {
        Some((at, cause)) => Err(invalid(file, (lines[at], cause))),
        None => confirm(visit, &write(visit, entries)?, quorum),
    }
}

fn invalid(file: &Path, (line, cause): Invalid) -> Failure {
    Failure::usage(format!("{}, line {line}: {cause}\nNothing was imported.", input::name(file)))
}

fn write(visit: &Visit, entries: &[Entry]) -> Result<Writes> {
    let writes = visit.host().change(|host| {
        let writes = entries.iter().map(|Entry { key, value, ttl_ms }| {
            let version = host.set_shared(key, value, ttl_ms.map(Duration::from_millis));
            Ok((key.clone(), version.map_err(Failure::usage)?))
        });
        writes.collect()
    });
    writes?
}

/// Reports a confirmed change. A script gets only the exit code, unless it asks for JSON.
pub(crate) fn report(out: &mut Output, change: &str, confirmed: usize) -> Result {
    if out.is_json {
        out.json(&json!({ "confirmed": confirmed }))
    } else if out.is_terminal {
        out.line(&format!("{change}, confirmed by {}.", count(confirmed, "member")))
    } else {
        Ok(())
    }
}

//! `plasmid set` and `plasmid delete`.

use std::ffi::OsStr;
use std::path::Path;
use std::time::Duration;

use serde_json::json;

use crate::args::Quorum;
use crate::confirm::{Writes, confirm};
use crate::entries::{Entry, Ttl};
use crate::failure::{Code, Failure, Result};
use crate::input::{self, STDIN};
use crate::limits::{Bound, Bounds};
use crate::output::Output;
use crate::text::{HOW_TO_CLEAR, count, holds_totals, quoted};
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
    let value = read_value(value, &bounds.value_bytes)?;
    let after = ttl.map(|ttl| Ttl::After(ttl.as_millis() as u64));
    let entries = [Entry { key: key.to_vec(), value, ttl: after }];
    if let Some((_, cause)) = visit.host().read(|it| bounds.first_excess(it.view(), &entries))? {
        return Err(Failure::usage(cause));
    }
    if visit.host().read(|host| host.ignores_set(key, &entries[0].value))? {
        return Err(Failure::usage(holds_totals(key)));
    }
    let version = visit.write(|host| host.set_shared(key, &entries[0].value, ttl))?;
    confirm(visit, &Writes::from([(key.to_vec(), version.map_err(Failure::usage)?)]), quorum)
}

/// The bytes of an argument, or of standard input if the argument says so.
pub(crate) fn read_value(value: &OsStr, limit: &Bound) -> Result<Vec<u8>> {
    if value != STDIN {
        return Ok(value.as_encoded_bytes().to_vec());
    }
    let too_large = || Failure::usage(format!("the input is too large: {}", limit.rule));
    input::read(Path::new(STDIN), limit.max)?.ok_or_else(too_large)
}

/// Deletes a key. Returns the number of members that have confirmed it.
pub(crate) fn delete(visit: &Visit, key: &[u8], quorum: Quorum) -> Result<usize> {
    if visit.host().read(|host| host.holds_totals(key))? {
        return Err(Failure::usage(holds_totals(key)));
    }
    let (had_value, version) = visit.write(|host| {
        let had_value = host.delete_shared(key).map(|version| version.is_some());
        (had_value, host.view().shared_write(key).map(|write| write.version))
    })?;
    let had_value = had_value.map_err(Failure::usage)?;
    // Confirm even without a value: a member may still hold one after an unconfirmed delete.
    let writes = version.map(|version| (key.to_vec(), version));
    let confirmed = confirm(visit, &writes.into_iter().collect(), quorum)?;
    if !had_value {
        return Err(nothing_to_delete(&format!("there is no shared key {}", quoted(key))));
    }
    Ok(confirmed)
}

/// The user may have meant a total, which is no shared key.
pub(crate) fn nothing_to_delete(cause: &str) -> Failure {
    Failure::new(Code::No, cause).with_details([HOW_TO_CLEAR.to_owned()])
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

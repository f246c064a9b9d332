//! `plasmid total` and `plasmid clear`.

use std::time::Duration;

use serde_json::Value;

use crate::args::Quorum;
use crate::commands::write::report;
use crate::complete::complete_view;
use crate::confirm::{Writes, confirm};
use crate::failure::{Code, Failure, Result};
use crate::output::Output;
use crate::text::{self, count, quoted};
use crate::visit::Visit;

/// A total, with its prefix and name as the key.
struct Row {
    key: Vec<u8>,
    total: i64,
    ttl_ms: Option<u64>,
}

impl Row {
    fn read(visit: &Visit, key: Vec<u8>) -> Result<Row> {
        let (total, ttl) =
            visit.host().read(|it| (it.total(&key, &[]), it.total_ttl(&key, &[])))?;
        let total = total.map_err(|error| Failure::usage(format!("{}: {error}", quoted(&key))))?;
        Ok(Row { key, total, ttl_ms: ttl.map(|ttl: Duration| ttl.as_millis() as u64) })
    }

    fn to_json(&self) -> Value {
        let mut object = text::object([("key", &*self.key)]);
        object["total"] = self.total.into();
        object["ttl_ms"] = self.ttl_ms.into();
        object
    }
}

pub(crate) fn get(out: &mut Output, visit: &Visit, key: &[u8]) -> Result {
    let row = Row::read(visit, key.to_vec())?;
    if out.is_json { out.json(&row.to_json()) } else { out.line(&row.total.to_string()) }
}

/// The keys of the totals that start with `prefix`.
fn keys(visit: &Visit, prefix: &[u8]) -> Result<Vec<Vec<u8>>> {
    let names = visit.host().totals(prefix).names()?;
    Ok(names.iter().map(|name| [prefix, name].concat()).collect())
}

pub(crate) fn list(out: &mut Output, visit: &Visit, prefix: &[u8]) -> Result {
    let keys = keys(visit, prefix)?.into_iter();
    let rows = keys.map(|key| Row::read(visit, key)).collect::<Result<Vec<_>>>()?;
    if out.is_json {
        return out.json(&rows.iter().map(Row::to_json).collect());
    }
    let rows = rows.into_iter().map(|Row { key, total, ttl_ms }| {
        [key, total.to_string().into(), ttl_ms.map(text::period).unwrap_or_default().into()]
    });
    if out.is_terminal {
        out.table(["KEY", "TOTAL", "TTL"], rows)
    } else {
        { rows }.try_for_each(|row| out.fields(&row[..2]))
    }
}

/// Which totals a clear ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    Key,
    Prefix,
}

pub(crate) fn clear(
    out: &mut Output,
    visit: &Visit,
    key: &[u8],
    reach: Reach,
    is_dry: bool,
    quorum: Quorum,
) -> Result {
    // A clear ends only the totals that its host knows.
    complete_view(visit)?;
    let mut ended = keys(visit, key)?;
    if reach == Reach::Key {
        ended.retain(|found| found == key);
    }
    if ended.is_empty() {
        let message = match reach {
            Reach::Key => format!("there is no total {}", quoted(key)),
            Reach::Prefix => format!("no total starts with {}", quoted(key)),
        };
        return Err(Failure::new(Code::No, message));
    }
    if is_dry {
        return ended.iter().try_for_each(|key| out.change("clear", key, None));
    }
    let cleared = visit.write(|host| match reach {
        Reach::Key => host.clear_total(key, &[]),
        Reach::Prefix => host.clear_totals(key),
    })?;
    cleared.map_err(Failure::usage)?;
    let confirmed = confirm(visit, &Writes::new(), quorum)?;
    report(out, &format!("Cleared {}", count(ended.len(), "total")), confirmed)
}

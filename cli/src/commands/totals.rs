//! `plasmid total`.

use std::time::Duration;

use serde_json::Value;

use crate::failure::{Failure, Result};
use crate::output::Output;
use crate::text::{self, quoted};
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
        (object["total"], object["ttl_ms"]) = (self.total.into(), self.ttl_ms.into());
        object
    }
}

pub(crate) fn get(out: &mut Output, visit: &Visit, key: &[u8]) -> Result {
    let row = Row::read(visit, key.to_vec())?;
    if out.is_json { out.json(&row.to_json()) } else { out.line(&row.total.to_string()) }
}

pub(crate) fn list(out: &mut Output, visit: &Visit, prefix: &[u8]) -> Result {
    let keys = visit.host().totals(prefix).names()?.into_iter().map(|it| [prefix, &it].concat());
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

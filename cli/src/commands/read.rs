//! `plasmid get`, `plasmid list` and `plasmid export`.

use plasmid::View;
use serde_json::Value;

use crate::complete::{CUT_OFF, complete, complete_view};
use crate::document;
use crate::entries::{self, Entry, Ttl};
use crate::failure::{Code, Failure, Result};
use crate::output::Output;
use crate::text::{self, quoted};
use crate::visit::Visit;

pub(crate) fn get(out: &mut Output, visit: &Visit, owner: Option<&[u8]>, key: &[u8]) -> Result {
    let entry = match entries::get(&visit.host().view()?, owner, key) {
        Ok(Some(entry)) => entry,
        _ => {
            let view = complete_view(visit)?;
            entries::get(&view, owner, key)?.ok_or_else(|| missing(&view, owner, key))?
        }
    };
    if out.is_json {
        out.json(&to_json(&entry))
    } else if out.is_terminal {
        out.line(&text::escaped(&entry.value))
    } else {
        out.bytes(&entry.value)
    }
}

fn missing(view: &View, owner: Option<&[u8]>, key: &[u8]) -> Failure {
    let name = quoted(key);
    let message = match (owner, view.get_from_all(key).first()) {
        (Some(id), _) => format!("the member {} has no key {name}", quoted(id)),
        (None, None) => format!("there is no shared key {name}"),
        (None, Some((id, _))) => {
            format!("there is no shared key {name}, but an own key: add --member {}", quoted(id))
        }
    };
    Failure::new(Code::No, message)
}

pub(crate) fn list(out: &mut Output, entries: Vec<Entry>) -> Result {
    if out.is_json {
        return out.json(&entries.iter().map(to_json).collect());
    }
    if !out.is_terminal {
        return entries.iter().try_for_each(|entry| out.fields(&[&entry.key, &entry.value]));
    }
    let rows = entries.into_iter().map(|Entry { key, value, ttl }| {
        [key, ttl.map(Ttl::left_ms).map(text::period).unwrap_or_default().into(), value]
    });
    out.table(["KEY", "TTL", "VALUE"], rows)
}

/// Prints the keys that it finds, and then fails if the cluster may have more.
pub(crate) fn export(
    out: &mut Output,
    visit: &Visit,
    owner: Option<&[u8]>,
    prefix: &[u8],
) -> Result {
    let is_done = complete(visit)?;
    let view = visit.host().view()?;
    document::print(out, &entries::list(&view, owner, prefix)?)?;
    is_done.then_some(()).ok_or_else(|| Failure::new(Code::NoCluster, CUT_OFF))
}

pub(crate) fn to_json(entry: &Entry) -> Value {
    let mut object = text::object([("key", &*entry.key), ("value", &entry.value)]);
    if let Some(ttl) = entry.ttl {
        ttl.put(&mut object);
    }
    object
}

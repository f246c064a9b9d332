//! `plasmid inspect`.

use std::path::Path;

use plasmid::{FileError, Inspection, Participant};
use serde_json::json;

use crate::commands::read;
use crate::entries::{self, Entry, entry_of};
use crate::failure::{Code, Failure, Result};
use crate::output::{Output, tell};
use crate::text::{self, count, now_ms, quoted};
use crate::{document, input};

/// The size of the largest file. It is read into memory, like a node does it.
const MAX_BYTES: u64 = 4 << 30;

/// Prints a file. It takes no lock, so a node can have the file open.
pub(crate) fn run(
    out: &mut Output,
    file: &Path,
    owner: Option<&[u8]>,
    is_export: bool,
    is_set_aside: bool,
) -> Result {
    let name = input::name(file);
    let mut found = load(file)?;
    if found.damage.is_some() && file.is_file() {
        // A node may have appended to the file while it was read, which can look like a gap.
        found = load(file)?;
    }
    let set_aside = set_aside(&found);
    if !is_set_aside && owner.is_none() && !set_aside.is_empty() {
        let keys = count(set_aside.len(), "shared key");
        tell(&format!("the file also has {keys} set aside: add --set-aside to print those"));
    }
    let entries = if is_set_aside { set_aside } else { entries::list(&found.view, owner, b"")? };
    if is_export {
        document::print(out, &entries)?;
        if let Some(member) = members(&found).find(|one| owner.is_none() && !one.is_empty()) {
            let id = quoted(member.id());
            tell(&format!("these are the shared keys: for own keys, add --member {id}"));
        }
    } else if out.is_json {
        print_json(out, &found, &entries)?;
    } else {
        print_text(out, &found, owner, entries)?;
    }
    let Some(damage) = &found.damage else { return Ok(()) };
    let message = format!(
        "{name} is damaged ({}). The output has only what is readable: keys can be missing, \
         outdated, or back after a delete",
        describe(damage)
    );
    Err(Failure::new(Code::No, message))
}

fn load(file: &Path) -> Result<Inspection> {
    let refuse = |cause: &str| Failure::usage(format!("{} {cause}", input::name(file)));
    if file.is_dir() {
        return Err(refuse("is a directory: name one of its files"));
    }
    let bytes = input::read(file, MAX_BYTES)?.ok_or_else(|| refuse("is larger than 4 GiB"))?;
    Inspection::of(&bytes).map_err(|error| match error {
        FileError::Newer { format } => refuse(&format!("has format {format}: upgrade plasmid")),
        _ => refuse("is not a state file, a snapshot or a file of a data directory"),
    })
}

/// The old values that the cluster has deleted or replaced, in ascending order of their keys.
fn set_aside(found: &Inspection) -> Vec<Entry> {
    let now_ms = now_ms();
    let entries = found.view.set_aside_writes().filter_map(|write| entry_of(write, now_ms));
    let mut entries: Vec<Entry> = entries.collect();
    entries.sort_unstable_by(|a, b| a.key.cmp(&b.key));
    entries
}

fn describe(damage: &FileError) -> String {
    match damage {
        FileError::Damaged { at } => format!("the damage starts at byte {at}"),
        FileError::Malformed(rule) => (*rule).to_owned(),
        other => format!("{other:?}"),
    }
}

/// The members in the file. If it has no owner, the view's own participant is a placeholder.
fn members(found: &Inspection) -> impl Iterator<Item = Participant<'_>> {
    let is_real = |one: &Participant<'_>| {
        found.owner.is_some() || one.id() != found.view.id() || !one.is_empty()
    };
    found.view.participants().into_iter().filter(is_real)
}

fn print_json(out: &mut Output, found: &Inspection, entries: &[Entry]) -> Result {
    let members = members(found).map(|member| {
        let status = member.status().name().as_bytes();
        let mut object = text::object([("id", member.id()), ("status", status)]);
        object["keys"] = member.len().into();
        object
    });
    let mut object = text::object(found.owner.as_deref().map(|id| ("owner", id)));
    object["kind"] = found.kind.into();
    object["format"] = found.format.into();
    object["damage"] = json!(found.damage.as_ref().map(describe));
    object["members"] = members.collect();
    object["keys"] = entries.iter().map(read::to_json).collect();
    out.json(&object)
}

fn print_text(
    out: &mut Output,
    found: &Inspection,
    owner: Option<&[u8]>,
    entries: Vec<Entry>,
) -> Result {
    let health = if found.damage.is_some() { "damaged" } else { "intact" };
    let writer = found.owner.as_ref().map(|id| format!(" of {}", quoted(id))).unwrap_or_default();
    out.line(&format!("{}{writer}, format {}, {health}", found.kind, found.format))?;
    let rows = members(found).map(|member| {
        [member.id().to_vec(), member.status().name().into(), member.len().to_string().into()]
    });
    let rows: Vec<_> = rows.collect();
    if !rows.is_empty() {
        out.line(&format!("\n{}", count(rows.len(), "member")))?;
        out.table(["ID", "STATUS", "KEYS"], rows)?;
    }
    let noun = if owner.is_some() { "own key" } else { "shared key" };
    out.line(&format!("\n{}", count(entries.len(), noun)))?;
    if entries.is_empty() { Ok(()) } else { read::list(out, entries) }
}

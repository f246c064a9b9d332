//! `plasmid import` and `plasmid delete --prefix`, which change many keys in confirmed steps.
//!
//! So the timeout applies to each step, and a failure can say how far the command has come.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use plasmid::core::Host;
use plasmid::core::internal::Scope;

use crate::args::{Import, Quorum};
use crate::commands::write::{nothing_to_delete, report};
use crate::complete::complete_view;
use crate::confirm::{Writes, confirm, confirm_step};
use crate::document::MAX_BYTES;
use crate::document::parse::{Invalid, parse};
use crate::entries::{self, Entry, Ttl};
use crate::failure::{Code, Failure, Result};
use crate::limits::Bounds;
use crate::output::{Output, tell};
use crate::progress::Progress;
use crate::text::{HOW_TO_CLEAR, count, holds_totals, quoted};
use crate::visit::Visit;
use crate::{input, sys};

/// The sizes of the first and of the largest step, in bytes.
const STEP_BYTES: (usize, usize) = (64 << 10, 16 << 20);

/// The most keys in a step. The visitor must remember each delete until it is confirmed.
const STEP_KEYS: usize = 16_384;

/// The bytes that a write needs besides its key and value, roughly.
const WRITE_BYTES: usize = 64;

/// How far the command has come, once it has begun to write. A signal prints this too.
static STANDING: Mutex<Option<String>> = Mutex::new(None);

fn standing() -> MutexGuard<'static, Option<String>> {
    STANDING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts a visitor, in a process that says how far it has come when a signal ends it.
fn start(join: impl FnOnce() -> Result<Visit>) -> Result<Visit> {
    sys::pass_signals_on(|| standing().iter().for_each(|it| tell(it))).map_err(Failure::signals)?;
    join()
}

#[derive(Clone, Copy)]
enum Edit<'a> {
    Set(&'a Entry),
    /// Sets a key that holds totals. It stays as it is, but the cluster gets the entry's totals.
    Merge(&'a Entry),
    Delete(&'a [u8]),
}

impl Edit<'_> {
    fn key(&self) -> &[u8] {
        match self {
            Edit::Set(entry) | Edit::Merge(entry) => &entry.key,
            Edit::Delete(key) => key,
        }
    }

    fn len(&self) -> usize {
        match self {
            Edit::Set(it) | Edit::Merge(it) => WRITE_BYTES + it.key.len() + it.value.len(),
            Edit::Delete(key) => WRITE_BYTES + key.len(),
        }
    }

    /// Makes the edit at the host. Returns its key, and the version of the write.
    fn write(&self, host: &mut Host) -> Result<(Vec<u8>, u64)> {
        let version = match self {
            Edit::Set(Entry { key, value, ttl }) | Edit::Merge(Entry { key, value, ttl }) => {
                host.set_shared(key, value, ttl.map(Ttl::left_ms).map(Duration::from_millis))
            }
            Edit::Delete(key) => host.delete_shared(key).map(Option::unwrap_or_default),
        };
        Ok((self.key().to_vec(), version.map_err(Failure::usage)?))
    }
}

/// Checks the whole file before it changes anything. `join` starts a visitor.
pub(crate) fn import(
    out: &mut Output,
    join: impl Fn(Scope) -> Result<Visit>,
    args: &Import,
) -> Result {
    let file = &args.file;
    let max = MAX_BYTES >> 20;
    let too_large =
        || Failure::usage(format!("{} is larger than {max} MiB: split it", input::name(file)));
    let document = parse(&input::read(file, MAX_BYTES)?.ok_or_else(too_large)?, args);
    let document = document.map_err(|error| invalid(file, error))?;
    for (line, warning) in &document.warnings {
        tell(&format!("warning: {}, line {line}: {warning}", input::name(file)));
    }
    let new = &document.entries;
    let pruned = pruned_prefix(args, new)?;
    let visit = start(|| join(scope_of(new, pruned)))?;
    let bounds = Bounds::of(&visit)?;
    let excess = visit.host().read(|host| bounds.first_excess(host.view(), new))?;
    if let Some((at, cause)) = excess {
        return Err(invalid(file, (document.lines[at], cause)));
    }
    let mut gone = pruned.map_or(Ok(BTreeSet::new()), |it| keys(&visit, it))?;
    new.iter().for_each(|entry| _ = gone.remove(&entry.key));
    let edits = visit.host().read(|host| edits_of(host, new))?;
    let mut edits = edits.map_err(|(at, cause)| invalid(file, (document.lines[at], cause)))?;
    let sets = edits.iter().filter(|edit| matches!(edit, Edit::Set(_))).count();
    spare_totals(&visit, &mut gone)?;
    edits.extend(gone.iter().map(|key| Edit::Delete(key)));
    if args.dry_run {
        return print(out, &visit, &edits);
    }
    let pruned =
        if args.prune.is_some() { format!(" and deleted {}", gone.len()) } else { String::new() };
    let summary = format!("Set {}{pruned}", count(sets, "key"));
    report(out, &summary, apply(&visit, &edits, args.quorum)?)
}

/// The keys that an import needs. Totals are merged into other keys, so they need all.
fn scope_of(entries: &[Entry], pruned: Option<&[u8]>) -> Scope {
    let keys = entries.iter().map(|entry| &*entry.key);
    if keys.clone().any(|key| Scope::Totals.has(key)) {
        return Scope::Prefix([].into());
    }
    Scope::covering(keys.chain(pruned))
}

/// Returns the edits that import `entries`, or the index of one that cannot be set, and the cause.
fn edits_of<'a>(
    host: &Host,
    entries: &'a [Entry],
) -> std::result::Result<Vec<Edit<'a>>, (usize, String)> {
    let mut edits = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        if host.ignores_set(&entry.key, &entry.value) {
            return Err((at, holds_totals(&entry.key)));
        }
        edits.push(if host.holds_totals(&entry.key) {
            Edit::Merge(entry)
        } else {
            Edit::Set(entry)
        });
    }
    Ok(edits)
}

/// Removes the keys that hold totals from `gone`, because no delete ends them, and says so.
fn spare_totals(visit: &Visit, gone: &mut BTreeSet<Vec<u8>>) -> Result {
    let before = gone.len();
    visit.host().read(|host| gone.retain(|key| !host.holds_totals(key)))?;
    if gone.len() < before {
        let spared = count(before - gone.len(), "shared key");
        tell(&format!("warning: the totals in {spared} stay: {HOW_TO_CLEAR}"));
    }
    Ok(())
}

/// Returns the prefix below which an import of `new` deletes the other keys.
fn pruned_prefix<'a>(args: &'a Import, new: &[Entry]) -> Result<Option<&'a [u8]>> {
    let prefix = args.reading.prefix();
    let is_doubled = |entry: &Entry| entry.key[prefix.len()..].starts_with(prefix);
    match &args.prune {
        Some(None) if !prefix.is_empty() && !new.is_empty() && new.iter().all(is_doubled) => {
            let prefix = quoted(prefix);
            Err(Failure::usage(format!(
                "the keys of the file already start with {prefix}: to restore an export, use \
                 --prune={prefix} without --prefix"
            )))
        }
        prune => Ok(prune.as_ref().map(|named| named.as_ref().map_or(prefix, String::as_bytes))),
    }
}

pub(crate) fn delete(
    out: &mut Output,
    join: impl FnOnce() -> Result<Visit>,
    prefix: &[u8],
    is_dry: bool,
    quorum: Quorum,
) -> Result {
    let visit = &start(join)?;
    let mut gone = keys(visit, prefix)?;
    if gone.is_empty() {
        return Err(nothing_to_delete(&format!("no shared key starts with {}", quoted(prefix))));
    }
    spare_totals(visit, &mut gone)?;
    let edits = Vec::from_iter(gone.iter().map(|key| Edit::Delete(key)));
    if edits.is_empty() {
        Err(Failure::new(Code::No, format!("only totals start with {}", quoted(prefix))))
    } else if is_dry {
        print(out, visit, &edits)
    } else {
        let summary = format!("Deleted {}", count(gone.len(), "key"));
        report(out, &summary, apply(visit, &edits, quorum)?)
    }
}

fn invalid(file: &Path, (line, cause): Invalid) -> Failure {
    Failure::usage(format!("{}, line {line}: {cause}\nNothing was imported.", input::name(file)))
}

fn keys(visit: &Visit, prefix: &[u8]) -> Result<BTreeSet<Vec<u8>>> {
    Ok(entries::list(&complete_view(visit)?, None, prefix)?.into_iter().map(|it| it.key).collect())
}

/// Prints the edits that would change something.
fn print(out: &mut Output, visit: &Visit, edits: &[Edit<'_>]) -> Result {
    let view = visit.host().view()?;
    let merging = keys_with_new_totals(visit, edits)?;
    for edit in edits {
        let (name, value) = match (*edit, entries::get(&view, None, edit.key())?) {
            (Edit::Set(new), Some(old)) if *new == old => continue,
            (Edit::Set(new), old) => (old.map_or("add", |_| "change"), Some(&*new.value)),
            (Edit::Merge(new), _) if !merging.contains(&new.key) => continue,
            (Edit::Merge(new), _) => ("merge", Some(&*new.value)),
            (Edit::Delete(_), _) => ("delete", None),
        };
        out.change(name, edit.key(), value)?;
    }
    Ok(())
}

/// Tries the merges on a copy of the state. Returns the keys of those that change a total.
fn keys_with_new_totals(visit: &Visit, edits: &[Edit<'_>]) -> Result<BTreeSet<Vec<u8>>> {
    let mut keys = BTreeSet::new();
    if !edits.iter().any(|edit| matches!(edit, Edit::Merge(_))) {
        return Ok(keys);
    }
    let config = visit.host().read(|host| host.config().clone())?;
    let copy = plasmid::Host::restore(&visit.host().snapshot()?, config)?;
    copy.tick()?;
    for edit in edits {
        let Edit::Merge(entry) = edit else { continue };
        let writes_before = copy.read(Host::shared_write_count)?;
        copy.shared().set(&entry.key, &entry.value)?;
        if copy.read(Host::shared_write_count)? > writes_before {
            keys.insert(entry.key.clone());
        }
    }
    Ok(keys)
}

/// Makes the edits. Returns the number of members that have confirmed them.
fn apply(visit: &Visit, edits: &[Edit<'_>], quorum: Quorum) -> Result<usize> {
    let mut done = 0;
    let mut size = STEP_BYTES.0;
    let mut progress = Progress::start(visit.timeout);
    loop {
        let start = Instant::now();
        let mut bytes = 0;
        let fits = |edit: &&Edit<'_>| (bytes < size).then(|| bytes += edit.len()).is_some();
        let step = Vec::from_iter(edits[done..].iter().take(STEP_KEYS).take_while(fits));
        let is_last = done + step.len() == edits.len();
        let all = edits.len();
        let more = step.len();
        *standing() = Some(format!(
            "the first {done} of {all} keys have reached a member, and the next {more} may have \
             arrived: it is safe to run the command again"
        ));
        let write = |host: &mut Host| step.iter().map(|edit| edit.write(host)).collect();
        let writes: Result<Writes> = visit.write(write)?;
        let wait =
            |it| if is_last { confirm(visit, &it, quorum) } else { confirm_step(visit, &it) };
        let confirmed = writes.and_then(wait).map_err(|failure| {
            Failure { code: Code::NotConfirmed, ..failure }.with_details(standing().take())
        })?;
        if is_last {
            return Ok(confirmed);
        }
        done += step.len();
        progress.renew();
        progress.show(&format!("{done} of {} keys have reached a member", edits.len()));
        // A step should take a third of the timeout.
        let factor = visit.timeout.div_duration_f64(3 * start.elapsed()).min(8.0);
        size = ((bytes as f64 * factor) as usize).clamp(STEP_BYTES.0, STEP_BYTES.1);
    }
}

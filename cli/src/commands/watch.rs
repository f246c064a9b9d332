//! `plasmid watch`.

mod handler;

use std::collections::BTreeSet;
use std::time::Duration;

use plasmid::Change;

use crate::args::Watch;
use crate::failure::{Code, Failure, Result};
use crate::output::{Output, tell};
use crate::text;
use crate::visit::Visit;

/// The interval at which an idle watch checks its connections.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The pause between two searches for a lost cluster.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Reports changes until the process is ended. `join` starts a visitor.
pub(crate) fn run(out: &mut Output, join: impl Fn() -> Result<Visit>, args: &Watch) -> Result {
    follow(out, join()?, args, args.updates)?;
    loop {
        tell("lost the cluster, and will continue when it is back");
        // The cluster may come back with another state, so only a new visitor sees it correctly.
        let visit = loop {
            match join() {
                Err(Failure { code: Code::NoCluster, .. }) => std::thread::sleep(RETRY_PAUSE),
                result => break result?,
            }
        };
        tell("found the cluster again");
        report(out, args, &Change::Reset)?;
        follow(out, visit, args, false)?;
    }
}

/// Reports changes until the visitor has lost its last connection.
fn follow(out: &mut Output, visit: Visit, args: &Watch, skips_state: bool) -> Result {
    let prefix = args.prefix.as_deref().unwrap_or_default().as_encoded_bytes();
    let mut changes = visit.host().watch().prefix(prefix);
    let mut selection = Selection { args, visitor: visit.id()?, owners: BTreeSet::new() };
    while skips_state && let Some(item) = changes.try_next()? {
        selection.admits(&item.change());
    }
    loop {
        if changes.buffered() == 0 {
            out.flush()?;
        }
        match changes.next_timeout(CHECK_INTERVAL)? {
            Some(item) if selection.admits(&item.change()) => report(out, args, &item.change())?,
            None if visit.node.stats().peers == 0 => break,
            _ => {}
        }
    }
    visit.end();
    Ok(())
}

fn report(out: &mut Output, args: &Watch, change: &Change<'_>) -> Result {
    match args.command.split_first() {
        Some((program, arguments)) => handler::run(program, arguments, change),
        None => print(out, change),
    }
}

/// Decides which changes the user has asked for.
struct Selection<'a> {
    args: &'a Watch,
    visitor: Vec<u8>,
    /// The members that have had an own key with the prefix.
    owners: BTreeSet<Vec<u8>>,
}

impl Selection<'_> {
    fn admits(&mut self, change: &Change<'_>) -> bool {
        let Watch { prefix, shared, member, .. } = self.args;
        let (origin, member) = (change.origin(), member.as_ref().map(|id| id.as_encoded_bytes()));
        let id = origin.participant;
        if *change == Change::Reset {
            return true;
        }
        if origin.is_shared {
            return member.is_none();
        }
        if *shared || id == self.visitor || member.is_some_and(|member| member != id) {
            return false;
        }
        if prefix.is_none() {
            return true;
        }
        // A member's keys go with it, so a reader of these keys must hear of its state.
        match change {
            Change::Leave(_) | Change::Evict(_) | Change::Replace(_) => self.owners.remove(id),
            Change::Set { .. } => {
                self.owners.insert(id.to_vec());
                true
            }
            _ => self.owners.contains(id),
        }
    }
}

fn print(out: &mut Output, change: &Change<'_>) -> Result {
    let (origin, name) = (change.origin(), change.name().as_bytes());
    let member = Some(origin.participant).filter(|id| !id.is_empty());
    if !out.is_json {
        let owner = if origin.is_shared { Some(&b"shared"[..]) } else { member };
        let fields = [Some(name), owner, change.key(), change.value()];
        return out.fields(&fields.into_iter().flatten().collect::<Vec<_>>());
    }
    let fields = [
        ("change", Some(name)),
        ("member", member),
        ("key", change.key()),
        ("value", change.value()),
    ];
    let mut object = text::object(fields.into_iter().filter_map(|(name, it)| Some((name, it?))));
    if change.key().is_some() {
        object["shared"] = origin.is_shared.into();
    }
    out.json(&object)
}

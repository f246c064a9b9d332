//! `plasmid watch`.

mod handler;
mod runner;
mod settled;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use plasmid::Change;
use serde_json::Value;

use crate::args::Watch;
use crate::commands::watch::runner::Runner;
use crate::commands::watch::settled::Settled;
use crate::failure::{Code, Failure, Result};
use crate::output::{Output, tell};
use crate::visit::Visit;
use crate::{sys, text};

/// The interval at which an idle watch checks its connections.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The delay between two searches for a lost cluster.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Reports changes until the process is ended. `join` starts a visitor.
pub(crate) fn run(out: &mut Output, join: impl Fn() -> Result<Visit>, args: &Watch) -> Result {
    sys::pass_signals_on(|| ()).map_err(Failure::signals)?;
    let mut reporter = Reporter { out, args, runner: Runner::new(&args.command, args.run_timeout) };
    let mut visit = match join() {
        Err(Failure { code: Code::NoCluster, message }) if args.wait => {
            tell(&format!("waiting for the cluster: {message}"));
            search(&join)?
        }
        result => result?,
    };
    let mut settled = args.settle.map(Settled::new);
    let mut skips_state = args.updates;
    loop {
        match &mut settled {
            Some(settled) => reporter.follow_bursts(&visit, settled, skips_state)?,
            None => reporter.follow(&visit, skips_state)?,
        }
        visit.end();
        tell("lost the cluster, and will continue when it is back");
        // The cluster may come back with another state, so only a new visitor sees it correctly.
        visit = search(&join)?;
        skips_state = false;
        tell("found the cluster again");
        if settled.is_none() {
            reporter.report(&Change::Reset)?;
        }
    }
}

fn search(join: impl Fn() -> Result<Visit>) -> Result<Visit> {
    loop {
        match join() {
            Err(Failure { code: Code::NoCluster, .. }) => std::thread::sleep(RETRY_DELAY),
            result => return result,
        }
    }
}

/// Prints changes, or runs the command for them.
struct Reporter<'a> {
    out: &'a mut Output,
    args: &'a Watch,
    runner: Option<Runner<'a>>,
}

impl Reporter<'_> {
    fn prefix(&self) -> &[u8] {
        self.args.prefix.as_deref().unwrap_or_default().as_encoded_bytes()
    }

    /// Reports each change, until the visitor has lost its last connection.
    fn follow(&mut self, visit: &Visit, skips_state: bool) -> Result {
        let args = self.args;
        let mut changes = visit.host().watch().prefix(self.prefix());
        let mut selection = Selection { args, visitor: visit.id()?, owners: BTreeSet::new() };
        while skips_state && let Some(item) = changes.try_next()? {
            selection.admits(&item.change());
        }
        loop {
            if changes.buffered() == 0 {
                self.out.flush()?;
                sys::reap_orphans();
            }
            match changes.next_timeout(CHECK_INTERVAL)? {
                Some(item) if selection.admits(&item.change()) => self.report(&item.change())?,
                None if visit.node.stats().peers == 0 => return Ok(()),
                _ => {}
            }
        }
    }

    /// Like [`follow`](Reporter::follow), but reports the net effect of each burst.
    fn follow_bursts(
        &mut self,
        visit: &Visit,
        keys: &mut Settled,
        mut skips_state: bool,
    ) -> Result {
        let member = self.args.member.as_ref().map(|id| id.as_encoded_bytes());
        let host = visit.host();
        let news = visit.host().news()?;
        let mut views = vec![host.shared().live(self.prefix())?.diffs()?];
        if !self.args.shared {
            views.push(host.live(self.prefix())?.diffs()?);
        }
        keys.restart(Instant::now());
        loop {
            for view in &mut views {
                keys.add(view.try_next()?.unwrap_or_default(), member, Instant::now());
            }
            if std::mem::take(&mut skips_state) {
                keys.on_reported();
            }
            // A visitor that is cut off sees all members fail. That is no real change.
            if visit.node.stats().peers == 0 {
                return Ok(());
            } else if keys.left(Instant::now()).is_zero() {
                match self.report_burst(&keys.changes())? {
                    true => keys.on_reported(),
                    false => keys.on_failed(Instant::now()),
                }
            }
            sys::reap_orphans();
            news.wait(Some(keys.left(Instant::now()).min(CHECK_INTERVAL)))?;
        }
    }

    fn report(&mut self, change: &Change<'_>) -> Result {
        match &mut self.runner {
            Some(runner) => handler::run(runner, change),
            None => print(self.out, change),
        }
    }

    /// Returns `false` if the command has failed.
    fn report_burst(&mut self, changes: &[Change<'_>]) -> Result<bool> {
        if !changes.is_empty()
            && let Some(runner) = &mut self.runner
        {
            let lines = String::from_iter(changes.iter().map(|it| text::json(&json(it)) + "\n"));
            let subject = text::count(changes.len(), "change");
            return runner.run(runner.command(), lines.into(), &subject);
        }
        changes.iter().try_for_each(|change| print(self.out, change))?;
        self.out.flush().map(|()| true)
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
        let origin = change.origin();
        let member = member.as_ref().map(|id| id.as_encoded_bytes());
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
    if out.is_json {
        return out.json(&json(change));
    }
    let owner = if change.origin().is_shared { Some(&b"shared"[..]) } else { member(change) };
    let fields = [Some(change.name().as_bytes()), owner, change.key(), change.value()];
    out.fields(&fields.into_iter().flatten().collect::<Vec<_>>())
}

fn member<'a>(change: &Change<'a>) -> Option<&'a [u8]> {
    Some(change.origin().participant).filter(|id| !id.is_empty())
}

fn json(change: &Change<'_>) -> Value {
    let fields = [
        ("change", Some(change.name().as_bytes())),
        ("member", member(change)),
        ("key", change.key()),
        ("value", change.value()),
    ];
    let mut object = text::object(fields.into_iter().filter_map(|(name, it)| Some((name, it?))));
    if change.key().is_some() {
        object["shared"] = change.origin().is_shared.into();
    }
    object
}

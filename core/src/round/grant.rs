//! Restricts which updates a peer gets. The host sets the restrictions, and a round applies them.

use alloc::vec::Vec;

use crate::ground::membership::Status;
use crate::maps::catch_up::Sendable;
use crate::maps::log::subject::Subject;
use crate::maps::perishable::Cutoff;
use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::bounds::EVICTED;
use crate::wire::entry::{Body, Entry};
use crate::wire::scope::Scope;

/// A filter on the updates that a peer lacks. Only those that pass go into the answer.
#[derive(Debug)]
pub(crate) struct Grant {
    /// If set, the peer gets only these keys. The answer needs a [narrowed](View::narrowed) view.
    pub(crate) scope: Option<Scope>,
    /// Whether the peer gets only evictions, and the writes of this host.
    pub(crate) only_own_writes: bool,
    /// Whether shared keys go first if not all updates fit.
    pub(crate) shared_first: bool,
    /// If set, the peer gets no old *perishable* updates, which carry the broadcasts of programs.
    pub(crate) cutoff: Option<Cutoff>,
}

impl Grant {
    /// Whether the peer may get any of these updates.
    pub(super) fn allows(&self, view: &View, missing: &Missing<'_>) -> bool {
        let is_own = || {
            missing.payload == Payload::HeaderOnly(EVICTED)
                || missing.short == view.own_short()
                || missing.copy.write().is_some_and(|write| write.writer == view.id())
        };
        !self.only_own_writes || is_own()
    }

    /// Removes the updates of each map that `scope` or `cutoff` excludes. `excerpts` owns the bytes
    /// of the remaining updates, and `missing` borrows them.
    pub(super) fn cut<'a>(
        &self,
        view: &View,
        missing: &mut [Missing<'a>],
        excerpts: &'a mut Vec<Option<Vec<u8>>>,
        budget: usize,
    ) {
        if self.scope.is_none() && self.cutoff.is_none() {
            return;
        }
        excerpts.extend(missing.iter_mut().map(|missing| {
            if let Some(scope) = &self.scope
                && let Some(entries) = excerpt(missing, view, scope, budget)
            {
                return Some(entries);
            }
            let label = missing.label.as_mut()?;
            Some(join(label.cut(&view.copies, missing.updates.clone(), self.cutoff?)?, budget))
        }));
        for (missing, excerpt) in missing.iter_mut().zip(excerpts) {
            if let Some(entries) = excerpt {
                missing.updates = Sendable::of(entries);
            }
        }
    }
}

/// Returns only the missing entries with keys in `scope` or with the owner's card (its addresses
/// and other metadata), or `None` to send all. The peer takes the other entries to be overwritten.
///
/// The entries end once they exceed `budget`. So the message omits some, and the peer asks for the
/// rest.
fn excerpt(missing: &Missing<'_>, view: &View, scope: &Scope, budget: usize) -> Option<Vec<u8>> {
    let Held::Map(copy) = missing.copy else { return None };
    if copy.status != Status::Present {
        return None;
    }
    let first = missing.updates.first()?.version;
    match scope {
        Scope::Prefix(prefix) if prefix.is_empty() => None,
        Scope::Prefix(_) | Scope::Prefixes(_) | Scope::Totals => {
            let is_needed = |entry: &Entry<'_>| {
                matches!(entry.body, Body::Card(_)) || entry.ops().any(|op| scope.has(op.key))
            };
            Some(join(missing.updates.clone().filter(is_needed), budget))
        }
        Scope::Key(key) => {
            let mut newest = [Subject::Card, Subject::Key(key)].map(|subject| {
                let version = copy.log.find(subject, &view.copies.hasher)?.version;
                copy.sendable_after(version.max(first) - 1)
                    .next()
                    .filter(|it| it.version == version)
            });
            newest.sort_by_key(|entry| entry.map(|entry| entry.version));
            Some(join(newest.into_iter().flatten(), budget))
        }
    }
}

fn join<'a>(mut entries: impl Iterator<Item = Entry<'a>>, budget: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while bytes.len() <= budget
        && let Some(entry) = entries.next()
    {
        bytes.extend_from_slice(entry.bytes);
    }
    bytes
}

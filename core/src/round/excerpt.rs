//! Picks the entries of a map that a visitor with a [`Scope`] gets: the card, the departure, and
//! those about its keys. To the visitor, the others look replaced.

use alloc::vec::Vec;

use crate::maps::log::subject::Subject;
use crate::maps::status::Status;
use crate::round::compare::Missing;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::entry::{Body, Entry};
use crate::wire::scope::Scope;

impl Missing<'_> {
    /// Returns the entries that replace `updates`, if any do. They end once they exceed `budget`,
    /// so that the message omits some, and the visitor asks for the rest.
    pub(crate) fn excerpt(&self, view: &View, scope: &Scope, budget: usize) -> Option<Vec<u8>> {
        let Held::Map(copy) = self.copy else { return None };
        let first = self.updates.first().filter(|_| copy.status == Status::Present)?.version;
        match scope {
            Scope::Prefix(prefix) if prefix.is_empty() => None,
            Scope::Prefix(_) => {
                let is_needed = |entry: &Entry<'_>| {
                    matches!(entry.body, Body::Card(_)) || entry.ops().any(|op| scope.has(op.key))
                };
                Some(join(self.updates.clone().filter(is_needed), budget))
            }
            Scope::Key(key) => {
                let mut newest = [Subject::Card, Subject::Key(key)].map(|subject| {
                    let version = copy.log.find(subject, &view.hasher)?.1.version;
                    copy.sendable_after(version.max(first) - 1)
                        .next()
                        .filter(|it| it.version == version)
                });
                newest.sort_unstable_by_key(|entry| entry.map(|entry| entry.version));
                Some(join(newest.into_iter().flatten(), budget))
            }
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

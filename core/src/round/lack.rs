//! The updates that a peer lacks. If it still lacks one after a complete round, it has refused it.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::state::view::View;
use crate::wire::bounds::EVICTED;
use crate::wire::ledger::LedgerObjection;
use crate::wire::short::ShortId;

/// Some updates or the eviction of one participant, or one write of a shared key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lack {
    /// The short id and generation of a participant, or the short id and version of a shared key.
    pub subject: (ShortId, u64),
    /// The version that the peer has.
    pub from: u64,
    /// The version that this host has.
    pub to: u64,
    /// Whether the subject is a shared key.
    pub is_shared: bool,
}

impl Lack {
    /// The peer holds a value whose delete is forgotten. The objection is no update that the peer
    /// could refuse, so `from` equals `to`.
    pub(crate) const fn of_delete(&LedgerObjection { key, version, .. }: &LedgerObjection) -> Lack {
        Lack { subject: (key, version), from: version, to: version, is_shared: true }
    }

    pub(crate) fn of(Missing { short, copy, payload, .. }: &Missing<'_>) -> Option<Lack> {
        // Do not count a stub, which is an expired write without its value. A peer whose clock is
        // behind ignores a stub for a while, and loses nothing by that.
        if copy.write().is_some_and(|write| write.is_stub()) {
            return None;
        }
        let is_shared = copy.is_key();
        let copy = copy.head();
        let (from, to) = match payload {
            _ if is_shared => (0, copy.max_version),
            Payload::HeaderOnly(EVICTED) => (0, EVICTED),
            _ => (payload.start()?, copy.max_version),
        };
        let subject = (*short, if is_shared { to } else { copy.generation });
        Some(Lack { subject, from, to, is_shared })
    }
}

/// What a peer has lacked in one round on a stream.
#[derive(Debug, Default)]
pub struct Lacks {
    /// The highest version of a shared key at the first message.
    newest: Option<u64>,
    /// Of the shared writes after `newest`, only the first is listed.
    listed: Vec<Lack>,
    has_later_write: bool,
    /// Whether the peer has said that it has skipped a write of this host.
    pub(crate) has_peer_skipped: bool,
}

impl Lacks {
    /// Adds what the peer lacks according to one message. `newest` is the highest version of a
    /// shared key. Of the shared writes made during the round, this keeps only the first, so that a
    /// busy writer cannot grow the list without end.
    pub fn add(&mut self, lacks: Vec<Lack>, newest: u64) {
        let newest = *self.newest.get_or_insert(newest);
        for lack in lacks {
            let is_later_write = lack.is_shared && lack.to > newest;
            if is_later_write && self.has_later_write {
                continue;
            }
            self.has_later_write |= is_later_write;
            self.listed.push(lack);
        }
    }

    /// All that was added and kept.
    pub fn listed(&self) -> &[Lack] {
        &self.listed
    }

    /// Whether the peer may lack a write of this host that this round has offered, although `next`
    /// shows no refusal of it. The peer has acknowledged the version `acked` of the own map.
    pub(crate) fn leave_doubt(&self, next: &Lacks, view: &View, acked: u64) -> bool {
        let refused = self.refused(next);
        // An entry can have been replaced and removed before it was sent. The peer's version then
        // passes that entry, but its acknowledgement does not.
        if let Some(offered) = self.of_own_map(view)
            && next.of_own_map(view).is_some()
            && acked < offered.to
            && !refused.contains(&view.own_short())
        {
            return true;
        }
        // A refused key that was written again looks like a new write.
        next.has_peer_skipped
            && self.listed.iter().any(|lack| lack.is_shared && is_own(view, lack.subject.0))
            && !refused.iter().any(|short| is_own(view, *short))
    }

    /// Whether the peer has sent a value whose delete is forgotten.
    pub(crate) fn has_dead_value(&self) -> bool {
        self.listed.iter().any(|lack| lack.is_shared && lack.from == lack.to)
    }

    /// Whether the peer has more of this host's map in `next`, and still lacks some of it.
    pub(crate) fn has_own_map_advanced(&self, next: &Lacks, view: &View) -> bool {
        match (self.of_own_map(view), next.of_own_map(view)) {
            (Some(before), Some(after)) => before.from < after.from,
            _ => false,
        }
    }

    pub(crate) fn remove_own_map(&mut self, view: &View) {
        self.listed.retain(|lack| lack.is_shared || lack.subject.0 != view.own_short());
    }

    fn of_own_map(&self, view: &View) -> Option<&Lack> {
        self.listed.iter().find(|lack| !lack.is_shared && lack.subject.0 == view.own_short())
    }

    /// Returns the subjects that this round has offered, and that the peer still lacks in `next`.
    pub fn refused(&self, next: &Lacks) -> Vec<ShortId> {
        // A round offers at least what the host had when it first found the subject lacking.
        let lacks = next.listed.iter().rev().map(|lack| (lack.subject, (lack.from, None)));
        // `collect` keeps the last entry of a subject, which is the first one in the round.
        let mut lacked: BTreeMap<_, (u64, Option<u64>)> = lacks.collect();
        for lack in &self.listed {
            if let Some((_, offered)) = lacked.get_mut(&lack.subject) {
                offered.get_or_insert(lack.to);
            }
        }
        let refused = lacked.into_iter().filter(|(_, (held, offered))| Some(*held) < *offered);
        refused.map(|((short, _), _)| short).collect()
    }
}

/// Whether a subject is this host's map, or a shared key that it has written.
pub(crate) fn is_own(view: &View, short: ShortId) -> bool {
    let write = view.held(short).and_then(|held| held.write());
    short == view.own_short() || write.is_some_and(|write| write.writer == view.id())
}

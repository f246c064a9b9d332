//! Decides what becomes of a shared write that arrives from a peer or from a file. `rank` and
//! `verdict` are pure decision tables. [`incoming`](super::incoming) acts on the result.
//!
//! A peer keeps what this host refuses, but a file may have the last copy. So the host keeps a
//! doubtful write from a file, and *withholds* it: it does not gossip it.

use core::cmp::Ordering;

use crate::error::Limit;
use crate::shared::key::Withheld;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteSource {
    Peer,
    /// A state file, a snapshot, or a file of a data directory.
    File,
}

/// Whether there is a reason to distrust the new write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trust {
    Sound,
    /// Its time is too far ahead of this host's clock.
    Ahead,
    /// It was deleted or replaced, by a write that hosts have since forgotten.
    Dead,
}

impl Trust {
    /// The reason to withhold the write if it is stored, or `None` to gossip it.
    pub(super) const fn mark(self) -> Option<Withheld> {
        match self {
            Trust::Sound => None,
            Trust::Ahead => Some(Withheld::Ahead),
            Trust::Dead => Some(Withheld::Dead),
        }
    }
}

/// The facts about a new write and the write that the host holds for the same key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Contest {
    /// The new write compared with the held one, by version and then by tie-breaker.
    pub(super) order: Ordering,
    /// Why the host withholds the held write, if it does.
    pub(super) held_mark: Option<Withheld>,
    /// Whether the held write is too far ahead of the clock now. The clock may have been set back
    /// since it was stored.
    pub(super) is_held_ahead: bool,
    /// Whether the held write is a *stub*, whose value was freed as expired, and the new one has
    /// a value that may still be live.
    pub(super) restores_value: bool,
}

/// How the new write fares against the held one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rank {
    /// It is newer than a held write.
    Wins,
    /// It is the key's first write here, or the held write does not count against it.
    Unopposed,
    Loses,
}

/// The first table. The first row that matches applies.
pub(super) fn rank(source: WriteSource, trust: Trust, contest: Contest) -> Rank {
    use Trust::{Ahead, Dead, Sound};
    use WriteSource::{File, Peer};

    let Contest { order, held_mark, is_held_ahead, restores_value } = contest;
    match (order, source, trust, held_mark) {
        (Ordering::Greater, ..) => Rank::Wins,
        // To peers, a withheld key is absent. They would send their write for ever if it lost.
        (_, Peer, _, Some(_)) => Rank::Unopposed,
        // The key was written again after the clock was corrected.
        (_, File, Sound, Some(Withheld::Ahead)) => Rank::Unopposed,
        (_, File, Sound, _) if is_held_ahead => Rank::Unopposed,
        // A file stores the same write again when the reason to withhold it has changed.
        (Ordering::Equal, File, Ahead | Dead, mark) if mark != trust.mark() => Rank::Unopposed,
        (Ordering::Equal, File, Ahead | Dead, _) => Rank::Loses,
        (Ordering::Equal, ..) if restores_value => Rank::Unopposed,
        _ => Rank::Loses,
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteVerdict {
    /// Store the write, with the [mark](Trust::mark) of its trust.
    Store,
    /// Keep the held write. Totals (cluster-wide counters) still see the loser, as they merge both.
    KeepHeld,
    /// Drop the write, and raise the host's highest forgotten version to that of the write.
    Forget,
    /// Drop the write, and tell the peer that it is dead.
    Object,
    /// Drop the write, because of this limit. The peer offers it again. For `state_bytes`, the
    /// callers first free expired values and old broadcasts, and ask for another verdict.
    RefuseLimit(Limit),
    /// Drop the write, and tell the writer that its clock is ahead. The peer offers it again.
    RefuseAhead,
}

/// The second table. The first row that matches applies. `is_kept` is false for a delete or an
/// expired write that is too old for hosts to remember. `exceeds` is a limit of this host that
/// storing the write would exceed.
pub(super) fn verdict(
    source: WriteSource,
    trust: Trust,
    rank: Rank,
    is_kept: bool,
    exceeds: Option<Limit>,
) -> WriteVerdict {
    use Rank::{Loses, Unopposed};
    use Trust::{Ahead, Dead, Sound};
    use WriteSource::{File, Peer};

    match (rank, source, trust, is_kept, exceeds) {
        (Loses, ..) => WriteVerdict::KeepHeld,
        // Only an unopposed write is forgotten. One that wins must remove the older value.
        (Unopposed, _, Sound, false, _) => WriteVerdict::Forget,
        (_, File, ..) => WriteVerdict::Store,
        (_, Peer, Dead, ..) => WriteVerdict::Object,
        (_, Peer, Ahead, ..) => WriteVerdict::RefuseAhead,
        // Limits come last, so that the host frees memory only for a write that it would accept.
        (_, Peer, Sound, _, Some(limit)) => WriteVerdict::RefuseLimit(limit),
        (_, Peer, Sound, _, None) => WriteVerdict::Store,
    }
}

#[cfg(test)]
mod tests;

//! Notices when a host brings values back from its store whose deletes the cluster has forgotten.
//!
//! The [ledger](super::ledger) records which values were deleted or replaced, and drops records
//! when it is full. Its host then cannot tell a deleted value from one that has never arrived, and
//! accepts both. The sender cannot tell either, so it warns.
//!
//! A stored value is *suspect* if a peer with such a ledger lacks it, and has forgotten later
//! writes. That peer may still *object*: report that the value was deleted. So the sender counts
//! its suspects for the warning only once the two hosts *agree*: the sender has all of the peer's
//! values, and the peer lacks no suspect.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::mem;

use crate::shared::key::SharedKey;
use crate::shared::losses::AffectedKeys;
use crate::shared::spans::may_have_overflowed;
use crate::shared::view::SharedView;
use crate::wire::extensions::Extensions;
use crate::wire::ledger::LedgerSection;
use crate::wire::message::{Kind, Message, Sender};
use crate::wire::short::ShortId;

/// The version of a value, and the short id of its key.
pub(crate) type Value = (u64, ShortId);

/// Returns the suspects among the keys that a peer lacks. `bound` is that of
/// [`Revivals::bound`].
pub(crate) fn suspects<'a>(
    lacked: impl Iterator<Item = (ShortId, SharedKey<'a>)>,
    bound: u64,
) -> Vec<Value> {
    let mut values = Vec::new();
    for (short, key) in lacked {
        if key.version < bound && key.write().is_some_and(|write| write.is_permanent()) {
            values.push((key.version, short));
        }
    }
    values
}

#[derive(Debug, Default)]
pub(super) struct Revivals {
    /// The highest version from a store. It is 0 again once the host agrees with a peer that has
    /// forgotten later writes.
    newest_stored: u64,
    /// For each peer with a full ledger, by its nonce (a random process id): the highest version
    /// that it has forgotten. Only the first messages of a round tell that. It is kept until the
    /// hosts agree.
    peers: BTreeMap<u64, u64>,
    suspects: BTreeSet<Value>,
    /// The highest version that a peer which lacks suspects has forgotten.
    forgotten: u64,
    /// The suspects to which no peer has objected.
    pub(super) revived: AffectedKeys,
}

impl Revivals {
    /// Records that a write was loaded from a data directory, state file or snapshot.
    pub(super) fn note_stored(&mut self, version: u64) {
        self.newest_stored = self.newest_stored.max(version);
    }

    /// Records whether the sender of a message has a full ledger.
    pub(super) fn note_ledger(&mut self, message: &Message<'_>) {
        if self.newest_stored > 0
            && message.kind != Kind::Ack
            && let Some(LedgerSection { outline, page: Some(page) }) = Extensions::ledger(message)
            && may_have_overflowed(outline)
        {
            self.peers.insert(message.sender.nonce, page.forgotten);
        }
    }

    /// The values below this version are suspect if the peer lacks them.
    pub(super) fn bound(&self, peer: &Sender<'_>) -> u64 {
        let forgotten = self.peers.get(&peer.nonce).copied().unwrap_or(0);
        forgotten.min(self.newest_stored.saturating_add(1))
    }

    /// Records the [`suspects`] that a peer lacks.
    pub(super) fn note_suspects(&mut self, peer: &Sender<'_>, suspects: &[Value]) {
        self.suspects.extend(suspects);
        self.forgotten = self.forgotten.max(self.peers.get(&peer.nonce).copied().unwrap_or(0));
    }

    /// Records that the host has all values of a peer, and that the peer lacks no suspect. The peer
    /// has `forgotten` writes up to this version.
    pub(super) fn on_agreement(&mut self, view: &SharedView, peer: &Sender<'_>, forgotten: u64) {
        self.peers.remove(&peer.nonce);
        // Ignore a peer that has forgotten less: it may have loaded the same outdated store.
        if self.forgotten <= forgotten {
            self.count_suspects(view);
            if self.newest_stored < forgotten {
                (self.newest_stored, self.peers) = Default::default();
            }
        }
    }

    fn count_suspects(&mut self, view: &SharedView) {
        for (version, short) in mem::take(&mut self.suspects) {
            if let Some(key) = view.get(short).filter(|it| it.gossiped_version() == version) {
                self.revived.add(key.key);
            }
        }
    }
}

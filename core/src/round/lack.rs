//! The updates that a peer lacks. If it still lacks one after a complete round, it has refused it.

use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::wire::bounds::EVICTED;
use crate::wire::ledger::Objection;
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
    pub(crate) const fn of_delete(&Objection { key, version, .. }: &Objection) -> Lack {
        Lack { subject: (key, version), from: version, to: version, is_shared: true }
    }

    pub(crate) fn of(Missing { short, copy, payload, .. }: &Missing<'_>) -> Option<Lack> {
        // Do not count a stub, which is an expired write without its value. A peer whose clock is
        // behind ignores a stub for a while, and loses nothing by that.
        if copy.write().is_some_and(|write| write.is_stub()) {
            return None;
        }
        let (copy, is_shared) = (copy.head(), copy.is_key());
        let (from, to) = match payload {
            _ if is_shared => (0, copy.max_version),
            Payload::HeaderOnly(EVICTED) => (0, EVICTED),
            _ => (payload.start()?, copy.max_version),
        };
        let subject = (*short, if is_shared { to } else { copy.generation });
        Some(Lack { subject, from, to, is_shared })
    }
}

//! The updates that a peer lacks. If it still lacks one after a complete round, it has refused it.

use crate::round::compare::Missing;
use crate::round::decide::Payload;
use crate::wire::bounds::EVICTED;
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
    pub(crate) fn of(Missing { short, copy, payload, .. }: &Missing<'_>) -> Option<Lack> {
        // Do not count a stub, which is an expired write without its value. A peer whose clock is
        // behind ignores a stub for a while, and loses nothing by that.
        if copy.write().is_some_and(|write| write.is_stub()) {
            return None;
        }
        let (copy, is_shared) = (copy.head(), copy.is_key());
        let to = copy.max_version;
        match *payload {
            _ if is_shared => Some(Lack { subject: (*short, to), from: 0, to, is_shared }),
            Payload::Updates(from) | Payload::WithKeepList { from, .. } => {
                Some(Lack { subject: (*short, copy.generation), from, to, is_shared })
            }
            Payload::HeaderOnly(EVICTED) => {
                Some(Lack { subject: (*short, copy.generation), from: 0, to: EVICTED, is_shared })
            }
            Payload::HeaderOnly(_) => None,
        }
    }
}

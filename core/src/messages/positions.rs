//! The last message that this host has seen of each *origin*, which is a sending process. This
//! *position* outlasts the map and the id of the sender, so no message arrives twice.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::maps::senders::Senders;
use crate::wire::ages::MessageStamp;

/// The maximum number of positions beyond one for each sender whose map the host holds.
const MAX_SPARE: usize = 16_384;

#[derive(Debug, Default)]
pub(super) struct SenderPosition {
    pub(super) last: MessageStamp,
    /// The last message that readers were told is missing, on a peer's word. It may still arrive.
    pub(super) reported: MessageStamp,
    /// The host keeps this position until this uptime, even if it holds no map of the origin.
    pub(super) until_us: u64,
}

impl SenderPosition {
    pub(super) fn is_before(&self, stamp: MessageStamp) -> bool {
        stamp.number > 0
            && (self.last.generation, self.last.number) < (stamp.generation, stamp.number)
    }

    /// Whether messages are missing between the position and the later message `stamp`. In a new
    /// generation of the sender's map, numbers are expected from 1 if they have gone back. The
    /// sender has then restored a snapshot.
    pub(super) fn has_gap_to(&self, stamp: MessageStamp) -> bool {
        let is_anew = stamp.number <= self.last.number && self.last.generation < stamp.generation;
        stamp.number - 1 > if is_anew { 0 } else { self.last.number }
    }
}

#[derive(Debug, Default)]
pub(super) struct Positions(BTreeMap<u64, SenderPosition>);

impl Positions {
    pub(super) fn of(&mut self, origin: u64) -> &mut SenderPosition {
        self.0.entry(origin).or_default()
    }

    /// Forgets the positions of the origins that have been gone for long.
    pub(super) fn prune(&mut self, senders: &Senders, now_us: u64) {
        let used = senders.others.values().chain(&senders.own).map(|sender| sender.origin);
        let used = BTreeSet::from_iter(used.chain(senders.gone.iter().map(|it| it.last.origin)));
        self.0.retain(|origin, position| now_us < position.until_us || used.contains(origin));
    }

    pub(super) fn keep_bounded(&mut self, senders: &Senders) {
        if self.0.len() > senders.others.len() + MAX_SPARE {
            self.prune(senders, u64::MAX);
        }
    }
}

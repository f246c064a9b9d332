//! Repeats pushes beside a long transfer.
//!
//! Rounds repair lost pushes. But two hosts have none during a transfer, because a round would only
//! find what the transfer is bringing. So in each interval, each end pushes its new changes to the
//! other one again. That push is a call, and is thus repeated until it is answered.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::mem;

use crate::data::Data;
use crate::gossiper::compose::Push;
use crate::round::terms::Terms;
use crate::stream::cursor::Mark;
use crate::wire::short::ShortId;

#[derive(Clone, Copy, Debug)]
struct Progress {
    /// The peer has got a push with the changes up to this mark.
    acked: Mark,
    /// The open call has at least the changes up to this mark.
    sent: Mark,
}

#[derive(Debug)]
pub(super) struct Repeats {
    peers: BTreeMap<ShortId, Progress>,
    /// The marks at the starts of the last two intervals, oldest first.
    starts: [Mark; 2],
}

impl Repeats {
    pub(super) fn new(data: &Data) -> Self {
        Repeats { peers: BTreeMap::new(), starts: [Mark::of(data); 2] }
    }

    /// The changes after this mark are so recent that no round may have followed their push.
    pub(super) const fn recent(&self) -> Mark {
        self.starts[0]
    }

    /// Starts an interval. `busy` has the peers of the long transfers, each with the mark after
    /// which it may lack changes. Returns those that have not acknowledged all changes.
    pub(super) fn start_interval(
        &mut self,
        data: &Data,
        busy: impl Iterator<Item = (ShortId, Mark)>,
    ) -> Vec<ShortId> {
        let end = Mark::of(data);
        self.starts = [self.starts[1], end];
        let before = mem::take(&mut self.peers);
        for (peer, mark) in busy {
            let first = Progress { acked: mark, sent: mark };
            self.peers.insert(peer, before.get(&peer).copied().unwrap_or(first));
        }
        self.peers.iter().filter(|(_, it)| it.acked != end).map(|(peer, _)| *peer).collect()
    }

    /// Returns a push with the changes that `peer` has not acknowledged, if there are any.
    pub(super) fn push(&mut self, data: &Data, peer: ShortId, terms: &Terms) -> Option<Push> {
        let progress = self.peers.get_mut(&peer)?;
        let push = Push::repeated(data, progress.acked, peer, terms);
        if push.is_empty() {
            progress.acked = push.reached;
            return None;
        }
        Some(push)
    }

    /// Records the start of a call with a push.
    pub(super) fn on_call(&mut self, peer: ShortId, push: &Push) {
        if let Some(progress) = self.peers.get_mut(&peer) {
            progress.sent = push.reached;
        }
    }

    /// Records that `peer` has answered that call.
    pub(super) fn on_answer(&mut self, peer: ShortId) {
        if let Some(progress) = self.peers.get_mut(&peer) {
            progress.acked = progress.sent;
        }
    }
}

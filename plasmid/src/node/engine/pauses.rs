//! Pauses a long round while a backlog arrives by another way, unless the round is clearly faster.
//!
//! A *round* compares two nodes' states, and transfers what one lacks in *parts*. A *backlog*
//! consists of changes that wait for a connection. Most rounds are [cut](super::repairs) when they
//! find one. But the first round of a connection must be complete, and so must one for a receipt.
//!
//! Such a round may share the slow link of the backlog, and then only carries a second copy. Or it
//! may go around that link, and then delivers the writes of a closing node in time. Only its speed
//! tells which. So the receiver keeps back its request for the next part, until one of these holds:
//!
//! * The backlog has ended, or has lasted [`MAX_REPAIR_DELAY`].
//! * The last part has come [`ADVANTAGE`] times as fast as all else since the round's first pause.
//! * The pause has lasted [`MAX_PAUSE`] times as long as that part. The round may have other data.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::engine::context::{Command, Context};
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::link::{Link, Part};
use crate::node::engine::siblings::Siblings;
use crate::node::engine::times::{Deadline, MAX_REPAIR_DELAY, QUEUED};

/// Connections that share a link are about equally fast, so a round needs more to go on.
const ADVANTAGE: f64 = 2.0;

/// The longest pause, as a multiple of the time that the last part took.
const MAX_PAUSE: u32 = 32;

/// A node may get a backlog through a relay, which passes on only whole pushes of about this size.
const UNSEEN_BYTES: u64 = 128 << 10;

/// The parts of the engine whose state a pause depends on.
#[derive(Clone, Copy)]
pub(super) struct PauseView<'a> {
    pub(super) layout: &'a Layout,
    pub(super) siblings: &'a Siblings,
    pub(super) is_closing: bool,
}

impl PauseView<'_> {
    /// Whether the round on `link` should give way to a backlog.
    fn must_yield(self, link: &Link, cx: &Context) -> bool {
        // A new node fetches its state on one connection anyway. The requests of a closing node
        // can carry its last writes.
        if !cx.phase.is_settled() || self.is_closing {
            return false;
        }
        let relay = self.layout.relay_link().and_then(|id| cx.links.get(id));
        let relay_lag = Duration::from_millis(relay.map_or(0, |it| it.peer_backlog().lag_ms));
        let others = cx.links.iter().filter(|other| other.id != link.id);
        let age = others.map(|other| other.transfer_age(cx.now)).fold(relay_lag, Duration::max);
        (QUEUED..MAX_REPAIR_DELAY).contains(&age)
    }

    /// The number of bytes that this node has ever received by other ways than `link`.
    fn bytes_beside(self, link: &Link, cx: &Context) -> u64 {
        let all = cx.links.stats().bytes_in + self.siblings.counts().bytes_in;
        all - link.received.map_or(0, |received| received.bytes)
    }
}

/// A round that has paused at least once.
#[derive(Clone, Copy, Debug)]
struct Race {
    /// The time of its first pause, and the bytes that had come by other ways until then.
    started_at: Duration,
    bytes_beside: u64,
    /// Its last part, and the time at which that was complete.
    part: Part,
    part_at: Duration,
}

impl Race {
    /// The end of the pause, if the count of the bytes from other ways stays at `bytes_beside`.
    fn resumes_at(self, bytes_beside: u64) -> Duration {
        let rival_bytes = bytes_beside - self.bytes_beside + UNSEEN_BYTES;
        let parts = ADVANTAGE * rival_bytes as f64 / self.part.bytes as f64;
        let won_at = self.started_at + self.part.time.mul_f64(parts);
        won_at.min(self.part_at + MAX_PAUSE * self.part.time)
    }
}

#[derive(Debug, Default)]
pub(super) struct Pauses {
    races: BTreeMap<LinkId, Race>,
    next_at: Duration,
}

impl Pauses {
    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Pauses a round after a part, if a backlog arrives beside it.
    pub(super) fn on_part(&mut self, link: &Link, part: Part, view: PauseView, cx: &mut Context) {
        // Only a peer that answers pings can keep a paused connection alive.
        if link.ends.is_local() || !link.has_controls() || !view.must_yield(link, cx) {
            return;
        }
        let bytes_beside = view.bytes_beside(link, cx);
        let new = Race { started_at: cx.now, bytes_beside, part, part_at: cx.now };
        let race = self.races.entry(link.id).or_insert(new);
        race.part = part;
        race.part_at = cx.now;
        self.next_at = Duration::ZERO;
        cx.ask(Command::Pause(link.id));
    }

    /// Forgets a round that is complete, or whose connection has closed.
    pub(super) fn on_round_ended(&mut self, link: LinkId) {
        self.races.remove(&link);
    }

    /// Keeps both ends of each paused round from giving up its connection.
    pub(super) fn on_tick(&self, cx: &mut Context) {
        let paused = cx.links.iter().filter(|link| link.is_paused());
        cx.out.extend(paused.map(|link| Command::Ping(link.id)));
    }

    /// Ends the pauses that are over.
    pub(super) fn poll(&mut self, view: PauseView, cx: &mut Context) {
        let mut deadline = Deadline::after(cx.now);
        for (id, race) in &self.races {
            let Some(link) = cx.links.get(*id).filter(|it| it.is_paused()) else { continue };
            let resumes_at = race.resumes_at(view.bytes_beside(link, cx));
            if !view.must_yield(link, cx) || deadline.is_due(resumes_at) {
                cx.ask(Command::Resume(*id));
            }
        }
        self.next_at = deadline.next_at;
    }
}

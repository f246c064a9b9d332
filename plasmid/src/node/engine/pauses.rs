//! Pauses a long round while its changes arrive by another way too, unless it is clearly faster.
//!
//! A *round* compares two nodes' states, and transfers what one lacks in *parts*. A *backlog*
//! consists of changes that wait for a connection. Most rounds are [cut](super::repairs) when they
//! find one. But the first round of a connection must be complete, and so must one for a receipt.
//!
//! Such a round may share the slow link of the backlog, and then only carries a second copy. Or it
//! may go around that link, or have other changes, and then delivers the writes of a closing node
//! in time. So only a round with a *rival* pauses: changes of the same writer that come by another
//! way. The receiver then keeps back its request for the next part, until one of these holds:
//!
//! * The backlog has ended, or has lasted [`MAX_REPAIR_DELAY`]. One round of each writer then
//!   resumes, and the others wait for it.
//! * The last part has come [`ADVANTAGE`] times as fast as the rival, since the first pause.
//! * The pause has lasted [`MAX_PAUSE`] times as long as that part.
//! * The node is closing, and the request carries updates for the peer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::wire::ShortId;

use crate::node::engine::context::{Command, Context};
use crate::node::engine::io::LinkId;
use crate::node::engine::layout::Layout;
use crate::node::engine::links::Arrival;
use crate::node::engine::links::link::{Link, Speed};
use crate::node::engine::times::{Deadline, MAX_REPAIR_DELAY, QUEUED, TOO_SLOW};

/// Connections that share a link are about equally fast, so a round needs more to go on.
const ADVANTAGE: f64 = 2.0;

/// The longest pause, as a multiple of the time that the last part took.
const MAX_PAUSE: u32 = 32;

/// A rival starts with this lead, because its changes show only when a whole push has arrived.
const PUSH_BYTES: usize = 128 << 10;

/// A round that has paused at least once.
#[derive(Clone, Copy, Debug)]
struct Race {
    started_at: Duration,
    /// The writer of most updates in the last part that had any.
    writer: ShortId,
    rival_bytes: usize,
    /// The speed of the last part, and the time at which that was complete.
    speed: Speed,
    part_at: Duration,
}

impl Race {
    /// The end of the pause, unless the rival brings more.
    fn resumes_at(self) -> Duration {
        let parts = ADVANTAGE * self.rival_bytes as f64 / self.speed.bytes as f64;
        let won_at = self.started_at + self.speed.time.mul_f64(parts);
        won_at.min(self.part_at + MAX_PAUSE * self.speed.time)
    }
}

#[derive(Debug, Default)]
pub(super) struct Pauses {
    races: BTreeMap<LinkId, Race>,
    /// When many new changes of a writer have last come on a connection, or else through the ring.
    arrived_at: BTreeMap<(ShortId, Option<LinkId>), Duration>,
    is_closing: bool,
    next_at: Duration,
}

impl Pauses {
    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    /// Whether a round depends on what arrives by other ways.
    pub(super) fn has_race(&self) -> bool {
        !self.races.is_empty()
    }

    /// The longest time since the first pause of a round that is still incomplete.
    pub(super) fn delay(&self, now: Duration) -> Duration {
        let oldest = self.races.values().map(|race| race.started_at).min();
        now.saturating_sub(oldest.unwrap_or(now))
    }

    /// Pauses a round after a part, if it has a rival. A part without updates has no `writer`.
    pub(super) fn on_part(
        &mut self,
        link: &Link,
        (speed, writer): (Speed, Option<ShortId>),
        layout: &Layout,
        cx: &mut Context,
    ) {
        let earlier = self.races.get(&link.id).copied();
        let Some(writer) = writer.or(earlier.map(|race| race.writer)) else { return };
        let has_rival = self.arrived_at.keys().any(|it| it.0 == writer && it.1 != Some(link.id));
        // Only a peer that answers pings can keep a paused connection alive.
        let can_pause = !link.ends.is_local() && link.has_controls() && !self.is_urgent(link);
        if !has_rival || !can_pause || !must_yield(link, layout, cx) {
            return;
        }
        let started_at = earlier.map_or(cx.now, |race| race.started_at);
        let rival_bytes = earlier.map_or(PUSH_BYTES, |race| race.rival_bytes);
        self.races
            .insert(link.id, Race { started_at, writer, rival_bytes, speed, part_at: cx.now });
        self.next_at = Duration::ZERO;
        cx.ask(Command::Pause(link.id));
    }

    /// Counts new changes for the rival of each round that has the same writer.
    pub(super) fn on_arrival(&mut self, arrival: Arrival, now: Duration) {
        let Some(bulk) = arrival.bulk else { return };
        self.arrived_at.insert((bulk.writer, arrival.link), now);
        for (id, race) in &mut self.races {
            if race.writer == bulk.writer && arrival.link != Some(*id) {
                race.rival_bytes += bulk.bytes;
            }
        }
    }

    /// Forgets a round that is complete, or whose connection has closed.
    pub(super) fn on_round_ended(&mut self, link: LinkId) {
        self.races.remove(&link);
    }

    pub(super) const fn on_closing(&mut self) {
        self.is_closing = true;
        self.next_at = Duration::ZERO;
    }

    /// Whether the answer on `link` can have the last writes of a closing node. A connection
    /// carries no pushes during its first round, so these may have no other way.
    const fn is_urgent(&self, link: &Link) -> bool {
        self.is_closing && link.delivery().answers_with_updates
    }

    /// Forgets old rivals, and keeps both ends of each paused round from giving up its connection.
    pub(super) fn on_tick(&mut self, cx: &mut Context) {
        self.arrived_at.retain(|_, at| cx.now < *at + TOO_SLOW);
        let paused = cx.links.iter().filter(|link| link.is_paused());
        cx.out.extend(paused.map(|link| Command::Ping(link.id)));
    }

    /// Ends the pauses that are over.
    pub(super) fn poll(&mut self, layout: &Layout, cx: &mut Context) {
        let mut deadline = Deadline::after(cx.now);
        let links = cx.links;
        let races = self.races.iter().filter_map(|(id, race)| Some((links.get(*id)?, race)));
        let (paused, running): (Vec<_>, Vec<_>) = races.partition(|(link, _)| link.is_paused());
        // Rounds that resume together would all fetch the same part, so they take turns.
        let mut busy_writers = BTreeSet::from_iter(running.iter().map(|(_, race)| race.writer));
        for (link, race) in paused {
            let must_wait = busy_writers.contains(&race.writer) || must_yield(link, layout, cx);
            if !must_wait || self.is_urgent(link) || deadline.is_due(race.resumes_at()) {
                busy_writers.insert(race.writer);
                cx.ask(Command::Resume(link.id));
            }
        }
        self.next_at = deadline.next_at;
    }
}

/// Whether a backlog arrives beside the round on `link`, or at this node's relay.
fn must_yield(link: &Link, layout: &Layout, cx: &Context) -> bool {
    // A new node fetches its state on one connection anyway.
    if !cx.phase.is_settled() {
        return false;
    }
    let relay = layout.relay_link().and_then(|id| cx.links.get(id));
    let relay_lag = Duration::from_millis(relay.map_or(0, |it| it.peer_backlog().lag_ms));
    let others = cx.links.iter().filter(|other| other.id != link.id);
    let age = others.map(|other| other.transfer_age(cx.now)).fold(relay_lag, Duration::max);
    (QUEUED..MAX_REPAIR_DELAY).contains(&age)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_resumes_when_it_is_twice_as_fast_as_its_rival_or_has_paused_for_long() {
        let second = Duration::from_secs(1);
        let speed = Speed { bytes: 100_000, time: second };
        for (rival_bytes, seconds) in [(200_000, 14), (1_000_000, 30), (100_000_000, 47)] {
            let race = Race {
                started_at: 10 * second,
                writer: 1,
                rival_bytes,
                speed,
                part_at: 15 * second,
            };
            assert_eq!(race.resumes_at(), seconds * second);
        }
    }
}

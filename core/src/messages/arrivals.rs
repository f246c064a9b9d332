//! Finds out how old the program's messages in received updates are, and whether any are omitted.
//! The gossip message with the updates tells both in its section `ages`, in one *line* per sender.

use crate::maps::copy::Replica;
use crate::maps::senders::Moment;
use crate::messages::envelope::Envelope;
use crate::messages::start::ArrivalClocks;
use crate::shared::losses::FIRST_REAL_MS;
use crate::state::view::View;
use crate::wire::ages::{Ages, OmittedMessages, Reading};
use crate::wire::reserved;
use crate::wire::short::ShortId;

/// What a peer reports with the updates of one participant: how old the messages in them are, and
/// which ones it has left out.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AgeReport {
    pub(super) arrival: ArrivalClocks,
    pub(super) omitted: Option<OmittedMessages>,
}

/// Returns what a section says about one participant. Its lines must be sorted.
pub(super) fn reported(view: &View, ages: &Ages, short: ShortId) -> Option<AgeReport> {
    let at = ages.lines.partition_point(|line| line.short < short);
    let line = ages.lines.get(at).filter(|line| line.short == short)?;
    let now = view.moment();
    let clock = if view.env.is_node() { now.after_pause(line.clock) } else { line.clock };
    let arrival = arrival(view, now, clock, ages.acquaintance_ms);
    Some(AgeReport { arrival, omitted: line.omitted })
}

/// Extrapolates the clock that a sender has reported earlier, for updates that come without one.
pub(super) fn known(view: &View, short: ShortId) -> Option<ArrivalClocks> {
    let sender = view.copies.message_sender(short)?;
    if sender.stamped == 0 {
        return None;
    }
    let now = view.moment();
    Some(arrival(view, now, sender.clock.read(now), 0))
}

fn arrival(view: &View, now: Moment, mut clock: Reading, acquaintance_ms: u64) -> ArrivalClocks {
    // A new message can seem older than its reader while the uptime stands still.
    if view.copies.senders.is_set_back(&view.env) {
        clock.steady_ms = 0;
    }
    ArrivalClocks { now, clock, acquaintance_ms }
}

/// Estimates the clock of a sender whose messages come without ages, as from a file. The newest
/// message counts as just sent. With `may_be_old`, the wall clock decides.
pub(super) fn guess(
    view: &View,
    copy: &Replica,
    before: u64,
    may_be_old: bool,
) -> Option<ArrivalClocks> {
    let values = copy.log.after(before).filter(|it| reserved::set_by(it).is_some());
    let newest_us = values.map(|it| Envelope::of(&it).map_or(0, |it| it.stamp.sent_us)).max()?;
    let now = view.moment();
    let is_real = newest_us / 1000 > FIRST_REAL_MS;
    let now_us = if may_be_old && is_real { newest_us.max(now.wall_us) } else { newest_us };
    let clock = Reading { now_us, lag_ms: if view.env.is_node() { 0 } else { 1000 }, steady_ms: 0 };
    Some(ArrivalClocks { now, clock, acquaintance_ms: 0 })
}

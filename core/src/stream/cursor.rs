//! Tracks how far the pushes of one stream have got. A *push* delivers changes at once, outside of
//! a round of gossip.
//!
//! A round gives the peer everything up to a [`Mark`]. Each push carries the changes after the
//! mark, and advances it. Between nodes, a large copy goes in parts. If a push cannot carry the
//! changes, nothing is pushed until a complete round has given the cursor a new mark. The exception
//! is a map with many *program messages*, which programs send to other members: only that map waits
//! for the round. So does a delete that the host has already forgotten.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::mem;

use crate::data::Data;
use crate::data::outbox::{Item, Source};
use crate::maps::log::scan::Quota;
use crate::maps::perishable::Label;
use crate::round::put::Labels;
use crate::state::held::Held;
use crate::state::view::View;
use crate::stream::changes::{NeedsRound, SentCopies, put_outbox, put_own, put_part, put_shared};
use crate::wire::entry::{Body, Entry};
use crate::wire::short::ShortId;

/// The space in a push for the host's own map, and again for all other changes. Two of these and
/// the longest other sections fit into a message on a stream.
const QUOTA: Quota = Quota { bytes: 120 << 10, entries: 2048 };

/// A lower quota would spend too much on the headers of pushes.
const MIN_QUOTA_BYTES: usize = 16 << 10;

/// The space for the largest key and value that the default limits allow. Between two nodes, a push
/// grows to this size for a single update.
pub(super) const LARGEST_UPDATE: usize = (1 << 20) + (4 << 10);

/// A point in the changes of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The generation and version of the host's own map.
    pub(crate) own: (u64, u64),
    /// The position in the host's *outbox*, its list of changes to shared keys and others' maps.
    pub(crate) outbox: u64,
}

impl Mark {
    /// The end of the changes that are visible now. A durable write is visible once it is stored.
    pub(crate) fn of(data: &Data) -> Self {
        Mark { own: data.state.own().reached(), outbox: data.sinks.outbox.end() }
    }
}

#[derive(Debug)]
pub(crate) struct PushCursor {
    /// The peer has, or was sent, all changes up to this mark. `None` until a round is complete.
    sent: Option<Mark>,
    /// Whether the cursor has ever had a mark.
    has_started: bool,
    /// What the peer was sent of the changes after that mark.
    sent_copies: SentCopies,
    /// The copies whose changes before that mark exceed a push. Each push has a part of the first
    /// one, beside the later changes.
    large_copies: VecDeque<Item>,
    /// The host's mark at the last attempt to push.
    latest: Mark,
    /// A mark that is not later than the start of the current round.
    round_start: Mark,
    /// The maps that get no pushes until a round is complete.
    left_to_round: BTreeSet<ShortId>,
    /// The generation and tick of the last push that had the ages of this host's program messages.
    aged_at: Option<(u64, u64)>,
    /// Whether the push that is being built has left a change to a round.
    has_left_out: bool,
    /// The space in a push, which is [`QUOTA`] on a stream.
    pub(super) quota: Quota,
    /// An earlier version than `sent` at which the next push of the own map claims to start. The
    /// map must have no entries between the two versions.
    pub(super) own_from: Option<u64>,
}

impl PushCursor {
    pub(super) fn new(data: &Data) -> Self {
        PushCursor {
            sent: None,
            has_started: false,
            sent_copies: SentCopies::default(),
            large_copies: VecDeque::new(),
            latest: Mark::of(data),
            round_start: Mark::of(data),
            left_to_round: BTreeSet::new(),
            aged_at: None,
            has_left_out: false,
            quota: QUOTA,
            own_from: None,
        }
    }

    /// Whether changes remain that later pushes will carry.
    pub(super) fn has_more(&self, data: &Data, wants: &dyn Fn(Source) -> bool) -> bool {
        let Some(sent) = self.sent else { return false };
        let end = Mark::of(data);
        let has_own = sent.own != end.own && wants(Source::own(data.state.own_short()));
        has_own || !self.large_copies.is_empty() || sent.outbox != end.outbox
    }

    pub(super) const fn is_pushing(&self) -> bool {
        self.sent.is_some()
    }

    pub(super) const fn latest(&self) -> Mark {
        self.latest
    }

    pub(super) fn has_passed(&self, mark: Mark) -> bool {
        let is_beyond = |sent: Mark| sent.own >= mark.own && sent.outbox >= mark.outbox;
        self.large_copies.is_empty() && self.sent.is_none_or(is_beyond)
    }

    pub(super) fn limit_quota(&mut self, bytes: usize) {
        self.quota.bytes = bytes.clamp(MIN_QUOTA_BYTES, QUOTA.bytes);
    }

    /// Starts the pushes before any round is complete. They carry the changes since the start of
    /// the last round, or else `all` that the host has recorded. Returns `false` if they have
    /// started before.
    pub(crate) fn start(&mut self, data: &Data, all: bool) -> bool {
        if mem::replace(&mut self.has_started, true) {
            return false;
        }
        let first = Mark { own: (data.state.own().generation, 0), outbox: 0 };
        self.sent = Some(if all { first } else { self.round_start });
        true
    }

    /// Whether some changes of the host have been neither pushed nor skipped.
    pub(crate) fn is_behind(&self, data: &Data) -> bool {
        self.sent.is_some_and(|sent| sent != Mark::of(data)) || !self.large_copies.is_empty()
    }

    /// Passes over all changes so far, except those of the host's own map.
    pub(crate) fn skip_outbox(&mut self, data: &Data) {
        if let Some(sent) = &mut self.sent {
            sent.outbox = data.sinks.outbox.end();
            self.large_copies.clear();
        }
    }

    /// Passes over all changes of the host's own map so far.
    pub(crate) fn skip_own(&mut self, data: &Data) {
        if let Some(sent) = &mut self.sent {
            sent.own = data.state.own().reached();
        }
    }

    /// If exactly one outbox item is left to push, returns the short id of its shared key or map.
    pub(crate) fn sole_item(&self, data: &Data) -> Option<ShortId> {
        let sent =
            self.sent.filter(|it| Mark { outbox: it.outbox + 1, ..*it } == Mark::of(data))?;
        Some(data.sinks.outbox.since(sent.outbox)?.next()?.short)
    }

    /// The version of the own map that the peer was sent.
    pub(super) fn own_sent(&self) -> u64 {
        self.sent.map_or(0, |sent| sent.own.1)
    }

    /// Whether all that is left to push is one write of the own key that was sent last.
    pub(super) fn is_sole_rewrite(&self, data: &Data) -> bool {
        let Some(Mark { own: (generation, sent @ 1..), outbox }) = self.sent else { return false };
        let has_replaced = |it: Entry<'_>| it.version > sent && matches!(it.body, Body::One(_));
        Mark { own: (generation, sent + 1), outbox } == Mark::of(data)
            && data.state.own().log.after(sent - 1).next().is_some_and(has_replaced)
    }

    /// Lets the next push carry the host's own map from its start.
    pub(crate) fn repeat_own(&mut self) {
        if let Some(sent) = &mut self.sent {
            sent.own.1 = 0;
        }
    }

    /// If the own map has a new generation, pushes it from version 0 instead of needing a round.
    pub(crate) fn follow_generation(&mut self, data: &Data) {
        let start = (data.state.own().generation, 0);
        if let Some(sent) = &mut self.sent {
            sent.own = sent.own.max(start);
        }
    }

    /// Records the host's current state. Every round that starts later covers it.
    pub(crate) fn observe(&mut self, data: &Data) {
        self.latest = Mark::of(data);
    }

    pub(crate) fn on_round_started(&mut self) {
        self.round_start = self.latest;
    }

    pub(crate) fn on_round_completed(&mut self) {
        let Mark { own, outbox } = self.round_start;
        let sent = self.sent.unwrap_or(self.round_start);
        let sent = Mark { own: sent.own.max(own), outbox: sent.outbox.max(outbox) };
        self.sent = Some(sent);
        self.has_started = true;
        self.left_to_round.clear();
    }

    /// Appends the next changes from the sources that `wants` accepts. Fails if some changes need a
    /// round, but still appends the others. Only a node accepts a push that exceeds the quotas.
    pub(super) fn put(
        &mut self,
        out: &mut Vec<u8>,
        labels: &mut Labels,
        data: &Data,
        wants: &dyn Fn(Source) -> bool,
        is_for_node: bool,
    ) -> Result<(), NeedsRound> {
        let Some(sent) = self.sent else { return Ok(()) };
        self.sent = self.put_after(out, labels, data, sent, wants, is_for_node).ok();
        if self.sent.is_none() {
            self.large_copies.clear();
        }
        let has_left_out = mem::take(&mut self.has_left_out);
        if has_left_out || self.sent.is_none() { Err(NeedsRound) } else { Ok(()) }
    }

    /// Appends the changes after the mark `sent`, as far as they fit. Returns the new mark.
    fn put_after(
        &mut self,
        out: &mut Vec<u8>,
        labels: &mut Labels,
        data: &Data,
        mut sent: Mark,
        wants: &dyn Fn(Source) -> bool,
        is_for_node: bool,
    ) -> Result<Mark, NeedsRound> {
        let view = &data.state.view;
        if wants(Source::own(view.own_short())) && sent.own != view.own().reached() {
            self.put_own_changes(out, labels, view, &mut sent.own, is_for_node)?;
        }
        self.put_items(out, labels, data, &mut sent.outbox, wants, is_for_node)?;
        if let Some(item) = self.large_copies.pop_front()
            && wants(item.source)
        {
            let copies = &mut self.sent_copies;
            match put_part(out, labels, view, &item, copies, self.quota, LARGEST_UPDATE) {
                Ok(true) => self.large_copies.push_back(item),
                Ok(false) => {}
                Err(NeedsRound) => self.leave_to_round(view, item.short, item.version)?,
            }
        }
        if sent.outbox == data.sinks.outbox.end() && self.large_copies.is_empty() {
            self.sent_copies = SentCopies::default();
        }
        Ok(sent)
    }

    /// Appends the updates of the host's own map after `sent`, and advances `sent`.
    fn put_own_changes(
        &mut self,
        out: &mut Vec<u8>,
        labels: &mut Labels,
        view: &View,
        sent: &mut (u64, u64),
        is_for_node: bool,
    ) -> Result<(), NeedsRound> {
        let own = view.own_short();
        let largest = if is_for_node { LARGEST_UPDATE } else { 0 };
        if self.left_to_round.contains(&own) {
            *sent = view.own().reached();
            self.has_left_out = true;
        } else if put_own(out, labels, view, sent, self.own_from, self.quota, largest).is_err() {
            self.leave_to_round(view, own, sent.1)?;
            *sent = view.own().reached();
        }
        // Send the ages of own program messages only once a tick. The peer extrapolates in between.
        let tick = (view.generation(), view.copies.senders.ticked.uptime_us);
        if self.aged_at == Some(tick) {
            labels.ages.clear();
        } else if !labels.ages.is_empty()
            && view.env.is_node()
            && view.copies.senders.own.is_some_and(|it| it.origin != own)
        {
            self.aged_at = Some(tick);
        }
        Ok(())
    }

    /// Appends the items of the outbox from `position` on, and advances `position`.
    fn put_items(
        &mut self,
        out: &mut Vec<u8>,
        labels: &mut Labels,
        data: &Data,
        position: &mut u64,
        wants: &dyn Fn(Source) -> bool,
        is_for_node: bool,
    ) -> Result<(), NeedsRound> {
        let view = &data.state.view;
        let outbox = &data.sinks.outbox;
        loop {
            let is_pushed = |item: &Item| {
                if !wants(item.source) {
                    return false;
                }
                let is_left = self.left_to_round.contains(&item.short) || item.is_gone(view);
                self.has_left_out |= is_left;
                !is_left && self.large_copies.iter().all(|large| large.short != item.short)
            };
            let progress = (&mut *position, &mut self.sent_copies);
            if put_outbox(out, labels, view, outbox, progress, self.quota, is_pushed).is_ok() {
                return Ok(());
            }
            // The next item exceeds the quota.
            let item = outbox.since(*position).and_then(|mut items| items.next());
            let item = item.ok_or(NeedsRound)?;
            match view.held(item.short) {
                Some(Held::Map(_)) if is_for_node => self.large_copies.push_back(item),
                Some(Held::Key(key)) if is_for_node && key.bytes.len() < LARGEST_UPDATE => {
                    put_shared(out, &key, &mut Quota { bytes: usize::MAX, entries: 1 });
                    *position += 1;
                    return Ok(());
                }
                _ => self.leave_to_round(view, item.short, item.version)?,
            }
        }
    }

    /// Handles a change after `version` that fits into no push. If its map has program messages,
    /// only that map waits for a round. Otherwise all changes do.
    fn leave_to_round(
        &mut self,
        view: &View,
        short: ShortId,
        version: u64,
    ) -> Result<(), NeedsRound> {
        if !Label::is_needed(&view.copies, short, version) {
            return Err(NeedsRound);
        }
        self.left_to_round.insert(short);
        self.has_left_out = true;
        Ok(())
    }
}

//! Fills one page of the change feed.
//!
//! A *copy* is this host's replica of one participant's map. The *journal* records which copies and
//! shared keys have changed. A *pass* visits these once, in the order of their id hashes (short
//! ids), and can span several pages.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::feed::change::{Change, Filter, Origin};
use crate::feed::cursor::{FeedCursor, PassProgress, PassStart};
use crate::feed::read_ahead::{Position, ReadAhead};
use crate::ground::journal::{CopyState, Forgotten, ForgottenKind};
use crate::ground::membership::{MemberState, Status};
use crate::maps::copy::Replica;
use crate::shared::key::SharedKey;
use crate::state::State;
use crate::state::held::Held;
use crate::wire::digest::Range;
use crate::wire::entry::Entry;
use crate::wire::reserved::is_reserved;
use crate::wire::short::ShortId;

/// Limits the copies that a page scans if the journal has dropped records that the reader needs.
const MAX_EXAMINED: usize = 1 << 14;

/// The builder for one page of changes.
pub(super) struct PageBuilder<'a, 'f> {
    pub(super) state: &'a State,
    /// The time with which the expiries of shared keys are compared.
    pub(super) shared_ms: u64,
    pub(super) lists: &'a mut ReadAhead,
    /// How far the previous pass has reported each map that changed while that pass was running.
    pub(super) read: BTreeMap<ShortId, Position>,
    pub(super) pass: FeedCursor,
    pub(super) filter: Filter<'f>,
    pub(super) limit: usize,
    pub(super) list: Vec<Change<'a>>,
}

/// The plan of what to report to a reader about one participant.
#[derive(Clone, Copy)]
struct Report<'a> {
    /// The event to report before the keys, if any.
    event: Option<Event<'a>>,
    /// Whether to report the member state (alive, suspect, failed or stopped).
    has_state: bool,
    /// Whether to report the whole map, instead of the changes above version `after`.
    is_whole: bool,
    after: u64,
}

/// A variant of [`Change`] that concerns a whole participant, such as `Change::Join`.
type Event<'a> = fn(Origin<'a>) -> Change<'a>;

impl<'a> PageBuilder<'a, '_> {
    /// Fills the page. Returns where the next page resumes, or `None` if the pass is complete.
    pub(super) fn fill(&mut self) -> Option<PassProgress> {
        let state = self.state;
        if self.pass.progress.is_none()
            && let PassStart::Position(position) | PassStart::Stale(position) = self.pass.from
        {
            self.conflict(position);
            self.forgotten(position);
        }
        match self.pass.from {
            PassStart::Position(position) => {
                let range = (position, self.pass.to);
                for (short, before) in state.journal.between(range, self.first(), self.limit) {
                    if let Some(held) = state.held(short)
                        && let Some(resume) =
                            self.add(short, held, |copy| Report::since(copy, before))
                    {
                        return Some(resume);
                    }
                }
            }
            PassStart::Stale(position) => {
                let plan = |copy: &Replica| Report::all(copy, Change::Replace);
                for (count, (short, held)) in self.rest().enumerate() {
                    if count > MAX_EXAMINED.max(self.limit) {
                        return Some(PassProgress::before(short));
                    }
                    if held.changed_at() > position
                        && let Some(resume) = self.add(short, held, plan)
                    {
                        return Some(resume);
                    }
                }
            }
            PassStart::Nothing => {
                let plan = |copy: &Replica| Report::all(copy, Change::Join);
                return self.rest().find_map(|(short, held)| self.add(short, held, plan));
            }
        }
        None
    }

    /// The short id at which the previous page stopped, or 0 on the first page.
    fn first(&self) -> ShortId {
        self.pass.progress.map_or(0, |progress| progress.short)
    }

    /// Iterates over the copies from where the previous page stopped.
    fn rest(&self) -> impl Iterator<Item = (ShortId, Held<'a>)> + use<'a> {
        let range = Range { first: self.first(), last: ShortId::MAX };
        self.state.in_range(range)
    }

    /// Adds a `Conflict` change if there was an id conflict since the cursor.
    fn conflict(&mut self, position: u64) {
        let own = self.state.own();
        if self.state.journal.has_conflict_since(position) && self.wants(&own.id) {
            self.list.push(Change::Conflict(origin(own)));
        }
    }

    /// Reports the removal of the participants and shared keys that the host has forgotten since
    /// the cursor. They have no copy any more, so they come from the journal.
    fn forgotten(&mut self, position: u64) {
        for gone in self.state.journal.forgotten_since(position).into_iter().flatten() {
            let Forgotten { id, generation, kind } = gone;
            let is_shared = matches!(kind, ForgottenKind::Shared(_));
            let origin = Origin { participant: id, generation: *generation, version: 0, is_shared };
            let change = match kind {
                ForgottenKind::Shared(key) => Change::Delete { origin, key },
                ForgottenKind::Participant(Status::Evicted) => Change::Evict(origin),
                ForgottenKind::Participant(_) => Change::Leave(origin),
            };
            if self.wants(id) && change.key().is_none_or(|key| self.has_prefix(key)) {
                self.list.push(change);
            }
        }
    }

    fn has_prefix(&self, key: &[u8]) -> bool {
        key.starts_with(self.filter.prefix)
    }

    fn wants(&self, id: &[u8]) -> bool {
        self.filter.participant.is_none_or(|wanted| *wanted == *id)
    }

    /// Adds the changes of a map or a key. Returns where to resume if the page fills up.
    fn add(
        &mut self,
        short: ShortId,
        held: Held<'a>,
        plan: impl Fn(&Replica) -> Report<'a>,
    ) -> Option<PassProgress> {
        match held {
            Held::Map(copy) => {
                let copy = self.state.copies.shown(&self.state.env, copy);
                self.participant(short, copy, plan(copy))
            }
            Held::Key(key) => self.shared(short, &key),
        }
    }

    /// Adds the changes of one participant. Returns where to resume if the page fills up.
    fn participant(
        &mut self,
        short: ShortId,
        copy: &'a Replica,
        report: Report<'a>,
    ) -> Option<PassProgress> {
        if !self.wants(&copy.id) {
            return None;
        }
        let generation = copy.generation;
        let (report, start) = match self.pass.progress.filter(|progress| progress.short == short) {
            Some(PassProgress { version: u64::MAX, .. }) => return None,
            Some(progress) if progress.generation == generation && progress.is_whole => (
                Report { event: None, has_state: false, is_whole: true, after: 0 },
                progress.version,
            ),
            Some(progress)
                if progress.generation == generation && report.continues(copy, &progress) =>
            {
                (report, report.after.max(progress.version))
            }
            Some(_) => {
                // The copy has changed too much to resume from the previous page, so start it over.
                let report = Report::all(copy, Change::Replace);
                self.event(copy, report);
                (report, report.after)
            }
            None if self.list.len() >= self.limit && short > 0 => {
                return Some(PassProgress::before(short));
            }
            None => {
                self.event(copy, report);
                self.expired(short, copy, report);
                (report, report.after)
            }
        };
        let start = start.max(self.read_up_to(short, copy, report));
        let mut at = start;
        for entry in copy.log.after(start) {
            // Add at least one entry even if the event has filled the page, to guarantee progress.
            if self.list.len() >= self.limit && at > start {
                return Some(PassProgress {
                    short,
                    generation,
                    version: at,
                    is_whole: report.is_whole,
                });
            }
            self.entry(copy, &entry, report.is_whole);
            at = entry.version;
        }
        // If the copy has changed during this pass, tell the next pass to skip what was reported
        // here. Do not do so after reporting a whole map, because that has omitted the deletes.
        let is_ahead =
            || self.state.copies.at(short).is_some_and(|copy| copy.changed_at > self.pass.to);
        if at > start && !report.is_whole && is_ahead() {
            self.pass.ahead[1] = self.lists.add(self.pass.ahead[1], short, (generation, at));
        }
        None
    }

    /// The version up to which the reader has the entries of a copy.
    fn read_up_to(&self, short: ShortId, copy: &Replica, report: Report<'a>) -> u64 {
        match self.read.get(&short) {
            Some(&(read_in, version)) if read_in == copy.generation && !report.is_whole => {
                report.after.max(version)
            }
            _ => report.after,
        }
    }

    /// Adds a `Delete` for each value that the reader has, and that has expired since the cursor.
    fn expired(&mut self, short: ShortId, copy: &'a Replica, report: Report<'a>) {
        if let Some(expiry) = &copy.extras.expiry
            && let PassStart::Position(position) = self.pass.from
        {
            let read = self.read_up_to(short, copy, report);
            let versions = expiry.ended_since(position).filter(|version| *version <= read);
            for entry in versions.filter_map(|version| copy.log.at(version)) {
                self.entry(copy, &entry, report.is_whole);
            }
        }
    }

    /// Adds the change of one shared key. Returns where to resume if the page is already full.
    fn shared(&mut self, short: ShortId, copy: &SharedKey<'a>) -> Option<PassProgress> {
        if self.pass.progress.is_some_and(|progress| progress.short == short) {
            return None;
        }
        if self.list.len() >= self.limit && short > 0 {
            return Some(PassProgress::before(short));
        }
        let key = copy.key;
        let version = copy.version;
        let shared = copy.write()?;
        // Deleted keys are not reported to a new reader.
        let is_new = matches!(self.pass.from, PassStart::Nothing);
        if self.wants(shared.writer) && self.has_prefix(key) {
            let origin =
                Origin { participant: shared.writer, generation: 0, version, is_shared: true };
            match self.state.shared().value_at(copy, || self.shared_ms) {
                Some(value) => self.list.push(Change::Set { origin, key, value }),
                None if is_new => {}
                None => self.list.push(Change::Delete { origin, key }),
            }
        }
        None
    }

    fn event(&mut self, copy: &'a Replica, report: Report<'a>) {
        let origin = origin(copy);
        if let Some(event) = report.event {
            self.list.push(event(origin));
        }
        if report.has_state {
            self.list.push(match copy.extras.member_state {
                MemberState::Alive => Change::Recover(origin),
                MemberState::Suspect => Change::Suspect(origin),
                MemberState::Failed => Change::Fail(origin),
                MemberState::Stopped => Change::Stop(origin),
            });
        }
    }

    /// Adds those changes of `entry` that no newer entry has replaced. With `is_whole`, deletes are
    /// omitted. An expired value counts as a delete.
    fn entry(&mut self, copy: &'a Replica, entry: &Entry<'a>, is_whole: bool) {
        let origin = Origin { version: entry.version, ..origin(copy) };
        let ended_at = copy.extras.expiry.as_ref().and_then(|it| it.ended_at(entry.version));
        if let PassStart::Position(position) = self.pass.from
            && ended_at.is_some_and(|at| at <= position)
        {
            return;
        }
        for mut op in entry.ops() {
            if ended_at.is_some() {
                op.value = None;
            }
            let is_newest = || copy.log.is_current(entry, op.key, &self.state.copies.hasher);
            let is_reported = (op.value.is_some() || !is_whole) && !is_reserved(op.key);
            if is_reported && self.has_prefix(op.key) && is_newest() {
                self.list.push(match op.value {
                    Some(value) => Change::Set { origin, key: op.key, value },
                    None => Change::Delete { origin, key: op.key },
                });
            }
        }
    }
}

fn origin(copy: &Replica) -> Origin<'_> {
    let Replica { id, generation, max_version, .. } = copy;
    Origin { participant: id, generation: *generation, version: *max_version, is_shared: false }
}

impl<'a> Report<'a> {
    /// Plans to report `event` and the whole map. For a departed participant, the event is `Leave`
    /// or `Evict` instead.
    fn all(copy: &Replica, event: Event<'a>) -> Self {
        let event = match copy.status {
            Status::Present => event,
            Status::Left => Change::Leave,
            Status::Evicted => Change::Evict,
        };
        // `Join` and `Replace` imply that the participant is alive, so report only other states.
        let has_state = copy.extras.member_state != MemberState::Alive;
        Report { event: Some(event), has_state, is_whole: true, after: 0 }
    }

    /// Plans the report for a reader that last saw the copy in the state `before`.
    fn since(copy: &Replica, before: CopyState) -> Self {
        let is_same = (copy.first_generation()..=copy.generation).contains(&before.generation)
            && before.status == Some(copy.status);
        let has_all_deletes = copy.extras.forgotten_deletes <= before.version;
        match before.status {
            Some(Status::Present) if is_same && has_all_deletes => {
                let has_state = before.member_state != Some(copy.extras.member_state);
                Report { event: None, has_state, is_whole: false, after: before.version }
            }
            Some(Status::Present) => Report::all(copy, Change::Replace),
            // The reader already knows that the participant has departed.
            Some(_) if is_same => {
                Report { event: None, has_state: false, is_whole: true, after: u64::MAX }
            }
            _ => Report::all(copy, Change::Join),
        }
    }

    /// Returns whether the next page can continue where the last one stopped.
    fn continues(&self, copy: &Replica, progress: &PassProgress) -> bool {
        !self.is_whole && copy.extras.forgotten_deletes <= progress.version
    }
}

//! Checkpoints of the whole host, and incremental records for the copies of other participants.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::ground::clock::Clock;
use crate::host::Host;
use crate::maps::copy::Replica;
use crate::persist::saving::stored_view;
use crate::records::deadlines::stored_deadlines;
use crate::records::ledger::LedgerMark;
use crate::records::record::{
    Growth, ProcessInfo, Record, put_copy, put_deadlines, put_ledger, put_stored,
};
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::short::ShortId;

/// Records are concatenated into chunks of about this many bytes.
const CHUNK_LEN: usize = 64 << 10;

/// The complete persistent state of a host at one moment. It replaces all earlier records.
#[derive(Debug)]
pub struct Checkpoint {
    pub(crate) view: View,
    /// The random ids of the processes that have run the host in this generation.
    nonces: Vec<u64>,
    untimed_above: Option<u64>,
    is_relaxed: bool,
    has_ended: bool,
}

impl Checkpoint {
    /// Captures the state of the host. Unsaved changes are included only with
    /// `Durability::Relaxed`, and they then count as stored.
    pub fn new(host: &mut Host) -> Self {
        let view = stored_view(host);
        let mut nonces = host.identity.earlier_nonces().to_vec();
        nonces.push(view.env.nonce);
        let mut is_relaxed = false;
        if let Some(queue) = &mut host.data.sinks.queue
            && queue.is_relaxed()
        {
            is_relaxed = true;
            queue.on_checkpoint();
        }
        let untimed_above = host.data.state.env.untimed_above;
        let has_ended = host.data.sinks.queue.as_ref().is_some_and(|queue| queue.has_stored_end());
        Checkpoint { view, nonces, untimed_above, is_relaxed, has_ended }
    }

    /// Returns the approximate size of a checkpoint of the host now, in bytes.
    pub fn expected_len(host: &Host) -> usize {
        host.data.state.own().log.len() + host.data.state.usage.cost.stored
    }

    /// Encodes the checkpoint. Each item is a chunk of one or more whole records.
    pub fn records(&self) -> impl Iterator<Item = Vec<u8>> {
        let Checkpoint { view, nonces, untimed_above, is_relaxed, has_ended } = self;
        let mut next = Vec::new();
        for nonce in nonces {
            let cluster = view.env.cluster;
            let id = view.id();
            let process = ProcessInfo { cluster, id, nonce: *nonce, is_relaxed: *is_relaxed };
            Record::Process(process).put(&mut next);
        }
        put_copy(&mut next, Held::Map(view.own()));
        if let Some(clock) = view.env.clock {
            Record::Clock(clock).put(&mut next);
        }
        if let Some(version) = untimed_above {
            Record::Untimed(*version).put(&mut next);
        }
        if !view.copies.expiry.is_empty() {
            put_deadlines(&mut next, &view.copies.expiry);
        }
        let mut others = view.all_others();
        let mut last = Vec::new();
        put_ledger(&mut last, view, None);
        if *has_ended {
            Record::End.put(&mut last);
        }
        let copies = core::iter::from_fn(move || {
            while next.len() < CHUNK_LEN
                && let Some((short, copy)) = others.next()
            {
                put_other(&mut next, short, copy);
            }
            (!next.is_empty()).then(|| core::mem::take(&mut next))
        });
        copies.chain((!last.is_empty()).then_some(last))
    }
}

/// A summary of a copy as it was stored, used to detect later changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CopySummary {
    reached: (u64, u64),
    gc_version: u64,
    is_plain: bool,
    is_set_aside: bool,
    /// The size of a log that has missed a compaction, or 0. It can shrink without a new version.
    missed_len: u32,
}

impl CopySummary {
    fn of(copy: Held<'_>) -> Self {
        let (gc_version, is_plain) = match copy {
            Held::Map(map) => (map.gc_version, map.is_plain()),
            Held::Key(_) => (0, false),
        };
        let is_set_aside = matches!(copy, Held::Key(key) if key.is_set_aside());
        let missed_len = match copy {
            Held::Map(map) if map.extras.missed.is_some() => map.log.len() as u32,
            _ => 0,
        };
        CopySummary { reached: copy.reached(), gc_version, is_plain, is_set_aside, missed_len }
    }

    /// Returns whether the copy has only received more entries since `before`.
    fn continues(&self, before: &CopySummary) -> bool {
        let has_grown = self.reached.0 == before.reached.0 && self.reached.1 > before.reached.1;
        has_grown && self.is_plain && before.is_plain && self.gc_version == before.gc_version
    }
}

/// Tracks which state of the other participants and of the shared keys a store contains, so that
/// only the differences need to be written.
#[derive(Debug, Default)]
pub struct StoredCopies {
    summaries: BTreeMap<ShortId, CopySummary>,
    clock: Option<Clock>,
    ledger: LedgerMark,
}

impl StoredCopies {
    /// Starts tracking a store that contains only `checkpoint`.
    pub fn new(checkpoint: &Checkpoint) -> Self {
        let mut summaries = BTreeMap::new();
        for (short, copy) in checkpoint.view.all_others() {
            summaries.insert(short, CopySummary::of(copy));
        }
        let clock = checkpoint.view.env.clock;
        let ledger = checkpoint.view.shared().ledger_mark();
        StoredCopies { summaries, clock, ledger }
    }

    /// Returns the records that bring the store up to date with `view`, or no bytes if it is up to
    /// date. The caller must store them, because later calls assume so.
    pub fn update(&mut self, view: &View) -> Vec<u8> {
        let mut out = Vec::new();
        self.summaries.retain(|short, _| {
            let is_known = view.held(*short).is_some();
            if !is_known {
                Record::Forgotten(*short).put(&mut out);
            }
            is_known
        });
        for (short, copy) in view.all_others() {
            let now = CopySummary::of(copy);
            match (self.summaries.insert(short, now), copy) {
                (Some(before), _) if before == now => {}
                (Some(before), Held::Map(copy)) if now.continues(&before) => {
                    put_growth(&mut out, short, copy, before)
                }
                _ => put_other(&mut out, short, copy),
            }
        }
        put_ledger(&mut out, view, Some(self.ledger));
        self.ledger = view.shared().ledger_mark();
        // A restarted host derives its clock from the stored one and the time since. That fails if
        // the clock is set back meanwhile, and a running TTL then goes on from the stored time.
        let lead = |clock: Clock| clock.now_ms.wrapping_sub(clock.wall_ms);
        let is_idle = out.is_empty() && view.copies.expiry.is_empty();
        if !is_idle || self.clock.map(lead) != view.env.clock.map(lead) {
            self.put_clock(&mut out, view);
        }
        out
    }

    /// Appends a record of the host's clock, unless the store has that time.
    pub(crate) fn put_clock(&mut self, out: &mut Vec<u8>, view: &View) {
        if let Some(clock) = view.env.clock
            && self.clock != Some(clock)
        {
            Record::Clock(clock).put(out);
            self.clock = Some(clock);
        }
    }
}

fn put_other(out: &mut Vec<u8>, short: ShortId, copy: Held<'_>) {
    put_copy(out, copy);
    if let Held::Map(map) = copy {
        put_stored(out, stored_deadlines(short, map, 0));
    }
}

fn put_growth(out: &mut Vec<u8>, short: ShortId, copy: &Replica, before: CopySummary) {
    let from = before.reached.1;
    let mut entries = Vec::new();
    copy.log.after(from).for_each(|entry| entries.extend_from_slice(entry.bytes));
    let growth = Growth {
        id: &copy.id,
        generation: copy.generation,
        from,
        to: copy.max_version,
        horizon: copy.horizon.max(copy.max_version),
        entries: &entries,
    };
    Record::Growth(growth).put(out);
    put_stored(out, stored_deadlines(short, copy, from));
}

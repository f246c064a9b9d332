//! The oracle: a naive log of every change that each owner has made.
//!
//! It is built from the calls to the hosts, and verifies the result of each call. It does not
//! support files, groups of calls, or the contents of cards.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Participant, Status, View};

use super::host::own;
use super::{Call, Event, Machine, Source, World};
use crate::dump::Dump;

/// One change by an owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// New values by key. `None` is a delete.
    Write(BTreeMap<Vec<u8>, Option<Vec<u8>>>),
    /// A compaction up to this version.
    Compact(u64),
    Card,
    Evict,
    Leave,
}

/// The changes of one owner in one generation, including those inherited from earlier generations.
/// The version of an entry is its index plus 1.
#[derive(Clone, Debug, Default)]
pub(super) struct Log(pub(super) Vec<Entry>);

impl Log {
    pub(super) fn version(&self) -> u64 {
        self.0.len() as u64
    }

    /// Returns the version and the value of the newest change of each key.
    pub(super) fn newest(&self) -> BTreeMap<&[u8], (u64, Option<&[u8]>)> {
        let mut newest = BTreeMap::new();
        for (entry, version) in self.0.iter().zip(1..) {
            match entry {
                Entry::Write(ops) => newest
                    .extend(ops.iter().map(|(key, value)| (&key[..], (version, value.as_deref())))),
                Entry::Leave => newest.clear(),
                Entry::Compact(_) | Entry::Card | Entry::Evict => {}
            }
        }
        newest
    }

    fn value(&self, key: &[u8]) -> Option<&[u8]> {
        self.newest().get(key)?.1
    }

    /// The version up to which the owner has compacted its map.
    pub(super) fn gc_version(&self) -> u64 {
        let up_to = |entry: &Entry| if let Entry::Compact(up_to) = entry { *up_to } else { 0 };
        self.0.iter().map(up_to).max().unwrap_or(0)
    }

    pub(super) fn is_deleted_after(&self, key: &[u8], version: u64) -> bool {
        let mut later = self.0.iter().skip(version as usize);
        later.any(|entry| matches!(entry, Entry::Write(ops) if ops.get(key) == Some(&None)))
    }

    /// Appends the compaction that the host may have made. Before a compaction, a host may rewrite
    /// the live values of batches, which must not change any value.
    fn follow_compaction(&mut self, own: Participant<'_>) {
        for version in self.version() + 1..own.max_version() {
            let ops: Vec<_> = own.updates().filter(|op| op.version == version).collect();
            let is_rewrite = !ops.is_empty() && ops.iter().all(|op| self.value(op.key) == op.value);
            assert!(is_rewrite, "the host has changed its map by itself");
            let ops = ops.iter().map(|op| (op.key.to_vec(), op.value.map(Vec::from)));
            self.0.push(Entry::Write(ops.collect()));
        }
        if self.version() < own.max_version() {
            self.0.push(Entry::Compact(own.gc_version()));
        }
    }
}

/// The expected state of one host's own participant.
#[derive(Clone, Default)]
struct Owner {
    id: Vec<u8>,
    generation: u64,
    log: Log,
    /// The values that expire, as (deadline, version, key).
    deadlines: Vec<(u64, u64, Vec<u8>)>,
    /// The versions of all values that were written with a TTL.
    with_ttl: BTreeSet<u64>,
    /// The time of the last tick, or 0.
    now_ms: u64,
    /// The version at which the process started, until its first tick. The TTLs of later versions
    /// count from that tick.
    untimed_after: Option<u64>,
}

/// The logs of all owners.
#[derive(Default)]
pub(super) struct Oracle {
    /// The running owners and their snapshots, by host.
    owners: BTreeMap<usize, Owner>,
    snapshots: BTreeMap<usize, Owner>,
    /// The final state of each generation that has ended.
    ended: Vec<Owner>,
}

impl Oracle {
    /// Returns the log from which a copy must derive.
    pub(super) fn log(&self, copy: Participant<'_>) -> &Log {
        &self.owner(copy).log
    }

    pub(super) fn has_ttl(&self, copy: Participant<'_>, version: u64) -> bool {
        self.owner(copy).with_ttl.contains(&version)
    }

    fn owner(&self, copy: Participant<'_>) -> &Owner {
        let mut all = self.owners.values().chain(&self.ended);
        let owner =
            all.find(|owner| owner.generation == copy.generation() && owner.id == copy.id());
        owner.unwrap_or_else(|| panic!("the generation of {copy:?} never existed"))
    }

    /// Records the starts, snapshots and new generations of a host.
    pub(super) fn follow_process(&mut self, view: &View, at: usize, event: Event<'_>) {
        let generation = view.generation();
        assert_eq!(own(view).generation(), generation, "the own map is in another generation");
        let successor = match event {
            Event::SnapshotTaken => {
                return drop(self.snapshots.insert(at, self.owners[&at].clone()));
            }
            Event::Started(Source::Snapshot, _) => {
                let mut owner = self.snapshots[&at].clone();
                owner.untimed_after.get_or_insert(owner.log.version());
                owner
            }
            Event::Started(..) => Owner { untimed_after: Some(0), ..Owner::default() },
            _ if self.owners[&at].generation != generation => self.owners[&at].clone(),
            _ => return,
        };
        let successor = Owner { id: view.id().to_vec(), generation, ..successor };
        if let Some(ended) = self.owners.insert(at, successor) {
            assert!(ended.id != view.id() || ended.generation < generation, "an old generation");
            self.ended.push(ended);
        }
    }

    /// Records the cards that the gossiper of a host has written.
    pub(super) fn follow_gossiper(&mut self, view: &View, at: usize) {
        let log = &mut self.owners.get_mut(&at).expect("the host has started").log;
        log.0.extend((log.version()..own(view).max_version()).map(|_| Entry::Card));
    }

    /// Records a successful call, and checks its result. `before` is the state before the call.
    pub(super) fn follow_call(
        &mut self,
        world: &World,
        at: usize,
        call: &Call,
        result: u64,
        before: &Dump,
    ) {
        let (machine, view) = (&world.machines[at], world.view(at));
        let (own, own_before) = (own(&view), &before.copies[view.id()]);
        let owner = self.owners.get_mut(&at).expect("the host has started");
        match call {
            Call::Set(..) | Call::Delete(_) | Call::Commit(_) => {
                owner.write(machine, own, call, result);
                for (key, value) in BTreeMap::from_iter(call.ops()) {
                    machine.host.read(|host| assert_eq!(host.get(&key), value.as_deref()));
                }
            }
            Call::Tick(now) => owner.tick(machine, own, now.as_millis() as u64),
            Call::Compact(up_to) => {
                let max = up_to.unwrap_or(u64::MAX).max(own_before.gc_version);
                assert!((own_before.gc_version..=max).contains(&result), "compacted to {result}");
            }
            Call::Leave => {
                owner.deadlines.clear();
                owner.log.0.extend((own_before.status == Status::Present).then_some(Entry::Leave));
                assert_eq!(result, owner.log.version());
            }
            Call::Evict(id) => {
                let is_new = before.copies[id].status != Status::Evicted;
                owner.log.0.extend(is_new.then_some(Entry::Evict));
                assert_eq!(result, owner.log.version());
                assert_eq!(view.participant(id).map(|copy| copy.status()), Some(Status::Evicted));
            }
            Call::Renew => {
                assert!(result > before.generation && result == view.generation());
                assert_eq!(own.status(), Status::Present);
            }
            _ => panic!("the oracle does not support {call:?}"),
        }
        if !matches!(call, Call::Leave | Call::Renew) {
            owner.log.follow_compaction(own);
        }
    }
}

impl Owner {
    fn write(&mut self, machine: &Machine, own: Participant<'_>, call: &Call, version: u64) {
        let mut ops = BTreeMap::from_iter(call.ops());
        // Deleting a key without a value changes nothing.
        ops.retain(|key, value| value.is_some() || self.log.value(key).is_some());
        self.deadlines.retain(|(.., key)| !ops.contains_key(key));
        if let Call::Set(key, _, Some(ttl)) = call {
            self.deadlines.push((self.now_ms + ttl.as_millis() as u64, version, key.clone()));
            self.with_ttl.insert(version);
        }
        if version > self.log.version() + 1 {
            // The map was full, so the host has compacted it first.
            assert!(machine.spec.config.auto_compact && machine.spec.has_low_limits());
            self.log.0.push(Entry::Compact(own.gc_version()));
        }
        self.log.0.extend((!ops.is_empty()).then_some(Entry::Write(ops)));
        assert_eq!(version, self.log.version());
    }

    fn tick(&mut self, machine: &Machine, own: Participant<'_>, now_ms: u64) {
        if let Some(start) = self.untimed_after.take() {
            let untimed = self.deadlines.iter_mut().filter(|(_, version, _)| *version > start);
            untimed.for_each(|(deadline, ..)| *deadline += now_ms - self.now_ms);
        }
        self.now_ms = now_ms;
        self.deadlines.sort();
        while let Some((.., key)) = self.deadlines.first().filter(|first| first.0 <= now_ms) {
            if own.get(key).is_some() {
                // A twin or a limit can prevent the delete. The host retries at a later tick.
                let may_be_late = machine.has_met_twin || machine.spec.has_low_limits();
                return assert!(may_be_late, "a value has not expired");
            }
            self.log.0.push(Entry::Write([(self.deadlines.remove(0).2, None)].into()));
        }
    }
}

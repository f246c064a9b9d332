//! The oracle of the crash tests. It tracks, across processes, which changes the file must contain
//! and which it may contain. Its checks panic.

use std::collections::BTreeMap;

use plasmid_tests::dump::Copy;
use plasmid_tests::world::Op;
use plasmid_tests::writer::line::Opened;

use crate::crash::writer::Writer;

/// The generation that the next process is expected to start with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum NextGeneration {
    /// No visible change can have been lost.
    #[default]
    Same,
    /// A relaxed process was killed, so visible changes may have been lost.
    New,
    /// The same or a new one: a relaxed process was killed while it opened the file or closed the
    /// host.
    Either,
}

/// The expected contents of one file.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    has_history: bool,
    generation: Option<u64>,
    next: NextGeneration,
    /// The operations of each version, and whether all of them are known to be stored. The host
    /// omits a batch's delete of a missing key, and the test cannot tell when that happened.
    known: BTreeMap<u64, (Vec<Op>, bool)>,
    /// The writes that may have been in progress when a process was killed.
    attempts: Vec<Vec<Op>>,
    /// Changes up to this version must not be lost.
    durable_version: u64,
    /// The map is compacted at least up to this version.
    compacted: u64,
    /// The checksum of each entry sent to a peer, by generation and version.
    sent: BTreeMap<(u64, u64), u32>,
    /// The number of processes that started with a new generation.
    pub(crate) generations: u64,
    /// The number of acknowledged changes that relaxed hosts lost.
    pub(crate) lost: u64,
}

impl Ledger {
    pub(crate) fn new(has_history: bool) -> Ledger {
        Ledger { has_history, ..Ledger::default() }
    }

    /// Checks the generation and version that a process found when it opened the file.
    pub(crate) fn open(&mut self, opened: Opened) {
        let Opened { generation, max_version, .. } = opened;
        if let Some(before) = self.generation {
            let is_expected = match self.next {
                NextGeneration::Same => generation == before,
                NextGeneration::New => generation > before,
                NextGeneration::Either => generation >= before,
            };
            assert!(is_expected, "generation {generation} follows {before}, not {:?}", self.next);
            self.generations += u64::from(generation != before);
        }
        let durable = self.durable_version;
        assert!(max_version >= durable, "lost: version {max_version} follows {durable}");
        self.lost += self.known.split_off(&(max_version + 1)).len() as u64;
        self.generation = Some(generation);
        (self.next, self.durable_version) = (NextGeneration::Same, max_version);
    }

    /// Checks the map recovered from the file. `copy` is `None` if nothing was ever stored.
    pub(crate) fn check(&mut self, copy: Option<&Copy>) {
        let updates = copy.map_or(&[][..], |copy| &copy.updates);
        let mut found: BTreeMap<u64, Vec<Op>> = BTreeMap::new();
        for (version, key, value) in updates {
            found.entry(*version).or_default().push((key.clone(), value.clone()));
        }
        for (version, ops) in &found {
            self.attribute(*version, ops);
        }
        let gc_version = copy.map_or(0, |copy| copy.gc_version);
        assert!(gc_version >= self.compacted, "lost: the compaction to {}", self.compacted);
        if self.has_history {
            self.check_history(&found, gc_version);
        }
        let mut newest: BTreeMap<&[u8], (u64, Option<&[u8]>)> = BTreeMap::new();
        for (version, key, value) in updates {
            newest.insert(key, (*version, value.as_deref()));
        }
        for (key, (version, value)) in newest_of(&self.known, u64::MAX) {
            let (at, held) = newest.get(key).copied().unwrap_or_default();
            let is_there = held == value && (value.is_none() || at == version);
            // An unacknowledged delete may have succeeded, and its tombstone been compacted away.
            let is_deleted = held.is_none() && version < gc_version && self.attempts_delete(key);
            let is_kept = at > version || is_there || is_deleted;
            assert!(is_kept, "lost: key {} has version {at}, not {version}", key.escape_ascii());
        }
        // The recovered map is the baseline for the next process.
        self.known = found.into_iter().map(|(version, ops)| (version, (ops, true))).collect();
        self.attempts.clear();
        self.compacted = gc_version;
    }

    /// Returns whether a delete of `key` may have been in progress at a kill.
    fn attempts_delete(&self, key: &[u8]) -> bool {
        self.attempts.iter().flatten().any(|op| op.0 == key && op.1.is_none())
    }

    /// Checks that `found` contains every known change after the version `from`.
    fn check_history(&self, found: &BTreeMap<u64, Vec<Op>>, from: u64) {
        for (version, (ops, is_complete)) in self.known.range(from + 1..) {
            let held = found.get(version).map_or(&[][..], |ops| ops);
            let is_sure = |op: &&Op| *is_complete || op.1.is_some();
            let is_held = ops.iter().filter(is_sure).all(|op| held.contains(op));
            assert!(is_held, "lost: version {version}");
        }
    }

    /// Records the writes and messages of a process that has exited, and checks their consistency.
    pub(crate) fn end(&mut self, mut writer: Writer) {
        let is_relaxed = writer.args.is_relaxed;
        let Some(opened) = writer.opened else {
            if is_relaxed && self.next == NextGeneration::Same {
                self.next = NextGeneration::Either;
            }
            return;
        };
        for (version, ops) in std::mem::take(&mut writer.acknowledged) {
            let is_complete = ops.len() == 1;
            let is_new = self.known.insert(version, (ops, is_complete)).is_none();
            assert!(is_new && version > opened.max_version, "{version} was acknowledged twice");
        }
        self.attempts.extend(writer.attempts());
        writer.sent.sort_by_key(|sent| sent.version);
        for sent in &writer.sent {
            let name = (sent.generation, sent.version);
            let checksum = crc32c::crc32c(&sent.bytes);
            let first = *self.sent.entry(name).or_insert(checksum);
            assert_eq!(first, checksum, "two updates have the generation and version {name:?}");
            assert_eq!(sent.generation, opened.generation, "the generation has changed");
            if !sent.is_compaction {
                self.attribute(sent.version, &sent.ops);
            }
        }
        let is_safe = writer.is_closed || !is_relaxed;
        if is_safe {
            // Like acknowledged changes, changes sent to a peer must not be lost.
            let sent = writer.sent.last().map_or(0, |sent| sent.version);
            let acknowledged = self.known.last_key_value().map_or(0, |(version, _)| *version);
            self.durable_version = self.durable_version.max(sent).max(acknowledged);
            self.compacted = self.compacted.max(writer.compacted);
        }
        self.durable_version = self.durable_version.max(writer.stored);
        self.next = match (is_safe, writer.is_closing) {
            (true, _) => NextGeneration::Same,
            (false, true) => NextGeneration::Either,
            (false, false) => NextGeneration::New,
        };
    }

    /// Checks that an observed entry comes from an acknowledged write, an interrupted write or a
    /// compaction, and adds it to `known`.
    fn attribute(&mut self, version: u64, ops: &[Op]) {
        if let Some((known, _)) = self.known.get(&version) {
            let is_same = ops.iter().all(|op| known.contains(op));
            return assert!(is_same, "version {version} is not the change that was acknowledged");
        }
        let is_this = |attempt: &Vec<Op>| {
            let is_part = ops.iter().all(|op| attempt.contains(op));
            is_part && attempt.iter().all(|op| op.1.is_none() || ops.contains(op))
        };
        if let Some(at) = self.attempts.iter().position(is_this) {
            // Values are unique, so an attempt with a value explains only one version. One with
            // only deletes is kept, because several threads can attempt the same deletes.
            if self.attempts[at].iter().any(|op| op.1.is_some()) {
                self.attempts.swap_remove(at);
            }
        } else {
            // Before a compaction, the host writes the remaining values of a batch again.
            let newest = newest_of(&self.known, version);
            let attempted = |op: &Op| self.attempts.iter().any(|attempt| attempt.contains(op));
            let is_repeated = |op: &Op| {
                let value = newest.get(&op.0[..]).and_then(|(_, value)| *value);
                value == op.1.as_deref() || attempted(op)
            };
            for op in ops {
                let key = op.0.escape_ascii();
                assert!(op.1.is_some() && is_repeated(op), "no thread wrote {key} at {version}");
            }
        }
        self.known.insert(version, (ops.to_vec(), true));
    }
}

/// Returns the newest change of each key with a version less than `below`.
fn newest_of(
    known: &BTreeMap<u64, (Vec<Op>, bool)>,
    below: u64,
) -> BTreeMap<&[u8], (u64, Option<&[u8]>)> {
    let mut newest = BTreeMap::new();
    for (version, (ops, _)) in known.range(..below) {
        for (key, value) in ops {
            newest.insert(&key[..], (*version, value.as_deref()));
        }
    }
    newest
}

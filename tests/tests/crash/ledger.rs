//! Everything that a file must contain, and everything that it may contain. The ledger remembers
//! this while one process after the other uses the file.

use std::collections::BTreeMap;

use plasmid_tests::dump::Copy;
use plasmid_tests::writer::line::Opened;
use plasmid_tests::writer::writes::Op;

use crate::life::Life;

/// The generation with which the next process begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Next {
    /// The same generation.
    Same,
    /// A new one.
    New,
    /// The same or a new one: a relaxed process was killed while it opened the file or closed the
    /// host.
    Either,
}

/// Everything that the test knows about a file.
#[derive(Debug)]
pub(crate) struct Ledger {
    has_history: bool,
    generation: Option<u64>,
    next: Next,
    /// The changes of each version, and whether this list of them is certainly complete. If a batch
    /// deletes a key that has no value, this is no change. The test cannot know that.
    known: BTreeMap<u64, (Vec<Op>, bool)>,
    /// The changes that threads were about to make when their process was killed.
    attempts: Vec<Vec<Op>>,
    /// Changes up to this version must not be lost.
    floor: u64,
    /// The map is compacted at least up to this version.
    compacted: u64,
    /// The checksum of each entry that others have received, by generation and version.
    shown: BTreeMap<(u64, u64), u32>,
    /// How often a process began with a new generation.
    pub(crate) generations: u64,
    /// The acknowledged changes that relaxed hosts have lost.
    pub(crate) lost: u64,
}

impl Ledger {
    pub(crate) fn new(has_history: bool) -> Ledger {
        Ledger {
            has_history,
            generation: None,
            next: Next::Same,
            known: BTreeMap::new(),
            attempts: Vec::new(),
            floor: 0,
            compacted: 0,
            shown: BTreeMap::new(),
            generations: 0,
            lost: 0,
        }
    }

    /// A process has opened the file.
    pub(crate) fn open(&mut self, opened: Opened) -> Result<(), String> {
        let Opened { generation, max_version, .. } = opened;
        if let Some(before) = self.generation {
            let is_new = generation != before;
            if generation < before || (is_new && self.next == Next::Same) {
                return Err(format!("generation {generation} follows {before}"));
            }
            if !is_new && self.next == Next::New {
                return Err(format!("changes may be lost, but generation {generation} continues"));
            }
            self.generations += u64::from(is_new);
        }
        if max_version < self.floor {
            return Err(format!("lost: version {max_version} follows {}", self.floor));
        }
        self.lost += self.known.split_off(&(max_version + 1)).len() as u64;
        self.generation = Some(generation);
        (self.next, self.floor) = (Next::Same, max_version);
        Ok(())
    }

    /// Compare the contents of the file with what must be there. `None`: it is empty.
    pub(crate) fn check(&mut self, copy: Option<&Copy>) -> Result<(), String> {
        let updates = copy.map_or(&[][..], |copy| &copy.updates);
        let mut found: BTreeMap<u64, Vec<Op>> = BTreeMap::new();
        for (version, key, value) in updates {
            found.entry(*version).or_default().push((key.clone(), value.clone()));
        }
        for (version, ops) in &found {
            self.attribute(*version, ops)?;
        }
        let gc_version = copy.map_or(0, |copy| copy.gc_version);
        if gc_version < self.compacted {
            return Err(format!("lost: compacted to {gc_version} after {}", self.compacted));
        }
        if self.has_history {
            self.check_history(&found, gc_version)?;
        }
        let mut newest: BTreeMap<&[u8], (u64, Option<&[u8]>)> = BTreeMap::new();
        for (version, key, value) in updates {
            newest.insert(key, (*version, value.as_deref()));
        }
        for (key, (version, value)) in newest_of(&self.known, u64::MAX) {
            let (at, held) = newest.get(key).copied().unwrap_or_default();
            let is_there = held == value && (value.is_none() || at == version);
            // A thread was about to delete the key, and a compaction has removed the tombstone.
            let is_deleted = held.is_none() && version < gc_version && self.attempts_delete(key);
            if at <= version && !is_there && !is_deleted {
                let key = key.escape_ascii();
                return Err(format!("lost: key {key} has version {at}, not {version}"));
            }
        }
        // From now on, this is what the file contains, and no thread is about to write.
        self.known = found.into_iter().map(|(version, ops)| (version, (ops, true))).collect();
        self.attempts.clear();
        self.compacted = gc_version;
        Ok(())
    }

    /// Whether a thread was about to delete that key.
    fn attempts_delete(&self, key: &[u8]) -> bool {
        self.attempts.iter().flatten().any(|op| op.0 == key && op.1.is_none())
    }

    /// Every change after the last compaction must be there.
    fn check_history(&self, found: &BTreeMap<u64, Vec<Op>>, from: u64) -> Result<(), String> {
        for (version, (ops, is_complete)) in self.known.range(from + 1..) {
            let held = found.get(version).map_or(&[][..], |ops| ops);
            let is_sure = |op: &&Op| *is_complete || op.1.is_some();
            if ops.iter().filter(is_sure).any(|op| !held.contains(op)) {
                return Err(format!("lost: version {version}"));
            }
        }
        Ok(())
    }

    /// A process has ended.
    pub(crate) fn end(&mut self, mut life: Life) -> Result<(), String> {
        let is_relaxed = life.orders.is_relaxed;
        let Some(opened) = life.opened else {
            if is_relaxed && self.next == Next::Same {
                self.next = Next::Either;
            }
            return Ok(());
        };
        for (version, ops) in std::mem::take(&mut life.did) {
            let is_complete = ops.len() == 1;
            let is_new = self.known.insert(version, (ops, is_complete)).is_none();
            if !is_new || version <= opened.max_version {
                return Err(format!("version {version} was acknowledged twice"));
            }
        }
        self.attempts.extend(life.attempts());
        life.shown.sort_by_key(|shown| shown.version);
        for shown in &life.shown {
            let name = (shown.generation, shown.version);
            let checksum = crc32c::crc32c(&shown.bytes);
            if *self.shown.entry(name).or_insert(checksum) != checksum {
                return Err(format!("two updates have the name {name:?}"));
            }
            if shown.generation != opened.generation {
                return Err(format!("a process that began as {opened:?} has sent {name:?}"));
            }
            if !shown.is_compaction {
                self.attribute(shown.version, &shown.ops)?;
            }
        }
        let is_safe = life.is_closed || !is_relaxed;
        if is_safe {
            // Changes that others have received must not be lost either.
            let shown = life.shown.last().map_or(0, |shown| shown.version);
            let did = self.known.last_key_value().map_or(0, |(version, _)| *version);
            self.floor = self.floor.max(shown).max(did);
            self.compacted = self.compacted.max(life.compacted);
        }
        self.floor = self.floor.max(life.stored);
        self.next = match (is_safe, life.is_closing) {
            (true, _) => Next::Same,
            (false, true) => Next::Either,
            (false, false) => Next::New,
        };
        Ok(())
    }

    /// Find out who has made the changes of that version.
    fn attribute(&mut self, version: u64, ops: &[Op]) -> Result<(), String> {
        if let Some((known, _)) = self.known.get(&version) {
            if ops.iter().all(|op| known.contains(op)) {
                return Ok(());
            }
            return Err(format!("version {version} is not the change that was acknowledged"));
        }
        let is_this = |attempt: &Vec<Op>| {
            let is_part = ops.iter().all(|op| attempt.contains(op));
            is_part && attempt.iter().all(|op| op.1.is_none() || ops.contains(op))
        };
        if let Some(at) = self.attempts.iter().position(is_this) {
            // No two values are equal, so this attempt has succeeded. But equal deletes can be
            // attempts of several threads.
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
            if !ops.iter().all(|op| op.1.is_some() && is_repeated(op)) {
                let keys: Vec<_> = ops.iter().map(|op| String::from_utf8_lossy(&op.0)).collect();
                return Err(format!("nobody has written version {version} with {keys:?}"));
            }
        }
        self.known.insert(version, (ops.to_vec(), true));
        Ok(())
    }
}

/// The newest change of each key below a version.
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

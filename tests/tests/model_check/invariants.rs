//! The safety invariants, which compare each change of a copy with the owner's history.
//!
//! Their numbers are those of the invariants in ARCHITECTURE.md.

use crate::replica::{EVICTED, KEYS, Replica};
use crate::state::{GENERATIONS, VERSIONS};

/// The operation of the owner that produced a version.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Op {
    /// The owner started the generation. This is version 0.
    Start,
    /// The owner set a key.
    Set(u8),
    /// The owner deleted a key.
    Delete(u8),
    /// The owner compacted its map up to a version.
    Compact(u8),
    /// The owner left.
    Leave,
}

impl Op {
    /// Returns whether the operation deletes `key`. Leaving deletes all keys.
    fn deletes(self, key: usize) -> bool {
        self == Op::Delete(key as u8) || self == Op::Leave
    }
}

/// All operations of the owner, indexed by generation and version.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct History {
    ops: [[Option<Op>; VERSIONS]; GENERATIONS],
}

impl History {
    /// Creates a history with one empty generation.
    pub(crate) fn new(generation: u8) -> History {
        let mut history = History { ops: [[None; VERSIONS]; GENERATIONS] };
        history.start(generation);
        history
    }

    /// Records that the owner starts a generation with an empty map.
    pub(crate) fn start(&mut self, generation: u8) {
        self.ops[generation as usize] = [None; VERSIONS];
        self.record(generation, 0, Op::Start);
    }

    /// Records that the owner moves to generation `to` and keeps its map.
    pub(crate) fn raise(&mut self, from: u8, to: u8) {
        self.ops[to as usize] = self.ops[from as usize];
    }

    pub(crate) fn record(&mut self, generation: u8, version: u8, op: Op) {
        self.ops[generation as usize][version as usize] = Some(op);
    }

    /// Returns the highest generation used so far.
    pub(crate) fn newest(&self) -> u8 {
        let taken = self.ops.iter().rposition(|ops| ops[0].is_some());
        taken.expect("the owner has a generation") as u8
    }

    /// Returns whether key 0 was set in `generation`.
    pub(crate) fn has_set_first(&self, generation: u8) -> bool {
        self.ops[generation as usize].contains(&Some(Op::Set(0)))
    }

    fn op(&self, generation: u8, version: u8) -> Option<Op> {
        self.ops[generation as usize][version as usize]
    }

    /// Returns the last operation that changed `key`, and its version.
    fn last(&self, generation: u8, key: usize) -> Option<(u8, Op)> {
        (1..VERSIONS as u8).rev().find_map(|version| {
            let op = self.op(generation, version)?;
            (op == Op::Set(key as u8) || op.deletes(key)).then_some((version, op))
        })
    }

    /// Returns the version of the first delete of `key` after `version`.
    fn deleted_after(&self, generation: u8, key: usize, version: u8) -> Option<u8> {
        let deletes = |later: &u8| self.op(generation, *later).is_some_and(|op| op.deletes(key));
        (version + 1..VERSIONS as u8).find(deletes)
    }

    /// Returns whether a correct copy can have this generation and version.
    pub(crate) fn has_reached(&self, (generation, version): (u8, u8)) -> bool {
        let is_taken = self.ops[generation as usize][0].is_some();
        is_taken && (version == EVICTED || version <= self.written(generation))
    }

    /// Returns the last version written in `generation`.
    fn written(&self, generation: u8) -> u8 {
        self.ops[generation as usize].iter().rposition(Option::is_some).unwrap_or(0) as u8
    }
}

/// For each key that has disappeared from a copy, the version of the earliest delete that explains
/// it. 0 for all other keys.
pub(crate) type Disappeared = [u8; KEYS];

/// Checks all invariants for a copy that changed from `before` to `after`.
pub(crate) fn check(
    before: &Replica,
    after: &Replica,
    history: &History,
    disappeared: &mut Disappeared,
) -> Result<(), String> {
    if after.reached() < before.reached() {
        let (from, to) = (rank(before), rank(after));
        return Err(format!("invariant 4: the copy falls from {from} to {to}"));
    }
    if before.generation != after.generation || after.evicted {
        *disappeared = Disappeared::default();
    }
    if after.evicted {
        return Ok(());
    }
    if after.max_version > history.written(after.generation) {
        return Err(format!("invariant 9: version {} was never written", after.max_version));
    }
    for (key, disappeared) in disappeared.iter_mut().enumerate() {
        check_entry(after, key, history)?;
        if before.generation == after.generation && !before.evicted {
            check_reader(before, after, key, history, disappeared)?;
        }
        check_prefix(after, key, history)?;
    }
    let compaction = after.log.compaction;
    let written = history.op(after.generation, compaction.version);
    if compaction.version > 0 && written != Some(Op::Compact(compaction.up_to)) {
        let version = compaction.version;
        return Err(format!("invariant 9: compaction @{version} was never written"));
    }
    Ok(())
}

/// Checks invariant 9: the copy's entry for `key` was written by the owner.
fn check_entry(copy: &Replica, key: usize, history: &History) -> Result<(), String> {
    let entry = copy.log.keys[key];
    let op = if entry.deleted { Op::Delete(key as u8) } else { Op::Set(key as u8) };
    if entry.version > 0 && history.op(copy.generation, entry.version) != Some(op) {
        let (name, version) = (name(key), entry.version);
        return Err(format!("invariant 9: {name}@{version} was never written"));
    }
    Ok(())
}

/// Checks invariant 9: a value never gets older, and a key disappears only if it was deleted.
fn check_reader(
    before: &Replica,
    after: &Replica,
    key: usize,
    history: &History,
    disappeared: &mut u8,
) -> Result<(), String> {
    let (old, new, name) = (before.shown(key), after.shown(key), name(key));
    if old == 0 && new > 0 {
        if new < *disappeared {
            return Err(format!(
                "invariant 9: {name}@{new} is back after its delete @{disappeared}"
            ));
        }
        *disappeared = 0;
    }
    if new > 0 && new < old {
        return Err(format!("invariant 9: {name}@{new} after {name}@{old}"));
    }
    if new == 0 && old > 0 {
        let deleted = history.deleted_after(after.generation, key, old);
        let missing = || format!("invariant 9: {name}@{old} disappears, but was not deleted");
        *disappeared = deleted.ok_or_else(missing)?;
    }
    Ok(())
}

/// Checks invariant 5: if the copy has reached the owner's last change of `key`, it shows that
/// change. A deleted key may stay visible only during a catch-up or as a suspect.
fn check_prefix(copy: &Replica, key: usize, history: &History) -> Result<(), String> {
    let Some((version, op)) = history.last(copy.generation, key) else { return Ok(()) };
    let (shown, name, is_suspect) = (copy.shown(key), name(key), copy.log.keys[key].is_suspect);
    if matches!(op, Op::Set(_)) {
        if version <= copy.max_version && shown != version {
            return Err(format!("invariant 5: {name}@{version} is missing"));
        }
        if is_suspect && shown == version {
            return Err(format!(
                "invariant 5: {name}@{version} is a suspect, but its owner has it"
            ));
        }
    } else if version <= copy.max_version && shown > 0 && copy.catch_up.is_none() && !is_suspect {
        return Err(format!("invariant 5: {name}@{shown} is visible, but was deleted @{version}"));
    }
    Ok(())
}

/// Formats the generation and version of a copy.
fn rank(copy: &Replica) -> String {
    if copy.evicted {
        return format!("generation {} evicted", copy.generation);
    }
    format!("generation {} max {}", copy.generation, copy.max_version)
}

/// Returns the letter that stands for a key in traces.
pub(crate) fn name(key: usize) -> char {
    char::from(b'a' + key as u8)
}

//! The comparison of every copy with the oracle.
//!
//! The Scuttlebutt paper calls the main rule C(p, q): the copy of p at host q lacks no current
//! value that p wrote up to the version of the copy. The rule relates a copy to its owner. Two
//! copies at the same version can still differ (Fig. 1 of the paper).

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Participant, Status};

use crate::dump::Dump;
use crate::world::host::position;
use crate::world::oracle::{Entry, Log, Oracle};
use crate::world::{Checker, Event, World};

/// A version for each key.
type Versions = BTreeMap<Vec<u8>, u64>;

/// Checks after each event that the copies of the host match the writes of their owners, that
/// readers never go back in time, and that a failed call changes nothing.
#[derive(Default)]
pub struct Copies {
    oracle: Oracle,
    /// The copies at their last check, by host and participant id.
    observed: BTreeMap<usize, BTreeMap<Vec<u8>, Observed>>,
    before_call: Option<Dump>,
}

/// A copy as readers have seen it.
struct Observed {
    position: (u64, u64),
    visible: Versions,
    /// The last visible version of each key that has disappeared in this generation.
    removed: Versions,
}

impl Checker for Copies {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        let host = &world.machines[at].host;
        host.read(|host| self.oracle.follow_process(host.view(), at, event));
        match (event, self.before_call.take()) {
            (Event::Started(..), _) => drop(self.observed.remove(&at)),
            (Event::Gossiped(_), _) => self.oracle.follow_gossiper(&host.view(), at),
            (Event::Calling(_), _) => self.before_call = Some(host.read(Dump::of)),
            (Event::Called(call, result), Some(before)) => match result {
                Ok(result) => self.oracle.follow_call(world, at, call, *result, &before),
                Err(error) => assert_eq!(host.read(Dump::of), before, "changed despite {error:?}"),
            },
            _ => {}
        }
        if event.may_change_state() {
            self.check_host(world, at);
        }
    }
}

impl Copies {
    fn check_host(&mut self, world: &World, at: usize) {
        let (view, config) = (world.view(at), &world.machines[at].spec.config);
        world.machines[at]
            .host
            .read(|host| assert_eq!(host.shared_len(), host.view().shared_len()));
        let has_low_limits = world.has_low_limits();
        // At a limit, a copy drops its history before it refuses an update.
        let all_keep_history = !has_low_limits
            && world.machines.iter().all(|machine| machine.spec.config.state.history);
        let mut previous = self.observed.remove(&at).unwrap_or_default();
        let copies = view.participants();
        // A full host can drop one participant for another, and later receive an older copy of it.
        let is_full = copies.len() as u64 >= config.limits.participants;
        for copy in copies {
            let log = self.oracle.log(copy);
            let visible = check_updates(copy, log, config.state.history);
            check_getters(copy, &visible, |version| self.oracle.has_ttl(copy, version));
            check_complete(copy, log, &visible, copy.id() == view.id());
            if all_keep_history {
                check_history(copy, log);
            }
            let mut now = Observed { position: position(copy), visible, removed: Versions::new() };
            match previous.remove(copy.id()) {
                Some(before) if now.position < before.position => {
                    assert!(is_full, "{copy:?} is older than before")
                }
                Some(before) if now.position.0 == before.position.0 => {
                    now.removed = check_monotonic(copy, log, before, &now.visible, has_low_limits);
                }
                _ => {}
            }
            self.observed.entry(at).or_default().insert(copy.id().to_vec(), now);
        }
        assert!(is_full || previous.is_empty(), "the host has forgotten {:?}", previous.keys());
    }
}

/// Checks that the owner made every update in the copy, and that the updates are in order. Returns
/// the versions of the visible values.
fn check_updates(copy: Participant<'_>, log: &Log, keeps_history: bool) -> Versions {
    assert!(copy.max_version() <= log.version(), "the version of {copy:?} was never written");
    assert!(copy.gc_version() <= log.gc_version(), "{copy:?} is compacted beyond its owner");
    let (mut last, mut newest) = ((0, &[][..]), BTreeMap::new());
    for update in copy.updates() {
        let is_next = last < (update.version, update.key) && update.version <= copy.max_version();
        assert!(is_next, "the updates of {copy:?} are out of order");
        last = (update.version, update.key);
        let is_written = matches!(&log.0[update.version as usize - 1],
            Entry::Write(ops) if ops.get(update.key).map(Option::as_deref) == Some(update.value));
        assert!(is_written, "the owner of {copy:?} never wrote {update:?}");
        newest.insert(update.key, update);
    }
    if !keeps_history {
        let versions: BTreeSet<u64> = newest.values().map(|update| update.version).collect();
        let are_newest = copy.updates().all(|update| versions.contains(&update.version));
        assert!(are_newest, "{copy:?} contains a replaced value");
    }
    let visible = newest.values().filter(|update| update.value.is_some());
    visible.map(|update| (update.key.to_vec(), update.version)).collect()
}

/// Checks that all methods for reading a copy agree with its updates. The search in
/// `host/lifetimes.rs` checks at which time a value with a TTL is hidden.
fn check_getters(copy: Participant<'_>, visible: &Versions, has_ttl: impl Fn(u64) -> bool) {
    let entries = copy.entries();
    let listed = entries.iter().map(|entry| (entry.key, entry.version));
    let held = visible.iter().map(|(key, version)| (&key[..], *version));
    assert!(listed.eq(held.filter(|(key, version)| !has_ttl(*version) || copy.get(key).is_some())));
    assert_eq!((copy.len(), copy.is_empty()), (entries.len(), entries.is_empty()));
    entries.iter().for_each(|entry| assert_eq!(copy.get(entry.key), entry.value));
    // To save time, check the history of only one key. The choice rotates with the version.
    if let Some(entry) = entries.get(copy.max_version() as usize % entries.len().max(1)) {
        let history = copy.history(entry.key).into_iter().rev();
        assert!(copy.updates().filter(|update| update.key == entry.key).eq(history));
    }
}

/// Checks C(p, q). The host's own map must also be at the newest version.
fn check_complete(copy: Participant<'_>, log: &Log, visible: &Versions, is_own: bool) {
    let (max_version, gc_version) = (copy.max_version(), log.gc_version());
    if is_own {
        let is_newest = copy.status() == Status::Evicted || max_version == log.version();
        assert!(is_newest, "the host lacks its own changes");
        assert!([0, gc_version].contains(&copy.gc_version()));
    }
    if copy.status() != Status::Present {
        assert!(copy.status() != Status::Left || log.0[max_version as usize - 1] == Entry::Leave);
        return assert_eq!(copy.updates().count(), 0, "the departed {copy:?} has updates");
    }
    for (key, (version, value)) in log.newest() {
        let held = visible.get(key).copied();
        // A copy that has missed a compaction can contain deleted keys until it has caught up.
        let is_catching_up =
            value.is_none() && !is_own && version <= gc_version && held < Some(version);
        let is_valid = version > max_version || held == value.map(|_| version) || is_catching_up;
        assert!(is_valid, "C(p, q): {copy:?} has {key:?} at {held:?} instead of {version}");
    }
}

/// Checks that a copy contains all replaced values, unless its owner has compacted the map.
fn check_history(copy: Participant<'_>, log: &Log) {
    if log.gc_version() == 0 && copy.status() == Status::Present {
        let entries = log.0[..copy.max_version() as usize].iter().rev();
        let entries = entries.take_while(|entry| **entry != Entry::Leave);
        let counts = entries.map(|entry| if let Entry::Write(ops) = entry { ops.len() } else { 0 });
        assert_eq!(copy.updates().count(), counts.sum::<usize>(), "{copy:?} lacks an update");
    }
}

/// Checks that no value is replaced by an older one, that only deleted keys disappear, and that
/// they do not return. Returns the new value of [`Observed::removed`].
fn check_monotonic(
    copy: Participant<'_>,
    log: &Log,
    before: Observed,
    visible: &Versions,
    has_low_limits: bool,
) -> Versions {
    let mut removed = before.removed;
    for (key, version) in before.visible {
        if let Some(now) = visible.get(&key) {
            assert!(*now >= version, "{key:?} of {copy:?} is older than before");
            continue;
        }
        let is_deleted = copy.status() != Status::Present || log.is_deleted_after(&key, version);
        // A full copy that is catching up drops values that its owner has replaced.
        let is_dropped =
            has_low_limits && log.newest().get(&key[..]).is_none_or(|newest| newest.0 > version);
        assert!(is_deleted || is_dropped, "{key:?} of {copy:?} has disappeared without a delete");
        removed.insert(key, version);
    }
    for (key, version) in &removed {
        assert!(visible.get(key).is_none_or(|now| now > version), "{key:?} of {copy:?} is back");
    }
    removed
}

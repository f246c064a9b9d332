//! The comparison of the shared map with a naive list of all writes.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::{Update, View, persist};

use crate::world::{Call, Checker, Event, Source, World};

/// Hosts refuse writes that are further ahead of their clock than this.
const YEAR_MS: u64 = 365 * 24 * 3_600_000;

/// A value that is written again gets a time at most this long after the span that has covered it.
const REWRITE_MS: u64 = 10;

/// Checks that a write of a shared key is visible at once and survives in its writer's file, and
/// that every host ends up with the newest write. An older write may win only if the hosts may
/// have forgotten a newer one, and no ledger can tell.
#[derive(Default)]
pub struct NewestWins {
    writes: BTreeMap<Vec<u8>, Vec<Write>>,
    /// The versions of the values without a TTL that each host has written to its file, by key.
    stored: BTreeMap<usize, BTreeMap<Vec<u8>, u64>>,
    /// The highest version that each machine has written, and that its earlier processes have.
    highest: BTreeMap<usize, u64>,
    highest_before_start: BTreeMap<usize, u64>,
    /// The values that a process has written below the highest version of an earlier one, each with
    /// that version. The process writes such a value again if peers take it for a deleted one.
    backdated: BTreeMap<(Vec<u8>, Vec<u8>), u64>,
    /// Whether the current call deletes a value with a TTL. Its version cannot tell, because two
    /// writes can have the same one.
    has_ttl: bool,
    /// Whether the current call deletes a value that is set aside. It then returns no version.
    is_set_aside: bool,
    /// The version that the host has for the key of the current call.
    held: Option<u64>,
    /// The values that the writer of their replacement has seen, as (key, version).
    replaced: BTreeSet<(Vec<u8>, u64)>,
    /// The machines whose clocks have ever been wrong or missing.
    wrong_clocks: BTreeSet<usize>,
}

#[derive(Debug)]
struct Write {
    writer: usize,
    version: u64,
    /// `None` for a delete.
    value: Option<Vec<u8>>,
    /// Whether the write has a TTL. A delete inherits the expiry of the value that it deletes.
    expires: bool,
}

impl Write {
    /// Whether hosts eventually forget this write.
    fn is_temporary(&self) -> bool {
        self.value.is_none() || self.expires
    }
}

impl Checker for NewestWins {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        if let Event::Started(..) = event {
            self.highest_before_start.insert(at, self.highest.get(&at).copied().unwrap_or(0));
        }
        if world.machines[at].spec.clock_skew_ms != Some(0) {
            self.wrong_clocks.insert(at);
        }
        if let Event::Calling(Call::DeleteShared(key) | Call::SetShared(key, ..)) = event {
            self.held = version(&world.view(at), key);
        }
        match event {
            Event::Calling(Call::DeleteShared(key)) => {
                let view = world.view(at);
                self.has_ttl = view.shared_ttl_ms(key).flatten().is_some();
                self.is_set_aside = view.set_aside_writes().any(|write| write.key == &key[..]);
            }
            Event::Called(Call::DeleteShared(key), &Ok(0)) if self.is_set_aside => {
                let written = world.machines[at].host.read(persist::last_shared_write);
                let (_, version) = written.expect("the delete is a write");
                self.record(key, Write { writer: at, version, value: None, expires: false });
            }
            Event::Called(Call::DeleteShared(key), &Ok(version)) => {
                assert_eq!(world.view(at).get_shared(key), None, "a delete has no effect");
                if version > 0 {
                    self.record(
                        key,
                        Write { writer: at, version, value: None, expires: self.has_ttl },
                    );
                }
            }
            Event::Called(Call::SetShared(key, value, ttl), &Ok(version)) => {
                let (is_visible, expires) =
                    (world.view(at).get_shared(key) == Some(value), ttl.is_some());
                assert!(is_visible || expires, "a write has no effect");
                self.record(
                    key,
                    Write { writer: at, version, value: Some(value.clone()), expires },
                );
            }
            Event::Started(Source::File, Some(previous)) => {
                for (key, stored) in &self.stored[&at] {
                    // A write that was replaced need not be in the file. That includes one that a
                    // peer has brought back, after the host has forgotten its delete.
                    let mut newer = self.writes[key].iter().filter(|write| write.version > *stored);
                    if version(&previous.view(), key) == Some(*stored)
                        && !newer.any(|write| self.may_be_forgotten(world, key, write))
                        && !self.is_too_new(world, key)
                    {
                        assert!(world.view(at).get_shared(key).is_some(), "{key:?} is lost");
                    }
                }
            }
            Event::Started(..) => {
                self.stored.insert(at, BTreeMap::new());
            }
            _ => {}
        }
    }

    fn finish(&mut self, world: &mut World) {
        settle(world);
        let views: Vec<View> = world.all().map(|at| world.view(at)).collect();
        let maps: Vec<_> = views.iter().map(View::shared_entries).collect();
        // Hosts with and without a clock disagree about the values that have expired.
        // Excuse: Wrong clocks.
        if views.iter().all(|view| view.now().is_some() == views[0].now().is_some()) {
            assert!(maps.iter().all(|map| *map == maps[0]), "the shared maps differ: {maps:?}");
        }
        for key in self.writes.keys() {
            if !self.is_too_new(world, key) {
                self.check_key(world, key, &maps);
            }
        }
    }
}

impl NewestWins {
    fn record(&mut self, key: &[u8], write: Write) {
        let at = write.writer;
        self.replaced.extend(self.held.map(|version| (key.to_vec(), version)));
        let stored = self.stored.entry(at).or_default();
        if write.is_temporary() {
            stored.remove(key);
        } else {
            stored.insert(key.to_vec(), write.version);
        }
        let highest = self.highest.entry(at).or_default();
        *highest = write.version.max(*highest);
        if let Some(&before) = self.highest_before_start.get(&at)
            && let Some(value) = &write.value
            && !write.expires
            && write.version <= before
        {
            self.backdated.insert((key.to_vec(), value.clone()), before);
        }
        self.writes.entry(key.to_vec()).or_default().push(write);
    }

    /// Whether a restarted process may have written a value again, right after the writes of its
    /// earlier processes.
    /// Excuse: Wrong clocks.
    fn is_written_again(&self, entry: &Update<'_>) -> bool {
        let value = entry.value.unwrap_or_default();
        let before = self.backdated.get(&(entry.key.to_vec(), value.to_vec()));
        before.is_some_and(|before| entry.version >> 18 <= (before >> 18) + REWRITE_MS)
    }

    /// Whether a write of the key is so far in the future that hosts may have refused it. Its
    /// writer drops it when its clock is corrected, and may then lack the value that it replaced.
    /// Excuse: Wrong clocks.
    fn is_too_new(&self, world: &World, key: &[u8]) -> bool {
        self.writes[key].iter().any(|write| write.version >> 18 >= world.now_ms + YEAR_MS)
    }

    fn check_key(&self, world: &mut World, key: &[u8], maps: &[Vec<Update<'_>>]) {
        let max = self.writes[key].iter().map(|write| write.version).max();
        let newest: Vec<_> =
            self.writes[key].iter().filter(|write| Some(write.version) == max).collect();
        if newest.len() > 1 {
            world.count("ties between versions");
        }
        for entry in maps.iter().map(|map| map.iter().find(|entry| entry.key == key)) {
            let matches = |write: &&Write| {
                entry.map_or(write.is_temporary(), |entry| entry.value == write.value.as_deref())
            };
            if entry.is_some_and(|it| Some(it.version) > max && self.is_written_again(it)) {
                world.count("values written again");
            } else if !newest.iter().any(matches) {
                let version = entry.map_or(0, |entry| entry.version);
                let mut newer = self.writes[key].iter().filter(|write| write.version > version);
                let is_forgotten = newer.any(|write| self.may_be_forgotten(world, key, write));
                let is_unseen = entry.is_some() && !self.replaced.contains(&(key.into(), version));
                let wanted = entry.map(|entry| entry.version).or(max);
                let mut writes = self.writes[key].iter().filter(|it| Some(it.version) == wanted);
                let has_wrong_clock = writes.any(|it| self.wrong_clocks.contains(&it.writer));
                // Excuse: Forgotten deletes.
                let is_excused = is_forgotten && (is_unseen || has_wrong_clock);
                assert!(is_excused, "{key:?} is {entry:?}, but its newest write is {newest:?}");
                world.count("forgotten writes");
            }
        }
    }

    /// Whether enough other keys have newer writes of the same kind to displace a temporary write.
    fn may_be_forgotten(&self, world: &World, key: &[u8], write: &Write) -> bool {
        let displaces = |other: &Write| {
            other.is_temporary() && other.expires == write.expires && other.version >= write.version
        };
        let others = self.writes.iter().filter(|(other, _)| *other != key);
        let count = others.filter(|(_, writes)| writes.iter().any(displaces)).count();
        write.is_temporary() && count >= world.machines[0].spec.config.remembered
    }
}

/// Corrects all clocks, lets all TTLs expire, and runs rounds until no shared key is sent.
fn settle(world: &mut World) {
    for machine in &mut world.machines {
        machine.spec.clock_skew_ms = machine.spec.clock_skew_ms.and(Some(0));
    }
    world.advance(100_000_000);
    let is_quiet = |world: &mut World| {
        let packets = world.all_rounds(4096);
        !packets.iter().any(|packet| packet.message().updates().any(|delta| delta.is_shared))
    };
    assert!((0..200).any(|_| is_quiet(world)), "the hosts never stop sending shared keys");
    // Only digests reveal different writes with equal versions, and one round in 67 has a digest.
    (0..70).for_each(|_| drop(world.all_rounds(4096)));
    assert!(is_quiet(world), "the hosts send shared keys again");
}

fn version(view: &View, key: &[u8]) -> Option<u64> {
    view.shared_entries().iter().find(|entry| entry.key == key).map(|entry| entry.version)
}

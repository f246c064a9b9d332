//! The rules for totals. The value of a total tells [which adds it counts](crate::world::totals).

mod history;

use std::collections::BTreeMap;

use plasmid_core::{Error, Status, Update, View};

use self::history::{Adds, Clear, History};
use crate::world::call::TOTALS;
use crate::world::host::own;
use crate::world::totals::NAMES;
use crate::world::{Call, Checker, Event, Source, Storage, World};

/// A clock is right if it differs from the true time by at most this.
const CLOCK_ERROR_MS: u64 = 400;

/// The bytes that the keys and values of one total may take for each machine: three shares, each
/// alone in a pack. That covers its own window, an earlier one that it joins, and a second slot.
const BYTES_PER_MACHINE: usize = 3 * 150;

/// Reads all totals of a host after each of its events, and checks these rules:
///
/// * A total counts only true adds, each at most once. An add returns the new total.
/// * A total ends a TTL after its first add, and other adds do not move that end.
/// * A clear works, and its adds never return at a process that knows of it.
/// * With a right clock, a process counts an add until its end or a clear. Its own adds also
///   survive in its durable file, and at the peer that it tells of its leaving.
/// * Settled hosts with the same time have the same total, with the same end. So each of them
///   counts every add that any running process has counted.
/// * The keys of totals grow only with the numbers of totals and of machines. A process is a new
///   machine unless it has a durable file. It also starts new shares when its id or clock changes.
/// * No key has a total that has ended a minute ago, by all clocks. A clear can stay until all
///   clocks have reached the time of the latest add.
#[derive(Default)]
pub struct Totals {
    allows_wrong_ends: bool,
    /// One for each of the [`NAMES`].
    totals: [Total; NAMES.len()],
    /// The time of the last tick of each process.
    clocks: BTreeMap<usize, u64>,
    /// The restarts without a durable file, the renames, and the jumps of clocks.
    new_machines: usize,
    /// The error of the clock of each machine at its last tick.
    skews: BTreeMap<usize, Option<i64>>,
    /// The latest time of any add, by the clock of its process.
    newest_ms: u64,
}

#[derive(Default)]
struct Total {
    history: History,
    processes: BTreeMap<usize, Knowledge>,
}

/// What one process has shown of one total.
#[derive(Clone, Copy, Default)]
struct Knowledge {
    /// The value and the end at the last read.
    value: Adds,
    end_ms: Option<u64>,
    /// The latest time that its clock has shown.
    latest_ms: u64,
    /// The adds that it has ever counted, and those that it knows to be cleared.
    counted: Adds,
    cleared: Adds,
    /// The adds that its own calls have made, and those that they have cleared.
    own: Adds,
    own_cleared: Adds,
}

/// A host at one moment.
#[derive(Clone, Copy)]
struct Moment<'a> {
    world: &'a World,
    at: usize,
    clock_ms: u64,
    newest_ms: u64,
    allows_wrong_ends: bool,
}

impl Checker for Totals {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            Event::Started(source, Some(previous)) => {
                if own(&previous.view()).status() == Status::Left {
                    self.totals.iter().for_each(|total| total.check_handed_over(world, at));
                }
                let storage = world.machines[at].spec.storage;
                let is_stored = source == Source::File && storage == Storage::Durable;
                self.totals.iter_mut().for_each(|total| total.on_restart(at, is_stored));
                self.clocks.remove(&at);
                self.new_machines += usize::from(!is_stored);
            }
            Event::Called(Call::Tick(now), _) => {
                self.clocks.insert(at, now.as_millis() as u64);
                let skew_ms = world.machines[at].spec.clock_skew_ms;
                let has_jumped = self.skews.insert(at, skew_ms).is_some_and(|it| it != skew_ms);
                self.new_machines += usize::from(has_jumped);
            }
            Event::Called(Call::Rename(_), Ok(_)) => self.new_machines += 1,
            Event::Calling(Call::Add(..)) => {
                self.newest_ms = self.newest_ms.max(self.clocks.get(&at).copied().unwrap_or(0));
            }
            Event::Called(Call::Clear(_), Err(plasmid::Error::Host(Error::Limit { .. }))) => {
                panic!("a limit refuses a clear");
            }
            Event::Settled => {
                let clears = self.totals.iter_mut().flat_map(|total| &mut total.history.clears);
                clears.for_each(|clear| _ = clear.known_at.insert(at));
                self.on_settled(world, at);
            }
            _ => {}
        }
        if event.may_change_state()
            && let Some(&clock_ms) = self.clocks.get(&at)
        {
            let Totals { newest_ms, allows_wrong_ends, .. } = *self;
            let moment = Moment { world, at, clock_ms, newest_ms, allows_wrong_ends };
            for (name, total) in NAMES.iter().zip(&mut self.totals) {
                total.observe(name, moment, event);
            }
        }
    }
}

impl Totals {
    /// The greatest error of a clock that counts as right.
    pub const CLOCK_ERROR_MS: i64 = CLOCK_ERROR_MS as i64;

    /// Omits the rule for ends, which does not hold if a process adds after its clock was set back.
    /// Excuse: Wrong clocks.
    pub fn allowing_wrong_ends() -> Totals {
        Totals { allows_wrong_ends: true, ..Totals::default() }
    }

    fn on_settled(&self, world: &mut World, at: usize) {
        let (view, mut kept) = (world.view(at), 0);
        let keys = keys_of_totals(&view);
        let slowest_ms = self.clocks.values().copied().fold(world.now_ms, u64::min);
        for (name, total) in NAMES.iter().zip(&self.totals) {
            let shown = |at| total.processes.get(&at).map(|it| (it.value, it.end_ms));
            for peer in world.all().filter(|peer| self.clocks[peer] == self.clocks[&at]) {
                assert_eq!(shown(at), shown(peer), "{at} and {peer} disagree on {name}");
            }
            let owed = total.processes[&at].counted & !total.maybe_gone(world);
            (0..owed.count_ones()).for_each(|_| world.count("settled adds that must count"));
            let past_ms = slowest_ms - 60_000;
            let has_recent_clear = total.history.clears.iter().any(|it| past_ms < it.newest_ms);
            if has_recent_clear || total.history.ended(past_ms) != total.history.all() {
                kept += 1;
            } else {
                let has_it =
                    |bytes: &[u8]| bytes.windows(name.len()).any(|it| it == name.as_bytes());
                let stays = keys.iter().any(|it| has_it(it.key) || it.value.is_some_and(has_it));
                assert!(!stays, "{at} keeps an ended total: {name}");
            }
        }
        assert!(kept > 0 || keys.is_empty(), "{at} keeps an ended total: {keys:?}");
        let len = |it: &Update<'_>| it.key.len() + it.value.map_or(0, <[u8]>::len);
        let bytes: usize = keys.iter().map(len).sum();
        let max = world.adds.len() * (world.machines.len() + self.new_machines) * BYTES_PER_MACHINE;
        assert!(bytes <= max, "the totals take too much room: {bytes} bytes instead of {max}");
    }
}

impl Total {
    fn observe(&mut self, name: &str, moment: Moment<'_>, event: Event<'_>) {
        let Moment { world, at, clock_ms, newest_ms, .. } = moment;
        let (value, end_ms) = moment.read(name);
        let before = self.processes.get(&at).copied().unwrap_or_default();
        let mut known = Knowledge { value, end_ms, counted: before.counted | value, ..before };
        known.latest_ms = known.latest_ms.max(clock_ms);
        match event {
            Event::Called(Call::Add(to, amount, ttl), Ok(sum)) if *to == name => {
                let expected_ms = before.end_ms.unwrap_or(clock_ms + ttl.as_millis() as u64);
                assert_eq!([*sum, value], [before.value + amount; 2], "an add has a wrong sum");
                if !moment.allows_wrong_ends {
                    assert_eq!(end_ms, Some(expected_ms), "an add gives {name} a wrong end");
                }
                let clears = self.history.clears_before(at, clock_ms);
                self.history.add(*amount, before.value, clears, clock_ms..expected_ms);
                known.own |= amount;
            }
            Event::Called(Call::Clear(of), Ok(_)) if of.is_none_or(|of| of == name) => {
                self.history.clears.push(Clear { newest_ms, known_at: [at].into() });
                known.own_cleared |= before.value;
                known.cleared |= before.value;
            }
            _ => {}
        }
        if !moment.has_right_clock() {
            // The process can forget what has ever ended by its own clock. Its peers must not.
            // Excuse: Wrong clocks.
            let ended = self.history.maybe_ended(known.latest_ms);
            known.counted &= !ended;
            known.cleared &= !ended;
            known.own &= !ended;
            known.own_cleared &= !ended;
        }
        self.check(name, moment, known);
        if moment.has_right_clock() {
            let gone = known.counted & !value & !self.maybe_ended(world);
            let lost = gone & !self.history.maybe_cleared();
            assert!(lost == 0, "the total falls: {at} has lost the adds {lost:#x} of {name}");
            known.cleared |= gone;
        }
        self.processes.insert(at, known);
    }

    /// Checks that a process counts no more than it may.
    fn check(&self, name: &str, moment: Moment<'_>, known: Knowledge) {
        let at = moment.at;
        let extra = known.value & !self.history.all();
        assert!(extra == 0, "{at} counts {extra:#x} beyond the true adds of {name}");
        if !moment.allows_wrong_ends
            && let Some(end_ms) = known.end_ms
        {
            assert!(self.history.has_end(end_ms), "{at} has invented an end of {name}");
            let late = known.value & self.history.ended(end_ms - 1);
            assert!(late == 0, "{at} counts the adds {late:#x} of {name} beyond their end");
        }
        let back = known.value & known.cleared;
        assert!(back == 0, "{at} counts cleared adds of {name}: {back:#x}");
    }

    fn check_handed_over(&self, world: &World, at: usize) {
        let others = self.processes.iter().filter(|(peer, _)| **peer != at);
        let safe = others.fold(self.maybe_gone(world), |all, (_, it)| all | it.counted);
        let lost = self.processes.get(&at).map_or(0, |it| it.own) & !safe;
        assert!(lost == 0, "the total falls: {at} has left with the adds {lost:#x}");
    }

    fn on_restart(&mut self, at: usize, is_stored: bool) {
        self.history.clears.iter_mut().for_each(|clear| _ = clear.known_at.remove(&at));
        let old = self.processes.remove(&at);
        if is_stored && let Some(old) = old {
            self.processes
                .insert(at, Knowledge { counted: old.own, cleared: old.own_cleared, ..old });
        }
    }

    /// The adds that may have ended by any right clock, or have begun by none.
    fn maybe_ended(&self, world: &World) -> Adds {
        let latest_ms = world.now_ms + CLOCK_ERROR_MS;
        self.history.maybe_ended(latest_ms) | self.history.ahead_of(latest_ms)
    }

    fn maybe_gone(&self, world: &World) -> Adds {
        self.maybe_ended(world) | self.history.maybe_cleared()
    }
}

impl Moment<'_> {
    /// Returns the value and the end of a total. All ways to read it must agree.
    fn read(&self, name: &str) -> (Adds, Option<u64>) {
        let name = name.as_bytes();
        self.world.machines[self.at].host.read(|host| {
            let value = host.total(TOTALS, name).expect("the true adds cannot overflow") as u64;
            let ttl_ms = host.total_ttl(TOTALS, name).map(|ttl| ttl.as_millis() as u64);
            let exists = [ttl_ms > Some(0), host.total_names(TOTALS).contains(&name)];
            assert_eq!(exists, [value != 0; 2], "the reads of a total contradict each other");
            (value, ttl_ms.map(|ttl_ms| self.clock_ms + ttl_ms))
        })
    }

    fn has_right_clock(&self) -> bool {
        let skew_ms = self.world.machines[self.at].spec.clock_skew_ms;
        skew_ms.is_some_and(|skew_ms| skew_ms.unsigned_abs() <= CLOCK_ERROR_MS)
    }
}

/// Returns the own keys of all participants, and the shared keys, that have the prefix of totals.
fn keys_of_totals(view: &View) -> Vec<Update<'_>> {
    let own_keys = view.participants().into_iter().flat_map(|copy| copy.entries());
    own_keys.chain(view.shared_entries()).filter(|it| it.key.starts_with(TOTALS)).collect()
}

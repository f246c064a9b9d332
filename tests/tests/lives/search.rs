//! Random runs of one kind of data through one life.

use plasmid_tests::seeds::{Coverage, run_all};
use plasmid_tests::world::checkers::Totals;
use plasmid_tests::world::{
    Checker, Schedule, Spec, Step, Storage, World, gossipers, lives, pick, random_config, steps,
};

use super::START_MS;

/// Steps with their weights.
pub(super) type Steps = &'static [(u32, Step)];

const RUNS: u64 = 20;

/// The faults of the network, which every life has.
const NETWORK: Steps = &[
    (12, steps::send),
    (24, steps::deliver),
    (4, steps::duplicate),
    (4, steps::lose),
    (1, steps::corrupt),
    (1, steps::misdirect),
    (2, steps::isolate),
    (5, steps::lossy_round),
    (1, steps::stream_round),
    (3, steps::set),
    (1, steps::delete),
    (1, steps::compact),
];

/// At most ten seconds pass in a whole run. Each host ticks about once a second or more, because it
/// could otherwise not tell how old a message is.
pub(super) const SHORT_FAULTS: Steps = &[(10, |world, at| {
    world.now_ms = (world.now_ms + world.rng.u64(..500)).min(START_MS + 10_000);
    world.tick(at);
    for other in world.all() {
        let skew_ms = world.machines[other].spec.clock_skew_ms.unwrap_or(0);
        let ticked_ms = world.view(other).now().map_or(0, |now| now.as_millis() as u64);
        if ticked_ms + 1_000 <= world.now_ms.saturating_add_signed(skew_ms) {
            world.tick(other);
        }
    }
})];

/// Time passes, also beyond the lives of messages and totals.
pub(super) const TIME: Steps = &[(12, steps::tick), (1, pause), (1, lives::settle)];

/// Each new process meets all hosts before it does anything else.
pub(super) const RESTARTS: Steps = &[
    (1, |world, at| and_meet_all(world, at, lives::wipe)),
    (2, |world, at| and_meet_all(world, at, lives::reboot)),
    (2, |world, at| and_meet_all(world, at, lives::replace)),
    (1, |world, at| and_meet_all(world, at, lives::restore)),
    (2, steps::snapshot),
];

/// A process can end before anybody has heard of it.
pub(super) const UNSEEN_RESTARTS: Steps = &[
    (1, lives::wipe),
    (2, lives::reboot),
    (2, lives::replace),
    (1, lives::restore),
    (2, steps::snapshot),
];

pub(super) const EVICTIONS: Steps = &[(5, lives::wipe_and_evict)];

pub(super) const RENAMES: Steps = &[(1, lives::rename), (1, steps::renew)];

/// Hosts take running members for dead.
pub(super) const FALSE_DEATHS: Steps = &[(4, steps::mark), (1, steps::evict)];

pub(super) const WRONG_CLOCKS: Steps = &[(3, lives::jump_clock)];

fn and_meet_all(world: &mut World, at: usize, step: Step) {
    step(world, at);
    lives::meet_all(world, at);
}

fn pause(world: &mut World, _: usize) {
    let ms = world.rng.u64(..40_000);
    world.advance(ms);
}

/// A kind of data, with its checker.
pub(super) struct Search<C> {
    pub(super) calls: Steps,
    pub(super) checker: fn() -> C,
    /// The situations that an average run must have.
    pub(super) minimums: &'static [(&'static str, f64)],
    /// What happens after the hosts have settled.
    pub(super) ending: fn(&mut World),
    /// Set if all hosts have a gossiper.
    pub(super) gossiper_budget: Option<usize>,
}

impl<C: Checker + 'static> Search<C> {
    /// Checks the rules in a life.
    pub(super) fn holds_in(&self, life: &[Steps]) {
        let gossip = if self.gossiper_budget.is_some() { gossipers::STEPS } else { &[] };
        let plain = [self.calls, NETWORK, gossip, &life.concat()].concat();
        let with_pushes = steps::with_pushes(&plain);
        run_all(RUNS, self.minimums, |seed| {
            let weights = if seed.is_multiple_of(3) { &with_pushes } else { &plain };
            Schedule::random(seed, 120..300, weights).test(|schedule| self.run(schedule, seed))
        });
    }

    fn run(&self, schedule: &Schedule, seed: u64) -> Coverage {
        let mut world = World::new(seed);
        world.check((self.checker)()).now_ms = START_MS;
        world.workload.value_lens = vec![(9, 0..=40), (1, 600..=1500), (1, 4100..=4200)];
        // In every second run, most totals outlive the run, so their adds must count in the end.
        world.workload.max_ttl_ms = if seed.is_multiple_of(2) { 50_000 } else { 50_000_000 };
        let rng = &mut world.rng.fork();
        let error_ms = pick(rng, &[0, 0, Totals::CLOCK_ERROR_MS]);
        for number in 0..rng.u8(2..5) {
            let mut spec = Spec::new([b'a' + number], random_config(rng));
            let file = pick(rng, &[Storage::Durable, Storage::Durable, Storage::Relaxed]);
            spec.storage = pick(rng, &[Storage::Memory, file]);
            spec.clock_skew_ms = Some(pick(rng, &[-error_ms, error_ms]));
            (spec.is_staged, spec.gossiper_budget) = (rng.bool(), self.gossiper_budget);
            let at = lives::start(&mut world, spec);
            lives::meet_all(&mut world, at);
        }
        schedule.run(&mut world);
        lives::settle(&mut world, 0);
        (self.ending)(&mut world);
        world.finish()
    }
}

/// Makes a test of each row, which has the name and the steps of a life.
macro_rules! holds_in {
    ($search:ident, $($name:ident: $life:expr,)*) => {$(
        #[test]
        fn $name() {
            $search.holds_in(&$life);
        }
    )*};
}
pub(super) use holds_in;

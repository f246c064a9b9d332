//! Long schedules, with files and with messages that are handled concurrently. They run without
//! the oracle, which makes each step much faster.

use fastrand::Rng;
use plasmid_core::Config;
use plasmid_tests::search;
use plasmid_tests::seeds::run_all;
use plasmid_tests::world::checkers::{ChangeFeed, Conflicts, Quiescence, Restarts};
use plasmid_tests::world::{AnyHost, Schedule, Spec, Step, Storage, World, random_config, steps};

fn honest_hosts_agree_and_then_send_no_updates(runs: u64) {
    run_schedules(runs, &[], <[_]>::to_vec);
}
search!(honest_hosts_agree_and_then_send_no_updates, quick: 300, long: 1_000);

fn pushes_cause_no_conflicts_and_no_endless_traffic(runs: u64) {
    run_schedules(runs, &[("lost pushes", 3.0)], steps::with_pushes);
}
search!(pushes_cause_no_conflicts_and_no_endless_traffic, quick: 100, long: 1_000);

type Weights = [(u32, Step)];

fn run_schedules(runs: u64, minimums: &[(&str, f64)], extend: fn(&Weights) -> Vec<(u32, Step)>) {
    run_all(runs, minimums, |seed| {
        let rng = &mut Rng::with_seed(seed).fork();
        let (has_files, restores, evicts) = (rng.u8(..3) == 0, rng.bool(), rng.bool());
        let weights: &Weights = &[
            (40, steps::set),
            (16, steps::delete),
            (8, steps::commit),
            (16, steps::compact),
            (8, steps::mark),
            (8, steps::tick),
            (28, steps::read_page),
            (32, steps::send),
            (33, steps::deliver),
            (6, steps::deliver_concurrently),
            (8, steps::duplicate),
            (7, steps::lose),
            (4, steps::misdirect),
            // The remaining steps are rare, so that the state can grow between them.
            (1, steps::leave),
            (1, steps::renew),
            (1, wipe),
            (evicts.into(), steps::evict),
            (restores.into(), snapshot_and_restore),
            (2 * u32::from(has_files), reopen),
            (has_files.into(), steps::wait_and_close),
        ];
        Schedule::random(seed, 20..330, &extend(weights)).test(|schedule| {
            let mut world = World::new(seed);
            world.check(Quiescence).check(ChangeFeed).check(Restarts::default());
            // After a restore, late messages of the previous process look like those of a twin.
            if !restores {
                world.check(Conflicts::default());
            }
            set_up(&mut world, if has_files { Storage::Durable } else { Storage::Memory });
            schedule.run(&mut world);
            world.finish()
        })
    });
}

fn set_up(world: &mut World, storage: Storage) {
    world.now_ms = 1_000_000;
    world.workload.keys = world.rng.u8(2..12);
    if world.rng.u8(..3) == 0 {
        // The large values are sent in fragments.
        world.workload.value_lens = vec![(7, 0..=29), (1, 1200..=1200)];
    }
    let (usual_history, clock_skew_ms) = (world.rng.bool(), world.rng.bool().then_some(0));
    for n in 0..world.rng.u8(2..5) {
        // The schedule compacts far more often than a host would by itself.
        let mut config = Config { auto_compact: false, ..random_config(&mut world.rng) };
        config.state.history = usual_history ^ (world.rng.u8(..4) == 0);
        // With so few records, readers often fall behind and must be sent all keys again.
        config.limits.change_records = 8;
        // As with real processes, no two hosts have the same generation.
        let generation = 1 + u64::from(n);
        world.add(Spec { generation, storage, clock_skew_ms, ..Spec::new([b'a' + n], config) });
    }
}

/// Restarts a host without its state, in a generation above all that it had before. Later
/// processes of the other hosts are offered a higher generation too, as they would be by a clock.
fn wipe(world: &mut World, at: usize) {
    world.machines.iter_mut().for_each(|machine| machine.spec.generation += 1 << 40);
    steps::wipe(world, at);
}

/// Kills or closes a host, and restarts it from its file with other options.
fn reopen(world: &mut World, at: usize) {
    if let AnyHost::Stored(host) = &world.machines[at].host
        && world.rng.bool()
    {
        // Bypass the checkers. After a close they expect unchanged copies, but the restart reveals
        // recent evictions that were still hidden from readers.
        host.close().expect("the disk works");
    }
    steps::reconfigure(world, at);
    steps::kill(world, at);
}

fn snapshot_and_restore(world: &mut World, at: usize) {
    steps::snapshot(world, at);
    steps::restore(world, at);
}

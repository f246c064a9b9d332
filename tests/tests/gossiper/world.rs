//! Own and shared keys of gossipers, under the faults of the world. `lives` has the other data.

use plasmid_core::Config;
use plasmid_tests::seeds::run_all;
use plasmid_tests::world::checkers::{ChangeFeed, Copies, NewestWins, UniqueVersions};
use plasmid_tests::world::{
    Schedule, Spec, Step, Storage, World, gossipers, lives, pick, random_config, steps,
};

type Steps = &'static [(u32, Step)];

const FAULTS: Steps = &[
    (30, steps::deliver),
    (4, steps::duplicate),
    (6, steps::lose),
    (2, steps::corrupt),
    (2, steps::misdirect),
    (2, steps::isolate),
    (6, steps::tick),
    (1, lives::jump_clock),
    (1, steps::send),
    (1, steps::stream_round),
    (1, steps::read_page),
];

const WRITES: Steps = &[
    (10, steps::set),
    (3, steps::delete),
    (3, steps::commit),
    (1, steps::compact),
    (1, steps::renew),
];

fn search(steps: &[Steps], storages: &[Storage], check: fn(&mut World) -> &mut World) {
    let weights = [gossipers::STEPS, FAULTS, &steps.concat()].concat();
    run_all(20, &[("messages of gossipers", 50.0), ("packets of channels", 5.0)], |seed| {
        Schedule::random(seed, 150..300, &weights).test(|schedule| {
            let mut world = World::new(seed);
            check(&mut world).check(ChangeFeed).now_ms = 1_800_000_000_000;
            world.workload.value_lens = vec![(3, 0..=40), (1, 600..=5000)];
            let rng = &mut world.rng.fork();
            let (gossiper_budget, generation_step) = (Some(pick(rng, &[512, 1200])), Some(1));
            for number in 0..rng.u8(2..6) {
                // The oracle could not tell a card from the compaction that it causes.
                let config = Config { auto_compact: false, ..random_config(rng) };
                let (spec, storage) = (Spec::new([b'a' + number], config), pick(rng, storages));
                world.add(Spec { storage, gossiper_budget, generation_step, ..spec });
            }
            schedule.run(&mut world);
            world.machines.iter_mut().for_each(|machine| machine.spec.clock_skew_ms = Some(0));
            gossipers::converge(&mut world);
            world.finish()
        })
    });
}

#[test]
#[ignore = "a slow simulation"]
fn copies_match_their_owners_through_restarts() {
    let ends: Steps = &[(1, steps::wipe), (1, steps::snapshot), (1, steps::restore)];
    search(&[WRITES, ends], &[Storage::Memory], |world| world.check(Copies::default()));
}

#[test]
fn gossipers_with_files_survive_crashes_twins_and_false_deaths() {
    let ends: Steps =
        &[(2, steps::set_expiring), (1, steps::crash), (1, steps::cut_power), (1, steps::close)];
    let files = [Storage::Durable, Storage::Relaxed];
    search(&[WRITES, ends], &files, |world| world.check(UniqueVersions::default()));
    search(
        &[WRITES, &[(1, steps::meet_twin), (2, steps::mark), (1, steps::evict)]],
        &files,
        |world| world,
    );
}

#[test]
fn the_newest_shared_write_wins() {
    let writes: Steps = &[(10, steps::set_shared), (4, steps::delete_shared)];
    let storages = [Storage::Memory, Storage::Durable];
    search(&[writes], &storages, |world| world.check(NewestWins::default()));
}

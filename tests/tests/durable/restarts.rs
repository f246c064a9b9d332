//! Restarts without disk faults, but with every kind of state: partial copies, TTLs, departures,
//! evictions and copies at their size limit.

use std::time::Duration;

use plasmid::{Config, Limits, Status};
use plasmid_core::Host;
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::process;
use plasmid_tests::seeds::run_all;
use plasmid_tests::world::checkers::Restarts;
use plasmid_tests::world::{Schedule, Spec, Step, Storage, World, pick, random_config, steps};

use crate::durable::common::{in_memory, kill, meet, open_with, status};

/// The host with the file. The other four hosts are in memory.
const STORED: usize = 0;

#[test]
fn a_host_is_the_same_after_a_restart() {
    run_all(60, &[("restarts", 10.0)], |seed| {
        let departs = u32::from(seed.is_multiple_of(2));
        let weights: &[(u32, Step)] = &[
            (55, steps::set),
            (27, steps::delete),
            (9, steps::commit),
            (12, steps::compact),
            (2, steps::set_expiring),
            (3, steps::renew),
            (departs, steps::leave),
            (departs, steps::evict),
            (40 * departs, rejoin),
            (40, steps::lossy_round),
            (16, |world, _| steps::lossy_round(world, STORED)),
            (24, advance),
            (8, |world, _| steps::kill(world, STORED)),
            (8 * departs, |world, _| steps::wait_and_close(world, STORED)),
            (8 * (1 - departs), |world, _| steps::close(world, STORED)),
        ];
        // On average, a step runs twice per unit of its weight.
        let len = weights.iter().map(|(weight, _)| 2 * *weight as usize).sum::<usize>();
        Schedule::random(seed, len..=len, weights).test(|schedule| {
            let mut world = random_world(seed);
            schedule.run(&mut world);
            assert_eq!(world.machines[STORED].host.read(Host::conflicts), 0);
            world.finish()
        })
    });
}

fn random_world(seed: u64) -> World {
    let mut world = World::new(seed);
    world.check(Restarts::default());
    world.now_ms = 1 << 40;
    world.workload.keys = 12;
    world.workload.value_lens = vec![(1, 0..=119)];
    world.workload.budgets = vec![(1, 512..=512), (2, 600..=900), (1, 4096..=4096)];
    world.workload.max_ttl_ms = 20_000;
    for at in 0..5 {
        let rng = &mut world.rng;
        let config = Config { auto_compact: rng.bool(), ..random_config(rng) };
        let mut spec = Spec::new(format!("p{at}"), config);
        if at == STORED {
            spec.storage = pick(rng, &[Storage::Durable, Storage::Relaxed]);
            spec.config.limits.participant_bytes = pick(rng, &[1500, 1 << 20]);
            // A higher generation supersedes the generations that a relaxed host has lost.
            (spec.generation, spec.generation_step) = (1 << 32, Some(1 << 32));
        }
        world.add(spec);
    }
    world
}

fn advance(world: &mut World, _: usize) {
    let ms = world.rng.u64(..6000);
    world.advance(ms);
}

fn rejoin(world: &mut World, at: usize) {
    let view = world.view(at);
    if view.participant(view.id()).is_some_and(|own| own.status() != Status::Present) {
        steps::renew(world, at);
    }
}

/// A member is evicted, forgotten and met again between two writes of the copies. So the file has
/// new entries of a copy that the eviction has removed.
#[test]
fn a_killed_host_leaves_out_the_later_entries_of_a_forgotten_copy() {
    let config =
        Config { limits: Limits { departed: 0, ..Limits::default() }, ..Config::default() };
    let disk = SimDisk::default();
    let host = open_with(&disk, 1, config.clone());
    let member = in_memory("x", process(9, 2), Config::default());
    let relay = in_memory("z", process(19, 3), Config::default());
    member.set("k", "v").expect("within the limits");
    meet(&member, &host, 4096);
    host.tick_at(Duration::from_secs(1000)).expect("the disk works");
    host.evict("x").expect("a known participant");
    member.set("k", "w").expect("within the limits");
    meet(&member, &relay, 4096);
    meet(&host, &relay, 4096);
    assert_eq!(host.get_from("x", "k"), Ok(Some(b"w".into())));
    host.tick_at(Duration::from_secs(1010)).expect("the disk works");
    kill(&disk, host);
    assert_eq!(status(&open_with(&disk, 4, config), b"x"), None);
}

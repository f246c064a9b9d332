//! Random schedules for one host with a file, the owner, and two peers in memory. The power fails
//! between any two disk operations, processes are killed, writes and syncs fail, and the file is
//! corrupted or replaced by an older copy.

use std::io::ErrorKind;

use plasmid::{Config, DurableState};
use plasmid_core::{Error, Host};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::search;
use plasmid_tests::seeds::{Coverage, run_all};
use plasmid_tests::world::checkers::{Durability, OwnMaps, Restarts, UniqueVersions, in_sync};
use plasmid_tests::world::{
    Call, Schedule, Source, Spec, Step, Storage, World, map_of, pick, steps,
};

pub(crate) const OWNER: usize = 0;
/// A budget that is large enough for all updates.
pub(crate) const BUDGET: usize = 1 << 16;

/// The steps. They all run at the owner.
pub(crate) const STEPS: &[(u32, Step)] = &[
    (45, write),
    (15, meet),
    (6, steps::tick),
    (20, cut_power_during_write),
    (4, steps::cut_power),
    (4, fail_disk),
    (2, steps::crash),
    (2, close),
    (1, steps::corrupt_file),
    (1, recover_from_older_file),
];

/// The minimum coverage per run. The last entry does not apply to a relaxed host.
const MINIMUMS: [(&str, f64); 6] = [
    ("power cuts", 20.0),
    ("acknowledged calls", 20.0),
    ("disk failures", 1.0),
    ("corrupted files", 0.2),
    ("clean shutdowns", 0.4),
    ("older files", 0.2),
];

fn nothing_acknowledged_is_lost(runs: u64) {
    run_all(runs, &MINIMUMS, |seed| run(seed, Storage::Durable, STEPS));
}
search!(nothing_acknowledged_is_lost, quick: 50, long: 1_000);

/// A relaxed host can lose its last changes, but it never reuses their versions.
fn nothing_lost_comes_back_under_the_same_version(runs: u64) {
    run_all(runs, &MINIMUMS[..5], |seed| run(seed, Storage::Relaxed, STEPS));
}
search!(nothing_lost_comes_back_under_the_same_version, quick: 50, long: 250);

#[test]
fn pushes_reveal_nothing_that_can_be_lost() {
    run_all(60, &[("lost pushes", 0.1)], |seed| {
        let storage = if seed.is_multiple_of(3) { Storage::Relaxed } else { Storage::Durable };
        run(seed, storage, &steps::with_pushes(STEPS))
    });
}

fn run(seed: u64, storage: Storage, weights: &[(u32, Step)]) -> Coverage {
    Schedule::random(seed, 100..=100, weights).only_at(OWNER).test(|schedule| {
        let mut world = new_world(seed, storage, DurableState::on);
        schedule.run(&mut world);
        steps::crash(&mut world, OWNER);
        for _ in 0..2 {
            // This call changes nothing, but it detects a conflict.
            call_or_renew(&mut world, OWNER, Call::Delete(b"unknown".into()));
            (0..8).for_each(|_| drop(world.all_rounds(BUDGET)));
        }
        in_sync(&world).expect("the hosts converge");
        world.finish()
    })
}

pub(crate) fn new_world(seed: u64, storage: Storage, mount: fn(SimDisk) -> DurableState) -> World {
    let mut world = World::new(seed);
    world.check(Durability::default()).check(UniqueVersions::default());
    world.check(OwnMaps::default()).check(Restarts::default());
    world.now_ms = 1 << 40;
    world.workload.max_tick_ms = 4000;
    // Most values are short, and some span several sectors.
    world.workload.value_lens = [1, 8, 8, 8, 100, 700, 5000].map(|len| (1, len..=len)).into();
    let spec = |id| Spec { generation: 1 << 20, ..Spec::new(id, Config::default()) };
    // In half of the runs, each process gets a higher generation, as it would from a clock.
    let generation_step = seed.is_multiple_of(2).then_some(1 << 32);
    world.add(Spec { storage, mount, generation_step, ..spec("owner") });
    for id in ["p0", "p1"] {
        let peer = world.add(spec(id));
        world.call(peer, Call::Set(b"id".into(), id.into(), None));
    }
    world
}

fn call_or_renew(world: &mut World, at: usize, call: Call) {
    if world.try_call(at, call) == Err(Error::Conflict.into()) {
        steps::renew(world, at);
    }
}

/// Makes up to three changes with one disk write.
fn write(world: &mut World, at: usize) {
    let calls = (0..world.rng.u8(1..4)).map(|_| match world.rng.u8(..20) {
        0 => Call::Group(vec![Call::Leave, Call::Renew]),
        _ => world.workload.write(&mut world.rng),
    });
    let group = Call::Group(calls.collect());
    call_or_renew(world, at, group);
}

/// Runs a round between any two hosts. Sometimes a peer writes first.
fn meet(world: &mut World, at: usize) {
    if world.rng.u8(..4) == 0 {
        let peer = world.random_peer(at);
        steps::set(world, peer);
    }
    let a = world.random_host();
    let b = world.random_peer(a);
    world.round(a, b, BUDGET);
}

/// Writes while the disk has these faults. A relaxed host reaches the disk only at a tick.
fn write_with_faults(world: &mut World, at: usize, times: u8, faults: Faults) {
    world.machines[at].disk.set_faults(faults);
    for _ in 0..times {
        write(world, at);
        if world.machines[at].spec.storage == Storage::Relaxed || world.rng.bool() {
            steps::tick(world, at);
        }
    }
    world.machines[at].disk.set_faults(Faults::default());
}

fn cut_power_during_write(world: &mut World, at: usize) {
    let stop = Some(world.rng.u64(..8));
    write_with_faults(world, at, 1, Faults { stop, ..Faults::default() });
    steps::cut_power(world, at);
}

/// Makes a write or a sync fail while the power stays on.
fn fail_disk(world: &mut World, at: usize) {
    let after = world.rng.u64(..3);
    let kind = pick(&mut world.rng, &[ErrorKind::StorageFull, ErrorKind::Other]);
    let (write, sync) = pick(&mut world.rng, &[(Some((after, kind)), None), (None, Some(after))]);
    write_with_faults(world, at, 4, Faults { write, sync, stop: None });
    if world.try_call(at, Call::Flush).is_err() {
        steps::crash(world, at);
    }
}

/// Closes and restarts the host. One time in four, a sync can fail during the close.
fn close(world: &mut World, at: usize) {
    if world.rng.u8(..4) > 0 {
        steps::close(world, at);
    } else {
        let sync = Some(world.rng.u64(..2));
        world.machines[at].disk.set_faults(Faults { sync, ..Faults::default() });
        world.call(at, Call::Close);
    }
    steps::crash(world, at);
}

/// Sends new writes to all peers, restarts the host from a copy of the file that lacks them, and
/// writes again. Returns the generation of the lost writes, if there were any.
pub(crate) fn roll_back(world: &mut World, at: usize) -> Option<u64> {
    let version = |world: &World| world.view(at).participant(b"owner").map(|own| own.max_version());
    steps::crash(world, at);
    let (older_file, older_version) = (world.machines[at].disk.contents()?, version(world));
    let older_map = map_of(&world.view(at), b"owner");
    (0..world.rng.u8(1..5)).for_each(|_| write(world, at));
    world.all_rounds(BUDGET);
    let lost = (version(world) > older_version).then(|| world.view(at).generation());
    world.machines[at].disk.put(older_file);
    steps::cut_power_while_opening(world, at);
    world.restart(at, Source::OlderFile);
    assert_eq!((version(world), map_of(&world.view(at), b"owner")), (older_version, older_map));
    world.count("older files");
    // There can be fewer new writes than lost ones, as many, or more.
    (0..world.rng.u8(..6)).for_each(|_| write(world, at));
    lost
}

/// After a rollback, one round in each direction with a peer must cause a new generation.
fn recover_from_older_file(world: &mut World, at: usize) {
    if world.machines[at].spec.storage == Storage::Durable {
        let (lost, peer) = (roll_back(world, at), world.random_peer(at));
        world.round(peer, at, BUDGET);
        world.round(at, peer, BUDGET);
        assert!(Some(world.view(at).generation()) > lost, "the rollback was not detected");
        assert!(world.machines[at].host.read(Host::conflicts) <= 1);
    }
}

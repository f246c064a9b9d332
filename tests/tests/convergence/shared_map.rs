//! The shared map, with concurrent writers, a faulty network, restarts, and clocks that are wrong,
//! jump, or are never set.

use std::time::Duration;

use plasmid_core::Config;
use plasmid_core::persist::{self, Durability, Recovery};
use plasmid_tests::kit::{self, process, pull};
use plasmid_tests::search;
use plasmid_tests::seeds::{Coverage, number, run_all};
use plasmid_tests::world::checkers::{ChangeFeed, NewestWins};
use plasmid_tests::world::{
    Call, Schedule, Spec, Step, Storage, World, pick, random_config, steps,
};

const START_MS: u64 = 1_766_000_000_000;
const HOUR_MS: i64 = 3_600_000;

/// The number of deletes that a host remembers.
const REMEMBERED: usize = 8;

const STEPS: &[(u32, Step)] = &[
    (6, steps::set_shared),
    (6, steps::delete_shared),
    (2, steps::set),
    (4, steps::tick),
    (1, steps::read_page),
    (8, steps::send),
    (12, steps::deliver),
    (3, steps::duplicate),
    (3, steps::lose),
    (1, steps::stream_round),
    // An isolated host can miss deletes that the others forget.
    (1, steps::isolate),
    (1, restart),
    (1, jump_clock),
    (1, write_at_once),
    (1, forget_a_delete),
];

#[test]
#[ignore = "a long random search"]
fn the_newest_write_wins_at_every_host() {
    let minimums = [("ties between versions", 0.001), ("forgotten writes", 0.001)];
    run_all(1_000 * number("SEARCH", 1), &minimums, |seed| run(seed, STEPS));
}

fn the_newest_write_wins_with_pushes(runs: u64) {
    run_all(runs, &[("lost pushes", 5.0)], |seed| run(seed, &steps::with_pushes(STEPS)));
}
search!(the_newest_write_wins_with_pushes, quick: 150, long: 500);

fn run(seed: u64, weights: &[(u32, Step)]) -> Coverage {
    Schedule::random(seed, 20..425, weights).test(|schedule| {
        let mut world = random_world(seed);
        schedule.run_with(&mut world, |world| world.now_ms += world.rng.u64(..2000));
        world.finish()
    })
}

fn random_world(seed: u64) -> World {
    let mut world = World::new(seed);
    world.check(NewestWins::default()).check(ChangeFeed);
    world.now_ms = START_MS;
    world.workload.keys = 20;
    world.workload.value_lens = vec![(19, 0..=19), (1, 1500..=1500)];
    world.workload.max_ttl_ms = 60_000;
    let rng = &mut world.rng.fork();
    let storage = pick(rng, &[Storage::Memory, Storage::Memory, Storage::Durable]);
    for n in 0..rng.u8(2..5) {
        // With the defaults, these runs would never forget a delete or produce equal versions.
        let mut config = Config { remembered: REMEMBERED, hash_bits: 3, ..random_config(rng) };
        config.limits.change_records = 8;
        let skew = rng.i64(-6 * HOUR_MS..6 * HOUR_MS);
        let clock_skew_ms = pick(rng, &[None, Some(skew), Some(0), Some(0), Some(0)]);
        let spec = Spec::new([b'a' + n], config);
        world.add(Spec { storage, clock_skew_ms, generation_step: Some(1), ..spec });
    }
    world
}

/// Restarts a host with or without its file. It first meets all peers, because writes that only
/// this host has would be lost.
fn restart(world: &mut World, at: usize) {
    for peer in world.all().filter(|peer| *peer != at) {
        (0..9).for_each(|_| drop(world.round(at, peer, 4096)));
    }
    let keeps_file = world.machines[at].spec.storage == Storage::Durable && world.rng.u8(..4) > 0;
    if keeps_file {
        world.cut_power(at);
        steps::reconfigure(world, at);
        steps::kill(world, at);
    } else {
        steps::wipe(world, at);
    }
}

/// Sets a clock to the true time, an hour off, or three years ahead. Does nothing if any host lacks
/// a clock, because that host would accept writes that the others refuse.
fn jump_clock(world: &mut World, at: usize) {
    if world.machines.iter().all(|machine| machine.spec.clock_skew_ms.is_some()) {
        let hours = pick(&mut world.rng, &[0, 1, -1, 3 * 365 * 24]);
        world.machines[at].spec.clock_skew_ms = Some(hours * HOUR_MS);
        world.tick(at);
    }
}

/// All hosts write one key in the same millisecond, so that their versions can be equal.
fn write_at_once(world: &mut World, _: usize) {
    world.advance(1);
    for at in world.all() {
        world.call(at, Call::SetShared(b"tied".into(), vec![at as u8], None));
    }
}

/// A peer writes, deletes and forgets a key before it hears of an older value at this host. No
/// ledger covers a value that the peer has never seen, so that value can win.
fn forget_a_delete(world: &mut World, at: usize) {
    let peer = world.random_peer(at);
    let key = |number: usize| format!("forgotten{number}").into_bytes();
    world.advance(1);
    world.call(at, Call::SetShared(key(0), b"older".into(), None));
    for number in 0..=REMEMBERED {
        world.advance(1);
        world.call(peer, Call::SetShared(key(number), b"newer".into(), None));
        world.call(peer, Call::DeleteShared(key(number)));
    }
}

/// A write waits for the disk while a newer one arrives from a host whose clock is ahead.
#[test]
fn a_write_replaces_both_the_pending_and_the_visible_value() {
    let recovery = Recovery::new(b"a", process(1, 1), Config::default(), Durability::Full);
    let mut a = recovery.and_then(Recovery::finish).expect("the id is valid");
    let mut b = kit::host("b");
    a.tick(Duration::from_secs(1_766_000_000));
    b.tick(Duration::from_secs(1_766_000_060));
    a.set_shared(b"flag", b"first", None).expect("a small value");
    b.set_shared(b"flag", b"second", None).expect("a small value");
    pull(&mut a, &mut b, 1200);
    assert_eq!(a.view().get_shared(b"flag"), Some(&b"second"[..]));
    a.set_shared(b"flag", b"third", None).expect("a small value");
    while let Some(unsaved) = persist::unsaved(&mut a) {
        persist::saved(&mut a, unsaved);
    }
    assert_eq!(a.view().get_shared(b"flag"), Some(&b"third"[..]));
}

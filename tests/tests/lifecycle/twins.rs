//! Two processes run with the same id for a long time. Exactly one of them yields.

use fastrand::Rng;
use plasmid_core::Error;
use plasmid_tests::seeds::with_seeds;
use plasmid_tests::world::World;

use crate::lifecycle::join;

/// Starts two twins `delay` seconds apart, among `others` other hosts. Each twin writes once, and
/// then every `writes_every` seconds if that is set.
fn run(seed: u64, others: u16, delay: u64, writes_every: Option<u64>) {
    let mut world = World::new(seed);
    // Simulates one second. Returns the number of hosts that refuse to write.
    let pass = |world: &mut World| {
        world.gossip_for(1);
        let is_time = writes_every.is_some_and(|every| (world.now_ms / 1000).is_multiple_of(every));
        let refuses = world.hosts_mut().filter_map(|host| {
            let is_writing = host.id() == b"twin" && is_time;
            let written = if is_writing { host.set(b"k", b"v") } else { host.compact(Some(0)) };
            (written == Err(Error::Conflict)).then_some(())
        });
        refuses.count()
    };
    for number in 0..others {
        join(&mut world, &number.to_be_bytes(), 1);
    }
    for generation in [7, 6 + seed % 3] {
        join(&mut world, b"twin", generation);
        for host in world.hosts_mut() {
            // The first twin may have noticed the second one already.
            let _ = host.set(b"k", b"v");
        }
        for _ in 0..delay {
            pass(&mut world);
        }
    }
    for _ in 0..60 {
        pass(&mut world);
    }
    for second in 0..150 {
        assert_eq!(pass(&mut world), 1, "seed {seed}, {others} others, second {second}");
    }
}

#[test]
#[ignore = "a slow simulation"]
fn exactly_one_of_two_processes_with_one_id_yields() {
    with_seeds(60, |seed| {
        let mut rng = Rng::with_seed(seed);
        let writes_every = rng.bool().then(|| rng.u64(1..100));
        run(seed, rng.u16(1..20), rng.u64(1..100), writes_every);
    });
}

/// In a large fleet, a host hardly ever meets its twin. Other hosts report that the twin is alive.
#[test]
#[ignore = "a slow simulation"]
fn a_quiet_twin_in_a_large_fleet_is_not_taken_for_dead() {
    run(1, 150, 10, None);
}

//! A random search for lasting damage. An attacker sends forged messages to honest hosts: a single
//! one, or one per second for a while. Afterwards the hosts must recover.
//!
//! A failure prints the messages that are needed to cause it. To try other attacks:
//! `RUNS=1000000 SEED=50000 cargo test -p plasmid-tests --test hostile_peers search`.

mod attacker;
mod pushes;
mod rates;
mod recovery;
mod show;

use fastrand::Rng;
use plasmid_core::{Config, MIN_BUDGET};
use plasmid_tests::fuzz::read_only;
use plasmid_tests::seeds::{Coverage, catch, run_all};
use plasmid_tests::world::checkers::OwnMaps;
use plasmid_tests::world::{Spec, World, pick, random_config, steps};

use attacker::{Forgery, HOSTS, PARTICIPANTS, id};
use recovery::{Recovery, compare_with_owners, run_period, write, write_shared_and_settle};

/// The forged messages of one attack, each with the second in which it is sent.
type Attack = Vec<(usize, Forgery)>;

/// Returns hosts that are in sync, after each has set, replaced and deleted some keys.
fn random_world(seed: u64) -> World {
    let mut world = World::new(seed);
    world.check(Recovery).check(OwnMaps::default());
    world.now_ms = 1_766_000_000_000;
    let budget = pick(&mut world.rng, &[MIN_BUDGET, 1400, 1 << 16]);
    world.workload.budgets = vec![(1, budget..=budget)];
    world.workload.keys = 4;
    world.workload.value_lens = vec![(1, 2..=4)];
    let mut config = Config { pad_datagrams: false, ..random_config(&mut world.rng) };
    config.limits.participants = PARTICIPANTS;
    let spec = Spec { clock_skew_ms: world.rng.bool().then_some(0), ..Spec::new("", config) };
    (0..HOSTS).for_each(|_| join(&mut world, spec.clone()));
    write_everywhere(&mut world, 6);
    write_shared_and_settle(&mut world, ["s0", "s1", "s2"].map(Vec::from));
    world
}

/// Adds a host with the next id. Its generation derives from the time, like that of a real host.
fn join(world: &mut World, spec: Spec) {
    let generation = (world.now_ms << 16) + world.rng.u64(..1 << 16);
    world.add(Spec { id: id(world.machines.len()).into(), generation, ..spec });
}

fn write_everywhere(world: &mut World, times: usize) {
    for at in world.members().repeat(times) {
        write(world, at).expect("the attack has not started");
    }
}

/// Whether the attacker only evicts hosts. Readers at hosts with a clock must never notice that.
fn only_evicts(seed: u64, world: &World) -> bool {
    seed.is_multiple_of(8) && world[0].view().now().is_some()
}

/// Whether the attacker sends pushes on streams, instead of datagrams.
fn has_pushes(seed: u64) -> bool {
    seed % 4 == 1
}

/// Whether the hosts have flow control, and the attacker forges rates too.
fn has_rates(seed: u64) -> bool {
    seed.is_multiple_of(3)
}

/// Runs an attack, and panics if the hosts do not recover. `forge` returns the message of a second.
fn run(seed: u64, mut forge: impl FnMut(usize, &World) -> Option<Forgery>) -> Coverage {
    let mut world = random_world(seed);
    if has_rates(seed) {
        world.members().into_iter().for_each(|at| world[at].set_writes_per_minute(u64::MAX));
        world.check(rates::Paces);
    }
    let only_evicts = only_evicts(seed, &world);
    if only_evicts {
        // Each host must have heard from the others in the last 30 seconds.
        (0..10).for_each(|_| run_period(&mut world, 1000));
    } else if world.rng.bool() {
        // One host misses the gossip during the attack, and some updates before it.
        let absent = world.random_host();
        world.isolate(Some(absent));
        write_everywhere(&mut world, 4);
        (0..3).for_each(|_| run_period(&mut world, 1000));
    }
    if has_pushes(seed) {
        // The honest hosts push, and some of them relay what the attacker has sent.
        world.members().into_iter().for_each(|at| steps::connect_with_pushes(&mut world, at));
    }
    let seconds = if world.rng.bool() { 1 } else { world.rng.usize(1..40) };
    for second in 0..seconds {
        if let Some(forgery) = forge(second, &world) {
            // The host may answer or refuse the message.
            let (host, bytes) = (&mut world[forgery.to], forgery.bytes());
            if has_pushes(seed) {
                let is_accepted = pushes::deliver(host, &bytes, second.is_multiple_of(2));
                world.count(if is_accepted { "accepted pushes" } else { "refused pushes" });
            } else {
                let _ = host.receive(&bytes, 1400);
            }
        }
        steps::drain_streams(&mut world, 0);
        if only_evicts {
            compare_with_owners(&world).expect("readers do not notice the evictions");
        }
        for at in world.members() {
            if !only_evicts && world.rng.u8(..4) == 0 {
                // A host may refuse writes during an attack.
                let _ = write(&mut world, at);
            }
        }
        run_period(&mut world, 1000);
    }
    let spec = world.machines[0].spec.clone();
    join(&mut world, spec);
    world.finish()
}

/// Removes messages and their parts while the attack still causes damage, and describes the result.
fn shrink(seed: u64, mut attack: Attack, mut failure: String) -> String {
    let replay = |attack: Attack| {
        let forge = |now, _: &World| Some(attack.iter().find(|sent| sent.0 == now)?.1.clone());
        catch(|| run(seed, forge)).err().map(|failure| (attack, failure))
    };
    while let Some(shorter) = smaller(&attack).into_iter().find_map(replay) {
        (attack, failure) = shorter;
    }
    for (second, forgery) in attack {
        let text = show::message(&forgery.bytes());
        failure += &format!("\nsecond {second}, to host {}: {text}", forgery.to);
    }
    let World { machines, workload, .. } = random_world(seed);
    format!("{failure}\nbudgets: {:?}, host 0: {:?}", workload.budgets, machines[0].spec)
}

/// Returns variants of an attack: without half of its messages, without one, or without one part of
/// a message.
fn smaller(attack: &Attack) -> Vec<Attack> {
    let (first, last) = attack.split_at(attack.len() / 2);
    let mut all = if first.is_empty() { vec![] } else { vec![first.to_vec(), last.to_vec()] };
    for at in 0..attack.len() {
        let mut less = attack.clone();
        less.remove(at);
        all.push(less);
    }
    for (at, (second, message)) in attack.iter().enumerate() {
        for part in message.smaller() {
            let mut less = attack.clone();
            less[at] = (*second, part);
            all.push(less);
        }
    }
    all
}

#[test]
fn no_hostile_message_does_lasting_harm() {
    run_all(520, &[("accepted pushes", 1.0), ("refused pushes", 0.2)], |seed| {
        let (mut rng, mut attack) = (Rng::with_seed(!seed), Attack::new());
        let forge = |second, world: &World| {
            let draw =
                if only_evicts(seed, world) { attacker::eviction } else { attacker::message };
            let draw = if has_pushes(seed) { pushes::forge } else { draw };
            let forgery = draw(&mut rng, world);
            let forgery = if has_rates(seed) { rates::forge(&mut rng, forgery) } else { forgery };
            attack.push((second, forgery.clone()));
            Some(forgery)
        };
        catch(|| run(seed, forge))
            .unwrap_or_else(|failure| panic!("{}", shrink(seed, attack, failure)))
    });
}

#[test]
fn no_hostile_message_of_a_follower_changes_a_host() {
    run_all(100, &[("accepted messages", 15.0)], |seed| {
        let (mut rng, mut world) = (Rng::with_seed(!seed), random_world(seed));
        for number in 0..40 {
            let draw = if number % 8 == 0 { attacker::eviction } else { attacker::message };
            let forgery = draw(&mut rng, &world);
            if read_only::deliver(&mut world[forgery.to], &forgery.bytes()) {
                world.count("accepted messages");
            }
        }
        world.finish()
    });
}

#[test]
fn without_an_attack_there_is_no_harm() {
    for seed in 0..50 {
        run(seed, |_, _| None);
    }
}

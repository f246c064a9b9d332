//! A random search for lasting damage. An attacker sends forged messages to honest hosts: a single
//! one, or one per second for a while. Afterwards the hosts must recover.
//!
//! A failure prints the messages that are needed to cause it, and `tests/vectors/decode.py HEX`
//! shows their fields. To try other attacks:
//! `RUNS=1000000 SEED=50000 cargo test -p plasmid-tests hostile::search`.

mod recovery;

use plasmid_core::{Config, MIN_BUDGET, Mode};
use plasmid_tests::craft::Craft;
use plasmid_tests::fuzz::checks;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::connection::{Connection, Role};
use plasmid_tests::fuzz::grammar::Grammar;
use plasmid_tests::search;
use plasmid_tests::seeds::{Coverage, catch, run_all};
use plasmid_tests::world::checkers::OwnMaps;
use plasmid_tests::world::{Spec, World, pick, random_config, steps};

use recovery::{Paces, Recovery, compare_with_owners, run_period, write, write_shared_and_settle};

/// The number of hosts during the attack.
const HOSTS: usize = 8;
/// The limit on participants at each host. One forged message can exceed it.
const PARTICIPANTS: u64 = 12;
/// The duration of the longest attack.
const MAX_SECONDS: usize = 40;

/// A forged message, after the host that receives it.
type Sent = (usize, Craft);

/// The forged messages of one attack, each with the second in which it is sent.
type Attack = Vec<(usize, Sent)>;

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
    world.add(Spec { id: [b'a' + world.machines.len() as u8].into(), generation, ..spec });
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

/// Whether the attacker sends pushes and other messages on streams, instead of datagrams.
fn has_pushes(seed: u64) -> bool {
    is_long(seed) || seed % 8 == 3
}

/// Whether the attack lasts as long as possible. So any 24 seeds in a row send enough on streams.
fn is_long(seed: u64) -> bool {
    seed % 4 == 1
}

/// Whether the hosts have flow control.
fn has_rates(seed: u64) -> bool {
    seed.is_multiple_of(3)
}

/// Runs an attack, and panics if the hosts do not recover. `forge` returns the message of a second.
fn run(seed: u64, mut forge: impl FnMut(usize, &World) -> Option<Sent>) -> Coverage {
    let mut world = random_world(seed);
    if has_rates(seed) {
        world.members().into_iter().for_each(|at| world[at].set_writes_per_minute(u64::MAX));
        world.check(Paces);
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
    let mut seconds = if world.rng.bool() { 1 } else { world.rng.usize(1..MAX_SECONDS) };
    if is_long(seed) {
        seconds = MAX_SECONDS;
    }
    for second in 0..seconds {
        if let Some((to, forgery)) = forge(second, &world) {
            // The host may answer or refuse the message.
            let (host, bytes) = (&mut world[to], forgery.finish());
            if has_pushes(seed) {
                let is_initiator = bytes[1] == 2 || bytes[1] == 3 && second.is_multiple_of(2);
                let role =
                    if is_initiator { Role::Initiator(Mode::PushPull) } else { Role::Responder };
                let is_accepted = Connection::deliver(host, role, &bytes).is_some();
                world.count(if is_accepted { "accepted on streams" } else { "refused on streams" });
            } else {
                checks::datagram(host, &bytes, 1400);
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
    for (second, (to, forgery)) in attack {
        let hex = String::from_iter(forgery.finish().iter().map(|byte| format!("{byte:02x}")));
        failure += &format!("\nsecond {second}, to host {to}: {hex}");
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
    for (at, (second, (to, message))) in attack.iter().enumerate() {
        for part in message.smaller() {
            let mut less = attack.clone();
            less[at] = (*second, (*to, part));
            all.push(less);
        }
    }
    all
}

fn no_hostile_message_does_lasting_harm(runs: u64) {
    let minimums = [("accepted on streams", 1.0), ("refused on streams", 0.1)];
    run_all(runs, &minimums, |seed| {
        let (mut pick, mut attack) = (Choices::random(!seed), Attack::new());
        let forge = |second, world: &World| {
            let (members, to) = (Vec::from_iter(world.hosts()), pick.usize(..HOSTS));
            let is_push = has_pushes(seed) && pick.bool();
            let mut grammar = Grammar::new(&mut pick, members[to], &members);
            let forgery = match only_evicts(seed, world) {
                true => grammar.eviction(),
                false if is_push => grammar.push(),
                false => grammar.any(),
            };
            attack.push((second, (to, forgery.clone())));
            Some((to, forgery))
        };
        catch(|| run(seed, forge))
            .unwrap_or_else(|failure| panic!("{}", shrink(seed, attack, failure)))
    });
}
search!(no_hostile_message_does_lasting_harm, quick: 24, long: 210);

#[test]
fn without_an_attack_there_is_no_harm() {
    for seed in 0..4 {
        run(seed, |_, _| None);
    }
}

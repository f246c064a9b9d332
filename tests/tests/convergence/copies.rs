//! Short schedules with every network fault. All copies are compared with the oracle after each
//! event.

use std::cell::RefCell;
use std::hash::{DefaultHasher, Hasher};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Config, Limits, MIN_BUDGET, Mode};
use plasmid_tests::dump::Dump;
use plasmid_tests::search;
use plasmid_tests::seeds::run_all;
use plasmid_tests::world::checkers::{
    ChangeFeed, CompleteRounds, Conflicts, Convergence, Copies, Messages, Transport, WithinLimits,
};
use plasmid_tests::world::{
    Call, Checker, Event, Schedule, Spec, Step, World, pick, random_config, steps,
};

const CLOCK_SKEWS_MS: Range<i64> = -3000..3000;

const STEPS: &[(u32, Step)] = &[
    (30, steps::set),
    (3, steps::set_many),
    (3, steps::set_expiring),
    (9, steps::delete),
    (6, steps::commit),
    (9, steps::compact),
    (1, steps::leave),
    (1, steps::renew),
    (1, steps::evict),
    (3, steps::tick),
    (6, steps::read_page),
    (15, steps::round),
    (12, steps::send),
    (30, steps::deliver),
    (6, steps::duplicate),
    (3, steps::lose),
    (3, steps::misdirect),
    (3, steps::corrupt),
    (3, steps::connect),
    (3, steps::request_round),
    (12, steps::transfer),
    (3, wipe),
    (3, steps::snapshot),
    (3, steps::restore),
    (3, steps::meet_twin),
];

fn copies_stay_true_to_their_owners_and_converge(runs: u64) {
    run_all(runs, &[], |seed| {
        Schedule::random(seed, 0..70, STEPS)
            .test(|schedule| run(seed, schedule, without_limits).finish())
    });
}
search!(copies_stay_true_to_their_owners_and_converge, quick: 200, long: 600);

fn pushes_keep_copies_true_even_if_they_are_lost(runs: u64) {
    run_all(runs, &[("staged pushes", 0.5), ("lost pushes", 0.5)], |seed| {
        let set_up = if seed.is_multiple_of(3) { with_limits } else { without_limits };
        Schedule::random(seed, 20..100, &steps::with_pushes(STEPS))
            .test(|schedule| run(seed, schedule, set_up).finish())
    });
}
search!(pushes_keep_copies_true_even_if_they_are_lost, quick: 60, long: 600);

#[test]
fn a_round_is_complete_while_readers_still_see_the_map_that_an_eviction_has_replaced() {
    let mut world = World::new(1);
    world.check(CompleteRounds::default());
    let [reader, evictor, owner, other] =
        ["a", "b", "c", "d"].map(|id| world.add(Spec::new(id, Config::default())));
    let pull = |world: &mut World, hosts| world.stream_round(hosts, Mode::Pull, 1 << 16, |_| ());
    let read = |world: &World| world.view(reader).participant(b"c")?.get(b"k").map(<[u8]>::to_vec);
    world.advance(1);
    world.call(owner, Call::Set(b"k".into(), b"1".into(), None));
    pull(&mut world, [reader, owner]);
    pull(&mut world, [evictor, owner]);
    world.call(evictor, Call::Evict(b"c".into()));
    pull(&mut world, [reader, evictor]);
    world.call(owner, Call::Set(b"k".into(), b"2".into(), None));
    pull(&mut world, [other, owner]);
    pull(&mut world, [reader, other]);
    assert_eq!(read(&world), Some(b"1".into()));

    // The owner learns of its eviction, and returns with all its writes.
    pull(&mut world, [reader, owner]);
    pull(&mut world, [reader, owner]);
    assert_eq!(read(&world), Some(b"2".into()));
}

fn limits_leave_no_gaps_and_break_nothing(runs: u64) {
    run_all(runs, &[], |seed| {
        Schedule::random(seed, 0..70, STEPS).test(|schedule| {
            let mut world = run(seed, schedule, with_limits);
            // Rounds on streams must end even if limits refuse their updates.
            for pair in world.members().windows(2) {
                world.stream_round([pair[0], pair[1]], Mode::PushPull, 1 << 16, |_| ());
            }
            world.finish()
        })
    });
}
search!(limits_leave_no_gaps_and_break_nothing, quick: 300, long: 600);

fn without_limits(world: &mut World) {
    use Transport::{Adaptive, Large, Small, Streams};
    let rng = &mut world.rng;
    let streams = Streams(pick(rng, &[Mode::Pull, Mode::PushPull]), rng.usize(16..256));
    let transport = pick(rng, &[Large, Large, Large, Small, Small, Adaptive, Adaptive, streams]);
    if transport == Small {
        // A fragmented update takes many rounds, so large values are rare here.
        world.workload.value_lens = vec![(15, 0..=11), (19, 12..=100), (1, 100..=600)];
        world.workload.has_long_key = false;
    }
    world.check(Convergence::over(transport)).check(CompleteRounds::default()).check(ChangeFeed);
    add_hosts(world, |_| Limits::default());
    // The first host also knows participants that wrote once and then stopped.
    let stopped = if world.rng.u8(..16) == 0 { 45..70 } else { 0..3 };
    let syn = world[0].initiate(4096).expect("the budget is large enough");
    for n in 0..world.rng.u8(stopped) {
        let at = world.add(Spec { generation: 0, ..Spec::new([b'~', n], Config::default()) });
        world.call(at, Call::Set(b"k".into(), vec![n], None));
        let answer = world[at].receive(&syn, 4096).expect("the Syn is valid").message;
        world[0].receive(&answer.expect("every Syn is answered"), 0).expect("the answer is valid");
        assert_eq!(world[0].view().held_count(), usize::from(n) + 2);
        world.machines.pop();
    }
}

fn with_limits(world: &mut World) {
    world.check(WithinLimits);
    add_hosts(world, |rng| {
        let low = Limits {
            key_bytes: pick(rng, &[1, 2, 1024]),
            value_bytes: pick(rng, &[0, 10, 400, 1 << 20]),
            message_bytes: pick(rng, &[512, 900, 4096, 16 << 20]),
            participants: pick(rng, &[1, 2, 3, 65_536]),
            keys_per_participant: pick(rng, &[1, 2, 131_072]),
            participant_bytes: pick(rng, &[1, 40, 500, 1 << 20]),
            state_bytes: pick(rng, &[0, 300, 1000, 1 << 20]),
            ..Limits::default()
        };
        pick(rng, &[low, Limits::default()])
    });
}

/// Adds two to six hosts. Sometimes the second one belongs to another cluster.
fn add_hosts(world: &mut World, limits: fn(&mut Rng) -> Limits) {
    let rng = &mut world.rng.fork();
    let (count, auto_compact) = (rng.u8(2..=6), rng.u8(..3) == 0);
    let common_history = pick(rng, &[Some(true), Some(false), None]);
    for n in 0..count {
        let mut config = Config { auto_compact, limits: limits(rng), ..random_config(rng) };
        config.tombstone_age = Some(Duration::from_secs(2));
        config.state.history = common_history.unwrap_or(config.state.history);
        if n == 1 && count > 2 && rng.u8(..12) == 0 {
            config.cluster = b"elsewhere".into();
        }
        world.add(Spec {
            generation: pick(rng, &[0, 0, 0, 1, 1, 1 << 60]),
            generation_step: Some(1),
            clock_skew_ms: Some(rng.i64(CLOCK_SKEWS_MS)),
            is_staged: rng.bool(),
            ..Spec::new(vec![b'a' + n; pick(rng, &[1, 1, 2, 3, 128])], config)
        });
    }
}

/// Restarts a host without its state. Its new clock can be behind that of the previous process.
fn wipe(world: &mut World, at: usize) {
    world.machines[at].spec.clock_skew_ms = Some(world.rng.i64(CLOCK_SKEWS_MS));
    steps::wipe(world, at);
}

/// Runs a schedule in a new world. Every fourth seed also checks determinism: a second run must
/// send the same bytes, despite failing calls between the steps and the opposite `is_staged`.
fn run(seed: u64, schedule: &Schedule, set_up: fn(&mut World)) -> World {
    let create = || {
        let (mut world, trace) = (World::new(seed), Trace::default());
        // At this time, generation 2^60 is not too far ahead of the clock.
        world.now_ms = 1 << 45;
        world.workload.has_long_key = true;
        world.workload.value_lens =
            vec![(6, 0..=11), (4, 12..=149), (3, 150..=599), (1, 600..=1199)];
        let (invalid, large) = (1..=511, 1 << 20..=1 << 20);
        world.workload.budgets = vec![
            (1, 0..=0),
            (1, invalid),
            (4, 512..=512),
            (3, 513..=699),
            (2, 700..=2999),
            (3, large),
        ];
        world.check(Copies::default()).check(Messages::default());
        world.check(Conflicts::allowing_equal_generations());
        set_up(world.check(trace.clone()));
        (world, move || trace.0.borrow().finish())
    };
    let (mut world, hash) = create();
    schedule.run(&mut world);
    if seed.is_multiple_of(4) {
        let (mut second, second_hash) = create();
        second.machines.iter_mut().for_each(|machine| machine.spec.is_staged ^= true);
        schedule.run_with(&mut second, make_failing_calls);
        assert_eq!(hash(), second_hash(), "the second run has sent different bytes");
    }
    world
}

/// Hashes all bytes that the hosts send.
#[derive(Clone, Default)]
struct Trace(Rc<RefCell<DefaultHasher>>);

impl Checker for Trace {
    fn observe(&mut self, _: &mut World, _: usize, event: Event<'_>) {
        match event {
            Event::Sent(packet, _) => self.0.borrow_mut().write(&packet.bytes),
            Event::Streamed(bytes, _) => self.0.borrow_mut().write(bytes),
            _ => {}
        }
    }
}

/// Makes calls that must fail and change nothing, not even the next random numbers of a host.
fn make_failing_calls(world: &mut World) {
    let message = world.packets.last().map(|packet| packet.bytes.clone());
    for at in world.all() {
        let host = &mut world[at];
        let before = Dump::of(host);
        host.initiate(MIN_BUDGET - 1).expect_err("the budget is too small");
        host.receive(b"", 4096).expect_err("the message is empty");
        host.receive(b"noise", 4096).expect_err("the message is malformed");
        host.set(b"", b"").expect_err("the key is empty");
        host.evict(b"unknown").expect_err("the participant is unknown");
        host.compact(Some(u64::MAX)).expect_err("the version does not exist");
        if let Some(bytes) = &message {
            host.receive(bytes, 1).expect_err("the budget is too small");
            host.receive(&bytes[..bytes.len() - 1], 4096).expect_err("the message is truncated");
        }
        assert_eq!(Dump::of(host), before, "an error has changed the host");
    }
}

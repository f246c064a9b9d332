//! Messages in each life.

use plasmid_core::MemberState;
use plasmid_tests::world::checkers::Deliveries;
use plasmid_tests::world::{Call, Storage, World, lives, messages, steps};

use super::cluster;
use super::search::{
    EVICTIONS, FALSE_DEATHS, RENAMES, RESTARTS, SHORT_FAULTS, Search, Steps, TIME, UNSEEN_RESTARTS,
    WRONG_CLOCKS, holds_in,
};

const MESSAGES: Search<Deliveries> = Search {
    calls: &[
        (12, messages::broadcast),
        (6, messages::send),
        (3, messages::open_reader),
        (1, messages::close_reader),
        (4, messages::read_some),
        (12, messages::read_all),
    ],
    checker: Deliveries::default,
    gossiper_budget: None,
    minimums: &[("messages", 15.0), ("gaps", 0.2), ("lost pushes", 0.5)],
    ending: |world| {
        (0..6).for_each(|_| pass_ten_seconds(world));
        lives::join(world, 0);
        lives::settle(world, 0);
    },
};

/// All hosts tick each second, and no datagram takes that long. So each knows all ages.
const STEADY_TIME: Steps = &[
    (8, |world, _| {
        world.packets.clear();
        (0..world.rng.u8(..6)).for_each(|_| world.advance(1_000));
    }),
    (2, lives::settle),
];

fn pass_ten_seconds(world: &mut World) {
    world.advance(10_000);
    world.all_rounds(1 << 16);
}

holds_in! {
    MESSAGES,
    with_long_faults: [TIME],
    with_restarts: [TIME, RESTARTS],
    with_unseen_restarts: [TIME, UNSEEN_RESTARTS],
    with_evictions: [TIME, EVICTIONS],
    with_renames: [TIME, RENAMES],
    with_restarts_in_steady_time: [STEADY_TIME, UNSEEN_RESTARTS, RENAMES],
    with_false_deaths: [TIME, FALSE_DEATHS],
    with_wrong_clocks: [TIME, WRONG_CLOCKS],
    with_restarts_deaths_and_wrong_clocks: [TIME, UNSEEN_RESTARTS, FALSE_DEATHS, WRONG_CLOCKS],
}

#[test]
fn short_faults_lose_nothing() {
    let (checker, minimums) = (Deliveries::without_gaps, &[("messages", 30.0)]);
    Search { checker, minimums, ending: |_| (), ..MESSAGES }.holds_in(&[SHORT_FAULTS]);
}

#[test]
fn with_gossipers() {
    let search = Search { gossiper_budget: Some(1200), ..MESSAGES };
    search.holds_in(&[TIME, WRONG_CLOCKS]);
    search.holds_in(&[TIME, UNSEEN_RESTARTS, FALSE_DEATHS]);
}

/// Returns the hosts `a` and `b`, after `b` has read a message of `a`.
fn pair() -> World {
    let mut world = cluster(Deliveries::default(), 2, |_| ());
    world.workload.value_lens = vec![(1, 5000..=5000)];
    messages::broadcast(&mut world, 0);
    lives::settle(&mut world, 0);
    world
}

#[test]
fn the_messages_of_a_silent_sender_go() {
    let world = &mut pair();
    for _ in 0..12 {
        world.now_ms += 10_000;
        world.tick(1);
    }
    lives::join(world, 1);
    lives::meet(world, 2, 1);
}

#[test]
fn a_rename_before_readiness_repeats_no_message() {
    let world = &mut pair();
    messages::close_readers(world, 0);
    world[0].set_searching(true);
    lives::rename(world, 0);
    lives::settle(world, 0);
}

/// The rename replaces the origin from the snapshot. Peers still hold the former map with it.
#[test]
fn a_rename_after_a_restore_repeats_no_message() {
    let world = &mut cluster(Deliveries::default(), 3, |_| ());
    messages::broadcast(world, 0);
    steps::snapshot(world, 0);
    lives::restore(world, 0);
    messages::broadcast(world, 0);
    lives::settle(world, 0);
    lives::rename(world, 0);
    (0..5).for_each(|_| world.advance(1_000));
    steps::stream_round(world, 0);
    lives::settle(world, 0);
}

#[test]
fn a_loss_after_a_gap_is_another_gap() {
    let world = &mut pair();
    world.call(1, Call::Mark(b"a".into(), MemberState::Failed));
    messages::read_all(world, 1);
    messages::broadcast(world, 0);
    lives::wipe(world, 0);
    lives::meet(world, 0, 1);
    lives::settle(world, 0);
}

/// The file of `b` has the map of `a`, but not the message. Then a new process replaces that map.
#[test]
fn a_carrier_that_has_restarted_tells_of_a_replaced_sender() {
    let world = &mut cluster(Deliveries::default(), 2, |spec| spec.storage = Storage::Durable);
    lives::join(world, 1);
    messages::broadcast(world, 0);
    lives::meet(world, 0, 1);
    (0..5).for_each(|_| world.advance(10_000));
    lives::wipe(world, 0);
    steps::close(world, 1);
    lives::meet(world, 0, 1);
    lives::settle(world, 0);
}

#[test]
fn a_restart_with_a_file_keeps_the_messages() {
    let checker = Deliveries::without_gaps();
    let world = &mut cluster(checker, 2, |spec| spec.storage = Storage::Durable);
    world.machines[0].spec.generation_step = None;
    messages::broadcast(world, 0);
    steps::close(world, 0);
    lives::settle(world, 0);
}

#[test]
fn messages_make_room_for_keys() {
    let checker = Deliveries::without_gaps();
    let world = &mut cluster(checker, 3, |spec| spec.config.limits.state_bytes = 100_000);
    world.workload.value_lens = vec![(1, 1000..=1000)];
    (0..120).for_each(|number| messages::broadcast(world, number % 2));
    lives::meet_all(world, 2);
    world[2].set_shared(b"flag", &[0; 60_000], None).expect("messages give way");
    lives::settle(world, 0);
}

#[test]
fn a_loss_after_an_eviction_is_another_gap() {
    let world = &mut pair();
    world.call(1, Call::Evict(b"a".into()));
    messages::read_all(world, 1);
    messages::broadcast(world, 0);
    lives::wipe(world, 0);
    lives::settle(world, 0);
}

/// The sender keeps two messages. After the restore, it uses the numbers 2 and 3 again and drops
/// them. So the reader gets 4 after 3, as if nothing were missing.
#[test]
fn a_loss_after_a_restore_from_an_old_snapshot_is_another_gap() {
    let checker = Deliveries::default();
    let world = &mut cluster(checker, 2, |spec| spec.config.limits.participant_bytes = 48_000);
    world.workload.value_lens = vec![(1, 5000..=5000)];
    let send = |world: &mut World, count| (0..count).for_each(|_| messages::broadcast(world, 0));
    send(world, 1);
    steps::snapshot(world, 0);
    lives::settle(world, 0);
    send(world, 2);
    lives::settle(world, 0);
    lives::restore(world, 0);
    lives::settle(world, 0);
    send(world, 4);
    lives::settle(world, 0);
}

/// Only `b` hears the process that sends both messages. `c` meets its successor.
#[test]
fn a_reader_learns_of_a_message_that_a_restore_has_undone() {
    for later_count in [0, 1] {
        let world = &mut cluster(Deliveries::default(), 3, |_| ());
        lives::replace(world, 0);
        messages::broadcast(world, 0);
        steps::snapshot(world, 0);
        messages::broadcast(world, 0);
        lives::meet(world, 0, 1);
        lives::restore(world, 0);
        (0..later_count).for_each(|_| messages::broadcast(world, 0));
        lives::settle(world, 0);
    }
}

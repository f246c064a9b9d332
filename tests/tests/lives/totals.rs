//! Totals in each life.

use std::time::Duration;

use plasmid_core::MemberState;
use plasmid_tests::disk::SimDisk;
use plasmid_tests::reader::Reader;
use plasmid_tests::seeds::with_seeds;
use plasmid_tests::values::{UPKEEP_END_MS, receive_write};
use plasmid_tests::world::checkers::Totals;
use plasmid_tests::world::totals::{self, add_to};
use plasmid_tests::world::{Call, Source, Storage, World, lives, steps};

use super::cluster;
use super::search::{
    EVICTIONS, FALSE_DEATHS, RENAMES, RESTARTS, SHORT_FAULTS, Search, Steps, TIME, UNSEEN_RESTARTS,
    WRONG_CLOCKS, holds_in,
};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);

const TOTALS: Search<Totals> = Search {
    calls: &[(24, totals::add), (2, clear)],
    checker: Totals::default,
    gossiper_budget: None,
    minimums: &[("settled adds that must count", 10.0), ("lost pushes", 0.5)],
    ending: |world| {
        world.all().for_each(|at| set_clock(world, at, 0));
        lives::join(world, 0);
        for ms in [0, 15_000, 50_000, 50_000] {
            world.advance(ms);
            lives::settle(world, 0);
        }
    },
};

/// A clear excuses the loss of most adds, so every fourth run has none.
fn clear(world: &mut World, at: usize) {
    if !world.seed.is_multiple_of(4) {
        totals::clear(world, at);
    }
}

holds_in! {
    TOTALS,
    with_short_faults: [SHORT_FAULTS],
    with_long_faults: [TIME],
    with_restarts: [TIME, RESTARTS],
    with_unseen_restarts: [TIME, UNSEEN_RESTARTS],
    with_evictions: [TIME, EVICTIONS],
    with_renames: [TIME, RENAMES],
    with_false_deaths: [TIME, FALSE_DEATHS],
    with_restarts_renames_and_false_deaths: [TIME, UNSEEN_RESTARTS, RENAMES, FALSE_DEATHS],
}

#[test]
fn without_races() {
    let calls: Steps = &[(12, |world, at| {
        world.advance(0);
        totals::add(world, at);
        lives::meet_all(world, at);
    })];
    Search { calls, ..TOTALS }.holds_in(&[TIME]);
}

#[test]
fn with_gossipers() {
    let search = Search { gossiper_budget: Some(1200), ..TOTALS };
    search.holds_in(&[TIME, RESTARTS, RENAMES]);
}

#[test]
fn with_clocks_that_jump_ahead() {
    let jumps: Steps = &[(2, |world, at| {
        let ahead_ms =
            world.machines[at].spec.clock_skew_ms.unwrap_or(0) + world.rng.i64(1_000..90_000);
        set_clock(world, at, ahead_ms);
    })];
    TOTALS.holds_in(&[TIME, jumps]);
}

/// An end is then only as exact as the clocks.
#[test]
fn with_clocks_that_jump_both_ways() {
    Search { checker: Totals::allowing_wrong_ends, ..TOTALS }.holds_in(&[TIME, WRONG_CLOCKS]);
}

fn hosts(count: u8) -> World {
    cluster(Totals::default(), count, |_| ())
}

/// Returns hosts that have settled after the first one has added to a total.
fn after_an_add(count: u8, storage: Storage, ttl: Duration) -> World {
    let mut world = cluster(Totals::default(), count, |spec| spec.storage = storage);
    add_to(&mut world, 0, "alice", ttl);
    lives::settle(&mut world, 0);
    world
}

fn total_and_shares(host: &plasmid_core::Host) -> (Result<i64, plasmid_core::Error>, u64) {
    (host.total(b"hits/", b"alice"), host.room_of_totals()[1].used)
}

fn restore(world: &mut World, backup: Vec<u8>, put: fn(&SimDisk, Vec<u8>)) {
    steps::crash(world, 0);
    put(&world.machines[0].disk, backup);
    world.restart(0, Source::OlderFile);
    world.tick(0);
}

fn set_clock(world: &mut World, at: usize, ahead_ms: i64) {
    world.machines[at].spec.clock_skew_ms = Some(ahead_ms);
    world.tick(at);
}

/// Lets a host without a file receive the delete of its last pack.
fn delete_pack(world: &mut World, at: usize, end_ms: u64) {
    let (view, time_ms) = (world.view(at), world.now_ms + 1);
    let pack = view.shared_entries().pop().expect("a pack");
    receive_write(&mut world[at], pack.key, None, time_ms, end_ms);
}

#[test]
fn a_survivor_brings_the_adds_of_an_evicted_process_to_a_host_that_has_missed_them() {
    let world = &mut hosts(3);
    add_to(world, 0, "alice", DAY);
    lives::meet(world, 0, 2);
    lives::wipe_and_evict(world, 0);
    assert_eq!(world[1].total(b"hits/", b"alice"), Ok(0));
    lives::settle(world, 0);
}

#[test]
fn the_state_does_not_grow_with_races() {
    let world = &mut hosts(10);
    for at in world.all() {
        world.advance(1);
        add_to(world, at, "alice", DAY);
    }
    lives::settle(world, 0);
}

#[test]
fn the_state_does_not_grow_with_the_survivors() {
    let world = &mut after_an_add(6, Storage::Memory, DAY);
    for end_ms in [0, UPKEEP_END_MS] {
        delete_pack(world, 1, end_ms);
        world.all_rounds(1 << 16);
        (0..30).for_each(|_| world.advance(1000));
        lives::settle(world, 0);
        assert_eq!(world.view(1).shared_len(), 1);
    }
}

#[test]
fn the_feed_reports_the_end_of_the_shares_of_a_failed_member() {
    let (world, mut feed) = (&mut after_an_add(2, Storage::Memory, MINUTE), Reader::default());
    world.call(1, Call::Mark(b"a".into(), MemberState::Failed));
    feed.catch_up(&mut world[1], 100);
    (0..12).for_each(|_| world.advance(10_000));
    feed.catch_up(&mut world[1], 100);
}

#[test]
fn a_clock_that_is_ahead_for_a_moment_lowers_no_total_elsewhere() {
    let world = &mut after_an_add(2, Storage::Memory, MINUTE);
    set_clock(world, 0, 3_600_000);
    add_to(world, 0, "alice", MINUTE);
    lives::meet(world, 0, 1);
}

#[test]
fn a_clock_that_is_ahead_for_a_moment_makes_no_writer_forget_its_adds() {
    let world = &mut after_an_add(2, Storage::Memory, MINUTE);
    set_clock(world, 0, 3_600_000);
    set_clock(world, 0, 0);
    assert_eq!(world[0].total(b"hits/", b"alice"), Ok(1));
}

#[test]
fn a_clock_that_is_ahead_for_a_moment_hides_no_adds_from_newcomers() {
    let world = &mut after_an_add(2, Storage::Memory, MINUTE);
    set_clock(world, 0, 3_600_000);
    lives::meet(world, 0, 1);
    lives::join(world, 1);
    lives::settle(world, 0);
}

#[test]
fn a_clock_that_is_ahead_for_a_moment_undoes_no_clear() {
    let world = &mut after_an_add(2, Storage::Memory, MINUTE);
    world.call(1, Call::Clear(Some("alice")));
    lives::settle(world, 0);
    set_clock(world, 1, 3_600_000);
    set_clock(world, 1, 0);
    assert_eq!(world[1].total(b"hits/", b"alice"), Ok(0));
}

#[test]
fn the_first_round_with_a_survivor_brings_the_adds_of_a_killed_process() {
    for storage in [Storage::Memory, Storage::Durable] {
        let world = &mut after_an_add(2, storage, DAY);
        lives::wipe(world, 0);
        world.round(0, 1, 1 << 16);
        let total = world.machines[0].host.read(|host| host.total(b"hits/", b"alice"));
        assert_eq!(total, Ok(1), "the first round lacks an add");
    }
}

/// If both processes wrote their packs under one key, the older pack would win.
#[test]
fn a_successor_whose_clock_is_a_little_behind_hands_its_adds_over() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", DAY);
    lives::replace(world, 0);
    set_clock(world, 0, -300);
    add_to(world, 0, "alice", DAY);
    lives::replace(world, 0);
    lives::settle(world, 0);
}

#[test]
fn an_old_file_takes_no_add_back_even_if_its_host_restarts_while_it_is_cut_off() {
    let world = &mut after_an_add(2, Storage::Durable, DAY);
    let backup = world.machines[0].disk.contents().expect("a file");
    add_to(world, 0, "alice", DAY);
    lives::settle(world, 0);
    restore(world, backup, SimDisk::roll_back);
    for _ in 0..3 {
        lives::reboot(world, 0);
        add_to(world, 0, "alice", DAY);
    }
    lives::settle(world, 0);
    add_to(world, 0, "alice", DAY);
    assert_eq!(world.machines[0].host.read(total_and_shares), (Ok(0b0101_0101_0101), 1));
}

#[test]
fn a_file_from_before_the_first_peer_takes_back_no_add_from_after_that() {
    let world = &mut cluster(Totals::default(), 1, |spec| spec.storage = Storage::Durable);
    add_to(world, 0, "alice", DAY);
    let backup = world.machines[0].disk.contents().expect("a file");
    lives::join(world, 0);
    lives::settle(world, 0);
    add_to(world, 0, "alice", DAY);
    lives::settle(world, 0);
    restore(world, backup, SimDisk::roll_back);
    for _ in 0..3 {
        lives::reboot(world, 0);
        add_to(world, 0, "alice", DAY);
    }
    lives::settle(world, 0);
    assert_eq!(world.machines[1].host.read(total_and_shares), (Ok(0b01_0101_0101), 2));
}

#[test]
fn a_restored_host_takes_no_add_back_by_meeting_a_peer_that_lacks_it() {
    let world = &mut after_an_add(3, Storage::Durable, DAY);
    let backup = world.machines[0].disk.contents().expect("a file");
    lives::reboot(world, 0);
    add_to(world, 0, "alice", DAY);
    lives::meet(world, 0, 1);
    world.advance(1_000);
    restore(world, backup, SimDisk::roll_back);
    add_to(world, 0, "alice", DAY);
    lives::meet(world, 0, 2);
    add_to(world, 0, "alice", DAY);
    lives::settle(world, 0);
    add_to(world, 0, "alice", DAY);
    assert_eq!(world.machines[0].host.read(total_and_shares), (Ok(0b01_0101_0101), 1));
}

#[test]
fn a_restored_file_takes_no_add_back_whatever_its_host_does_next() {
    const STEPS: &[fn(&mut World)] = &[
        |world| lives::reboot(world, 0),
        |world| lives::meet(world, 0, 1),
        |world| lives::meet(world, 0, 2),
    ];
    let work = |world: &mut World, rng: &mut fastrand::Rng| {
        for _ in 0..4 {
            (0..2).for_each(|_| STEPS[rng.usize(..STEPS.len())](world));
            world.advance(20);
            add_to(world, 0, "alice", DAY);
        }
    };
    with_seeds(20, |seed| {
        let rng = &mut fastrand::Rng::with_seed(seed);
        let world = &mut cluster(Totals::default(), 3, |spec| spec.storage = Storage::Durable);
        work(world, rng);
        let backup = world.machines[0].disk.contents().expect("a file");
        work(world, rng);
        lives::meet(world, 0, 1);
        restore(world, backup, SimDisk::put);
        set_clock(world, 0, -rng.i64(0..300));
        work(world, rng);
        lives::settle(world, 0);
        assert_eq!(world.machines[1].host.read(total_and_shares).0, Ok(0x55_5555), "seed {seed}");
    });
}

#[test]
fn deletes_of_packs_do_not_postpone_a_repair() {
    let world = &mut after_an_add(2, Storage::Memory, DAY);
    // The process that has made the add would restore its pack at once.
    lives::wipe_and_evict(world, 0);
    let others = [1, 2, 3, 4, 5].map(|number| format!("hits/#800000000000000{number}"));
    for other in &others {
        world[1].set_shared(other.as_bytes(), b"0", None).expect("room");
    }
    lives::settle(world, 0);
    delete_pack(world, 0, UPKEEP_END_MS);
    // Only the first host ticks, so only it can repair.
    for other in others {
        world[1].delete_shared(other.as_bytes()).expect("a host that can write");
        lives::meet(world, 0, 1);
        world.now_ms += 4_000;
        world.tick(0);
    }
    assert_eq!(world.view(0).shared_len(), 1);
}

#[test]
fn a_share_survives_a_successor_that_overwrites_its_pack_unseen() {
    let world = &mut cluster(Totals::default(), 3, |spec| {
        spec.storage = if spec.id == b"b" { Storage::Durable } else { Storage::Memory };
    });
    for peer in [1, 2] {
        lives::wipe(world, 0);
        lives::meet(world, 0, peer);
        world.advance(10);
        add_to(world, 0, "alice", DAY);
        lives::meet(world, 0, peer);
    }
    lives::meet(world, 0, 1);
    steps::close(world, 1);
    world.tick(1);
    lives::settle(world, 0);
    assert_eq!(world.machines[2].host.read(total_and_shares).0, Ok(0b101));
}

/// The peer has compacted an older version of the pack, and its delete wins over the last add.
#[test]
fn an_add_survives_a_compaction_that_arrives_after_its_process_has_left() {
    for has_met_first in [false, true] {
        let world = &mut hosts(1);
        lives::join(world, 0);
        if has_met_first {
            lives::meet(world, 0, 1);
        }
        add_to(world, 0, "alice", DAY);
        lives::join(world, 0);
        steps::leave(world, 0);
        delete_pack(world, 0, UPKEEP_END_MS);
        lives::meet(world, 0, 1);
        assert_eq!(world[1].total(b"hits/", b"alice"), Ok(1));
    }
}

/// The process has the only copy of a pack whose slot is not its own, as after a crash.
#[test]
fn an_add_of_another_slot_survives_a_compaction_after_its_holder_has_left() {
    let world = &mut hosts(1);
    lives::join(world, 0);
    add_to(world, 1, "alice", DAY);
    lives::meet(world, 0, 1);
    steps::leave(world, 0);
    delete_pack(world, 0, UPKEEP_END_MS);
    lives::join(world, 0);
    let last = world.machines.len() - 1;
    lives::meet(world, 0, last);
    assert_eq!(world[last].total(b"hits/", b"alice"), Ok(1));
}

#[test]
fn a_process_does_not_fight_over_a_pack_with_a_peer_whose_clock_is_ahead() {
    let world = &mut hosts(2);
    // So many totals make the process merge its packs.
    for number in 0..100 {
        let ttl = if number % 2 == 0 { 60 * MINUTE } else { DAY };
        world[0].add_to_total(b"other/", &[number], 1, ttl).expect("room");
    }
    set_clock(world, 1, 7_200_000);
    let mut run_for_minutes = |minutes: u64| {
        for _ in 0..60 * minutes {
            world.advance(1_000);
            world.all_rounds(1 << 16);
        }
        world[0].shared_write_count()
    };
    assert_eq!(run_for_minutes(20), run_for_minutes(10));
}

#[test]
fn a_clear_that_follows_one_from_a_fast_clock_ends_no_later_total() {
    let world = &mut hosts(2);
    set_clock(world, 0, 3_600_000);
    add_to(world, 0, "bob", MINUTE);
    world.call(0, Call::Clear(None));
    lives::meet(world, 0, 1);
    set_clock(world, 0, -20_000);
    add_to(world, 1, "alice", MINUTE);
    world.call(1, Call::Clear(Some("alice")));
    lives::meet(world, 0, 1);
    // The cleared total has now expired by the second clock, but not by the first.
    for _ in 0..70 {
        world.advance(1_000);
    }
    add_to(world, 1, "alice", DAY);
    lives::settle(world, 0);
    assert_eq!(world[1].total(b"hits/", b"alice"), Ok(4));
}

#[test]
fn hosts_with_different_clears_do_not_undo_each_others_repairs() {
    let world = &mut hosts(3);
    add_to(world, 0, "alice", DAY);
    add_to(world, 0, "bob", DAY);
    lives::settle(world, 0);
    let keys = Vec::from_iter(world.view(0).shared_entries().iter().map(|it| it.key.to_vec()));
    let [other_key, key] = &keys[..] else { panic!("two packs") };
    let deleted_ms = world.now_ms + 1;
    for (at, name) in [(1, "alice"), (2, "bob")] {
        world.call(at, Call::Clear(Some(name)));
        receive_write(&mut world[at], other_key, None, deleted_ms, UPKEEP_END_MS);
        receive_write(&mut world[at], key, None, deleted_ms, 0);
    }
    // Only this key travels, as if the pushes of the clears were lost.
    let mut exchange = || {
        for (from, to) in [(1, 2), (2, 1)] {
            let view = world.view(from);
            let pack = view.shared_write(key).expect("a pack");
            let end_ms = pack.end_ms.expect("an expiry time");
            receive_write(&mut world[to], key, pack.value, pack.time_ms + 1, end_ms);
        }
        world[1].shared_write_count() + world[2].shared_write_count()
    };
    assert_eq!(exchange(), exchange());
}

#[test]
fn a_process_loses_no_add_to_a_share_that_it_has_forgotten_before_its_clock_was_set_back() {
    let world = &mut hosts(2);
    set_clock(world, 0, 100_000);
    (0..2).for_each(|_| add_to(world, 0, "alice", MINUTE));
    lives::meet(world, 0, 1);
    // The total ends at the first host, while it begins at the second.
    (0..75).for_each(|_| world.advance(1_000));
    add_to(world, 1, "alice", MINUTE);
    // This replaces the pack, from which the first host could read its share again.
    add_to(world, 0, "bob", MINUTE);
    set_clock(world, 0, 0);
    lives::meet(world, 0, 1);
    add_to(world, 0, "alice", MINUTE);
    lives::meet(world, 0, 1);
    assert_eq!(world[1].total(b"hits/", b"alice"), Ok(0b0101_0101));
}

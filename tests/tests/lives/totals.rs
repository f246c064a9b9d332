//! Totals in each life, and their known defects.

use std::time::Duration;

use plasmid_core::MemberState;
use plasmid_tests::reader::Reader;
use plasmid_tests::seeds::expect_failure;
use plasmid_tests::world::checkers::TotalRule::{Agreed, Clears, Ends, Freed, Lasts, Once, Small};
use plasmid_tests::world::checkers::{TotalRule, Totals};
use plasmid_tests::world::totals::{self, add_to};
use plasmid_tests::world::{Call, Storage, World, lives};

use super::search::{
    EVICTIONS, FALSE_DEATHS, RENAMES, RESTARTS, SHORT_FAULTS, Search, Steps, TIME, UNSEEN_RESTARTS,
    WRONG_CLOCKS,
};
use super::{Defect, cluster};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);

const FALL: Defect<TotalRule> = Defect { rule: Lasts, complaint: "the total falls: 1 has lost" };
const SPLIT: Defect<TotalRule> = Defect { rule: Agreed, complaint: "1 and 2 disagree" };
const REVIVAL: Defect<TotalRule> = Defect { rule: Clears, complaint: "1 counts cleared adds" };
const GROWTH: Defect<TotalRule> = Defect { rule: Small, complaint: "take too much room" };

const TOTALS: Search<TotalRule, Totals> = Search {
    calls: &[(24, totals::add), (2, totals::clear)],
    checker: Totals::new,
    gossiper_budget: None,
    rules: &[Once, Ends, Clears, Lasts, Agreed, Small, Freed],
    minimums: &[("settled adds that must count", 10.0), ("lost pushes", 0.5)],
    ending: |world| {
        world.all().for_each(|at| set_clock(world, at, 0));
        lives::join(world, 0);
        for ms in [0, 15_000, 100_000] {
            world.advance(ms);
            lives::settle(world, 0);
        }
    },
};

#[test]
fn without_races() {
    let calls: Steps = &[(12, |world, at| {
        world.advance(0);
        totals::add(world, at);
        lives::meet_all(world, at);
    })];
    Search { calls, ..TOTALS }.holds_in(&[TIME], &[]);
}

#[test]
fn with_short_faults() {
    TOTALS.holds_in(&[SHORT_FAULTS], &[GROWTH]);
}

#[test]
fn with_gossipers() {
    let search = Search { gossiper_budget: Some(1200), ..TOTALS };
    search.holds_in(&[TIME, RESTARTS, RENAMES], &[GROWTH]);
}

#[test]
fn with_long_faults() {
    TOTALS.holds_in(&[TIME], &[GROWTH]);
}

#[test]
fn with_restarts() {
    TOTALS.holds_in(&[TIME, RESTARTS], &[GROWTH]);
}

#[test]
fn with_unseen_restarts() {
    TOTALS.holds_in(&[TIME, UNSEEN_RESTARTS], &[GROWTH]);
}

#[test]
fn with_evictions() {
    TOTALS.holds_in(&[TIME, EVICTIONS], &[GROWTH]);
}

#[test]
fn with_renames() {
    TOTALS.holds_in(&[TIME, RENAMES], &[GROWTH]);
}

#[test]
fn with_false_deaths() {
    TOTALS.holds_in(&[TIME, FALSE_DEATHS], &[GROWTH]);
}

#[test]
fn with_clocks_that_jump_ahead() {
    let jumps: Steps = &[(2, |world, at| {
        let ahead_ms =
            world.machines[at].spec.clock_skew_ms.unwrap_or(0) + world.rng.i64(1_000..90_000);
        set_clock(world, at, ahead_ms);
    })];
    TOTALS.holds_in(&[TIME, jumps], &[GROWTH, FALL, SPLIT, REVIVAL]);
}

/// An end is then only as exact as the clocks.
#[test]
fn with_clocks_that_jump_both_ways() {
    let rules = &[Once, Clears, Lasts, Agreed, Small, Freed];
    Search { rules, ..TOTALS }.holds_in(&[TIME, WRONG_CLOCKS], &[GROWTH, FALL, SPLIT, REVIVAL]);
}

#[test]
fn with_restarts_renames_and_false_deaths() {
    TOTALS.holds_in(&[TIME, UNSEEN_RESTARTS, RENAMES, FALSE_DEATHS], &[GROWTH]);
}

fn hosts(count: u8) -> World {
    cluster(Totals::new(TOTALS.rules), count, |_| ())
}

fn set_clock(world: &mut World, at: usize, ahead_ms: i64) {
    world.machines[at].spec.clock_skew_ms = Some(ahead_ms);
    world.tick(at);
}

#[test]
fn the_state_does_not_grow_with_the_adds() {
    let world = &mut hosts(2);
    (0..30).for_each(|number| add_to(world, number % 2, "alice", DAY));
    lives::settle(world, 0);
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
fn defect_the_state_grows_with_each_restart() {
    for restart in [lives::replace, lives::reboot] {
        let checker = Totals::new(TOTALS.rules);
        let world = &mut cluster(checker, 2, |spec| spec.storage = Storage::Durable);
        for _ in 0..30 {
            add_to(world, 0, "alice", DAY);
            restart(world, 0);
            lives::meet(world, 0, 1);
        }
        GROWTH.shows_in(|| lives::settle(world, 0));
    }
}

#[test]
fn defect_each_host_rewrites_all_racing_shares() {
    let world = &mut hosts(10);
    for at in world.all() {
        world.advance(1);
        add_to(world, at, "alice", DAY);
    }
    GROWTH.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_all_survivors_pack() {
    let world = &mut hosts(6);
    add_to(world, 0, "alice", DAY);
    lives::settle(world, 0);
    (1..6).for_each(|at| world.call(at, Call::Mark(b"a".into(), MemberState::Failed)));
    (0..2).for_each(|_| world.advance(1000));
    lives::settle(world, 0);
    let packs = world.view(1).shared_len();
    expect_failure("one share is in 5 packs", || {
        assert!(packs <= 2, "one share is in {packs} packs")
    });
}

#[test]
fn defect_a_pack_keeps_ended_totals() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", MINUTE);
    add_to(world, 0, "bob", DAY);
    lives::replace(world, 0);
    world.gossip_for(130);
    expect_failure("keeps an ended total", || lives::settle(world, 0));
}

#[test]
fn defect_the_feed_does_not_report_that_a_failed_member_loses_its_ended_shares() {
    let (world, mut feed) = (&mut hosts(2), Reader::default());
    add_to(world, 0, "alice", MINUTE);
    lives::settle(world, 0);
    world.call(1, Call::Mark(b"a".into(), MemberState::Failed));
    feed.catch_up(&mut world[1], 100);
    (0..12).for_each(|_| world.advance(10_000));
    expect_failure("the reader has different values", || feed.catch_up(&mut world[1], 100));
}

#[test]
fn defect_a_clear_fails_at_a_limit() {
    let checker = Totals::new(TOTALS.rules);
    let world = &mut cluster(checker, 4, |spec| spec.config.limits.keys_per_participant = 8);
    let names = ["alice", "bob", "carol"];
    for name in names {
        world.all().for_each(|at| add_to(world, at, name, DAY));
    }
    lives::settle(world, 0);
    expect_failure("a limit refuses a clear", || {
        names.into_iter().for_each(|name| world.call(0, Call::Clear(name)));
    });
}

#[test]
fn defect_a_clock_that_is_ahead_for_a_moment_lowers_the_total_elsewhere() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", MINUTE);
    lives::settle(world, 0);
    set_clock(world, 0, 3_600_000);
    add_to(world, 0, "alice", MINUTE);
    FALL.shows_in(|| lives::meet(world, 0, 1));
}

#[test]
fn defect_a_clock_that_is_ahead_for_a_moment_makes_a_writer_forget_its_adds() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", MINUTE);
    lives::settle(world, 0);
    set_clock(world, 0, 3_600_000);
    expect_failure("the total falls: 0 has lost", || set_clock(world, 0, 0));
}

#[test]
fn defect_a_clock_that_is_ahead_for_a_moment_hides_adds_from_newcomers() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", MINUTE);
    lives::settle(world, 0);
    set_clock(world, 0, 3_600_000);
    lives::meet(world, 0, 1);
    lives::join(world, 1);
    SPLIT.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_a_clock_that_is_ahead_for_a_moment_undoes_a_clear() {
    let world = &mut hosts(2);
    add_to(world, 0, "alice", MINUTE);
    lives::settle(world, 0);
    world.call(1, Call::Clear("alice"));
    lives::settle(world, 0);
    set_clock(world, 1, 3_600_000);
    REVIVAL.shows_in(|| set_clock(world, 1, 0));
}

/// The survivor writes a pack, but cannot send it before it is in the file.
#[test]
fn defect_the_first_round_with_a_durable_survivor_lacks_the_adds_of_a_killed_process() {
    let first_round = |storage| {
        let world = &mut cluster(Totals::new(TOTALS.rules), 2, |spec| spec.storage = storage);
        add_to(world, 0, "alice", DAY);
        lives::settle(world, 0);
        lives::wipe(world, 0);
        world.round(0, 1, 1 << 16);
        let total = world.machines[0].host.read(|host| host.total(b"hits/", b"alice"));
        assert_eq!(total, Ok(1), "the first round lacks an add");
    };
    first_round(Storage::Memory);
    expect_failure("the first round lacks an add", || first_round(Storage::Durable));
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

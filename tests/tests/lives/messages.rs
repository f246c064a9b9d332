//! Messages in each life, and their known defects.

use plasmid_core::MemberState;
use plasmid_tests::seeds::expect_failure;
use plasmid_tests::world::checkers::DeliveryRule::{
    Freed, Fresh, LossesAreGaps, NoBacklog, NoGaps, Once,
};
use plasmid_tests::world::checkers::{Deliveries, DeliveryRule};
use plasmid_tests::world::{Call, Storage, World, lives, messages, steps};

use super::search::{
    EVICTIONS, FALSE_DEATHS, RENAMES, RESTARTS, SHORT_FAULTS, Search, Steps, TIME, UNSEEN_RESTARTS,
    WRONG_CLOCKS,
};
use super::{Defect, cluster};

const REPLAY: Defect<DeliveryRule> = Defect { rule: Fresh, complaint: "from before its reader" };
const BACKLOG: Defect<DeliveryRule> = Defect { rule: NoBacklog, complaint: "downloads a backlog" };
const SILENT_LOSS: Defect<DeliveryRule> =
    Defect { rule: LossesAreGaps, complaint: "without a gap" };
const ECHO: Defect<DeliveryRule> = Defect { rule: Once, complaint: "0 gets message 0 twice" };

const MESSAGES: Search<DeliveryRule, Deliveries> = Search {
    calls: &[
        (12, messages::broadcast),
        (6, messages::send),
        (3, messages::open_reader),
        (1, messages::close_reader),
        (4, messages::read_some),
        (12, messages::read_all),
    ],
    checker: Deliveries::new,
    gossiper_budget: None,
    rules: &[Once, Fresh, LossesAreGaps, NoBacklog, Freed],
    minimums: &[("messages", 15.0), ("gaps", 0.2), ("lost pushes", 0.5)],
    ending: |world| {
        (0..6).for_each(|_| pass_ten_seconds(world));
        lives::join(world, 0);
        lives::settle(world, 0);
    },
};

const RENAMES_WITHOUT_READERS: Steps = &[
    (1, steps::renew),
    (1, |world, at| {
        lives::meet_all(world, at);
        messages::close_readers(world, at);
        lives::rename(world, at);
        lives::meet_all(world, at);
        messages::listen(world, at);
    }),
];

fn pass_ten_seconds(world: &mut World) {
    world.advance(10_000);
    world.all_rounds(1 << 16);
}

#[test]
fn short_faults_lose_nothing() {
    let (rules, minimums) = (&[Once, Fresh, LossesAreGaps, NoGaps], &[("messages", 30.0)]);
    Search { rules, minimums, ending: |_| (), ..MESSAGES }.holds_in(&[SHORT_FAULTS], &[]);
}

#[test]
fn with_long_faults() {
    MESSAGES.holds_in(&[TIME], &[]);
}

#[test]
fn with_gossipers() {
    let search = Search { gossiper_budget: Some(1200), ..MESSAGES };
    search.holds_in(&[TIME, WRONG_CLOCKS], &[]);
    search.holds_in(&[TIME, UNSEEN_RESTARTS, FALSE_DEATHS], &[REPLAY, BACKLOG, SILENT_LOSS]);
}

#[test]
fn with_restarts() {
    MESSAGES.holds_in(&[TIME, RESTARTS], &[REPLAY, BACKLOG]);
}

#[test]
fn with_unseen_restarts() {
    let defects = [REPLAY, BACKLOG, SILENT_LOSS];
    MESSAGES.holds_in(&[TIME, UNSEEN_RESTARTS], &defects);
}

#[test]
fn with_evictions() {
    MESSAGES.holds_in(&[TIME, EVICTIONS], &[REPLAY, BACKLOG]);
}

#[test]
fn with_renames() {
    MESSAGES.holds_in(&[TIME, RENAMES], &[ECHO, REPLAY]);
}

#[test]
fn with_renames_of_hosts_without_readers() {
    MESSAGES.holds_in(&[TIME, RENAMES_WITHOUT_READERS], &[]);
}

#[test]
fn with_false_deaths() {
    MESSAGES.holds_in(&[TIME, FALSE_DEATHS], &[SILENT_LOSS]);
}

#[test]
fn with_wrong_clocks() {
    MESSAGES.holds_in(&[TIME, WRONG_CLOCKS], &[]);
}

#[test]
fn with_restarts_false_deaths_and_wrong_clocks() {
    let defects = [REPLAY, BACKLOG, SILENT_LOSS];
    MESSAGES.holds_in(&[TIME, UNSEEN_RESTARTS, FALSE_DEATHS, WRONG_CLOCKS], &defects);
}

/// Returns the hosts `a` and `b`, after `b` has read a message of `a`.
fn pair(rule: DeliveryRule) -> World {
    let mut world = cluster(Deliveries::new(&[rule]), 2, |_| ());
    messages::broadcast(&mut world, 0);
    lives::settle(&mut world, 0);
    world
}

#[test]
fn defect_a_restarted_reader_gets_old_messages() {
    let world = &mut pair(Fresh);
    world.advance(10_000);
    lives::wipe(world, 1);
    REPLAY.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_a_newcomer_downloads_the_backlog() {
    let world = &mut pair(NoBacklog);
    world.advance(10_000);
    lives::join(world, 0);
    BACKLOG.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_the_messages_of_a_silent_sender_stay() {
    let world = &mut pair(Freed);
    for _ in 0..12 {
        world.now_ms += 10_000;
        world.tick(1);
    }
    lives::join(world, 1);
    expect_failure("an idle cluster holds a message", || lives::meet(world, 2, 1));
}

#[test]
fn defect_a_rename_before_readiness_repeats_messages() {
    let world = &mut pair(Once);
    messages::close_readers(world, 0);
    world[0].set_searching(true);
    lives::rename(world, 0);
    expect_failure("1 gets message 0 twice", || lives::settle(world, 0));
}

#[test]
fn defect_a_renamed_host_gets_its_own_messages_again() {
    let world = &mut pair(Once);
    lives::rename(world, 0);
    lives::meet(world, 0, 1);
    ECHO.shows_in(|| messages::read_all(world, 0));
}

#[test]
fn defect_a_loss_after_the_only_gap_is_silent() {
    let world = &mut pair(LossesAreGaps);
    world.call(1, Call::Mark(b"a".into(), MemberState::Failed));
    messages::read_all(world, 1);
    messages::broadcast(world, 0);
    lives::wipe(world, 0);
    lives::meet(world, 0, 1);
    SILENT_LOSS.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_a_reused_id_hides_a_loss_from_a_paused_reader() {
    let world = &mut pair(LossesAreGaps);
    lives::replace(world, 0);
    messages::broadcast(world, 0);
    steps::leave(world, 0);
    world.now_ms += 45_000;
    lives::wipe(world, 0);
    SILENT_LOSS.shows_in(|| lives::settle(world, 0));
}

#[test]
fn defect_a_restart_with_a_file_drops_messages() {
    let checker = Deliveries::new(&[LossesAreGaps, NoGaps]);
    let world = &mut cluster(checker, 2, |spec| spec.storage = Storage::Durable);
    world.machines[0].spec.generation_step = None;
    messages::broadcast(world, 0);
    steps::close(world, 0);
    expect_failure("a needless gap", || lives::settle(world, 0));
}

#[test]
fn defect_messages_take_the_room_of_keys() {
    let checker = Deliveries::new(&[Once]);
    let world = &mut cluster(checker, 3, |spec| spec.config.limits.state_bytes = 100_000);
    world.workload.value_lens = vec![(1, 1000..=1000)];
    (0..120).for_each(|number| messages::broadcast(world, number % 2));
    lives::meet_all(world, 2);
    expect_failure("StateBytes", || {
        world[2].set_shared(b"flag", &[0; 2000], None).expect("messages give way");
    });
}

//! Planted defects, which show that the checkers can fail.

use plasmid::DurableState;
use plasmid_tests::disk::SimDisk;
use plasmid_tests::seeds::catch;
use plasmid_tests::world::{Schedule, Step, Storage, World, steps};
use plasmid_tests::writer::faulty_disk::{Fault, FaultyDisk};

use crate::durable::power_cuts::{BUDGET, OWNER, STEPS, new_world, roll_back};

/// Asserts that one of 200 runs fails with a message that contains `expected`.
fn assert_found(mount: fn(SimDisk) -> DurableState, steps: &[(u32, Step)], expected: &str) {
    let run = |seed| {
        let schedule = Schedule::random(seed, 60..=60, steps).only_at(OWNER);
        catch(|| schedule.run(&mut new_world(seed, Storage::Durable, mount))).err()
    };
    assert!((1..=200).filter_map(run).any(|failure| failure.contains(expected)));
}

fn faulty(disk: SimDisk, fault: Fault) -> DurableState {
    DurableState::on(FaultyDisk::new(disk, fault))
}

#[test]
fn a_missing_sync_is_found() {
    assert_found(|disk| faulty(disk, Fault::NoSync), STEPS, "a write is lost");
}

#[test]
fn an_acknowledgement_before_the_sync_is_found() {
    assert_found(|disk| faulty(disk, Fault::Late), STEPS, "a write is lost");
}

/// A peer receives a change that is not yet durable.
#[test]
fn a_change_that_is_visible_before_the_sync_is_found() {
    assert_found(|disk| faulty(disk, Fault::Late), STEPS, "a peer is ahead");
}

/// After a rollback, the owner meets only a peer without state, which cannot reveal the rollback.
#[test]
fn a_version_that_is_used_twice_is_found() {
    let meet_empty_peer = |world: &mut World, at| {
        roll_back(world, at);
        world.machines[1].spec.id = b"new".into();
        steps::wipe(world, 1);
        world.round(1, at, BUDGET);
    };
    assert_found(DurableState::on, &[(1, meet_empty_peer)], "used twice");
}

/// If the directory is not synced, the old file can reappear after a power cut.
#[test]
fn a_missing_sync_of_the_directory_is_found() {
    assert_found(|disk| faulty(disk, Fault::NoDirectorySync), STEPS, "a write is lost");
}

//! Planted defects, which show that the checkers can fail.

use std::io;

use plasmid::{Disk, DurableState};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::seeds::catch;
use plasmid_tests::world::{Schedule, Step, Storage, World, steps};

use crate::durable::power_cuts::{BUDGET, OWNER, STEPS, new_world, roll_back};

/// Asserts that one of 200 runs fails with a message that contains `expected`.
fn assert_found(mount: fn(SimDisk) -> DurableState, steps: &[(u32, Step)], expected: &str) {
    let run = |seed| {
        let schedule = Schedule::random(seed, 60..=60, steps).only_at(OWNER);
        catch(|| schedule.run(&mut new_world(seed, Storage::Durable, mount))).err()
    };
    assert!((1..=200).filter_map(run).any(|failure| failure.contains(expected)));
}

/// A disk that omits or reorders operations.
#[derive(Debug)]
struct DefectiveDisk {
    disk: SimDisk,
    defect: Defect,
    held_back: Vec<(u64, Vec<u8>)>,
    /// The disk must sync before the next write.
    is_due: bool,
    /// The new file has not replaced the current one yet.
    is_new: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Defect {
    NoSync,
    SyncBeforeWrite,
    /// The disk syncs only at the next write.
    LateSync,
    /// Like `LateSync`, but new files are stored correctly.
    LateSyncOfChanges,
    NoDirectorySync,
}

impl DefectiveDisk {
    fn mount(disk: SimDisk, defect: Defect) -> DurableState {
        DurableState::on(DefectiveDisk {
            disk,
            defect,
            held_back: Vec::new(),
            is_due: false,
            is_new: false,
        })
    }

    fn write_held_back(&mut self) -> io::Result<()> {
        let held_back = std::mem::take(&mut self.held_back);
        held_back.into_iter().try_for_each(|(at, bytes)| self.disk.write(at, &bytes))
    }
}

impl Disk for DefectiveDisk {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.disk.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.is_new = true;
        self.disk.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        if self.defect == Defect::SyncBeforeWrite {
            self.held_back.push((at, bytes.to_vec()));
            return Ok(());
        }
        if std::mem::take(&mut self.is_due) {
            self.disk.sync()?;
        }
        self.disk.write(at, bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        match self.defect {
            Defect::NoSync => Ok(()),
            Defect::NoDirectorySync => self.disk.sync(),
            Defect::SyncBeforeWrite => {
                self.disk.sync()?;
                self.write_held_back()
            }
            Defect::LateSyncOfChanges if self.is_new => self.disk.sync(),
            Defect::LateSync | Defect::LateSyncOfChanges => {
                self.is_due = true;
                Ok(())
            }
        }
    }

    fn replace(&mut self) -> io::Result<()> {
        self.is_new = false;
        self.disk.replace()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        if self.defect == Defect::NoDirectorySync { Ok(()) } else { self.disk.sync_place() }
    }
}

#[test]
fn a_missing_sync_is_found() {
    assert_found(|disk| DefectiveDisk::mount(disk, Defect::NoSync), STEPS, "a write is lost");
}

#[test]
fn a_sync_before_the_write_is_found() {
    assert_found(
        |disk| DefectiveDisk::mount(disk, Defect::SyncBeforeWrite),
        STEPS,
        "a write is lost",
    );
}

#[test]
fn an_acknowledgement_before_the_sync_is_found() {
    assert_found(|disk| DefectiveDisk::mount(disk, Defect::LateSync), STEPS, "a write is lost");
}

/// A peer receives a change that is not yet durable.
#[test]
fn a_change_that_is_visible_before_the_sync_is_found() {
    assert_found(
        |disk| DefectiveDisk::mount(disk, Defect::LateSyncOfChanges),
        STEPS,
        "a peer is ahead",
    );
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
    assert_found(
        |disk| DefectiveDisk::mount(disk, Defect::NoDirectorySync),
        STEPS,
        "a write is lost",
    );
}

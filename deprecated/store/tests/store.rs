//! Uses the crate as a program of the first release does.

#![allow(deprecated)]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::{fs, io};

use plasmid::core::{Config, Error, Host, Turns};
use plasmid_store::{Disk, DurableState, FileDisk, StoreError};

type Outcome = Result<(), Box<dyn std::error::Error>>;

fn new_path(name: &str) -> io::Result<PathBuf> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("plasmid-store").join(name);
    if directory.exists() {
        fs::remove_dir_all(&directory)?;
    }
    fs::create_dir_all(&directory)?;
    Ok(directory.join("a.state"))
}

fn open(path: &Path, is_relaxed: bool) -> Result<(Host, DurableState), StoreError> {
    DurableState::open(path, b"a", Config::default(), is_relaxed)
}

#[test]
fn a_committed_change_is_visible_and_survives() -> Outcome {
    let path = new_path("commit")?;
    let (mut host, mut state) = open(&path, false)?;
    let generation = host.generation();
    host.set(b"color", b"red")?;
    assert_eq!((host.get(b"color"), state.is_relaxed()), (None, false));
    state.commit(&mut host)?;
    assert_eq!(host.get(b"color"), Some(&b"red"[..]));
    host.set(b"color", b"not committed")?;
    drop((host, state));

    let host = plasmid::Host::open("a", Config::default(), plasmid::DurableState::new(&path))?;
    assert_eq!((host.get("color")?, host.generation()), (Some(b"red".to_vec()), generation));
    Ok(())
}

#[test]
fn upkeep_stores_copies_and_close_keeps_the_generation_of_a_relaxed_host() -> Outcome {
    let path = new_path("relaxed")?;
    let (mut host, mut state) = open(&path, true)?;
    host.set(b"color", b"red")?;
    assert_eq!((host.get(b"color"), state.is_relaxed()), (Some(&b"red"[..]), true));
    let mut peer = Host::new(b"b", plasmid::new_process()?, Config::default())?;
    peer.set(b"shape", b"round")?;
    let answer = Turns::receive(&mut peer, &host.initiate(1200)?, 1200)?;
    host.receive(&answer, 0)?;
    state.upkeep(&mut host)?;
    drop(state);

    let (mut next, mut state) = open(&path, true)?;
    assert!(next.generation() > host.generation());
    assert_eq!((next.len(b"a"), next.len(b"b")), (1, 1));
    state.close(&mut next)?;
    assert_eq!(next.set(b"color", b"blue"), Err(Error::Store));
    assert_eq!((state.commit(&mut next), state.failure()), (Err(StoreError::Closed), None));
    assert_eq!(open(&path, true)?.0.generation(), next.generation());
    Ok(())
}

#[test]
fn unusable_files_give_the_former_errors() -> Outcome {
    let path = new_path("errors")?;
    let first = open(&path, false)?;
    assert_eq!(open(&path, false).err(), Some(StoreError::InUse));
    drop(first);
    let foreign = DurableState::open(&path, b"b", Config::default(), false).expect_err("foreign");
    assert_eq!(foreign, StoreError::Host(Error::Foreign));
    assert!(foreign.to_string().contains("belongs to another participant"), "{foreign}");
    fs::write(&path, "some other text ".repeat(1000))?;
    assert_eq!(open(&path, false).err(), Some(StoreError::NotAState));

    let convert = |error| StoreError::from(plasmid::Error::File { path: None, error });
    assert_eq!(convert(plasmid::FileError::Newer { format: 9 }), StoreError::Newer { format: 9 });
    assert_eq!(convert(plasmid::FileError::Damaged { at: 7 }), StoreError::Damaged { at: 7 });
    Ok(())
}

/// A disk whose writes call the function in the cell, once that is set.
#[derive(Debug)]
struct Faulty(FileDisk, Fault);

type Fault = Arc<OnceLock<fn() -> io::Result<()>>>;

impl Disk for Faulty {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.0.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.0.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        self.1.get().map_or_else(|| self.0.write(at, bytes), |fault| fault())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.0.sync()
    }

    fn replace(&mut self) -> io::Result<()> {
        self.0.replace()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        self.0.sync_place()
    }
}

/// Opens a host with one stored and one pending change, whose next write to the disk calls `fault`.
fn open_faulty(
    path: &Path,
    fault: fn() -> io::Result<()>,
) -> Result<(Host, DurableState), StoreError> {
    let cell = Fault::default();
    let disk: Box<dyn Disk> = Box::new(Faulty(FileDisk::open(path)?, cell.clone()));
    let (mut host, mut state) = DurableState::open_on(disk, b"a", Config::default(), false)?;
    host.set(b"color", b"red")?;
    state.commit(&mut host)?;
    host.set(b"color", b"blue")?;
    cell.get_or_init(|| fault);
    Ok((host, state))
}

#[test]
fn a_failure_of_the_disk_is_permanent() -> Outcome {
    let full = || Err(io::ErrorKind::StorageFull.into());
    let (mut host, mut state) = open_faulty(&new_path("full")?, full)?;
    let error = state.commit(&mut host).expect_err("a full disk");
    assert!(matches!(error, StoreError::Io { kind: io::ErrorKind::StorageFull, .. }));
    assert_eq!(state.failure(), Some(&error));
    assert_eq!(state.upkeep(&mut host), Err(error));
    assert_eq!(host.set(b"color", b"green"), Err(Error::Store));
    assert_eq!(host.get(b"color"), Some(&b"red"[..]));
    Ok(())
}

#[test]
fn the_program_keeps_its_host_if_the_disk_panics() -> Outcome {
    let (mut host, mut state) = open_faulty(&new_path("panic")?, || panic!("a bug"))?;
    assert!(catch_unwind(AssertUnwindSafe(|| state.commit(&mut host))).is_err());
    assert_eq!(host.get(b"color"), Some(&b"red"[..]));
    Ok(())
}

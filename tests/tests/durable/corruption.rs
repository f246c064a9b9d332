//! Files with random damage. A host refuses such a file, or recovers only updates that were
//! written. It never panics.

use std::collections::BTreeSet;
use std::time::Duration;

use fastrand::Rng;
use plasmid::{Batch, Config, DurableState, Error, FileError, Filter, Host};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::dump::Dump;
use plasmid_tests::fuzz::file::frame;
use plasmid_tests::kit::process;
use plasmid_tests::seeds::{first_seed, number, with_seeds};

use crate::durable::common::{Update, in_memory, kill, meet};

const HEADER_LEN: usize = 40;
const FRAME_HEADER_LEN: usize = 32;

/// The default number of damaged files.
const FILES: u64 = 1_500;

fn open(disk: &SimDisk, nonce: u64) -> Result<Host, Error> {
    let state = DurableState::on(disk.clone()).with_process(process(7, nonce));
    Host::open("owner", Config::default(), state)
}

fn open_bytes(bytes: Vec<u8>) -> Result<Host, Error> {
    let disk = SimDisk::default();
    disk.put(bytes);
    open(&disk, 100)
}

/// The updates of all participants, each after the id of its participant.
type Updates = BTreeSet<(Vec<u8>, Update)>;

fn all_updates(host: &Host) -> Updates {
    let mut all = Updates::new();
    for (id, copy) in host.read(Dump::of).expect("a usable host").copies {
        all.extend(copy.updates.into_iter().map(|update| (id.clone(), update)));
    }
    all
}

/// Returns a file with every kind of record, and all updates that its host ever held.
fn file() -> (Vec<u8>, Updates) {
    let disk = SimDisk::default();
    let mut all = Updates::new();
    let peer = |n: u8| in_memory([b'p', n], process(7, u64::from(n)), Config::default());
    let mut peers: Vec<Host> = (0..4).map(peer).collect();
    for life in 0..3u64 {
        let host = open(&disk, 10 + life).expect("the file opens");
        for round in 0..12u64 {
            let now = Duration::from_millis(1_000_000 + life * 100_000 + round * 3_000);
            host.tick_at(now).expect("the disk works");
            let value = (life * 100 + round).to_be_bytes();
            host.set("key", value).expect("within the limits");
            host.set_expiring([b'x', round as u8], value, Duration::from_secs(5))
                .expect("within the limits");
            let mut batch = Batch::new();
            host.commit(batch.set("one", value).set("two", "2").delete("key"))
                .expect("within the limits");
            for peer in &peers {
                peer.set("round", value).expect("within the limits");
                meet(peer, &host, 4096);
                all.extend(all_updates(&host));
            }
            match round {
                5 => drop(host.change(|host| host.compact(None)).expect("the disk works")),
                7 => drop(host.evict(b"p\x03").expect("a known participant")),
                9 => drop(host.change(|host| host.renew()).expect("the disk works")),
                _ => {}
            }
            host.tick_at(now).expect("the disk works");
            all.extend(all_updates(&host));
        }
        peers.pop();
        if life == 1 {
            host.close().expect("the disk works");
        }
        kill(&disk, host);
    }
    (disk.contents().expect("a file"), all)
}

/// Returns the payloads of the frames of a valid file.
fn payloads(file: &[u8]) -> Vec<Vec<u8>> {
    let (mut at, mut payloads) = (HEADER_LEN, Vec::new());
    while file[at..].starts_with(b"\xf1log") {
        let len = file[at + 4..at + 8].try_into().map(u32::from_le_bytes).expect("a length");
        at += FRAME_HEADER_LEN;
        payloads.push(file[at..at + len as usize].to_vec());
        at += len as usize;
    }
    payloads
}

/// Applies up to five random mutations.
fn mutate(rng: &mut Rng, bytes: &mut Vec<u8>) {
    for _ in 0..*rng.choice(&[1, 1, 1, 2, 5]).expect("a choice") {
        if bytes.is_empty() {
            return;
        }
        let at = rng.usize(..bytes.len());
        let to = (at + rng.usize(1..64)).min(bytes.len());
        match rng.u8(..8) {
            0..3 => bytes[at] ^= 1 << rng.u8(..8),
            3 => bytes[at] = rng.u8(..),
            4 => bytes.truncate(at),
            5 => drop(bytes.drain(at..to)),
            6 => bytes[at..to].fill(0),
            _ => {
                let chunk = bytes[at..to].to_vec();
                let into = rng.usize(..bytes.len());
                bytes.splice(into..into, chunk);
            }
        }
    }
}

/// Checks that a host from a damaged file works like any other host.
fn exercise(host: &Host) {
    let peer = in_memory("peer", process(7, 1), Config::default());
    let _ = host.set("new", "value");
    let now = host.view().expect("a usable host").now().unwrap_or_default();
    host.tick_at(now.saturating_add(Duration::from_secs(10))).expect("the disk works");
    let _ = host.change(|host| host.compact(None)).expect("the disk works");
    meet(host, &peer, 4096);
    host.changes(None, 100, Filter::default()).expect("a usable host");
    host.snapshot().expect("a usable host");
    host.close().expect("the disk works");
}

#[test]
fn a_damaged_file_is_refused_or_holds_only_what_was_written() {
    let (file, all) = file();
    let mut rng = Rng::with_seed(first_seed());
    let (mut refused, mut opened) = (0, 0);
    let files = number("RUNS", FILES);
    for round in 0..files {
        let mut bytes = file.clone();
        mutate(&mut rng, &mut bytes);
        let disk = SimDisk::default();
        disk.put(bytes.clone());
        match open(&disk, 100) {
            Err(Error::File { error: FileError::Io { .. }, .. }) => {
                panic!("round {round}: an I/O error without a disk fault")
            }
            Err(_) => {
                refused += 1;
                assert_eq!(disk.contents(), Some(bytes), "a refused file has changed");
            }
            Ok(host) => {
                opened += 1;
                let found = all_updates(&host);
                let invented: Vec<_> = found.difference(&all).collect();
                assert!(invented.is_empty(), "round {round}: {invented:?}");
                let has_own = found.iter().any(|(id, _)| id == b"owner");
                assert!(has_own, "round {round}: the own map is empty");
                exercise(&host);
            }
        }
    }
    println!("{refused} refused, {opened} opened");
    assert!(refused > files / 6 && opened > files / 30);
}

#[test]
fn a_closed_file_with_random_damage_is_refused_or_has_all_that_was_written() {
    with_seeds(100, |seed| {
        let mut rng = Rng::with_seed(seed);
        let disk = SimDisk::default();
        let state = DurableState::on(disk.clone()).with_process(process(7, 1));
        let state = if rng.bool() { state.relaxed() } else { state };
        let host = Host::open("owner", Config::default(), state).expect("a new file");
        host.tick_at(Duration::from_secs(1_000_000)).expect("the disk works");
        let count = rng.u32(1..400);
        for key in (0..count).map(u32::to_be_bytes) {
            host.set(key, "own").expect("within the limits");
            host.shared().set(key, "shared").expect("within the limits");
        }
        let generation = host.read(|host| host.generation());
        host.close().expect("the disk works");

        let whole = disk.contents().expect("a file");
        let mut damaged = whole.clone();
        mutate(&mut rng, &mut damaged);
        let cut = whole[..rng.usize(..whole.len())].to_vec();
        for bytes in [whole.clone(), damaged, cut] {
            let disk = SimDisk::default();
            disk.put(bytes.clone());
            let Ok(host) = open(&disk, 2) else {
                assert!(bytes != whole && disk.contents() == Some(bytes));
                continue;
            };
            assert_eq!(host.read(|host| host.generation()), generation);
            for key in (0..count).map(u32::to_be_bytes) {
                assert_eq!(host.get(key), Ok(Some(b"own".into())));
                assert_eq!(host.shared().get(key), Ok(Some(b"shared".into())));
            }
        }
    });
}

/// The checksums are correct, but the records are damaged. A bug in this library or an attacker
/// could cause that.
#[test]
fn damaged_records_with_correct_checksums_cause_no_panic() {
    let (file, _) = file();
    let frames = payloads(&file);
    assert!(!all_updates(&open_bytes(frame(0, &frames)).expect("the file is valid")).is_empty());
    let mut rng = Rng::with_seed(first_seed());
    let (mut refused, mut opened) = (0, 0);
    let files = number("RUNS", FILES);
    for _ in 0..files {
        let number = if rng.bool() { 0 } else { u64::MAX };
        let mut frames = frames.clone();
        match rng.u8(..4) {
            0 => rng.shuffle(&mut frames),
            1 => drop(frames.remove(rng.usize(..frames.len()))),
            _ => {
                let at = rng.usize(..frames.len());
                mutate(&mut rng, &mut frames[at]);
            }
        }
        match open_bytes(frame(number, &frames)) {
            Err(Error::Host(_)) => refused += 1,
            Err(Error::File { error: FileError::Malformed(_) | FileError::Foreign, .. }) => {
                refused += 1;
            }
            // The empty frame after the checkpoint is missing.
            Err(Error::File { error: FileError::Damaged { .. }, .. })
                if !frames.iter().any(Vec::is_empty) =>
            {
                refused += 1
            }
            Err(other) => panic!("{other}"),
            Ok(host) => {
                opened += 1;
                exercise(&host);
            }
        }
    }
    println!("{refused} refused, {opened} opened");
    assert!(refused > files / 6 && opened > files / 30);
}

/// A checkpoint is synced before its file replaces the old one, so a crash cannot leave it
/// incomplete.
#[test]
fn a_file_without_its_whole_checkpoint_is_refused() {
    let (file, _) = file();
    let checkpoint: usize = payloads(&file)
        .iter()
        .take_while(|payload| !payload.is_empty())
        .map(|payload| FRAME_HEADER_LEN + payload.len())
        .sum();
    let end = HEADER_LEN + checkpoint + FRAME_HEADER_LEN;
    assert!(checkpoint > 500 && open_bytes(file[..end].to_vec()).is_ok());
    for at in 0..end {
        assert!(open_bytes(file[..at].to_vec()).is_err(), "the file was truncated at {at}");
        for file in [&file[..], &file[..end]] {
            let mut file = file.to_vec();
            file[at] ^= 1;
            assert!(open_bytes(file).is_err(), "a bit was changed at {at}");
        }
    }
}

//! Tests `Host::rename`, which resolves a conflict between two processes with the same id. The
//! renamed host keeps its state, and the other process continues undisturbed.

use std::collections::BTreeSet;
use std::time::Duration;

use fastrand::Rng;
use plasmid::{DurableState, FileError, Host as SharedHost};
use plasmid_core::{Config, Error, Host, Limit, MIN_BUDGET, Mode, Rounds};
use plasmid_tests::disk::{Faults, SimDisk};
use plasmid_tests::kit::{self, A, B, Link, fill, gossip, host, process};
use plasmid_tests::reader::Reader;
use plasmid_tests::seeds::with_seeds;
use plasmid_tests::world::{Spec, World, pick};

const START: u64 = 1_766_000_000_000;

/// Returns the version, key and value of each entry of a participant.
fn map(host: &Host, id: &[u8]) -> Vec<(u64, Vec<u8>, Vec<u8>)> {
    let copy = host.participant(id);
    let entries = copy.into_iter().flat_map(|copy| copy.entries());
    let own = |value: Option<&[u8]>| value.unwrap_or_default().to_vec();
    entries.map(|entry| (entry.version, entry.key.to_vec(), own(entry.value))).collect()
}

#[test]
fn a_renamed_host_keeps_its_state() {
    let (mut a, mut b) = (host("a"), host("b"));
    a.tick(Duration::from_secs(10));
    a.set(b"color", b"red").expect("a short value");
    a.set(b"color", b"blue").expect("a short value");
    a.set_expiring(b"lease", b"mine", Duration::from_secs(5)).expect("a short value");
    a.set_card(b"one:1").expect("a short card");
    b.set(b"shape", b"round").expect("a short value");
    gossip(&mut a, &mut b, 1400);
    let (before, others) = (map(&a, b"a"), map(&a, b"b"));
    gossip(&mut a, &mut b, 1400);
    assert_eq!(a.acked_version(b"b"), Some(4));

    assert_eq!(a.rename(b"new"), Ok(a.generation()));
    assert_eq!((a.id(), map(&a, b"new"), map(&a, b"b")), (&b"new"[..], before, others));
    assert!(a.participant(b"a").is_none());
    assert_eq!(a.acked_version(b"b"), None, "b has not heard of the new id");
    assert_eq!(a.set(b"color", b"green"), Ok(5));
    gossip(&mut a, &mut b, 1400);
    gossip(&mut a, &mut b, 1400);
    assert_eq!((map(&b, b"new"), a.acked_version(b"b")), (map(&a, b"new"), Some(5)));
    assert_eq!(b.participant(b"new").and_then(|copy| copy.card()), Some(&b"one:1"[..]));
    a.tick(Duration::from_secs(15));
    assert_eq!(a.get(b"lease"), None);
}

#[test]
fn the_id_of_another_host_is_refused() {
    let (mut a, mut b) = (host("a"), kit::start("b", process(9, 2), Config::default()));
    b.set(b"shape", b"round").expect("a short value");
    gossip(&mut a, &mut b, 1400);
    assert_eq!(a.rename(b"b"), Err(Error::Conflict));
    assert_eq!(a.rename(b"a"), Err(Error::Conflict));
    let refused = Error::Limit { limit: Limit::IdBytes, value: 129, max: 128 };
    assert_eq!(a.rename(&[0; 129]), Err(refused));
    assert_eq!((a.id(), a.generation()), (&b"a"[..], 1));

    // The id of a participant that has left can be reused.
    b.leave().expect("the host has not left");
    gossip(&mut a, &mut b, 1400);
    a.set(b"color", b"red").expect("a short value");
    a.rename(b"b").expect("b has left");
    let mut c = host("c");
    gossip(&mut b, &mut c, 1400);
    gossip(&mut a, &mut c, 1400);
    assert_eq!(map(&c, b"b"), map(&a, b"b"));
}

#[test]
fn a_host_can_take_another_id_during_a_round() {
    for moment in 0..8 {
        let mut link = Link::plain(Rounds::Many, Mode::PushPull);
        // These updates need several messages.
        link.hosts.iter_mut().for_each(|host| fill(host, 9_000, 0));
        for turn in 0..30 {
            if turn == moment / 2 {
                link.hosts[moment % 2].rename(b"new").expect("an unused id");
            }
            if turn % 15 == 0 {
                link.stream.gossip();
            }
            link.send(A);
            link.send(B);
        }
        assert_eq!((link.stream.rounds(), link.exchange.rounds()), (2, 2));
        let [a, b] = &link.hosts;
        assert!(map(a, b.id()) == map(b, b.id()) && map(b, a.id()) == map(a, a.id()), "{moment}");
    }
}

/// The indexes of the host that keeps the id, and of the host that is renamed.
const STAYS: usize = 0;
const MOVES: usize = 1;

/// Returns five hosts, two of which have the id `x`, and a budget. All have clocks, or none does.
fn twins(seed: u64) -> (World, usize) {
    let mut world = World::new(seed);
    world.now_ms = START;
    let clock_skew_ms = world.rng.bool().then_some(0);
    let budget = pick(&mut world.rng, &[MIN_BUDGET, 1400, 1 << 16]);
    // If the twins started within a few milliseconds, each would take itself for the second one.
    let mut starts_ms = [0, 4_000, 8_000, 12_000, 16_000];
    world.rng.shuffle(&mut starts_ms);
    for (id, start_ms) in ["x", "x", "a", "b", "c"].into_iter().zip(starts_ms) {
        let generation = ((START + start_ms) << 16) + world.rng.u64(..3_990 << 16);
        world.add(Spec { generation, clock_skew_ms, ..Spec::new(id, Config::default()) });
    }
    (world, budget)
}

fn pass_second(world: &mut World, budget: usize) {
    world.advance(1_000);
    world.gossip(budget);
}

fn write_everywhere(world: &mut World, value: u64) {
    for at in world.all() {
        // While both processes have the id, a host can refuse to write.
        let _ = world[at].set(&[b'k', at as u8], &value.to_be_bytes());
    }
}

#[test]
#[ignore = "a slow simulation"]
fn the_process_that_keeps_the_id_is_left_alone() {
    with_seeds(60, |seed| {
        let (mut world, budget) = twins(seed);
        let mut readers = vec![Reader::default(); world.machines.len()];
        // Gossip until the conflict has been detected one to three times.
        let detections = world.rng.u64(1..20);
        let mut rounds = 0;
        while world[MOVES].conflicts() < detections.min(3) && rounds < 100 {
            write_everywhere(&mut world, rounds);
            pass_second(&mut world, budget);
            for (host, reader) in world.hosts_mut().zip(&mut readers) {
                reader.page(host, 3);
            }
            rounds += 1;
        }
        world[MOVES].rename(b"y").expect("an unused id");
        // If the other process has yielded, it resumes in a new generation after a minute.
        let mut generations = BTreeSet::from([world[STAYS].generation()]);
        for round in 0..200 {
            pass_second(&mut world, budget);
            write_everywhere(&mut world, 1_000 + round);
            generations.insert(world[STAYS].generation());
        }
        assert!(generations.len() <= 3, "{generations:?}, {seed}");
        let (generation, conflicts) = (world[STAYS].generation(), world[STAYS].conflicts());
        let ids = ["x", "y", "a", "b", "c"];
        for (at, id) in ids.iter().enumerate() {
            let newest = 1_199u64.to_be_bytes();
            assert_eq!(world[at].get(&[b'k', at as u8]), Some(&newest[..]), "{id}, {seed}");
        }
        (0..100).for_each(|_| pass_second(&mut world, budget));
        for id in ids.iter().map(|id| id.as_bytes()) {
            let owner = world.hosts().find(|host| host.id() == id).expect("one of them");
            for host in world.hosts() {
                assert_eq!(map(host, id), map(owner, id), "{host:?}, {seed}");
            }
        }
        assert_eq!(world[STAYS].generation(), generation, "{seed}");
        assert_eq!(world[STAYS].conflicts(), conflicts, "{seed}");
        for (host, reader) in world.hosts_mut().zip(&mut readers) {
            reader.catch_up(host, 3);
        }
    });
}

/// `should_rename` must select exactly one process. If both were renamed, the map under the old id
/// would be orphaned.
#[test]
fn one_of_two_processes_keeps_the_id() {
    with_seeds(40, |seed| {
        let (mut world, budget) = twins(seed);
        let mut renamed = Vec::new();
        for round in 0..100 {
            write_everywhere(&mut world, round);
            for at in [STAYS, MOVES] {
                if world[at].should_rename() {
                    renamed.push(at);
                    world[at].rename(&[b'y', at as u8]).expect("an unused id");
                }
            }
            pass_second(&mut world, budget);
        }
        assert_eq!(renamed.len(), 1, "{seed}: {renamed:?}");
        assert!(world.hosts().all(|host| host.view().count() == world.machines.len()), "{seed}");
    });
}

fn open(id: &str, disk: &SimDisk, nonce: u64) -> Result<SharedHost, plasmid::Error> {
    let state = DurableState::on(disk.clone()).with_process(process(1, nonce));
    SharedHost::open(id, Config::default(), state)
}

fn open_any(disk: &SimDisk, nonce: u64) -> SharedHost {
    let state = DurableState::on(disk.clone()).with_process(process(1, nonce));
    SharedHost::open_any("default", Config::default(), state).expect("a valid file")
}

fn id(host: &SharedHost) -> Vec<u8> {
    host.read(|host| host.id().to_vec()).expect("a host")
}

#[test]
fn a_file_keeps_the_new_id() {
    let disk = SimDisk::default();
    let host = open_any(&disk, 1);
    assert_eq!(id(&host), b"default");
    host.set("color", "red").expect("a working disk");
    let clone = host.clone();
    host.change(|host| host.rename(b"new")).expect("a working disk").expect("an unused id");
    assert_eq!(id(&clone), b"new");
    clone.set("shape", "round").expect("a working disk");
    // Reopen the file after a kill, and again after a clean shutdown.
    disk.kill();
    drop((host, clone));
    for nonce in 2..4 {
        let host = open_any(&disk, nonce);
        assert_eq!(id(&host), b"new");
        assert_eq!(host.get("color"), Ok(Some(b"red".to_vec())));
        assert_eq!(host.get("shape"), Ok(Some(b"round".to_vec())));
    }
    let refused = open("default", &disk, 4).map(|host| id(&host));
    assert_eq!(refused, Err(plasmid::Error::File { path: None, error: FileError::Foreign }));
    assert_eq!(open("new", &disk, 5).map(|host| id(&host)), Ok(b"new".to_vec()));
}

#[test]
fn a_snapshot_in_place_of_a_file_keeps_its_id() {
    let disk = SimDisk::default();
    let mut host = host("old");
    host.set(b"color", b"red").expect("a short value");
    disk.put(host.snapshot());
    let host = open_any(&disk, 2);
    assert_eq!((id(&host), host.get("color")), (b"old".to_vec(), Ok(Some(b"red".to_vec()))));
}

/// Cuts the power at each disk operation of a rename. The new id is visible only once it is
/// durable.
#[test]
fn the_old_id_counts_until_the_new_one_is_stored() {
    let mut ends = [0, 0];
    for stop in 0..6 {
        let disk = SimDisk::default();
        let host = open("old", &disk, 1).expect("an empty disk");
        host.set("color", "red").expect("a working disk");
        disk.set_faults(Faults { stop: Some(stop), ..Faults::default() });
        let renamed = host.change(|host| host.rename(b"new"));
        let seen = id(&host);
        assert_eq!(seen == b"new", renamed.is_ok());
        disk.cut_power(&mut Rng::with_seed(stop));
        drop(host);
        let host = open_any(&disk, 2);
        assert_eq!(host.get("color"), Ok(Some(b"red".to_vec())));
        assert!(id(&host) == seen || id(&host) == b"new", "the new id was lost");
        ends[usize::from(renamed.is_ok())] += 1;
    }
    assert!(ends[0] > 0 && ends[1] > 0, "{ends:?}");
}

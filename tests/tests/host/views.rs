//! Tests that a view is an immutable snapshot, which any thread can read.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::{Batch, Config, Host, Limits, LocalState, Participant, Process, View};
use plasmid_tests::dump::Copy;
use plasmid_tests::kit::{self, gossip};
use plasmid_tests::seeds::{first_seed, with_seeds};

/// Larger than every message here.
const BUDGET: usize = 1 << 20;

/// Everything that a reader can see in a view.
#[derive(Debug, PartialEq, Eq)]
struct Contents {
    id: Vec<u8>,
    generation: u64,
    now: Option<Duration>,
    forgotten: u64,
    participants: BTreeMap<Vec<u8>, Readings>,
}

/// Everything that a reader can see of one participant.
#[derive(Debug, PartialEq, Eq)]
struct Readings {
    copy: Copy,
    last_heard: Option<Duration>,
    staleness: Option<Duration>,
    keys: Vec<Vec<u8>>,
}

impl Contents {
    fn of(view: &View) -> Contents {
        let participants = view.participants().into_iter();
        Contents {
            id: view.id().to_vec(),
            generation: view.generation(),
            now: view.now(),
            forgotten: view.forgotten(),
            participants: participants.map(|one| (one.id().to_vec(), Readings::of(one))).collect(),
        }
    }
}

impl Readings {
    /// Reads one participant, and asserts that its accessors agree with each other.
    fn of(participant: Participant<'_>) -> Readings {
        let keys: Vec<_> = participant.entries().iter().map(|entry| entry.key.to_vec()).collect();
        assert_eq!(keys.len(), participant.len());
        for key in &keys {
            assert_eq!(participant.get(key), participant.history(key)[0].value);
        }
        Readings {
            copy: Copy::of(participant),
            last_heard: participant.last_heard(),
            staleness: participant.staleness(),
            keys,
        }
    }
}

fn host(number: u64, generation: u64) -> Host {
    let config = Config {
        state: LocalState { history: number.is_multiple_of(2) },
        limits: Limits { departed: 3, ..Limits::default() },
        ..Config::default()
    };
    let process = Process { generation, nonce: 100 * generation + number, seed: number };
    kit::start([b'a' + number as u8], process, config)
}

/// Performs a random operation on one host, or a round between two.
fn step(hosts: &mut [Host], step: u64, rng: &mut fastrand::Rng) {
    let at = rng.usize(..hosts.len());
    let key = [rng.u8(..40)];
    let value = vec![rng.u8(..); rng.usize(..300)];
    let other = [b'a' + rng.u8(..hosts.len() as u8)];
    let host = &mut hosts[at];
    // Some calls are refused, for example after the host has left. They change nothing.
    let _ = match rng.u32(..40) {
        0..12 => host.set(&key, &value),
        12..14 => host.set_expiring(&key, &value, Duration::from_millis(50)),
        14..18 => host.delete(&key),
        18..20 => host.commit(Batch::new().set(key, &value).set(b"x", b"").delete(b"y")),
        20 => host.compact(None),
        21 => host.evict(&other),
        22 if rng.bool() => host.leave(),
        22 => host.renew(),
        23 => {
            *host = self::host(at as u64, host.generation() + step);
            Ok(0)
        }
        24..26 => {
            hosts.iter_mut().for_each(|host| host.tick(Duration::from_millis(1_000 + 10 * step)));
            Ok(0)
        }
        _ => {
            let other = (at + rng.usize(1..hosts.len())) % hosts.len();
            let [a, b] = hosts.get_disjoint_mut([at, other]).expect("two hosts");
            gossip(a, b, BUDGET);
            Ok(0)
        }
    };
}

#[test]
fn a_view_never_changes() {
    with_seeds(4, |seed| {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut hosts: Vec<Host> = (0..6).map(|number| host(number, 1)).collect();
        let mut views: Vec<(View, Contents)> = Vec::new();
        for number in 0..3_000 {
            step(&mut hosts, number, &mut rng);
            if number.is_multiple_of(100) {
                let view = hosts[rng.usize(..hosts.len())].view();
                views.push((view.clone(), Contents::of(view)));
                // Drop some views early.
                if rng.bool() {
                    views.swap_remove(rng.usize(..views.len()));
                }
            }
        }
        for (view, contents) in views {
            assert_eq!(Contents::of(&view), contents);
        }
    });
}

/// Live views force copy-on-write, which must not change the host's results.
#[test]
fn a_host_that_is_viewed_behaves_like_one_that_is_not() {
    let run = |keeps_views: bool| {
        let mut rng = fastrand::Rng::with_seed(first_seed());
        let mut hosts: Vec<Host> = (0..4).map(|number| host(number, 1)).collect();
        let mut views = Vec::new();
        for number in 0..1_000 {
            step(&mut hosts, number, &mut rng);
            if keeps_views {
                views.extend(hosts.iter().map(|host| host.view().clone()));
                views.truncate(20);
            }
        }
        hosts.iter().map(|host| Contents::of(host.view())).collect::<Vec<_>>()
    };
    assert_eq!(run(true), run(false));
}

#[test]
fn a_view_can_be_used_by_every_thread() {
    const fn is_shared<T: Clone + Send + Sync>() {}
    const { is_shared::<View>() }
}

//! Tests that the random choices are fair when not everything fits into a message. The transcripts
//! `depth.txt`, `breadth.txt` and `partial_digests.txt` cover the deterministic part.

use std::collections::BTreeMap;

use plasmid_core::wire::{Message, cluster_hash, short_id};
use plasmid_core::{Config, Digests, Host, Ordering, Process};
use plasmid_tests::kit::{self, answer, pull};

const TRIES: u64 = 1_000;

/// For each participant, its id and the value size of each of its updates.
type Updates<'a> = [(&'a [u8], &'a [usize])];

fn host(id: &[u8], nonce: u64, seed: u64, config: Config) -> Host {
    kit::start(id, Process { generation: 0, nonce, seed }, config)
}

/// Creates a host that holds `updates`.
fn hub(ordering: Ordering, seed: u64, updates: &Updates<'_>) -> Host {
    let config = Config { ordering, digests: Digests::Plain, ..Config::default() };
    let mut hub = host(b"hub", 0, seed, config);
    for (id, sizes) in updates {
        let mut other = host(id, 1, 0, Config::default());
        for (key, size) in sizes.iter().enumerate() {
            other.set(&[key as u8], &vec![0; *size]).expect("a small value");
        }
        pull(&mut hub, &mut other, 1 << 16);
    }
    hub
}

/// Returns the number of updates per participant in the hub's answer to a new host, sorted by id.
fn first_answer(hub: &mut Host, budget: usize) -> Vec<(Vec<u8>, usize)> {
    let answer = answer(&mut host(b"new", 2, 0, Config::default()), hub, budget);
    let delta = Message::decode(&answer).expect("a valid message").delta.expect("a delta");
    let updates = delta.participants().map(|part| (part.id.to_vec(), part.entries.count()));
    updates.collect::<BTreeMap<_, _>>().into_iter().collect()
}

/// Counts how often each distinct answer occurs over `TRIES` seeds.
fn answers(
    ordering: Ordering,
    updates: &Updates<'_>,
    budget: usize,
) -> BTreeMap<Vec<(Vec<u8>, usize)>, u64> {
    let mut counts = BTreeMap::new();
    for seed in 0..TRIES {
        let answer = first_answer(&mut hub(ordering, seed, updates), budget);
        *counts.entry(answer).or_insert(0) += 1;
    }
    counts
}

fn assert_even(counts: impl IntoIterator<Item = u64>, expected: usize, slack: f64) {
    let counts: Vec<u64> = counts.into_iter().collect();
    assert_eq!(counts.len(), expected, "{counts:?}");
    let mean = counts.iter().sum::<u64>() as f64 / expected as f64;
    assert!(counts.iter().all(|&n| (n as f64 - mean).abs() < slack * mean), "{counts:?}");
}

#[test]
fn depth_sends_the_longest_list_first_and_breaks_ties_at_random() {
    // Four of the five updates fit: all three of p, and one of either q or r.
    let counts = answers(Ordering::Depth, &[(b"p", &[90; 3]), (b"q", &[90]), (b"r", &[90])], 512);
    for answer in counts.keys() {
        assert_eq!(answer[0], (b"p".to_vec(), 3));
        assert_eq!(answer.len(), 2, "{answer:?}");
    }
    assert_even(counts.into_values(), 2, 0.15);
}

#[test]
fn breadth_sends_one_update_of_each_first_and_the_rest_at_random() {
    // Four of the six updates fit: the first of each participant, and one second update.
    let two = &[90; 2];
    let counts = answers(Ordering::Breadth, &[(b"p", two), (b"q", two), (b"r", two)], 512);
    for answer in counts.keys() {
        assert_eq!(answer.len(), 3, "{answer:?}");
        assert_eq!(answer.iter().map(|(_, count)| count).sum::<usize>(), 4, "{answer:?}");
    }
    assert_even(counts.into_values(), 3, 0.2);
}

#[test]
fn breadth_shuffles_the_participants_again_for_each_rank() {
    // The second updates of p, q and r use 100, 200 and 400 of the remaining 550 bytes. If r's is
    // left out, one third update fits, of either p or q. q precedes p in two of the three orders
    // that leave out r. So without a new shuffle, q would win twice as often as p.
    let updates: &Updates<'_> = &[(b"p", &[9, 94, 144]), (b"q", &[9, 194, 144]), (b"r", &[9, 394])];
    let mut counts = answers(Ordering::Breadth, updates, 695);
    let answer = |p, q, r| vec![(b"p".to_vec(), p), (b"q".to_vec(), q), (b"r".to_vec(), r)];
    let with_r = counts.remove(&answer(2, 1, 2));
    assert_even([with_r.unwrap_or(0), counts.values().sum()], 2, 0.15);
    assert!(counts.contains_key(&answer(3, 2, 1)) && counts.contains_key(&answer(2, 3, 1)));
    assert_even(counts.into_values(), 2, 0.15);
}

/// Returns 80 ids, half of which are clustered on the ring of short ids. An attacker would choose
/// such ids to hide the participant that follows them.
fn crowded_ids() -> Vec<Vec<u8>> {
    let cluster = cluster_hash(b"");
    let mut ids: Vec<Vec<u8>> = (0..20_000).map(|n| format!("p{n}").into_bytes()).collect();
    ids.sort_by_key(|id| short_id(cluster, id));
    let spread = ids.iter().step_by(500).take(40);
    let crowd = ids[10_001..].iter().take(40);
    spread.chain(crowd).cloned().collect()
}

#[test]
fn partial_digests_list_each_participant_equally_often() {
    let ids = crowded_ids();
    let updates: Vec<(&[u8], &[usize])> = ids.iter().map(|id| (&id[..], &[90][..])).collect();
    let mut hub = hub(Ordering::Depth, 1, &updates);
    let mut counts = BTreeMap::new();
    for _ in 0..TRIES {
        let syn = hub.initiate(512).expect("a valid budget");
        let digest = Message::decode(&syn).expect("a valid message").digest.expect("a digest");
        assert!(digest.range().is_some());
        for line in digest.lines() {
            *counts.entry(line.short).or_insert(0) += 1;
        }
    }
    assert_even(counts.into_values(), 81, 0.15);
}

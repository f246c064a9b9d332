//! Attackers choose ids that collide in the cells of a sketch, so that it cannot be decoded. This
//! makes answers larger, but hides an honest update only until a digest covers it.

use std::collections::HashMap;

use plasmid_core::wire::{Kind, Message};
use plasmid_tests::craft::answering;
use plasmid_tests::kit::{MAX_DATAGRAM, cluster, id, ids, short, teach, version};
use plasmid_tests::sketches::{MAX_CELLS, Salt};
use plasmid_tests::world::{Packet, Spec, World};

use crate::hostile::hiding::{DIGEST_EVERY, DIGEST_LEN, LINE_LEN};

const UPDATES: usize = 25;

/// Searches `tries` ids for pairs whose versions share all cells in a sketch of `size` cells, and
/// therefore in smaller ones. Returns the pairs, flattened.
fn colliding_pairs(size: usize, tries: u64) -> Vec<[u8; 8]> {
    let salt = Salt::new(cluster());
    let (mut seen, mut found) = (HashMap::new(), Vec::new());
    for id in (0..tries).map(u64::to_be_bytes) {
        match seen.remove(&cells(&salt, &id, size)) {
            Some(other) => found.extend([other, id]),
            None => drop(seen.insert(cells(&salt, &id, size), id)),
        }
    }
    found
}

/// Packs the indexes of the four cells of a participant's version into one number.
fn cells(salt: &Salt, id: &[u8], size: usize) -> u64 {
    let cells = salt.cells_of(short(id), false, size);
    cells.into_iter().fold(0, |all, cell| all * size as u64 + cell as u64)
}

/// A world whose hosts hold the same participants, with counters for its traffic.
struct Fleet {
    world: World,
    rounds: usize,
    bytes: usize,
    /// The number of sketches sent in reply to an undecodable sketch.
    retries: usize,
    /// The version of the attackers' participants.
    attacks: u64,
}

/// The cost of honest updates.
#[derive(Debug)]
struct Cost {
    /// The mean number of rounds per host until an update has reached all hosts.
    time: f64,
    /// The mean number of bytes per round.
    bytes: f64,
    /// The mean number of additional sketches per round.
    retries: f64,
}

impl Fleet {
    fn new(hosts: u8, participants: usize) -> Fleet {
        let mut world = World::new(5);
        for n in 0..hosts {
            let at = world.add(Spec::new([b'a' + n], answering()));
            teach(&mut world[at], &ids(participants), 1);
        }
        let mut fleet = Fleet { world, rounds: 0, bytes: 0, retries: 0, attacks: 0 };
        (0..20).for_each(|_| fleet.meet_all());
        fleet
    }

    /// Lets each host start a round with a random peer.
    fn meet_all(&mut self) {
        let packets = self.world.gossip(MAX_DATAGRAM);
        let is_retry =
            |message: &Message<'_>| message.kind != Kind::Syn && message.sketch.is_some();
        self.retries += packets.iter().map(Packet::message).filter(is_retry).count();
        self.rounds += self.world.machines.len();
        self.bytes += packets.iter().map(|packet| packet.bytes.len()).sum::<usize>();
    }

    /// Measures the cost of spreading honest updates. Before each one, every second host receives a
    /// new update of all `attackers`, so the hosts differ in the colliding ids.
    fn cost(&mut self, attackers: &[[u8; 8]]) -> Cost {
        (self.rounds, self.bytes, self.retries) = (0, 0, 0);
        let mut time = 0;
        for update in 0..UPDATES {
            if !attackers.is_empty() {
                self.attacks += 1;
                let hosts = self.world.hosts_mut().step_by(2);
                hosts.for_each(|host| teach(host, attackers, self.attacks));
            }
            let owner = self.world.random_host();
            let written = self.world[owner].set(b"k", &[update as u8]).expect("a small value");
            let id = self.world[owner].id().to_vec();
            while self.world.hosts().any(|host| version(host, &id) != Some(written)) {
                self.meet_all();
                time += 1;
            }
        }
        let per_round = |count| count as f64 / self.rounds as f64;
        Cost {
            time: time as f64 / UPDATES as f64,
            bytes: per_round(self.bytes),
            retries: per_round(self.retries),
        }
    }
}

#[test]
#[ignore = "searches for colliding ids by brute force"]
fn colliding_ids_hardly_delay_honest_updates() {
    // These ids collide in sketches of up to 384 cells, so one larger sketch does not help.
    let all = colliding_pairs(384, 400_000);
    for (participants, pairs) in [(300, 1), (300, 8), (300, 50), (3_000, 16), (3_000, 50)] {
        assert_cheap(participants, &all[..2 * pairs]);
    }
}

/// Brute force can find ids that collide even in the largest sketch.
#[test]
#[ignore = "searches for colliding ids by brute force"]
fn ids_that_collide_in_every_sketch_are_no_worse() {
    // Two ids collide with a probability of 1 in 768⁴.
    let all = colliding_pairs(MAX_CELLS, 2_000_000);
    assert!(all.len() >= 6, "{} ids", all.len());
    assert_cheap(3_000, &all);
}

/// Compares the cost of honest updates before and during an attack with pairs of colliding ids.
fn assert_cheap(participants: usize, attackers: &[[u8; 8]]) {
    let (mut fleet, pairs) = (Fleet::new(8, participants), attackers.len() / 2);
    let baseline = fleet.cost(&[]);
    fleet.cost(attackers);
    let attacked = fleet.cost(attackers);
    println!("{participants} participants, {pairs} pairs: {baseline:?}, attacked {attacked:?}");
    assert!(attacked.time <= baseline.time * 1.5, "{attacked:?}, {baseline:?}");
    assert!(attacked.retries <= 1.0, "{attacked:?}");
    // The attack adds at most one sketch of four times the size, or a digest, to each round, plus
    // the attackers' own updates.
    let sketch = 4 * 20 * (4 * pairs + 32);
    let digest = LINE_LEN * (participants + 2 * pairs);
    let max = baseline.bytes + (sketch.min(digest) + 2 * 44 * pairs + 200) as f64;
    assert!(attacked.bytes <= max, "{attacked:?}, {baseline:?}");
}

/// Asserts that each update of `honest` reaches all hosts within `max` rounds per host, while all
/// `attackers` differ between the hosts in every round. Returns the mean number of bytes per round.
fn hide(fleet: &mut Fleet, honest: [u8; 4], attackers: &[[u8; 8]], max: usize) -> usize {
    (fleet.rounds, fleet.bytes) = (0, 0);
    let (mut slowest, mut news) = (0, 1);
    for update in 2..2 + UPDATES as u64 {
        teach(&mut fleet.world[0], &[honest], update);
        let mut rounds = 0;
        while fleet.world.hosts().any(|host| version(host, &honest) != Some(update)) {
            for host in fleet.world.hosts_mut() {
                news += 1;
                teach(host, attackers, news);
            }
            fleet.meet_all();
            rounds += 1;
            assert!(rounds <= max, "the update is still hidden after {max} rounds");
        }
        slowest = slowest.max(rounds);
    }
    println!("the slowest update took {slowest} rounds, at most {max} are allowed");
    fleet.bytes / fleet.rounds
}

/// An attacker's id collides with an honest id and changes constantly, so no sketch ever reveals
/// the honest update.
#[test]
#[ignore = "searches for colliding ids by brute force"]
fn one_id_hides_an_honest_one_until_the_next_digest() {
    // Larger than any sketch in this test, including a retry of four times the initial size.
    const SIZE: usize = 192;
    let salt = Salt::new(cluster());
    let honest = id(7);
    let target = cells(&salt, &honest, SIZE);
    let twin = (0..u64::MAX).map(u64::to_be_bytes).find(|id| cells(&salt, id, SIZE) == target);
    let twin = twin.expect("one in 48⁴ ids does");
    let bytes = hide(&mut Fleet::new(2, 90), honest, &[twin], DIGEST_EVERY);
    // A sketch, another one of four times the size, and the updates.
    assert!(bytes <= 20 * (32 + 4 * 32) + 500, "{bytes} bytes");
}

/// Many ids map to the same eighth of each row as an honest id. So the honest id is never alone in
/// a cell, even in the largest sketch. Such ids are easy to find.
#[test]
#[ignore = "searches for colliding ids by brute force"]
fn a_crowd_hides_an_honest_id_until_the_next_digest() {
    const EVERY: usize = 8;
    for (participants, count) in [(400, 60), (1_000, 100)] {
        let salt = Salt::new(cluster());
        let honest = id(7);
        let place = |id: &[u8]| -> Vec<usize> {
            let cells = salt.cells_of(short(id), false, MAX_CELLS);
            cells.into_iter().map(|cell| cell % EVERY).collect()
        };
        let target = place(&honest);
        let crowd = (0..u64::MAX).map(u64::to_be_bytes).filter(|id| place(id) == target);
        let crowd: Vec<_> = crowd.take(count).collect();
        // Each digest covers only a range of participants, with a random start.
        let all = LINE_LEN * (participants + count);
        let max = 12 * (all / DIGEST_LEN + 1) * DIGEST_EVERY;
        let bytes = hide(&mut Fleet::new(2, participants), honest, &crowd, max);
        // A sketch, a second sketch or a complete digest, and the attackers' updates.
        assert!(bytes <= 2 * all + 2 * 44 * count, "{bytes} bytes");
    }
}

/// Attackers occupy each cell of an honest id, even in the largest sketch. But they can be decoded
/// from their other cells, which then uncovers the honest id.
#[test]
#[ignore = "searches for colliding ids by brute force"]
fn covering_the_cells_of_an_honest_id_does_not_hide_it() {
    const EACH: usize = 40;
    let salt = Salt::new(cluster());
    let honest = id(7);
    let mut cover = Vec::new();
    for cell in salt.cells_of(short(&honest), false, MAX_CELLS) {
        let ids = (0..u64::MAX).map(u64::to_be_bytes);
        let such = ids.filter(|id| salt.cells_of(short(id), false, MAX_CELLS).contains(&cell));
        cover.extend(such.take(EACH));
    }
    let bytes = hide(&mut Fleet::new(2, 1_500), honest, &cover, 12);
    // A sketch with two or three cells per attacker, and their updates in both directions.
    assert!(bytes <= (20 * 3 + 2 * 44) * cover.len(), "{bytes} bytes");
}

//! Members who choose ids whose numbers fall into the same cells of a sketch as others, so that
//! nobody can read them. This costs larger answers, and hides an honest update no longer than until
//! the next digest.

use std::collections::HashMap;

use plasmid_core::Host;
use plasmid_tests::sketches::{MAX_CELLS, Salt};

use crate::pair::{BUDGET, bytes, cluster, host, id, ids, meet, short, sketch_in, teach, version};

const UPDATES: usize = 25;

/// One in so many rounds of a host begins with a digest, of at most so many bytes.
const DIGEST_EVERY: usize = 67;
const DIGEST_LEN: usize = 2048;

/// The most bytes of a digest line here.
const LINE_LEN: usize = 11;

/// Pairs of ids whose versions fall into the same cells of a sketch with `size` cells, and so of
/// every smaller one. They are found among `tries` ids.
fn twins(size: usize, tries: u64) -> Vec<[u8; 8]> {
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

/// The four cells into which the version of a participant falls, as one number.
fn cells(salt: &Salt, id: &[u8], size: usize) -> u64 {
    let cells = salt.cells_of(short(id), false, size);
    cells.into_iter().fold(0, |all, cell| all * size as u64 + cell as u64)
}

/// Hosts that know the same participants, and meet at random.
struct Fleet {
    rng: fastrand::Rng,
    hosts: Vec<Host>,
    rounds: usize,
    bytes: usize,
    /// How many sketches were sent because another one could not be read.
    retries: usize,
    /// The version of the attackers' participants.
    attacks: u64,
}

/// The cost of honest updates.
#[derive(Debug)]
struct Cost {
    /// The mean time until an update is everywhere, in rounds of each host.
    time: f64,
    /// The mean bytes of a round.
    bytes: f64,
    /// The mean number of further sketches in a round.
    retries: f64,
}

impl Fleet {
    fn new(hosts: u8, participants: usize) -> Fleet {
        let mut hosts: Vec<_> =
            (0..hosts).map(|number| host(&[b'a' + number], number.into())).collect();
        hosts.iter_mut().for_each(|host| teach(host, &ids(participants), 1));
        let rng = fastrand::Rng::with_seed(5);
        let mut fleet = Fleet { rng, hosts, rounds: 0, bytes: 0, retries: 0, attacks: 0 };
        (0..20).for_each(|_| fleet.meet_all());
        fleet
    }

    /// Each host begins a round with a random other one.
    fn meet_all(&mut self) {
        let hosts = self.hosts.len();
        for caller in 0..hosts {
            let called = (caller + self.rng.usize(1..hosts)) % hosts;
            let [a, b] = self.hosts.get_disjoint_mut([caller, called]).expect("two hosts");
            let messages = meet(a, b, BUDGET);
            let sketches = messages.iter().filter(|message| sketch_in(message).is_some()).count();
            self.retries += sketches.saturating_sub(1);
            self.rounds += 1;
            self.bytes += bytes(&messages);
        }
    }

    /// The cost of some honest updates. Before each of them, every second host hears of a change of
    /// all `attackers`. So these differ between the hosts until somebody can read the difference.
    fn cost(&mut self, attackers: &[[u8; 8]]) -> Cost {
        (self.rounds, self.bytes, self.retries) = (0, 0, 0);
        let mut time = 0;
        for update in 0..UPDATES {
            if !attackers.is_empty() {
                self.attacks += 1;
                let hosts = self.hosts.iter_mut().step_by(2);
                hosts.for_each(|host| teach(host, attackers, self.attacks));
            }
            let owner = self.rng.usize(..self.hosts.len());
            let written = self.hosts[owner].set(b"k", &[update as u8]).expect("a small value");
            let id = self.hosts[owner].id().to_vec();
            while self.hosts.iter().any(|host| version(host, &id) != Some(written)) {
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
fn ids_that_fall_together_hardly_delay_honest_updates() {
    // They fall together in sketches with up to 384 cells, so one further sketch does not help.
    let all = twins(384, 400_000);
    for (participants, pairs) in [(300, 1), (300, 8), (300, 50), (3_000, 16), (3_000, 50)] {
        let mut fleet = Fleet::new(8, participants);
        let calm = fleet.cost(&[]);
        fleet.cost(&all[..2 * pairs]);
        let attacked = fleet.cost(&all[..2 * pairs]);
        println!("{participants} participants, {pairs} pairs: {calm:?}, attacked {attacked:?}");
        check(participants, pairs, &calm, &attacked);
    }
}

/// The attackers can find ids that fall together even in the largest sketch.
#[test]
fn ids_that_fall_together_in_every_sketch_do_no_more() {
    // Two ids are such a pair with a probability of 1 in 768⁴.
    let all = twins(MAX_CELLS, 2_000_000);
    assert!(all.len() >= 6, "{} ids", all.len());
    let mut fleet = Fleet::new(8, 3_000);
    let calm = fleet.cost(&[]);
    fleet.cost(&all);
    let attacked = fleet.cost(&all);
    println!("{} ids: {calm:?}, attacked {attacked:?}", all.len());
    check(3_000, all.len() / 2, &calm, &attacked);
}

fn check(participants: usize, pairs: usize, calm: &Cost, attacked: &Cost) {
    assert!(attacked.time <= calm.time * 1.5, "{attacked:?}, {calm:?}");
    assert!(attacked.retries <= 1.0, "{attacked:?}");
    // A round costs at most one further sketch, of four times the size, or a digest. The attackers'
    // updates take some bytes too.
    let sketch = 4 * 20 * (4 * pairs + 32);
    let digest = LINE_LEN * (participants + 2 * pairs);
    let most = calm.bytes + (sketch.min(digest) + 2 * 44 * pairs + 200) as f64;
    assert!(attacked.bytes <= most, "{attacked:?}, {calm:?}");
}

/// Updates of one honest participant arrive although the attackers' participants change all the
/// time, differently at each host. So all of these differ in every round. Returns the mean bytes of
/// a round.
///
/// `most` is the number of rounds of each host after which an update must be everywhere.
fn hide(fleet: &mut Fleet, honest: [u8; 4], attackers: &[[u8; 8]], most: usize) -> usize {
    (fleet.rounds, fleet.bytes) = (0, 0);
    let (mut slowest, mut news) = (0, 1);
    for update in 2..2 + UPDATES as u64 {
        teach(&mut fleet.hosts[0], &[honest], update);
        let mut rounds = 0;
        while fleet.hosts.iter().any(|host| version(host, &honest) != Some(update)) {
            for host in &mut fleet.hosts {
                news += 1;
                teach(host, attackers, news);
            }
            fleet.meet_all();
            rounds += 1;
            assert!(rounds <= most, "the update is still hidden after {most} rounds");
        }
        slowest = slowest.max(rounds);
    }
    println!("the slowest update took {slowest} rounds, at most {most} are allowed");
    fleet.bytes / fleet.rounds
}

/// One id falls into the same cells as an honest one, and changes all the time. So no sketch ever
/// shows the honest one.
#[test]
fn one_id_hides_an_honest_one_until_the_next_digest() {
    // A further sketch has four times the size of the first one, which is smaller than this here.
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

/// Many ids crowd into every eighth cell of each row, and so does an honest one. So it is alone in
/// none of its cells, even in the largest sketch. Such ids are easy to find.
#[test]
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
        // Each digest covers a part of the fleet, from a random participant on.
        let all = LINE_LEN * (participants + count);
        let most = 12 * (all / DIGEST_LEN + 1) * DIGEST_EVERY;
        let bytes = hide(&mut Fleet::new(2, participants), honest, &crowd, most);
        // A sketch, another one or a complete digest, and the updates of the crowd.
        assert!(bytes <= 2 * all + 2 * 44 * count, "{bytes} bytes");
    }
}

/// Each cell of an honest id contains some others, even in the largest sketch. But these can be
/// read from their other cells, and then so can the honest one.
#[test]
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
    // A sketch with two or three cells for each of them, and the updates both ways.
    assert!(bytes <= (20 * 3 + 2 * 44) * cover.len(), "{bytes} bytes");
}

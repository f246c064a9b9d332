//! Measures how fast updates spread through a fleet, and at what cost.
//!
//! In each period, every host initiates one round with a random peer, at a fixed offset within the
//! period. Rounds take no time, and all times are in periods. The same seed gives the same rounds
//! and writes for every implementation of [`Fleet`].

pub mod hosts;
pub mod ideal;

use fastrand::Rng;

/// The hosts under measurement.
pub trait Fleet {
    /// The number of hosts.
    fn count(&self) -> usize;

    /// Changes the only key of a host.
    fn write(&mut self, at: usize);

    /// Runs one round, and appends the updates that it delivered to `deliveries`.
    fn round(
        &mut self,
        initiator: usize,
        responder: usize,
        deliveries: &mut Vec<Delivery>,
    ) -> Traffic;
}

/// The updates of one participant that a round has delivered to one host.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    /// The participant.
    pub owner: usize,
    /// The number of its updates.
    pub versions: u64,
}

/// The traffic of one or more rounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// The number of rounds.
    pub rounds: u64,
    /// The bytes of all messages.
    pub bytes: u64,
    /// The bytes of the updates in them.
    pub delta: u64,
}

impl Traffic {
    /// Adds the traffic of other rounds.
    pub fn add(&mut self, other: Traffic) {
        self.rounds += other.rounds;
        self.bytes += other.bytes;
        self.delta += other.delta;
    }

    /// The mean number of bytes per round, excluding updates.
    pub fn reconciliation(&self) -> f64 {
        (self.bytes - self.delta) as f64 / self.rounds as f64
    }
}

/// The order of rounds and writes.
struct Timetable {
    rng: Rng,
    /// The hosts in the order in which they initiate, which is the same in every period.
    turns: Vec<usize>,
    /// The offset of each turn within the period.
    phases: Vec<f64>,
}

impl Timetable {
    fn new(seed: u64, count: usize) -> Timetable {
        let mut rng = Rng::with_seed(seed);
        let mut turns: Vec<usize> = (0..count).collect();
        rng.shuffle(&mut turns);
        let mut phases: Vec<f64> = (0..count).map(|_| rng.f64()).collect();
        phases.sort_by(f64::total_cmp);
        Timetable { rng, turns, phases }
    }

    /// Returns the initiator, the responder and the time of the `nth` round since the start.
    fn round(&mut self, nth: usize) -> ([usize; 2], f64) {
        let count = self.turns.len();
        let (period, turn) = (nth / count, nth % count);
        let responder = (self.turns[turn] + self.rng.usize(1..count)) % count;
        ([self.turns[turn], responder], period as f64 + self.phases[turn])
    }
}

/// The result of [`spread`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Spread {
    /// The time until the last host has an update, as the mean of all updates.
    pub last: f64,
    /// The time until a host has an update, as the mean of all hosts and updates.
    pub mean: f64,
    /// The traffic until all hosts have everything.
    pub traffic: Traffic,
}

/// Lets every host write once, and runs rounds until all hosts have all updates. The hosts must not
/// know each other yet.
pub fn spread(fleet: &mut impl Fleet, seed: u64) -> Spread {
    let count = fleet.count();
    let mut timetable = Timetable::new(seed, count);
    for at in 0..count {
        fleet.write(at);
    }
    let (mut spread, mut deliveries) = (Spread::default(), Vec::new());
    let (mut missing, mut open) = (vec![count - 1; count], count);
    for nth in 0.. {
        let ([initiator, responder], now) = timetable.round(nth);
        deliveries.clear();
        spread.traffic.add(fleet.round(initiator, responder, &mut deliveries));
        for delivery in &deliveries {
            spread.mean += now;
            missing[delivery.owner] -= 1;
            if missing[delivery.owner] == 0 {
                open -= 1;
                spread.last += now;
            }
        }
        if open == 0 {
            spread.last /= count as f64;
            spread.mean /= (count * count - count) as f64;
            return spread;
        }
    }
    unreachable!("there is always another round")
}

/// The result of [`load`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Load {
    /// The number of versions by which a copy is behind its owner, as the mean of all times and
    /// copies.
    pub stale: f64,
    /// The traffic.
    pub traffic: Traffic,
}

/// Measures a fleet with `updates` writes per period, each by a random host at a random time. The
/// first `warm_up` periods are not counted.
pub fn load(
    fleet: &mut impl Fleet,
    seed: u64,
    updates: usize,
    (warm_up, periods): (usize, usize),
) -> Load {
    let count = fleet.count();
    let mut timetable = Timetable::new(seed, count);
    let (mut load, mut deliveries, mut lacking) = (Load::default(), Vec::new(), 0);
    for period in 0..warm_up + periods {
        let mut writes: Vec<usize> = (0..updates).map(|_| timetable.rng.usize(..count)).collect();
        writes.sort_unstable();
        for turn in 0..count {
            while writes.last().is_some_and(|last| count - 1 - last <= turn) {
                writes.pop();
                let owner = timetable.rng.usize(..count);
                fleet.write(owner);
                lacking += count as u64 - 1;
            }
            let ([initiator, responder], _) = timetable.round(period * count + turn);
            deliveries.clear();
            let traffic = fleet.round(initiator, responder, &mut deliveries);
            lacking -= deliveries.iter().map(|delivery| delivery.versions).sum::<u64>();
            if period >= warm_up {
                load.traffic.add(traffic);
                load.stale += lacking as f64;
            }
        }
    }
    load.stale /= (periods * count * count * (count - 1)) as f64;
    load
}

//! Complete rounds of hosts that hold much: many participants, with long histories, compactions and
//! restarts. One message on a stream is too small for it. So each message is cut somewhere, and the
//! receiver asks for the rest. Still, one round must bring everything.
//!
//! `protocol` has the same check for small hosts. To try other fleets:
//! `ROUNDS=10000 SEED=50000 cargo test -p plasmid-tests --test complete`.

use std::collections::BTreeMap;

use plasmid_core::{
    Config, Digests, Exchange, Host, LocalState, Mode, Process, Rounds, Status, Stream,
};
use plasmid_tests::seeds;

/// How many random fleets there are by default. `make test-deep` makes many more.
const ROUNDS: u64 = 60;
/// A round must end after this many messages.
const MOST_MESSAGES: usize = 300;

/// What one host holds of each participant: the generation, the version and the values.
type Contents = BTreeMap<Vec<u8>, (u64, u64, Vec<(Vec<u8>, u64)>)>;

/// Owners that write, and two hosts that collect what they write.
struct Fleet {
    rng: fastrand::Rng,
    owners: Vec<Host>,
    hubs: [Host; 2],
    /// How many hosts were made. Each gets another nonce.
    made: u64,
}

fn make(rng: &mut fastrand::Rng, id: &[u8], nonce: u64) -> Host {
    let digests = [Digests::Smallest, Digests::Sketch, Digests::Plain][rng.usize(..3)];
    let state = LocalState { history: rng.bool() };
    let config = Config { digests, state, auto_compact: false, ..Config::default() };
    let process = Process { generation: nonce << 20, nonce, seed: rng.u64(..) };
    Host::new(id, process, config).expect("the options are sound")
}

impl Fleet {
    fn new(seed: u64) -> Fleet {
        let mut rng = fastrand::Rng::with_seed(seed);
        let count = rng.u64(1..80);
        let owners = (0..count).map(|at| make(&mut rng, &[b'o', at as u8], at + 1)).collect();
        let hubs = [b"a", b"b"].map(|id| make(&mut rng, id, 1000));
        let mut fleet = Fleet { rng, owners, hubs, made: 2000 };
        (0..fleet.owners.len()).for_each(|at| fleet.write(at));
        fleet
    }

    fn go(&mut self) {
        for _ in 0..self.rng.usize(10..300) {
            self.step();
        }
        for _ in 0..3 {
            let mode = if self.rng.bool() { Mode::Pull } else { Mode::PushPull };
            let is_busy = self.rng.bool();
            self.check_round(mode, is_busy);
            self.hubs.swap(0, 1);
            (0..self.rng.usize(..10)).for_each(|_| self.step());
        }
    }

    fn step(&mut self) {
        let at = self.rng.usize(..self.owners.len());
        match self.rng.u8(..16) {
            0..=5 => self.write(at),
            6..=7 => {
                let owner = &mut self.owners[at];
                let newest = owner.participant(owner.id()).map_or(0, |own| own.max_version());
                let up_to = self.rng.bool().then(|| self.rng.u64(..=newest));
                owner.compact(up_to).expect("nothing is in the way");
            }
            8 if self.rng.u8(..4) == 0 => {
                self.made += 1;
                let id = self.owners[at].id().to_vec();
                self.owners[at] = make(&mut self.rng, &id, self.made);
            }
            _ => self.collect(at),
        }
    }

    /// An owner sets or deletes a range of its keys.
    fn write(&mut self, at: usize) {
        let (owner, rng) = (&mut self.owners[at], &mut self.rng);
        let first = rng.u16(..2000);
        let count = if rng.u8(..4) == 0 { 2000 } else { 50 };
        let (deletes, len) = (rng.u8(..4) == 0, rng.usize(..200));
        for key in first..first + rng.u16(..count) {
            let key = key.to_be_bytes();
            let written = if deletes { owner.delete(&key) } else { owner.set(&key, &vec![1; len]) };
            written.expect("there is room");
        }
    }

    /// One of the hubs meets an owner or the other hub, in datagrams that hold everything or only a
    /// part.
    fn collect(&mut self, at: usize) {
        let budget = [600, 5_000, 50_000, 16 << 20][self.rng.usize(..4)];
        let [a, b] = &mut self.hubs;
        let (hub, other) = match self.rng.u8(..8) {
            0 => (a, b),
            1..=4 => (a, &mut self.owners[at]),
            _ => (b, &mut self.owners[at]),
        };
        let mut message = Some(hub.initiate(budget).expect("the budget is large enough"));
        let (mut from, mut to) = (hub, other);
        while let Some(bytes) = message {
            message = to.receive(&bytes, budget).expect("the message is sound").message;
            std::mem::swap(&mut from, &mut to);
        }
    }

    /// The hubs have one round over a stream. Then its receivers have everything that the other one
    /// held when the round began. If the fleet is busy, more happens during the round.
    fn check_round(&mut self, mode: Mode, is_busy: bool) {
        let before = [0, 1].map(|at| self.promised(&self.hubs[at]));
        let mut stream = self.hubs[0].create_stream(Rounds::One, mode);
        let mut exchange = self.hubs[1].exchange(Rounds::One);
        let mut messages = 0;
        while !stream.is_finished() || !exchange.is_finished() {
            self.turn(&mut stream, &mut exchange);
            messages += 2;
            assert!(messages < MOST_MESSAGES, "a round does not end");
            if is_busy {
                self.step();
            }
        }
        self.check(&before[1], 1, 0, is_busy);
        if mode == Mode::PushPull {
            self.check(&before[0], 0, 1, is_busy);
        }
    }

    fn turn(&mut self, stream: &mut Stream, exchange: &mut Exchange) {
        let [a, b] = &mut self.hubs;
        let out = stream.transmit(a, usize::MAX);
        exchange.receive(b, &out).expect("the messages are sound");
        let back = exchange.transmit(usize::MAX);
        stream.receive(a, &back).expect("the messages are sound");
    }

    /// What a hub sends to a host that has nothing. A copy that has missed a compaction is not
    /// sent.
    fn promised(&self, hub: &Host) -> Contents {
        let copies = hub.view().participants().into_iter();
        let is_compact = |copy: &plasmid_core::Participant<'_>| {
            let owner = self.owners.iter().find(|owner| owner.id() == copy.id());
            owner.and_then(|owner| owner.participant(owner.id())).is_some_and(|own| {
                (copy.generation(), copy.gc_version()) == (own.generation(), own.gc_version())
            })
        };
        let copies = copies.filter(|copy| copy.status() == Status::Present && is_compact(copy));
        let contents = copies.filter(|copy| copy.max_version() > 0).map(|copy| {
            let values = copy.entries().into_iter();
            let values = values.map(|entry| (entry.key.to_vec(), entry.version)).collect();
            (copy.id().to_vec(), (copy.generation(), copy.max_version(), values))
        });
        contents.collect()
    }

    /// The hub `to` has received everything that the hub `from` held before the round.
    fn check(&self, before: &Contents, from: usize, to: usize, is_busy: bool) {
        let now = self.promised(&self.hubs[from]);
        for (id, (generation, version, values)) in before {
            // The owner may have compacted its map, or started again, during the round.
            if now.get(id).is_none_or(|now| now.0 != *generation) {
                continue;
            }
            let name = id.escape_ascii();
            let copy = self.hubs[to].participant(id).unwrap_or_else(|| panic!("{name} is missing"));
            let reached = (copy.generation(), copy.max_version());
            assert!(reached >= (*generation, *version), "{name} is at {reached:?}, not {version}");
            // Until a copy has reached its owner, it can contain values that were deleted.
            let owner = self.owners.iter().find(|owner| owner.id() == &id[..]);
            let newest = owner.and_then(|owner| owner.participant(id)).map(|own| own.max_version());
            if !is_busy && newest == Some(*version) {
                let compacted = self.hubs[from].participant(id).map(|copy| copy.gc_version());
                assert!(Some(copy.gc_version()) >= compacted, "{name} has not caught up");
                let entries = copy.entries().into_iter();
                let held: Vec<_> =
                    entries.map(|entry| (entry.key.to_vec(), entry.version)).collect();
                assert!(held == *values, "{name} has other values");
            }
        }
    }
}

#[test]
fn a_round_brings_everything_in_as_many_messages_as_it_needs() {
    seeds::run_all(ROUNDS, &[], |seed| {
        Fleet::new(seed).go();
        seeds::Coverage::new()
    });
}

//! W5: whole fleets in a simulation, of real hosts or of an estimate. The tests check that the
//! estimate behaves like real hosts.

use plasmid_core::{Config, Digests, Error, Host, Mode, Process};
use plasmid_tests::fleet::estimate::Estimate;
use plasmid_tests::fleet::hosts::{self, Hosts};
use plasmid_tests::fleet::{Delivery, Fleet, Traffic, load, spread};
use serde_json::{Value, json};

use super::hosts::config;
use crate::input::{Values, id, key};
use crate::rounds::{stream_round, version};

/// The number of updates that the whole fleet writes in each period.
const UPDATES: usize = 10;
/// The number of warm-up periods, and of measured periods.
const PERIODS: (usize, usize) = (20, 40);
const SEED: u64 = 1;

/// Measures a cold start: every host writes one key, and knows no other host yet.
pub(crate) fn spreading(kind: &str, count: usize) -> Result<Value, Error> {
    Ok(match kind {
        "estimate" => spreading_in(Estimate::new(count, Digests::Smallest)),
        "compressed" => spreading_in(Compressed::new(count)?),
        _ => spreading_in(Hosts::new(count, Digests::Smallest)),
    })
}

fn spreading_in(mut fleet: impl Fleet) -> Value {
    let spread = spread(&mut fleet, SEED);
    let bytes = spread.traffic.bytes as f64 / fleet.count() as f64;
    json!({ "last": spread.last, "mean": spread.mean, "all": spread.all, "bytes": bytes })
}

/// Measures the steady state: all hosts know each other, and some of them write.
pub(crate) fn loaded(kind: &str, count: usize) -> Value {
    match kind {
        "estimate" => loaded_in(Estimate::in_sync(count, Digests::Smallest)),
        "exact" => loaded_in(Estimate::in_sync(count, Digests::Plain)),
        _ => loaded_in(Hosts::in_sync(count, Digests::Smallest)),
    }
}

fn loaded_in(mut fleet: impl Fleet) -> Value {
    let load = load(&mut fleet, SEED, UPDATES, PERIODS);
    let again = load.traffic.retries as f64 / load.traffic.rounds as f64;
    let bytes = load.traffic.reconciliation();
    json!({ "stale": load.stale, "reconciliation": bytes, "again": again })
}

/// Hosts that compress their messages. Their ids, keys and values are like those of chitchat's
/// nodes in the same benchmark, and all generations are equal.
struct Compressed(Vec<Host>);

impl Compressed {
    fn new(count: usize) -> Result<Self, Error> {
        let host = |number: usize| {
            let nonce = number as u64 + 1;
            let process = Process { generation: 1, nonce, seed: nonce };
            let config = Config { compression: Some(plasmid::ZSTD), ..config(false) };
            Host::new(&id(number), process, config)
        };
        (0..count).map(host).collect::<Result<_, _>>().map(Compressed)
    }
}

impl Fleet for Compressed {
    fn count(&self) -> usize {
        self.0.len()
    }

    fn write(&mut self, at: usize) {
        let value = Values::of(at).next(hosts::VALUE);
        self.0[at].set(&key(at), &value).expect("a small value");
    }

    fn round(
        &mut self,
        initiator: usize,
        responder: usize,
        deliveries: &mut Vec<Delivery>,
    ) -> Traffic {
        let count = self.count();
        let [a, b] = self.0.get_disjoint_mut([initiator, responder]).expect("two hosts");
        let known = |a: &Host, b: &Host| {
            let knows = |host: &Host, at| version(host, &id(at)) > 0;
            (0..count).map(|at| [knows(a, at), knows(b, at)]).collect::<Vec<_>>()
        };
        let before = known(a, b);
        let bytes = stream_round(a, b, Mode::PushPull).expect("valid messages");
        // One of the two hosts knew the participant, so at most one of them learns about it.
        let after = known(a, b);
        let delivery = (0..count).filter(|at| before[*at] != after[*at]);
        deliveries.extend(delivery.map(|owner| Delivery { owner, versions: 1 }));
        Traffic { rounds: 1, bytes: bytes as u64, ..Traffic::default() }
    }
}

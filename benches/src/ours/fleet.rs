//! A cold start of a simulated fleet: every host writes one key, and knows no other host yet.

use plasmid_core::{Config, Error, Host, Mode, Process};
use plasmid_tests::fleet::{Delivery, Fleet, Traffic, hosts, spread};
use serde_json::{Value, json};

use super::hosts::config;
use crate::input::{Values, id, key};
use crate::rounds::{stream_round, version};

const SEED: u64 = 1;

/// Returns the number of periods until all hosts are in sync, and the bytes sent per host.
pub(crate) fn spreading(count: usize) -> Result<Value, Error> {
    let spread = spread(&mut Compressed::new(count)?, SEED);
    Ok(json!({ "all": spread.all, "bytes": spread.traffic.bytes as f64 / count as f64 }))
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

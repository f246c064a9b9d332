//! A fleet of honest hosts that keep meeting, while an attacker sends them messages.

use std::time::Duration;

use plasmid_core::{Config, Host};
use plasmid_tests::craft::{Craft, answering, tag};

use crate::pair::{bytes, cluster, meet, with};

/// A fleet whose hosts have clocks. The first host is the victim.
pub(crate) struct Fleet {
    pub(crate) hosts: Vec<Host>,
    seconds: u64,
    rng: fastrand::Rng,
}

impl Fleet {
    pub(crate) fn new(count: u64) -> Fleet {
        Fleet::with(count, &answering())
    }

    pub(crate) fn with(count: u64, config: &Config) -> Fleet {
        let host = |number| with(&[b'a' + number as u8], number, config.clone());
        let hosts = (0..count).map(host).collect();
        let mut fleet = Fleet { hosts, seconds: 0, rng: fastrand::Rng::with_seed(1) };
        for at in 0..fleet.hosts.len() {
            for key in 0..20u8 {
                fleet.hosts[at].set(&[key], &[at as u8; 50]).expect("a small value");
            }
        }
        fleet.pass(20);
        fleet
    }

    /// In each second, every host sets its clock and meets another one. Returns the bytes that they
    /// send.
    pub(crate) fn pass(&mut self, seconds: u64) -> usize {
        let mut sent = 0;
        for _ in 0..seconds {
            self.seconds += 1;
            let now = Duration::from_secs(self.seconds);
            self.hosts.iter_mut().for_each(|host| host.tick(now));
            for at in 0..self.hosts.len() {
                let other = (at + self.rng.usize(1..self.hosts.len())) % self.hosts.len();
                let [a, b] = self.hosts.get_disjoint_mut([at, other]).expect("there are two hosts");
                sent += bytes(&meet(a, b, 1 << 16));
            }
        }
        sent
    }

    /// The attacker sends a host these updates.
    pub(crate) fn attack(&mut self, at: usize, delta: &[u8]) {
        let message = Craft::new(3, cluster()).section(tag::DELTA, delta).finish();
        self.hosts[at].receive(&message, 0).expect("a sound message");
    }

    /// The number of other hosts whose readers see the whole map of the victim.
    pub(crate) fn readers(&self) -> usize {
        self.readers_of(0)
    }

    /// The number of other hosts whose readers see the whole map of that host.
    pub(crate) fn readers_of(&self, at: usize) -> usize {
        let id = self.hosts[at].id();
        let own = self.hosts[at].participant(id).expect("a host knows itself").entries();
        let sees = |host: &&Host| host.participant(id).is_some_and(|copy| copy.entries() == own);
        self.hosts.iter().filter(sees).count() - 1
    }
}

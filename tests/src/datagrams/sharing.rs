//! Measures transfers that share a link with each other, or with TCP. Tests and benchmarks use it.

use plasmid_core::{Config, MemberState};

use super::{Member, Network, name, options};

/// The address of the server, which is the seed of all devices.
const SERVER: usize = 0;

/// The far end of a download over TCP, and the private address of each device.
const ELSEWHERE: usize = 8_000;

/// A run gives up after this time.
const MAX_MS: u64 = 900_000;

/// The time between two looks at the members.
const STEP_MS: u64 = 100;

/// The slowest part of the way from the server to its devices.
#[derive(Clone, Copy, Debug)]
pub struct Bottleneck {
    /// Its bytes per second.
    pub speed: u64,
    /// The length of its queue, or the size of its policer's bucket.
    pub queue_ms: u64,
    /// Whether it drops the excess without any delay.
    pub has_policer: bool,
    /// The round trip without a queue.
    pub trip_ms: u64,
}

/// A server and its devices behind NAT. They share the server's uplink.
pub struct Site {
    /// The server is the first process.
    pub net: Network<Member>,
    /// How often a member has seen another one fail. All are healthy.
    pub false_failures: usize,
    /// For each member, its count of member changes and of failed members at the last look.
    seen: Vec<(u64, usize)>,
}

/// The cost of a value for all devices.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    /// The time until all have it.
    pub ms: u64,
    /// The time until all have a small write that the server has made meanwhile.
    pub flag_ms: u64,
    /// The bytes that the server has sent.
    pub sent: u64,
    /// The part of them that the link has dropped.
    pub lost: u64,
}

impl Site {
    /// Starts the members, waits until they are idle, and then narrows the uplink.
    pub fn new(seed: u64, devices: usize, bottleneck: Bottleneck) -> Site {
        let mut net = Network::new(seed);
        net.delay_ms = (bottleneck.trip_ms / 2, bottleneck.trip_ms / 2);
        for at in 0..=devices {
            let mut options = options(at);
            if at != SERVER {
                net.link(at).has_nat = true;
                options.address = name(ELSEWHERE);
            }
            net.add(Member::new(at, net.now_ms, Config::default(), options));
            net.run(1_000 / devices as u64);
        }
        net.until(MAX_MS, Member::is_ready).expect("readiness");
        net.run(30_000);
        let link = net.link(SERVER);
        link.upload = Some(bottleneck.speed);
        link.queue_ms = Some(bottleneck.queue_ms);
        link.has_policer = bottleneck.has_policer;
        Site { net, false_failures: 0, seen: vec![(0, 0); devices + 1] }
    }

    /// Starts an endless download by another program, over the same uplink.
    pub fn start_tcp(&mut self) {
        self.net.start_tcp(SERVER, ELSEWHERE);
    }

    /// Lets the server write shared keys with values of `len` bytes.
    pub fn publish(&mut self, prefix: &str, count: usize, len: usize) {
        for number in 0..count {
            let host = &mut self.net.processes[SERVER].host;
            let key = format!("{prefix}{number}");
            host.set_shared(key.as_bytes(), &vec![number as u8; len], None).expect("a write");
        }
        self.net.pump(SERVER);
    }

    /// Publishes `count` values of `len` bytes, and a flag after `flag_after_ms`. Runs until all
    /// devices have both, and checks the values.
    pub fn deliver(&mut self, count: usize, len: usize, flag_after_ms: u64) -> Delivery {
        let start_ms = self.net.now_ms;
        let (sent, lost) = (self.net.sent[SERVER], self.net.lost[SERVER]);
        self.publish("value", count, len);
        let early_ms = self.await_values("value", count, len, flag_after_ms);
        self.publish("flag", 1, 1);
        let flag_ms = self.await_values("flag", 1, 1, MAX_MS).expect("the flag");
        self.await_values("value", count, len, MAX_MS).expect("the values");
        Delivery {
            ms: early_ms.unwrap_or(self.net.now_ms - start_ms),
            flag_ms,
            sent: self.net.sent[SERVER] - sent,
            lost: self.net.lost[SERVER] - lost,
        }
    }

    /// Returns the time until all members have what was [published](Site::publish), if in time.
    pub fn await_values(
        &mut self,
        key: &str,
        count: usize,
        len: usize,
        max_ms: u64,
    ) -> Option<u64> {
        let has = |member: &Member, number: usize| {
            let value = member.host.view().get_shared(format!("{key}{number}").as_bytes());
            assert!(value.is_none_or(|it| it == vec![number as u8; len]), "a wrong value");
            value.is_some()
        };
        let start_ms = self.net.now_ms;
        for at in 0..self.net.processes.len() {
            for number in 0..count {
                while !has(&self.net.processes[at], number) {
                    if self.net.now_ms >= start_ms + max_ms {
                        return None;
                    }
                    self.run(STEP_MS);
                }
            }
        }
        Some(self.net.now_ms - start_ms)
    }

    /// Runs for some time. Returns the bytes per second that have passed for the server, and for
    /// the first download.
    pub fn speeds(&mut self, ms: u64) -> (u64, u64) {
        let passed = |net: &Network<Member>| {
            (net.sent[SERVER] - net.lost[SERVER], net.flows.first().map_or(0, |it| it.received))
        };
        let before = passed(&self.net);
        self.run(ms);
        let after = passed(&self.net);
        ((after.0 - before.0) * 1000 / ms, (after.1 - before.1) * 1000 / ms)
    }

    /// Runs for some time, and counts the failures.
    pub fn run(&mut self, ms: u64) {
        let count = self.seen.len();
        self.net.watch(ms, |at, member| {
            let (changes, before) = self.seen[at];
            if changes != member.host.member_change_count() {
                let has_failed = |id: &usize| member.state(*id) == Some(MemberState::Failed);
                let failed = (0..count).filter(has_failed).count();
                self.false_failures += failed.saturating_sub(before);
                self.seen[at] = (member.host.member_change_count(), failed);
            }
        });
    }
}

/// Returns the time for a load of 5 MB in small keys, beside which a download starts.
pub fn load_beside_download(seed: u64) -> u64 {
    let home = Bottleneck { speed: 2_500_000, queue_ms: 200, has_policer: false, trip_ms: 30 };
    let site = &mut Site::new(seed, 1, home);
    site.publish("row", 5_000, 1_000);
    site.run(500);
    site.start_tcp();
    500 + site.await_values("row", 5_000, 1_000, MAX_MS).expect("the rows")
}

/// Returns the bytes per second of the server and of TCP, once both have settled.
pub fn race_with_tcp(site: &mut Site, is_tcp_first: bool) -> (u64, u64) {
    const SETTLING_MS: u64 = 5_000;
    const RACE_MS: u64 = 30_000;
    let speed = site.net.link(SERVER).upload.expect("a bottleneck");
    let bytes = speed * (2 * SETTLING_MS + RACE_MS) / 1000;
    if is_tcp_first {
        site.start_tcp();
        site.run(SETTLING_MS);
    }
    site.publish("file", bytes.div_ceil(500_000) as usize, 500_000);
    if !is_tcp_first {
        site.run(SETTLING_MS);
        site.start_tcp();
    }
    site.run(SETTLING_MS);
    site.speeds(RACE_MS)
}

/// Returns the time for `megabytes` to each device, if each has a link of its own with 4 Mbit/s and
/// a round trip of 40 ms. A part of all datagrams is lost by chance.
pub fn load_with_random_loss(seed: u64, devices: usize, megabytes: usize, loss: f64) -> u64 {
    let wide = Bottleneck { speed: 1_000_000_000, queue_ms: 100, has_policer: false, trip_ms: 40 };
    let site = &mut Site::new(seed, devices, wide);
    for at in 1..=devices {
        site.net.link(at).download = Some(500_000);
        site.net.link(at).queue_ms = Some(100);
    }
    site.net.loss = Box::new(move |_, _| loss);
    site.publish("file", megabytes, 1_000_000);
    site.await_values("file", megabytes, 1_000_000, MAX_MS).expect("the files")
}

/// A link of 8 Mbit/s, whose modem has a long queue.
pub const MODEM: Bottleneck =
    Bottleneck { speed: 1_000_000, queue_ms: 300, has_policer: false, trip_ms: 30 };

/// The same speed behind a policer.
pub const FAST_POLICER: Bottleneck = Bottleneck { queue_ms: 20, has_policer: true, ..MODEM };

/// A provider limits a server to 1 Mbit/s.
pub const SLOW_POLICER: Bottleneck =
    Bottleneck { speed: 125_000, queue_ms: 80, has_policer: true, trip_ms: 20 };

/// A server at home has an uplink of 2 Mbit/s.
pub const HOME_UPLINK: Bottleneck =
    Bottleneck { speed: 250_000, queue_ms: 100, has_policer: false, trip_ms: 40 };

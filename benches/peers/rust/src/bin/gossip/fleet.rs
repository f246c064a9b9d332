//! One public server, which is the seed of many devices.

use crate::library::{Case, Library};
use crate::ours::Plasmid;
use crate::runs::{network, seconds};
use crate::simulated::datagrams::{Network, name, options};

/// A private address, which leads nowhere.
const PRIVATE: usize = 8_000;

/// A fleet is at rest once no card has changed for this long.
const REST_S: u64 = 30;
const MAX_REST_S: u64 = 1_800;
const IDLE_S: u64 = 60;

pub(crate) struct Fleet {
    /// The time from the last start until the last change of a card.
    pub(crate) rest_s: f64,
    /// What an idle device sends in a second.
    pub(crate) device_bytes: f64,
    /// What the server sends and receives in a second, for each idle device.
    pub(crate) server_bytes: f64,
    pub(crate) write_s: f64,
    pub(crate) death_s: f64,
    pub(crate) false_failures: usize,
}

pub(crate) fn run(case: Case, has_nat: bool, bytes_per_second: u64) -> Fleet {
    let network = &mut network::<Plasmid>(case, 1);
    network.add(Plasmid::start(0, case, network.now_ms));
    for at in 1..case.hosts {
        network.run(300);
        let mut options = options(at);
        options.bytes_per_second = bytes_per_second;
        if has_nat {
            network.link(at).has_nat = true;
            options.address = name(PRIVATE);
        }
        network.add(Plasmid::new(at, options, network.now_ms));
    }
    let mut false_failures = 0;
    let rest_s = come_to_rest(network, &mut false_failures);

    network.log = Some(Vec::new());
    watch(network, IDLE_S, &mut false_failures);
    let mut device_bytes = 0;
    let mut server_bytes = 0;
    for datagram in network.log.take().unwrap_or_default() {
        if datagram.from != 0 {
            device_bytes += datagram.bytes.len();
        }
        if datagram.from == 0 || datagram.to == 0 {
            server_bytes += datagram.bytes.len();
        }
    }
    let device_seconds = (case.hosts - 1) as f64 * IDLE_S as f64;

    network.processes[1].write_news();
    network.pump(1);
    let write_s = seconds(network.until(120_000, |host| host.has_news(1)));
    network.run(5_500);
    network.stop(2);
    Fleet {
        rest_s,
        device_bytes: device_bytes as f64 / device_seconds,
        server_bytes: server_bytes as f64 / device_seconds,
        write_s,
        death_s: seconds(network.until(120_000, |host| host.shows_failed(2))),
        false_failures,
    }
}

/// Runs for some seconds, and counts each drop in a host's number of live members.
fn watch(network: &mut Network<Plasmid>, time_s: u64, false_failures: &mut usize) {
    for _ in 0..time_s {
        let before = Vec::from_iter(network.processes.iter().map(Plasmid::live_count));
        network.run(1_000);
        for (host, before) in network.processes.iter().zip(before) {
            *false_failures += before.saturating_sub(host.live_count());
        }
    }
}

fn come_to_rest(network: &mut Network<Plasmid>, false_failures: &mut usize) -> f64 {
    let mut changed_s = 0;
    for now_s in 1..MAX_REST_S {
        let before = changes(network);
        watch(network, 1, false_failures);
        if changes(network) != before {
            changed_s = now_s;
        } else if now_s >= changed_s + REST_S {
            return changed_s as f64;
        }
    }
    f64::INFINITY
}

fn changes(network: &Network<Plasmid>) -> u64 {
    network.processes.iter().map(|it| it.member.host.member_change_count()).sum()
}

//! Transfers that share a link, long ones under random loss, and the work in a crowd. Only plasmid.

use crate::library::{Case, Library, Store};
use crate::ours::Plasmid;
use crate::runs::{network, processor_s, seconds};
use crate::simulated::datagrams::sharing::{
    FAST_POLICER, HOME_UPLINK, MODEM, SLOW_POLICER, Site, load_beside_download,
    load_with_random_loss, race_with_tcp,
};
use crate::simulated::datagrams::{Network, Process};

const SEEDS: u64 = 3;

fn median(figure: impl Fn(u64) -> f64) -> f64 {
    plasmid_peers::median((1..=SEEDS).map(figure))
}

pub(crate) fn print_shared_links() {
    println!("\n| Case | Result |\n|---|---|");
    let load_s = median(|seed| seconds(Some(load_beside_download(seed))));
    println!("| A download starts beside a load of 5 MB | {load_s:.1} s |");

    for (name, bottleneck) in
        [("with a queue of 300 ms", MODEM), ("behind a policer", FAST_POLICER)]
    {
        let is_tcp_first = bottleneck.has_policer;
        let (own, tcp) = race_with_tcp(&mut Site::new(1, 1, bottleneck), is_tcp_first);
        println!("| A load beside TCP, {name} | {} kB/s, and TCP {} |", own / 1000, tcp / 1000);
    }

    let dropped = median(|seed| {
        let delivery = Site::new(seed, 10, SLOW_POLICER).deliver(1, 500_000, 10_000);
        100.0 * delivery.lost as f64 / delivery.sent as f64
    });
    println!("| Ten members load through one policer | {dropped:.0} % are dropped |");

    let mut false_failures = 0;
    let runs = Vec::from_iter((1..=SEEDS).map(|seed| {
        let site = &mut Site::new(seed, 60, HOME_UPLINK);
        let delivery = site.deliver(1, 200_000, 10_000);
        false_failures += site.false_failures;
        delivery
    }));
    let megabytes = plasmid_peers::median(runs.iter().map(|it| it.sent as f64 / 1e6));
    let value_s = plasmid_peers::median(runs.iter().map(|it| seconds(Some(it.ms))));
    let flag_s = plasmid_peers::median(runs.iter().map(|it| seconds(Some(it.flag_ms))));
    let result =
        format!("{megabytes:.1} MB in {value_s:.0} s, and {false_failures} false failures");
    println!("| A server with 2 Mbit/s sends 12 MB to 60 devices | {result} |");
    println!("| A small flag meanwhile | {flag_s:.1} s |");
}

pub(crate) fn print_long_transfers() {
    println!(
        "\n| Random loss, % | 20 MB to one device, s | 2 MB to each of 30, s |\n|---|---|---|"
    );
    for percent in [0, 1, 5, 20, 30] {
        let [one, many] = [(1, 20), (30, 2)].map(|(devices, megabytes)| {
            let loss = f64::from(percent) / 100.0;
            median(|seed| seconds(Some(load_with_random_loss(seed, devices, megabytes, loss))))
        });
        println!("| {percent} | {one:.0} | {many:.0} |");
    }
}

pub(crate) fn print_crowds(case: Case) {
    println!("\n| Members | Case | Processor ms of one host |\n|---|---|---|");
    for hosts in [10, 100] {
        let ms = 1e3 * serve_joiners(Case { hosts, ..case });
        println!("| {hosts} | They join at once, and load 1 MB from this seed | {ms:.0} |");
    }
    for hosts in [100, 1_000] {
        let ms = 1e3 * lose_members(Case { hosts, ..case });
        println!("| {hosts} | All but three fail | {ms:.0} |");
    }
}

/// A host that counts the processor time of its calls.
struct Timed {
    host: Plasmid,
    seconds: f64,
}

impl Timed {
    fn start(at: usize, case: Case, now_ms: u64) -> Timed {
        Timed { host: Plasmid::start(at, case, now_ms), seconds: 0.0 }
    }

    fn time<T>(&mut self, call: impl FnOnce(&mut Plasmid) -> T) -> T {
        let start_s = processor_s();
        let result = call(&mut self.host);
        self.seconds += processor_s() - start_s;
        result
    }
}

impl Process for Timed {
    fn receive(&mut self, datagram: &[u8], from: usize, now_ms: u64) {
        self.time(|host| host.receive(datagram, from, now_ms));
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        self.time(|host| host.transmit(now_ms))
    }

    fn timeout_ms(&self) -> u64 {
        self.host.timeout_ms()
    }
}

fn serve_joiners(case: Case) -> f64 {
    let network = &mut network(case, 1);
    network.add(Timed::start(0, case, network.now_ms));
    network.run(5_000);
    for key in 0..1_000 {
        network.processes[0].host.set(&format!("key/{key}"), &"x".repeat(1_000), true);
    }
    join(network, 1..=case.hosts, case);
    network.processes[0].seconds
}

fn lose_members(case: Case) -> f64 {
    let network = &mut network(case, 1);
    join(network, 0..case.hosts, case);
    network.until(60_000, |it| it.host.knows(case.hosts)).expect("a cluster");
    (3..case.hosts).for_each(|at| network.stop(at));
    let before_s = network.processes[1].seconds;
    while network.processes[..3].iter().any(|it| it.host.live_count() > 3) {
        network.run(500);
    }
    network.processes[1].seconds - before_s
}

fn join(network: &mut Network<Timed>, addresses: impl Iterator<Item = usize>, case: Case) {
    for at in addresses {
        network.add(Timed::start(at, case, network.now_ms));
    }
    network.until(60_000, |it| it.host.member.is_ready()).expect("readiness");
}

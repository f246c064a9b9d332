//! Repeats the runs with several seeds, and prints their rows.

use crate::fleet;
use crate::library::{Case, Library, Line, Store};
use crate::ours::Plasmid;
use crate::runs::{self, Guest, Load, Run};

pub(crate) const CLUSTER: &[&str] = &[
    "Write, s",
    "Late writes",
    "Its bytes",
    "Idle bytes/s",
    "Death, s",
    "False failures",
    "Join, s",
    "Its KB",
    "Its processor ms",
    "Idle processor µs/s",
];

pub(crate) const TRANSFER: &[&str] = &["1 MB, s", "10,000 own keys, s", "10,000 shared keys, s"];

pub(crate) const STEADY: &[&str] =
    &["  Keys", "Writes/s", "Value", "Own, s", "Its KB/s", "Shared, s", "Its KB/s"];

pub(crate) const LINKS: &[&str] = &["Link, kB/s", "Queue, ms", "State, KB", "Seconds", "Its KB"];

pub(crate) const GUESTS: &[&str] = &["      The seventh member", "Median, s", "Nine in ten, s"];

pub(crate) const NAT: &[&str] = &[
    "                 Devices",
    "At rest, s",
    "Idle bytes/s",
    "Server, for each",
    "Write, s",
    "Death, s",
    "False failures",
];

const CASE: &[&str] = &["Hosts", "Loss, %", "Budget", "Delay, ms", " Library"];
/// More devices with a limit cannot load each other's cards within the default failure timeout.
const MAX_LIMITED_HOSTS: usize = 101;
const TRANSFER_SEEDS: u64 = 5;

pub(crate) fn head(columns: &[&str]) {
    let all = [CASE, columns].concat();
    let rule = Vec::from_iter(all.iter().map(|name| "-".repeat(name.chars().count())));
    println!("\n| {} |\n| {} |", all.join(" | "), rule.join(" | "));
}

fn row<L: Library>(case: Case, columns: &[&str], figures: &[String]) {
    let Case { hosts, loss_percent, budget, delay_ms, .. } = case;
    let budget = L::FIXED_BUDGET.unwrap_or(budget);
    let start = [
        hosts.to_string(),
        loss_percent.to_string(),
        budget.to_string(),
        delay_ms.to_string(),
        L::NAME.into(),
    ];
    for (name, cell) in CASE.iter().chain(columns).zip(start.iter().chain(figures)) {
        print!("| {cell:>0$} ", name.chars().count());
    }
    println!("|");
}

fn shown(value: f64, decimals: usize) -> String {
    if value.is_finite() { format!("{value:.decimals$}") } else { "late".into() }
}

fn median(values: impl Iterator<Item = f64>, decimals: usize) -> String {
    shown(plasmid_peers::median(values), decimals)
}

pub(crate) fn cluster<L: Library>(case: Case) {
    if let Some(reason) = L::refuses(case) {
        return row::<L>(case, CLUSTER, &[format!("SKIPPED: {reason}")]);
    }
    let seeds = if case.hosts > 64 { 1 } else { 3 };
    let runs = Vec::from_iter((1..=seeds).map(|seed| runs::cluster::<L>(case, seed)));
    let of = |figure: fn(&Run) -> f64, decimals| median(runs.iter().map(figure), decimals);
    let writes = || runs.iter().flat_map(|run| &run.writes_s).copied();
    let figures = [
        median(writes(), 3),
        format!("{} of {}", writes().filter(|it| it.is_infinite()).count(), writes().count()),
        of(|run| run.write_bytes, 0),
        of(|run| run.idle_bytes, 0),
        of(|run| run.death_s, 1),
        runs.iter().map(|run| run.false_failures).sum::<usize>().to_string(),
        of(|run| run.join_s, 2),
        of(|run| run.join_bytes / 1e3, 1),
        of(|run| run.join_processor_s * 1e3, 2),
        of(|run| run.idle_processor_s * 1e6, 0),
    ];
    row::<L>(case, CLUSTER, &figures);
}

pub(crate) fn transfer<L: Store>(case: Case) {
    let keys = |is_shared| {
        median((1..=TRANSFER_SEEDS).map(|seed| runs::many_keys::<L>(case, seed, is_shared)), 1)
    };
    let large = |seed| runs::large::<L>(case, seed, Line::default(), 1_000_000).seconds;
    let megabyte = median((1..=TRANSFER_SEEDS).map(large), 1);
    let shared = if L::HAS_SHARED_KEYS { keys(true) } else { "has none".into() };
    row::<L>(case, TRANSFER, &[megabyte, keys(false), shared]);
}

pub(crate) fn links<L: Store>(case: Case) {
    for (speed, queue_ms, total) in [(100_000, 50, 1_000_000), (2_000, 5_000, 100_000)] {
        let line = Line { speed: Some(speed), queue_ms: Some(queue_ms), delay_ms: 0 };
        let run = |seed| runs::large::<L>(case, seed, line, total);
        let runs = Vec::from_iter((1..=TRANSFER_SEEDS).map(run));
        let figures = [
            (speed / 1000).to_string(),
            queue_ms.to_string(),
            (total / 1000).to_string(),
            median(runs.iter().map(|run| run.seconds), 1),
            median(runs.iter().map(|run| run.bytes / 1e3), 0),
        ];
        row::<L>(case, LINKS, &figures);
    }
}

pub(crate) fn guests(case: Case) {
    let slow = Line { speed: Some(10_000), queue_ms: Some(5_000), delay_ms: 45 };
    let far = Line { delay_ms: 145, ..Line::default() };
    let guests = [
        ("none", None),
        ("10 kB/s, only reads", Some(Guest { line: slow, upload: None })),
        ("10 kB/s, writes 100 KB", Some(Guest { line: slow, upload: Some(100_000) })),
        ("150 ms away, writes 1 MB", Some(Guest { line: far, upload: Some(1_000_000) })),
    ];
    for (name, guest) in guests {
        let load = Load { keys: 500, per_second: 100, value_len: 40 };
        let (mut delays_s, _) = runs::steady(case, load, true, guest);
        delays_s.sort_by(f64::total_cmp);
        let [half, most] = [5, 9].map(|tenths| shown(delays_s[delays_s.len() * tenths / 10], 2));
        row::<Plasmid>(case, GUESTS, &[name.into(), half, most]);
    }
}

pub(crate) fn steady(case: Case) {
    for (keys, value_len) in [(1_000, 40), (20_000, 40), (60_000, 40), (20_000, 5)] {
        for per_second in [100, 400, 2_000] {
            let mut figures = vec![keys.to_string(), per_second.to_string(), value_len.to_string()];
            for is_shared in [false, true] {
                let (delays_s, bytes) =
                    runs::steady(case, Load { keys, per_second, value_len }, is_shared, None);
                figures.extend([median(delays_s.into_iter(), 2), shown(bytes / 1e3, 0)]);
            }
            row::<Plasmid>(case, STEADY, &figures);
        }
    }
}

pub(crate) fn nat(case: Case) {
    let kinds =
        [("public", false, 0), ("behind NAT", true, 0), ("behind NAT, 1,000 B/s", true, 1_000)];
    for (name, has_nat, bytes_per_second) in kinds {
        if bytes_per_second > 0 && case.hosts > MAX_LIMITED_HOSTS {
            let reason = "SKIPPED: so many need a longer failure timeout";
            row::<Plasmid>(case, NAT, &[name.into(), reason.into()]);
            continue;
        }
        let run = fleet::run(case, has_nat, bytes_per_second);
        let figures = [
            name.into(),
            shown(run.rest_s, 0),
            shown(run.device_bytes, 0),
            shown(run.server_bytes, 0),
            shown(run.write_s, 2),
            shown(run.death_s, 1),
            run.false_failures.to_string(),
        ];
        row::<Plasmid>(case, NAT, &figures);
    }
}

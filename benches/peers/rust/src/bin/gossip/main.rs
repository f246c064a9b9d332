//! Runs plasmid's gossiper, chitchat and foca on one simulated network.

use std::process::ExitCode;

use crate::chitchat::Chitchat;
use crate::foca::Foca;
use crate::library::{Case, Library};
use crate::ours::Plasmid;

mod chitchat;
mod fleet;
mod foca;
mod library;
mod ours;
mod runs;
mod sharing;
#[path = "../../../../../../tests/src"]
mod simulated {
    #[allow(dead_code, unused_imports, reason = "the tests use the rest")]
    pub(crate) mod datagrams;
}
mod tables;

const USUAL: Case =
    Case { hosts: 64, loss_percent: 0, budget: 1200, delay_ms: 10, timeout_ms: None };
const PARTS: [&str; 13] = [
    "hosts", "loss", "budget", "delay", "tuned", "transfer", "links", "shared", "long", "crowd",
    "steady", "guests", "nat",
];
const LIBRARIES: [&str; 3] = [Plasmid::NAME, Chitchat::NAME, Foca::NAME];

/// Returns the cases of a part, or the single case `HOSTS,LOSS,BUDGET,DELAY`.
fn cases(part: &str) -> Option<Vec<Case>> {
    Some(match part {
        "hosts" => [8, 64, 256, 1000].map(|hosts| Case { hosts, ..USUAL }).into(),
        "loss" => [10, 20, 30].map(|loss_percent| Case { loss_percent, ..USUAL }).into(),
        "budget" => [512, 8192, 65_507].map(|budget| Case { budget, ..USUAL }).into(),
        "delay" => [1, 100].map(|delay_ms| Case { delay_ms, ..USUAL }).into(),
        "tuned" => {
            let lan = Case { delay_ms: 1, timeout_ms: Some(1500), ..USUAL };
            vec![Case { hosts: 8, ..lan }, lan, Case { loss_percent: 30, ..lan }]
        }
        "steady" => [0, 5].map(|loss_percent| Case { hosts: 6, loss_percent, ..USUAL }).into(),
        "links" => vec![Case { hosts: 2, ..USUAL }],
        "shared" | "long" | "crowd" => vec![USUAL],
        "guests" => vec![Case { hosts: 6, delay_ms: 5, ..USUAL }],
        "nat" => [31, 101, 301].map(|hosts| Case { hosts, ..USUAL }).into(),
        "transfer" => {
            let all = [vec![USUAL], cases("loss")?, cases("budget")?, cases("delay")?].concat();
            all.into_iter().map(|case| Case { hosts: 2, ..case }).collect()
        }
        _ => {
            let [hosts, loss, budget, delay] = Vec::from_iter(part.split(',')).try_into().ok()?;
            vec![Case {
                hosts: hosts.parse().ok().filter(|it| (8..=1000).contains(it))?,
                loss_percent: loss.parse().ok().filter(|it| *it < 100)?,
                budget: budget.parse().ok().filter(|it| (512..=65_507).contains(it))?,
                delay_ms: delay.parse().ok().filter(|it| (1..=10_000).contains(it))?,
                ..USUAL
            }]
        }
    })
}

fn print(cases: &[Case], libraries: &[&str], is_transfer: bool) {
    tables::head(if is_transfer { tables::TRANSFER } else { tables::CLUSTER });
    for &case in cases {
        for &library in libraries {
            match (library, is_transfer) {
                (Plasmid::NAME, false) => tables::cluster::<Plasmid>(case),
                (Plasmid::NAME, true) => tables::transfer::<Plasmid>(case),
                // chitchat has no option for the budget.
                (Chitchat::NAME, _) if case.budget != USUAL.budget => {}
                (Chitchat::NAME, false) => tables::cluster::<Chitchat>(case),
                (Chitchat::NAME, true) => tables::transfer::<Chitchat>(case),
                (Foca::NAME, false) => tables::cluster::<Foca>(case),
                // foca holds no keys.
                _ => {}
            }
        }
    }
}

fn print_links(case: Case, libraries: &[&str]) {
    tables::head(tables::LINKS);
    if libraries.contains(&Plasmid::NAME) {
        tables::links::<Plasmid>(case);
    }
    if libraries.contains(&Chitchat::NAME) {
        tables::links::<Chitchat>(case);
    }
}

fn main() -> ExitCode {
    let words = Vec::from_iter(std::env::args().skip(1));
    let (libraries, parts): (Vec<_>, Vec<_>) =
        words.iter().map(String::as_str).partition(|word| LIBRARIES.contains(word));
    let libraries = if libraries.is_empty() { LIBRARIES.into() } else { libraries };
    let parts = if parts.is_empty() { PARTS.into() } else { parts };
    if let Some(wrong) = parts.iter().find(|part| cases(part).is_none()) {
        eprintln!("Unknown part: {wrong}. The parts are {PARTS:?} and {LIBRARIES:?}.");
        eprintln!(
            "A single case is HOSTS,LOSS,BUDGET,DELAY, from 8,0,512,1 to 1000,99,65507,10000."
        );
        return ExitCode::FAILURE;
    }
    for part in parts {
        let cases = cases(part).unwrap_or_default();
        match part {
            // The other libraries have no shared keys.
            "steady" => {
                tables::head(tables::STEADY);
                cases.into_iter().for_each(tables::steady);
            }
            "guests" => {
                tables::head(tables::GUESTS);
                cases.into_iter().for_each(tables::guests);
            }
            "nat" => {
                tables::head(tables::NAT);
                cases.into_iter().for_each(tables::nat);
            }
            "tuned" => print(&cases, &[Plasmid::NAME], false),
            "shared" => sharing::print_shared_links(),
            "long" => sharing::print_long_transfers(),
            "crowd" => sharing::print_crowds(cases[0]),
            "links" => print_links(cases[0], &libraries),
            _ => print(&cases, &libraries, part == "transfer"),
        }
    }
    ExitCode::SUCCESS
}

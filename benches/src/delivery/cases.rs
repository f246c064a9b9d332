//! The cases of the whole benchmark, and a single case from the command line.

use std::fs;
use std::path::Path;

use super::contest::{Load, Outcome, measure, measure_frozen};
use super::setup::{Language, Setup, System, positive};
use super::table::Tables;
use super::{Result, plot};

const RUNS: usize = 3;
/// The rates for 10 processes, each with the seconds of one run.
const SWEEP: [(f64, f64); 5] = [(3.0, 8.0), (20.0, 3.0), (200.0, 1.0), (1e3, 0.7), (5e4, 1.0)];
const FROZEN_SECONDS: f64 = 60.0;

/// Runs all cases, writes the plots to `directory`, and returns the tables.
pub(crate) fn all_cases(directory: &Path) -> Result<String> {
    let mut tables = Tables::default();
    for (writers, file) in [(1, "delivery-1-writer.svg"), (10, "delivery-10-writers.svg")] {
        let plain = Setup { writers, ..Setup::DEFAULT };
        let secret = Setup { has_secret: true, ..plain };
        let hidden = Setup { listeners: Some(1), ..plain };
        let setups = [&all_systems(plain)[..], &both_maps(secret), &both_maps(hidden)].concat();
        let mut sweep = Vec::new();
        for (rate, seconds) in SWEEP {
            let outcomes = run(&setups, rate, seconds)?;
            tables.add_delivery(rate, &outcomes);
            sweep.push((rate, outcomes));
        }
        fs::write(directory.join(file), plot::svg(&all_systems(plain), &sweep))?;
        eprintln!("{}", directory.join(file).display());
    }
    for language in [Language::Python, Language::JavaScript] {
        let [own, shared, redis, ..] = all_systems(Setup { language, ..Setup::DEFAULT });
        tables.add_delivery(200.0, &run(&[own, shared, redis], 200.0, 1.5)?);
    }
    let large = all_systems(Setup { processes: 50, ..Setup::DEFAULT });
    tables.add_delivery(100.0, &run(&large, 100.0, 1.5)?);

    let filled = |size| both_maps(Setup { processes: 2, size, is_filled: true, ..Setup::DEFAULT });
    tables.add_calls(&run(&[filled(10_000), filled(100_000)].concat(), 5e4, 1.5)?);

    for setup in both_maps(Setup::DEFAULT) {
        eprintln!("delivery: {}, one frozen reader ...", setup.label());
        tables.add_frozen(&measure_frozen(setup, FROZEN_SECONDS)?);
    }
    Ok(tables.to_string())
}

fn run(setups: &[Setup], rate: f64, seconds: f64) -> Result<Vec<Outcome>> {
    let Setup { language, processes, writers, .. } = setups[0];
    eprintln!("delivery: {}, processes={processes} writers={writers} rate={rate}", language.name());
    measure(setups, Load { rate, seconds, runs: RUNS })
}

fn both_maps(setup: Setup) -> [Setup; 2] {
    [false, true].map(|is_shared| Setup { is_shared, ..setup })
}

fn all_systems(setup: Setup) -> [Setup; 5] {
    let ([own, shared], with) = (both_maps(setup), |system| Setup { system, ..setup });
    [own, shared, with(System::Redis), with(System::Nats), with(System::Tcp)]
}

/// Whether `word` is a list of systems, such as `plasmid,redis`, and not the name of a workload.
pub(crate) fn names_systems(word: &str) -> bool {
    word.contains(',') || System::named(word).is_ok()
}

/// Runs one case for each of `systems`, and prints the tables.
pub(crate) fn one_case(systems: &str, options: &[&str]) -> Result<()> {
    let (mut load, mut is_frozen) = (Load { rate: 1_000.0, seconds: 2.0, runs: 1 }, false);
    let mut words = Vec::new();
    for &option in options {
        match option.split_once('=') {
            Some(("rate", _)) => load.rate = positive(option)?,
            Some(("seconds", _)) => load.seconds = positive(option)?,
            Some(("runs", _)) => load.runs = positive(option)?,
            None if option == "frozen" => is_frozen = true,
            _ => words.push(option),
        }
    }
    let setup_of = |name| {
        let setup = Setup::parse(&[&words[..], &[&format!("system={name}")]].concat())?;
        // Only nodes have these options.
        let other = Setup { is_shared: false, has_secret: false, listeners: None, ..setup };
        Ok(if setup.system == System::Plasmid { setup } else { other })
    };
    let setups = systems.split(',').map(setup_of).collect::<Result<Vec<_>>>()?;
    let mut tables = Tables::default();
    if is_frozen {
        let is_scheduled = options.iter().any(|o| o.starts_with("rate=") || o.starts_with("runs="));
        match setups[..] {
            [
                setup @ Setup {
                    system: System::Plasmid, language: Language::Rust, writers: 1, ..
                },
            ] if setup.processes >= 3 && !is_scheduled => {
                tables.add_frozen(&measure_frozen(setup, load.seconds)?);
            }
            _ => {
                let needs = "only plasmid in Rust, one writer, 3 or more processes";
                return Err(format!("frozen takes {needs}, and neither rate nor runs").into());
            }
        }
    } else {
        let outcomes = measure(&setups, load)?;
        tables.add_delivery(load.rate, &outcomes);
        tables.add_calls(&outcomes);
    }
    println!("{tables}");
    Ok(())
}

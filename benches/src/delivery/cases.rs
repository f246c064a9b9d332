//! The cases of the whole benchmark, and a single case from the command line.

use std::path::Path;

use super::contest::{Contest, Load, measure};
use super::setup::{Language, Setup, System, positive};
use super::table::Rows;
use super::{Result, plot};

const RUNS: usize = 3;
/// The numbers of processes and of writers.
const FLEETS: [(usize, usize); 9] =
    [(2, 1), (2, 2), (10, 1), (10, 3), (10, 10), (50, 1), (50, 50), (100, 3), (100, 100)];
/// The rates, each with the seconds of one run. A sweep ends when Redis takes `SATURATED`.
const SWEEP: [(f64, f64); 6] =
    [(3.0, 2.0), (200.0, 0.4), (2e3, 0.3), (1e4, 0.3), (5e4, 0.3), (2e5, 0.2)];
const SATURATED: f64 = 2e6;
/// The numbers of machines, and of all their processes.
const SPREAD: [(usize, usize); 6] = [(2, 2), (4, 4), (8, 8), (4, 24), (24, 24), (1, 50)];

/// Runs all cases, writes the plots to `directory`, and returns the table.
pub(crate) fn all_cases(directory: &Path) -> Result<String> {
    let mut rows = Rows::default();
    for (processes, writers) in FLEETS {
        let plain = Setup { processes, writers, ..Setup::DEFAULT };
        let systems = &all_systems(plain)[..];
        let mut contest =
            Contest::start(&[systems, &both_maps(Setup { has_secret: true, ..plain })].concat())?;
        let mut sweep = Vec::new();
        for (rate, seconds) in SWEEP {
            eprintln!("delivery: processes={processes} writers={writers} rate={rate}");
            let outcomes = contest.measure(Load { rate, seconds, runs: RUNS });
            rows.add(rate, &outcomes);
            let redis = outcomes.iter().find(|one| one.setup.system == System::Redis);
            let is_last = redis.and_then(|one| one.get("median")).is_none_or(|it| it > SATURATED);
            sweep.push((rate, outcomes));
            // At the lowest rates, the processes are cold.
            if is_last && sweep.len() > 2 {
                break;
            }
        }
        contest.finish()?;
        let file = directory.join(format!("delivery-{writers}-of-{processes}.svg"));
        plot::draw(&file, systems, &sweep)?;
    }
    for (machines, processes) in SPREAD {
        let setup = Setup { machines, processes, writers: processes, ..Setup::DEFAULT };
        let tcp = Setup { system: System::Tcp, ..setup };
        let mut contest = Contest::start(&[&all_systems(setup)[..], &[tcp]].concat())?;
        for rate in if machines == 1 { [2e3, 4e3, 8e3] } else { [200.0, 700.0, 2e3] } {
            eprintln!("delivery: machines={machines} processes={processes} rate={rate}");
            rows.add(rate, &contest.measure(Load { rate, seconds: 1.0, runs: RUNS }));
        }
        contest.finish()?;
    }
    for language in [Language::Python, Language::JavaScript] {
        let setups = all_systems(Setup { language, ..Setup::DEFAULT });
        let load = Load { rate: 200.0, seconds: 1.5, runs: RUNS };
        eprintln!("delivery: {}", language.name());
        rows.add(load.rate, &measure(&setups, load)?);
    }
    Ok(rows.to_string())
}

fn both_maps(setup: Setup) -> [Setup; 2] {
    [false, true].map(|is_shared| Setup { is_shared, ..setup })
}

fn all_systems(setup: Setup) -> [Setup; 3] {
    let [own, shared] = both_maps(setup);
    [own, shared, Setup { system: System::Redis, ..setup }]
}

/// Runs one case for each of `systems`, and prints the table.
pub(crate) fn one_case(systems: &str, options: &[&str]) -> Result<()> {
    let mut load = Load { rate: 1_000.0, seconds: 2.0, runs: 1 };
    let mut words = Vec::new();
    for &option in options {
        match option.split_once('=') {
            Some(("rate", _)) => load.rate = positive(option)?,
            Some(("seconds", _)) => load.seconds = positive(option)?,
            Some(("runs", _)) => load.runs = positive(option)?,
            _ => words.push(option),
        }
    }
    let setup_of = |name| {
        let setup = Setup::parse(&[&words[..], &[&format!("system={name}")]].concat())?;
        // Only nodes have these options.
        let other = Setup { is_shared: false, has_secret: false, ..setup };
        Ok(if setup.system == System::Plasmid { setup } else { other })
    };
    let setups = systems.split(',').map(setup_of).collect::<Result<Vec<_>>>()?;
    let mut rows = Rows::default();
    rows.add(load.rate, &measure(&setups, load)?);
    println!("{rows}");
    Ok(())
}

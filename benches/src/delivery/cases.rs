//! The cases of the whole benchmark, and a single case from the command line.

use std::fs;
use std::path::Path;

use super::contest::{Contest, Load, Outcome, measure, measure_frozen};
use super::setup::{Language, Setup, System, positive};
use super::table::Tables;
use super::{Result, plot};

const RUNS: usize = 3;
/// The numbers of processes and of writers.
const FLEETS: [(usize, usize); 9] =
    [(2, 1), (2, 2), (10, 1), (10, 3), (10, 10), (50, 1), (50, 50), (100, 3), (100, 100)];
/// The rates, each with the seconds of one run. A sweep ends when Redis takes `SATURATED`.
const SWEEP: [(f64, f64); 6] =
    [(3.0, 2.0), (200.0, 0.4), (2e3, 0.3), (1e4, 0.3), (5e4, 0.3), (2e5, 0.2)];
const SATURATED: f64 = 2e6;
/// About twice the rate at which ten writers saturate two cores.
const OVERLOAD: f64 = 1e5;
const FROZEN_SECONDS: f64 = 60.0;

/// Runs all cases, writes the plots to `directory`, and returns the tables.
pub(crate) fn all_cases(directory: &Path) -> Result<String> {
    let mut tables = Tables::default();
    for (processes, writers) in FLEETS {
        let plain = Setup { processes, writers, ..Setup::DEFAULT };
        let systems = &all_systems(plain)[..];
        let mut contest =
            Contest::start(&[systems, &both_maps(Setup { has_secret: true, ..plain })].concat())?;
        let mut sweep = Vec::new();
        for (rate, seconds) in SWEEP {
            eprintln!("delivery: processes={processes} writers={writers} rate={rate}");
            let outcomes = contest.measure(Load { rate, seconds, runs: RUNS });
            tables.add_delivery(rate, &outcomes);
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
        fs::write(file, plot::svg(systems, &sweep))?;
    }
    for language in [Language::Python, Language::JavaScript] {
        let setups = all_systems(Setup { language, ..Setup::DEFAULT });
        tables.add_delivery(200.0, &run(&setups, 200.0, 1.5)?);
    }

    let filled = |size| both_maps(Setup { processes: 2, size, is_filled: true, ..Setup::DEFAULT });
    tables.add_calls(&run(&[filled(10_000), filled(100_000)].concat(), 5e4, 1.5)?);

    for (processes, rate) in [(10, 1e4), (20, 2e3), (50, 2e3)] {
        let busy = Setup {
            processes,
            writers: processes,
            size: 10_000,
            is_filled: true,
            ..Setup::DEFAULT
        };
        tables.add_calls(&run(&both_maps(busy), rate, 0.5)?);
    }

    let overloaded = both_maps(Setup { processes: 12, writers: 10, ..Setup::DEFAULT });
    let tight = both_maps(Setup::DEFAULT).map(|setup| (setup, f64::INFINITY));
    for (setup, rate) in tight.into_iter().chain(overloaded.map(|setup| (setup, OVERLOAD))) {
        eprintln!("delivery: {}, one frozen reader ...", setup.label());
        tables.add_frozen(&measure_frozen(setup, rate, FROZEN_SECONDS)?);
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

fn all_systems(setup: Setup) -> [Setup; 3] {
    let [own, shared] = both_maps(setup);
    [own, shared, Setup { system: System::Redis, ..setup }]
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
        let has_rate = options.iter().any(|option| option.starts_with("rate="));
        let rate = if has_rate { load.rate } else { f64::INFINITY };
        match setups[..] {
            [setup @ Setup { system: System::Plasmid, language: Language::Rust, .. }]
                if setup.processes >= setup.writers + 2 && load.runs == 1 =>
            {
                tables.add_frozen(&measure_frozen(setup, rate, load.seconds)?);
            }
            _ => return Err("frozen takes only plasmid in Rust, two readers and one run".into()),
        }
    } else {
        let outcomes = measure(&setups, load)?;
        tables.add_delivery(load.rate, &outcomes);
        tables.add_calls(&outcomes);
    }
    println!("{tables}");
    Ok(())
}

//! Benchmarks of plasmid. `benches/README.md` describes them.

use std::env;
use std::error::Error;
use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::thread::available_parallelism;

mod callgrind;
mod check;
mod clock;
mod cluster;
mod confirm;
mod contest;
mod costs;
mod delivery;
mod input;
mod ours;
mod paper;
mod requests;
mod resident;
mod rounds;
mod stores;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words[..] {
        // The first nine subcommands are for the benchmark's own child processes.
        ["ours"] => ours::serve(),
        ["cluster", system] => cluster::serve(system),
        ["node", id] => cluster::node(id),
        ["clients", name, count] => cluster::clients(name, count),
        ["subscriber", id] => cluster::subscriber(id),
        ["delivery-cluster", ref setup @ ..] => delivery::cluster(setup),
        ["delivery-member", number, ref setup @ ..] => delivery::member(number, setup),
        ["confirm-cluster", size] => confirm::cluster(size),
        ["confirm-member"] => confirm::member(),
        ["delivery", systems, ref options @ ..] if delivery::names_systems(systems) => {
            delivery::one_case(systems, options)
        }
        ["check"] => check::run(false),
        ["check", "update"] => check::run(true),
        _ => report(&words),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// Runs the workloads in `only`, or all if it is empty, and prints the results.
fn report(only: &[&str]) -> Result<(), Box<dyn Error>> {
    let has_own_table =
        |name: &&str| ["confirm", "costs", "delivery", "paper", "places"].contains(name);
    let workloads: Vec<&str> = only.iter().copied().filter(|name| !has_own_table(name)).collect();
    let (mut all, before) = (String::new(), load());
    // The file is written after each part, so that an interrupted run loses nothing.
    let mut report = |part: String| {
        println!("{part}\n");
        all += &format!("{part}\n\n");
        fs::write(results_dir()?.join("results.md"), &all).map_err(Box::<dyn Error>::from)
    };
    if only.is_empty() || !workloads.is_empty() {
        report(contest::run(&workloads, &results_dir()?)?.to_string())?;
    }
    if only.is_empty() || only.contains(&"delivery") {
        report(delivery::all_cases(&results_dir()?)?)?;
    }
    if only.is_empty() || only.contains(&"places") {
        report(places()?)?;
    }
    if only.is_empty() || only.contains(&"confirm") {
        report(confirm::table()?)?;
    }
    if only.is_empty() || only.contains(&"paper") {
        report(paper::run(&results_dir()?)?)?;
    }
    if only.is_empty() || only.contains(&"costs") {
        report(costs::run()?)?;
    }
    report(format!("Load of the machine: {before} before, {} after.", load()))?;
    Ok(())
}

/// Runs `places.py`, and returns its tables.
fn places() -> Result<String, Box<dyn Error>> {
    let mut command = Command::new("python3");
    command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("places.py")).arg(env::current_exe()?);
    let output = command.stderr(Stdio::inherit()).output()?;
    if !output.status.success() {
        return Err("places.py has failed: see benches/README.md".into());
    }
    Ok(String::from_utf8(output.stdout)?)
}

/// Describes the one-minute load average and the CPU count. The benchmark itself uses one CPU. If
/// the rest are busy too, the timings are unreliable.
fn load() -> String {
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let processors = available_parallelism().map_or(1, NonZero::get);
    format!("{} on {processors} processors", load.split(' ').next().unwrap_or_default())
}

/// Creates and returns the results directory, `target/bench`.
fn results_dir() -> Result<PathBuf, Box<dyn Error>> {
    let program = env::current_exe()?;
    let directory = program.ancestors().nth(2).unwrap_or(Path::new("target")).join("bench");
    fs::create_dir_all(&directory)?;
    Ok(directory)
}

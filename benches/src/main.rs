//! Benchmarks of plasmid. `benches/README.md` describes them.

use std::env;
use std::error::Error;
use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread::available_parallelism;

mod callgrind;
mod check;
mod clock;
mod cluster;
mod contest;
mod delivery;
mod input;
mod ours;
mod paper;
mod process;
mod requests;
mod resident;
mod rounds;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words[..] {
        // The first five subcommands are for the benchmark's own child processes.
        ["ours"] => ours::serve(),
        ["cluster", system] => cluster::serve(system),
        ["node", id] => cluster::node(id),
        ["delivery-cluster", ref setup @ ..] => delivery::cluster(setup),
        ["delivery-member", number, ref setup @ ..] => delivery::member(number, setup),
        ["delivery", systems, ref options @ ..] => delivery::one_case(systems, options),
        ["check", sizes] => check::run(sizes, false),
        ["check", sizes, "update"] => check::run(sizes, true),
        [name] => report(name),
        _ => Err("name one benchmark: see benches/README.md".into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// Runs one benchmark, and prints its tables.
fn report(name: &str) -> Result<(), Box<dyn Error>> {
    let before = load();
    let tables = match name {
        "chitchat" => contest::chitchat(),
        "delivery" => delivery::all_cases(&plots_dir()?)?,
        "node" => contest::clusters(),
        "paper" => paper::run(&plots_dir()?)?,
        _ => return Err(format!("unknown benchmark {name:?}: see benches/README.md").into()),
    };
    println!("{tables}\n\nLoad of the machine: {before} before, {} after.", load());
    Ok(())
}

/// Describes the one-minute load average and the CPU count. The benchmark itself uses one CPU. If
/// the rest are busy too, the timings are unreliable.
fn load() -> String {
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let processors = available_parallelism().map_or(1, NonZero::get);
    format!("{} on {processors} processors", load.split(' ').next().unwrap_or_default())
}

/// Creates and returns the directory for plots, `target/bench`.
fn plots_dir() -> Result<PathBuf, Box<dyn Error>> {
    let program = env::current_exe()?;
    let directory = program.ancestors().nth(2).unwrap_or(Path::new("target")).join("bench");
    fs::create_dir_all(&directory)?;
    Ok(directory)
}

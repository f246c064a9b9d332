//! Benchmarks of plasmid. `benches/README.md` describes them.

use std::env;
use std::process::ExitCode;

mod check;
mod counting;
mod delivery;
mod error;
mod growth;
mod hosts;
mod input;
mod membership;
mod paper;
mod workloads;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words[..] {
        // The first three subcommands are for the child processes of the benchmarks.
        ["workload", name] => workloads::run(name),
        ["node", id] => membership::run(id),
        ["delivery-member", number, ref setup @ ..] => delivery::member::serve(number, setup),
        ["check", sizes] => check::run(sizes, false),
        ["check", sizes, "update"] => check::run(sizes, true),
        ["paper", directory] => paper::run(directory.as_ref()),
        _ => Err("unknown arguments: see benches/README.md".into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

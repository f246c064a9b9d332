//! The command `plasmid`.

#![forbid(unsafe_code)]

mod agent;
mod flags;

use std::error::Error;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

/// Reads, writes and diagnoses a plasmid cluster.
#[derive(Debug, Parser)]
#[command(name = "plasmid", version)]
struct Program {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a long-lived node, as a seed and keeper of the shared keys
    Agent(agent::Args),
}

fn run() -> Result<(), Box<dyn Error>> {
    let matches = flags::add(Program::command()).get_matches();
    let settings = flags::settings(matches.subcommand().map_or(&matches, |(_, own)| own))?;
    match Program::from_arg_matches(&matches)?.command {
        Command::Agent(args) => agent::run(args, settings.into()),
    }
}

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("plasmid: {error}");
            ExitCode::from(2)
        }
    }
}

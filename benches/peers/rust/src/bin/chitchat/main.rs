//! Compares the core of plasmid with chitchat.
//!
//! The program starts itself for each cell of its table, so that no heap affects another.

use std::env;
use std::process::{Command, Stdio};

use anyhow::{Result, bail, ensure};

use crate::cases::{cold_sync, memory, newest, repeat, rounds, sets, spread};
use crate::library::{Library, Variant};

mod cases;
mod chitchat;
#[path = "../../../../../src/hosts.rs"]
mod hosts;
#[path = "../../../../../src/input.rs"]
mod input;
mod library;
mod ours;

/// The title of a row, and the function that measures a cell.
type Row = (&'static str, fn() -> Result<String>);

fn rows<L: Library>() -> Vec<Row> {
    vec![
        ("set, without history", || repeat(sets::<L>)),
        ("cold sync, one entry", || repeat(|| cold_sync::<L>(Variant::Plain))),
        ("the same, both in datagrams", || repeat(|| cold_sync::<L>(Variant::Datagrams))),
        ("the same, on a compressed stream", || repeat(|| cold_sync::<L>(Variant::Compressed))),
        ("a round in sync, 10 participants", || repeat(|| rounds::<L>(10, 0))),
        ("a round in sync, 1,000 participants", || repeat(|| rounds::<L>(1_000, 0))),
        ("a round in sync, 10,000 participants", || repeat(|| rounds::<L>(10_000, 0))),
        ("a round, 10 of 1,000 changed", || repeat(|| rounds::<L>(1_000, 10))),
        ("a round that brings the newest 10 of 100,000 keys", || repeat(newest::<L>)),
        ("memory of an entry of 16 bytes", memory::<L>),
        ("128 hosts converge", spread::<L>),
    ]
}

fn cell(library: &str, row: usize) -> Result<String> {
    let mut command = Command::new(env::current_exe()?);
    let output = command.args([library, &row.to_string()]).stderr(Stdio::inherit()).output()?;
    ensure!(output.status.success(), "{command:?} has failed");
    Ok(String::from_utf8(output.stdout)?)
}

fn main() -> Result<()> {
    let (ours, theirs) = (rows::<ours::Plasmid>(), rows::<chitchat::Chitchat>());
    match &Vec::from_iter(env::args().skip(1))[..] {
        [] => {
            println!("| case | plasmid | chitchat |\n|---|---|---|");
            for (row, (title, _)) in ours.iter().enumerate() {
                println!("| {title} | {} | {} |", cell("plasmid", row)?, cell("chitchat", row)?);
            }
        }
        [library, row] => {
            let rows = if library == "plasmid" { ours } else { theirs };
            let (_, measure) = rows[row.parse::<usize>()?];
            print!("{}", measure()?);
        }
        _ => bail!("start this program without arguments"),
    }
    Ok(())
}

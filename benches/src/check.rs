//! `bench check`: compares sizes and instruction counts with those in `baseline.json`.

use std::collections::BTreeMap;
use std::error::Error;
use std::process::Command;
use std::{env, fs};

use crate::workloads;

const BASELINE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/baseline.json");

type Figures = BTreeMap<String, u64>;

/// Fails if a figure is over a tenth above its baseline. The file `sizes` has the output of
/// `size.sh`. With `update`, first saves the figures in the baseline.
pub(crate) fn run(sizes: &str, update: bool) -> Result<(), Box<dyn Error>> {
    let mut figures = parse_sizes(&fs::read_to_string(sizes)?)?;
    for (workload, _) in workloads::ALL {
        let Some(count) = instructions(workload)? else { break };
        figures.insert(format!("instructions of {workload}"), count);
    }
    let mut baseline: Figures = serde_json::from_str(&fs::read_to_string(BASELINE)?)?;
    if update {
        // A figure that this machine cannot measure keeps its baseline.
        baseline.extend(figures.clone());
        fs::write(BASELINE, serde_json::to_string_pretty(&baseline)? + "\n")?;
    }
    let mut risen = Vec::new();
    for (name, value) in figures {
        let before = *baseline.get(&name).ok_or(format!("{name:?} is not in {BASELINE}"))?;
        let percent = (value as f64 / before as f64 - 1.0) * 100.0;
        println!("{value:>10} {name:42} {percent:+6.1} %");
        if value > before + before / 10 {
            risen.push(name);
        }
    }
    if risen.is_empty() {
        return Ok(());
    }
    Err(format!(
        "These are over a tenth above {BASELINE}: {risen:?}. If this is intended, run \
         `make bench-check UPDATE=1`."
    )
    .into())
}

/// Counts the instructions of a workload with callgrind. The counts are reproducible, so they
/// reveal changes that timing noise would hide. Returns `None` if valgrind is not installed.
fn instructions(workload: &str) -> Result<Option<u64>, Box<dyn Error>> {
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--callgrind-out-file=/dev/null"])
        .arg("--toggle-collect=*counting::counted*")
        .arg(env::current_exe()?)
        .args(["workload", workload])
        .output();
    let Ok(output) = output else {
        eprintln!("SKIPPED: valgrind is missing, so no instructions are counted");
        return Ok(None);
    };
    let messages = String::from_utf8_lossy(&output.stderr);
    let count =
        messages.lines().find_map(|line| line.split_once("Collected :")?.1.trim().parse().ok());
    match count {
        Some(count) if output.status.success() && count > 0 => Ok(Some(count)),
        _ => Err(format!("callgrind counted no instructions for {workload:?}:\n{messages}").into()),
    }
}

/// Parses lines such as `4000000 bytes of libplasmid.so`.
fn parse_sizes(text: &str) -> Result<Figures, Box<dyn Error>> {
    let mut sizes = Figures::new();
    for line in text.lines() {
        let (size, name) = line.split_once(' ').ok_or(format!("{line:?} is not a size"))?;
        sizes.insert(name.to_owned(), size.parse()?);
    }
    Ok(sizes)
}

//! `bench check`: compares sizes and instruction counts with those in `baseline.json`.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;

use crate::callgrind;

const BASELINE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/baseline.json");

/// The requests to `bench ours` whose instructions are counted.
const WORKLOADS: [&str; 7] = [
    "set on",
    "set off",
    "set shared",
    "sync plain",
    "delta encode",
    "delta decode",
    "delta apply",
];

type Figures = BTreeMap<String, u64>;

/// Fails if a figure is over a tenth above its baseline. The file `sizes` has the output of
/// `size.sh`. With `update`, first saves the figures in the baseline.
pub(crate) fn run(sizes: &str, update: bool) -> Result<(), Box<dyn Error>> {
    let mut figures = parse_sizes(&fs::read_to_string(sizes)?)?;
    for request in WORKLOADS {
        let Some(count) = callgrind::count(request)? else { break };
        figures.insert(format!("instructions of {request}"), count);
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
        println!("{value:>10} {name:30} {percent:+6.1} %");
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

/// Parses lines such as `4000000 bytes of libplasmid.so`.
fn parse_sizes(text: &str) -> Result<Figures, Box<dyn Error>> {
    let mut sizes = Figures::new();
    for line in text.lines() {
        let (size, name) = line.split_once(' ').ok_or(format!("{line:?} is not a size"))?;
        sizes.insert(name.to_owned(), size.parse()?);
    }
    Ok(sizes)
}

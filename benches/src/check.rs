//! `bench check`: compares instruction counts with those in `instructions.json`.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::path::Path;

use crate::callgrind;

/// The names in the baseline, each with the request to `bench ours` whose instructions are counted.
const WORKLOADS: [(&str, &str); 7] = [
    ("w1 on", "set on"),
    ("w1 off", "set off"),
    ("w2 plain", "sync plain"),
    ("w7 encode", "delta encode"),
    ("w7 decode", "delta decode"),
    ("w7 apply", "delta apply"),
    ("w11 set", "set shared"),
];

/// The maximum ratio of a count to its baseline. It allows for differences between compilers.
const MAX_GROWTH: f64 = 1.05;

/// Compares the counts with the baseline. With `update`, first saves them as the new baseline.
pub(crate) fn run(update: bool) -> Result<(), Box<dyn Error>> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("instructions.json");
    let mut counts = BTreeMap::new();
    for (name, request) in WORKLOADS {
        let Some(count) = callgrind::count(request)? else { return Ok(()) };
        counts.insert(name, count);
    }
    if update {
        fs::write(&file, serde_json::to_string_pretty(&counts)? + "\n")?;
    }
    let baseline: BTreeMap<String, u64> = serde_json::from_str(&fs::read_to_string(&file)?)?;
    let mut grown = Vec::new();
    for (name, count) in counts {
        let before = *baseline.get(name).ok_or(format!("{name:?} is not in the file"))?;
        let ratio = count as f64 / before as f64;
        println!("{name:10} {count:>12} instructions, {:+.2} %", (ratio - 1.0) * 100.0);
        if ratio > MAX_GROWTH {
            grown.push(name);
        }
    }
    if grown.is_empty() {
        return Ok(());
    }
    Err(format!(
        "{grown:?} takes over 5 % more instructions than in {}. If this is intended, run \
         `make bench-check UPDATE=1`.",
        file.display()
    )
    .into())
}

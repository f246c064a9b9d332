//! `bench`: runs each workload on plasmid and on other libraries, and checks the results against
//! performance targets.

mod bindings;
mod contention;
mod contestant;
mod faults;
mod fleets;
mod node;
mod plots;
mod rounds;
mod sealing;
mod shared;
mod state;
mod stores;
mod table;

use std::error::Error;
use std::path::Path;

pub(crate) use plots::Plots;
pub(crate) use table::Rows;

/// A function that runs a workload, and adds its results to the table and the plots.
type Workload = fn(&mut Rows, &mut Plots) -> Result<(), Box<dyn Error>>;

/// The workloads, by the name used in `make bench ONLY=...`.
const WORKLOADS: [(&str, Workload); 13] = [
    ("w1", state::writing),
    ("w2", rounds::cold_sync),
    ("w3", rounds::steady_state),
    ("w5", fleets::fleets),
    ("w6", state::memory),
    ("w7", state::coding),
    ("w8", state::newest),
    ("w9", bindings::bindings),
    ("w10", contention::calls),
    ("w11", shared::shared),
    ("w12", sealing::sealing),
    ("stores", stores::stores),
    ("node", node::clusters),
];

/// Runs the workloads named in `only`, or all if it is empty. Writes the plots to `directory`.
pub(crate) fn run(only: &[&str], directory: &Path) -> Result<Rows, Box<dyn Error>> {
    // W3 and W4 share their processes, so either name runs both.
    let only: Vec<&str> = only.iter().map(|&name| if name == "w4" { "w3" } else { name }).collect();
    if let Some(unknown) = only.iter().find(|only| WORKLOADS.iter().all(|(name, _)| name != *only))
    {
        return Err(format!("unknown workload: {unknown:?}").into());
    }
    let (mut rows, mut plots) = (Rows::default(), Plots::default());
    for (name, workload) in WORKLOADS {
        if only.is_empty() || only.contains(&name) {
            eprintln!("{name} ...");
            workload(&mut rows, &mut plots)?;
        }
    }
    plots.draw(directory)?;
    Ok(rows)
}

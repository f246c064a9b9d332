//! The child processes under test. Each answers a request, such as `set on`, with a line of JSON.

use std::collections::BTreeMap;
use std::env;
use std::process::Command;

use crate::clock::median;
use crate::process::{Pipe, isolated};

/// The number of measured runs per workload. An extra run first warms up caches.
const RUNS: usize = 5;

/// A program under test: plasmid's core, its nodes, or another system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Program {
    Ours,
    Chitchat,
    Nodes,
    Serf,
}

impl Program {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Program::Ours | Program::Nodes => "plasmid",
            Program::Chitchat => "chitchat",
            Program::Serf => "Serf",
        }
    }

    /// Returns the command that starts this program, at the path where `make bench` builds it.
    fn command(self) -> Command {
        let here = env::current_exe().unwrap_or_default();
        match self {
            Program::Ours => {
                let mut command = Command::new(here);
                command.arg("ours");
                command
            }
            Program::Chitchat => Command::new(here.with_file_name("plasmid-peers")),
            Program::Nodes | Program::Serf => {
                let mut command = isolated();
                command.arg(here).args(["cluster", self.name()]);
                command
            }
        }
    }
}

/// The results of one run, by JSON key.
type Figures = BTreeMap<String, f64>;

/// A process under test. `process` is `None` if it could not start or has failed.
pub(crate) struct Contestant {
    pub(crate) program: Program,
    process: Option<Pipe>,
}

impl Contestant {
    pub(crate) fn start(program: Program) -> Contestant {
        let process = Pipe::start(program.command()).ok();
        if process.is_none() {
            eprintln!("SKIPPED: {} is missing (see benches/README.md)", program.name());
        }
        Contestant { program, process }
    }

    /// Sends one request and returns the results, or `None` if the program is missing or has
    /// failed.
    pub(crate) fn ask(&mut self, request: &str) -> Option<Figures> {
        let process = self.process.as_mut()?;
        let answer = process.send(request).and_then(|()| process.answer()).unwrap_or_default();
        if let Ok(figures) = serde_json::from_str(&answer) {
            return Some(figures);
        }
        eprintln!("SKIPPED: {} failed at {request:?}: {answer}", self.program.name());
        self.process = None;
        None
    }
}

impl Drop for Contestant {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            process.close().ok();
        }
    }
}

/// The results of all runs of one program. Empty if the program is missing.
#[derive(Clone, Debug)]
pub(crate) struct Runs {
    pub(crate) program: Program,
    runs: Vec<Figures>,
}

impl Runs {
    pub(crate) fn median(&self, figure: &str) -> Option<f64> {
        median_of(self.runs.iter().map(|run| run.get(figure).copied()))
    }

    /// Returns the median of the per-run ratios `theirs / self` for `figure`.
    pub(crate) fn ratio(&self, theirs: &Runs, figure: &str) -> Option<f64> {
        let pairs = self.runs.iter().zip(&theirs.runs);
        median_of(pairs.map(|(ours, theirs)| Some(theirs.get(figure)? / ours.get(figure)?)))
    }
}

/// Returns the median, or `None` if there are no values or any value is missing.
fn median_of(figures: impl Iterator<Item = Option<f64>>) -> Option<f64> {
    let figures = figures.collect::<Option<Vec<f64>>>()?;
    (!figures.is_empty()).then(|| median(figures))
}

/// Sends `request` to each process in turn, for one warm-up run and `RUNS` measured runs.
pub(crate) fn measure(contestants: &mut [Contestant], request: &str) -> Vec<Runs> {
    let mut all: Vec<_> =
        contestants.iter().map(|one| Runs { program: one.program, runs: Vec::new() }).collect();
    for run in 0..=RUNS {
        for (one, runs) in contestants.iter_mut().zip(&mut all) {
            let figures = one.ask(request);
            if run > 0 {
                runs.runs.extend(figures);
            }
        }
    }
    all
}

pub(crate) fn start(programs: &[Program]) -> Vec<Contestant> {
    programs.iter().copied().map(Contestant::start).collect()
}

/// Like [`measure`], but starts a new process for each run, without a warm-up. Memory benchmarks
/// need this, because the allocator retains freed memory.
pub(crate) fn measure_fresh(programs: &[Program], request: &str) -> Vec<Runs> {
    let mut all: Vec<_> =
        programs.iter().map(|program| Runs { program: *program, runs: Vec::new() }).collect();
    for _ in 0..RUNS {
        for runs in &mut all {
            runs.runs.extend(Contestant::start(runs.program).ask(request));
        }
    }
    all
}

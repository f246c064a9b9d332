//! The child processes under test. Each answers a request, such as `set on`, with a line of JSON.

use std::collections::BTreeMap;
use std::env;
use std::process::Command;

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
    const fn name(self) -> &'static str {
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
pub(crate) type Figures = BTreeMap<String, f64>;

/// A process under test. `process` is `None` if it could not start or has failed.
pub(crate) struct Contestant {
    program: Program,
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
pub(crate) type Runs = Vec<Figures>;

/// Sends `request` to each process in turn, for one warm-up run and `RUNS` measured runs.
pub(crate) fn measure(contestants: &mut [Contestant], request: &str) -> Vec<Runs> {
    for one in &mut *contestants {
        one.ask(request);
    }
    in_turn(contestants.len(), |at| contestants[at].ask(request))
}

/// Like [`measure`], but starts a new process for each run, without a warm-up. Memory benchmarks
/// need this, because the allocator retains freed memory.
pub(crate) fn measure_fresh(programs: &[Program], request: &str) -> Vec<Runs> {
    in_turn(programs.len(), |at| Contestant::start(programs[at]).ask(request))
}

fn in_turn(programs: usize, mut run: impl FnMut(usize) -> Option<Figures>) -> Vec<Runs> {
    let mut all = vec![Runs::new(); programs];
    for _ in 0..RUNS {
        for (at, runs) in all.iter_mut().enumerate() {
            runs.extend(run(at));
        }
    }
    all
}

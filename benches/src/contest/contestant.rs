//! The child processes under test. Each answers a request, such as `set on`, with a line of JSON.

use std::collections::BTreeMap;
use std::env;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use crate::clock::median;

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
            Program::Nodes | Program::Serf => isolated(&here, self.name()),
        }
    }
}

/// Returns a command that runs `bench cluster` in new namespaces. The network namespace isolates
/// the byte counters. The PID namespace makes the kernel kill all members when the command exits.
fn isolated(executable: &Path, system: &str) -> Command {
    let mut command = Command::new("unshare");
    command.args(["-rn", "--pid", "--fork", "--kill-child", "--mount-proc"]);
    command.args(["sh", "-c", r#"ip link set lo up && exec "$0" cluster "$1""#]);
    command.arg(executable).arg(system);
    command
}

/// The results of one run, by JSON key.
#[derive(Clone, Debug, Default)]
pub(crate) struct Figures(BTreeMap<String, f64>);

impl Figures {
    pub(crate) fn get(&self, name: &str) -> Option<f64> {
        self.0.get(name).copied()
    }
}

/// A process under test. `process` is `None` if it could not start or has failed.
pub(crate) struct Contestant {
    pub(crate) program: Program,
    process: Option<(Child, ChildStdin, BufReader<ChildStdout>)>,
}

impl Contestant {
    pub(crate) fn start(program: Program) -> Contestant {
        let process =
            program.command().stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().ok().and_then(
                |mut child| {
                    let (stdin, stdout) = (child.stdin.take()?, child.stdout.take()?);
                    Some((child, stdin, BufReader::new(stdout)))
                },
            );
        if process.is_none() {
            eprintln!("SKIPPED: {} is missing (see benches/README.md)", program.name());
        }
        Contestant { program, process }
    }

    /// Sends one request and returns the results, or `None` if the program is missing or has
    /// failed.
    pub(crate) fn ask(&mut self, request: &str) -> Option<Figures> {
        let (_, stdin, stdout) = self.process.as_mut()?;
        let mut answer = String::new();
        let sent = writeln!(stdin, "{request}").and_then(|()| stdin.flush());
        let received = sent.and_then(|()| stdout.read_line(&mut answer));
        if let (Ok(_), Ok(figures)) = (received, serde_json::from_str(&answer)) {
            return Some(Figures(figures));
        }
        eprintln!("SKIPPED: {} failed at {request:?}: {answer}", self.program.name());
        self.process = None;
        None
    }
}

impl Drop for Contestant {
    fn drop(&mut self) {
        if let Some((mut child, stdin, _)) = self.process.take() {
            // Closing stdin makes the process exit.
            drop(stdin);
            child.wait().ok();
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
        median_of(self.runs.iter().map(|run| run.get(figure)))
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

//! Runs several clusters under the same load, so that their figures can be compared.

use std::slice;

use super::clock::{MILLISECOND, SECOND, now};
use super::figures::Figures;
use super::setup::Setup;
use super::{Result, programs};
use crate::clock::median;
use crate::process::Pipe;

/// The time for a request to reach the members, before the schedule starts.
const LEAD: u64 = 30 * MILLISECOND;
/// Up to this rate, the clusters run at the same time, and their writes alternate. That gives each
/// cluster more samples. At higher rates, whole runs alternate.
const MAX_INTERLEAVED_RATE: f64 = 20.0;
/// The load that opens connections and warms up caches, before the measured runs.
const WARM_UP: Load = Load { rate: 100.0, seconds: 1.0, runs: 1 };

#[derive(Clone, Copy, Debug)]
pub(super) struct Load {
    /// The writes a second of all writers together.
    pub(super) rate: f64,
    /// The length of one run.
    pub(super) seconds: f64,
    pub(super) runs: usize,
}

/// The results of one cluster.
pub(super) struct Outcome {
    pub(super) setup: Setup,
    /// Whether a program that the cluster needs is missing.
    pub(super) is_skipped: bool,
    /// Empty if the cluster was skipped or has failed.
    pub(super) runs: Vec<Figures>,
}

impl Outcome {
    /// Returns the median of a figure over all runs, unless a run lacks it.
    pub(super) fn get(&self, figure: &str) -> Option<f64> {
        let values: Option<Vec<f64>> =
            self.runs.iter().map(|run| run.get(figure).copied()).collect();
        values.filter(|values| !values.is_empty()).map(median)
    }

    /// Whether the writers made all writes of all runs, and all readers have caught up.
    pub(super) fn is_complete(&self) -> bool {
        !self.runs.is_empty() && self.runs.iter().all(|run| run.get("complete") == Some(&1.0))
    }
}

/// Running clusters, which can be measured at one load after the other.
pub(super) struct Contest(Vec<Contestant>);

impl Contest {
    pub(super) fn start(setups: &[Setup]) -> Result<Self> {
        start(setups).map(Contest)
    }

    pub(super) fn measure(&mut self, load: Load) -> Vec<Outcome> {
        for _ in 0..load.runs {
            if load.rate <= MAX_INTERLEAVED_RATE {
                run_together(&mut self.0, load);
            } else {
                self.0.iter_mut().for_each(|one| run_together(slice::from_mut(one), load));
            }
        }
        let take = |it: &mut Outcome| Outcome { runs: std::mem::take(&mut it.runs), ..*it };
        self.0.iter_mut().map(|one| take(&mut one.outcome)).collect()
    }

    pub(super) fn finish(self) -> Result<()> {
        self.0.into_iter().try_for_each(Contestant::finish)
    }
}

/// Measures clusters whose writers follow a schedule.
pub(super) fn measure(setups: &[Setup], load: Load) -> Result<Vec<Outcome>> {
    let mut contest = Contest::start(setups)?;
    let outcomes = contest.measure(load);
    contest.finish().map(|()| outcomes)
}

/// Starts the clusters, and warms them up.
fn start(setups: &[Setup]) -> Result<Vec<Contestant>> {
    let mut all = Vec::new();
    for setup in setups {
        let mut one = Contestant::start(*setup)?;
        one.attempt(|cluster| cluster.answer());
        all.push(one);
    }
    run_together(&mut all, WARM_UP);
    all.iter_mut().for_each(|one| one.outcome.runs.clear());
    Ok(all)
}

/// Makes one run of each cluster. Their writes are spread evenly over each period.
fn run_together(all: &mut [Contestant], Load { rate, seconds, .. }: Load) {
    let (start, shift) = (now() + LEAD, (SECOND as f64 / rate) as u64 / all.len() as u64);
    for (turn, one) in (0..).zip(&mut *all) {
        one.send(&format!("run {} {rate} {seconds}", start + turn * shift));
    }
    all.iter_mut().for_each(Contestant::record);
}

struct Contestant {
    /// `None` if the cluster was skipped or has failed.
    cluster: Option<Pipe>,
    outcome: Outcome,
}

impl Contestant {
    fn start(setup: Setup) -> Result<Contestant> {
        let cluster = match programs::missing(&setup)? {
            Some(missing) => {
                eprintln!("SKIPPED: {missing} is missing (see benches/README.md)");
                None
            }
            None => Some(Pipe::start(programs::cluster(&setup)?)?),
        };
        let outcome = Outcome { setup, is_skipped: cluster.is_none(), runs: Vec::new() };
        Ok(Contestant { cluster, outcome })
    }

    fn send(&mut self, request: &str) {
        self.attempt(|cluster| cluster.send(request));
    }

    fn record(&mut self) {
        let figures =
            self.attempt(|cluster| Ok(serde_json::from_str::<Figures>(&cluster.answer()?)?));
        self.outcome.runs.extend(figures);
    }

    /// Talks to the cluster. If that fails, its runs are dropped, and the other clusters continue.
    fn attempt<T>(&mut self, work: impl FnOnce(&mut Pipe) -> Result<T>) -> Option<T> {
        let result = work(self.cluster.as_mut()?);
        if let Err(error) = &result {
            eprintln!("FAILED: {}: {error}", self.outcome.setup.label());
            self.cluster = None;
            self.outcome.runs.clear();
        }
        result.ok()
    }

    fn finish(mut self) -> Result<()> {
        self.cluster.as_mut().map_or(Ok(()), Pipe::close)
    }
}

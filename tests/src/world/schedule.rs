//! Random sequences of steps, and the shrinking of sequences that fail.

use std::ops::RangeBounds;

use fastrand::Rng;

use super::World;
use super::workload::pick_weighted;
use crate::seeds::catch;

/// An action at one host. [`steps`](super::steps) has the common ones, and tests can add others.
pub type Step = fn(&mut World, usize);

/// A sequence of steps.
#[derive(Clone)]
pub struct Schedule {
    /// Each step has its own seed, so that removing a step does not change the choices of others.
    steps: Vec<(Step, u64)>,
    host: Option<usize>,
    prints_events: bool,
}

impl Schedule {
    /// Draws a schedule whose length is in `len`. Steps are chosen in proportion to their weights.
    pub fn random(seed: u64, len: impl RangeBounds<usize>, weights: &[(u32, Step)]) -> Schedule {
        // The world usually has the same seed, and its choices must be independent of these.
        let rng = &mut Rng::with_seed(!seed);
        let steps = (0..rng.usize(len)).map(|_| (pick_weighted(rng, weights), rng.u64(..)));
        Schedule { steps: steps.collect(), host: None, prints_events: false }
    }

    /// Makes all steps run at this host instead of random hosts.
    pub fn only_at(self, host: usize) -> Schedule {
        Schedule { host: Some(host), ..self }
    }

    /// Runs the steps.
    pub fn run(&self, world: &mut World) {
        self.run_with(world, |_| ());
    }

    /// Like [`run`](Schedule::run), but calls `before` before each step.
    pub fn run_with(&self, world: &mut World, before: impl Fn(&mut World)) {
        world.prints_events = self.prints_events;
        for (step, seed) in &self.steps {
            world.rng.seed(*seed);
            before(world);
            let at = self.host.unwrap_or_else(|| world.random_host());
            step(world, at);
        }
        world.prints_events = false;
    }

    /// Calls `test`, which runs this schedule in a new world. If `test` panics, removes the steps
    /// that the failure does not need, and repeats the failure with all their events printed.
    pub fn test<R>(mut self, test: impl Fn(&Schedule) -> R) -> R {
        let failure = match catch(|| test(&self)) {
            Ok(result) => return result,
            Err(failure) => failure,
        };
        for len in [64, 16, 4, 1, 1] {
            for start in (0..self.steps.len()).step_by(len).rev() {
                let mut shorter = self.clone();
                shorter.steps.drain(start..self.steps.len().min(start + len));
                if catch(|| test(&shorter)).is_err() {
                    self = shorter;
                }
            }
        }
        println!("The schedule {failure}\nIt was reduced to {} steps:", self.steps.len());
        test(&Schedule { prints_events: true, ..self });
        panic!("the failure is not deterministic");
    }
}

//! Schedules the lookups of a node's seeds. They repeat, because DNS records and seed files change.
//! Each name and each file has its own lookup, so a slow one delays no other seed.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::engine::io::Found;
use crate::node::engine::times::{SLOW_RETRY, TICK};
use crate::node::seeds::Seed;

/// The maximum number of concurrent lookups. Each takes a thread.
const MAX_RUNNING: usize = 64;

/// The seeds of a node, with the results of their lookups.
#[derive(Debug, Default)]
pub(crate) struct Lookups {
    /// The seeds that the program has given.
    given: Vec<Seed>,
    /// The names and files among them, and the names in those files.
    sources: Vec<(Seed, Source)>,
}

/// The lookups of one name or one file.
#[derive(Debug, Default)]
struct Source {
    is_running: bool,
    started_at: Option<Duration>,
    /// The number of lookups that have ended.
    lookups: u32,
    /// Whether some lookup has given a definite answer.
    is_known: bool,
    /// The last result that was not empty. It is used if a later lookup fails.
    found: Vec<Seed>,
}

impl Source {
    /// Whether to look up again. With `is_eager`, the delay doubles from one tick up to eight.
    fn is_due(&self, is_eager: bool, now: Duration) -> bool {
        let backoff = TICK * (1 << self.lookups.saturating_sub(1).min(3));
        let delay = if is_eager { backoff } else { 2 * SLOW_RETRY };
        !self.is_running && self.started_at.is_none_or(|at| at + delay <= now)
    }
}

impl Lookups {
    /// Adds seeds, and makes their lookups due.
    pub(crate) fn add(&mut self, seeds: impl IntoIterator<Item = Seed>) {
        for seed in seeds {
            match self.sources.iter_mut().find(|(known, _)| *known == seed) {
                Some((_, source)) => source.started_at = None,
                None if self.given.contains(&seed) => {}
                None => self.given.push(seed),
            }
        }
        self.update_sources();
    }

    /// The seeds that the program has given, and those that their lookups have found.
    fn all(&self) -> impl Iterator<Item = &Seed> {
        self.given.iter().chain(self.sources.iter().flat_map(|(_, source)| &source.found))
    }

    fn update_sources(&mut self) {
        let wanted = Vec::from_iter(self.all().filter(|seed| seed.address().is_none()).cloned());
        // Return early, because this function runs after each lookup, and most change nothing.
        if self.sources.iter().map(|(seed, _)| seed).eq(&wanted) {
            return;
        }
        self.sources.retain(|(seed, _)| wanted.contains(seed));
        for seed in wanted {
            if self.sources.iter().all(|(known, _)| *known != seed) {
                self.sources.push((seed, Source::default()));
            }
        }
    }

    /// The known addresses of all seeds.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        let mut seen = BTreeSet::new();
        self.all().filter_map(Seed::address).filter(|address| seen.insert(*address)).collect()
    }

    /// All seeds as text, as they appear in problems.
    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        self.all().map(ToString::to_string)
    }

    /// Whether the program has given any seed.
    pub(crate) const fn has_seeds(&self) -> bool {
        !self.given.is_empty()
    }

    /// The names and files for which no lookup has given a definite answer.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &Seed> {
        self.sources.iter().filter(|(_, source)| !source.is_known).map(|(seed, _)| seed)
    }

    pub(crate) fn is_done(&self) -> bool {
        self.pending().next().is_none()
    }

    /// Returns a seed whose lookup is due. `is_eager` is whether the node still seeks its cluster.
    pub(crate) fn start(&mut self, is_eager: bool, now: Duration) -> Option<Seed> {
        if self.sources.iter().filter(|(_, it)| it.is_running).count() >= MAX_RUNNING {
            return None;
        }
        let due = self.sources.iter_mut().filter(|(_, it)| it.is_due(is_eager, now));
        let (seed, source) = due.min_by_key(|it| it.1.started_at)?;
        source.started_at = Some(now);
        source.is_running = true;
        Some(seed.clone())
    }

    /// Records the result of a lookup. Returns its problem.
    pub(crate) fn finish(&mut self, seed: &Seed, mut found: Found) -> Option<String> {
        let (_, source) = self.sources.iter_mut().find(|(known, _)| known == seed)?;
        source.is_running = false;
        source.lookups = source.lookups.saturating_add(1);
        // A name server that does not answer proves nothing.
        source.is_known |= !found.seeds.is_empty() || found.is_absent;
        if !found.seeds.is_empty() {
            source.found = found.seeds;
        } else if source.found.is_empty() && found.problems.is_empty() {
            found.problems.push(format!("{seed} has given no address: write one on each line"));
        }
        (!found.problems.is_empty()).then(|| found.problems.join("; "))
    }
}

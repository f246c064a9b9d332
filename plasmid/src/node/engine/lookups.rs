//! Schedules the lookups of a node's seeds. They repeat, because DNS records and seed files change.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crate::node::engine::io::LookupResults;
use crate::node::seeds::Seed;

/// The initial interval between lookups while the node has no peers. It doubles with each lookup,
/// up to `MAX_BACKOFF`.
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The interval between lookups while the node is in contact with its cluster.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);

/// The result of resolving all seeds.
#[derive(Debug, Default)]
pub(crate) struct Resolution {
    /// The addresses of all seeds.
    pub(crate) seeds: Vec<SocketAddr>,
    /// The seeds that could not be resolved, each with an error message.
    pub(crate) missing: Vec<(Seed, String)>,
}

/// Schedules the lookups of a node's seeds, and caches the results.
#[derive(Debug, Default)]
pub(crate) struct Lookups {
    seeds: Vec<Seed>,
    is_running: bool,
    started_at: Option<Duration>,
    /// The number of lookups since seeds were last added, for the backoff.
    lookups: u32,
    /// The last successful result for each seed, which is used if a later lookup fails.
    cache: BTreeMap<String, Vec<SocketAddr>>,
}

impl Lookups {
    /// Adds seeds, and makes the next lookup due immediately.
    pub(crate) fn add(&mut self, seeds: impl IntoIterator<Item = Seed>) {
        for seed in seeds {
            if !self.seeds.contains(&seed) {
                self.seeds.push(seed);
            }
        }
        (self.started_at, self.lookups) = (None, 0);
    }

    /// The time of the next lookup, or `None` if there are no seeds or a lookup is running.
    fn next_at(&self, is_alone: bool) -> Option<Duration> {
        let is_needed = !self.seeds.is_empty() && !self.is_running;
        let pause = if is_alone {
            MAX_BACKOFF.min(MIN_BACKOFF * (1 << self.lookups.saturating_sub(1).min(5)))
        } else {
            REFRESH_INTERVAL
        };
        is_needed.then(|| self.started_at.map_or(Duration::ZERO, |at| at + pause))
    }

    /// Whether every seed has been looked up, successfully or not, and no lookup is running.
    pub(crate) fn has_resolved(&self) -> bool {
        !self.is_running && (self.seeds.is_empty() || self.started_at.is_some())
    }

    /// Returns the seeds to look up, if a lookup is due.
    pub(crate) fn start(&mut self, is_alone: bool, now: Duration) -> Option<Vec<Seed>> {
        self.next_at(is_alone).filter(|at| *at <= now)?;
        (self.started_at, self.is_running) = (Some(now), true);
        self.lookups = self.lookups.saturating_add(1);
        Some(self.seeds.clone())
    }

    /// Records the results of the current lookup.
    pub(crate) fn finish(&mut self, found: LookupResults) -> Resolution {
        self.is_running = false;
        let mut missing = Vec::new();
        for (seed, addresses) in found {
            match addresses {
                Ok(addresses) => drop(self.cache.insert(seed.to_string(), addresses)),
                Err(reason) => missing.push((seed, reason)),
            }
        }
        let seeds = self.seeds.iter().filter_map(|seed| self.cache.get(&seed.to_string()));
        Resolution { seeds: seeds.flatten().copied().collect(), missing }
    }
}

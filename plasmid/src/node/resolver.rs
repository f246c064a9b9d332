//! Resolves seeds to addresses, periodically because DNS records and seed files change.
//!
//! A DNS lookup can block for half a minute, so each lookup runs in a short-lived thread.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::thread;
use std::time::Duration;

use crate::node::seeds::Seed;

/// The initial interval between lookups while the node has no peers. It doubles with each lookup,
/// up to `MAX_BACKOFF`.
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The interval between lookups while the node is in contact with its cluster.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);

/// The addresses of each seed, or the reason why it has none.
pub(crate) type LookupResults = Vec<(Seed, Result<Vec<SocketAddr>, String>)>;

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
pub(crate) struct Resolver {
    seeds: Vec<Seed>,
    running: Option<Receiver<LookupResults>>,
    started_at: Option<Duration>,
    /// The number of lookups since seeds were last added, for the backoff.
    lookups: u32,
    /// The last successful result for each seed, which is used if a later lookup fails.
    cache: BTreeMap<String, Vec<SocketAddr>>,
}

impl Resolver {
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
    pub(crate) fn next_at(&self, is_alone: bool) -> Option<Duration> {
        let is_needed = !self.seeds.is_empty() && self.running.is_none();
        let pause = if is_alone {
            MAX_BACKOFF.min(MIN_BACKOFF * (1 << self.lookups.saturating_sub(1).min(5)))
        } else {
            REFRESH_INTERVAL
        };
        is_needed.then(|| self.started_at.map_or(Duration::ZERO, |at| at + pause))
    }

    /// Whether every seed has been looked up, successfully or not, and no lookup is running.
    pub(crate) fn has_resolved(&self) -> bool {
        self.running.is_none() && (self.seeds.is_empty() || self.started_at.is_some())
    }

    /// Starts resolving all seeds. Calls `done` when the result is ready.
    pub(crate) fn start(&mut self, now: Duration, done: impl FnOnce() + Send + 'static) {
        self.started_at = Some(now);
        self.lookups = self.lookups.saturating_add(1);
        let (seeds, (sender, receiver)) = (self.seeds.clone(), channel());
        let look_up = move || {
            let found = seeds.into_iter().map(|seed| (seed.clone(), seed.look_up())).collect();
            // The receiver is gone if the node has been closed.
            let _ = sender.send(found);
            done();
        };
        if self.seeds.iter().all(|seed| matches!(seed, Seed::Address(_))) {
            look_up();
            self.running = Some(receiver);
        } else if thread::Builder::new().name("plasmid-names".into()).spawn(look_up).is_ok() {
            self.running = Some(receiver);
        }
    }

    /// Takes the result of the current lookup, if it has finished.
    pub(crate) fn take(&mut self) -> Option<Resolution> {
        let found = match self.running.as_ref()?.try_recv() {
            Ok(found) => found,
            Err(TryRecvError::Empty) => return None,
            Err(TryRecvError::Disconnected) => Vec::new(),
        };
        self.running = None;
        let mut missing = Vec::new();
        for (seed, addresses) in found {
            match addresses {
                Ok(addresses) => drop(self.cache.insert(seed.to_string(), addresses)),
                Err(reason) => missing.push((seed, reason)),
            }
        }
        let seeds = self.seeds.iter().filter_map(|seed| self.cache.get(&seed.to_string()));
        Some(Resolution { seeds: seeds.flatten().copied().collect(), missing })
    }
}

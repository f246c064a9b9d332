//! Looks up the seeds of a node again and again, because names and files change.
//!
//! The system's resolver can take half a minute, so it runs in a thread of its own. The thread ends
//! with its answer.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::thread;
use std::time::Duration;

use crate::node::seeds::Seed;

/// The pause after the first lookup of a node that is alone. Each further pause is twice as long,
/// up to the last one.
const MIN_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(30);

/// The pause of a node that is in contact with its cluster.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);

/// The addresses of each seed, or the reason why it has none.
pub(crate) type LookupResults = Vec<(Seed, Result<Vec<SocketAddr>, String>)>;

/// The answer of a lookup.
#[derive(Debug, Default)]
pub(crate) struct Resolution {
    /// The addresses of all seeds.
    pub(crate) seeds: Vec<SocketAddr>,
    /// The seeds that have no address now, and the reason.
    pub(crate) missing: Vec<(Seed, String)>,
}

/// The lookups of a node.
#[derive(Debug, Default)]
pub(crate) struct Resolver {
    seeds: Vec<Seed>,
    running: Option<Receiver<LookupResults>>,
    started_at: Option<Duration>,
    /// The number of lookups since the last new seed.
    lookups: u32,
    /// The addresses that were found last. They stay when a later lookup fails.
    cache: BTreeMap<String, Vec<SocketAddr>>,
}

impl Resolver {
    /// Add seeds. They are looked up at once.
    pub(crate) fn add(&mut self, seeds: impl IntoIterator<Item = Seed>) {
        for seed in seeds {
            if !self.seeds.contains(&seed) {
                self.seeds.push(seed);
            }
        }
        (self.started_at, self.lookups) = (None, 0);
    }

    /// The time of the next lookup. `None`: there is nothing to look up.
    pub(crate) fn next_at(&self, is_alone: bool) -> Option<Duration> {
        let is_needed = !self.seeds.is_empty() && self.running.is_none();
        let pause = if is_alone {
            MAX_BACKOFF.min(MIN_BACKOFF * (1 << self.lookups.saturating_sub(1).min(5)))
        } else {
            REFRESH_INTERVAL
        };
        is_needed.then(|| self.started_at.map_or(Duration::ZERO, |at| at + pause))
    }

    /// Whether every seed was looked up once.
    pub(crate) fn has_resolved(&self) -> bool {
        self.running.is_none() && (self.seeds.is_empty() || self.started_at.is_some())
    }

    /// Begin a lookup. `done` runs when the answer is there.
    pub(crate) fn start(&mut self, now: Duration, done: impl FnOnce() + Send + 'static) {
        self.started_at = Some(now);
        self.lookups = self.lookups.saturating_add(1);
        let (seeds, (sender, receiver)) = (self.seeds.clone(), channel());
        let look_up = move || {
            let found = seeds.into_iter().map(|seed| (seed.clone(), seed.look_up())).collect();
            // Nobody waits for the answer if the node was closed meanwhile.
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

    /// The answer of the running lookup, if it is there.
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

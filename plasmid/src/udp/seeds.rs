//! Keeps the seeds of a gossiper up to date with the names and files that stand for them.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use plasmid_core::{Gossiper, MAX_ADDRESS_BYTES};

use crate::error::Error;
use crate::node::net::look_up::look_up;
use crate::node::seeds::{ANY_PORT, Seed, SeedParser};
use crate::sys::{Instant, spawn};
use crate::udp::socket::{canonical, destination};

/// The time between two lookups of a seed.
const REFRESH: Duration = Duration::from_secs(10);

/// That time while the seed has no address, or no seed works. A seed that has moved founds a new
/// cluster unless a member calls it within three seconds.
const RETRY: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Seeds {
    /// The address of the socket.
    local: SocketAddr,
    sources: Vec<Source>,
}

/// One item of the option `seeds`.
#[derive(Debug)]
struct Source {
    seed: Seed,
    found: Found,
    /// Gets the result of the running lookup.
    lookup: Option<Arc<OnceLock<Found>>>,
    /// The time at which the last lookup has ended.
    looked_up_at: Option<Instant>,
}

#[derive(Clone, Debug, Default)]
struct Found {
    addresses: Vec<SocketAddr>,
    problems: Vec<String>,
}

impl Seeds {
    pub(super) fn new(texts: &[String], local: SocketAddr) -> Result<Self, Error> {
        let mut sources = Vec::new();
        for seed in SeedParser::new(true).items(texts)? {
            let seed = with_port(seed, local.port());
            let is_address = matches!(seed, Seed::Address(_));
            let found = if is_address { resolve(&seed, local) } else { Found::default() };
            if let Some(problem) = found.problems.first() {
                return Err(Error::Address(problem.clone()));
            }
            sources.push(Source { seed, found, lookup: None, looked_up_at: None });
        }
        Ok(Seeds { local, sources })
    }

    /// Returns the seeds for the gossiper. A name without an address stands for itself, as a seed
    /// that never answers. Without it, the gossiper would found an empty cluster.
    pub(super) fn spellings(&self) -> BTreeSet<String> {
        let mut spellings = BTreeSet::new();
        for Source { seed, found, .. } in &self.sources {
            spellings.extend(found.addresses.iter().map(SocketAddr::to_string));
            if found.addresses.is_empty() {
                let name = seed.to_string().escape_default().take(MAX_ADDRESS_BYTES).collect();
                spellings.insert(name);
            }
        }
        spellings
    }

    /// Starts the lookups that are due, and passes on the results of those that have ended. Returns
    /// whether any has ended.
    pub(super) fn update(&mut self, gossiper: &mut Gossiper) -> bool {
        for source in &mut self.sources {
            if source.needs_lookup(gossiper) {
                source.start_lookup(self.local);
            }
        }
        if !self.sources.iter().any(|source| source.result().is_some()) {
            return false;
        }
        let old = self.spellings();
        self.sources.iter_mut().for_each(Source::take_result);
        let new = self.spellings();
        old.difference(&new).for_each(|seed| gossiper.remove_seed(seed.as_bytes()));
        for seed in new.difference(&old) {
            // Only an address of the wrong length is refused.
            let _ = gossiper.add_seed(seed.as_bytes());
        }
        true
    }

    pub(super) fn is_looking_up(&self) -> bool {
        self.sources.iter().any(|source| source.lookup.is_some())
    }

    pub(super) fn problems(&self) -> Vec<String> {
        self.sources.iter().flat_map(|source| source.found.problems.clone()).collect()
    }
}

impl Source {
    fn needs_lookup(&self, gossiper: &Gossiper) -> bool {
        if matches!(self.seed, Seed::Address(_)) || self.lookup.is_some() {
            return false;
        }
        let age = self.looked_up_at.map_or(REFRESH, |at| at.elapsed());
        let is_urgent = || self.found.addresses.is_empty() || !gossiper.has_working_seed();
        age >= REFRESH || age >= RETRY && is_urgent()
    }

    fn start_lookup(&mut self, local: SocketAddr) {
        let result = Arc::new(OnceLock::new());
        let seed = self.seed.clone();
        self.lookup = Some(result.clone());
        if let Err(error) = spawn("plasmid-lookup", move || drop(result.set(resolve(&seed, local))))
        {
            let problem = format!("no thread can look up the seed {}: {error}", self.seed);
            self.lookup =
                Some(Arc::new(Found { addresses: vec![], problems: vec![problem] }.into()));
        }
    }

    fn result(&self) -> Option<&Found> {
        self.lookup.as_ref()?.get()
    }

    fn take_result(&mut self) {
        let Some(Found { addresses, problems }) = self.result().cloned() else { return };
        self.lookup = None;
        self.found.problems = problems;
        // The members usually outlast an outage of DNS.
        if !addresses.is_empty() {
            self.found.addresses = addresses;
        }
        self.looked_up_at = Some(Instant::now());
    }
}

/// Returns the addresses of a seed that a socket at `local` can call. A name or a file can block.
fn resolve(seed: &Seed, local: SocketAddr) -> Found {
    let mut found = Found::default();
    let mut open = vec![seed.clone()];
    while let Some(next) = open.pop() {
        match with_port(next, local.port()) {
            Seed::Address(address) => found.addresses.push(canonical(address)),
            other => {
                let result = look_up(&other, true);
                open.extend(result.seeds);
                found.problems.extend(result.problems);
            }
        }
    }
    let has_any = !found.addresses.is_empty();
    found.addresses.retain(|address| destination(local, *address).is_some());
    if has_any && found.addresses.is_empty() {
        found.problems.push(format!(
            "the socket at {local} cannot call the seed {seed}: bind it to an address of the \
             seed's network, with the same version of IP"
        ));
    }
    found
}

/// Gives a seed without a port this one.
fn with_port(mut seed: Seed, port: u16) -> Seed {
    match &mut seed {
        Seed::Address(address) if address.port() == ANY_PORT => address.set_port(port),
        Seed::Name(_, given) if *given == ANY_PORT => *given = port,
        _ => {}
    }
    seed
}

//! Finds the addresses of seeds, in DNS and in files.

use std::net::{SocketAddr, ToSocketAddrs as _};
use std::{fs, io, thread};

use crate::node::engine::io::LookupResults;
use crate::node::seeds::Seed;

/// Resolves `seeds`, and passes the results to `done`. A DNS lookup can block for half a minute, so
/// this starts a short-lived thread.
pub(super) fn start(
    seeds: Vec<Seed>,
    done: impl FnOnce(LookupResults) + Send + 'static,
) -> io::Result<()> {
    let run = move || done(seeds.into_iter().map(|seed| (seed.clone(), look_up(&seed))).collect());
    thread::Builder::new().name("plasmid-names".into()).spawn(run).map(drop)
}

/// Resolves a seed to its addresses. This can block on DNS or the disk.
///
/// # Errors
///
/// If no address is found, returns a message with the reason and a suggested fix.
fn look_up(seed: &Seed) -> Result<Vec<SocketAddr>, String> {
    match (seed, find(seed)) {
        (_, Ok(found)) if !found.is_empty() => Ok(found),
        (Seed::File(path), Ok(_)) => {
            Err(format!("no address was found in {}: write one on each line", path.display()))
        }
        (Seed::File(path), Err(error)) => {
            Err(format!("the file {} cannot be read: {error}", path.display()))
        }
        _ => Err(format!(
            "the name of the seed {seed} was not found: correct it, or check the DNS of this \
             machine"
        )),
    }
}

fn find(seed: &Seed) -> io::Result<Vec<SocketAddr>> {
    match seed {
        Seed::Address(address) => Ok(vec![*address]),
        Seed::Name(name, port) => Ok((name.as_str(), *port).to_socket_addrs()?.collect()),
        Seed::File(path) => {
            let text = fs::read_to_string(path)?;
            let lines = text.lines().map(str::trim);
            let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
            let seeds = lines.filter_map(Seed::parse);
            let seeds = seeds.filter(|seed| !matches!(seed, Seed::File(_)));
            // Skip names that do not resolve.
            Ok(seeds.filter_map(|seed| find(&seed).ok()).flatten().collect())
        }
    }
}

//! Finds the addresses of seeds, in DNS and in files.

mod seeds_file;

use std::net::ToSocketAddrs as _;

use crate::node::engine::io::Found;
use crate::node::seeds::Seed;

/// Resolves a name, or reads a file. This can block for half a minute. `allows_remote` is whether
/// the node may talk to other machines.
pub(super) fn look_up(seed: &Seed, allows_remote: bool) -> Found {
    let seeds: Vec<Seed> = match seed {
        Seed::File(path) => return seeds_file::look_up(path, allows_remote),
        Seed::Address(_) => vec![seed.clone()],
        Seed::Name(name, port) => {
            let addresses = (name.as_str(), *port).to_socket_addrs().into_iter().flatten();
            // With a search domain, even `localhost` can resolve to another machine.
            addresses.map(Seed::Address).filter(|seed| allows_remote || !seed.is_remote()).collect()
        }
    };
    let mut problems = Vec::new();
    if seeds.is_empty() {
        problems.push(format!(
            "the name of the seed {seed} was not found: correct it, or check the DNS of this \
             machine"
        ));
    }
    Found { seeds, problems }
}

//! Resolves *seeds*: the addresses, DNS names and files that tell a node where its cluster is.

mod denial;
pub(crate) mod seeds_file;

use dns_lookup::{AddrInfoHints, LookupErrorKind, SockType, getaddrinfo};

use crate::node::engine::io::Found;
use crate::node::seeds::Seed;

/// Resolves a name, or reads a file. This can block for half a minute. `allows_remote` is whether
/// the node may talk to other machines.
pub(crate) fn look_up(seed: &Seed, allows_remote: bool) -> Found {
    let (name, port) = match seed {
        Seed::File(path) => return seeds_file::look_up(path, allows_remote),
        Seed::Address(_) => return Found { seeds: vec![seed.clone()], ..Found::default() },
        Seed::Name(name, port) => (name, port.to_string()),
    };
    // Unlike the standard library, this tells a missing name from a silent name server.
    let hints = AddrInfoHints { socktype: SockType::Stream.into(), ..AddrInfoHints::default() };
    let (seeds, is_absent) = match getaddrinfo(Some(name), Some(&port), Some(hints)) {
        Ok(found) => {
            let seeds = found.flatten().map(|found| Seed::Address(found.sockaddr));
            // With a search domain, even `localhost` can resolve to another machine.
            (seeds.filter(|seed| allows_remote || !seed.is_remote()).collect(), true)
        }
        Err(error) => {
            let is_denial =
                matches!(error.kind(), LookupErrorKind::NoName | LookupErrorKind::NoData);
            (Vec::new(), is_denial && denial::is_true(name))
        }
    };
    let problem = || {
        format!(
            "the name of the seed {seed} was not found: correct it, or check the DNS of this \
             machine"
        )
    };
    Found { problems: Vec::from_iter(seeds.is_empty().then(problem)), seeds, is_absent }
}

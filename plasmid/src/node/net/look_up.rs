//! Finds the addresses of seeds, in DNS and in files.

use std::fs;
use std::net::ToSocketAddrs as _;

use crate::node::engine::io::Found;
use crate::node::seeds::Seed;

/// Resolves a name, or reads a file. This can block for half a minute. `allows_remote` is whether
/// the node may talk to other machines.
pub(super) fn look_up(seed: &Seed, _allows_remote: bool) -> Found {
    let found: Result<Vec<Seed>, String> = match seed {
        Seed::Address(_) => Ok(vec![seed.clone()]),
        Seed::Name(name, port) => match (name.as_str(), *port).to_socket_addrs() {
            Ok(addresses) if addresses.len() > 0 => Ok(addresses.map(Seed::Address).collect()),
            _ => Err(format!(
                "the name of the seed {seed} was not found: correct it, or check the DNS of this \
                 machine"
            )),
        },
        Seed::File(path) => match fs::read_to_string(path) {
            Ok(text) => {
                let lines = text.lines().map(str::trim);
                let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
                let seeds = lines.filter_map(Seed::parse);
                let seeds: Vec<_> = seeds.filter(|seed| !matches!(seed, Seed::File(_))).collect();
                Some(seeds).filter(|seeds| !seeds.is_empty()).ok_or_else(|| {
                    format!("no address was found in {}: write one on each line", path.display())
                })
            }
            Err(error) => Err(format!("the file {} cannot be read: {error}", path.display())),
        },
    };
    match found {
        Ok(seeds) => Found { seeds, problems: Vec::new(), ..Found::default() },
        Err(problem) => Found { seeds: Vec::new(), problems: vec![problem], ..Found::default() },
    }
}

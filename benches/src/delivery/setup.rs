//! The options that a member gets from `clusters.py`, as words such as `writers=3`.

use std::net::Ipv4Addr;

use crate::error::Result;

/// A cluster. Its members are numbered from 0, and the first ones write.
pub(super) struct Setup {
    pub(super) system: String,
    pub(super) processes: usize,
    writers: usize,
    /// The members go to this many network namespaces, in turn.
    machines: usize,
    /// The number of keys of all writers together.
    pub(super) size: u64,
    pub(super) is_shared: bool,
    pub(super) value_bytes: usize,
    /// The address of Redis.
    pub(super) server: Ipv4Addr,
}

impl Setup {
    pub(super) fn parse(words: &[&str]) -> Result<Setup> {
        let option = |name: &str| {
            let value = words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
            value.ok_or(format!("the option {name} is missing"))
        };
        Ok(Setup {
            system: option("system")?.to_owned(),
            processes: option("processes")?.parse()?,
            writers: option("writers")?.parse()?,
            machines: option("machines")?.parse()?,
            size: option("size")?.parse()?,
            is_shared: option("keys")? == "shared",
            value_bytes: option("value_bytes")?.parse()?,
            server: option("server")?.parse()?,
        })
    }

    pub(super) const fn keys_per_writer(&self) -> u64 {
        self.size / self.writers as u64
    }

    pub(super) const fn ip_of(&self, member: usize) -> Ipv4Addr {
        let machine = (member % self.machines) as u8;
        if self.machines == 1 { Ipv4Addr::LOCALHOST } else { Ipv4Addr::new(10, 9, 0, machine + 1) }
    }

    /// Whether a member reads. A single writer has nothing to read.
    pub(super) const fn reads(&self, member: usize) -> bool {
        member > 0 || self.writers > 1
    }
}

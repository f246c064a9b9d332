//! The state of one host, and of the writes so far.

pub(crate) const KEYS: usize = 2;
pub(crate) const HOSTS: usize = 3;
pub(crate) const WRITES: usize = 4;

/// A set of writes. Bit n stands for the write with version n.
pub(crate) type Versions = u8;

/// One write. The first has version 1, and each later one the next.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Write {
    pub(crate) key: u8,
    pub(crate) writer: u8,
    pub(crate) is_delete: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Host {
    /// For each key, the version of its write, or 0.
    pub(crate) held: [u8; KEYS],
    /// The held values that are set aside.
    pub(crate) aside: Versions,
    /// The writes that the ledger covers.
    pub(crate) covered: Versions,
    /// The highest version that this host, or one whose ledger it took, has forgotten.
    pub(crate) forgotten: u8,
    /// The values that this host has seen replaced, or a host that it has caught up with. Only the
    /// checks use this field, not the rules.
    pub(crate) replaced: Versions,
}

impl Host {
    /// The version of the write that this host gossips for `key`, or 0.
    pub(crate) fn gossiped(&self, key: u8) -> u8 {
        let held = self.held[key as usize];
        if self.aside & 1 << held == 0 { held } else { 0 }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct State {
    pub(crate) hosts: [Host; HOSTS],
    pub(crate) writes: [Write; WRITES],
    pub(crate) count: u8,
}

impl State {
    pub(crate) fn write(&self, version: u8) -> Write {
        self.writes[version as usize - 1]
    }

    /// Whether `version` is that of a write that sets a value.
    pub(crate) fn is_value(&self, version: u8) -> bool {
        version > 0 && !self.write(version).is_delete
    }

    /// The values for which `keep` holds.
    pub(crate) fn values(&self, keep: impl Fn(u8, Write) -> bool) -> Versions {
        let values = (1..=self.count).filter(|version| self.is_value(*version));
        values.filter(|version| keep(*version, self.write(*version))).map(|n| 1 << n).sum()
    }
}

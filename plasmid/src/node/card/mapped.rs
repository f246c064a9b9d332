//! The line `mapped` of the membership text that a node publishes. It says which *ring* the node
//! uses: a buffer in shared memory through which the nodes of one machine exchange changes.

use std::fmt;

use plasmid_core::wire::short_id;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mapped {
    Nothing,
    /// The node has no ring, because a system call has failed.
    Failed,
    /// 32 bits of the hash of the ring's id. Only nodes of the same machine may know the id itself.
    Ring(u32),
}

impl Mapped {
    pub(crate) fn ring(number: u64) -> Self {
        Mapped::Ring((short_id(0, &number.to_be_bytes()) >> 32) as u32)
    }

    pub(super) fn parse(word: &str) -> Option<Self> {
        match word {
            "no" => Some(Mapped::Nothing),
            "failed" => Some(Mapped::Failed),
            digits => u32::from_str_radix(digits, 16).ok().map(Mapped::Ring),
        }
    }
}

impl fmt::Display for Mapped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mapped::Nothing => f.write_str("no"),
            Mapped::Failed => f.write_str("failed"),
            Mapped::Ring(hash) => write!(f, "{hash:08x}"),
        }
    }
}

//! The hosts that must confirm a write.

use plasmid_core::wire::ShortId;

/// The hosts that must confirm in [`Host::wait_seen_by`](crate::Host::wait_seen_by). By default,
/// these are three peers, or all live ones if there are fewer, but at least one. While a node knows
/// a live member on another machine, a node on another machine must confirm too.
///
/// ```
/// // The write outlives this machine, or the wait fails.
/// let quorum = plasmid::Quorum::default().machines(1);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct Quorum {
    pub(crate) peers: Peers,
    /// The number of machines other than this one.
    pub(crate) machines: usize,
    /// Whether `machines` is lowered to the number of machines with live members that can confirm.
    pub(crate) is_modest: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(not(feature = "node"), expect(dead_code, reason = "only nodes use some of these"))]
pub(crate) enum Peers {
    /// Three, or all live members if there are fewer.
    #[default]
    Some,
    Count(usize),
    /// All live members, which can be none.
    All,
    /// These members. A node asks them on behalf of a writer that has no connection to them.
    Members(Vec<ShortId>),
}

impl Quorum {
    /// Needs this many peers, but at least one.
    pub fn peers(self, count: u64) -> Self {
        Quorum { peers: Peers::Count(usize::try_from(count).unwrap_or(usize::MAX)), ..self }
    }

    /// Needs all live members. A node first waits until it is ready, as a gossiper does in every
    /// wait. After that, the wait returns at once if the host is alone.
    pub fn all_peers(self) -> Self {
        Quorum { peers: Peers::All, ..self }
    }

    /// Also needs nodes on this many machines other than this one. Processes that share a loopback
    /// interface are on one machine. Only the host of a node can wait for that.
    pub fn machines(self, count: u64) -> Self {
        Quorum { machines: usize::try_from(count).unwrap_or(usize::MAX), ..self }
    }

    /// Completes the default quorum: it also needs another machine, while one is alive.
    #[doc(hidden)]
    pub fn with_second_machine(self) -> Self {
        if self == Quorum::default() {
            Quorum { machines: 1, is_modest: true, ..self }
        } else {
            self
        }
    }
}

//! Records how much of the shared map the peers of a node have received.

use std::collections::BTreeMap;

use crate::host::Host;

/// The number of peers on record. Those that have received the least are forgotten first.
const MAX_PEERS: usize = 64;

/// How many shared sets and deletes a host has had at some moment.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SharedCounts {
    /// Those that the host has made itself.
    pub(crate) writes: u64,
    /// Those that it has made or received.
    pub(crate) changes: u64,
}

impl SharedCounts {
    pub(crate) fn of(host: &Host) -> SharedCounts {
        let counts = host.read(|host| SharedCounts {
            writes: host.shared_write_count(),
            changes: host.shared_change_count(),
        });
        // A host that has panicked reports that in every other call.
        counts.unwrap_or_default()
    }
}

/// For each peer, the number of shared [changes](SharedCounts::changes) that it has received.
#[derive(Debug, Default)]
pub(crate) struct Deliveries(BTreeMap<Vec<u8>, u64>);

impl Deliveries {
    pub(crate) fn note(&mut self, peer: &[u8], changes: u64) {
        if let Some(known) = self.0.get_mut(peer) {
            *known = changes.max(*known);
            return;
        }
        if self.0.len() >= MAX_PEERS {
            let least = self.0.iter().min_by_key(|(_, changes)| **changes);
            least.map(|(peer, _)| peer.clone()).and_then(|peer| self.0.remove(&peer));
        }
        self.0.insert(peer.to_vec(), changes);
    }

    pub(crate) fn of(&self, peer: &[u8]) -> u64 {
        self.0.get(peer).copied().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_peers_that_have_received_the_most_stay_on_record() {
        let mut deliveries = Deliveries::default();
        deliveries.note(b"best", 1000);
        deliveries.note(b"best", 999);
        (1..=200).for_each(|number| deliveries.note(&[number], number.into()));
        assert_eq!((deliveries.of(b"best"), deliveries.of(&[200])), (1000, 200));
        assert_eq!((deliveries.of(&[1]), deliveries.0.len()), (0, MAX_PEERS));
    }
}

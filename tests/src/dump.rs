//! Captures the observable state of a host as a value that tests can compare.

use std::collections::BTreeMap;
use std::hash::{Hash as _, Hasher as _};

use plasmid_core::{Host, Participant, Status};
use siphasher::sip::SipHasher;

/// A host's copy of one participant's map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Copy {
    /// Whether the participant is present, has left, or was evicted.
    pub status: Status,
    /// The generation of the copy.
    pub generation: u64,
    /// The version that the copy has reached.
    pub max_version: u64,
    /// The version up to which the copy is compacted.
    pub gc_version: u64,
    /// The stored updates as (version, key, value), in version order. A tombstone has no value.
    pub updates: Vec<(u64, Vec<u8>, Option<Vec<u8>>)>,
    /// The newest card of the participant, if it has ever written one.
    pub card: Option<Vec<u8>>,
}

impl Copy {
    /// Captures the state of a participant.
    pub fn of(participant: Participant<'_>) -> Copy {
        let value = |value: Option<&[u8]>| value.map(<[u8]>::to_vec);
        let updates = participant.updates().map(|u| (u.version, u.key.to_vec(), value(u.value)));
        Copy {
            status: participant.status(),
            generation: participant.generation(),
            max_version: participant.max_version(),
            gc_version: participant.gc_version(),
            updates: updates.collect(),
            card: value(participant.card()),
        }
    }

    /// Returns a hash for comparing copies. It ignores entries that a compaction may remove,
    /// because a host that applies the compaction later may remove more of them.
    pub fn fingerprint(&self) -> u64 {
        let Copy { status, generation, max_version, gc_version, updates, card } = self;
        let newest: BTreeMap<_, _> =
            updates.iter().map(|(version, key, _)| (key, version)).collect();
        let stays = |(version, key, value): &&(u64, Vec<u8>, Option<Vec<u8>>)| {
            let is_newest = newest.get(key) == Some(&version);
            version > gc_version || (value.is_some() && is_newest)
        };
        let mut hasher = SipHasher::new();
        (status.name(), generation, max_version, gc_version, card).hash(&mut hasher);
        updates.iter().filter(stays).for_each(|update| update.hash(&mut hasher));
        hasher.finish()
    }
}

/// The observable state of a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dump {
    /// The generation of the host itself.
    pub generation: u64,
    /// The copies of all participants that the host knows, by id. Its own map is one of them.
    pub copies: BTreeMap<Vec<u8>, Copy>,
    /// The version and the value of each key of the shared map.
    pub shared: BTreeMap<Vec<u8>, (u64, Vec<u8>)>,
    /// The numbers of conflicts, skipped updates, forgotten participants and refused shared writes.
    pub counts: [u64; 4],
}

impl Dump {
    /// Captures the state of `host`.
    pub fn of(host: &Host) -> Dump {
        let participants = host.view().participants().into_iter();
        let copies =
            participants.map(|participant| (participant.id().to_vec(), Copy::of(participant)));
        let (conflicts, skipped) = (host.conflicts(), host.skipped());
        let shared = host.view().shared_entries().into_iter().map(|entry| {
            (entry.key.to_vec(), (entry.version, entry.value.unwrap_or_default().to_vec()))
        });
        Dump {
            generation: host.generation(),
            copies: copies.collect(),
            shared: shared.collect(),
            counts: [conflicts, skipped, host.view().forgotten(), host.shared_refusals()],
        }
    }
}

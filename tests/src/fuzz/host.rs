//! The host under test, and the invariants checked after each message.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Config, Digests, Host, Limits, LocalState, Ordering, Process, Status};

use crate::craft::answering;
use crate::dump::{Copy, Dump};
use crate::fuzz::choices::Choices;
use crate::fuzz::{OWN, seeds};
use crate::memory;

/// Limits low enough for the generated messages to exceed them.
const LIMITS: Limits = Limits {
    key_bytes: 20,
    value_bytes: 60,
    message_bytes: 4096,
    participants: 8,
    keys_per_participant: 6,
    participant_bytes: 400,
    state_bytes: 5_000,
    departed: 30,
    fragment_bytes: 300,
    change_records: 12,
    shared_keys: 16,
};

/// A limit on remembered deletes of shared keys that is high enough never to be reached.
const REMEMBERED: usize = 100;

/// Creates a host with arbitrary options. Half of the hosts are preloaded with [`seeds::messages`].
pub fn target(pick: &mut Choices) -> Host {
    let config = Config {
        state: LocalState { history: pick.bool() },
        digests: [Digests::Smallest, Digests::Plain, Digests::Sketch][pick.usize(..3)],
        ordering: if pick.bool() { Ordering::Depth } else { Ordering::Breadth },
        evict_after: pick.bool().then_some(Duration::from_secs(100)),
        limits: Limits { departed: if pick.bool() { 2 } else { LIMITS.departed }, ..LIMITS },
        remembered: if pick.bool() { 1 } else { REMEMBERED },
        compression: pick.bool().then_some(plasmid::ZSTD),
        ..answering()
    };
    let process = Process { generation: seeds::GENERATION, nonce: 1, seed: pick.u64(..) };
    let mut host = Host::new(OWN, process, config).expect("a valid id");
    for number in 0..4u8 {
        host.set(&[b'k', number % 3], &[number; 20]).expect("a small value");
    }
    if pick.bool() {
        seeds::messages().iter().for_each(|message| drop(host.receive(message, 0)));
    }
    host
}

/// Delivers a message and asserts the invariants:
///
/// * Versions of copies and shared keys never decrease.
/// * The host's own map is unchanged.
/// * An error changes nothing.
/// * The answer is well-formed, and memory use is bounded.
pub fn receive(host: &mut Host, bytes: &[u8], budget: usize) {
    let (dump, before, forgotten) = (Dump::of(host), progress(host), host.view().forgotten());
    let own = own_map(host);
    let (result, peak) = memory::measure(|| host.receive(bytes, budget));
    // The host's cached sketch uses 72 KiB, and copy-on-write may duplicate it once.
    assert!(peak <= 16 * bytes.len() + (160 << 10), "peak memory of {peak} bytes");
    let after = Dump::of(host);
    match result {
        Ok(answer) => {
            if let Some(answer) = answer.message {
                assert!(answer.len() <= budget);
                assert_well_formed(&answer);
            }
            assert_well_formed(bytes);
        }
        Err(_) => assert_eq!(after, dump, "an error changes nothing"),
    }
    assert_eq!(own_map(host), own, "the own map has changed");
    for (key, (version, _)) in dump.shared {
        // A host that has forgotten the delete of a shared key accepts older writes to that key.
        let is_monotonic = after.shared.get(&key).is_none_or(|after| after.0 >= version);
        let may_forget = host.config().remembered < REMEMBERED;
        assert!(is_monotonic || may_forget, "{} reverted to an older version", key.escape_ascii());
    }
    let after = progress(host);
    for (id, before) in before {
        let is_monotonic = after.get(&id).is_some_and(|after| *after >= before);
        assert!(is_monotonic || host.view().forgotten() > forgotten, "{}", id.escape_ascii());
    }
}

/// Returns the host's own map, for checking that messages do not change it.
///
/// The generation is zeroed, because a message may cause a new one. Returns `None` if the host has
/// left, because a peer may then change its status to evicted.
pub fn own_map(host: &Host) -> Option<Copy> {
    let own = Copy::of(host.participant(OWN).expect("every host knows itself"));
    (own.status == Status::Present).then_some(Copy { generation: 0, ..own })
}

/// Asserts that a message decodes, and re-encodes to the same bytes.
pub fn assert_well_formed(bytes: &[u8]) {
    let message = Message::decode(bytes).expect("a valid message");
    assert_eq!(message.encode(), bytes);
}

/// The `(generation, is_evicted, version)` of each copy, by id. This tuple must never decrease.
type Progress = BTreeMap<Vec<u8>, (u64, bool, u64)>;

fn progress(host: &Host) -> Progress {
    let participants = host.view().participants().into_iter();
    let others = participants.filter(|participant| participant.id() != OWN);
    let progress = others.map(|other| {
        let is_evicted = other.status() == Status::Evicted;
        (other.id().to_vec(), (other.generation(), is_evicted, other.max_version()))
    });
    progress.collect()
}

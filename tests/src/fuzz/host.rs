//! The host under test.

use std::time::Duration;

use plasmid_core::{Config, Digests, Host, Limits, LocalState, Ordering, Process};

use crate::craft::answering;
use crate::fuzz::choices::Choices;
use crate::fuzz::{OWN, seeds};

/// The time of a host that has a clock. The shared keys of the seeds were written then.
pub const NOW: Duration = Duration::from_secs(1_000);

/// Limits low enough for the generated messages to exceed them.
pub const LIMITS: Limits = Limits {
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
    ttl_keys: 16,
};

/// A limit on remembered deletes of shared keys that is high enough never to be reached.
const REMEMBERED: usize = 100;

/// Creates a host with arbitrary options. Half of the hosts are preloaded with [`seeds::messages`].
pub fn target(pick: &mut Choices) -> Host {
    with_limits(pick, LIMITS)
}

/// Like [`target`], with other limits.
pub fn with_limits(pick: &mut Choices, limits: Limits) -> Host {
    let config = Config {
        state: LocalState { history: pick.bool() },
        digests: [Digests::Smallest, Digests::Plain, Digests::Sketch][pick.usize(..3)],
        ordering: if pick.bool() { Ordering::Depth } else { Ordering::Breadth },
        evict_after: pick.bool().then_some(Duration::from_secs(100)),
        limits: Limits { departed: if pick.bool() { 2 } else { limits.departed }, ..limits },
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
    if pick.bool() {
        host.tick(NOW);
    }
    if pick.bool() {
        host.set_shared(b"lease", b"mine", None).expect("a small value");
        host.set_writes_per_minute(60);
    }
    host
}

//! What a publisher and its followers agree on: the mirror's id, options and greeting. The *mirror*
//! is a separate host with only the published keys. Followers are untrusted readers that copy it.

use plasmid_core::{Config, Digests, Limits, LocalState};

use crate::error::Error;

/// The id of every mirror. A real id could reveal an address.
pub(super) const ID: &[u8] = b"publisher";

/// The start of the greeting: a name and the version of this protocol.
const GREETING: &[u8] = b"plasmid\x01";

/// The options of a mirror and of its copies. The limits are the highest, because the published
/// host has applied its own.
pub(super) fn config() -> Config {
    let limits = Limits {
        key_bytes: 65_535,
        value_bytes: 256 << 20,
        message_bytes: 256 << 20,
        keys_per_participant: (1 << 31) - 1,
        participant_bytes: 1 << 30,
        state_bytes: u64::MAX,
        fragment_bytes: 1 << 30,
        ..Limits::default()
    };
    let state = LocalState { history: false };
    Config { limits, state, digests: Digests::Plain, auto_compact: false, ..Config::default() }
}

/// Returns the publisher's first message. The random `epoch` tells mirrors apart.
pub(super) fn greeting(epoch: u64) -> Vec<u8> {
    [GREETING, &epoch.to_be_bytes()].concat()
}

/// Returns the epoch in a greeting. Later versions may append bytes.
pub(super) fn read_greeting(message: &[u8]) -> Result<u64, Error> {
    let epoch = message.strip_prefix(GREETING).and_then(<[u8]>::first_chunk);
    let error = plasmid_core::Error::Malformed("the server does not publish keys with plasmid");
    Ok(u64::from_be_bytes(*epoch.ok_or(error)?))
}

//! Makes, writes and reads hosts.

use plasmid_core::{Config, Host, Process};

use crate::craft::answering;

/// Returns the numbers of a process whose nonce is also its random seed.
pub const fn process(generation: u64, nonce: u64) -> Process {
    Process { generation, nonce, seed: nonce }
}

/// Creates the host of a certain process, such as a successor or a twin.
pub fn start(id: impl AsRef<[u8]>, process: Process, config: Config) -> Host {
    Host::new(id.as_ref(), process, config).expect("a valid id and valid options")
}

/// Creates a host in generation 1. Its nonce follows from its id.
pub fn host_with(id: impl AsRef<[u8]>, config: Config) -> Host {
    let nonce = crc32c::crc32c(id.as_ref());
    start(id, process(1, nonce.into()), config)
}

/// Creates a host with the default options.
pub fn host(id: impl AsRef<[u8]>) -> Host {
    host_with(id, Config::default())
}

/// Creates a host that answers hand-written messages in full.
pub fn answering_host(id: impl AsRef<[u8]>) -> Host {
    host_with(id, answering())
}

/// Sets an own key.
pub fn set(host: &mut Host, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    host.set(key.as_ref(), value.as_ref()).expect("within the limits");
}

/// Sets a shared key without a TTL.
pub fn set_shared(host: &mut Host, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
    host.set_shared(key.as_ref(), value.as_ref(), None).expect("within the limits");
}

/// Sets `count` own keys to values of `len` bytes. Each key is its number, in four bytes.
pub fn fill(host: &mut Host, count: u32, len: usize) {
    for key in 0..count {
        set(host, key.to_be_bytes(), vec![key as u8; len]);
    }
}

/// Returns a value from the host's copy of a participant.
pub fn value<'a>(host: &'a Host, id: &[u8], key: &[u8]) -> Option<&'a [u8]> {
    host.participant(id)?.get(key)
}

/// Returns the version of the host's copy of a participant.
pub fn version(host: &Host, id: &[u8]) -> Option<u64> {
    host.participant(id).map(|copy| copy.max_version())
}

/// Returns the number of keys that the host has of a participant.
pub fn len(host: &Host, id: &[u8]) -> usize {
    host.participant(id).map_or(0, |copy| copy.len())
}

/// Takes the text of the host's next warning.
pub fn next_warning(host: &mut Host) -> Option<String> {
    host.take_warning().map(|warning| warning.to_string())
}

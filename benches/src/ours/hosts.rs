//! Helpers that create hosts and preload them with state.

use plasmid_core::{Config, Error, Host, LocalState, Process};

use crate::input::{Values, id, key};

/// A budget that no benchmark message reaches.
pub(crate) const BUDGET: usize = 64 << 20;

/// Returns a deterministic `Process`. Its generation has a realistic size: milliseconds since 1970,
/// followed by 16 more bits.
fn process(number: usize) -> Process {
    let number = number as u64 + 1;
    let generation = ((1_750_000_000_000 + 977 * number) << 16) + number % 65_536;
    Process { generation, nonce: number, seed: number }
}

/// Options with limits that no benchmark reaches. Messages are not padded.
pub(crate) fn config(history: bool) -> Config {
    let state = LocalState { history };
    let mut config = Config { state, pad_datagrams: false, ..Config::default() };
    config.limits.message_bytes = BUDGET as u64;
    config.limits.participants = 2_000_000;
    config.limits.state_bytes = 4 << 30;
    config
}

pub(crate) fn host_with(number: usize, config: Config) -> Result<Host, Error> {
    Host::new(&id(number), process(number), config)
}

pub(crate) fn host(number: usize) -> Result<Host, Error> {
    host_with(number, config(true))
}

/// A host that compresses its messages on streams.
pub(crate) fn compressing_host(number: usize) -> Result<Host, Error> {
    host_with(number, Config { compression: Some(plasmid::ZSTD), ..config(true) })
}

/// Creates a host with `keys` values of `value` bytes each. Keys are unique across participants.
pub(crate) fn participant(number: usize, keys: usize, value: usize) -> Result<Host, Error> {
    let (mut host, mut values) = (host(number)?, Values::of(number));
    for at in 0..keys {
        host.set(&key(number * keys + at), &values.next(value))?;
    }
    Ok(host)
}

/// Gives each host copies of `participants` maps, each with `keys` values of `value` bytes.
pub(crate) fn preload(
    hosts: &mut [Host],
    participants: usize,
    keys: usize,
    value: usize,
) -> Result<(), Error> {
    // The answer to an empty host's Syn contains the full state.
    let syn = host(999_999_998)?.initiate(BUDGET)?;
    for number in 0..participants {
        let everything = participant(number, keys, value)?.receive(&syn, BUDGET)?.message;
        for host in &mut *hosts {
            host.receive(everything.as_deref().expect("every Syn is answered"), 0)?;
        }
    }
    Ok(())
}

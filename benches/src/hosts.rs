//! Helpers that create hosts, preload them with state, and run their rounds.

use plasmid_core::{Config, Error, Host, LocalState, Process};

use crate::input::{entries, id};

/// A budget that no benchmark message reaches.
pub(crate) const BUDGET: usize = 64 << 20;

/// Returns a deterministic `Process`. Its generation has a realistic size: milliseconds since 1970,
/// followed by 16 more bits.
pub(crate) fn process(number: usize) -> Process {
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

pub(crate) fn host(number: usize) -> Result<Host, Error> {
    Host::new(id(number).as_bytes(), process(number), config(true))
}

/// Creates a host with `keys` values of `len` bytes each.
pub(crate) fn owner(number: usize, keys: usize, len: usize) -> Result<Host, Error> {
    let mut host = host(number)?;
    for (key, value) in entries(number, keys, len) {
        host.set(key.as_bytes(), value.as_bytes())?;
    }
    Ok(host)
}

/// Gives each host copies of `participants` maps, each with `keys` values of `len` bytes.
pub(crate) fn preload(
    hosts: &mut [&mut Host],
    participants: usize,
    keys: usize,
    len: usize,
) -> Result<(), Error> {
    // The answer to an empty host's Syn contains the full state.
    let syn = host(999_999_998)?.initiate(BUDGET)?;
    for number in 0..participants {
        let everything = answer(&mut owner(number, keys, len)?, &syn)?;
        for host in &mut *hosts {
            host.receive(&everything, 0)?;
        }
    }
    Ok(())
}

pub(crate) fn answer(host: &mut Host, message: &[u8]) -> Result<Vec<u8>, Error> {
    Ok(host.receive(message, BUDGET)?.message.expect("a message that needs an answer"))
}

/// Runs one datagram round with `a` as the initiator. Returns the bytes sent in both directions.
pub(crate) fn round(a: &mut Host, b: &mut Host, budget: usize) -> Result<usize, Error> {
    let (mut next, mut bytes) = (Some(a.initiate(budget)?), 0);
    let (mut sender, mut receiver) = (a, b);
    while let Some(message) = next {
        next = receiver.receive(&message, budget)?.message;
        bytes += message.len();
        core::mem::swap(&mut sender, &mut receiver);
    }
    Ok(bytes)
}

pub(crate) fn entry_count(host: &Host) -> usize {
    host.view().participants().iter().map(|copy| copy.len()).sum()
}

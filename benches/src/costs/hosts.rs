//! Helpers that create, fill and sync hosts for `bench costs`.

use std::time::Instant;

use plasmid_core::wire::Message;
use plasmid_core::{Config, Error, Host, LocalState, Mode, Process};

use super::measure::Transfer;
use crate::rounds::{round, stream_round, version};

/// A budget equal to the default message limit, so that answers are as large as possible.
pub(crate) const BUDGET: usize = 16 << 20;
pub(crate) const KEY: usize = 16;
pub(crate) const VALUE: usize = 64;
/// The minimum number of bytes that one `set` must copy.
pub(crate) const PAYLOAD: usize = KEY + VALUE;

pub(crate) fn host(id: &str, nonce: u64, history: bool) -> Result<Host, Error> {
    host_with(id, nonce, Config { state: LocalState { history }, ..Config::default() })
}

/// Creates a host with automatic compaction turned off.
pub(crate) fn uncompacted_host(id: &str, nonce: u64) -> Result<Host, Error> {
    host_with(id, nonce, Config { auto_compact: false, ..Config::default() })
}

fn host_with(id: &str, nonce: u64, config: Config) -> Result<Host, Error> {
    Host::new(id.as_bytes(), Process { generation: 1, nonce, seed: nonce }, config)
}

pub(crate) fn key(number: usize) -> [u8; KEY] {
    let mut key = [b'k'; KEY];
    key[..8].copy_from_slice(&(number as u64).to_be_bytes());
    key
}

/// Returns one of 10,000 keys. Consecutive arguments give distant keys, to defeat CPU caches.
pub(crate) fn scattered_key(at: usize) -> [u8; KEY] {
    key(at * 7919 % 10_000)
}

/// Creates a host with `keys` keys in its own map.
pub(crate) fn filled(keys: usize) -> Result<Host, Error> {
    let mut a = host("a", 1, true)?;
    for number in 0..keys {
        a.set(&key(number), &[7; VALUE])?;
    }
    Ok(a)
}

/// Pulls the full state of `source` into `reader`.
pub(crate) fn sync(reader: &mut Host, source: &mut Host) -> Result<(), Error> {
    stream_round(reader, source, Mode::Pull).map(drop)
}

/// Returns the answer of `source` to a Syn from `reader`, without delivering it.
pub(crate) fn answer(source: &mut Host, reader: &mut Host) -> Result<Vec<u8>, Error> {
    let syn = reader.initiate(BUDGET)?;
    Ok(source.receive(&syn, BUDGET)?.message.expect("every Syn is answered"))
}

/// Returns the encoded size of the entries in a message.
pub(crate) fn entries_len(message: &[u8]) -> Result<usize, Error> {
    let delta = Message::decode(message)?.delta;
    let sections = delta.iter().flat_map(|delta| delta.participants());
    Ok(sections.map(|section| section.entries.bytes().len()).sum())
}

/// Returns the encoded size of all entries that a host stores.
pub(crate) fn stored_len(source: &mut Host) -> Result<usize, Error> {
    let (mut reader, mut all) = (host("reader", 3, true)?, 0);
    loop {
        let message = answer(source, &mut reader)?;
        let len = entries_len(&message)?;
        if len == 0 {
            return Ok(all);
        }
        reader.receive(&message, 0)?;
        all += len;
    }
}

/// Runs rounds from `reader` until it has the source's map up to `version`.
///
/// `missing` is the number of bytes that must be transferred. `before` runs before each round, and
/// is not timed.
pub(crate) fn transfer(
    reader: &mut Host,
    source: &mut Host,
    version: u64,
    budget: usize,
    missing: usize,
    mut before: impl FnMut(usize, &mut Host) -> Result<(), Error>,
) -> Result<Transfer, Error> {
    let mut transfer = Transfer { min_messages: missing.div_ceil(budget), ..Transfer::default() };
    while self::version(reader, source.id()) < version {
        before(transfer.rounds, source)?;
        let start = Instant::now();
        let messages = round(reader, source, budget)?;
        transfer.ns += start.elapsed().as_secs_f64() * 1e9;
        transfer.rounds += 1;
        transfer.messages += messages.len();
        transfer.bytes += messages.iter().map(Vec::len).sum::<usize>();
        assert!(transfer.rounds < 100 * transfer.min_messages, "no progress: {transfer:?}");
    }
    Ok(transfer)
}

/// Creates `participants` owners with `keys` keys each. Returns a hub that has copies of all their
/// maps, and the owners.
pub(crate) fn fleet(
    participants: usize,
    keys: usize,
    value: &[u8],
) -> Result<(Host, Vec<Host>), Error> {
    let mut hub = host("hub", 1, true)?;
    let mut owners = Vec::new();
    for number in 0..participants {
        let mut owner = host(&format!("participant-{number:04}"), number as u64 + 10, true)?;
        for number in 0..keys {
            owner.set(&key(number), value)?;
        }
        sync(&mut hub, &mut owner)?;
        owners.push(owner);
    }
    Ok((hub, owners))
}

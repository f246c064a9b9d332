//! Rounds between two hosts, in datagrams and on a stream.

use plasmid_core::{Error, Host, Mode, Rounds};

/// The size of a simulated socket read.
const CHUNK: usize = 64 << 10;

/// Runs one datagram round with `a` as the initiator, and returns its messages.
pub(crate) fn round(a: &mut Host, b: &mut Host, budget: usize) -> Result<Vec<Vec<u8>>, Error> {
    let mut messages = Vec::with_capacity(3);
    let mut next = Some(a.initiate(budget)?);
    let (mut sender, mut receiver) = (a, b);
    while let Some(message) = next {
        next = receiver.receive(&message, budget)?.message;
        messages.push(message);
        core::mem::swap(&mut sender, &mut receiver);
    }
    Ok(messages)
}

/// Runs one stream round with `a` as the initiator. Returns the bytes sent in both directions.
pub(crate) fn stream_round(a: &mut Host, b: &mut Host, mode: Mode) -> Result<usize, Error> {
    let mut stream = a.create_stream(Rounds::One, mode);
    let mut exchange = b.exchange(Rounds::One);
    let mut bytes = 0;
    while !stream.is_finished() {
        let sent = stream.transmit(a, CHUNK);
        exchange.receive(b, &sent)?;
        let returned = exchange.transmit(CHUNK);
        stream.receive(a, &returned)?;
        bytes += sent.len() + returned.len();
    }
    Ok(bytes)
}

/// Returns the version of the host's copy of `participant`, or 0 if it has no copy.
pub(crate) fn version(host: &Host, participant: &[u8]) -> u64 {
    host.participant(participant).map_or(0, |participant| participant.max_version())
}

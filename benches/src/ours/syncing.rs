//! A cold sync, in which an empty host receives the full state.

use plasmid_core::{Error, Host, Mode};
use serde_json::{Value, json};

use super::hosts::{BUDGET, compressing_host, host, preload};
use crate::clock::clocked;
use crate::input::VALUE;
use crate::rounds::{round, stream_round};

const PARTICIPANTS: usize = 1_000;
const KEYS: usize = 100;
const ENTRIES: usize = PARTICIPANTS * KEYS;
/// The maximum UDP payload, which is chitchat's message limit.
const DATAGRAM: usize = 65_507;

pub(crate) fn cold_sync(transport: &str) -> Result<Value, Error> {
    let host = if transport == "compressed" { compressing_host } else { host };
    let mut source = host(PARTICIPANTS)?;
    preload(core::slice::from_mut(&mut source), PARTICIPANTS, KEYS, VALUE)?;
    let mut reader = host(PARTICIPANTS + 1)?;
    let (result, ns) = clocked(|| match transport {
        "datagrams" => in_datagrams(&mut reader, &mut source, DATAGRAM),
        "compressed" => stream_round(&mut reader, &mut source, Mode::Pull),
        _ => in_datagrams(&mut reader, &mut source, BUDGET),
    });
    let bytes = result?;
    assert!(is_complete(&reader));
    let (ns, bytes) = (ns / ENTRIES as f64, bytes as f64 / ENTRIES as f64);
    Ok(json!({ "ns": ns, "bytes": bytes }))
}

/// Runs rounds with messages of at most `budget` bytes until the reader has all entries. Returns
/// the total bytes.
fn in_datagrams(reader: &mut Host, source: &mut Host, budget: usize) -> Result<usize, Error> {
    let mut bytes = 0;
    loop {
        let messages = round(reader, source, budget)?;
        bytes += messages.iter().map(Vec::len).sum::<usize>();
        // Skip the costly completeness check while the messages are still large.
        if messages.iter().all(|message| message.len() < budget / 2) && is_complete(reader) {
            return Ok(bytes);
        }
    }
}

fn is_complete(reader: &Host) -> bool {
    reader.view().participants().iter().map(|copy| copy.len()).sum::<usize>() == ENTRIES
}

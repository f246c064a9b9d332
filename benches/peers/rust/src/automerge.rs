//! Benchmarks automerge 0.12, a CRDT library, mainly for the size of its compressed cold sync.

use std::error::Error;

use automerge::sync::{Message, State, SyncDoc as _};
use automerge::transaction::Transactable as _;
use automerge::{ActorId, AutoCommit, ROOT, ReadDoc as _};
use serde_json::{Value, json};

use crate::clock::clocked;
use crate::input::{VALUE, Values, id, key};

const PARTICIPANTS: usize = 1_000;
const KEYS: usize = 100;
const ENTRIES: usize = PARTICIPANTS * KEYS;

/// Runs W2. `source` caches the source document, which takes many seconds to build and is not
/// changed by a sync.
pub(crate) fn measure(
    words: &[&str],
    source: &mut Option<AutoCommit>,
) -> Result<Value, Box<dyn Error>> {
    let ["w2", _] = *words else {
        return Err(format!("unknown request: {words:?}").into());
    };
    let made = match source.take() {
        Some(made) => made,
        None => all()?,
    };
    let (source, mut reader) = (source.insert(made), AutoCommit::new());
    let (bytes, ns) = clocked(|| sync(&mut reader, source));
    assert_eq!(reader.length(ROOT), ENTRIES + 1);
    let (ns, bytes) = (ns / ENTRIES as f64, bytes? as f64 / ENTRIES as f64);
    Ok(json!({ "ns": ns, "bytes": bytes }))
}

/// Builds one document with the keys of all participants. A final commit depends on all earlier
/// changes, so that the document has a single head.
fn all() -> Result<AutoCommit, Box<dyn Error>> {
    let mut source = AutoCommit::new();
    for number in 0..PARTICIPANTS {
        let mut one = AutoCommit::new().with_actor(ActorId::from(id(number)));
        let mut values = Values::of(number);
        for at in 0..KEYS {
            let (key, value) = (key(number * KEYS + at), values.next(VALUE));
            one.put(ROOT, String::from_utf8(key)?, String::from_utf8(value)?)?;
        }
        source.merge(&mut one)?;
    }
    source.put(ROOT, "last", true)?;
    source.commit();
    Ok(source)
}

/// Runs the sync protocol to completion, and returns the total size of its messages.
fn sync(a: &mut AutoCommit, b: &mut AutoCommit) -> Result<usize, Box<dyn Error>> {
    let (mut of_a, mut of_b, mut bytes) = (State::new(), State::new(), 0);
    loop {
        let message = a.sync().generate_sync_message(&mut of_a);
        let from_a = send(message, b, &mut of_b)?;
        let message = b.sync().generate_sync_message(&mut of_b);
        let from_b = send(message, a, &mut of_a)?;
        bytes += from_a + from_b;
        if from_a + from_b == 0 {
            return Ok(bytes);
        }
    }
}

fn send(
    message: Option<Message>,
    to: &mut AutoCommit,
    state: &mut State,
) -> Result<usize, Box<dyn Error>> {
    let Some(message) = message else { return Ok(0) };
    let bytes = message.encode();
    to.sync().receive_sync_message(state, Message::decode(&bytes)?)?;
    Ok(bytes.len())
}

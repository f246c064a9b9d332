//! Records the stream vectors: valid conversations, and bytes that a stream must refuse.

use serde_json::Value as Vector;

use super::{BUDGET, check, host, must_refuse, read_all, set, text, word};
use crate::recorder::{Outcome, Recorder, Value};
use crate::words::hex;

/// The chunk sizes in which the bytes of each vector are transferred.
const CHUNK_SIZES: [usize; 3] = [1, 3, 4096];

pub(super) fn all(recorder: &mut Recorder, vectors: &[Vector]) -> Outcome<()> {
    for chunk in CHUNK_SIZES {
        for vector in vectors {
            match vector["turns"].as_array() {
                Some(turns) => conversation(recorder, vector, turns, chunk)?,
                None => out_of_turn(recorder, vector, chunk)?,
            }
        }
    }
    Ok(())
}

/// Creates two hosts with one update each. `kinds` are their values for the option `digests`.
pub(super) fn hosts(recorder: &mut Recorder, kinds: [&str; 2]) -> Outcome<[usize; 2]> {
    let [kind_a, kind_b] = kinds.map(|kind| [("digests", kind.into())]);
    let a = host(recorder, &word("a"), 1, &kind_a)?;
    let b = host(recorder, &word("b"), 2, &kind_b)?;
    set(recorder, a, "color", "red")?;
    set(recorder, b, "shape", "round")?;
    Ok([a, b])
}

/// Creates the initiator's and the responder's end of a stream with any number of rounds.
fn ends(recorder: &mut Recorder, [a, b]: [usize; 2], mode: &str) -> Outcome<[usize; 2]> {
    let many = ("one_round", Value::Flag(false));
    let stream =
        recorder.object(a, "create_stream", &[], &[many.clone(), ("mode", mode.into())])?;
    Ok([stream, recorder.object(b, "exchange", &[], &[many])?])
}

/// Moves all pending bytes from one end to the other, and returns them.
fn carry(recorder: &mut Recorder, from: usize, to: usize, chunk: usize) -> Outcome<Vec<u8>> {
    let mut all = Vec::new();
    loop {
        let bytes = recorder.bytes(from, "transmit", &[chunk.into()])?;
        if bytes.is_empty() {
            return Ok(all);
        }
        all.extend(&bytes);
        recorder.call(to, "receive", &[bytes.into()], &[])?;
    }
}

/// Checks that two hosts transmit the bytes of the vector, turn by turn.
fn conversation(
    recorder: &mut Recorder,
    vector: &Vector,
    turns: &[Vector],
    chunk: usize,
) -> Outcome<()> {
    let hosts = hosts(recorder, [text(vector, "initiator")?, text(vector, "responder")?])?;
    let [stream, exchange] = ends(recorder, hosts, text(vector, "mode")?)?;
    for turn in turns {
        let is_initiator = text(turn, "from")? == "initiator";
        let [from, to] = if is_initiator { [stream, exchange] } else { [exchange, stream] };
        let mut written = carry(recorder, from, to, chunk)?;
        if written.is_empty() && is_initiator {
            // Start the next round. Before the third one, the initiator writes a new value.
            if recorder.call(stream, "rounds", &[], &[])? == Value::Number(2) {
                set(recorder, hosts[0], "color", "blue")?;
            }
            recorder.call(stream, "gossip", &[], &[])?;
            written = carry(recorder, from, to, chunk)?;
        }
        check(&written.into(), turn)?;
    }
    for end in [stream, exchange] {
        recorder.call(end, "rounds", &[], &[])?;
        recorder.call(end, "finished", &[], &[])?;
    }
    hosts.into_iter().try_for_each(|host| read_all(recorder, host))
}

/// Checks that a stream refuses the vector's bytes in its first round, and then fails permanently.
fn out_of_turn(recorder: &mut Recorder, vector: &Vector, chunk: usize) -> Outcome<()> {
    let hosts = hosts(recorder, ["smallest"; 2])?;
    let [stream, exchange] = ends(recorder, hosts, "push-pull")?;
    let (end, host) = match text(vector, "to")? {
        "initiator" => {
            recorder.call(stream, "gossip", &[], &[])?;
            recorder.bytes(stream, "transmit", &[BUDGET])?;
            (stream, hosts[0])
        }
        _ => (exchange, hosts[1]),
    };
    let mut received = Ok(Value::None);
    for bytes in hex(text(vector, "hex")?)?.chunks(chunk) {
        received = recorder.call(end, "receive", &[bytes.into()], &[]);
        if received.is_err() {
            break;
        }
        recorder.bytes(end, "transmit", &[BUDGET])?;
    }
    must_refuse(received, vector)?;
    must_refuse(recorder.call(end, "receive", &[word("")], &[]), vector)?;
    recorder.bytes(end, "transmit", &[BUDGET])?;
    read_all(recorder, host)
}

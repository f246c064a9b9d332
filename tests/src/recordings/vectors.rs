//! Turns the golden vectors into recordings, in which hosts receive and produce their exact bytes.

mod streams;

use std::path::Path;
use std::{fs, io};

use serde_json::Value as Vector;

use crate::recorder::{Failure, Outcome, PLASMID, Recorder, Setting, Value};
use crate::words::hex;

/// A budget that is large enough for every vector.
const BUDGET: Value = Value::Number(8192);

/// A function that records one file of vectors.
type Record = fn(&mut Recorder, &[Vector]) -> Outcome<()>;

/// The files of vectors, each with the function that records it.
const FILES: [(&str, Record); 5] = [
    ("messages", messages),
    ("refused", refused),
    ("sealed", sealed),
    ("hashes", hashes),
    ("streams", streams::all),
];

/// Returns the file name and the text of each recording.
pub(super) fn recordings(directory: &Path) -> io::Result<Vec<(String, String)>> {
    let record = |(name, record): (&str, Record)| {
        let vectors: Vec<Vector> =
            serde_json::from_str(&fs::read_to_string(directory.join(format!("{name}.json")))?)?;
        let mut recorder = Recorder::default();
        record(&mut recorder, &vectors)
            .map_err(|failure| io::Error::other(format!("{name}.json: {failure:?}")))?;
        Ok((format!("golden_{name}.txt"), recorder.recording()))
    };
    FILES.into_iter().map(record).collect()
}

fn text<'a>(vector: &'a Vector, field: &str) -> Result<&'a str, String> {
    vector[field].as_str().ok_or_else(|| format!("{field} is missing: {vector}"))
}

/// Decodes a hex field of a vector.
fn bytes(vector: &Vector, field: &str) -> Result<Value, String> {
    Ok(hex(text(vector, field)?)?.into())
}

/// Checks that `actual` equals the bytes of the vector.
fn check(actual: &Value, vector: &Vector) -> Result<(), String> {
    match *actual == bytes(vector, "hex")? {
        true => Ok(()),
        false => Err(format!("a host produced {actual} instead of {vector}")),
    }
}

/// Creates a host in generation 1 that does not pad its messages.
fn host(
    recorder: &mut Recorder,
    id: &Value,
    nonce: u64,
    options: &[Setting<'_>],
) -> Outcome<usize> {
    let [one, no] = [Value::Number(1), Value::Flag(false)];
    let process = [("generation", one.clone()), ("nonce", nonce.into()), ("seed", one)];
    let options = [&process, options, &[("pad_datagrams", no)]].concat();
    recorder.object(PLASMID, "host", std::slice::from_ref(id), &options)
}

fn word(text: &str) -> Value {
    text.as_bytes().into()
}

fn set(recorder: &mut Recorder, host: usize, key: &str, value: &str) -> Outcome<()> {
    recorder.call(host, "set", &[word(key), word(value)], &[]).map(drop)
}

/// Records calls that read the whole state of a host.
fn read_all(recorder: &mut Recorder, host: usize) -> Outcome<()> {
    let ids = recorder.call(host, "participants", &[], &[("status", "all".into())])?;
    for id in ids.list() {
        for verb in ["status", "generation_of", "max_version", "gc_version", "updates"] {
            recorder.call(host, verb, std::slice::from_ref(id), &[])?;
        }
    }
    for verb in ["shared_entries", "skipped", "conflicts", "room_needed"] {
        recorder.call(host, verb, &[], &[])?;
    }
    Ok(())
}

/// Checks that a call was refused with the error that the vector specifies.
fn must_refuse(outcome: Outcome, vector: &Vector) -> Outcome<()> {
    match outcome {
        Err(Failure::Refused(reason)) if reason == text(vector, "error")? => Ok(()),
        other => Err(Failure::Fault(format!("{other:?} instead of {vector}"))),
    }
}

/// Feeds each message to a new host. Then checks that two hosts reproduce four of the messages.
fn messages(recorder: &mut Recorder, vectors: &[Vector]) -> Outcome<()> {
    for vector in vectors {
        let cluster = word(text(vector, "cluster_name")?);
        let reader = host(recorder, &word("reader"), 77, &[("cluster", cluster)])?;
        set(recorder, reader, "k", "v")?;
        recorder.call(reader, "receive", &[bytes(vector, "hex")?, BUDGET], &[])?;
        read_all(recorder, reader)?;
    }
    let golden = |name: &str| {
        vectors.iter().find(|vector| vector["name"] == name).ok_or_else(|| format!("no {name}"))
    };
    let a = host(recorder, &word("a"), 1, &[])?;
    let b = host(recorder, &word("b"), 2, &[])?;
    check(&recorder.call(a, "initiate", &[BUDGET], &[])?, golden("syn_of_a_new_host")?)?;
    for (on, key, value) in
        [(a, "color", "red"), (a, "size", ""), (a, "color", "blue"), (b, "shape", "round")]
    {
        set(recorder, on, key, value)?;
    }
    let mut message = recorder.bytes(a, "initiate", &[BUDGET])?;
    for (from, name) in [(b, "syn"), (a, "syn_ack"), (b, "ack")] {
        check(&message.clone().into(), golden(name)?)?;
        message = recorder.bytes(from, "receive", &[message.into(), BUDGET])?;
    }
    Ok(())
}

/// Checks that a host refuses each message, and records its unchanged state after each.
fn refused(recorder: &mut Recorder, vectors: &[Vector]) -> Outcome<()> {
    let [reader, peer] = streams::hosts(recorder, ["smallest"; 2])?;
    let syn = recorder.bytes(reader, "initiate", &[BUDGET])?;
    let answer = recorder.bytes(peer, "receive", &[syn.into(), BUDGET])?;
    recorder.bytes(reader, "receive", &[answer.into(), BUDGET])?;
    read_all(recorder, reader)?;
    // In most languages, an empty message is allowed and does nothing.
    for vector in vectors.iter().filter(|vector| vector["hex"] != "") {
        for budget in [Value::Number(0), BUDGET] {
            let received = recorder.call(reader, "receive", &[bytes(vector, "hex")?, budget], &[]);
            must_refuse(received, vector)?;
        }
        read_all(recorder, reader)?;
    }
    Ok(())
}

/// Checks that a host with the secret opens or refuses each message as specified. Then checks that
/// two hosts reproduce the first two messages.
fn sealed(recorder: &mut Recorder, vectors: &[Vector]) -> Outcome<()> {
    let nothing = Value::Number(0);
    for vector in vectors {
        let secret = bytes(vector, "secret")?;
        let reader = host(recorder, &word("reader"), 1, &[("secrets", secret)])?;
        let message = bytes(vector, "hex")?;
        let received = recorder.call(reader, "receive", &[message, nothing.clone()], &[]);
        if vector["error"].is_null() {
            received?;
        } else {
            must_refuse(received, vector)?;
        }
    }
    let [syn, syn_ack, ..] = vectors else { return Err(Failure::Fault("no vectors".into())) };
    let secret = [("secrets", bytes(syn, "secret")?)];
    let a = host(recorder, &word("a"), 1, &secret)?;
    let b = host(recorder, &word("b"), 1, &secret)?;
    set(recorder, a, "color", "red")?;
    let budget = Value::Number(1200);
    let message = recorder.call(b, "initiate", std::slice::from_ref(&budget), &[])?;
    check(&message, syn)?;
    let answer = recorder.bytes(a, "receive", &[message, budget])?;
    check(&answer.into(), syn_ack)?;
    Ok(())
}

/// Records the first Syn of a host for each vector. It contains the cluster hash and the short id.
fn hashes(recorder: &mut Recorder, vectors: &[Vector]) -> Outcome<()> {
    for vector in vectors {
        let options = [("cluster", bytes(vector, "cluster_name")?), ("digests", "plain".into())];
        match host(recorder, &bytes(vector, "id")?, 1, &options) {
            Ok(host) => drop(recorder.call(host, "initiate", &[BUDGET], &[])?),
            // No host can have an empty id.
            Err(Failure::Refused(_)) if vector["id"] == "" => {}
            Err(failure) => return Err(failure),
        }
    }
    Ok(())
}

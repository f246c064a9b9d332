//! Golden vectors: bytes that every implementation of the wire format must read, write and refuse
//! in the same way. With `UPDATE=1`, the tests regenerate `vectors/*.json`, from real hosts and
//! from hand-written messages. A change of any vector's bytes is a change of the wire format.

mod completeness;
mod envelopes;
mod extensions;
mod hosts;
mod json;
mod lifecycle;
mod pushes;
mod rates;
mod refused;
mod refused_parts;
mod refused_requests;
mod requests;
mod sealed;
mod sections;
mod shared;
mod shares;
mod sketches;
mod states;
mod streams;
mod valid;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::{env, fs};

use plasmid_core::wire::{self, Message};
use plasmid_core::{Config, Error, Host, Status};
use plasmid_tests::dump::Dump;
use serde_json::{Value, json};

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors")
}

/// A test holds this lock while it reads or writes the files.
static FILES: Mutex<()> = Mutex::new(());

/// Asserts that the file contains exactly the vectors that `generate` returns, and returns them.
fn golden(file: &str, generate: impl FnOnce() -> Vec<Value>) -> Vec<Value> {
    let path = directory().join(file);
    let text = serde_json::to_string_pretty(&generate()).expect("plain values") + "\n";
    let lock = FILES.lock().unwrap_or_else(PoisonError::into_inner);
    if env::var_os("UPDATE").is_some() {
        fs::write(&path, &text).expect("a writable file");
    }
    let golden = fs::read_to_string(&path).expect("the vectors");
    drop(lock);
    assert!(golden == text, "{file} differs: set UPDATE=1 and review the changes");
    serde_json::from_str(&golden).expect("the vectors are JSON")
}

fn text<'a>(vector: &'a Value, field: &str) -> &'a str {
    vector[field].as_str().unwrap_or_else(|| panic!("{field} is missing: {vector}"))
}

fn bytes(vector: &Value, field: &str) -> Vec<u8> {
    plasmid_tests::words::hex(text(vector, field)).expect("hex")
}

/// Creates a host that has one key and no copies of other participants.
fn receiver(cluster: &str) -> Host {
    let config = Config { cluster: cluster.into(), ..Config::default() };
    let mut host = hosts::host_with(b"receiver", 77, config);
    host.set(b"k", b"v").expect("a small value");
    host
}

fn error_name(error: Error) -> &'static str {
    match error {
        Error::Malformed(_) => "malformed",
        Error::Foreign => "foreign",
        Error::Unsealed => "unsealed",
        Error::UnknownSecret => "unknown_secret",
        _ => "other",
    }
}

#[test]
fn valid_messages_are_read_and_written_back() {
    for vector in golden("messages.json", valid::vectors) {
        let (name, bytes) = (text(&vector, "name"), bytes(&vector, "hex"));
        let message = Message::decode(&bytes).expect("a valid message");
        assert_eq!(json::message(&message), vector["message"], "{name}");
        assert_eq!(message.encode(), bytes, "{name}");
        let mut host = receiver(text(&vector, "cluster_name"));
        host.receive(&bytes, 4096).expect("a valid message");
        assert_eq!(host.get(b"k"), Some(&b"v"[..]), "no message changes the host's own map");
        assert_eq!(json::received_state(&host), vector["after"], "{name}");
        // The host had no copies, so it must apply every participant delta that starts at 0.
        let deltas = message.delta.iter().flat_map(|delta| delta.participants());
        let deltas = deltas.filter(|delta| !delta.is_shared);
        for delta in deltas.filter(|delta| delta.from == 0 && delta.to > 0) {
            let is_evicted = delta.to == 1 << 60;
            let copy = host.participant(delta.id).expect(name);
            assert_eq!(copy.status() == Status::Evicted, is_evicted);
            assert!(copy.max_version() >= if is_evicted { 0 } else { delta.to }, "{name}");
        }
    }
}

#[test]
fn a_message_that_breaks_a_rule_changes_nothing() {
    for vector in golden("refused.json", refused::vectors) {
        let (name, bytes) = (text(&vector, "name"), bytes(&vector, "hex"));
        let mut host = receiver("");
        let before = Dump::of(&host);
        for budget in [0, 4096] {
            let error = host.receive(&bytes, budget).expect_err(name);
            assert_eq!(error_name(error), text(&vector, "error"), "{name}");
            assert_eq!(Dump::of(&host), before, "{name}");
        }
    }
}

#[test]
fn an_empty_message_is_refused() {
    let mut host = receiver("");
    assert!(matches!(host.receive(b"", 4096), Err(Error::Malformed(_))));
}

#[test]
fn every_rule_of_the_decoder_has_a_vector() {
    let vectors = refused::vectors();
    let has = |rule: &str| vectors.iter().any(|vector| vector["rule"] == rule);
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("../core/src/wire");
    let mut rules = 0;
    for source in sources(&directory) {
        let named =
            source.split("Malformed(").skip(1).filter(|after| after.trim_start().starts_with('"'));
        // Match calls of `require(condition, "the rule")`, but not the function's definition.
        let required = source.split("require(").skip(1).filter(|after| !after.starts_with("holds"));
        for after in named.chain(required) {
            let rule = after.split('"').nth(1).expect("a rule in quotes");
            assert!(has(rule), "no vector in refused.json breaks the rule: {rule}");
            rules += 1;
        }
    }
    assert!(rules >= 40, "only {rules} rules were found in the sources");
}

/// Returns the contents of all files below a directory.
fn sources(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).expect("the sources of the wire format");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths
        .flat_map(|path| match path.is_dir() {
            true => sources(&path),
            false => vec![fs::read_to_string(path).expect("text")],
        })
        .collect()
}

#[test]
fn hashes_are_the_same_everywhere() {
    for vector in golden("hashes.json", valid::hashes) {
        let cluster = wire::cluster_hash(&bytes(&vector, "cluster_name"));
        assert_eq!(json::u64_hex(cluster), text(&vector, "cluster"));
        let short = wire::short_id(cluster, &bytes(&vector, "id"));
        assert_eq!(json::u64_hex(short), text(&vector, "short_id"));
    }
}

#[test]
fn hosts_write_these_shared_keys() {
    golden("shared.json", shared::keys);
}

#[test]
fn hosts_send_these_sketches() {
    golden("sketches.json", sketches::vectors).iter().for_each(sketches::check);
}

#[test]
fn hosts_read_these_differences() {
    golden("differences.json", sketches::differences).iter().for_each(sketches::check_difference);
}

#[test]
fn hosts_seal_and_open_these_messages() {
    golden("sealed.json", sealed::vectors).iter().for_each(sealed::check);
}

#[test]
fn streams_contain_these_bytes() {
    for vector in golden("streams.json", streams::vectors) {
        if vector["error"].is_null() {
            streams::check_valid(&vector);
        } else {
            streams::check_refused(&vector);
        }
    }
}

#[test]
fn streams_with_pushes_contain_these_bytes() {
    golden("pushes.json", pushes::vectors);
}

#[test]
fn hosts_tolerate_these_extensions() {
    extensions::check(&golden("extensions.json", extensions::vectors));
}

#[test]
fn hosts_write_and_read_these_sections() {
    golden("sections.json", sections::vectors).iter().for_each(sections::check);
}

#[test]
fn an_independent_decoder_agrees() {
    let expected = [
        golden("messages.json", valid::vectors).len(),
        golden("refused.json", refused::vectors).len(),
        golden("hashes.json", valid::hashes).len(),
        golden("shared.json", shared::keys).len(),
        golden("streams.json", streams::vectors).len(),
        golden("sketches.json", sketches::vectors).len(),
        golden("differences.json", sketches::differences).len(),
        golden("extensions.json", extensions::vectors).len(),
        golden("pushes.json", pushes::vectors).len(),
        golden("rates.json", rates::vectors).len(),
        golden("sections.json", sections::vectors).len(),
    ];
    assert_eq!(run_decoder(&[]), json!(expected));
}

#[test]
fn an_independent_decoder_reads_the_same_messages_and_totals() {
    let expected = [
        golden("envelopes.json", envelopes::vectors).len(),
        golden("shares.json", shares::vectors).len(),
    ];
    assert_eq!(run_python("decode_values.py", &[]), json!(expected));
}

/// Runs `decode.py`, and returns what it prints.
fn run_decoder(arguments: &[&str]) -> Value {
    run_python("decode.py", arguments)
}

fn run_python(program: &str, arguments: &[&str]) -> Value {
    let lock = FILES.lock().unwrap_or_else(PoisonError::into_inner);
    let output =
        Command::new("python3").arg("-B").arg(directory().join(program)).args(arguments).output();
    drop(lock);
    let output = output.expect("python3 is needed for this test");
    let [printed, errors] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(output.status.success(), "{printed}{errors}");
    serde_json::from_str(&printed).expect("the decoder prints JSON")
}

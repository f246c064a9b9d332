//! Reads the files of vectors, and their fields.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::json::hex;

pub(crate) fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors")
}

pub(crate) fn vectors(file: &str) -> Vec<Value> {
    let text = fs::read_to_string(directory().join(file)).expect(file);
    let vectors: Vec<Value> = serde_json::from_str(&text).expect(file);
    assert!(!vectors.is_empty(), "{file} is empty");
    vectors
}

pub(crate) fn named(file: &str, name: &str) -> Value {
    vectors(file).into_iter().find(|vector| vector["name"] == name).expect(name)
}

/// Asserts that a host has written the bytes of a vector.
#[track_caller]
pub(crate) fn assert_written(file: &str, name: &str, written: &[u8]) {
    assert_eq!(hex(written), text(&named(file, name), "hex"), "{name} in {file}");
}

pub(crate) fn text<'a>(vector: &'a Value, field: &str) -> &'a str {
    vector[field].as_str().unwrap_or_else(|| panic!("{field} is missing: {vector}"))
}

pub(crate) fn bytes(vector: &Value, field: &str) -> Vec<u8> {
    plasmid_tests::words::hex(text(vector, field)).expect("hex")
}

pub(crate) fn number(vector: &Value, field: &str) -> u64 {
    vector[field].as_u64().unwrap_or_else(|| panic!("{field} is missing: {vector}"))
}

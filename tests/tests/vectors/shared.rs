//! The version, the tie and the sketch of a shared write, which decide which write wins.

use std::time::Duration;

use plasmid_core::wire::{self, Cell, Message};
use plasmid_core::{Config, Digests, Host};
use serde_json::Value;

use super::files::{bytes, number, text, vectors};
use super::hosts::{host_with, initiate};
use super::json::{sparse_cells, u64_hex};

/// Returns a new host that has made the write of a vector.
fn writer(vector: &Value, digests: Digests) -> Host {
    let config = Config { cluster: bytes(vector, "cluster_name"), digests, ..Config::default() };
    let mut host = host_with(&bytes(vector, "writer"), 1, config);
    let is_delete = vector["value"].is_null();
    // A delete is one millisecond later than the value that it replaces.
    let now = number(vector, "time") - u64::from(is_delete);
    // The time 1 is that of a host without a clock.
    if now > 1 {
        host.tick(Duration::from_millis(now));
    }
    let ttl = match number(vector, "end") {
        0 => None,
        end => Some(Duration::from_millis(end - now)),
    };
    let key = bytes(vector, "key");
    let version = if is_delete {
        host.set_shared(&key, b"old", ttl).expect("a small value");
        host.delete_shared(&key).expect("within the limits").expect("it has a value")
    } else {
        host.set_shared(&key, &bytes(vector, "value"), ttl).expect("a small value")
    };
    assert_eq!(version, vector["version"], "{}", text(vector, "name"));
    host
}

#[test]
fn hosts_write_these_shared_keys() {
    for vector in vectors("shared.json") {
        let name = text(&vector, "name");
        let cluster = wire::cluster_hash(&bytes(&vector, "cluster_name"));
        let short = wire::shared_short_id(cluster, &bytes(&vector, "key"));
        assert_eq!(u64_hex(short), vector["short_id"], "{name}");

        let syn = initiate(&mut writer(&vector, Digests::Plain));
        let digest = Message::decode(&syn).expect("a valid message").digest.expect("a digest");
        let line = digest.lines().find(|line| line.short == short).expect("the shared key");
        assert_eq!(line.max_version, vector["version"], "{name}");
        assert_eq!(line.generation, vector["tie"], "{name}");

        let syn = initiate(&mut writer(&vector, Digests::Sketch));
        let sketch = Message::decode(&syn).expect("a valid message").sketch.expect("a sketch");
        let cells: Vec<Cell> = sketch.cells().collect();
        assert_eq!(cells.len(), vector["sketch"]["size"], "{name}");
        assert_eq!(sparse_cells(&cells), vector["sketch"]["cells"], "{name}");
    }
}

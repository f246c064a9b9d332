//! The stream of changes.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Lines};
use std::net::TcpStream;

use plasmid::Node;
use serde_json::{Value, json};

use crate::agent::helpers::{Agent, command, unique_name, until};

struct Events {
    lines: Lines<BufReader<TcpStream>>,
    last_id: String,
}

impl Events {
    fn open(agent: &Agent, last_id: &str) -> Events {
        let stream = agent.open("GET /changes", &[&format!("Last-Event-ID: {last_id}")]);
        Events { lines: BufReader::new(stream).lines(), last_id: last_id.to_owned() }
    }

    /// Returns the type and the data of the next event. The type of changes is empty.
    fn next(&mut self) -> (String, Value) {
        let mut kind = String::new();
        // The agent sends two lines a second even if nothing happens.
        for line in self.lines.by_ref().take(240) {
            match line.expect("text").split_once(": ") {
                Some(("id", id)) => id.clone_into(&mut self.last_id),
                Some(("event", name)) => name.clone_into(&mut kind),
                Some(("data", data)) => return (kind, serde_json::from_str(data).expect("JSON")),
                _ => {}
            }
        }
        panic!("there is no further event");
    }

    /// Returns all changes up to the event that `is_last` selects.
    fn changes_until(&mut self, is_last: impl Fn(&str, &[Value]) -> bool) -> Vec<Value> {
        let mut changes = Vec::new();
        loop {
            let (kind, data) = self.next();
            changes.extend(data.as_array().into_iter().flatten().cloned());
            if is_last(&kind, &changes) {
                return changes;
            }
        }
    }

    fn state(&mut self) -> Vec<Value> {
        self.changes_until(|kind, _| kind == "synced")
    }
}

#[test]
fn the_stream_has_the_state_and_then_the_changes() {
    let cluster = unique_name();
    let agent = Agent::spawn(&mut command(&cluster, &["--http", "0", "--allow-writes", "--id=a"]));
    agent.put("key=long", &[], "é".repeat(3000).as_bytes());

    let mut events = Events::open(&agent, "");
    let node = json!({ "cluster": cluster, "id": "a", "writable": true });
    assert_eq!(events.next(), ("node".to_owned(), node));
    let (kind, status) = events.next();
    assert_eq!((kind.as_str(), &status["members"][0]["id"]), ("status", &json!("a")));
    let state = events.state();
    let join = json!({ "kind": "join", "shared": false, "participant": "a", "value": "" });
    let set = json!({
        "kind": "set", "shared": true, "participant": "a", "key": "long",
        "value": "é".repeat(1000) + "…", "size": 6000,
    });
    assert!(state.len() == 2 && state.contains(&join) && state.contains(&set), "{state:?}");

    agent.ask("DELETE /shared?key=long", &[]);
    let delete =
        json!({ "kind": "delete", "shared": true, "participant": "a", "key": "long", "value": "" });
    assert_eq!(events.changes_until(|_, changes| !changes.is_empty()), [delete]);
}

#[test]
fn a_client_continues_after_its_last_event_or_starts_again() {
    let agent = Agent::start(&["--allow-writes"]);
    agent.put("key=old", &[], b"1");
    let mut events = Events::open(&agent, "");
    events.state();
    agent.put("key=new", &[], b"1");
    agent.put("key=new", &[], b"2");
    let missed = Events::open(&agent, &events.last_id).state();
    assert!(missed.len() == 1 && missed[0]["value"] == "2", "{missed:?}");

    let other = Agent::start(&[]);
    for id in [&events.last_id, "no cursor"] {
        assert_eq!(Events::open(&other, id).state()[0]["kind"], "reset");
    }
    assert_eq!(agent.ask("GET /changes?preview=1001", &[]).status, 400);
}

#[test]
fn a_stalled_client_delays_nobody_and_ends_with_the_newest_values() {
    const KEYS: usize = 8000;
    let cluster = unique_name();
    let agent = Agent::spawn(&mut command(&cluster, &["--http", "0"]));
    let mut stalled = Events::open(&agent, "");
    stalled.state();

    // A control character has six bytes in JSON, so each round exceeds the buffers of a socket.
    let node = Node::builder(&cluster).id("writer").start().expect("a node");
    let last = format!("GET /own?member=writer&key={}", KEYS - 1);
    let values = ["\x01", "\x02", "\x03", "\x04", "\x05"].map(|letter| letter.repeat(500));
    for value in &values {
        for key in 0..KEYS {
            node.host().set(key.to_string(), value).expect("a write");
        }
        until(|| agent.ask(&last, &[]).text() == value);
    }
    node.host().set("end", "").expect("a write");

    let has_ended = |_: &str, all: &[Value]| all.last().is_some_and(|last| last["key"] == "end");
    let changes = stalled.changes_until(has_ended);
    let newest: BTreeMap<_, _> =
        changes.iter().map(|change| (change["key"].as_str(), &change["value"])).collect();
    assert_eq!(newest.values().filter(|value| ***value == values[4]).count(), KEYS);
    assert!(changes.len() < 4 * KEYS, "the agent has kept {} changes", changes.len());
}

#[test]
fn a_client_can_ask_for_the_times_of_shared_sets() {
    let agent = Agent::spawn(&mut command(&unique_name(), &["--http", "0", "--allow-writes"]));
    let start_ms = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_millis() as u64;
    agent.put("key=k&ttl=1h", &[], b"v");
    let lines = BufReader::new(agent.open("GET /changes?times", &[])).lines();
    let state = Events { lines, last_id: String::new() }.state();
    let number = |name: &str| state.iter().find_map(|change| change[name].as_u64()).expect(name);
    assert!((start_ms..start_ms + 1_800_000).contains(&number("time_ms")), "{state:?}");
    assert!((1_800_000..=3_600_000).contains(&number("ttl_ms")), "{state:?}");
}

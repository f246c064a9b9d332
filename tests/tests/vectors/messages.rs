//! A new host accepts, refuses and answers single messages.

use plasmid_core::wire::{self, Message};
use plasmid_core::{Error, Status};
use plasmid_tests::dump::Dump;

use super::files::{bytes, text, vectors};
use super::hosts::{answer, host, initiate, receiver};
use super::json::{self, error_name, hex};

#[test]
fn valid_messages_are_read_and_written_back() {
    for vector in vectors("messages.json") {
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
    for vector in vectors("refused.json") {
        let (name, bytes) = (text(&vector, "name"), bytes(&vector, "hex"));
        match Message::decode(&bytes) {
            Ok(_) => assert_eq!(vector["error"], "foreign", "{name}"),
            Err(error) => assert_eq!(json::rule(error), text(&vector, "rule"), "{name}"),
        }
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
fn hashes_are_the_same_everywhere() {
    for vector in vectors("hashes.json") {
        let cluster = wire::cluster_hash(&bytes(&vector, "cluster_name"));
        assert_eq!(json::u64_hex(cluster), text(&vector, "cluster"));
        let short = wire::short_id(cluster, &bytes(&vector, "id"));
        assert_eq!(json::u64_hex(short), text(&vector, "short_id"));
    }
}

#[test]
fn a_host_takes_its_part_of_the_rates() {
    for vector in vectors("rates.json") {
        let (name, syn) = (text(&vector, "name"), bytes(&vector, "hex"));
        let mut host = host(b"receiver", 77);
        host.set_writes_per_minute(60);
        assert_eq!(hex(&answer(&mut host, &syn)), vector["answer"], "{name}");
        assert_eq!(hex(&initiate(&mut host)), vector["next"], "{name}");
    }
}

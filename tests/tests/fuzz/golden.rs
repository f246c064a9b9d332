//! Loads the golden vectors as fuzz seeds, and verifies the state that `seeds::messages` creates.

use plasmid_core::wire;
use plasmid_tests::craft::answering;
use plasmid_tests::fuzz::{OWN, seeds};
use serde_json::Value;

/// Returns all valid messages of the golden vectors, and every third refused message.
pub(crate) fn messages() -> Vec<Vec<u8>> {
    let read = |text: &str| serde_json::from_str::<Vec<Value>>(text).expect("the vectors");
    let valid = read(include_str!("../../vectors/messages.json"));
    let refused = read(include_str!("../../vectors/refused.json"));
    let hex = |vector: &Value| {
        plasmid_tests::words::hex(vector["hex"].as_str().expect("hex")).expect("hex")
    };
    valid.iter().chain(refused.iter().step_by(3)).map(hex).collect()
}

#[test]
fn the_seed_messages_create_the_documented_state() {
    use plasmid_core::{Host, Process, Status, Update};

    let process = Process { generation: seeds::GENERATION, nonce: 1, seed: 0 };
    let mut host = Host::new(OWN, process, answering()).expect("a valid id");
    for message in seeds::messages() {
        host.receive(&message, 0).expect("a valid message");
    }
    assert_eq!(host.skipped(), 0);
    let copy = |id: &[u8]| host.participant(id).expect("a known participant");
    assert_eq!([b"q", b"r"].map(|id| copy(id).status()), [Status::Left, Status::Evicted]);
    assert_eq!((copy(b"p").len(), copy(b"p").updates().count()), (2, 4));
    let shared = host.view().shared_entries();
    assert!(matches!(shared[..], [Update { key: b"flag", value: Some(b"on"), .. }]));
    // Possibly deleted entries are kept until the copy reaches its horizon version.
    assert_eq!((copy(b"t").gc_version(), copy(b"t").updates().count()), (5, 5));
    let syn = host.initiate(1 << 14).expect("a valid budget");
    let message = wire::Message::decode(&syn).expect("a valid message");
    let short = |id| wire::short_id(wire::cluster_hash(b""), id);
    let catch_up = message.catch_up.expect("a copy is catching up");
    assert!(catch_up.map(|line| (line.short, line.catch_up.checked_to)).eq([(short(b"s"), 3)]));
    let fragments = message.fragments.expect("the host holds a fragment");
    assert!(fragments.map(|line| (line.short, line.len)).eq([(short(b"u"), 5)]));
}

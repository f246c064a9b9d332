//! The state that the seed messages give the host under test.

use plasmid_core::{Host, Process, Status, Update, wire};
use plasmid_tests::craft::answering;
use plasmid_tests::fuzz::{OWN, seeds};

#[test]
fn the_seed_messages_create_the_documented_state() {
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

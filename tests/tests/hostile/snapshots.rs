//! Regression tests for restoring unusual and invalid snapshots.

use plasmid_core::Host;
use plasmid_tests::checksum;
use plasmid_tests::craft::{self, ParticipantDelta, answering, prefixed, set, varint, varints};
use plasmid_tests::kit::{answering_host, cluster, inject, process};

/// Encodes one participant's copy in the snapshot format.
fn copy(id: &[u8], max_version: u64, suspects: &[u64], entries: &[u8]) -> Vec<u8> {
    let versions = varints(&[max_version, 0, max_version]);
    let (count, suspects) = (varint(suspects.len() as u64), varints(suspects));
    [prefixed(id), vec![1, 0], versions, vec![0], count, suspects, prefixed(entries)].concat()
}

fn snapshot(clock: [u8; 2], copies: &[Vec<u8>], deadlines: &[u8]) -> Vec<u8> {
    let head = [&b"plasmid\x01"[..], &cluster().to_be_bytes(), &clock].concat();
    let mut bytes = [head, vec![copies.len() as u8], copies.concat(), deadlines.to_vec()].concat();
    bytes.extend([0; 4]);
    checksum::fix_checksum(&mut bytes);
    bytes
}

fn restore(snapshot: &[u8]) -> Option<Host> {
    Host::restore(snapshot, process(1, 7), answering()).ok()
}

#[test]
fn a_handwritten_snapshot_is_restored() {
    let own = copy(b"me", 1, &[], &set(1, b"k", b"v"));
    let other = copy(b"p", 1, &[1], &set(1, b"k", b"v"));
    let restored = restore(&snapshot([1, 1], &[own, other], &[1, 1, 5])).expect("a snapshot");
    assert_eq!(restored.get(b"k"), Some(&b"v"[..]));
    assert_eq!(restored.participant(b"p").map(|p| p.len()), Some(1));
}

#[test]
fn a_host_that_holds_a_fragment_of_a_shared_key_is_restored() {
    let mut host = answering_host("me");
    let entry = craft::shared(1, b"p", 0, Some(b"value"));
    let delta = ParticipantDelta::new(b"flag", 0, 0, 0).horizon(1);
    let delta = delta.fragment(1, entry.len() as u64, 0, &entry[..5]);
    inject(&mut host, &delta.shared().finish());
    let restored = restore(&host.snapshot()).expect("a snapshot");
    assert_eq!(restored.view().shared_len(), 0);
}

#[test]
fn a_snapshot_with_impossible_numbers_is_refused() {
    let copies = [copy(b"me", 0, &[], b""), copy(b"p", 1, &[0], &set(1, b"k", b"v"))];
    assert!(restore(&snapshot([0, 0], &copies, &[0])).is_none(), "an entry of version 0");
    let own = copy(b"me", 1, &[], &set(1, b"k", b"v"));
    let twice = snapshot([1, 1], &[own], &[2, 1, 5, 1, 6]);
    assert!(restore(&twice).is_none(), "an update with two deadlines");
}

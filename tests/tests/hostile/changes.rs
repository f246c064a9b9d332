//! Regression tests for changes that the change feed once omitted.

use plasmid_core::Filter;
use plasmid_tests::craft::{ParticipantDelta, batch, compact, keep_list, set, updates};
use plasmid_tests::kit::{answering_host, fill, inject};
use plasmid_tests::reader::Reader;

#[test]
fn more_is_set_if_changes_arrive_between_pages() {
    let mut host = answering_host("me");
    fill(&mut host, 4, 1);
    let page = host.changes(None, 2, Filter::default());
    let (mut cursor, mut more) = (page.cursor, page.more);
    inject(&mut host, &updates(b"p", 1, 0, 1, &set(1, b"k", b"v")));
    while more {
        let page = host.changes(Some(&cursor), 2, Filter::default());
        (cursor, more) = (page.cursor, page.more);
    }
    let rest = host.changes(Some(&cursor), 2, Filter::default());
    assert!(rest.list.is_empty(), "{} changes came after the last page", rest.list.len());
}

/// A keep list can remove a whole batch, including a delete that a reader has not seen yet.
#[test]
fn a_reader_sees_a_deletion_without_a_tombstone() {
    let mut host = answering_host("me");
    let set = |version, key| set(version, key, b"v");
    inject(&mut host, &updates(b"p", 1, 0, 2, &[set(1, b"k"), set(2, b"l")].concat()));
    let mut reader = Reader::default();
    reader.catch_up(&mut host, 100);
    let deletes_k = batch(3, &[(b"k", None), (b"l", Some(b"w"))]);
    inject(&mut host, &updates(b"p", 1, 2, 3, &deletes_k));
    // The owner has also deleted `l` and compacted. Only the keep list reveals this.
    let keep = keep_list((5, 0, 3), 3, &[]);
    let delta = ParticipantDelta::new(b"p", 1, 3, 6).gc_version(5).keep(&keep);
    inject(&mut host, &delta.entries(&[set(5, b"m"), compact(6, 5)].concat()).finish());
    let updates = host.participant(b"p").map(|p| p.updates().count());
    assert_eq!(updates, Some(1), "the batch is gone");
    reader.catch_up(&mut host, 100);
}

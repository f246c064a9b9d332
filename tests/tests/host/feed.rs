//! Tests the change feed while writes arrive between its pages.

use std::collections::BTreeSet;

use plasmid_core::{Change, Filter, Host, MemberState};
use plasmid_tests::kit::{gossip, host};

/// Reads a page. Returns the key of each write in it, and whether more pages follow.
fn read(host: &mut Host, cursor: &mut Vec<u8>) -> (Vec<Vec<u8>>, bool) {
    let page = host.changes(Some(cursor), 10, Filter::default());
    let writes = page.list.iter().filter_map(|change| match change {
        Change::Set { key, .. } => Some(key.to_vec()),
        _ => None,
    });
    let writes = writes.collect();
    *cursor = page.cursor;
    (writes, page.more)
}

#[test]
fn a_slow_reader_gets_each_write_once() {
    let (mut reader, mut writers) = (host("reader"), ["a", "b", "c", "d"].map(host));
    for writer in &mut writers {
        writer.set(b"joined", b"v").expect("a short value");
        gossip(&mut reader, writer, 1 << 20);
    }
    let mut cursor = reader.changes(None, 100, Filter::default()).cursor;
    let (mut written, mut seen) = (BTreeSet::new(), Vec::new());
    for step in 0..200 {
        // Bursts put the reader several pages behind.
        for count in 0..if step % 20 == 0 { 12 } else { 1 } {
            for (at, writer) in writers.iter_mut().enumerate() {
                let key = format!("{at} {step} {count}").into_bytes();
                let result = match at {
                    0 => writer.set_shared(&key, b"v", None).map(drop),
                    _ => writer.set(&key, b"v").map(drop),
                };
                result.expect("a short value");
                written.insert(key);
            }
        }
        writers.iter_mut().for_each(|writer| gossip(&mut reader, writer, 1 << 20));
        seen.extend(read(&mut reader, &mut cursor).0);
    }
    let mut has_more = true;
    while has_more {
        let (writes, more) = read(&mut reader, &mut cursor);
        seen.extend(writes);
        has_more = more;
    }
    assert_eq!(seen.len(), written.len());
    assert_eq!(seen.into_iter().collect::<BTreeSet<_>>(), written);
}

#[test]
fn a_key_that_changes_between_all_pages_is_still_reported() {
    let mut host = host("reader");
    let mut cursor = host.changes(None, 10, Filter::default()).cursor;
    for burst in 0..5 {
        for count in 0..35 {
            host.set(format!("{burst} {count}").as_bytes(), b"v").expect("a short value");
        }
        let mut pages = (0..4).map(|page| {
            host.set(b"hot", &[burst, page]).expect("a short value");
            read(&mut host, &mut cursor).0
        });
        assert!(pages.any(|writes| writes.iter().any(|key| key == b"hot")), "{burst}");
    }
}

#[test]
fn repeating_a_mark_is_not_a_change() {
    let (mut a, mut b) = (host("a"), host("b"));
    b.set(b"k", b"v").expect("a short value");
    gossip(&mut a, &mut b, 1400);
    a.mark(b"b", MemberState::Failed);
    let count = a.change_count();
    a.mark(b"b", MemberState::Failed);
    assert_eq!(a.change_count(), count);
}

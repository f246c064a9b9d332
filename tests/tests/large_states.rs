//! A large state arrives and is read in steps, between which other threads can use the host.

use plasmid_core::{Config, Filter, Host};
use plasmid_tests::kit::{answer, host, host_with};

const BUDGET: usize = 1 << 20;

/// Copies one host's updates to another, in parts of `len` bytes. Returns the number of parts.
fn pull(from: &mut Host, to: &mut Host, len: usize) -> usize {
    let bytes = answer(to, from, BUDGET);
    let mut terms = to.view().datagram_terms(BUDGET).expect("a budget");
    let bytes = terms.unpack(&bytes).expect("a valid message");
    let message = terms.decode(&bytes).expect("a valid message");
    let (mut applied, mut parts) = (to.prepare(&message), 1);
    for mut rest in message.updates() {
        while let Some(first) = rest.split_first(len) {
            assert!((len..len + 100).contains(&first.entries.byte_len()));
            to.apply_updates(&first, &mut applied);
            parts += 1;
        }
        to.apply_updates(&rest, &mut applied);
    }
    parts
}

#[test]
fn updates_in_parts_give_the_same_map_even_after_a_missed_compaction() {
    let mut rng = fastrand::Rng::with_seed(1);
    for len in [1, 50, 400] {
        let [mut writer, mut reader] = [b"w", b"r"].map(host);
        for _ in 0..30 {
            for _ in 0..200 {
                let key = [rng.u8(..)];
                match rng.u8(..200) {
                    0 => writer.compact(None).map(drop),
                    1..60 => writer.delete(&key).map(drop),
                    byte => writer.set(&key, &[byte; 20]).map(drop),
                }
                .expect("a small map");
            }
            assert!(pull(&mut writer, &mut reader, len) > 2);
            let [own, copy] = [&writer, &reader].map(|it| it.participant(b"w").expect("a map"));
            assert_eq!(own.max_version(), copy.max_version());
            assert!((0..=255).all(|key| own.get(&[key]) == copy.get(&[key])));
        }
    }
}

#[test]
fn a_reader_that_the_journal_has_left_behind_searches_the_keys_page_by_page() {
    let mut config = Config::default();
    config.limits.change_records = 10;
    let mut host = host_with(b"a", config);
    let write = |host: &mut Host, count: u32| {
        (0..count)
            .for_each(|key| _ = host.set_shared(&key.to_be_bytes(), b"on", None).expect("space"));
    };
    write(&mut host, 40_000);
    let mut cursor = host.changes(None, usize::MAX, Filter::default()).cursor;
    write(&mut host, 100);
    let (mut pages, mut more) = (Vec::new(), true);
    while more {
        let page = host.changes(Some(&cursor), 1_000, Filter::default());
        pages.push(page.list.len());
        (cursor, more) = (page.cursor, page.more);
    }
    assert_eq!((pages.len(), pages.iter().sum()), (3, 100));
}

//! Pushes for many readers, which may skip some or miss some.

use std::time::Duration;

use plasmid_core::internal::Fanout;
use plasmid_core::{Config, Host};
use plasmid_tests::kit::host_with;
use plasmid_tests::seeds::first_seed;

/// A push, with its subject.
type Record = (Option<u64>, Vec<u8>);

fn host(id: u8) -> Host {
    let mut config = Config::default();
    config.state.history = false;
    let mut host = host_with([id], config);
    host.tick(Duration::from_secs(1_000));
    host
}

fn next(broadcast: &mut Fanout, host: &mut Host) -> Record {
    (broadcast.choose_subject(host), broadcast.next(host, |_| true).expect("a change"))
}

fn apply(host: &mut Host, push: &[u8]) -> bool {
    let mut terms = Fanout::terms(host);
    let plain = terms.unpack(push).expect("a valid push");
    Fanout::apply(host, &terms.decode(&plain).expect("a valid push"))
}

#[test]
fn a_reader_that_skips_the_replaced_pushes_has_all_own_keys() {
    let (mut rng, mut skipped) = (fastrand::Rng::with_seed(first_seed()), 0);
    let (mut writer, mut reader) = (host(b'a'), host(b'b'));
    let mut broadcast = Fanout::new(&mut writer);
    for batch in 0..300_u32 {
        let mut records = Vec::new();
        for _ in 0..rng.u8(1..12) {
            let (key, before) = ([b'x' + u8::from(rng.u8(..5) == 0)], writer.change_count());
            match rng.u8(..12) {
                0 | 1 => writer.delete(&key),
                2 | 3 => writer.compact(None),
                4 if batch % 50 == 0 => writer.renew(),
                _ => writer.set(&key, &batch.to_be_bytes()),
            }
            .expect("a host that can write");
            if writer.change_count() != before && broadcast.has_changes(&writer) {
                let subject = broadcast.choose_subject(&writer);
                records.extend(broadcast.next(&mut writer, |_| true).map(|push| (subject, push)));
            }
        }
        for (at, (subject, push)) in records.iter().enumerate() {
            if subject.is_some() && records[at + 1..].iter().any(|later| later.0 == *subject) {
                skipped += 1;
            } else {
                assert!(apply(&mut reader, push), "a gap in batch {batch}");
            }
        }
        for key in [b"x", b"y"] {
            assert_eq!(reader.participant(b"a").and_then(|it| it.get(key)), writer.get(key));
        }
    }
    assert!(skipped > 100, "{skipped}");
}

#[test]
fn a_share_counts_even_if_it_follows_a_gap() {
    let (mut writer, mut reader) = (host(b'a'), host(b'b'));
    let mut broadcast = Fanout::new(&mut writer);
    let [first, _, last] = [b"x", b"y", b"x"].map(|name| {
        writer.add_to_total(b"", name, 1, Duration::from_secs(60)).expect("room for a share");
        next(&mut broadcast, &mut writer).1
    });
    assert!(apply(&mut reader, &first) && apply(&mut reader, &last));
    assert_eq!(reader.total(b"", b"x"), Ok(2));
}

//! Small messages that once made a host read everything that it holds. The work for a message must
//! not grow with the state of the host.

use alloc::vec::Vec;

use super::READS;
use crate::config::{Config, Limits, Process};
use crate::host::Host;
use crate::wire::delta::{Piece, Trailer, put_header};
use crate::wire::entry::{put_compact, put_delete, put_set};
use crate::wire::keep::{self, CatchUp};
use crate::wire::message::{Kind, Sender, Writer, tag};
use crate::wire::short::{cluster_hash, short_id};
use crate::wire::sketch::CELL_LEN;
use crate::wire::varint;

/// A version that no participant ever reaches.
const NEVER: u64 = 1 << 59;

fn host(limits: Limits) -> Host {
    let process = Process { generation: 1, nonce: 1, seed: 1 };
    // The messages here are short, and are answered all the same.
    let config = Config { limits, pad_datagrams: false, ..Config::default() };
    Host::new(b"me", process, config).expect("a good id")
}

fn id(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

fn message(kind: Kind, tag: u64, body: &[u8]) -> Vec<u8> {
    let cluster = cluster_hash(b"");
    let sender = Sender { id: b"x", short: short_id(cluster, b"x"), generation: 1, nonce: 0 };
    let mut out = Writer::new(kind, cluster, sender, 1 << 24);
    out.section(tag, usize::MAX, body.len(), |out, _| out.extend_from_slice(body));
    out.finish()
}

/// The updates of a participant after version `from`.
fn updates(id: &[u8], from: u64, entries: &[u8], end: Trailer<'_>) -> Vec<u8> {
    let mut out = Vec::new();
    put_header(&mut out, id, 1, from);
    varint::put_prefixed(&mut out, entries.len(), |out| out.extend_from_slice(entries));
    end.put(&mut out);
    out
}

fn written(put: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut out = Vec::new();
    put(&mut out);
    out
}

/// Apply a delta. Returns the number of steps that this takes.
fn apply(host: &mut Host, delta: &[u8]) -> usize {
    receive(host, &message(Kind::Ack, tag::DELTA, delta), 0)
}

/// Receive a message. Returns the number of steps that this takes.
fn receive(host: &mut Host, message: &[u8], budget: usize) -> usize {
    READS.set(0);
    host.receive(message, budget).expect("a sound message");
    READS.get()
}

/// Give a host a participant `p` with so many keys.
fn fill(host: &mut Host, keys: usize) {
    let entries = written(|out| (1..=keys).for_each(|at| put_set(out, at as u64, &id(at), b"v")));
    apply(host, &updates(b"p", 0, &entries, Trailer::bare(keys as u64)));
}

/// Check that a small message takes no more steps if the host holds 16 times as much. `attack`
/// returns the steps of that message for a host of the given size. A search takes a few more steps
/// in a large log.
fn check(attack: impl Fn(usize) -> usize) {
    let (few, many) = (attack(1_000), attack(16_000));
    assert!(many <= 2 * few + 20, "{few} steps grow to {many}");
}

/// A piece of the first update of a participant.
fn fragment(number: usize, len: usize) -> Vec<u8> {
    let bytes = &[7; 100][..len];
    let piece = Some(Piece { version: 1, total: 200, offset: 0, bytes });
    updates(&id(number), 0, &[], Trailer { horizon: 1, piece, ..Trailer::bare(0) })
}

#[test]
fn a_piece_without_room_is_compared_with_few_others() {
    check(|size| {
        let mut host = host(Limits { fragment_bytes: 100 * size as u64, ..Limits::default() });
        apply(&mut host, &(0..size).flat_map(|number| fragment(number, 100)).collect::<Vec<_>>());
        apply(
            &mut host,
            &(size..size + 10).flat_map(|number| fragment(number, 50)).collect::<Vec<_>>(),
        )
    });
}

#[test]
fn a_compaction_that_has_to_wait_reads_no_log() {
    check(|size| {
        let mut host = host(Limits::default());
        fill(&mut host, size);
        let version = size as u64 + 1;
        let entry = written(|out| put_compact(out, version, version - 1));
        apply(
            &mut host,
            &updates(
                b"p",
                version - 1,
                &entry,
                Trailer { horizon: NEVER, ..Trailer::bare(version) },
            ),
        )
    });
}

#[test]
fn an_update_without_room_reads_no_log_of_tombstones() {
    check(|size| {
        let participant_bytes = 16 * size as u64;
        let mut host = host(Limits { participant_bytes, ..Limits::default() });
        fill(&mut host, size);
        let last = 2 * size as u64;
        let version = |at: usize| (size + at) as u64;
        let deletes =
            written(|out| (1..=size).for_each(|at| put_delete(out, version(at), &id(at))));
        apply(&mut host, &updates(b"p", size as u64, &deletes, Trailer::bare(last)));
        let update = |host: &mut Host, version: u64| {
            let entry = written(|out| put_set(out, version, &version.to_be_bytes(), &[0; 50]));
            apply(host, &updates(b"p", version - 1, &entry, Trailer::bare(version)))
        };
        let mut next = last + 1;
        while host.skipped() == 0 {
            update(&mut host, next);
            next += 1;
        }
        update(&mut host, next - 1)
    });
}

#[test]
fn a_check_that_begins_again_skips_what_was_checked() {
    for kept in [0, 1, 3] {
        check(|size| {
            let mut host = host(Limits::default());
            fill(&mut host, size);
            let last = size as u64;
            let mut begin = |compacted_to: u64| {
                let catch_up = CatchUp { compacted_to, checked_to: 0, check_until: last };
                let versions = (1..=kept).map(|part| part * last / 4);
                let (list, _) = keep::list(catch_up, versions, 1_000).expect("it has room");
                let end = Trailer {
                    gc_version: compacted_to,
                    horizon: NEVER,
                    keep: &list,
                    ..Trailer::bare(last)
                };
                apply(&mut host, &updates(b"p", last, &[], end))
            };
            // The first list makes nearly all entries suspects.
            assert!(begin(last + 1) >= size);
            begin(last + 2)
        });
    }
}

#[test]
fn a_short_digest_is_compared_with_few_copies() {
    for budget in [0, 1_200] {
        check(|size| {
            let mut host = host(Limits::default());
            let entry = written(|out| put_set(out, 1, b"k", b"v"));
            let all =
                (0..size).flat_map(|number| updates(&id(number), 0, &entry, Trailer::bare(1)));
            apply(&mut host, &all.collect::<Vec<_>>());
            receive(&mut host, &message(Kind::Syn, tag::DIGEST, &[0]), budget)
        });
    }
}

#[test]
fn a_small_sketch_is_compared_with_few_unfinished_copies() {
    check(|size| {
        let mut host = host(Limits::default());
        apply(&mut host, &(0..size).flat_map(|number| fragment(number, 1)).collect::<Vec<_>>());
        let sketch = message(Kind::Syn, tag::SKETCH, &[0; CELL_LEN]);
        receive(&mut host, &sketch, 1_200);
        receive(&mut host, &sketch, 1_200)
    });
}

#[test]
fn a_compaction_reads_only_what_it_removes() {
    check(|size| {
        let mut host = host(Limits::default());
        fill(&mut host, size);
        let mut compact = |from: u64| {
            let entries = written(|out| {
                put_set(out, from + 1, &id(from as usize % size + 1), b"w");
                put_compact(out, from + 2, from);
            });
            apply(&mut host, &updates(b"p", from, &entries, Trailer::bare(from + 2)))
        };
        compact(size as u64);
        compact(size as u64 + 2)
    });
}

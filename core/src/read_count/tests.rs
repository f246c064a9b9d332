//! Regression tests for small messages that made a host scan its whole state. The work for a
//! message must not grow with the size of the state.

use alloc::vec::Vec;

use super::READS;
use crate::config::{Config, Limits, Process};
use crate::host::Host;
use crate::wire::delta::{Fragment, Trailer, put_header};
use crate::wire::digest::Range;
use crate::wire::entry::{put_compact, put_delete, put_set};
use crate::wire::keep::{self, CatchUp};
use crate::wire::message::{Kind, RequestKind, Sender, Writer};
use crate::wire::short::{cluster_hash, short_id};
use crate::wire::sketch::CELL_LEN;
use crate::wire::varint;

/// A version that no participant ever reaches.
const NEVER: u64 = 1 << 59;

fn host(limits: Limits) -> Host {
    let process = Process { generation: 1, nonce: 1, seed: 1 };
    // Disable the amplification limit, so that these short messages are answered.
    let config = Config { limits, pad_datagrams: false, ..Config::default() };
    Host::new(b"me", process, config).expect("a valid id")
}

fn id(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

fn message(kind: Kind, write: impl FnOnce(&mut Writer)) -> Vec<u8> {
    let cluster = cluster_hash(b"");
    let sender = Sender { id: b"x", short: short_id(cluster, b"x"), generation: 1, nonce: 0 };
    let mut out = Writer::new(kind, cluster, sender, 1 << 24);
    write(&mut out);
    out.finish()
}

fn syn(kind: RequestKind, body: &[u8]) -> Vec<u8> {
    message(Kind::Syn, |out| out.request(kind, body, &[], &[]))
}

/// Encodes a participant delta that starts after version `from`.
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

/// Applies a delta, and returns the number of entries and copies that the host read.
fn apply(host: &mut Host, delta: &[u8]) -> usize {
    receive(
        host,
        &message(Kind::Ack, |out| out.delta(usize::MAX, 1, |out, _| out.extend(delta))),
        0,
    )
}

/// Delivers a message, and returns the number of entries and copies that the host read.
fn receive(host: &mut Host, message: &[u8], budget: usize) -> usize {
    READS.set(0);
    host.receive(message, budget).expect("a valid message");
    READS.get()
}

/// Gives the host a copy of participant `p` with `keys` keys.
fn fill(host: &mut Host, keys: usize) {
    let entries = written(|out| (1..=keys).for_each(|at| put_set(out, at as u64, &id(at), b"v")));
    apply(host, &updates(b"p", 0, &entries, Trailer::bare(keys as u64)));
}

/// Checks that a message causes about the same number of reads if the state is 16 times as large.
/// `attack` returns the number of reads for a given state size. The tolerance allows for longer
/// searches in a larger log.
fn check(attack: impl Fn(usize) -> usize) {
    let few = attack(1_000);
    let many = attack(16_000);
    assert!(many <= 2 * few + 20, "{few} reads grew to {many}");
}

/// Encodes a delta with the first `len` bytes of a fragmented update of participant `number`.
fn fragment(number: usize, len: usize) -> Vec<u8> {
    let bytes = &[7; 100][..len];
    let fragment = Some(Fragment { version: 1, total: 200, offset: 0, bytes });
    updates(&id(number), 0, &[], Trailer { horizon: 1, fragment, ..Trailer::bare(0) })
}

#[test]
fn a_fragment_over_the_limit_is_compared_with_few_others() {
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
fn a_deferred_compaction_does_not_scan_the_log() {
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
fn an_update_over_the_limit_does_not_scan_the_tombstones() {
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
fn a_restarted_catch_up_skips_known_suspects() {
    for kept in [0, 1, 3] {
        check(|size| {
            let mut host = host(Limits::default());
            fill(&mut host, size);
            let last = size as u64;
            let mut begin = |compacted_to: u64| {
                let catch_up = CatchUp { compacted_to, checked_to: 0, check_until: last };
                let versions = (1..=kept).map(|part| part * last / 4);
                let (list, _) = keep::list(catch_up, versions, 1_000).expect("enough space");
                let end = Trailer {
                    gc_version: compacted_to,
                    horizon: NEVER,
                    keep: &list,
                    ..Trailer::bare(last)
                };
                apply(&mut host, &updates(b"p", last, &[], end))
            };
            // The first keep list omits nearly all entries, so the host reads and marks them once.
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
            receive(&mut host, &syn(RequestKind::Digest(Range::COMPLETE), &[]), budget)
        });
    }
}

#[test]
fn a_small_sketch_is_compared_with_few_unfinished_copies() {
    check(|size| {
        let mut host = host(Limits::default());
        apply(&mut host, &(0..size).flat_map(|number| fragment(number, 1)).collect::<Vec<_>>());
        let sketch = syn(RequestKind::Sketch, &[0; CELL_LEN]);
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

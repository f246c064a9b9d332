//! Corrupted snapshots and cursors. Their checksums are repaired, so that they reach the decoder.

use std::time::Duration;

use plasmid_core::{Change, Error, Filter, Host, Process, Status};
use plasmid_tests::checksum;
use plasmid_tests::dump::Dump;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::file::exercise;
use plasmid_tests::fuzz::{OWN, grammar, host, mutate, seeds};
use plasmid_tests::memory;
use plasmid_tests::search;
use plasmid_tests::seeds::first_seed;

/// The process that restores a host.
const NEXT_PROCESS: Process = Process { generation: seeds::GENERATION, nonce: 2, seed: 2 };

/// A host hides the restored writes that are further ahead of its clock. It can have some, because
/// it writes its own value again after the span in a forged objection.
const YEAR_MS: u64 = 365 * 24 * 3_600_000;

/// The limit of a host without a clock. Each message raises it, so the host can have accepted a
/// later write before its restart. The time is in the year 2108.
const FIRST_LIMIT_MS: u64 = (1 << 42) - 1 - YEAR_MS;

/// Creates a host with varied state by delivering seed messages and random messages.
fn populated_host(pick: &mut Choices) -> Host {
    let mut host = host::target(pick);
    host.set_expiring(b"x", b"1", Duration::from_millis(500)).expect("a small value");
    for message in seeds::messages() {
        let _ = host.receive(&message, 0);
    }
    for _ in 0..pick.usize(..6) {
        let _ = host.receive(&grammar::message(pick, &host), 0);
    }
    host
}

fn a_snapshot_contains_everything(runs: u64) {
    let mut pick = Choices::random(first_seed());
    for _ in 0..runs {
        let host = populated_host(&mut pick);
        let config = host.config().clone();
        let restored = Host::restore(&host.snapshot(), NEXT_PROCESS, config).expect("a snapshot");
        let (mut before, mut after) = (Dump::of(&host), Dump::of(&restored));
        assert!(after.generation > before.generation, "a restore starts a new generation");
        assert_eq!(after.copies[OWN].updates, before.copies[OWN].updates);
        // Ignore the counters, which restart at zero, and the new generation. Fragments are not
        // stored either, so copies at version 0 are ignored below.
        (before.counts, before.generation) = (after.counts, after.generation);
        // A running host delays showing a recent eviction, also after the participant has returned
        // in a new generation. A restored host does not. Ignore these copies.
        before.copies.retain(|id, shown| {
            let held = &after.copies[id];
            id == OWN || (shown.status == held.status && shown.generation >= held.generation)
        });
        after.copies.retain(|id, _| before.copies.contains_key(id));
        for (key, (version, value)) in &before.shared {
            let held = restored.view().shared_write(key).map(|it| (it.version, it.value));
            assert_eq!(held, Some((*version, Some(&value[..]))), "{key:?} is lost");
        }
        let now_ms = host.view().now().map(|now| now.as_millis() as u64);
        let limit_ms = now_ms.map_or(FIRST_LIMIT_MS, |now_ms| now_ms + YEAR_MS);
        for dump in [&mut before, &mut after] {
            dump.copies.remove(OWN);
            dump.shared.retain(|_, (version, _)| *version >> 18 <= limit_ms);
            dump.copies.retain(|_, copy| copy.max_version > 0 || copy.status != Status::Present);
        }
        assert_eq!(after, before);
    }
}
search!(a_snapshot_contains_everything, quick: 60, long: 1_200);

fn a_damaged_snapshot_is_refused_or_harmless(runs: u64) {
    let mut pick = Choices::random(first_seed());
    let (mut restored, mut corpus) = (0, Vec::new());
    for number in 0..runs {
        if number % 100 == 0 {
            corpus = (0..8).map(|_| populated_host(&mut pick).snapshot()).collect();
        }
        let mut bytes = mutate::input(&mut pick, &corpus);
        checksum::fix_checksum(&mut bytes);
        let config = host::target(&mut pick).config().clone();
        let (result, peak) = memory::measure(|| Host::restore(&bytes, NEXT_PROCESS, config));
        assert!(peak <= 16 * bytes.len() + (64 << 10), "peak memory of {peak} bytes: {bytes:02x?}");
        match result {
            Ok(mut host) => {
                restored += 1;
                exercise(&mut pick, &mut host);
            }
            Err(Error::Malformed(_) | Error::Foreign | Error::Limit { .. }) => {}
            Err(other) => panic!("{other}: {bytes:02x?}"),
        }
    }
    assert!(restored > runs / 20, "only {restored} were restored");
}
search!(a_damaged_snapshot_is_refused_or_harmless, quick: 600, long: 12_000);

fn a_damaged_cursor_is_refused_or_harmless(runs: u64) {
    let mut pick = Choices::random(first_seed());
    let mut accepted = 0;
    let mut host = populated_host(&mut pick);
    let mut corpus: Vec<Vec<u8>> = Vec::new();
    for number in 0..runs {
        if number % 200 == 0 {
            host = populated_host(&mut pick);
            corpus.clear();
        }
        let limit = pick.usize(1..10);
        let last = if !corpus.is_empty() && pick.bool() { corpus.last().cloned() } else { None };
        let page = host.changes(last.as_deref(), limit, Filter::default());
        corpus.push(page.cursor);
        let _ = host.receive(&grammar::message(&mut pick, &host), 0);
        let mut bytes = mutate::input(&mut pick, &corpus);
        checksum::fix_checksum(&mut bytes);
        let before = Dump::of(&host);
        let changes = host.changes(Some(&bytes), limit, Filter::default());
        accepted += u64::from(changes.list.first() != Some(&Change::Reset));
        let (next, more) = (changes.cursor, changes.more);
        let changes = host.changes(Some(&next), limit, Filter::default());
        // A reset is allowed between pages: the host may have forgotten a shared key that the first
        // page reported.
        let is_reset = changes.list.first() == Some(&Change::Reset);
        assert!(!is_reset || more, "a fresh cursor caused a reset");
        assert_eq!(Dump::of(&host), before, "reading changes nothing");
    }
    assert!(accepted > runs / 25, "only {accepted} were accepted");
}
search!(a_damaged_cursor_is_refused_or_harmless, quick: 1_000, long: 20_000);

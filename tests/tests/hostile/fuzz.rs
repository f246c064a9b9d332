//! Runs the fuzz targets with seeded random choices, and with the stored corpus.

use std::panic;

use plasmid_core::Host;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::connection::Role;
use plasmid_tests::fuzz::{
    TARGETS, calls, channel, checks, corpus, gossiper, grammar, host, mutate, seeds, shared_memory,
    stream, values,
};
use plasmid_tests::kit;
use plasmid_tests::search;
use plasmid_tests::seeds::{Coverage, run_all, with_seeds};
use plasmid_tests::{checksum, words};
use serde_json::Value;

/// Returns the messages to mutate: the seeds, and the golden vectors.
pub(crate) fn samples() -> Vec<Vec<u8>> {
    let read = |text| serde_json::from_str::<Vec<Value>>(text).expect("the vectors");
    let valid = read(include_str!("../../vectors/messages.json"));
    let sections = read(include_str!("../../vectors/sections.json"));
    let refused = read(include_str!("../../vectors/refused.json"));
    let hex = |vector: &Value| words::hex(vector["hex"].as_str().expect("hex")).expect("hex");
    let vectors = valid.iter().chain(&sections).chain(refused.iter().step_by(3));
    vectors.map(hex).chain(seeds::messages()).collect()
}

/// Returns a message of the grammar, or a mutation of a sample or of such a message. Most mutations
/// get a valid checksum, so that they reach the decoder.
pub(crate) fn input(pick: &mut Choices, host: &Host, samples: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = match pick.u8(..4) {
        0 => return grammar::message(pick, host),
        1 => {
            let message = grammar::message(pick, host);
            mutate::input(pick, &[message])
        }
        _ => mutate::input(pick, samples),
    };
    if pick.u8(..8) > 0 {
        checksum::fix_checksum(&mut bytes);
    }
    bytes
}

fn hostile_bytes_do_no_harm(runs: u64) {
    let samples = samples();
    run_all(runs, &[("accepted", 50.0), ("refused", 50.0)], |seed| {
        let (mut pick, mut coverage) = (Choices::random(seed), Coverage::new());
        let mut host = host::target(&mut pick);
        for _ in 0..200 {
            let bytes = input(&mut pick, &host, &samples);
            let is_accepted = checks::datagram(&mut host, &bytes, [512, 4096][pick.usize(..2)]);
            *coverage.entry(if is_accepted { "accepted" } else { "refused" }).or_default() += 1;
        }
        coverage
    });
}
search!(hostile_bytes_do_no_harm, quick: 30, long: 600);

fn versions_never_decrease_and_readers_match_the_host(runs: u64) {
    run_all(runs, &[], |seed| {
        calls::run(&mut Choices::random(seed), 150);
        Coverage::new()
    });
}
search!(versions_never_decrease_and_readers_match_the_host, quick: 20, long: 400);

fn envelopes_shares_and_packs_with_any_contents_do_no_harm(runs: u64) {
    let minimums = [
        ("messages of peers", 5.0),
        ("totals changed by peers", 5.0),
        ("own messages", 3.0),
        ("adds", 5.0),
    ];
    run_all(runs, &minimums, |seed| values::run(&mut Choices::random(seed), 400));
}
search!(envelopes_shares_and_packs_with_any_contents_do_no_harm, quick: 10, long: 80);

#[test]
fn a_snapshot_opens_although_its_host_repairs_a_pack_that_comes_later() {
    values::run(&mut Choices::random(1_305_638_044), 400);
}

fn any_datagrams_and_cards_do_a_gossiper_no_harm(runs: u64) {
    let minimums = [("refused datagrams", 5.0), ("datagrams with news", 1.0)];
    run_all(runs, &minimums, |seed| gossiper::run(&mut Choices::random(seed), 100));
}
search!(any_datagrams_and_cards_do_a_gossiper_no_harm, quick: 10, long: 80);

fn a_channel_outlasts_any_network_and_gives_a_stranger_little(runs: u64) {
    let minimums = [("datagrams to the stranger", 1.0), ("interrupted transfers", 0.2)];
    run_all(runs, &minimums, |seed| channel::run(&mut Choices::random(seed), 1_000));
}
search!(a_channel_outlasts_any_network_and_gives_a_stranger_little, quick: 40, long: 800);

fn rounds_and_pushes_with_any_contents_do_no_harm(runs: u64) {
    let minimums = [
        ("accepted Acks", 5.0),
        ("accepted pushes", 5.0),
        ("refused pushes", 1.0),
        ("questions with the same state", 0.05),
        ("receipts", 0.5),
        ("doubts", 0.5),
        ("invitations", 0.2),
    ];
    run_all(runs, &minimums, |seed| {
        stream::run(&mut Choices::random(seed), &stream::ROLES[..3], 130)
    });
}
search!(rounds_and_pushes_with_any_contents_do_no_harm, quick: 40, long: 800);

fn no_message_of_a_follower_changes_the_host(runs: u64) {
    let minimums =
        [("accepted Syns and SynAcks", 10.0), ("accepted Acks", 1.0), ("accepted pushes", 5.0)];
    run_all(runs, &minimums, |seed| stream::run(&mut Choices::random(seed), &[Role::ReadOnly], 80));
}
search!(no_message_of_a_follower_changes_the_host, quick: 15, long: 300);

fn a_ring_delivers_or_reports_a_loss_and_recovers_from_any_contents(runs: u64) {
    with_seeds(runs, |seed| shared_memory::run(&mut Choices::random(seed), 200));
}
search!(a_ring_delivers_or_reports_a_loss_and_recovers_from_any_contents, quick: 100, long: 2_000);

#[test]
fn inputs_that_the_fuzzer_has_found_do_no_harm() {
    for (target, check) in TARGETS {
        let inputs = corpus::read(target).expect("the corpus");
        assert!(inputs.len() > 10, "{target} has only {} inputs", inputs.len());
        for (number, input) in inputs.iter().enumerate() {
            let result = panic::catch_unwind(|| check(input));
            assert!(result.is_ok(), "tests/corpus/{target}, line {}", number + 1);
        }
    }
}

#[test]
fn fragments_that_form_no_shared_write_are_not_passed_on() {
    let (mut writer, mut victim, mut changed) = (kit::host("w"), kit::host("v"), 0);
    writer.set_shared(b"key", &[7; 700], None).expect("a write");
    for _ in 0..2 {
        let mut bytes = kit::answer(&mut victim, &mut writer, 512);
        // The entry of every shared write has the key `=`.
        if let Some(at) = bytes.windows(3).position(|it| it == b"\x01=\x01") {
            (bytes[at + 1], changed) = (b'<', changed + 1);
        }
        checksum::fix_checksum(&mut bytes);
        assert!(checks::datagram(&mut victim, &bytes, 512));
    }
    assert_eq!((changed, victim.view().get_shared(b"key")), (1, None));
    assert!(checks::datagram(&mut victim, &kit::host("n").initiate(4096).expect("a Syn"), 4096));
}

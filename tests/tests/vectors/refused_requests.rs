//! Refused messages: invalid combinations of sections, invalid sketches and invalid wants.

use plasmid_core::wire::Cell;
use plasmid_tests::craft::{
    Craft, catch_up_line, cell, digest, fragment_line, more, sketch, tag, varint, want,
};

use super::refused::{ACK, List, SYN, SYN_ACK, craft, valid_delta};

pub(crate) fn add_all(list: &mut List) {
    kinds(list);
    unfinished_copies_beside_a_sketch(list);
    sketches(list);
    wants(list);
}

/// Builds a message with these sections, each of which is valid by itself.
fn with(kind: u8, tags: &[u64]) -> Craft {
    tags.iter().fold(craft(kind), |craft, tag| match *tag {
        tag::DELTA => craft.section(tag::DELTA, &valid_delta()),
        tag::MORE => craft.section(tag::MORE, &more(1, None)),
        tag::WANT => craft.section(tag::WANT, &want(&[(80, 9)])),
        tag::DIGEST => craft.section(tag::DIGEST, &digest(&[])),
        tag::SKETCH => craft.section(tag::SKETCH, &sketch(&[Cell::default()])),
        tag => craft.section(tag, b""),
    })
}

fn kinds(list: &mut List) {
    use tag::{DELTA, DIGEST, MORE, PULL, SKETCH, WANT};
    let mut message = |name: &str, meaning: &str, kind: u8, tags: &[u64]| {
        list.add(name, meaning, &with(kind, tags).finish());
    };
    let describes = "A Syn has a digest or a sketch.";
    message("syn_empty", describes, SYN, &[]);
    message("syn_with_only_a_pull", describes, SYN, &[PULL]);
    message("syn_with_only_a_skipped_section", describes, SYN, &[2]);
    message("syn_with_a_want", describes, SYN, &[WANT]);
    message("pull_with_a_delta", "A pull sends no updates.", SYN, &[PULL, DELTA, DIGEST]);
    message("syn_with_more", "A Syn must not have the section `more`.", SYN, &[MORE, DIGEST]);
    message("syn_ack_with_a_pull", "Only a Syn can pull.", SYN_ACK, &[PULL, DELTA]);
    message("ack_with_a_pull", "Only a Syn can pull.", ACK, &[PULL, DELTA]);
    message("ack_with_a_sketch", "An Ack has no sketch.", ACK, &[DELTA, SKETCH]);
    let one = "A message has at most one of want, digest and sketch.";
    message("syn_with_digest_and_sketch", one, SYN, &[DIGEST, SKETCH]);
    message("syn_with_want_and_digest", one, SYN, &[WANT, DIGEST]);
    message("syn_ack_with_digest_and_sketch", one, SYN_ACK, &[DIGEST, SKETCH]);
    message("syn_ack_with_want_and_digest", one, SYN_ACK, &[WANT, DIGEST]);
    message("syn_ack_with_want_and_sketch", one, SYN_ACK, &[WANT, SKETCH]);
    message("ack_with_want_and_digest", one, ACK, &[WANT, DIGEST]);
}

fn unfinished_copies_beside_a_sketch(list: &mut List) {
    for (name, tag, line) in [
        ("catch_up", tag::CATCH_UP, catch_up_line(80, (30, 1, 20))),
        ("fragments", tag::FRAGMENTS, fragment_line(80, 10, 300)),
    ] {
        let twice = with(SYN, &[tag::SKETCH]).section(tag, &[&line[..], &line].concat());
        list.add(
            &format!("{name}_twice_beside_a_sketch"),
            "Short id 80 appears twice.",
            &twice.finish(),
        );
    }
}

fn sketches(list: &mut List) {
    let mut body = |name: &str, meaning: &str, body: &[u8]| {
        list.add(name, meaning, &craft(SYN).section(tag::SKETCH, body).finish());
    };
    let empty = |count: usize| sketch(&vec![Cell::default(); count]);
    for count in [0, 2, 3, 5, 20, 28] {
        let meaning = "A sketch has one cell, or four rows of a valid length.";
        body(&format!("sketch_of_{count}_cells"), meaning, &empty(count));
    }
    body("sketch_truncated", "The last byte is missing.", &empty(4)[..79]);
    body("sketch_trailing_byte", "A byte after the last cell.", &[&empty(4)[..], &[0]].concat());
    let sums = |places, checks| cell(&Cell { sum: 1, places, checks });
    let meaning = "`places` must be below 2^61 - 1.";
    body("sketch_places_not_reduced", meaning, &sums((1 << 61) - 1, 0));
    body("sketch_places_of_2_to_the_64", meaning, &sums(u64::MAX, 0));
    body("sketch_checks_not_reduced", "`checks` must be below 2^32 - 5.", &sums(0, u32::MAX - 4));
}

fn wants(list: &mut List) {
    let mut body = |name: &str, meaning: &str, body: &[u8]| {
        list.add(name, meaning, &craft(ACK).section(tag::WANT, body).finish());
    };
    let lines = |lines: &[(u64, u64)]| {
        let lines = lines.iter().flat_map(|(gap, from)| [varint(*gap), varint(*from)].concat());
        lines.collect::<Vec<u8>>()
    };
    body("want_empty", "It needs at least one line.", b"");
    let meaning = "Only the first gap can be 0.";
    body("want_lists_one_twice", meaning, &lines(&[(3, 1), (0, 2)]));
    let meaning = "The first gap is 0, so the second cannot be.";
    body("want_lists_the_first_twice", meaning, &lines(&[(0, 1), (0, 2)]));
    body("want_beyond_the_end", "There are 2^60 short ids.", &lines(&[(1 << 60, 1)]));
    let last = (1 << 60) - 1;
    let meaning = "The second line is above the last short id.";
    body("want_beyond_the_end_together", meaning, &lines(&[(last, 1), (1, 1)]));
    let most = (1 << 63) - 1;
    let meaning = "The sum of the gaps overflows 64 bits.";
    let huge = lines(&[(1, 1), (most, 1), (most, 1), (2, 1)]);
    body("want_gaps_of_2_to_the_64", meaning, &huge);
    body("want_line_truncated", "The version is missing.", &lines(&[(3, 1)])[..1]);
    body("want_from_2_to_the_60", "A version must be below 2^60.", &lines(&[(3, 1 << 60)]));
    body("want_gap_not_shortest", "3 encoded as 8300.", &[0x83, 0, 1]);
}

//! Refused messages: entries that are not a `Set`, the optional parts of a participant delta, and
//! the short sections.

use plasmid_core::wire::Message;
use plasmid_tests::craft::{
    EVICTED, ParticipantDelta, acked, batch, card, catch_up_line, compact, digest, digest_of_range,
    entry, evict, fragment_line, heard_line, keep_list, leave, more, prefixed, set, tag, updates,
};

use super::refused::{ACK, List, SYN, SYN_ACK, craft, valid_delta};

pub(crate) fn add_all(list: &mut List) {
    one_entry(list);
    several_entries(list);
    departed(list);
    parts(list);
    keep_lists(list);
    fragments(list);
    unfinished_copies(list);
    short_sections(list);
}

fn one_entry(list: &mut List) {
    list.entries("delete_without_key", "A key must not be empty.", &entry(1, 2, b""));
    list.entries("card_too_long", "A card has at most 4,096 bytes.", &card(1, &[b'a'; 4_097]));
    let (a, b) = ((&b"a"[..], Some(&b"1"[..])), (&b"b"[..], None));
    list.entries("batch_empty", "A batch has at least two changes.", &entry(1, 3, b""));
    list.entries("batch_of_one", "A batch has at least two changes.", &batch(1, &[a]));
    list.entries("batch_not_sorted", "Key b precedes key a.", &batch(1, &[b, a]));
    list.entries("batch_of_one_key_twice", "Key a appears twice.", &batch(1, &[a, a]));
    list.entries(
        "batch_with_an_empty_key",
        "A key must not be empty.",
        &batch(1, &[(b"", None), a]),
    );
    let ops = [&[1][..], &prefixed(b"a"), &prefixed(b""), &[3], &prefixed(b"b")].concat();
    list.entries("batch_of_kind_3", "A change starts with 1 or 2.", &entry(1, 3, &ops));
    let cut = entry(1, 3, &[&ops[..5], &[1], &prefixed(b"b")].concat());
    list.entries("batch_without_a_value", "The second value is missing.", &cut);
    let long = entry(1, 3, &[&ops[..4], &[2, 9], b"b"].concat());
    list.entries("batch_key_beyond_its_body", "The second key is too long.", &long);
    list.entries("compact_to_0", "This compaction removes nothing.", &compact(2, 0));
    list.entries(
        "compact_to_its_own_version",
        "`up_to` must be an earlier version.",
        &compact(2, 2),
    );
    list.entries("compact_to_2_to_the_60", "A version must be below 2^60.", &compact(2, EVICTED));
    list.entries("compact_without_version", "The body is empty.", &entry(2, 4, b""));
    list.entries("compact_trailing_byte", "A byte after the version.", &entry(2, 4, &[1, 0]));
    list.entries("leave_with_a_body", "A Leave has no body.", &entry(9, 5, &[0]));
    list.entries("evict_of_empty_id", "An id has at least one byte.", &evict(1, b"", 1));
    list.entries("evict_of_long_id", "An id has at most 128 bytes.", &evict(1, &[b'p'; 129], 1));
    let cut = entry(1, 6, &prefixed(b"p"));
    list.entries("evict_without_generation", "The generation is missing.", &cut);
    let more = entry(1, 6, &[&prefixed(b"p")[..], &[1, 0]].concat());
    list.entries("evict_trailing_byte", "A byte after the generation.", &more);
}

fn several_entries(list: &mut List) {
    let two = [compact(2, 1), compact(4, 3)].concat();
    list.entries("two_compactions", "A participant has at most one Compact entry.", &two);
    list.entries("leave_below_to", "A Leave must be at `to`, which is 9 here.", &leave(3));
    let after = [leave(3), set(9, b"k", b"v")].concat();
    list.entries("entry_after_leave", "A Leave must be the last entry.", &after);
    let twice = [leave(3), leave(9)].concat();
    list.entries("leave_twice", "A Leave must be the last entry.", &twice);
}

fn departed(list: &mut List) {
    let meaning = "An evicted participant has `from` 0, no entries and no parts.";
    let mut evicted =
        |name: &str, delta: ParticipantDelta| list.delta(name, meaning, &delta.finish());
    let delta = || ParticipantDelta::new(b"p", 1, 0, EVICTED);
    evicted("evicted_from_3", ParticipantDelta::new(b"p", 1, 3, EVICTED));
    evicted("evicted_with_entries", delta().entries(&set(1, b"k", b"v")));
    evicted("evicted_with_gc_version", delta().gc_version(1));
    evicted("evicted_with_a_horizon", delta().horizon(1));
    evicted("evicted_with_a_keep_list", delta().keep(&keep_list((9, 0, 5), 5, &[])));
    evicted("evicted_with_a_fragment", delta().fragment(1, 9, 0, b"x"));
    let meaning = "There are no parts beside a Leave.";
    let mut left = |name: &str, delta: ParticipantDelta| {
        list.delta(name, meaning, &delta.entries(&leave(9)).finish());
    };
    let delta = || ParticipantDelta::new(b"p", 1, 0, 9);
    left("left_with_gc_version", delta().gc_version(1));
    left("left_with_a_horizon", delta().horizon(10));
    let keep = keep_list((9, 0, 5), 5, &[]);
    left("left_with_a_keep_list", delta().gc_version(9).keep(&keep));
    left("left_with_a_fragment", delta().horizon(10).fragment(10, 9, 0, b"x"));
}

fn parts(list: &mut List) {
    let mut part = |name: &str, meaning: &str, delta: ParticipantDelta| {
        list.delta(name, meaning, &delta.finish());
    };
    let nine = || ParticipantDelta::new(b"p", 1, 3, 9);
    part("unknown_part", "The parts are 1, 2, 4, 8 and 16.", nine().option(32, b""));
    part("no_parts", "The message ends before its parts.", nine().option(1 | 2 | 4 | 8, b""));
    part("gc_version_of_0", "A gc_version of 0 must be omitted.", nine().gc_version(0));
    part("gc_version_above_the_horizon", "It is 10, and the horizon is 9.", nine().gc_version(10));
    part("horizon_at_to", "The horizon is written only if it is not `to`.", nine().horizon(9));
    part("horizon_below_to", "The horizon must be at least `to`.", nine().horizon(8));
    let version = nine().horizon(EVICTED);
    part("horizon_of_2_to_the_60", "A version must be below 2^60.", version);
    let meaning = "From 9 to 9, without a keep list and without a fragment.";
    let nothing = ParticipantDelta::new(b"p", 1, 9, 9).gc_version(1).horizon(12);
    part("parts_without_news", meaning, nothing);
    let meaning = "A generation without updates has no parts.";
    let nothing = ParticipantDelta::new(b"p", 1, 0, 0).horizon(1);
    part("generation_without_updates_with_parts", meaning, nothing);
}

fn keep_lists(list: &mut List) {
    let mut keep = |name: &str, meaning: &str, keep: &[u8]| {
        let delta = ParticipantDelta::new(b"p", 1, 9, 9).gc_version(8).horizon(12);
        list.delta(name, meaning, &delta.keep(keep).finish());
    };
    let valid = keep_list((8, 2, 7), 6, &[1, 3]);
    keep("keep_list_empty", "The body is empty.", b"");
    keep("keep_list_truncated", "The end is missing.", &valid[..3]);
    let meaning = "checked_to must be at most check_until.";
    keep("keep_list_checked_too_far", meaning, &keep_list((8, 6, 5), 5, &[]));
    let meaning = "check_until must be below compacted_to.";
    keep("keep_list_that_never_ends", meaning, &keep_list((8, 2, 8), 6, &[]));
    let meaning = "`end` must be at least checked_to.";
    keep("keep_list_ends_before_it_starts", meaning, &keep_list((8, 2, 7), 1, &[]));
    let meaning = "`end` must be at most check_until.";
    keep("keep_list_ends_too_late", meaning, &keep_list((8, 2, 5), 6, &[]));
    keep("keep_list_with_a_gap_of_0", "A gap is at least 1.", &keep_list((8, 2, 7), 6, &[1, 0]));
    keep("keep_list_beyond_its_end", "Version 7, but `end` is 6.", &{
        keep_list((8, 2, 7), 6, &[1, 4])
    });
    let huge = keep_list((8, 2, 7), 6, &[1, (1 << 60) - 1, (1 << 60) - 1]);
    keep("keep_list_with_a_huge_gap", "The versions are far above `end`.", &huge);
    let form = [&valid[..], &[0x81, 0]].concat();
    keep("keep_list_gap_not_shortest", "1 encoded as 8100.", &form);
    let meaning = "compacted_to must be at most the sender's gc_version.";
    keep("keep_list_above_gc_version", meaning, &keep_list((9, 2, 7), 6, &[]));
}

fn fragments(list: &mut List) {
    let mut fragment =
        |name: &str, meaning: &str, version: u64, total: u64, offset: u64, bytes: &[u8]| {
            let delta = ParticipantDelta::new(b"p", 1, 3, 3).horizon(9);
            list.delta(name, meaning, &delta.fragment(version, total, offset, bytes).finish());
        };
    let end = "A fragment must end within its entry.";
    fragment("fragment_empty", "A fragment has at least one byte.", 4, 9, 0, b"");
    fragment("fragment_beyond_its_entry", end, 4, 9, 7, b"xyz");
    fragment("fragment_at_the_end_of_everything", end, 4, (1 << 63) - 1, (1 << 63) - 1, b"xyz");
    fragment("fragment_of_an_empty_entry", end, 4, 0, 0, b"x");
    fragment("fragment_at_to", "Its version must be above `to`.", 3, 9, 0, b"xyz");
    fragment(
        "fragment_above_the_horizon",
        "Its version must not exceed the horizon.",
        10,
        9,
        0,
        b"xyz",
    );
    let version = "A version must be below 2^60.";
    fragment("fragment_of_2_to_the_60", version, EVICTED, 9, 0, b"xyz");
    let long = ParticipantDelta::new(b"p", 1, 3, 3).horizon(9).fragment(4, 9, 0, b"xyz").finish();
    list.delta("fragment_truncated", "The last byte is missing.", &long[..long.len() - 1]);
}

/// Adds messages with an invalid catch-up or fragments section.
fn unfinished_copies(list: &mut List) {
    let both = [(80, 1, 9), (112, 1, 9)];
    let complete = || craft(SYN).section(tag::DIGEST, &digest(&both));
    let range = || craft(SYN).section(tag::DIGEST, &digest_of_range(80, 159, &both));
    let catch_up = |short| catch_up_line(short, (30, 1, 20));
    let fragment = |short| fragment_line(short, 10, 300);
    type Line<'a> = &'a dyn Fn(u64) -> Vec<u8>;
    for (name, tag, line) in [
        ("catch_up", tag::CATCH_UP, &catch_up as Line<'_>),
        ("fragments", tag::FRAGMENTS, &fragment),
    ] {
        let mut lines = |what: &str, meaning: &str, is_range: bool, lines: &[u8]| {
            let message = if is_range { range() } else { complete() };
            list.add(&format!("{name}_{what}"), meaning, &message.section(tag, lines).finish());
        };
        lines("empty", "It needs at least one line.", false, b"");
        lines("not_sorted", "Short id 112 precedes 80.", false, &[line(112), line(80)].concat());
        lines(
            "lists_one_twice",
            "Short id 80 appears twice.",
            false,
            &[line(80), line(80)].concat(),
        );
        lines("below_range", "64 is not in the range from 80 to 159.", true, &line(64));
        lines("above_range", "160 is not in the range from 80 to 159.", true, &line(160));
        let cut = line(80);
        lines("truncated", "The last byte is missing.", false, &cut[..cut.len() - 1]);
        let alone = craft(ACK).section(tag::DELTA, &valid_delta()).section(tag, &line(80));
        let meaning = "This section requires a want, a digest or a sketch.";
        list.add(&format!("{name}_alone"), meaning, &alone.finish());
    }
    let mut line = |name: &str, meaning: &str, tag: u64, line: &[u8]| {
        list.add(name, meaning, &complete().section(tag, line).finish());
    };
    let (catch_up, fragments) = (tag::CATCH_UP, tag::FRAGMENTS);
    let meaning = "checked_to must be at most check_until.";
    line("catch_up_checked_too_far", meaning, catch_up, &catch_up_line(80, (30, 21, 20)));
    let meaning = "check_until must be below compacted_to.";
    line("catch_up_that_never_ends", meaning, catch_up, &catch_up_line(80, (30, 1, 30)));
    line("catch_up_with_nothing", meaning, catch_up, &catch_up_line(80, (0, 0, 0)));
    let meaning = "Versions start with 1.";
    line("fragment_line_of_version_0", meaning, fragments, &fragment_line(80, 0, 300));
    let meaning = "A fragment line reports at least one byte.";
    line("fragment_line_of_no_bytes", meaning, fragments, &fragment_line(80, 10, 0));
    let version = fragment_line(80, EVICTED, 300);
    line("fragment_line_of_2_to_the_60", "A version must be below 2^60.", fragments, &version);
}

fn short_sections(list: &mut List) {
    let mut section = |name: &str, meaning: &str, tag: u64, body: &[u8]| {
        list.add(name, meaning, &craft(SYN_ACK).section(tag, body).finish());
    };
    let heard = |short| heard_line(short, 1, 1500, 9);
    section("heard_empty", "It needs at least one line.", tag::HEARD, b"");
    section(
        "heard_not_sorted",
        "Short id 112 precedes 80.",
        tag::HEARD,
        &[heard(112), heard(80)].concat(),
    );
    section(
        "heard_of_one_twice",
        "Short id 80 appears twice.",
        tag::HEARD,
        &[heard(80), heard(80)].concat(),
    );
    section("heard_truncated", "The version is missing.", tag::HEARD, &heard(80)[..12]);
    let version = heard_line(80, 1, 1500, EVICTED);
    section("heard_of_2_to_the_60", "A version must be below 2^60.", tag::HEARD, &version);
    section("acked_empty", "The body is empty.", tag::ACKED, b"");
    section("acked_without_version", "The version is missing.", tag::ACKED, &[1]);
    section("acked_without_checksum", "One of its bytes is missing.", tag::ACKED, &[1, 2, 0, 0, 0]);
    let with = |rest: &[u8]| [acked(1, 2, 1), rest.to_vec()].concat();
    section("acked_horizon", "The horizon must be above the version.", tag::ACKED, &with(&[2]));
    section("acked_trailing_byte", "A byte after the horizon.", tag::ACKED, &with(&[3, 4]));
    let version = acked(1, EVICTED, 1);
    section("acked_of_2_to_the_60", "A version must be below 2^60.", tag::ACKED, &version);
    section("more_empty", "The body is empty.", tag::MORE, b"");
    let long = more(1, Some(80));
    section("more_truncated", "Seven of the eight bytes of `from`.", tag::MORE, &long[..8]);
    let long = [long, vec![0]].concat();
    section("more_trailing_byte", "A byte after `from`.", tag::MORE, &long);
}

/// The refused messages each change one detail of these. Checking that these are valid shows that
/// the changed detail causes the refusal.
#[test]
fn the_refused_messages_are_derived_from_valid_ones() {
    let keep = keep_list((8, 2, 7), 6, &[1, 3]);
    let delta = ParticipantDelta::new(b"p", 1, 9, 9).gc_version(8).horizon(12).keep(&keep);
    let delta = [delta.finish(), updates(b"q", 1, 0, 9, &leave(9))].concat();
    let ack = craft(ACK).section(tag::DELTA, &delta).finish();
    let syn = craft(SYN)
        .section(tag::DIGEST, &digest_of_range(80, 159, &[(80, 1, 9), (112, 1, 9)]))
        .section(tag::CATCH_UP, &catch_up_line(80, (30, 1, 20)))
        .section(tag::FRAGMENTS, &fragment_line(112, 10, 300));
    let syn_ack = craft(SYN_ACK)
        .section(tag::MORE, &more(1, Some(80)))
        .section(tag::HEARD, &heard_line(80, 1, 1500, 9))
        .section(tag::ACKED, &acked(1, 2, 1));
    for message in [ack, syn.finish(), syn_ack.finish()] {
        assert!(Message::decode(&message).is_ok());
    }
}

//! Messages that break one rule each. The field `rule` is this library's error text. Another
//! implementation may use other words, or detect another violation first, but it must refuse the
//! message.

use plasmid_core::wire::{self, Message};
use plasmid_core::{Config, Error};
use plasmid_tests::craft::{
    Craft, digest, digest_line, digest_of_range, entry, prefixed, set, tag, updates, varint,
};
use serde_json::{Value, json};

use super::hosts::{host_with, initiate};
use super::json::hex;
use super::{refused_parts, refused_requests, shared};

pub(crate) const SYN: u8 = 1;
pub(crate) const SYN_ACK: u8 = 2;
pub(crate) const ACK: u8 = 3;

/// The vectors in `refused.json`.
pub(crate) struct List(Vec<Value>);

impl List {
    pub(crate) fn add(&mut self, name: &str, meaning: &str, bytes: &[u8]) {
        let (error, rule) = match Message::decode(bytes) {
            Err(Error::Malformed(rule)) => ("malformed", Some(rule)),
            Ok(_) => ("foreign", None),
            Err(other) => panic!("{name}: {other}"),
        };
        self.0.push(json!({
            "name": name, "meaning": meaning, "hex": hex(bytes), "error": error, "rule": rule,
        }));
    }

    /// Adds a Syn with this digest.
    fn digest(&mut self, name: &str, meaning: &str, body: &[u8]) {
        self.add(name, meaning, &craft(SYN).section(tag::DIGEST, body).finish());
    }

    /// Adds an Ack with this delta.
    pub(crate) fn delta(&mut self, name: &str, meaning: &str, body: &[u8]) {
        self.add(name, meaning, &craft(ACK).section(tag::DELTA, body).finish());
    }

    /// Adds an Ack with these entries of the participant `p`, covering the versions 0 to 9.
    pub(crate) fn entries(&mut self, name: &str, meaning: &str, entries: &[u8]) {
        self.delta(name, meaning, &updates(b"p", 1, 0, 9, entries));
    }
}

pub(crate) fn craft(kind: u8) -> Craft {
    Craft::new(kind, wire::cluster_hash(b""))
}

fn valid_syn() -> Vec<u8> {
    craft(SYN).section(tag::DIGEST, &digest(&[(112, 1, 5)])).finish()
}

pub(crate) fn valid_delta() -> Vec<u8> {
    updates(b"p", 1, 0, 1, &set(1, b"k", b"v"))
}

pub(crate) fn vectors() -> Vec<Value> {
    let mut list = List(Vec::new());
    frame(&mut list);
    header(&mut list);
    sections(&mut list);
    digests(&mut list);
    deltas(&mut list);
    entries(&mut list);
    refused_parts::add_all(&mut list);
    refused_requests::add_all(&mut list);
    shared::refused(&mut list);
    list.0
}

fn frame(list: &mut List) {
    list.add("one_byte", "Only a wire version.", &[1]);
    list.add("too_short_for_a_checksum", "Three bytes.", &[1, 1, 0]);
    list.add("only_a_checksum", "Four bytes cannot be both version and checksum.", &[1, 0, 0, 0]);
    let mut syn = valid_syn();
    syn[0] = 3;
    plasmid_tests::checksum::fix_checksum(&mut syn);
    list.add("wire_version_3", "Another version of the format.", &syn);
    let mut syn = valid_syn();
    syn[30] ^= 1;
    list.add("flipped_bit", "A single bit is wrong, so the checksum is too.", &syn);
    let mut syn = valid_syn();
    *syn.last_mut().expect("a byte") ^= 0x80;
    list.add("flipped_bit_in_the_checksum", "The checksum itself is damaged.", &syn);
    let mut syn = valid_syn();
    let last = syn.len() - 4;
    syn[last..].reverse();
    list.add("checksum_backwards", "The least significant byte comes first.", &syn);
    let syn = valid_syn();
    list.add("truncated_by_one", "The last byte is missing.", &syn[..syn.len() - 1]);
    list.add("one_byte_more", "There is a byte after the checksum.", &[&syn[..], &[0]].concat());
    let foreign = Craft::new(SYN, wire::cluster_hash(b"elsewhere")).section(tag::DIGEST, &[0]);
    list.add("foreign", "A valid message of the cluster `elsewhere`.", &foreign.finish());
    let blue = Config { cluster: b"blue".to_vec(), ..Config::default() };
    let foreign = initiate(&mut host_with(b"a", 1, blue));
    list.add("foreign_by_a_host", "A valid message of a host of the cluster `blue`.", &foreign);
}

fn header(list: &mut List) {
    let digest = |craft: Craft| craft.section(tag::DIGEST, &[0]).finish();
    list.add("kind_0", "There is no kind 0.", &digest(craft(0)));
    list.add("kind_4", "There is no kind 4.", &digest(craft(4)));
    let cluster = wire::cluster_hash(b"").to_be_bytes();
    let head = || Craft::raw(&[1, SYN]).then(&cluster);
    let rest = |craft: Craft| digest(craft.then(&[0; 8]));
    let meaning = "The message ends in the cluster hash.";
    list.add("ends_in_the_cluster", meaning, &Craft::raw(&[1, SYN, 0]).finish());
    list.add("id_empty", "An id has at least one byte.", &rest(head().then(&[0, 1])));
    let long = [&prefixed(&[b'x'; 129])[..], &[1]].concat();
    list.add("id_of_129_bytes", "An id has at most 128 bytes.", &rest(head().then(&long)));
    let meaning = "The id is longer than the message.";
    list.add("id_beyond_the_end", meaning, &head().then(&[9, 1]).finish());
    let meaning = "A number has its shortest form: 1 is 01, not 8100.";
    list.add("generation_not_shortest", meaning, &rest(head().then(b"\x01x\x81\x00")));
    let nine = [&b"\x01x"[..], &[0xff; 9]].concat();
    let meaning = "A number has at most nine bytes.";
    list.add("generation_of_2_to_the_63", meaning, &rest(head().then(&nine)));
    let seven = head().then(b"\x01x\x01").then(&[0; 7]);
    list.add("nonce_truncated", "Seven of eight bytes.", &seven.finish());
}

fn sections(list: &mut List) {
    let digest = || craft(SYN).section(tag::DIGEST, &[0]);
    let meaning = "Tag 22 precedes tag 20.";
    let message = digest().section(22, b"").section(20, b"");
    list.add("sections_not_ascending", meaning, &message.finish());
    let twice = digest().section(tag::DIGEST, &[0]);
    list.add("section_twice", "Two digests.", &twice.finish());
    for tag in [15, 17, 19, 301] {
        let name = format!("unknown_odd_tag_{tag}");
        let meaning = "A section with an unknown odd tag must not be skipped.";
        list.add(&name, meaning, &digest().section(tag, b"").finish());
    }
    let message = digest().then(&[20, 5, 0]);
    list.add("section_beyond_the_end", "The section is too long.", &message.finish());
    let huge = varint((1 << 63) - 1);
    let message = digest().then(&[20]).then(&huge);
    list.add("section_of_2_to_the_63", "The section is far too long.", &message.finish());
    let meaning = "After the sections, there is a tag without a length.";
    list.add("trailing_byte", meaning, &digest().then(&[20]).finish());
    let message = craft(SYN).then(&[0x87, 0]).then(&prefixed(&[0]));
    list.add("tag_not_shortest", "Tag 7 encoded as 8700.", &message.finish());
    let many = (11..=42).fold(digest(), |craft, half| craft.section(half * 2, b""));
    list.add("thirty_three_sections", "A message has at most 32 sections.", &many.finish());
    let pull = craft(SYN).section(tag::PULL, &[0]).section(tag::DIGEST, &[0]);
    list.add("pull_not_empty", "The section pull has no body.", &pull.finish());
}

fn digests(list: &mut List) {
    let complete = |lines: &[Vec<u8>]| [&[0][..], &lines.concat()].concat();
    let range = |first: u64, last: u64, lines: &[Vec<u8>]| {
        [digest_of_range(first, last, &[]), lines.concat()].concat()
    };
    list.digest("digest_without_scope", "The body is empty.", b"");
    list.digest("digest_of_scope_2", "A digest starts with 0 or 1.", &[2]);
    list.digest("digest_range_truncated", "Fifteen of sixteen bytes.", &range(16, 47, &[])[..16]);
    let whole = digest_of_range(0, u64::MAX, &[(112, 1, 1)]);
    list.digest("digest_range_of_everything", "A full range must use scope 0.", &whole);
    let whole = digest_of_range(80, 79, &[(112, 1, 1)]);
    let meaning = "The range is the whole ring, which must use scope 0.";
    list.digest("digest_range_around_everything", meaning, &whole);
    let lines = [digest_line(7, 1, 1), digest_line(0, 0, 2)];
    list.digest("digest_lists_one_twice", "Only the first gap can be 0.", &complete(&lines));
    let lines = [digest_line(0, 1, 1), digest_line(0, 0, 2)];
    let meaning = "The first gap is 0, so the second cannot be.";
    list.digest("digest_lists_the_first_twice", meaning, &complete(&lines));
    let lines = [digest_line(5, 1, 1)];
    let meaning = "160 is not in the range from 80 to 159.";
    list.digest("digest_line_above_range", meaning, &range(80, 159, &lines));
    let lines = [digest_line(4, 1, 1), digest_line(7, 1, 1)];
    let meaning = "The range passes the end of the ring, and the second line is after the range.";
    let around = range(u64::MAX - 15, 159, &lines);
    list.digest("digest_line_above_range_around_the_end", meaning, &around);
    let meaning = "A gap of 2^60 goes around the whole ring.";
    list.digest("digest_gap_of_2_to_the_60", meaning, &complete(&[digest_line(1 << 60, 1, 1)]));
    let most = (1 << 63) - 1;
    let gaps = [1, most, most, 2].map(|gap| digest_line(gap, 1, 1));
    let meaning = "The sum of the gaps overflows 64 bits.";
    list.digest("digest_gaps_of_2_to_the_64", meaning, &complete(&gaps));
    let cut = complete(&[digest_line(7, 1, 1)]);
    list.digest("digest_line_truncated", "The line has no version.", &cut[..cut.len() - 1]);
    let version = complete(&[digest_line(7, 1, (1 << 60) + 1)]);
    list.digest("digest_version_above_2_to_the_60", "2^60 is the maximum.", &version);
    let form = [0, 7, 1, 0x80, 0];
    list.digest("digest_version_not_shortest", "Version 0 encoded as 8000.", &form);
    list.digest("digest_gap_not_shortest", "Gap 7 encoded as 8700.", &[0, 0x87, 0, 1, 1]);
    list.digest(
        "digest_generation_not_shortest",
        "Generation 1 encoded as 8100.",
        &[0, 7, 0x81, 0, 1],
    );
}

fn deltas(list: &mut List) {
    let one = set(1, b"k", b"v");
    list.delta("delta_empty", "A delta has at least one participant.", b"");
    list.delta("delta_of_empty_id", "An id has at least one byte.", &updates(b"", 1, 0, 1, &one));
    let long = updates(&[b'p'; 129], 1, 0, 1, &one);
    list.delta("delta_of_long_id", "An id has at most 128 bytes.", &long);
    list.delta("delta_backwards", "From 3 to 2.", &updates(b"p", 1, 3, 2, b""));
    list.delta("delta_without_news", "From 3 to 3.", &updates(b"p", 1, 3, 3, b""));
    let meaning = "From 0 to 0 means that there are no updates.";
    list.delta("delta_from_0_to_0_with_entries", meaning, &updates(b"p", 1, 0, 0, &one));
    let version = updates(b"p", 1, 1 << 60, 1 << 60, b"");
    list.delta("delta_from_2_to_the_60", "A version must be below 2^60.", &version);
    let version = updates(b"p", 1, 0, (1 << 60) + 1, b"");
    list.delta("delta_to_above_2_to_the_60", "2^60 is the maximum.", &version);
    let cut = valid_delta();
    list.delta("delta_truncated", "The last byte is missing.", &cut[..cut.len() - 1]);
    let more = [valid_delta(), vec![0]].concat();
    list.delta("delta_trailing_byte", "There is a byte after the last participant.", &more);
}

fn entries(list: &mut List) {
    list.entries("entry_of_version_0", "Versions start with 1.", &set(0, b"k", b"v"));
    for kind in [0, 8, 0x81] {
        let name = format!("entry_of_kind_{kind}");
        let meaning = "The kinds are 1 to 7, in one byte.";
        list.entries(&name, meaning, &entry(1, kind, &prefixed(b"k")));
    }
    list.entries("entry_without_key", "A key must not be empty.", &set(1, b"", b"v"));
    list.entries("entry_with_empty_body", "The length of the key is missing.", &entry(1, 1, b""));
    let meaning = "The key is longer than the body.";
    list.entries("entry_key_beyond_its_body", meaning, &entry(1, 1, b"\x05abc"));
    let two = [set(2, b"k", b"v"), set(1, b"l", b"v")].concat();
    list.entries("entries_not_ascending", "Version 2 precedes version 1.", &two);
    let two = [set(1, b"k", b"v"), set(1, b"l", b"v")].concat();
    list.entries("entries_of_one_version", "Version 1 twice.", &two);
    list.entries("entry_above_to", "Version 10, but `to` is 9.", &set(10, b"k", b"v"));
    let below = updates(b"p", 1, 3, 9, &set(3, b"k", b"v"));
    list.delta("entry_at_from", "Entries must be above `from`.", &below);
    let cut = set(1, b"k", b"value");
    list.entries("entry_truncated", "The last byte is missing.", &cut[..cut.len() - 1]);
    let more = [set(1, b"k", b"v"), vec![2]].concat();
    list.entries("entries_trailing_byte", "A version without an entry.", &more);
    let form = [&[0x81, 0, 1][..], &prefixed(&prefixed(b"k"))].concat();
    list.entries("entry_version_not_shortest", "Version 1 encoded as 8100.", &form);
}

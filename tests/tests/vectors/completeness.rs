//! Every section of the library has vectors, a case in `decode.py`, and a rule in the grammar.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::Message;
use plasmid_tests::craft::sections;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::{grammar, host};
use syn::{Expr, ExprLit, Item, Lit};

use super::{bytes, golden, run_decoder, text, valid};

/// Returns the name of each constant in the library's module `tag`, by its value.
fn tags_of_the_library() -> BTreeMap<u64, String> {
    let file = syn::parse_file(include_str!("../../../core/src/wire/message.rs")).expect("Rust");
    let items = file.items.into_iter().find_map(|item| match item {
        Item::Mod(module) if module.ident == "tag" => Some(module.content?.1),
        _ => None,
    });
    let tag = |item| {
        let Item::Const(constant) = item else { panic!("the module has only constants") };
        let Expr::Lit(ExprLit { lit: Lit::Int(value), .. }) = *constant.expr else {
            panic!("{} is not a plain number", constant.ident)
        };
        (value.base10_parse().expect("a tag"), constant.ident.to_string())
    };
    items.expect("the module `tag`").into_iter().map(tag).collect()
}

/// Returns a message in hex for each tag whose fields some vector shows. A section that a vector
/// only lists as skipped does not count.
fn tags_of_the_vectors() -> BTreeMap<u64, String> {
    let mut found = BTreeMap::new();
    for vector in golden("messages.json", valid::vectors) {
        let message = bytes(&vector, "hex");
        let skipped = Message::decode(&message).expect("a valid message").skipped;
        let is_shown = |tag: &u64| skipped.iter().all(|section| section.0 != *tag);
        let shown = sections(&message).into_keys().filter(is_shown);
        found.extend(shown.map(|tag| (tag, text(&vector, "hex").to_owned())));
    }
    for vector in golden("sections.json", super::sections::vectors) {
        let tag = vector["tag"].as_u64().expect("a tag");
        if !vector["fields"].is_null() && sections(&bytes(&vector, "hex")).contains_key(&tag) {
            found.entry(tag).or_insert_with(|| text(&vector, "hex").to_owned());
        }
    }
    found
}

/// Returns the tags that `decode.py` does not skip in their messages.
fn tags_of_the_decoder(messages: &BTreeMap<u64, String>) -> BTreeSet<u64> {
    let decoded = run_decoder(&Vec::from_iter(messages.values().map(String::as_str)));
    let is_decoded = |(at, tag): &(usize, u64)| {
        let skipped = decoded[at]["skipped"].as_array().expect("a list of sections");
        skipped.iter().all(|section| section["tag"] != *tag)
    };
    messages.keys().copied().enumerate().filter(is_decoded).map(|(_, tag)| tag).collect()
}

/// Returns the tags in the messages that the grammar generates.
fn tags_of_the_grammar() -> BTreeSet<u64> {
    let mut pick = Choices::random(1);
    let host = host::target(&mut pick);
    let messages = (0..500).map(|_| grammar::message(&mut pick, &host));
    messages.flat_map(|message| Vec::from_iter(sections(&message).into_keys())).collect()
}

#[test]
fn every_section_has_vectors_a_decoder_and_a_grammar() {
    let (library, vectors) = (tags_of_the_library(), tags_of_the_vectors());
    let (decoder, grammar) = (tags_of_the_decoder(&vectors), tags_of_the_grammar());
    let mut gaps = Vec::new();
    for (tag, name) in &library {
        let needs = [
            (vectors.contains_key(tag), "vector"),
            (decoder.contains(tag), "vector that decode.py decodes"),
            (grammar.contains(tag), "rule in the grammar"),
        ];
        let lacking = needs.into_iter().filter(|(is_met, _)| !is_met);
        gaps.extend(lacking.map(|(_, need)| format!("{name} ({tag}) has no {need}")));
    }
    assert!(gaps.is_empty(), "{gaps:#?}");
    assert!(vectors.keys().eq(library.keys()), "a vector has a tag that the library lacks");
}

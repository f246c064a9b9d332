//! Every section and every rule of the wire format has a vector.

use std::collections::{BTreeMap, BTreeSet};

use plasmid_core::wire::Message;
use plasmid_tests::craft::sections;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::{grammar, host};
use syn::{Expr, ExprLit, Item, Lit};

use super::files::{bytes, number, vectors};
use crate::tidy::files::{File, sources_in};

/// No host reads this section, but the vectors of a release have it.
const RESERVED: u64 = 58;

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

/// Returns the tags whose fields some vector shows, so that `decode.py` must decode them too.
/// A section that a vector only lists as skipped does not count.
fn tags_of_the_vectors() -> BTreeSet<u64> {
    let mut found = BTreeSet::new();
    for vector in vectors("messages.json") {
        let message = bytes(&vector, "hex");
        let skipped = Message::decode(&message).expect("a valid message").skipped;
        let is_shown = |tag: &u64| skipped.iter().all(|section| section.0 != *tag);
        found.extend(sections(&message).into_keys().filter(is_shown));
    }
    for vector in vectors("sections.json") {
        let tag = number(&vector, "tag");
        if !vector["fields"].is_null() && sections(&bytes(&vector, "hex")).contains_key(&tag) {
            found.insert(tag);
        }
    }
    found
}

/// Returns the tags in the messages that the grammar generates.
fn tags_of_the_grammar() -> BTreeSet<u64> {
    let mut pick = Choices::random(1);
    let host = host::target(&mut pick);
    let messages = (0..500).map(|_| grammar::message(&mut pick, &host));
    messages.flat_map(|message| Vec::from_iter(sections(&message).into_keys())).collect()
}

#[test]
fn every_section_has_a_vector_and_a_grammar() {
    let library = tags_of_the_library();
    let (vectors, grammar) = (tags_of_the_vectors(), tags_of_the_grammar());
    for (tag, name) in &library {
        assert!(vectors.contains(tag), "{name} ({tag}) has no vector");
        assert!(grammar.contains(tag), "{name} ({tag}) has no rule in the grammar");
    }
    let used = vectors.iter().filter(|tag| **tag != RESERVED);
    assert!(used.eq(library.keys()), "a vector has a tag that the library lacks");
}

#[test]
fn every_rule_of_the_decoder_has_a_vector() {
    let vectors = [vectors("refused.json"), vectors("packets.json")].concat();
    let has = |rule: &str| vectors.iter().any(|vector| vector["rule"] == rule);
    let mut rules = 0;
    for File { text, .. } in sources_in("core/src/wire/") {
        let named =
            text.split("Malformed(").skip(1).filter(|after| after.trim_start().starts_with('"'));
        // Match calls of `require(condition, "the rule")`, but not the function's definition.
        let required = text.split("require(").skip(1).filter(|after| !after.starts_with("holds"));
        for after in named.chain(required) {
            let rule = after.split('"').nth(1).expect("a rule in quotes");
            assert!(has(rule), "no vector breaks the rule: {rule}");
            rules += 1;
        }
    }
    assert!(rules >= 40, "only {rules} rules were found in the sources");
}

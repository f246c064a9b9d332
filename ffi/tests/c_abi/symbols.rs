//! Checks that the library exports exactly the functions that the header declares.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use crate::toolchain::{files_in, output_of, prefix, read};

/// Every function that `text` declares or calls: a name `plasmid_...` before a parenthesis.
fn functions(text: &str) -> BTreeSet<String> {
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mut found = BTreeSet::new();
    for (at, _) in text.match_indices('(') {
        let before = &text[..at];
        let name = before.rfind(|c| !is_name(c)).map_or(before, |end| &before[end + 1..]);
        if name.starts_with("plasmid_") {
            found.insert(name.to_string());
        }
    }
    found
}

fn declared() -> BTreeSet<String> {
    let header = read("include/plasmid.h");
    let code: String =
        header.lines().filter(|line| !line.trim_start().starts_with(['*', '/'])).collect();
    functions(&code)
}

fn defined(library: &Path, flags: &[&str]) -> BTreeSet<String> {
    let text = output_of(Command::new("nm").args(flags).arg("--defined-only").arg(library));
    text.lines().filter_map(|line| line.split(' ').nth(2)).map(str::to_string).collect()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn exported_symbols_are_those_of_the_header() {
    let declared = declared();
    assert!(declared.len() > 50, "only {} functions were found", declared.len());
    assert_eq!(defined(&prefix().join("lib/libplasmid.so"), &["-D"]), declared);
    assert_eq!(defined(&prefix().join("lib/libplasmid.a"), &["-g"]), declared);
}

#[test]
fn every_function_is_called_with_wrong_arguments() {
    let mut called = BTreeSet::new();
    for file in files_in("tests/c") {
        let others = ["gossiper.c", "live.c", "messages.c", "totals.c"];
        if file.starts_with("arguments") || others.contains(&&*file) {
            called.extend(functions(&read(&format!("tests/c/{file}"))));
        }
    }
    let missing: Vec<_> = declared().difference(&called).cloned().collect();
    assert!(missing.is_empty(), "no test of invalid arguments calls {missing:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn soname_names_the_abi() {
    let library = prefix().join("lib/libplasmid.so");
    let text = output_of(Command::new("readelf").arg("-d").arg(&library));
    // The name does not follow the version, because compiled programs must keep loading.
    let soname = "libplasmid.so.0.1";
    assert!(text.contains(&format!("Library soname: [{soname}]")), "{text}");
    assert!(prefix().join("lib").join(soname).exists());
}

//! Generates include/plasmid.h from the template ffi/plasmid.h.in and the Rust sources.

use std::collections::BTreeMap;
use std::fs;

use crate::toolchain::repository;

/// Expands the template. A line `@name` is replaced by the declaration of `name` and its
/// documentation. A line `@ path` is replaced by that file, formatted as part of a block comment.
pub(crate) fn header() -> String {
    let read = |path| fs::read_to_string(repository().join(path)).expect(path);
    let mut declarations = declarations();
    let mut header = String::new();
    for line in read("ffi/plasmid.h.in").lines() {
        if let Some(path) = line.strip_prefix("@ ") {
            for line in read(path).lines() {
                header += format!(" *   {line}").trim_end();
                header.push('\n');
            }
        } else if let Some(name) = line.strip_prefix('@') {
            let declaration = declarations.remove(name);
            header += &declaration.unwrap_or_else(|| panic!("@{name} is unknown or repeated"));
        } else {
            header += line;
            header.push('\n');
        }
    }
    let missing: Vec<&String> = declarations.keys().collect();
    assert!(missing.is_empty(), "plasmid.h.in has no @ line for {missing:?}");
    header
}

/// Runs cbindgen, and returns its C declarations by name.
fn declarations() -> BTreeMap<String, String> {
    let ffi = repository().join("ffi");
    let config = cbindgen::Config::from_file(ffi.join("cbindgen.toml")).expect("cbindgen.toml");
    let builder = cbindgen::Builder::new().with_config(config).with_src(ffi.join("src/lib.rs"));
    let mut generated = Vec::new();
    builder.generate().expect("cbindgen reads the sources").write(&mut generated);
    let generated = String::from_utf8(generated).expect("the header is UTF-8");
    let declarations = generated.trim().split("\n\n");
    declarations.map(|text| (name(text).to_owned(), collapse_comments(text))).collect()
}

/// Extracts the name from the C declaration of a constant, type or function.
fn name(declaration: &str) -> &str {
    let code = declaration.rsplit("\n */\n").next().unwrap_or_default();
    let before = if code.starts_with("#define ") {
        code.rsplit_once(' ').map(|(before, _)| before)
    } else if code.starts_with("typedef ") {
        code.strip_suffix(';')
    } else {
        code.rsplit_once('(').map(|(before, _)| before)
    };
    before.and_then(|before| before.rsplit([' ', '*']).next()).unwrap_or_default()
}

/// Collapses each doc comment with a single line of text to `/** text */`, if that fits in 100
/// columns.
fn collapse_comments(declaration: &str) -> String {
    let lines: Vec<&str> = declaration.lines().collect();
    let (mut short, mut at) = (String::new(), 0);
    while at < lines.len() {
        let is_short = lines[at].trim() == "/**" && lines[at + 2].trim() == "*/";
        let line = lines[at + usize::from(is_short)];
        let one = line.replacen(" * ", "/** ", 1) + " */";
        if is_short && one.len() <= 100 {
            short += &one;
            at += 3;
        } else {
            short += lines[at];
            at += 1;
        }
        short.push('\n');
    }
    short
}

//! Generates include/plasmid.h from the template ffi/plasmid.h.in and the Rust sources.

use std::collections::BTreeMap;

use plasmid::{OptionInfo, OptionType, Settings};

use crate::toolchain::{read, repository};

/// Expands the template. A line `@name` is replaced by the declaration of `name` and its
/// documentation. A line `@ path` is replaced by that file, formatted as part of a block comment.
/// The line `@options` is replaced by the list of all options.
pub(crate) fn header() -> String {
    let mut declarations = declarations();
    declarations.insert("options".to_owned(), Settings::options().iter().map(describe).collect());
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

/// Describes an option, as an item of a list in a block comment.
fn describe(option: &OptionInfo) -> String {
    let kind = match option.value_type() {
        OptionType::Flag => "flag".to_owned(),
        OptionType::Number => "number".to_owned(),
        OptionType::Choice(words) => words.join(" or "),
        OptionType::Path => "path".to_owned(),
        OptionType::List | OptionType::Secrets => "list".to_owned(),
        _ => "text".to_owned(),
    };
    let scope = match (option.is_for_host(), option.is_for_node()) {
        (true, false) => ", not for nodes",
        (false, true) => ", only for nodes",
        _ if option.is_limit() => ", a limit",
        _ => "",
    };
    let tests = if option.is_for_tests() { ", for tests" } else { "" };
    let default = match (option.host_default(), option.node_default()) {
        (Some(host), Some(node)) if host != node => {
            format!("Default: {node} for a node, {host} for a host without a node.")
        }
        (host, node) => node.or(host).map(|text| format!("Default: {text}.")).unwrap_or_default(),
    };
    let (name, description) = (option.name(), option.description());
    let text = format!("`{name}` ({kind}{scope}{tests}): {description} {default}");
    let (mut lines, mut line) = (String::new(), " * -".to_owned());
    for word in text.split_whitespace() {
        if line.len() + 1 + word.len() > 100 {
            lines += &(std::mem::replace(&mut line, " *  ".to_owned()) + "\n");
        }
        line.extend([" ", word]);
    }
    lines + &line + "\n"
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

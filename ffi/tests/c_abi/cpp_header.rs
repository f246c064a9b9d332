//! Generates include/plasmid.hpp from ffi/plasmid.hpp.in and the topics in ffi/cpp, and checks it.

use std::collections::BTreeSet;

use crate::toolchain::{CPP17, check_generated, compile, files_in, read};

/// The names of the headers in ffi/cpp.
fn topics() -> BTreeSet<String> {
    files_in("ffi/cpp").into_iter().filter(|name| name.ends_with(".hpp")).collect()
}

/// Whether a topic has this line only so that it compiles alone.
fn is_frame(line: &str) -> bool {
    ["#pragma once", "namespace plasmid {", "}  // namespace plasmid"].contains(&line)
        || line.starts_with("#include") && line.ends_with(".hpp\"")
}

/// Expands the template. A line `@name.hpp` is replaced by that topic, without its frame. A line
/// `@ path` is replaced by that file, as a comment.
fn generate() -> String {
    let (mut lines, mut unused) = (Vec::new(), topics());
    for line in read("ffi/plasmid.hpp.in").lines() {
        if let Some(path) = line.strip_prefix("@ ") {
            let quote = |line| format!("//   {line}").trim_end().to_owned();
            let example = read(path);
            lines.extend(example.lines().map(quote));
        } else if let Some(name) = line.strip_prefix('@') {
            assert!(unused.remove(name), "@{name} is unknown or repeated");
            let topic = read(&format!("ffi/cpp/{name}"));
            lines.extend(topic.lines().filter(|line| !is_frame(line)).map(str::to_owned));
        } else {
            lines.push(line.to_owned());
        }
    }
    assert!(unused.is_empty(), "plasmid.hpp.in has no @ line for {unused:?}");
    lines.dedup_by(|line, above| line.is_empty() && above.is_empty());
    lines.join("\n") + "\n"
}

#[test]
fn the_cpp_header_is_generated_from_its_topics() {
    check_generated("include/plasmid.hpp", &generate());
}

#[test]
#[ignore = "slow: runs g++ for each topic"]
fn each_topic_compiles_alone_and_twice() {
    for name in topics() {
        let include = format!("#include \"../ffi/cpp/{name}\"\n");
        compile(&name, CPP17, &include.repeat(2));
    }
}

/// Returns the index of the first line of each public declaration in plasmid.hpp, both at namespace
/// level and in classes, structs and enums. Relies on members being indented by two spaces.
fn public_items(lines: &[&str]) -> Vec<usize> {
    let (mut items, mut is_public, mut follows_template) = (Vec::new(), false, false);
    for (number, line) in lines.iter().enumerate() {
        let depth = line.len() - line.trim_start().len();
        match line.trim() {
            "public:" => is_public = true,
            "private:" | "protected:" => is_public = false,
            _ => {}
        }
        // Deeper indentation means a function body, a continuation line or a nested class.
        let is_visible = depth == 0 || (depth == 2 && is_public);
        let is_other = ["/", "}", "#", "namespace ", "inline namespace "]
            .iter()
            .any(|s| line.trim().starts_with(s));
        let is_macro_body =
            line.ends_with('\\') || (number > 0 && lines[number - 1].ends_with('\\'));
        if !is_visible || is_other || is_macro_body || line.is_empty() {
            continue;
        }
        if depth == 0 {
            is_public = ["struct ", "enum "].iter().any(|s| line.starts_with(s));
        }
        // Skip the rvalue overload of a setter, which shares the comment of the lvalue overload.
        if !follows_template && !line.contains("&& {") {
            items.push(number);
        }
        follows_template = line.trim().starts_with("template ");
    }
    items
}

#[test]
fn everything_in_the_cpp_header_has_a_comment() {
    let text = generate();
    let lines: Vec<&str> = text.lines().collect();
    let items = public_items(&lines);
    for item in &items {
        let above = item.checked_sub(1).map_or("", |above| lines[above].trim());
        assert!(above.starts_with("///"), "{}: {}", item + 1, lines[*item]);
    }
    assert!(items.len() > 70, "only {} items were recognised", items.len());
}

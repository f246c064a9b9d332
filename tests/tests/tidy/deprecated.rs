//! Compares the table `tests/deprecated.txt` with the deprecated names, and with their tests.

use std::collections::BTreeSet;

use crate::tidy::files::{File, read, sources};

/// One name in the table.
struct Entry {
    source: String,
    name: String,
    test_file: String,
    test: String,
}

fn table() -> Vec<Entry> {
    let text = read("tests/deprecated.txt");
    let mut entries = Vec::new();
    let mut files = None;
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let Some((test, names)) = line.trim().split_once(": ") else {
            files = line.split_once(" -> ");
            continue;
        };
        let (source, test_file) = files.expect("a line with two files before each row");
        entries.extend(names.split(' ').map(|name| Entry {
            source: source.into(),
            name: name.into(),
            test_file: test_file.into(),
            test: test.into(),
        }));
    }
    entries
}

fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty())
}

/// The name of each declaration that follows the mark, and of each setter that a macro marks.
fn in_header(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for marked in text.split("PLASMID_DEPRECATED(\"").skip(1) {
        let (_, declaration) = marked.split_once("\")").expect("the end of the advice");
        let end = declaration.find(['(', ';']).expect("a declaration");
        names.extend(words(&declaration[..end]).next_back());
    }
    for call in text.split("  PLASMID_OLD_SETTER(").skip(1) {
        names.extend(words(call).next());
    }
    names
}

/// The subject of each warning, and each option that the extension module matches.
fn in_python(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for line in text.lines() {
        if let Some((before, _)) = line.split_once(" is deprecated") {
            let (_, subject) = before.rsplit_once('"').unwrap_or_default();
            if !subject.starts_with('{') {
                names.extend(words(subject.trim_start_matches("aio.")).next());
            }
        } else if let Some((option, _)) = line.split_once("\" => ") {
            names.extend(words(option).next());
        }
    }
    names
}

/// Every public item and method.
fn in_rust(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for item in text.lines().filter_map(|line| line.trim().strip_prefix("pub ")) {
        if item.starts_with("use ") {
            let (_, imported) = item.rsplit_once("::").expect("a path");
            names.extend(words(imported));
        } else if !item.starts_with("mod ") {
            let keywords = ["const", "enum", "fn", "struct", "trait", "type"];
            names.extend(words(item).find(|word| !keywords.contains(word)));
        }
    }
    names
}

fn deprecated_names(file: &File) -> Vec<&str> {
    let File { name, text } = file;
    let is_python = name.starts_with("python/src/") || name.starts_with("python/python/");
    if name.starts_with("include/") {
        in_header(text)
    } else if is_python && (name.contains("deprecated") || text.contains(" is deprecated")) {
        in_python(text)
    } else if name.starts_with("plasmid/src/deprecated") {
        in_rust(text)
    } else {
        let is_marked = name.starts_with("plasmid/src/") && text.contains("#[deprecated");
        assert!(!is_marked, "{name}: move its deprecated names to the module `deprecated`");
        Vec::new()
    }
}

#[test]
fn the_table_has_exactly_the_deprecated_names() {
    let mut declared = BTreeSet::new();
    for file in sources() {
        for name in deprecated_names(&file) {
            declared.insert(format!("{name} of {}", file.name));
        }
    }
    let listed =
        table().iter().map(|entry| format!("{} of {}", entry.name, entry.source)).collect();
    let missing: Vec<_> = declared.difference(&listed).collect();
    assert!(missing.is_empty(), "tests/deprecated.txt has no row for {missing:#?}");
    let unknown: Vec<_> = listed.difference(&declared).collect();
    assert!(unknown.is_empty(), "these names are not deprecated: {unknown:#?}");
}

#[test]
fn the_test_of_each_row_uses_its_names() {
    for Entry { name, test_file, test, .. } in table() {
        let text = read(&test_file);
        let starts = ["fn", "def", "void", "uint32_t"].map(|word| format!("{word} {test}("));
        let start = starts.iter().find_map(|start| text.find(start));
        let rest = &text[start.unwrap_or_else(|| panic!("{test_file} has no {test}"))..];
        let end = if test_file.ends_with(".py") { "\n\n\n" } else { "\n}\n" };
        let body = rest.split_once(end).map_or(rest, |(body, _)| body);
        assert!(words(body).any(|word| word == name), "{test} of {test_file} does not use {name}");
    }
}

//! Checks that the documents match the code. `make docs` checks their links.
//!
//! A code block after a marker such as `<!-- examples/member.py -->` is a copy of that file.
//! `UPDATE=1` refreshes these copies. Unlike include directives, they also read well in the
//! repository.

use crate::tidy::files::{File, assert_current, documents, read, root, sources};

const MARKER: &str = "\n<!-- ";

/// The parts of a document that are in backquotes, outside of code blocks.
fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2))
}

#[test]
fn the_readme_is_short() {
    let lines = read("README.md").lines().count();
    assert!(lines <= 150, "README.md has {lines} lines: move details to docs/");
}

#[test]
fn marked_code_blocks_equal_their_files() {
    for File { name, text } in documents() {
        let mut parts = text.split(MARKER);
        let mut expected = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (path, rest) = part.split_once(" -->\n").expect("a marker names one file");
            let (fence, rest) = rest.split_once('\n').expect("a code block follows the marker");
            let (_, after) = rest.split_once("```\n").expect("the code block ends");
            expected += &format!("{MARKER}{path} -->\n{fence}\n{}```\n{after}", read(path));
        }
        assert_current(&name, &expected);
    }
}

#[test]
fn all_code_in_the_guide_comes_from_a_file() {
    let is_guide = |file: &File| file.name == "README.md" || file.name.starts_with("docs/");
    for File { name, text } in documents().into_iter().filter(is_guide) {
        let blocks = text.matches("```").count() / 2;
        let commands = text.matches("```sh\n").count();
        assert_eq!(text.matches(MARKER).count(), blocks - commands, "{name} has untested code");
    }
}

/// A path is relative to the root of the repository, or to the document.
#[test]
fn documents_name_files_that_exist() {
    let directories = ".ci benches cli core docs examples ffi fuzz go include js plasmid \
        python tests tools";
    let is_path = |text: &&str| {
        let (first, _) = text.split_once('/').unwrap_or_default();
        directories.split(' ').any(|directory| directory == first) && !text.contains([' ', '*'])
    };
    for File { name, text } in documents() {
        for path in quoted(&text).filter(is_path) {
            let exists =
                root().join(path).exists() || root().join(&name).with_file_name(path).exists();
            assert!(exists, "{name} names {path}, which does not exist");
        }
    }
}

/// A name in backquotes with at least three underscores must be a function or a test.
#[test]
fn the_architecture_names_functions_that_exist() {
    let files = sources();
    let text = read("ARCHITECTURE.md");
    let words =
        quoted(&text).flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '_'));
    let names: Vec<&str> = words.filter(|word| word.matches('_').count() >= 3).collect();
    assert!(names.len() >= 5, "the invariants must name their tests: {names:?}");
    for name in names {
        let forms = [format!("fn {name}("), format!("def {name}(")];
        let defines = |file: &File| forms.iter().any(|form| file.text.contains(form));
        assert!(files.iter().any(defines), "ARCHITECTURE.md names {name}, which does not exist");
    }
}

/// The other pages describe the present version. They may link to the page on upgrading.
#[test]
fn only_the_page_on_upgrading_speaks_of_earlier_releases() {
    let others = "README.md SECURITY.md ARCHITECTURE.md go/README.md js/README.md python/README.md";
    let kinds = "earlier older previous first second third fourth fifth sixth";
    let mut phrases: Vec<String> = kinds.split(' ').map(|kind| format!("{kind} release")).collect();
    phrases.extend([" 0.1.0", " 0.1.1", " 0.1.2", " 0.1.3", " 0.1.4"].map(String::from));
    for File { name, text } in documents() {
        let is_manual = name.starts_with("docs/") || others.split(' ').any(|other| other == name);
        if !is_manual || name.ends_with("/upgrading.md") {
            continue;
        }
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
        for phrase in &phrases {
            assert!(!text.contains(phrase), "{name} has {phrase:?}: move that to upgrading.md");
        }
    }
}

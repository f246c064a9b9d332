//! Checks that a user can tell the versions apart.

use std::fs::{self, DirEntry};
use std::io;

use crate::tidy::files::{documents, read, root, sources};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The crates of the workspace, the Python package and the C library take Cargo's version.
#[test]
fn the_other_packages_have_the_version_of_the_crates() {
    for name in ["package.json", "js/package.json", "js/package-lock.json"] {
        let manifest: serde_json::Value = serde_json::from_str(&read(name)).expect("JSON");
        assert_eq!(manifest["version"], VERSION, "{name}");
    }
    assert!(read("CHANGELOG.md").contains(&format!("\n## {VERSION}\n")), "CHANGELOG.md");
    assert!(read("docs/install.md").contains(&format!("plasmid-{VERSION}.tgz")), "docs/install.md");
}

#[test]
fn only_the_compatibility_tests_name_commits() {
    let archives = fs::read_dir(root().join("tests/compat/archives")).expect("the archives");
    let name = |entry: io::Result<DirEntry>| entry.expect("a file").file_name().into_string();
    let names = archives.map(|entry| name(entry).expect("a name"));
    let commits: Vec<String> = names.map(|name| name.replace(".tar.xz", "")).collect();
    assert!(commits.len() >= 3, "{commits:?}");
    for file in sources().into_iter().chain(documents()) {
        if !file.name.starts_with("tests/compat/") {
            // The name of a golden file never changes, so it can end in a commit.
            let mut words = file.text.split(|c: char| !c.is_alphanumeric() && c != '_');
            assert_eq!(
                words.find(|word| commits.iter().any(|commit| commit == word)),
                None,
                "{}",
                file.name
            );
        }
    }
}

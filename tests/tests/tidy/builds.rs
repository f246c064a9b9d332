//! Checks how Cargo builds the workspace.

use std::collections::BTreeSet;
use std::process::Command;

use crate::tidy::files::root;

fn cargo(arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO")).args(arguments).current_dir(root()).output();
    let output = output.expect("cargo");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Lists the crates of a build, each with its features.
fn crates(selection: &[&str]) -> BTreeSet<String> {
    let tree = ["tree", "--offline", "--prefix=none", "--format={p} [{f}]"];
    cargo(&[&tree, selection].concat()).lines().map(|line| line.replace(" (*)", "")).collect()
}

/// If a package enables another feature of a dependency, that dependency and the library are
/// compiled again.
#[test]
fn no_package_adds_features_to_the_dependencies_of_the_library() {
    let library = crates(&["--package=plasmid", "--features=node", "--edges=normal"]);
    assert!(library.len() > 20, "{library:?}");
    let workspace = crates(&["--workspace", "--edges=normal,dev"]);
    let changed: Vec<_> = library.difference(&workspace).collect();
    assert!(changed.is_empty(), "add the other features of these to `node`: {changed:#?}");
}

//! Checks how Cargo builds and runs the workspace.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use serde_json::Value;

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

/// The suites name their programs, so that they can run beside each other.
#[test]
fn a_suite_runs_every_test_program() {
    let metadata = cargo(&["metadata", "--offline", "--no-deps", "--format-version=1"]);
    let metadata: Value = serde_json::from_str(&metadata).expect("JSON");
    let list = |value: &Value| value.as_array().cloned().expect("a list");
    let targets = list(&metadata["packages"]).into_iter().flat_map(|one| list(&one["targets"]));
    let programs: Vec<Value> = targets.filter(|target| target["kind"][0] == "test").collect();
    assert!(programs.len() > 5, "{programs:?}");

    let rules = fs::read_to_string(root().join("tools/make/rust.mk")).expect("the rules");
    let selections = rules.lines().filter_map(|line| Some(line.split_once("--test")?.1));
    let named: BTreeSet<&str> = selections.flat_map(|rest| rest.split([' ', ',', ')'])).collect();
    for name in programs.iter().filter_map(|program| program["name"].as_str()) {
        assert!(named.contains(name), "no suite in tools/make/rust.mk runs `{name}`");
    }
}

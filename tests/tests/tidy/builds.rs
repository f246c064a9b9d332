//! Checks how Cargo builds the workspace.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::tidy::files::root;

/// Runs Cargo, and returns its output. `CC=false` makes any use of a C compiler fail.
fn cargo(directory: &Path, arguments: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO"));
    command.args(arguments).current_dir(directory).env("CC", "false");
    let output = command.output().expect("cargo");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Lists the crates of a build, each with its features.
fn crates(selection: &[&str]) -> BTreeSet<String> {
    let tree = ["tree", "--locked", "--prefix=none", "--format={p} [{f}]"];
    let tree = cargo(&root(), &[&tree, selection].concat());
    tree.lines().map(|line| line.replace(" (*)", "")).collect()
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

#[test]
fn every_crate_contains_the_licence() {
    let licence = fs::read(root().join("LICENSE")).expect("the licence");
    let entries = fs::read_dir(root()).expect("a directory");
    let directories = entries.map(|entry| entry.expect("a file").path());
    let crates: Vec<_> =
        directories.filter(|directory| directory.join("Cargo.toml").exists()).collect();
    assert!(crates.len() >= 7, "only {} crates were found", crates.len());
    for directory in crates {
        let name = directory.display();
        assert!(fs::read(directory.join("LICENSE")).is_ok_and(|text| text == licence), "{name}");
        let packaged = cargo(&directory, &["package", "--list", "--allow-dirty", "--offline"]);
        assert!(packaged.lines().any(|file| file == "LICENSE"), "{name}: {packaged}");
    }
}

/// Builds the core for a bare-metal target.
#[test]
#[ignore = "needs `rustup target add thumbv7m-none-eabi`"]
fn the_core_builds_without_std_and_without_a_c_compiler() {
    cargo(&root(), &["check", "--quiet", "-p", "plasmid-core", "--target", "thumbv7m-none-eabi"]);
}

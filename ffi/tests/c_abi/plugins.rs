//! Unloads plugins that have run a node, and runs a node under ThreadSanitizer.

#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::toolchain::{C11, Linking, build, build_with, compiler, output_of, prefix};

/// Loads, runs and unloads the plugin. Returns what became of it and of the library's code.
fn after_unloading(linking: Linking, define: &str) -> String {
    let plugin = build("tests/c/plugin.c", C11, linking, &["-shared", "-fPIC", "-D", define]);
    let flags = [format!("-I{}/include", prefix().display()), "-pthread".into(), "-ldl".into()];
    let loader = build_with(&mut compiler(C11), "tests/c/plugin_loader.c", &flags);
    output_of(Command::new(loader).arg(plugin))
}

#[test]
#[ignore = "slow: links a plugin"]
fn a_plugin_with_the_static_library_stays_loaded_without_any_flag() {
    assert_eq!(
        after_unloading(Linking::Static, "PLASMID_STATIC"),
        "plugin: loaded, library: loaded\n"
    );
}

#[test]
#[ignore = "slow: links a plugin"]
fn a_plugin_with_the_shared_library_is_unloaded_without_the_library() {
    // This plugin also waits for nodes in its constructor and its destructor.
    let states = after_unloading(Linking::Shared, "UNDER_THE_LOADER");
    assert_eq!(states, "plugin: gone, library: loaded\n");
}

#[test]
fn the_target_for_cmake_keeps_a_static_plugin_loaded() {
    let cmake = Path::new("lib/cmake/plasmid/plasmidConfig.cmake");
    let cmake = fs::read_to_string(prefix().join(cmake)).expect("an installed file");
    assert!(cmake.contains(r#"INTERFACE_LINK_LIBRARIES "pthread;dl;-Wl,-z,nodelete""#), "{cmake}");
}

#[test]
#[ignore = "needs ThreadSanitizer"]
fn the_suppressions_hide_the_library_but_not_a_race_of_the_program() {
    let program = build("tests/c/sanitized.c", C11, Linking::Shared, &["-fsanitize=thread"]);
    let file = prefix().join("share/plasmid/tsan.supp");
    let reports = |arguments: &[&str]| {
        // Older versions of ThreadSanitizer fail with some random layouts of memory.
        let mut command = Command::new("setarch");
        command.args([std::env::consts::ARCH, "-R"]).arg(&program).args(arguments);
        let output =
            command.env("TSAN_OPTIONS", format!("suppressions={}", file.display())).output();
        let output = output.expect("the program runs");
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (is_clean, text) = reports(&[]);
    assert!(is_clean && !text.contains("ThreadSanitizer"), "{text}");
    let (is_clean, text) = reports(&["race"]);
    assert!(!is_clean && text.contains("data race") && text.contains("'counter'"), "{text}");
}

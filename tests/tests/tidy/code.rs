//! Checks the rules for source files: banned constructs, long lines and imports.

use crate::tidy::files::{File, read, sources, sources_in};

const MAX_COLUMNS: usize = 100;

/// Fails with a list of the lines for which `is_wrong` is true.
fn check(files: &[File], rule: &str, is_wrong: impl Fn(&File, &str) -> bool) {
    let mut wrong = Vec::new();
    for file in files {
        for (number, line) in file.text.lines().enumerate() {
            if is_wrong(file, line) {
                wrong.push(format!("{}:{}: {}", file.name, number + 1, line.trim()));
            }
        }
    }
    assert!(wrong.is_empty(), "{rule}:\n{}", wrong.join("\n"));
}

#[test]
fn the_core_does_no_io_and_has_no_unsafe() {
    let files = sources_in("core/src/");
    let banned = [
        concat!("un", "safe "),
        "std::time",
        "std::fs",
        "std::net",
        "std::thread",
        "std::env",
        "std::io",
        "std::process",
        "getrandom",
        "println!",
        "dbg!",
    ];
    check(&files, "the core has no I/O, no clock and no random numbers", |_, line| {
        // Only tests can use `std`, and they may read their seed.
        let line = line.replace("std::env::var(\"SEED\")", "");
        banned.iter().any(|word| line.contains(word))
    });
    let root = read("core/src/lib.rs");
    assert!(root.contains("#![no_std]") && root.contains("#![forbid(unsafe_code)]"));
}

#[test]
fn only_the_listed_files_contain_unsafe_code() {
    let word = concat!("un", "safe");
    let marks = [format!("{word} {{"), format!("{word} fn"), format!("{word} impl")];
    check(&sources(), "this code must be safe", |file, line| {
        // These files cross a foreign function interface, implement an allocator, or map memory.
        let allowed = [
            "ffi/",
            "plasmid/src/sys/unix/mapping.rs",
            "python/src/exit.rs",
            "python/src/sys/",
            "tests/tests/hostile/c_interface.rs",
            "tests/src/memory.rs",
            "js/src/handle.rs",
            "js/src/value.rs",
            "js/src/hot.rs",
            "js/src/sys/wasm.rs",
        ];
        let is_allowed = allowed.iter().any(|directory| file.name.starts_with(directory));
        file.name.ends_with(".rs") && !is_allowed && marks.iter().any(|mark| line.contains(mark))
    });
}

#[test]
fn modules_of_the_core_import_from_the_module_that_defines_a_name() {
    check(
        &sources_in("core/src/"),
        "import from the module that defines the name",
        |file, line| {
            let imported = line.trim_start().strip_prefix("use crate::");
            let is_root =
                imported.is_some_and(|name| name.starts_with(|c: char| !c.is_lowercase()));
            is_root && file.name != "core/src/lib.rs"
        },
    );
}

#[test]
fn the_parts_of_the_core_extend_neither_the_host_nor_its_state() {
    let files = sources_in("core/src/");
    let homes = [
        ("impl Host ", "host/ internal.rs stream.rs persist/snapshot.rs"),
        ("impl State ", "state.rs"),
        ("impl Data ", "data.rs"),
        // A field cannot stand in another file than its struct. The steps of a round stay together.
        ("#[doc(hidden)]", "internal.rs lib.rs config.rs host/protocol.rs round/terms.rs"),
    ];
    for (start, names) in homes {
        check(&files, &format!("this belongs in one of: {names}"), |file, line| {
            let is_home = |name| file.name.starts_with(&format!("core/src/{name}"));
            line.trim_start().starts_with(start) && !names.split(' ').any(is_home)
        });
    }
}

#[test]
fn the_parts_of_the_engine_know_nothing_of_it_and_have_their_times_in_one_place() {
    let mut files = sources();
    files.retain(|file| file.name.starts_with("plasmid/src/") && file.name.ends_with(".rs"));
    check(&files, "only engine.rs implements the engine, and no part uses it", |file, line| {
        let has_name = line.split(|c: char| !c.is_alphanumeric()).any(|word| word == "Engine");
        let is_use = file.name.contains("/engine/") && !line.trim_start().starts_with("//");
        has_name && (is_use || line.starts_with("impl") && !file.name.ends_with("/engine.rs"))
    });
    files.retain(|file| file.name.contains("/engine/") && !file.name.ends_with("/times.rs"));
    check(&files, "name this time in times.rs", |file, line| {
        let is_constant = line.contains("const ") && line.contains(": Duration =");
        is_constant && !file.name.ends_with("/io.rs")
    });
}

#[test]
fn lines_have_at_most_a_hundred_columns() {
    // A transcript contains the texts of errors, which can be longer.
    let is_output = |file: &File, line: &str| {
        file.name.starts_with("tests/transcripts/") && line.starts_with("> ")
    };
    check(&sources(), "too long", |file, line| {
        line.chars().count() > MAX_COLUMNS && !is_output(file, line)
    });
}

#[test]
fn every_rust_file_begins_with_its_documentation() {
    for File { name, text } in sources() {
        let starts = ["//!", "#![doc"].iter().any(|start| text.starts_with(start));
        assert!(!name.ends_with(".rs") || starts, "{name} does not begin with its documentation");
    }
}

#[test]
fn no_file_marks_unfinished_work() {
    let words = [
        concat!("TO", "DO"),
        concat!("FIX", "ME"),
        concat!("XX", "X"),
        concat!("#[ign", "ore]"),
        concat!("todo", "!("),
        concat!("unimpl", "emented!("),
    ];
    check(&sources(), "finish it or remove it", |_, line| {
        words.iter().any(|word| line.contains(word))
    });
}

/// The test runner would report such a test as "ok".
#[test]
fn no_test_in_rust_skips_itself() {
    check(&sources(), "mark the test as ignored, with the reason", |file, line| {
        let is_test = file.name.ends_with(".rs") && !file.name.starts_with("benches/");
        is_test && line.contains(concat!("\"SKIP", "PED: ")) && !line.contains("ignore = ")
    });
}

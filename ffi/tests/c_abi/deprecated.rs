//! Checks the warnings that `PLASMID_WARN_DEPRECATED` enables. The tests in programs.rs run the
//! same programs without it, and with warnings as errors.

use crate::toolchain::{C99, CPP17, Language, compiler_of, repository, run};

/// Compiles `source` with `PLASMID_WARN_DEPRECATED`, and checks that the compiler gives each piece
/// of `advice` in a warning. Without advice, there must be no warning.
fn warns(family: &str, source: &str, language: Language, advice: &[&str]) {
    let output = run(compiler_of(family, language)
        .args(["-DPLASMID_WARN_DEPRECATED", "-Wno-error", "-fsyntax-only", "-Iinclude", source])
        .current_dir(repository()));
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(printed.is_empty(), advice.is_empty(), "{family} {source}: {printed}");
    for advice in advice {
        let warning = format!("is deprecated: {advice} [");
        assert!(printed.contains(&warning), "{family} {source} does not say {advice:?}");
    }
}

fn warns_only_of_old_names(family: &str) {
    warns(family, "tests/c/arguments.c", C99, &[]);
    warns(family, "tests/c/wrapper.cpp", CPP17, &[]);

    let advice = [
        "use plasmid_config_set_compression",
        "use plasmid_config_set_max_key_bytes",
        "use plasmid_host_key_count",
        "use plasmid_host_entries",
        "remove the call: it has no effect",
        "call plasmid_changes_next until it returns PLASMID_NOT_FOUND",
        "handle PLASMID_CHANGE_RESET",
    ];
    warns(family, "tests/c/deprecated.c", C99, &advice);

    let advice = [
        "use Presence",
        "use Participant::id",
        "use Answer::message",
        "use set_max_key_bytes",
        "use key_count",
        "pass a std::chrono duration",
        "pass {view.data(), view.size()}",
        "keep the reader from changes(prefix, participant)",
    ];
    warns(family, "tests/c/deprecated.cpp", CPP17, &advice);
}

#[test]
fn gcc_warns_only_of_old_names() {
    warns_only_of_old_names("gcc");
}

#[test]
#[ignore = "needs clang"]
fn clang_warns_only_of_old_names() {
    warns_only_of_old_names("clang");
}

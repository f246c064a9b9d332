//! Builds and runs the C and C++ programs in tests/c and examples. A program reports a failed check
//! through its exit status.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::toolchain::{
    Language, Linking, build, compiler, compiler_of, install, is_installed, prefix, repository,
    run, run_in_valgrind, scratch,
};

const C99: Language = Language::C("c99");
const C11: Language = Language::C("c11");
const CPP17: Language = Language::Cpp("c++17");
const CPP20: Language = Language::Cpp("c++20");

/// The programs in tests/c. Each is passed a scratch directory as its argument.
const PROGRAMS: [(&str, Language); 41] = [
    ("tests/c/arguments.c", C99),
    ("tests/c/arguments_of_nodes.c", C99),
    ("tests/c/arguments_of_state.c", C99),
    ("tests/c/batch.c", C99),
    ("tests/c/bindings.c", C99),
    ("tests/c/budget.c", C99),
    ("tests/c/changes.c", C99),
    ("tests/c/deprecated.c", C99),
    ("tests/c/deprecated.cpp", CPP17),
    ("tests/c/durable.c", C11),
    ("tests/c/event_loop.c", C99),
    ("tests/c/failed.c", C99),
    ("tests/c/fork.c", C99),
    ("tests/c/gossiper.c", C99),
    ("tests/c/host.c", C99),
    ("tests/c/live.c", C99),
    ("tests/c/messages.c", C99),
    ("tests/c/totals.c", C99),
    ("tests/c/mistakes.c", C99),
    ("tests/c/monitoring.c", C99),
    ("tests/c/news.c", C99),
    ("tests/c/node.c", C99),
    ("tests/c/node_exit.c", C99),
    ("tests/c/node_fork.c", C99),
    ("tests/c/node_signals.c", C99),
    ("tests/c/node_starts.c", C99),
    ("tests/c/options.c", C99),
    ("tests/c/presence.c", C99),
    ("tests/c/push.c", C99),
    ("tests/c/secrets.c", C99),
    ("tests/c/shared.c", C99),
    ("tests/c/snapshot.c", C99),
    ("tests/c/stream.c", C99),
    ("tests/c/threads.c", C11),
    ("tests/c/uninterrupted.c", C99),
    ("tests/c/warnings.c", C99),
    ("tests/c/writes.c", C99),
    ("tests/c/wrapper.cpp", CPP17),
    ("tests/c/wrapper_of_node.cpp", CPP17),
    ("tests/c/wrapper_of_ranges.cpp", CPP20),
    ("tests/c/wrapper_of_state.cpp", CPP17),
];

const EXAMPLES: [(&str, Language); 2] =
    [("examples/two_hosts.c", C99), ("examples/two_hosts.cpp", CPP17)];
/// The examples that run until they are stopped. The tests in member.rs run them.
const MEMBERS: [(&str, Language); 2] = [("examples/member.c", C99), ("examples/member.cpp", CPP17)];

#[test]
fn programs_succeed_with_the_shared_library() {
    for (source, language) in PROGRAMS {
        let program = build(source, language, Linking::Shared, prefix());
        run(Command::new(program).arg(scratch("files")));
    }
}

#[test]
fn programs_succeed_with_the_static_library() {
    let programs = [
        ("tests/c/host.c", C11, Linking::Static),
        ("tests/c/host.c", C11, Linking::FullyStatic),
        ("tests/c/wrapper.cpp", CPP20, Linking::Static),
        ("tests/c/fork.c", C11, Linking::Static),
        ("tests/c/deprecated.c", C11, Linking::Static),
        ("tests/c/deprecated.cpp", CPP20, Linking::Static),
    ];
    for (source, language, linking) in programs {
        run(&mut Command::new(build(source, language, linking, prefix())));
    }
}

#[test]
fn the_wrapper_works_without_exceptions() {
    let program = scratch("no_exceptions").join("program");
    let object = program.with_file_name("with_exceptions.o");
    run(compiler(CPP17)
        .arg("-c")
        .arg(repository().join("tests/c/with_exceptions.cpp"))
        .arg("-I")
        .arg(prefix().join("include"))
        .arg("-o")
        .arg(&object));
    run(compiler(CPP17)
        .arg("-fno-exceptions")
        .arg(repository().join("tests/c/no_exceptions.cpp"))
        .arg(object)
        .arg("-I")
        .arg(prefix().join("include"))
        .args(Linking::Shared.flags(prefix()))
        .arg("-o")
        .arg(&program));
    run(&mut Command::new(program));
}

/// Builds the examples with gcc and clang, and with both shared and static linking. The deep tests
/// try every supported standard. Otherwise this tries the newest, as other tests try the oldest.
#[test]
fn the_examples_can_be_built_in_every_way() {
    let expected = "a knows that b's shape is round\nb knows that a's color is red\n";
    let dir = scratch("variants");
    let (object, program) = (dir.join("object.o"), dir.join("program"));
    for family in ["gcc", "clang"].into_iter().filter(|family| is_installed(family)) {
        for (source, language) in EXAMPLES.into_iter().chain(MEMBERS) {
            let standards = match language {
                Language::C(_) => ["c99", "c11", "c17", "c2x"].map(Language::C).to_vec(),
                Language::Cpp(_) => ["c++17", "c++20", "c++2b"].map(Language::Cpp).to_vec(),
            };
            let first = if cfg!(feature = "deep-tests") { 0 } else { standards.len() - 1 };
            for &language in &standards[first..] {
                run(compiler_of(family, language)
                    .arg("-I")
                    .arg(prefix().join("include"))
                    .arg("-c")
                    .arg(repository().join(source))
                    .arg("-o")
                    .arg(&object));
                for linking in [Linking::Shared, Linking::Static] {
                    run(compiler_of(family, language)
                        .arg(&object)
                        .args(linking.flags(prefix()))
                        .arg("-o")
                        .arg(&program));
                    if MEMBERS.iter().any(|(member, _)| *member == source) {
                        continue;
                    }
                    let printed = run(&mut Command::new(&program)).stdout;
                    let printed = String::from_utf8_lossy(&printed);
                    assert_eq!(printed, expected, "{source}: {family} {language:?} {linking:?}");
                }
            }
        }
    }
}

#[cfg(feature = "deep-tests")]
#[test]
fn valgrind_finds_no_errors_in_the_programs() {
    // Skip node_starts.c: it measures memory use, which valgrind's per-thread overhead distorts.
    let programs = PROGRAMS.into_iter().filter(|(source, _)| *source != "tests/c/node_starts.c");
    for (source, language) in programs.chain(EXAMPLES) {
        let program = build(source, language, Linking::Shared, prefix());
        run_in_valgrind(&program, &[&scratch("files")]);
    }
}

/// Builds and installs the library with the feature `forced-panic`. Returns the prefix.
fn panicking_library() -> PathBuf {
    // Use a separate target directory, so that the other tests do not link this build.
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("forced_panic");
    run(Command::new(env!("CARGO"))
        .args(["build", "--quiet", "-p", "plasmid-ffi", "--features", "forced-panic"])
        .arg("--target-dir")
        .arg(&target)
        .current_dir(repository()));
    install(&target.join("debug"), &scratch("forced_panic_prefix"))
}

#[cfg(feature = "deep-tests")]
#[test]
fn a_panic_becomes_a_status() {
    let prefix = panicking_library();
    for linking in [Linking::Shared, Linking::Static, Linking::FullyStatic] {
        run(&mut Command::new(build("tests/c/panic.c", C99, linking, &prefix)));
    }
    run_in_valgrind(&build("tests/c/panic.c", C99, Linking::Shared, &prefix), &[]);
}

//! Builds and runs the C and C++ programs in tests/c and examples. A program reports a failed check
//! through its exit status.

use std::process::Command;

use crate::toolchain::{
    C11, C99, CPP17, CPP20, Language, Linking, build, build_with, compiler, compiler_of, output_of,
    prefix, run, scratch,
};

/// The programs in tests/c. Each is passed a scratch directory as its argument.
pub(crate) const PROGRAMS: [(&str, Language); 38] = [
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
    ("tests/c/options.c", C99),
    ("tests/c/presence.c", C99),
    ("tests/c/secrets.c", C99),
    ("tests/c/shared.c", C99),
    ("tests/c/snapshot.c", C99),
    ("tests/c/stream.c", C99),
    ("tests/c/threads.c", C11),
    ("tests/c/uninterrupted.c", C99),
    ("tests/c/warnings.c", C99),
    ("tests/c/wrapper.cpp", CPP17),
    ("tests/c/wrapper_of_node.cpp", CPP17),
    ("tests/c/wrapper_of_ranges.cpp", CPP20),
    ("tests/c/wrapper_of_state.cpp", CPP17),
];

pub(crate) const EXAMPLES: [(&str, Language); 2] =
    [("examples/two_hosts.c", C99), ("examples/two_hosts.cpp", CPP17)];
/// The examples that run until they are stopped. The tests in member.rs run them.
const MEMBERS: [(&str, Language); 2] = [("examples/member.c", C99), ("examples/member.cpp", CPP17)];

#[test]
fn programs_succeed_with_the_shared_library() {
    for (source, language) in PROGRAMS {
        let program = build(source, language, Linking::Shared, &[]);
        run(Command::new(program).arg(scratch("files")));
    }
}

/// This program is not in `PROGRAMS`, because valgrind would distort the memory that it measures.
#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs Linux and glibc")]
fn nodes_leak_nothing() {
    run(&mut Command::new(build("tests/c/node_starts.c", C99, Linking::Shared, &[])));
}

#[test]
#[ignore = "slow: links six programs statically"]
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
        run(&mut Command::new(build(source, language, linking, &[])));
    }
}

/// Compiles `source` without linking it, and returns the path of the object file.
fn object_of(mut compiler: Command, source: &str) -> String {
    compiler.arg("-c").arg("-I").arg(prefix().join("include"));
    build_with(&mut compiler, source, &[]).display().to_string()
}

#[test]
fn the_wrapper_works_without_exceptions() {
    let object = object_of(compiler(CPP17), "tests/c/with_exceptions.cpp");
    let flags = ["-fno-exceptions", &object];
    let program = build("tests/c/no_exceptions.cpp", CPP17, Linking::Shared, &flags);
    run(&mut Command::new(program));
}

/// Other tests use the oldest standards.
#[test]
#[ignore = "needs clang"]
fn the_examples_can_be_built_in_the_newest_standards() {
    build_examples(&[Language::C("c2x")], &[Language::Cpp("c++2b")]);
}

/// Builds the examples in these standards, with gcc and clang, and with shared and static linking.
pub(crate) fn build_examples(c_standards: &[Language], cpp_standards: &[Language]) {
    let expected = "a knows that b's shape is round\nb knows that a's color is red\n";
    let program = scratch("variants").join("program");
    for family in ["gcc", "clang"] {
        for (source, language) in EXAMPLES.into_iter().chain(MEMBERS) {
            let standards = match language {
                Language::C(_) => c_standards,
                Language::Cpp(_) => cpp_standards,
            };
            for &language in standards {
                let object = object_of(compiler_of(family, language), source);
                for linking in [Linking::Shared, Linking::Static] {
                    run(compiler_of(family, language)
                        .arg(&object)
                        .args(linking.flags(prefix()))
                        .arg("-o")
                        .arg(&program));
                    if MEMBERS.iter().any(|(member, _)| *member == source) {
                        continue;
                    }
                    let printed = output_of(&mut Command::new(&program));
                    assert_eq!(printed, expected, "{source}: {family} {language:?} {linking:?}");
                }
            }
        }
    }
}

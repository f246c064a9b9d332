//! Builds and runs the C and C++ programs in tests/c and examples. A program reports a failed check
//! through its exit status.

use std::path::PathBuf;
use std::process::Command;

use crate::toolchain::{
    C11, C99, CPP17, CPP20, Language, Linking, build, build_with, compiler, compiler_of, files_in,
    output_of, prefix, read, run, scratch,
};

/// The programs in tests/c that have a test of their own.
const SPECIAL: [&str; 9] = [
    "neighbours",
    "no_exceptions",
    "no_threads",
    "node_after_locked_fork",
    "node_starts",
    "panic",
    "plugin_loader",
    "replay",
    "sanitized",
];

/// Builds all other programs in tests/c. Each takes a scratch directory as its argument.
pub(crate) fn build_programs() -> Vec<PathBuf> {
    let mut programs = Vec::new();
    for file in files_in("tests/c") {
        let language = match file.split_once('.') {
            Some((name, _)) if SPECIAL.contains(&name) => continue,
            Some(("durable" | "threads", "c")) => C11,
            Some(("wrapper_of_ranges", "cpp")) => CPP20,
            Some((_, "c")) => C99,
            Some((_, "cpp")) => CPP17,
            _ => continue,
        };
        let source = format!("tests/c/{file}");
        if read(&source).contains("int main(") {
            programs.push(build(&source, language, Linking::Shared, &[]));
        }
    }
    assert!(programs.len() > 30, "only {} programs were found", programs.len());
    programs
}

pub(crate) const EXAMPLES: [(&str, Language); 2] =
    [("examples/two_hosts.c", C99), ("examples/two_hosts.cpp", CPP17)];
/// The examples that run until they are stopped. The tests in member.rs run them.
const MEMBERS: [(&str, Language); 2] = [("examples/member.c", C99), ("examples/member.cpp", CPP17)];

#[test]
fn programs_succeed_with_the_shared_library() {
    for program in build_programs() {
        run(Command::new(program).arg(scratch("files")));
    }
}

/// This program is in `SPECIAL`, because valgrind would distort the memory that it measures.
#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs Linux and glibc")]
fn nodes_leak_nothing() {
    run(&mut Command::new(build("tests/c/node_starts.c", C99, Linking::Shared, &[])));
}

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs Linux and glibc")]
fn a_child_starts_a_node_although_the_loader_is_locked() {
    let source = "tests/c/node_after_locked_fork.c";
    run(&mut Command::new(build(source, C99, Linking::Shared, &[])));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "replaces a function of the C library")]
fn a_program_that_forbids_threads_is_told_of_the_gossiper() {
    run(&mut Command::new(build("tests/c/no_threads.c", C99, Linking::Shared, &[])));
}

#[test]
#[ignore = "slow: links four programs statically"]
fn programs_succeed_with_the_static_library() {
    let programs = [
        ("tests/c/host.c", C11, Linking::Static),
        ("tests/c/host.c", C11, Linking::FullyStatic),
        ("tests/c/wrapper.cpp", CPP20, Linking::Static),
        ("tests/c/fork.c", C11, Linking::Static),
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

//! Runs the examples from the two headers as processes, which must discover each other.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::running::Member;
use crate::toolchain::{C99, CPP17, Linking, build, build_with, compiler};

/// The example in C, and the one in C++.
fn programs() -> &'static [PathBuf; 2] {
    static PROGRAMS: OnceLock<[PathBuf; 2]> = OnceLock::new();
    PROGRAMS.get_or_init(|| {
        [("examples/member.c", C99), ("examples/member.cpp", CPP17)]
            .map(|(source, language)| build(source, language, Linking::Shared, &[]))
    })
}

fn start(program: &Path, arguments: &[&str]) -> Member {
    Member::start(Command::new(program).args(arguments))
}

#[test]
fn members_set_the_flag_and_learn_from_each_other() {
    let cluster = format!("members-{}", std::process::id());
    for program in programs() {
        let lines = start(program, &[&cluster, "on"]).lines(2);
        assert!(lines[1].ends_with(": sale is on"), "{lines:?}");
    }
    let members = programs().each_ref().map(|program| start(program, &[&cluster]));
    let [first, second] = members.each_ref().map(|member| member.lines(2));
    assert!(first.iter().all(|line| line.ends_with(": load is 17")), "{first:?}");
    assert!(first[0] != first[1] && first == second, "{first:?} {second:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn members_survive_signals() {
    let signals =
        build_with(compiler(C99).args(["-shared", "-fPIC"]), "tests/c/with_signals.c", &[]);
    for (number, program) in programs().iter().enumerate() {
        let cluster = format!("signals-{number}-{}", std::process::id());
        let member = Member::start(Command::new(program).arg(&cluster).env("LD_PRELOAD", &signals));
        assert!(member.lines(2).contains(&"signals".to_owned()));
        let _other = start(program, &[&cluster, "on"]);
        let lines = member.lines(2);
        assert!(lines[1].ends_with(": sale is on"), "{lines:?}");
    }
}

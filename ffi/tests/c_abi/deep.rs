//! The tests that are too slow for CI.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use plasmid_tests::transcript::Storage;

use crate::install::pkg_config_in;
use crate::programs::{EXAMPLES, build_examples, build_programs};
use crate::recordings::{recorded, replay_all};
use crate::toolchain::{
    C99, Language, Linking, build, build_with, compiler, install, make, prefix, repository, run,
    scratch,
};

/// Waits until no other test of this file runs, because valgrind needs a whole processor for
/// programs with threads.
fn run_alone() -> MutexGuard<'static, ()> {
    static RUNNING: Mutex<()> = Mutex::new(());
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a program under valgrind, and panics on memory errors or leaks.
fn run_in_valgrind(program: &Path, arguments: &[&Path]) {
    let suppressions = prefix().join("share/plasmid/valgrind.supp");
    run(Command::new("valgrind")
        .args(["--quiet", "--error-exitcode=99", "--leak-check=full"])
        .args(["--errors-for-leak-kinds=definite,indirect", "--fair-sched=yes"])
        .arg(format!("--suppressions={}", suppressions.display()))
        .arg(program)
        .args(arguments)
        // Printing a panic backtrace allocates memory that valgrind would report as leaked.
        .env("RUST_BACKTRACE", "0"));
}

#[test]
#[ignore = "slow, and needs valgrind"]
fn valgrind_finds_no_errors_in_replays() {
    let _alone = run_alone();
    let (recordings, program) = recorded(Storage::Memory);
    for recording in recordings {
        let name = recording.file_name().unwrap_or_default().to_string_lossy();
        // valgrind is slow, so check only the vectors and failing streams, where leaks are most
        // likely.
        if name.starts_with("golden_") || name == "streams_fail_permanently.txt" {
            run_in_valgrind(&program, &[&recording, &scratch("files")]);
        }
    }
}

#[test]
#[ignore = "slow, and needs valgrind"]
fn valgrind_finds_no_errors_in_the_programs() {
    let _alone = run_alone();
    let examples = EXAMPLES.map(|(source, language)| build(source, language, Linking::Shared, &[]));
    for program in build_programs().into_iter().chain(examples) {
        run_in_valgrind(&program, &[&scratch("files")]);
    }
}

/// Most reports come from the optimiser, so this needs the build that users get. It uses no
/// suppressions.
#[test]
#[ignore = "builds the library again, and needs valgrind"]
fn valgrind_finds_no_errors_in_a_long_round_of_a_release_build() {
    let _alone = run_alone();
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("release_build");
    run(Command::new(env!("CARGO"))
        .args(["build", "--quiet", "--release", "-p", "plasmid-ffi", "--target-dir"])
        .arg(&target)
        .current_dir(repository()));
    let prefix = install(&target.join("release"), &scratch("release_prefix"));
    let flags = Linking::Shared.flags(&prefix);
    let program = build_with(&mut compiler(C99), "tests/c/long_round.c", &flags);
    run(Command::new("valgrind").args(["--quiet", "--error-exitcode=99"]).arg(program));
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

#[test]
#[ignore = "builds the library again, and needs valgrind"]
fn a_panic_becomes_a_status() {
    let _alone = run_alone();
    let prefix = panicking_library();
    let program = |linking: Linking| {
        build_with(compiler(C99).arg("-pthread"), "tests/c/panic.c", &linking.flags(&prefix))
    };
    for linking in [Linking::Shared, Linking::Static, Linking::FullyStatic] {
        run(&mut Command::new(program(linking)));
    }
    run_in_valgrind(&program(Linking::Shared), &[]);
}

#[test]
#[ignore = "slow: the hosts fsync thousands of changes"]
fn every_call_has_the_same_result_in_c_with_files() {
    let _alone = run_alone();
    replay_all(Storage::File);
}

#[test]
#[ignore = "slow, and needs clang"]
fn the_examples_can_be_built_in_the_older_standards() {
    let _alone = run_alone();
    build_examples(&["c99", "c11", "c17"].map(Language::C), &["c++17", "c++20"].map(Language::Cpp));
}

#[test]
#[ignore = "builds a release, and needs musl-gcc and pkg-config"]
fn programs_can_use_musl() {
    const TARGET: &str = "x86_64-unknown-linux-musl";
    let _alone = run_alone();
    // This does nothing if the target is already installed.
    run(Command::new("rustup").args(["target", "add", TARGET]));
    let prefix = scratch("prefix");
    run(make("library").arg(format!("TARGET={TARGET}")));
    run(make("install")
        .arg(format!("TARGET={TARGET}"))
        .arg(format!("PREFIX={}", prefix.display())));
    let flags = pkg_config_in(&prefix.join("lib"), &["--static", "--cflags", "--libs"]);
    for linking in [None, Some("-static")] {
        let program =
            build_with(Command::new("musl-gcc").args(linking), "examples/two_hosts.c", &flags);
        run(&mut Command::new(&program));
    }
}

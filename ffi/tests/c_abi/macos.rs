//! Compiles the C and C++ programs against the headers of macOS, which come with Zig.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::toolchain::{WARNINGS, repository, run, scratch};

/// The directories whose programs are meant for every system.
const DIRECTORIES: [&str; 3] = ["examples", "tests/c", "tests/distribution"];

/// These need the headers of libuv and of glibc.
const LEFT_OUT: [&str; 3] =
    ["examples/c/libuv.c", "tests/c/node_after_locked_fork.c", "tests/c/node_starts.c"];

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).expect("a directory") {
        let path = entry.expect("a file").path();
        if !path.is_dir() {
            files.push(path);
        } else if !path.ends_with("node_modules") {
            files.extend(files_below(&path));
        }
    }
    files
}

#[test]
#[ignore = "needs Zig"]
fn all_programs_compile_for_macos() {
    let output = scratch("macos");
    let mut count = 0;
    for source in DIRECTORIES.iter().flat_map(|name| files_below(&repository().join(name))) {
        let compiler: &[&str] = match source.extension().and_then(|extension| extension.to_str()) {
            _ if LEFT_OUT.iter().any(|name| source.ends_with(name)) => continue,
            Some("c") => &["cc", "-std=c11"],
            _ if source.ends_with("no_exceptions.cpp") => &["c++", "-std=c++17", "-fno-exceptions"],
            Some("cpp") => &["c++", "-std=c++20"],
            _ => continue,
        };
        run(Command::new("zig")
            .args(compiler)
            .args(WARNINGS)
            .args(["--target=aarch64-macos.11.0", "-fno-sanitize=undefined", "-g0", "-c", "-I"])
            .args([repository().join("include"), source])
            .arg("-o")
            .arg(output.join("program.o"))
            .env("ZIG_GLOBAL_CACHE_DIR", &output)
            .env("ZIG_LOCAL_CACHE_DIR", &output));
        count += 1;
    }
    assert!(count > 60, "only {count} programs were found");
}

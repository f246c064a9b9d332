//! Checks that libplasmid links alongside another Rust library and a program's own Zstandard.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::toolchain::{C99, Linking, build, repository, run, scratch};

/// The source of the other Rust library. Its function catches the panic of a division by zero.
const LIBRARY: &str = r#"
#[unsafe(no_mangle)]
pub extern "C" fn neighbour_divide(a: i32, b: i32) -> i32 {
    std::panic::catch_unwind(|| a / b).unwrap_or(-1)
}
"#;

/// Builds [`LIBRARY`] as a static library. With link-time optimisation, its copy of the standard
/// library provides the most symbols that could clash. Without, it names the most undefined ones.
fn neighbour(lto: &str) -> PathBuf {
    let dir = scratch("neighbour");
    let (source, archive) = (dir.join("neighbour.rs"), dir.join("libneighbour.a"));
    fs::write(&source, LIBRARY).expect("a file");
    run(Command::new("rustc")
        .args(["--edition=2024", "--crate-type=staticlib", "-Copt-level=2", lto, "-o"])
        .arg(&archive)
        .arg(&source)
        .current_dir(repository()));
    archive
}

#[test]
#[ignore = "slow: builds another Rust library twice"]
fn symbols_do_not_clash_with_other_libraries() {
    for lto in ["-Clto=fat", "-Clto=off"] {
        let neighbour = neighbour(lto).display().to_string();
        for linking in [Linking::Shared, Linking::Static, Linking::FullyStatic] {
            run(&mut Command::new(build("tests/c/neighbours.c", C99, linking, &[&neighbour])));
        }
    }
}

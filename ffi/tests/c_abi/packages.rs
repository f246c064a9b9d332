//! Tests `make` for musl. It needs a release build, so it is slow. `make test-dist` tests the
//! packages of a release.

use std::process::Command;

use crate::install::pkg_config_in;
use crate::toolchain::{is_installed, make, repository, run, scratch, skip};

#[cfg(feature = "deep-tests")]
#[test]
fn programs_can_use_musl() {
    const TARGET: &str = "x86_64-unknown-linux-musl";
    if !is_installed("musl-gcc") || !is_installed("pkg-config") {
        return;
    }
    // This does nothing if the target is already installed.
    let added = Command::new("rustup").args(["target", "add", TARGET]).output();
    if !added.is_ok_and(|output| output.status.success()) {
        skip(&format!("the Rust target {TARGET}"));
        return;
    }
    let prefix = scratch("prefix");
    run(make("library").arg(format!("TARGET={TARGET}")));
    run(make("install")
        .arg(format!("TARGET={TARGET}"))
        .arg(format!("PREFIX={}", prefix.display())));
    let flags = pkg_config_in(&prefix.join("lib"), &["--static", "--cflags", "--libs"]);
    for linking in [None, Some("-static")] {
        let program = prefix.join("program");
        run(Command::new("musl-gcc")
            .args(linking)
            .arg(repository().join("examples/two_hosts.c"))
            .args(&flags)
            .arg("-o")
            .arg(&program));
        run(&mut Command::new(&program));
    }
}

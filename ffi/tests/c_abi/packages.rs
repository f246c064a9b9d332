//! Tests the Debian packages and the musl build. Both need a release build, so these tests are
//! slow.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::install::pkg_config_in;
use crate::toolchain::{is_installed, make, repository, run, scratch, skip};

#[cfg(feature = "deep-tests")]
#[test]
fn debian_packages_can_be_installed() {
    if !is_installed("dpkg-shlibdeps") || !is_installed("pkg-config") {
        return;
    }
    let packages = scratch("packages");
    // Any program can stand in for the command. The test of the wheel builds the real one.
    run(make("deb")
        .arg("PLASMID_COMMAND=/bin/echo")
        .arg(format!("PLASMID_DEB={}", packages.display())));

    // Install into a scratch root. With a copy of this machine's package database, dpkg still
    // checks the dependencies.
    let (root, database) = (scratch("root"), scratch("database"));
    for dir in ["info", "updates", "triggers"] {
        fs::create_dir(database.join(dir)).expect("a new directory");
    }
    fs::copy("/var/lib/dpkg/status", database.join("status")).expect("a list of packages");
    let files =
        fs::read_dir(&packages).expect("a directory").map(|file| file.expect("a file").path());
    run(Command::new("dpkg")
        .arg("--force-not-root")
        .arg(format!("--admindir={}", database.display()))
        .arg(format!("--instdir={}", root.display()))
        .arg("--install")
        .args(files.filter(|file| file.extension().is_some_and(|extension| extension == "deb"))));

    run(Command::new(root.join("usr/bin/plasmid")).arg("secret"));
    let libraries = fs::read_dir(root.join("usr/lib")).expect("a directory");
    let lib = libraries.map(|dir| dir.expect("a directory").path()).next().expect("one directory");
    let (source, program) = (repository().join("examples/two_hosts.c"), root.join("program"));
    let flags = pkg_config_in(&lib, &["--cflags", "--libs", &define_prefix(&root)]);
    run(Command::new("cc").arg(&source).args(flags).arg("-o").arg(&program));
    run(Command::new(&program).env("LD_LIBRARY_PATH", &lib));
}

/// Returns the pkg-config flag that relocates the packages' prefix from `/usr` to `root/usr`.
fn define_prefix(root: &Path) -> String {
    format!("--define-variable=prefix={}", root.join("usr").display())
}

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

//! Tests `make install`, and that pkg-config and CMake find the installed library.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::toolchain::{
    C99, build_with, compiler, error_of, make, output_of, prefix, read, repository, run, scratch,
};

/// Runs pkg-config for the library in the test prefix.
fn pkg_config(arguments: &[&str]) -> Vec<String> {
    pkg_config_in(&prefix().join("lib"), arguments)
}

/// Runs pkg-config for the library in the directory `lib`.
pub(crate) fn pkg_config_in(lib: &Path, arguments: &[&str]) -> Vec<String> {
    let mut command = Command::new("pkg-config");
    command.args(arguments).arg("plasmid").env("PKG_CONFIG_PATH", lib.join("pkgconfig"));
    let text = output_of(&mut command);
    text.split_whitespace().map(str::to_string).collect()
}

#[test]
#[ignore = "needs Linux and pkg-config"]
fn pkg_config_finds_the_library() {
    assert_eq!(pkg_config(&["--modversion"]), [env!("CARGO_PKG_VERSION")]);
    // cgo refuses most other flags.
    assert_eq!(pkg_config(&["--static", "--libs-only-other"]), [""; 0]);
    let program = |options: &[&str], extra: Option<&str>| {
        let mut flags = pkg_config(options);
        flags.extend(extra.map(str::to_owned));
        Command::new(build_with(&mut compiler(C99), "examples/two_hosts.c", &flags))
    };
    run(program(&["--cflags", "--libs"], None).env("LD_LIBRARY_PATH", prefix().join("lib")));

    // Link a fully static program, and then one that links only libplasmid statically.
    run(&mut program(&["--static", "--cflags", "--libs"], Some("-static")));
    run(&mut program(&["--cflags", "--libs-only-L"], Some("-l:libplasmid.a")));
}

/// Runs the compile line of a page with the test prefix, and returns what its program prints.
fn output_of_first_program(page: &str, program: &str) -> String {
    let line = page.lines().find(|line| line.starts_with("cc ")).expect("a compile line");
    let script = format!("ln -s \"$0/examples\" . && mkdir target && {line} && ./{program}");
    let output = run(Command::new("sh")
        .args(["-c", &script])
        .arg(repository())
        .current_dir(scratch("page"))
        .env_remove("LD_LIBRARY_PATH")
        .env("PKG_CONFIG_PATH", prefix().join("lib/pkgconfig")));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
#[ignore = "needs Linux and pkg-config"]
fn the_compile_lines_of_the_pages_work_with_a_private_prefix() {
    let printed = output_of_first_program(&read("README.md"), "target/hello");
    assert!(read("README.md").contains(&format!("# prints: {}\n", printed.trim())), "{printed}");
    assert!(output_of_first_program(&read("docs/c.md"), "two_hosts").ends_with("is red\n"));
}

#[test]
#[ignore = "needs Linux and pkg-config"]
fn a_program_without_nodes_links_no_code_of_them() {
    let flags = pkg_config(&["--static", "--cflags", "--libs"]);
    let flags = Vec::from_iter(flags.iter().map(|it| it.replace("-lplasmid", "-l:libplasmid.a")));
    for (source, has_node) in [("two_hosts.c", false), ("c/udp.c", false), ("shortest.c", true)] {
        let source = format!("examples/{source}");
        let program = build_with(compiler(C99).arg("-Wl,--gc-sections"), &source, &flags);
        let symbols = output_of(Command::new("nm").arg("-C").arg(&program));
        // The compiler merges equal destructors, and keeps any one of their names.
        let mut functions = symbols.lines().filter(|line| !line.contains("drop_in_place<"));
        let found = functions.find(|line| line.contains("plasmid::node::"));
        assert_eq!(found.is_some(), has_node, "{source}: {found:?}");
    }
}

/// Returns the command that configures the project in `source`, with the library in `prefix`.
pub(crate) fn cmake(source: &Path, build: &Path, prefix: &Path) -> Command {
    let mut command = Command::new("cmake");
    command.arg("-S").arg(source).arg("-B").arg(build);
    command.arg(format!("-DCMAKE_PREFIX_PATH={}", prefix.display()));
    command
}

#[test]
#[ignore = "needs CMake"]
fn cmake_finds_the_library() {
    let (directory, shipped) = (scratch("cmake"), scratch("shipped"));
    let project = format!(
        "cmake_minimum_required(VERSION 3.21)\n\
         project(consumer C CXX)\n\
         set(CMAKE_CXX_STANDARD 17)\n\
         find_package(plasmid {}.{} REQUIRED CONFIG)\n\
         add_executable(shared {root}/examples/two_hosts.c)\n\
         target_link_libraries(shared plasmid::plasmid)\n\
         add_executable(static_program {root}/examples/two_hosts.cpp)\n\
         target_link_libraries(static_program plasmid::static)\n\
         install(IMPORTED_RUNTIME_ARTIFACTS plasmid::plasmid DESTINATION {shipped})\n\
         foreach(other 99.0 0...0.1.1 0...<${{plasmid_VERSION}})\n\
           find_package(plasmid ${{other}} QUIET)\n\
           if(plasmid_FOUND)\n\
             message(FATAL_ERROR \"version ${{other}} was found\")\n\
           endif()\n\
         endforeach()\n\
         find_package(plasmid 0.1...<99 REQUIRED)\n",
        env!("CARGO_PKG_VERSION_MAJOR"),
        env!("CARGO_PKG_VERSION_MINOR"),
        shipped = shipped.display(),
        root = repository().display(),
    );
    fs::write(directory.join("CMakeLists.txt"), project).expect("write the project");
    let build = directory.join("build");
    run(&mut cmake(&directory, &build, prefix()));
    run(Command::new("cmake").arg("--build").arg(&build));
    run(&mut Command::new(build.join("shared")));
    run(&mut Command::new(build.join("static_program")));

    // A program that ships the library gets its file, and a link that leads to it.
    run(Command::new("cmake").arg("--install").arg(&build));
    let files = fs::read_dir(shipped).expect("a directory").flatten();
    assert_eq!(files.filter(|file| file.path().exists()).count(), 2);
}

/// Returns a `make` command with unusual directories below `stage`, for the files in `build`.
fn make_in(target: &str, stage: &Path, build: &Path) -> Command {
    let mut command = make(target);
    command
        .args(["PREFIX=/opt/plasmid", "LIBDIR=/opt/plasmid/lib/x86_64", "INCLUDEDIR=/opt/headers"])
        .arg(format!("DESTDIR={}", stage.display()))
        .arg(format!("PLASMID_BUILD={}", build.display()));
    command
}

/// Installs empty files into unusual directories, and returns the root of those.
fn install_into_chosen_directories() -> PathBuf {
    let (stage, build) = (scratch("stage"), scratch("build"));
    for name in ["libplasmid.a", "libplasmid_ffi.so", "plasmid"] {
        fs::write(build.join(name), "").expect("a file");
    }
    run(&mut make_in("install", &stage, &build));
    stage
}

#[test]
fn directories_can_be_chosen() {
    let stage = install_into_chosen_directories();
    let lib = stage.join("opt/plasmid/lib/x86_64");
    assert!(lib.join("libplasmid.a").exists() && stage.join("opt/headers/plasmid.hpp").exists());
    assert!(stage.join("opt/plasmid/bin/plasmid").exists());

    run(&mut make_in("uninstall", &stage, &scratch("build")));
    assert_eq!(output_of(Command::new("find").arg(stage).args(["!", "-type", "d"])), "");
}

#[test]
#[ignore = "needs pkg-config"]
fn pkg_config_finds_the_chosen_directories() {
    let lib = install_into_chosen_directories().join("opt/plasmid/lib/x86_64");
    assert_eq!(pkg_config_in(&lib, &["--cflags"]), ["-I/opt/headers"]);
    let found = pkg_config_in(&lib, &["--variable=libdir"]);
    assert_eq!(fs::canonicalize(&found[0]).expect(&found[0]), fs::canonicalize(&lib).expect("lib"));
}

#[test]
fn nothing_is_installed_before_it_is_built() {
    let (stage, build) = (scratch("stage"), scratch("build"));
    let error = error_of(&mut make_in("install", &stage, &build));
    assert!(error.contains("run make first"), "{error}");
    assert_eq!(fs::read_dir(stage).expect("a directory").count(), 0);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn all_users_can_read_the_installed_files_whatever_the_umask() {
    let build = scratch("build");
    fs::write(build.join("libplasmid.a"), "").expect("write the library");
    let script = "umask 077 && make -s -f ffi/install.mk install PLASMID_BUILD=\"$0\" \
                  DESTDIR=\"$0/root\" && find \"$0/root\" ! -perm -004";
    let mut shell = Command::new("sh");
    shell.args(["-c", script]).arg(&build).env_remove("MAKEFLAGS").current_dir(repository());
    assert_eq!(output_of(&mut shell), "");
}

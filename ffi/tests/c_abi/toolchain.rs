//! Helpers that install libplasmid, and that compile and run C and C++ programs against it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

pub(crate) const WARNINGS: [&str; 6] =
    ["-g", "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Werror"];

/// The language of a source, and its standard.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Language {
    C(&'static str),
    Cpp(&'static str),
}

pub(crate) const C99: Language = Language::C("c99");
pub(crate) const C11: Language = Language::C("c11");
pub(crate) const CPP17: Language = Language::Cpp("c++17");
pub(crate) const CPP20: Language = Language::Cpp("c++20");

/// How a program is linked with the library.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Linking {
    Shared,
    /// Only libplasmid is linked statically.
    Static,
    /// All libraries are linked statically, including libc. macOS allows that for no program.
    FullyStatic,
}

impl Linking {
    /// Returns the flags for the library in `prefix`. They must follow the source files.
    pub(crate) fn flags(self, prefix: &Path) -> Vec<String> {
        let lib = prefix.join("lib").display().to_string();
        let archive = format!("{lib}/libplasmid.a");
        let mut flags = match self {
            Linking::Shared => {
                vec![format!("-L{lib}"), "-lplasmid".into(), format!("-Wl,-rpath,{lib}")]
            }
            Linking::FullyStatic if cfg!(target_os = "linux") => vec!["-static".into(), archive],
            Linking::Static | Linking::FullyStatic => vec![archive],
        };
        flags.push(format!("-I{}", prefix.join("include").display()));
        flags
    }
}

/// The root of the repository.
pub(crate) fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("ffi/ is in the repository")
}

/// The text of a file of the repository.
pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).expect(path)
}

/// The names of the files in a directory of the repository.
pub(crate) fn files_in(path: &str) -> BTreeSet<String> {
    let files = fs::read_dir(repository().join(path)).expect(path);
    files.map(|file| file.expect(path).file_name().to_string_lossy().into_owned()).collect()
}

/// Checks that a file of the repository has the `generated` text. `UPDATE=1` writes it first.
pub(crate) fn check_generated(path: &str, generated: &str) {
    if std::env::var_os("UPDATE").is_some() {
        fs::write(repository().join(path), generated).expect(path);
    }
    assert!(read(path) == generated, "{path} is out of date: UPDATE=1 cargo test -p plasmid-ffi");
}

/// Creates an empty directory that is private to the current test.
pub(crate) fn scratch(name: &str) -> PathBuf {
    let test = std::thread::current().name().unwrap_or("test").replace("::", "_");
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("c_abi").join(test).join(name);
    if path.exists() {
        fs::remove_dir_all(&path).expect("empty the scratch directory");
    }
    fs::create_dir_all(&path).expect("create the scratch directory");
    path
}

/// Installs the library once with `make install`, and returns its prefix. The prefix is moved after
/// installation, so every test also checks that it is relocatable.
pub(crate) fn prefix() -> &'static Path {
    static PREFIX: OnceLock<PathBuf> = OnceLock::new();
    PREFIX.get_or_init(|| {
        let installed = install(&build_dir(), &scratch("installed"));
        let moved = scratch("moved").join("prefix");
        fs::rename(installed, &moved).expect("move the prefix");
        moved
    })
}

/// The directory of this test executable, which is also where Cargo puts the library.
fn build_dir() -> PathBuf {
    let test = std::env::current_exe().expect("the path of this program");
    test.parent().expect("a program is in a directory").to_path_buf()
}

/// Installs the library from the directory `build` into `prefix`.
pub(crate) fn install(build: &Path, prefix: &Path) -> PathBuf {
    let build = format!("PLASMID_BUILD={}", build.display());
    run(make("archive").arg(&build));
    run(make("install")
        .arg(&build)
        .arg(format!("PREFIX={}", prefix.display()))
        // Hide cargo: `sudo make install` must work without a Rust toolchain.
        .env("PATH", "/usr/bin:/bin"));
    prefix.to_path_buf()
}

/// Returns a `make` command for a target of ffi/install.mk.
pub(crate) fn make(target: &str) -> Command {
    let mut command = Command::new("make");
    command.args(["--no-print-directory", "-f", "ffi/install.mk", target]);
    // Do not inherit settings from an outer `make` that is running the tests.
    for variable in ["MAKEFLAGS", "DESTDIR", "PREFIX", "LIBDIR", "INCLUDEDIR", "TARGET"] {
        command.env_remove(variable);
    }
    command.current_dir(repository());
    command
}

/// Returns a gcc or g++ command for `language`, with warnings as errors.
pub(crate) fn compiler(language: Language) -> Command {
    compiler_of("gcc", language)
}

/// Like [`compiler`], for the given compiler family: `"gcc"` or `"clang"`.
pub(crate) fn compiler_of(family: &str, language: Language) -> Command {
    let (program, standard) = match (language, family) {
        (Language::C(standard), _) => (family, standard),
        (Language::Cpp(standard), "clang") => ("clang++", standard),
        (Language::Cpp(standard), _) => ("g++", standard),
    };
    let mut command = Command::new(program);
    command.arg(format!("-std={standard}")).args(WARNINGS);
    command
}

/// Checks that the code in `source` compiles.
pub(crate) fn compile(name: &str, language: Language, source: &str) {
    let directory = scratch(name);
    let extension = if matches!(language, Language::C(_)) { "c" } else { "cpp" };
    let path = directory.join("source").with_extension(extension);
    fs::write(&path, source).expect("write the source");
    run(compiler(language)
        .arg("-I")
        .arg(repository().join("include"))
        .arg("-fsyntax-only")
        .arg(path));
}

/// Compiles the repository file `source` with only these `flags`. Returns the path of the output,
/// which the test's next build of that source replaces.
pub(crate) fn build_with(compiler: &mut Command, source: &str, flags: &[String]) -> PathBuf {
    let output = scratch(&source.replace(['/', '.'], "_")).join("program");
    run(compiler.arg(repository().join(source)).args(flags).arg("-o").arg(&output));
    output
}

/// Like [`build_with`], for the installed library. The `extra` flags come last.
pub(crate) fn build(source: &str, language: Language, linking: Linking, extra: &[&str]) -> PathBuf {
    let mut flags = linking.flags(prefix());
    flags.extend(extra.iter().map(|&flag| flag.to_owned()));
    build_with(compiler(language).arg("-pthread"), source, &flags)
}

/// Runs a command, and returns what it prints. Panics if it fails.
pub(crate) fn output_of(command: &mut Command) -> String {
    String::from_utf8_lossy(&run(command).stdout).into_owned()
}

/// Runs a command that must fail, and returns its standard error.
pub(crate) fn error_of(command: &mut Command) -> String {
    let output = command.output().expect("the command starts");
    assert!(!output.status.success(), "{command:?} has succeeded");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Runs a command, and panics if it fails.
pub(crate) fn run(command: &mut Command) -> Output {
    let output =
        command.output().unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));
    assert!(
        output.status.success(),
        "{command:?}: {}\n{}{}",
        output.status,
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    output
}

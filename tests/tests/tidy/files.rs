//! Reads the files of the repository, except for build outputs and hidden files.

use std::path::{Path, PathBuf};
use std::{env, fs};

pub(crate) struct File {
    /// The path from the root of the repository, with slashes.
    pub(crate) name: String,
    pub(crate) text: String,
}

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Returns the text of one file.
pub(crate) fn read(name: &str) -> String {
    fs::read_to_string(root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Asserts that a document has the text `expected`. `UPDATE=1` rewrites it instead.
pub(crate) fn assert_current(name: &str, expected: &str) {
    if read(name) != expected {
        assert!(env::var_os("UPDATE").is_some(), "{name} is outdated: run with UPDATE=1");
        fs::write(root().join(name), expected).expect("a writable document");
    }
}

pub(crate) fn sources_in(directory: &str) -> Vec<File> {
    sources().into_iter().filter(|file| file.name.starts_with(directory)).collect()
}

pub(crate) fn sources() -> Vec<File> {
    with_extensions("rs py pyi js mjs c h cpp hpp go java rb lua html sh txt")
}

pub(crate) fn documents() -> Vec<File> {
    with_extensions("md")
}

fn with_extensions(extensions: &str) -> Vec<File> {
    let mut files = Vec::new();
    collect("", extensions, &mut files);
    assert!(files.len() > 20, "only {} files found", files.len());
    files
}

fn collect(directory: &str, extensions: &str, files: &mut Vec<File>) {
    for entry in fs::read_dir(root().join(directory)).expect("a readable directory") {
        let path = entry.expect("a file").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        let is_built = ["target", "build", "__pycache__", "node_modules"].contains(&&*name)
            || (directory, &*name) == ("js/", "dist");
        if name.starts_with('.') || is_built {
            continue;
        }
        if path.is_dir() {
            collect(&format!("{directory}{name}/"), extensions, files);
        } else if path.extension().is_some_and(|found| extensions.split(' ').any(|e| found == e)) {
            let text = fs::read_to_string(&path).expect("text in UTF-8");
            files.push(File { name: format!("{directory}{name}"), text });
        }
    }
}

//! Storage benchmarks: write latency, disk usage, and the handling of corrupted files.
//! `benches/peers/rust` includes this file too.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use serde_json::{Value, json};

use crate::input::{Values, key};

// Explicit paths are needed because `benches/peers/rust` includes this file with `#[path]`.
#[path = "stores/damage.rs"]
mod damage;
#[path = "stores/group.rs"]
mod group;
#[path = "stores/space.rs"]
mod space;
#[path = "stores/times.rs"]
mod times;

pub(crate) use group::Grouped;

/// A result whose error can be sent to other threads.
pub(crate) type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// A version, and a key of 16 bytes followed by a value.
pub(crate) type Entry = (u64, Vec<u8>);

/// The size of a key, in bytes.
pub(crate) const KEY: usize = 16;

/// The size of a key plus its value, in bytes.
const ENTRY: usize = 100;

/// How a store is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Options {
    /// An entry is durable when `put` returns.
    Durable,
    /// Like `Durable`, and the store runs its integrity check on opening, if it has one.
    Checked,
    /// Entries are durable after the next `sync`.
    Relaxed,
}

/// A store under test. It keeps entries sorted by version, in its own directory.
pub(crate) trait Store: Send + Sized {
    const NAME: &'static str;
    /// The thread-safe form of the store.
    type Shared: Writers;

    /// Opens or creates the store in `directory`.
    fn open(directory: &Path, options: Options) -> Outcome<Self>;
    /// Adds `entries` and removes the versions in `dropped`, in one commit. A store that removes
    /// replaced entries automatically ignores `dropped`.
    fn put(&mut self, entries: &[Entry], dropped: &[u64]) -> Outcome<()>;
    fn sync(&mut self) -> Outcome<()>;
    fn read(&mut self) -> Outcome<Vec<Entry>>;
    fn close(self) -> Outcome<()>;
    fn share(self) -> Self::Shared;
}

/// A store that accepts concurrent writes.
pub(crate) trait Writers: Sync {
    /// Adds an entry, and blocks until it is durable.
    fn put(&self, entry: Entry) -> Outcome<()>;
}

/// Runs the benchmark that the request `words` selects.
pub(crate) fn measure<S: Store>(words: &[&str]) -> Result<Value, Box<dyn Error>> {
    let options = |word: &str| match word {
        "checked" => Options::Checked,
        _ => Options::Durable,
    };
    let figures = match *words {
        ["commit", writers] => times::commits::<S>(writers.parse()?),
        ["make", count, end] => times::make::<S>(count.parse()?, end),
        ["open", count, end, how] => times::opening::<S>(count, end, options(how)),
        ["clear"] => directory::<S>("").and_then(emptied).map(|_| json!({})),
        ["space", keys] => space::overwriting::<S>(keys.parse()?),
        ["damage", end, how] => damage::trials::<S>(end, how),
        ["judge", directory, how] => Ok(damage::judge::<S>(Path::new(directory), options(how))),
        _ => Err(format!("nothing is called {words:?}").into()),
    };
    figures.map_err(|error| -> Box<dyn Error> { error })
}

/// Generates a deterministic entry of `len` bytes for the key `number`.
fn entry(version: u64, number: usize, len: usize) -> Entry {
    let value = Values::of(version as usize).next(len - KEY);
    (version, [key(number), value].concat())
}

/// Generates entries with versions `1..=count` and distinct keys.
fn entries(count: usize, len: usize) -> impl Iterator<Item = Entry> {
    (1..=count).map(move |number| entry(number as u64, number, len))
}

/// Returns a directory for the store under Cargo's `target`, so that it is on a real disk.
pub(crate) fn directory<S: Store>(name: &str) -> Outcome<PathBuf> {
    let program = env::current_exe()?;
    let target = program.ancestors().nth(2).unwrap_or(Path::new("target"));
    Ok(target.join("bench/stores").join(S::NAME).join(name))
}

/// Recreates `directory` as an empty directory, and returns it.
pub(crate) fn emptied(directory: PathBuf) -> Outcome<PathBuf> {
    match fs::remove_dir_all(&directory) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
        _ => fs::create_dir_all(&directory)?,
    }
    Ok(directory)
}

/// Lists the files in `directory` with their sizes, sorted by name.
fn files(directory: &Path) -> Outcome<Vec<(PathBuf, u64)>> {
    let mut files = Vec::new();
    for file in fs::read_dir(directory)? {
        let file = file?;
        files.push((file.path(), file.metadata()?.len()));
    }
    files.sort();
    Ok(files)
}

/// Copies a store's files. If the store is open, this simulates a killed process. Skips SQLite's
/// `-shm` file, which the next process rebuilds.
fn copy_files(from: &Path, to: PathBuf) -> Outcome<PathBuf> {
    let to = emptied(to)?;
    for (file, _) in files(from)? {
        let name = file.file_name().unwrap_or_default();
        if !name.to_string_lossy().ends_with("-shm") {
            fs::copy(&file, to.join(name))?;
        }
    }
    Ok(to)
}

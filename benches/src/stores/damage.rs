//! Tests how a store handles a flipped bit or a truncated file.
//!
//! Each trial runs in its own process, because a store may panic, abort or hang.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, process, thread};

use serde_json::{Value, json};

use super::{ENTRY, Options, Outcome, Store, copy_files, directory, emptied, entries, files};

/// The number of entries in the store. Each is committed and fsynced separately.
const ENTRIES: usize = 1_000;
const FLIPS: usize = 2_000;
const CUTS: usize = 500;
/// The time after which a trial counts as hung.
const LIMIT: Duration = Duration::from_secs(20);

/// The possible results of a trial.
const VERDICTS: [&str; 7] = ["same", "earlier", "empty", "error", "wrong", "crashed", "hung"];

/// Runs all trials, and returns the count of each verdict. `end` is `closed` or `killed`, for a
/// clean or unclean shutdown. `how` is `checked` to run the store's integrity check.
pub(crate) fn trials<S: Store>(end: &str, how: &str) -> Outcome<Value> {
    let made = emptied(directory::<S>("damage")?)?;
    let mut store = S::open(&made, Options::Durable)?;
    entries(ENTRIES, ENTRY).try_for_each(|one| store.put(&[one], &[]))?;
    if end == "closed" {
        store.close()?;
    } else {
        // Skip the destructor, to simulate a killed process.
        std::mem::forget(store);
    }
    let intact = copy_files(&made, directory::<S>("intact")?)?;
    // The damaged copies need not be durable, and memory is faster than a disk.
    let memory = Path::new("/dev/shm");
    let place = if memory.is_dir() { memory } else { &env::temp_dir() };
    let scratch = place.join(format!("plasmid-stores-{}", process::id()));
    let bytes: u64 = files(&intact)?.iter().map(|(_, len)| len).sum();
    let mut random = fastrand::Rng::with_seed(1);
    let mut counts = BTreeMap::from([("bytes".to_owned(), bytes)]);
    for verdict in VERDICTS {
        for kind in ["flipped", "cut"] {
            counts.insert(format!("{kind} {verdict}"), 0);
        }
    }
    for trial in 0..FLIPS + CUTS {
        let scratch = copy_files(&intact, scratch.clone())?;
        let (file, at) = pick(&scratch, &mut random)?;
        let kind = if trial < FLIPS { "flipped" } else { "cut" };
        if kind == "flipped" {
            let mut bytes = fs::read(&file)?;
            bytes[at as usize] ^= 1 << random.u32(..8);
            fs::write(&file, bytes)?;
        } else {
            OpenOptions::new().write(true).open(&file)?.set_len(at)?;
        }
        let (verdict, errors) = ask::<S>(&scratch, how)?;
        let count = counts.entry(format!("{kind} {verdict}")).or_default();
        *count += 1;
        if *count == 1 && ["wrong", "crashed", "hung"].contains(&&*verdict) {
            eprintln!("{} {end} {how}: {kind} at {at} of {file:?}: {verdict}: {errors}", S::NAME);
        }
    }
    fs::remove_dir_all(&scratch)?;
    Ok(json!(counts))
}

/// Picks a random byte among all files in `directory`. Returns its file and offset.
fn pick(directory: &Path, random: &mut fastrand::Rng) -> Outcome<(PathBuf, u64)> {
    let files = files(directory)?;
    let all: u64 = files.iter().map(|(_, len)| len).sum();
    let mut at = random.u64(..all);
    for (file, len) in files {
        if at < len {
            return Ok((file, at));
        }
        at -= len;
    }
    Err("all files are empty".into())
}

/// Runs [`judge`] in a child process. Returns the verdict and the first two lines of stderr.
fn ask<S: Store>(directory: &Path, how: &str) -> Outcome<(String, String)> {
    let mut child = Command::new(env::current_exe()?)
        .args(env::args_os().skip(1))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    if let Some(mut stdin) = child.stdin.take() {
        writeln!(stdin, "stores {} judge {} {how}", S::NAME, directory.display())?;
    }
    let begun = Instant::now();
    while child.try_wait()?.is_none() {
        if begun.elapsed() > LIMIT {
            child.kill()?;
            child.wait()?;
            return Ok(("hung".to_owned(), String::new()));
        }
        thread::sleep(Duration::from_micros(500));
    }
    let (mut answer, mut errors) = (String::new(), String::new());
    child.stdout.take().map(|mut stdout| stdout.read_to_string(&mut answer)).transpose()?;
    child.stderr.take().map(|mut stderr| stderr.read_to_string(&mut errors)).transpose()?;
    let answer: Option<BTreeMap<String, f64>> = serde_json::from_str(&answer).ok();
    let verdict = answer.and_then(|mut answer| answer.pop_first());
    let verdict = verdict.map_or("crashed".to_owned(), |(verdict, _)| verdict);
    let errors = errors.lines().take(2).collect::<Vec<_>>().join(" ");
    Ok((verdict, errors))
}

/// Opens a damaged store, compares its entries with those written, and returns the verdict.
pub(crate) fn judge<S: Store>(directory: &Path, options: Options) -> Value {
    let read = S::open(directory, options).and_then(|mut store| {
        let read = store.read()?;
        store.close()?;
        Ok(read)
    });
    let verdict = match read {
        Err(error) => {
            eprintln!("{error}");
            "error"
        }
        Ok(all) => {
            let intact = entries(ENTRIES, ENTRY).zip(&all).take_while(|(put, read)| put == *read);
            match intact.count() {
                count if count < all.len() => {
                    let (version, bytes) = &all[count];
                    let text = String::from_utf8_lossy(bytes);
                    eprintln!("entry {count} of {} is {version}, {text:?}", all.len());
                    "wrong"
                }
                0 => "empty",
                ENTRIES => "same",
                _ => "earlier",
            }
        }
    };
    json!({ verdict: 1 })
}

//! The recordings that tests/transcripts/RECORDINGS.md describes, replayed by a C program: every
//! transcript, and every golden vector.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use plasmid_tests::recordings;
use plasmid_tests::transcript::Storage;

use crate::toolchain::{Language, Linking, build, prefix, run, run_in_valgrind, scratch};

/// The recordings, and the program that replays one of them.
fn recorded(storage: Storage) -> (Vec<PathBuf>, PathBuf) {
    let folder = scratch("recordings");
    recordings::write(&folder, storage).expect("the transcripts are part of the language");
    let files = fs::read_dir(folder).expect("the recordings");
    let files: Vec<PathBuf> = files.map(|file| file.expect("a recording").path()).collect();
    assert!(files.len() > 70, "only {} recordings were made", files.len());
    (files, build("tests/c/replay.c", Language::C("c99"), Linking::Shared, prefix()))
}

fn replay(program: &Path, recording: &Path) -> Command {
    let mut command = Command::new(program);
    command.arg(recording).arg(scratch("files"));
    command
}

fn replay_all(storage: Storage) {
    let (recordings, program) = recorded(storage);
    for recording in recordings {
        run(&mut replay(&program, &recording));
    }
}

#[test]
fn every_call_has_the_same_result_in_c() {
    replay_all(Storage::Memory);
}

/// These hosts write thousands of changes to the disk, and wait for each.
#[cfg(feature = "deep-tests")]
#[test]
fn every_call_has_the_same_result_in_c_with_files() {
    replay_all(Storage::File);
}

/// Otherwise, a replay that compares nothing would succeed.
#[test]
fn a_replay_finds_each_change() {
    let (recordings, program) = recorded(Storage::Memory);
    let two_hosts = recordings.iter().find(|path| path.ends_with("two_hosts.txt"));
    let recording = fs::read_to_string(two_hosts.expect("the transcript")).expect("text");
    let path = scratch("changed").join("changed.txt");
    let fails_at = |line: usize, text: &str| {
        fs::write(&path, text).expect("a recording");
        let Output { status, stderr, .. } = replay(&program, &path).output().expect("it runs");
        let place = format!("{}:{line}: ", path.display());
        let found = String::from_utf8_lossy(&stderr);
        assert!(!status.success() && found.starts_with(&place), "{place}{found}");
    };
    let mut end = 0;
    for (at, line) in recording.lines().enumerate() {
        // The last byte of the line.
        end += line.len();
        let mut changed = recording.clone();
        let byte = if line.ends_with('0') { "1" } else { "0" };
        changed.replace_range(end - 1..end, byte);
        fails_at(at + 1, &changed);
        end += 1;
    }
    fails_at(3, &recording.replacen("@1 set", "@1 put", 1));
}

#[cfg(feature = "deep-tests")]
#[test]
fn valgrind_finds_no_errors_in_replays() {
    let (recordings, program) = recorded(Storage::Memory);
    for recording in recordings {
        let name = recording.file_name().unwrap_or_default().to_string_lossy();
        // Streams that fail could leak the most.
        if name.starts_with("golden_") || name == "streams_fail_permanently.txt" {
            run_in_valgrind(&program, &[&recording, &scratch("files")]);
        }
    }
}

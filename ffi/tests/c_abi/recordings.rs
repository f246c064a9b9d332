//! Replays the recordings of all transcripts and golden vectors through the C API. See
//! tests/transcripts/RECORDINGS.md.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use plasmid_tests::recordings;
use plasmid_tests::transcript::Storage;

use crate::toolchain::{C99, Linking, build, error_of, run, scratch};

/// Generates the recordings and builds tests/c/replay.c. Returns the paths of both.
pub(crate) fn recorded(storage: Storage) -> (Vec<PathBuf>, PathBuf) {
    let dir = scratch("recordings");
    recordings::write(&dir, storage).expect("the transcripts are valid");
    let files = fs::read_dir(dir).expect("the recordings");
    let files: Vec<PathBuf> = files.map(|file| file.expect("a recording").path()).collect();
    assert!(files.len() > 70, "only {} recordings were generated", files.len());
    (files, build("tests/c/replay.c", C99, Linking::Shared, &[]))
}

fn replay(program: &Path, recording: &Path) -> Command {
    let mut command = Command::new(program);
    command.arg(recording).arg(scratch("files"));
    command
}

pub(crate) fn replay_all(storage: Storage) {
    let (recordings, program) = recorded(storage);
    for recording in recordings {
        run(&mut replay(&program, &recording));
    }
}

#[test]
fn every_call_has_the_same_result_in_c() {
    replay_all(Storage::Memory);
}

/// Tests the replay program itself: corrupting any recorded result must make it fail at that line.
#[test]
fn a_replay_detects_every_corrupted_result() {
    let (recordings, program) = recorded(Storage::Memory);
    let two_hosts = recordings.iter().find(|path| path.ends_with("two_hosts.txt"));
    let recording = fs::read_to_string(two_hosts.expect("the transcript")).expect("text");
    let path = scratch("changed").join("changed.txt");
    let fails_at = |line: usize, text: &str| {
        fs::write(&path, text).expect("a recording");
        let found = error_of(&mut replay(&program, &path));
        assert!(found.starts_with(&format!("{}:{line}: ", path.display())), "{line}: {found}");
    };
    let mut end = 0;
    for (at, line) in recording.lines().enumerate() {
        // Corrupt the last byte of the line, which is part of the result.
        end += line.len();
        let mut changed = recording.clone();
        let byte = if line.ends_with('0') { "1" } else { "0" };
        changed.replace_range(end - 1..end, byte);
        fails_at(at + 1, &changed);
        end += 1;
    }
    fails_at(3, &recording.replacen("@1 set", "@1 put", 1));
}

//! Runs every conversation in `transcripts/` and compares its output with the expected output.
//! `UPDATE=1` rewrites the files. Review the difference like any other change.

use std::fs;
use std::path::{Path, PathBuf};

use plasmid_tests::transcript::{self, Storage};

fn scripts() -> Vec<PathBuf> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("transcripts");
    let mut files: Vec<PathBuf> = fs::read_dir(directory)
        .expect("the transcripts")
        .map(|file| file.expect("a file").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "txt"))
        .collect();
    files.sort();
    files
}

#[test]
fn every_transcript_prints_the_expected_output() {
    compare(Storage::Memory, std::env::var_os("UPDATE").is_some());
}

#[test]
fn hosts_with_files_print_the_same() {
    compare(Storage::File, false);
}

fn compare(storage: Storage, update: bool) {
    let files = scripts();
    assert!(files.len() >= 65, "only {} transcripts found", files.len());
    let mut different = Vec::new();
    for path in files {
        let script = fs::read_to_string(&path).expect("a readable transcript");
        let printed = transcript::run(&script, storage)
            .unwrap_or_else(|fault| panic!("{}: {fault}", path.display()))
            .printed;
        if printed == script {
            continue;
        }
        if update {
            fs::write(&path, printed).expect("a writable transcript");
        } else {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            different.push(format!("{name}:\n{}", first_difference(&script, &printed)));
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n"));
}

/// Formats the first line that differs, with three lines of context before it.
fn first_difference(expected: &str, printed: &str) -> String {
    let expected: Vec<&str> = expected.lines().collect();
    let printed: Vec<&str> = printed.lines().collect();
    let at = expected.iter().zip(&printed).take_while(|(a, b)| a == b).count();
    let before = expected[at.saturating_sub(3)..at].join("\n");
    let line = |lines: &[&str]| lines.get(at).map_or("(the end)".to_owned(), |l| (*l).to_owned());
    format!(
        "line {}:\n{before}\nexpected: {}\nprinted:  {}\n",
        at + 1,
        line(&expected),
        line(&printed)
    )
}

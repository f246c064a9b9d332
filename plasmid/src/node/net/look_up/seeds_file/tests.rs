//! Tests of seeds files, as editors and scripts write them.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{MAX_BYTES, MAX_NAMES, MAX_PROBLEMS, decode_text_lossy, look_up, parse, read};
use crate::sys::files::create_pipe;

/// Returns the seeds and the problems of a file with these contents.
fn found(bytes: &[u8], allows_remote: bool) -> (Vec<String>, Vec<String>) {
    let found = parse(&decode_text_lossy(bytes).expect("text"), Path::new("seeds"), allows_remote);
    (found.seeds.iter().map(ToString::to_string).collect(), found.problems)
}

fn temporary(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("plasmid-seeds-{name}-{}", std::process::id()))
}

#[test]
fn every_form_of_a_file_gives_the_clean_result() {
    let texts = [
        "10.0.0.7:80\nweb:81\n",
        "10.0.0.7:80\r\nweb:81",
        "# seeds\r10.0.0.7:80\rweb:81\r",
        "\u{feff}10.0.0.7:80\n\u{feff}web:81\n",
        "\u{feff}# Zürich\n\n  10.0.0.7:80\t# first\n,,\n;;\nweb:81,\n\u{1a}",
        "\"10.0.0.7:80\",'web:81'",
        "tcp://10.0.0.7:80 tcp://web:81",
        "10.0.0.7:80\nweb:81\n010.000.000.007:80\n",
    ];
    let mut files = vec![b"# Z\xfcrich\n10.0.0.7:80\nweb:81\n".to_vec()];
    for text in texts {
        files.push(text.into());
        let marked = format!("\u{feff}{text}");
        files.push(marked.encode_utf16().flat_map(u16::to_le_bytes).collect());
        files.push(marked.encode_utf16().flat_map(u16::to_be_bytes).collect());
    }
    for bytes in files {
        let clean = (vec!["10.0.0.7:80".to_owned(), "web:81".to_owned()], vec![]);
        assert_eq!(found(&bytes, true), clean, "{}", bytes.escape_ascii());
    }
}

#[test]
fn each_bad_line_is_reported_and_the_others_are_used() {
    let file = b"our seeds\r\n\r\n:80\r10.1.7\nfile:more\nz\xfcrich\n10.0.0.7\nweb\n::1";
    let (seeds, problems) = found(file, false);
    assert_eq!(seeds, ["127.0.0.1:80", "[::1]:7527"]);
    let starts = [
        "seeds, line 1: a space cannot",
        "seeds, line 4: an IPv4 address has four",
        "seeds, line 5: a seeds file cannot name another file",
        "seeds, line 6: the text is neither UTF-8 nor UTF-16",
        "seeds, line 7: 10.0.0.7 is not localhost",
        "seeds, line 8: web is not localhost",
    ];
    assert_eq!(problems.len(), starts.len(), "{problems:?}");
    for (problem, start) in problems.iter().zip(starts) {
        assert!(problem.starts_with(start), "{problem}");
    }
    let empty = "no address was found in seeds: write one on each line";
    assert_eq!(found(b"# none\n", true).1, [empty]);
}

#[test]
fn names_and_problems_are_limited() {
    let file: String = (0..MAX_NAMES + 50).map(|at| format!("web-{at}\n")).collect();
    let (seeds, problems) = found(format!("{file}10.0.0.7").as_bytes(), true);
    assert_eq!((seeds.len(), problems.len()), (MAX_NAMES + 1, MAX_PROBLEMS + 1));
    assert!(problems[0].starts_with("seeds, line 257: web-256 is not used"), "{}", problems[0]);
    assert_eq!(problems[MAX_PROBLEMS], "seeds, lines 277 to 306: 30 more problems");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs /dev/zero")]
fn a_device_is_refused() {
    let problem = look_up(Path::new("/dev/zero"), true).problems.concat();
    assert!(problem.ends_with("it is a device or a socket"));
}

#[test]
fn a_file_that_cannot_be_used_gets_its_cause() {
    let problem = |path: &Path| look_up(path, true).problems.concat();
    assert!(problem(Path::new("/")).ends_with("it is a directory"));
    let path = temporary("large");
    assert!(problem(&path).contains("cannot be read"));
    let mut bytes = b"10.0.0.7".to_vec();
    bytes.resize(MAX_BYTES as usize, b'\n');
    fs::write(&path, &bytes).expect("a file");
    assert_eq!(problem(&path), "");
    bytes.push(b'\n');
    fs::write(&path, &bytes).expect("a file");
    assert!(problem(&path).contains("larger than 1 MiB"));
    let unmarked = Vec::from_iter("10.0.0.7".encode_utf16().flat_map(u16::to_le_bytes));
    for bytes in [&b"\x7fELF\x02\x01\0\0\0\x03"[..], &unmarked] {
        fs::write(&path, bytes).expect("a file");
        assert!(problem(&path).ends_with("UTF-16 with a byte order mark: save it as UTF-8"));
    }
    fs::remove_file(&path).expect("a file");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs named pipes")]
fn a_pipe_never_blocks() {
    let path = temporary("pipe");
    create_pipe(&path).expect("a pipe");
    assert_eq!(read(&path, Duration::ZERO).expect("no writer"), b"");
    let _writer = File::options().read(true).write(true).open(&path).expect("a writer");
    let error = read(&path, Duration::ZERO).expect_err("an open writer").to_string();
    assert!(error.contains("its writer does not close it"), "{error}");
    fs::remove_file(&path).expect("a pipe");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs named pipes")]
fn the_writer_of_a_pipe_can_come_after_the_reader() {
    let path = temporary("late-writer");
    create_pipe(&path).expect("a pipe");
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| read(&path, Duration::from_secs(60)));
        // Without the delay, the test would pass for a reader that does not wait.
        std::thread::sleep(Duration::from_millis(50));
        assert!(!reader.is_finished());
        fs::write(&path, "10.0.0.7").expect("a reader");
        assert_eq!(reader.join().expect("no panic").expect("a writer"), b"10.0.0.7");
    });
    fs::remove_file(&path).expect("a pipe");
}

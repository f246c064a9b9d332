//! Reads a file of *seeds*: the addresses and DNS names at which a node looks for its cluster.

#[cfg(test)]
mod tests;

use std::collections::HashSet;
use std::fs;
use std::io::{self, ErrorKind, Read as _};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use plasmid_core::internal::decode_text_lossy;

use crate::error::Error;
use crate::node::engine::io::Found;
use crate::node::seeds::text::{entries, lines};
use crate::node::seeds::{Seed, SeedParser};
use crate::sys::files::{is_pipe, open_without_blocking};

/// The maximum size of a seeds file.
const MAX_BYTES: u64 = 1 << 20;
const TOO_LARGE: &str = "it is larger than 1 MiB, the limit for a seeds file";

/// The maximum number of DNS names in a file. Each needs a lookup of its own.
const MAX_NAMES: usize = 256;

/// The maximum number of problems that are described. Further ones are only counted.
const MAX_PROBLEMS: usize = 20;

/// The time that the writer of a pipe has to finish, and the delay between two reads of it.
const PIPE_TIMEOUT: Duration = Duration::from_secs(2);
const PIPE_DELAY: Duration = Duration::from_millis(10);

/// Fails if the seed is a file beyond the limit.
pub(crate) fn check_size(seed: &Seed) -> Result<(), Error> {
    match seed {
        Seed::File(path) if fs::metadata(path).is_ok_and(|file| file.len() > MAX_BYTES) => {
            Err(Error::Address(format!("the file {} cannot be read: {TOO_LARGE}", path.display())))
        }
        _ => Ok(()),
    }
}

/// Returns the usable seeds of a file, and the problems of all others.
pub(super) fn look_up(path: &Path, allows_remote: bool) -> Found {
    let was_drained =
        |text: &str| text.is_empty() && fs::metadata(path).is_ok_and(|it| is_pipe(it.file_type()));
    let decode = |bytes: Vec<u8>| decode_text_lossy(&bytes).map_err(io::Error::other);
    match read(path, PIPE_TIMEOUT).and_then(decode) {
        // A pipe gives its text only once.
        Ok(text) if was_drained(&text) => Found { is_absent: true, ..Found::default() },
        Ok(text) => parse(&text, path, allows_remote),
        Err(error) => {
            let problem = format!("the file {} cannot be read: {error}", path.display());
            Found { problems: vec![problem], ..Found::default() }
        }
    }
}

/// Reads a regular file, or a pipe such as the shell's `<(command)`.
fn read(path: &Path, pipe_timeout: Duration) -> io::Result<Vec<u8>> {
    let kind = fs::metadata(path)?.file_type();
    if !kind.is_file() && !is_pipe(kind) {
        let kind = if kind.is_dir() { "a directory" } else { "a device or a socket" };
        return Err(io::Error::other(format!("it is {kind}")));
    }
    let file = open_without_blocking(path)?;
    let mut file = file.take(MAX_BYTES + 1);
    let mut bytes = Vec::new();
    let start = Instant::now();
    loop {
        let is_late = start.elapsed() >= pipe_timeout;
        match file.read_to_end(&mut bytes) {
            // A pipe also seems to have ended before its writer opens it.
            Ok(_) if kind.is_file() || !bytes.is_empty() || is_late => break,
            Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(error),
            Err(_) if is_late => {
                return Err(io::Error::other("it is a pipe, and its writer does not close it"));
            }
            _ => thread::sleep(PIPE_DELAY),
        }
    }
    if bytes.len() as u64 > MAX_BYTES {
        return Err(io::Error::other(TOO_LARGE));
    }
    Ok(bytes)
}

fn parse(text: &str, path: &Path, allows_remote: bool) -> Found {
    let path = path.display();
    let mut parser = SeedParser::new(allows_remote);
    let mut seeds = Vec::new();
    let mut known = HashSet::new();
    let mut names = 0;
    let mut problems = Vec::new();
    let mut untold = Vec::new();
    for (line, number) in lines(text).zip(1_usize..) {
        for entry in entries(line) {
            let problem = match parser.entry(entry) {
                Err(problem) => Some(problem),
                Ok(Seed::File(_)) => Some("a seeds file cannot name another file".to_owned()),
                Ok(seed) if known.contains(&seed) => None,
                Ok(Seed::Name(..)) if names == MAX_NAMES => {
                    Some(format!("{entry} is not used: a seeds file has at most {MAX_NAMES} names"))
                }
                Ok(seed) => {
                    names += usize::from(matches!(seed, Seed::Name(..)));
                    known.insert(seed.clone());
                    seeds.push(seed);
                    None
                }
            };
            for problem in parser.warnings.drain(..).chain(problem) {
                if problems.len() < MAX_PROBLEMS {
                    problems.push(format!("{path}, line {number}: {problem}"));
                } else {
                    untold.push(number);
                }
            }
        }
    }
    if let (Some(first), Some(last)) = (untold.first(), untold.last()) {
        problems.push(format!("{path}, lines {first} to {last}: {} more problems", untold.len()));
    }
    if seeds.is_empty() && problems.is_empty() {
        problems.push(format!("no address was found in {path}: write one on each line"));
    }
    Found { seeds, problems, is_absent: true }
}

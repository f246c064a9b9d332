//! The request loop of a benchmark's child process. It reads one request per line, such as
//! `set on`, and answers each with a line of JSON.

use std::error::Error;
use std::io::{BufRead as _, Write as _, stdin, stdout};

use serde_json::Value;

/// Answers requests until stdin closes.
pub(crate) fn answer(
    mut measure: impl FnMut(&[&str]) -> Result<Value, Box<dyn Error>>,
) -> Result<(), Box<dyn Error>> {
    for line in stdin().lock().lines() {
        let line = line?;
        let words: Vec<&str> = line.split_whitespace().collect();
        let answer = measure(&words)?;
        writeln!(stdout(), "{answer}")?;
    }
    Ok(())
}

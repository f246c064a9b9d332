//! Counts instructions with callgrind. The counts are reproducible, so they reveal changes of a few
//! percent that timing noise would hide.

use std::env;
use std::error::Error;
use std::io::Write as _;
use std::process::{Command, Stdio};

/// Runs `request` in `bench ours`, and returns the number of instructions in its timed sections.
/// Returns `None` if valgrind is not installed.
pub(crate) fn count(request: &str) -> Result<Option<u64>, Box<dyn Error>> {
    let program = env::current_exe()?;
    let child = Command::new("valgrind")
        .args(["--tool=callgrind", "--toggle-collect=*clocked*", "--callgrind-out-file=/dev/null"])
        .arg(program)
        .arg("ours")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn();
    let Ok(mut child) = child else {
        eprintln!("SKIPPED: valgrind is missing, so no instructions are counted");
        return Ok(None);
    };
    if let Some(mut stdin) = child.stdin.take() {
        writeln!(stdin, "{request}")?;
    }
    let output = child.wait_with_output()?;
    let messages = String::from_utf8_lossy(&output.stderr).into_owned();
    let count =
        messages.lines().find_map(|line| line.split_once("Collected :")?.1.trim().parse().ok());
    match count {
        Some(count) if output.status.success() && count > 0 => Ok(Some(count)),
        _ => Err(format!("callgrind counted no instructions for {request:?}:\n{messages}").into()),
    }
}

//! Runs the command of `plasmid watch` for one change.

use std::ffi::{OsStr, OsString};
use std::io::Write as _;
use std::process::{Command, Stdio};

use plasmid::Change;

use crate::failure::{Failure, Result};
use crate::output::tell;
use crate::sys::{self, MAX_VARIABLE_BYTES, NOT_IN_VARIABLES};
use crate::text::{base64, quoted};

/// Runs the program, and waits for it. Its failure is reported, but does not end the watch.
pub(super) fn run(program: &OsStr, arguments: &[OsString], change: &Change<'_>) -> Result {
    let (origin, name) = (change.origin(), quoted(program.as_encoded_bytes()));
    let subject =
        format!("{} {}", change.name(), quoted(change.key().unwrap_or(origin.participant)));
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::piped());
    let shared: &[u8] = if origin.is_shared { b"1" } else { b"0" };
    for (variable, bytes) in [
        ("PLASMID_CHANGE", Some(change.name().as_bytes())),
        ("PLASMID_MEMBER", Some(origin.participant).filter(|id| !id.is_empty())),
        ("PLASMID_SHARED", change.key().map(|_| shared)),
        ("PLASMID_KEY", change.key()),
        ("PLASMID_VALUE", change.value()),
    ] {
        let encoded = format!("{variable}_BASE64");
        // This process may itself run under a watch.
        command.env_remove(variable).env_remove(&encoded);
        let Some(bytes) = bytes else { continue };
        if let Some(value) = sys::variable(bytes).filter(|_| bytes.len() <= MAX_VARIABLE_BYTES) {
            command.env(variable, value);
        } else if variable == "PLASMID_VALUE" {
            tell(&format!("{subject}: {variable} cannot hold the value, so read standard input"));
        } else {
            tell(&format!(
                "{subject}: {variable} cannot hold {NOT_IN_VARIABLES}, so read {encoded}"
            ));
            command.env(encoded, base64(bytes));
        }
    }
    let cannot_run = |error| Failure::usage(format!("cannot run {name}: {error}"));
    let mut child = command.spawn().map_err(cannot_run)?;
    if let Some(mut input) = child.stdin.take() {
        // The program need not read the value.
        let _ = input.write_all(change.value().unwrap_or_default());
    }
    let status = child.wait().map_err(cannot_run)?;
    if !status.success() {
        tell(&format!("{subject}: {name} has failed with {status}"));
    }
    Ok(())
}

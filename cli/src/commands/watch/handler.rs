//! Runs the command of `plasmid watch` for one change.

use plasmid::Change;

use crate::commands::watch::runner::Runner;
use crate::failure::Result;
use crate::output::tell;
use crate::sys::{self, MAX_VARIABLE_BYTES, NOT_IN_VARIABLES};
use crate::text::{base64, quoted};

/// Describes the change in variables, and runs the command.
pub(super) fn run(runner: &mut Runner<'_>, change: &Change<'_>) -> Result {
    let origin = change.origin();
    let mut command = runner.command();
    let subject =
        format!("{} {}", change.name(), quoted(change.key().unwrap_or(origin.participant)));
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
        if bytes.len() <= MAX_VARIABLE_BYTES
            && let Some(value) = sys::variable(bytes)
        {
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
    runner.run(command, change.value().unwrap_or_default().to_vec(), &subject).map(drop)
}

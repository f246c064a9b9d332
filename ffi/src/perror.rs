//! `plasmid_perror`: printing an error in one call.

use std::ffi::{CStr, c_char, c_void};
use std::io::Write as _;

use crate::handle;
use crate::status::{self, PLASMID_OK, plasmid_status};

/// Print the error of a failed call to standard error, as one line: `PREFIX: TEXT (STATUS)`. Pass
/// the handle of any type, and the status that the call has returned. `PLASMID_OK` prints nothing.
///
/// `prefix` is a NUL-terminated string. Both `prefix` and `handle` may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_perror(
    prefix: *const c_char,
    handle: *const c_void,
    status: plasmid_status,
) {
    if status == PLASMID_OK {
        return;
    }
    let mut line = Vec::new();
    if !prefix.is_null() {
        // SAFETY: the C program passes a NUL-terminated string, as the header requires.
        line.extend(unsafe { CStr::from_ptr(prefix) }.to_bytes());
    }
    if !line.is_empty() {
        line.extend(b": ");
    }
    // SAFETY: the C program passes a valid handle, as the header requires.
    let text = unsafe { handle::error_text(handle, status) }.unwrap_or_default();
    line.extend(describe(&text, status).bytes());
    // One write keeps the lines of several threads apart. Nobody is left to tell of a failure.
    let _ = std::io::stderr().write_all(&line);
}

/// A text can quote a path or an address, whose control characters must not reach a terminal.
fn describe(text: &str, status: plasmid_status) -> String {
    let name = status::name(status).to_string_lossy();
    let escape =
        |one: char| if one.is_control() { one.escape_debug().collect() } else { one.to_string() };
    let text: String = text.chars().map(escape).collect();
    if text.is_empty() { format!("{name}\n") } else { format!("{text} ({name})\n") }
}

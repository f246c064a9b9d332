//! Compares counterexamples with the files in `tests/counterexamples/`. `UPDATE=1` rewrites them.

use std::env;
use std::fs;
use std::path::Path;

/// Asserts that `text` equals `tests/counterexamples/<file>.txt`.
pub(crate) fn compare(file: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("counterexamples/{file}.txt"));
    if env::var_os("UPDATE").is_some() {
        fs::write(&path, text).expect("the directory is writable");
    }
    let expected = fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(expected, text, "{} differs; UPDATE=1 rewrites it", path.display());
}

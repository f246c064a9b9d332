//! The shortest ways to violations. They are kept in `tests/counterexamples/`, and `UPDATE=1` writes these
//! files again.

use std::env;
use std::fs;
use std::path::Path;

/// Check that the way is the one in `tests/counterexamples/<file>.txt`.
pub(crate) fn compare(file: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("counterexamples/{file}.txt"));
    if env::var_os("UPDATE").is_some() {
        fs::write(&path, text).expect("the folder is writable");
    }
    let expected = fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(expected, text, "{} has other contents", path.display());
}

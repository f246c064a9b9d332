//! Tests `tools/make/report`, which decides whether a run of `make test` has passed.

#![cfg(unix)]

use std::process::Command;

use crate::tidy::files::root;

/// Runs a line of shell as the checks. Returns whether the report passes, and what it prints.
fn report(name: &str, checks: &str, is_strict: bool) -> (bool, String) {
    let output = Command::new(root().join("tools/make/report"))
        .args([name, "sh", "-c", checks])
        .env("STRICT", if is_strict { "1" } else { "" })
        .env("CARGO_TARGET_DIR", env!("CARGO_TARGET_TMPDIR"))
        .output()
        .expect("bash");
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn a_failed_check_fails_the_report() {
    assert!(report("passing", "true", true).0);
    assert!(!report("failing", "exit 2", false).0);
}

#[test]
fn a_report_without_its_log_fails() {
    let log = concat!(env!("CARGO_TARGET_TMPDIR"), "/logs/blocked.log");
    std::fs::create_dir_all(log).expect("a directory in place of the log");
    assert!(!report("blocked", "true", true).0);
}

#[test]
fn a_skip_is_listed_at_the_end_and_is_a_failure_in_ci() {
    // These are the forms of Rust, of pytest with colours, and of Node.js.
    for skip in ["..SKIPPED: no luajit", "SKIPPED\x1b[0m [1] no luajit", "- # SKIPPED: no luajit"] {
        for is_strict in [false, true] {
            let (has_passed, text) =
                report("skip", &format!("echo '{skip}'; echo last"), is_strict);
            assert_eq!(has_passed, !is_strict, "{text}");
            let (_, end) = text.split_once("last\n").expect("the output of the checks");
            assert!(end.contains("no luajit") && !end.contains("everything passed"), "{text}");
        }
    }
}

#[test]
fn only_expected_warnings_are_hidden() {
    let expected = "plasmid: this host has made a shared write before its first tick. Call tick";
    let (_, text) = report("warning", &format!("echo '{expected}'; echo 'plasmid: other'"), true);
    assert!(text.starts_with("plasmid: other\n"), "{text}");
}

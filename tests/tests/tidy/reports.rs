//! Tests `tools/make/report`, which decides whether a run of `make test` has passed.

#![cfg(unix)]

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::tidy::files::root;

/// Makes the suites `one` and `two` of `rules`. Returns whether the report passes, and its text.
fn report(name: &str, rules: &str, is_strict: bool) -> (bool, String) {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let file = directory.join(format!("{name}.mk"));
    fs::write(&file, format!("include tools/make/report.mk\n{rules}\n")).expect("a file");
    let output = Command::new(root().join("tools/make/report"))
        .args([name, "one two", "make", "--no-print-directory", "-f"])
        .arg(file)
        .current_dir(root())
        .env_remove("MAKEFLAGS")
        .env("STRICT", if is_strict { "1" } else { "" })
        .env("CARGO_TARGET_DIR", directory)
        .output()
        .expect("bash");
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn passing_suites_print_a_line_each_and_one_count() {
    let rules = "one:\n\techo 'test result: ok. 1000 passed; 0 failed'\n\techo 'ℹ pass 200'\n\
                 two:\n\techo '30 passed, 9 deselected in 9.5s'\n\techo '--- PASS: TestGo'";
    let (has_passed, text) = report("passing", rules, true);
    assert!(has_passed && text.lines().count() == 4, "{text}");
    assert!(text.contains("nothing failed, and 1231 tests passed"), "{text}");
}

#[test]
fn a_failure_is_printed_in_full_and_stops_no_other_suite() {
    let rules = "one:\n\techo early\n\techo late >&2; false\ntwo:\n\techo quiet";
    let (has_passed, text) = report("failing", rules, false);
    assert!(!has_passed && text.contains("\nearly\n") && text.contains("\nlate\n"), "{text}");
    assert!(text.contains("FAILED. 1 of 2 suites") && !text.contains("quiet"), "{text}");
}

#[test]
fn each_command_has_a_shell_of_its_own_and_can_fail_its_suite() {
    let rules = "one:\n\tcd /\n\t@test -e \\\n\t\ttools/make\ntwo:\n\tfalse\n\ttrue";
    let (_, text) = report("commands", rules, false);
    assert!(text.contains("ok     one") && text.contains("FAILED two"), "{text}");
}

#[test]
fn a_suite_whose_build_fails_has_its_line() {
    let (has_passed, text) = report("unbuilt", "one two: build ; true\nbuild: ; false", false);
    assert!(!has_passed && text.contains("FAILED build") && text.contains("FAILED two"), "{text}");
}

#[test]
fn a_suite_without_its_log_fails() {
    let rules = "one two: block ; true\nblock: ; ln -s . \"$$REPORT_LOGS/one.log\"";
    let (has_passed, text) = report("blocked", rules, false);
    assert!(!has_passed && text.contains("1 of 2 suites"), "{text}");
}

#[test]
fn a_skip_is_listed_and_is_a_failure_in_ci() {
    // These are the forms of a script, of pytest with colours, and of Node.js.
    for skip in ["..SKIPPED: no luajit", "SKIPPED\x1b[0m [1] no luajit", "- # SKIPPED: no luajit"] {
        for is_strict in [false, true] {
            let rules = format!("one:\n\techo '{skip}'\ntwo:\n\ttrue || echo 'SKIPPED: nothing'");
            let (has_passed, text) = report("skip", &rules, is_strict);
            assert_eq!(has_passed, !is_strict, "{text}");
            let verdict = if is_strict { "FAILED. 1 of 2 suites" } else { "nothing failed" };
            assert!(text.contains("no luajit") && text.contains(verdict), "{text}");
            assert_eq!(text.ends_with("were skipped.\n"), !is_strict, "{text}");
        }
    }
}

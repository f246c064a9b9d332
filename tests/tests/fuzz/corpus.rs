//! Replays the stored corpus, so that every test run has the coverage found by long fuzzing runs.

use std::panic;

use plasmid_tests::fuzz::{TARGETS, corpus};

#[test]
fn inputs_that_the_fuzzer_has_found_do_no_harm() {
    for (target, check) in TARGETS {
        let inputs = corpus::read(target).expect("the corpus");
        assert!(inputs.len() > 10, "{target} has only {} inputs", inputs.len());
        for (number, input) in inputs.iter().enumerate() {
            let result = panic::catch_unwind(|| check(input));
            assert!(result.is_ok(), "tests/corpus/{target}, line {}", number + 1);
        }
    }
}

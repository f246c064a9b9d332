//! The overhead of the C, Python and JavaScript bindings.

use super::contestant::{Program, measure, measure_each, start};
use super::table::{NS, Rows, Target};

/// The target for C: at most 10% slower than Rust.
const C: Target = Target::Times(0.91);
/// The target for Python: at most 20% slower than Rust, for work that mostly runs in Rust.
const PYTHON: Target = Target::Times(0.83);
/// The target for JavaScript: at most 50% slower than a minimal addon written in C.
const JAVASCRIPT: Target = Target::Times(0.67);

pub(crate) fn bindings() -> Rows {
    let mut rows = Rows::default();
    let programs = [Program::Ours, Program::OursInC, Program::OursInPython, Program::Ours];
    let runs = measure_each(&mut start(&programs), &["set on", "set on", "set on", "set locked"]);
    rows.add_paired("set on the thread-safe host", NS, (&runs[3], &runs[0]), Target::Nothing);
    rows.add_paired("set through C", NS, (&runs[1], &runs[0]), C);
    rows.add_paired("set through Python", NS, (&runs[2], &runs[0]), Target::Nothing);
    for (name, request, python) in [
        ("cold sync", "sync plain", PYTHON),
        ("cold sync on a stream", "sync stream", PYTHON),
        ("round in datagrams of 1,200 bytes", "datagrams", Target::Nothing),
    ] {
        let runs = measure(&mut start(&programs[..3]), request);
        rows.add_paired(format!("{name} through C"), NS, (&runs[1], &runs[0]), C);
        rows.add_paired(format!("{name} through Python"), NS, (&runs[2], &runs[0]), python);
    }
    let programs = [Program::OursInJavaScript, Program::Addon];
    for name in ["set", "get", "getBuffer", "receive"] {
        let runs = measure(&mut start(&programs), &format!("call {name}"));
        rows.add_paired(format!("{name} in JavaScript"), NS, (&runs[0], &runs[1]), JAVASCRIPT);
    }
    rows
}

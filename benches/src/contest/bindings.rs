//! W9: the overhead of the C, Python and JavaScript bindings.

use std::error::Error;

use super::contestant::{Program, measure, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

const NS: (Unit, &str) = (Unit::Time, "ns");
/// The target for C: at most 10% slower than Rust.
const C: Target = Target::Times(0.91);
/// The target for Python: at most 20% slower than Rust, for work that mostly runs in Rust.
const PYTHON: Target = Target::Times(0.83);
/// The target for JavaScript: at most 50% slower than a minimal addon written in C.
const JAVASCRIPT: Target = Target::Times(0.67);

/// Runs W9.
pub(crate) fn bindings(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let programs = [Program::Ours, Program::OursInC, Program::OursInPython, Program::Pycrdt];
    let runs = measure(&mut start(&programs), "w1 on");
    rows.add_paired("W9 set through C, history", NS, (&runs[1], &runs[0]), C);
    rows.add_paired("W9 set through Python, history", NS, (&runs[2], &runs[0]), Target::Nothing);
    rows.add_paired("W9 set through Python, history", NS, (&runs[2], &runs[3]), Target::Times(5.0));
    for (name, request, python) in [
        ("W9 cold sync", "w2 plain", PYTHON),
        ("W9 cold sync on a stream", "w2 stream", PYTHON),
        ("W9 round in datagrams of 1,200 bytes", "w9", Target::Nothing),
    ] {
        let runs = measure(&mut start(&programs[..3]), request);
        rows.add_paired(format!("{name} through C"), NS, (&runs[1], &runs[0]), C);
        rows.add_paired(format!("{name} through Python"), NS, (&runs[2], &runs[0]), python);
    }
    let programs = [Program::OursInJavaScript, Program::Addon];
    for name in ["set", "get", "getBuffer", "receive"] {
        let runs = measure(&mut start(&programs), &format!("call {name}"));
        rows.add_paired(format!("W9 {name} in JavaScript"), NS, (&runs[0], &runs[1]), JAVASCRIPT);
    }
    Ok(())
}

//! The core, compared with the original npm package.

use super::contestant::{Program, measure, start};
use super::table::{BYTES, NS, Rows, Target};

pub(crate) fn original() -> Rows {
    let (mut rows, mut both) = (Rows::default(), start(&[Program::Ours, Program::Npm]));
    let runs = measure(&mut both, "set on");
    rows.add_paired("set, with history", NS, (&runs[0], &runs[1]), Target::Times(2.0));
    let runs = measure(&mut both, "sync plain");
    for figure in [NS, BYTES] {
        rows.add_paired("cold sync, one entry", figure, (&runs[0], &runs[1]), Target::Nothing);
    }
    rows
}

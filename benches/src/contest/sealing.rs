//! W12: the cost of sealing messages and of padding datagrams.

use std::error::Error;

use super::contestant::{Program, measure_each, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

const CHANGES: (&str, &str) = ("changes", "a round of datagrams, 5 keys in each direction");
const IDLE: (&str, &str) = ("idle", "a round in sync, 1,000 participants");
const COLD: (&str, &str) = ("cold", "cold sync over a stream, one entry");

pub(crate) fn sealing(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let mut pair = start(&[Program::Ours, Program::Ours]);
    let mut compare =
        |what: &str, with: &str, without: (&str, &str), (kind, name): (&str, &str)| {
            let requests = [with, without.0].map(|how| format!("w12 {kind} {how}"));
            let runs = measure_each(&mut pair, &[&requests[0], &requests[1]]);
            for (unit, figure) in [(Unit::Time, "ns"), (Unit::Bytes, "bytes")] {
                let (ours, plain) = (runs[0].median(figure), runs[1].median(figure));
                let name = format!("W12 {what}: {name}");
                rows.add_compared(name, unit, ours, (without.1, plain), Target::Nothing);
            }
        };
    for kind in [CHANGES, IDLE, COLD] {
        compare("sealed", "sealed", ("plain", "not sealed"), kind);
    }
    for kind in [CHANGES, IDLE] {
        compare("padded", "plain", ("short", "not padded"), kind);
    }
    Ok(())
}

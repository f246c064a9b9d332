//! W11: the shared map, compared with the maps of participants.

use std::error::Error;

use super::contestant::{Program, measure_each, measure_fresh, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

pub(crate) fn shared(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let mut pair = start(&[Program::Ours, Program::Ours]);
    let mut compare = |rows: &mut Rows, name, requests: [&str; 2], other, unit, figure, target| {
        let runs = measure_each(&mut pair, &requests);
        let (ours, theirs) = (runs[0].median(figure), runs[1].median(figure));
        rows.add_compared(name, unit, ours, (other, theirs), target);
    };
    let requests = ["w11 set", "w1 off"];
    let name = "W11 set a shared key";
    compare(rows, name, requests, "own map", Unit::Time, "ns", Target::Times(1.0 / 8.0));

    let name = "W11 a round, 10 of 65,000 shared keys changed";
    let requests = ["w11 1000 65000 10", "w4 65000 10"];
    let other = "10 of 65,000 participants changed";
    compare(rows, name, requests, other, Unit::Time, "ns", Target::Times(0.5));
    compare(rows, name, requests, other, Unit::Bytes, "bytes", Target::Times(0.5));

    let name = "W11 a round in sync, 65,000 shared keys";
    let requests = ["w11 1000 65000 0", "w3 1000"];
    compare(rows, name, requests, "no shared key", Unit::Time, "ns", Target::Times(0.5));
    compare(rows, name, requests, "no shared key", Unit::Bytes, "bytes", Target::Times(1.0));

    let runs = measure_fresh(&[Program::Ours], "w11 memory 65000");
    let name = "W11 memory of a shared key";
    rows.add(name, Unit::Bytes, runs[0].median("bytes"), Target::Nothing);
    Ok(())
}

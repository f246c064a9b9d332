//! W1, W6, W7 and W8: writing, storing, encoding and selecting updates.

use std::error::Error;

use super::contestant::{Program, measure, measure_each, measure_fresh, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};
use crate::callgrind;

const NS: (Unit, &str) = (Unit::Time, "ns");
const BYTES: (Unit, &str) = (Unit::Bytes, "bytes");

/// Runs W1: the time per `set`.
pub(crate) fn writing(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let name = "W1 set, 100,000 over 10,000 keys, no history";
    let runs = measure(&mut start(&[Program::Ours, Program::Chitchat]), "w1 off");
    rows.add_paired(name, NS, (&runs[0], &runs[1]), Target::Times(3.0));
    let name = "W1 set, 100,000 over 10,000 keys, history";
    let runs = measure(&mut start(&[Program::Ours, Program::Npm]), "w1 on");
    rows.add_paired(name, NS, (&runs[0], &runs[1]), Target::Times(2.0));
    Ok(())
}

/// Runs W6: the memory per entry.
pub(crate) fn memory(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let programs = [Program::Ours, Program::Chitchat];
    let runs = measure_fresh(&programs, "w6 1000 1000 16");
    let name = "W6 1,000 participants x 1,000 keys, values of 16 bytes, one entry";
    rows.add_paired(name, BYTES, (&runs[0], &runs[1]), Target::AtMost(84.0));
    let runs = measure_fresh(&programs, "w6 10000 10 64");
    let name = "W6 10,000 participants x 10 keys, one entry";
    rows.add_paired(name, BYTES, (&runs[0], &runs[1]), Target::AtMost(120.0));
    let runs = measure_fresh(&programs, "w6 10000 1 16");
    let name = "W6 10,000 participants x 1 key, values of 16 bytes, one entry";
    rows.add_paired(name, BYTES, (&runs[0], &runs[1]), Target::Nothing);
    for (history, name) in [
        ("on", "W6 100,000 keys set 20 times each, most for one key, history"),
        ("off", "W6 100,000 keys set 20 times each, most for one key, no history"),
    ] {
        let runs = measure_fresh(&programs[..1], &format!("w6 overwritten {history}"));
        rows.add(name, BYTES.0, runs[0].median("bytes"), Target::Nothing);
    }
    Ok(())
}

/// Runs W7: encoding, decoding and applying a large delta.
pub(crate) fn coding(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let mut ours = start(&[Program::Ours, Program::Ours]);
    for (what, target) in
        [("encode", Target::Times(0.3)), ("decode", Target::Nothing), ("apply", Target::Nothing)]
    {
        let runs = measure_each(&mut ours, &[&format!("w7 {what}"), "w7 copy"]);
        let (time, copy) = (runs[0].median("ns"), runs[1].median("ns"));
        let name = format!("W7 {what} a delta of 10,000 entries");
        rows.add_compared(name, Unit::Time, time, ("memcpy", copy), target);
    }
    let count = callgrind::count("w7 decode")?;
    // One run decodes the message several times, and callgrind counts a whole run.
    let decoded = ours[0]
        .ask("w7 decode")
        .and_then(|figures| Some(figures.get("times")? * figures.get("entries")?));
    let entry = count.zip(decoded).map(|(count, decoded)| count as f64 / decoded);
    let name = "W7 decode and validate, instructions for one entry";
    rows.add(name, Unit::Instructions, entry, Target::AtMost(60.0));
    Ok(())
}

/// Runs W8: sending the newest few keys of a large map.
pub(crate) fn newest(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let runs = measure(&mut start(&[Program::Ours, Program::Chitchat]), "w8");
    let name = "W8 a round that brings the newest 10 of 100,000 keys";
    rows.add_paired(name, NS, (&runs[0], &runs[1]), Target::Times(1_000.0));
    // This row has no comparison, because chitchat can only be timed for a whole round.
    let name = "W8 of that, the answer that contains them";
    rows.add(name, Unit::Time, runs[0].median("delta"), Target::Nothing);
    Ok(())
}

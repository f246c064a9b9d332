//! W2, W3 and W4: rounds between two hosts.

use std::error::Error;

use super::contestant::{Program, Runs, measure, measure_each, start};
use super::plots::{Plot, Plots};
use super::table::{Rows, Target, Unit};

const NS: (Unit, &str) = (Unit::Time, "ns");
const BYTES: (Unit, &str) = (Unit::Bytes, "bytes");

/// Runs W2: an empty host receives the full state.
pub(crate) fn cold_sync(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let name = "W2 cold sync, 1,000 x 100 keys, one entry";
    let programs =
        [Program::Ours, Program::Chitchat, Program::Pycrdt, Program::Npm, Program::Automerge];
    let runs = measure(&mut start(&programs), "w2 plain");
    let [ours, chitchat, pycrdt, npm, automerge] = &runs[..] else {
        unreachable!("one per program")
    };
    rows.add_paired(name, NS, (ours, chitchat), Target::Times(35.0));
    rows.add_paired(name, NS, (ours, pycrdt), Target::Times(10.0));
    rows.add_paired(name, NS, (ours, npm), Target::Nothing);
    rows.add_paired(name, NS, (ours, automerge), Target::Nothing);
    rows.add_paired(name, BYTES, (ours, chitchat), Target::AtMost(90.0));
    rows.add_paired(name, BYTES, (ours, pycrdt), Target::Nothing);
    rows.add_paired(name, BYTES, (ours, npm), Target::Nothing);

    let runs = measure_each(
        &mut start(&[Program::Ours, Program::Chitchat]),
        &["w2 datagrams", "w2 plain"],
    );
    let name = "W2 the same, both in messages of 65,507 bytes, not padded";
    rows.add_paired(name, NS, (&runs[0], &runs[1]), Target::Nothing);
    rows.add_paired(name, BYTES, (&runs[0], &runs[1]), Target::Nothing);

    let runs = measure(&mut start(&[Program::Ours]), "w2 stream");
    rows.add("W2 the same over a stream", Unit::Time, runs[0].median("ns"), Target::Nothing);
    let runs = measure(&mut start(&[Program::Ours]), "w2 compressed");
    let name = "W2 the same over a stream, compressed";
    rows.add(name, Unit::Time, runs[0].median("ns"), Target::Nothing);
    rows.add_paired(name, BYTES, (&runs[0], chitchat), Target::Less);
    rows.add_paired(name, BYTES, (&runs[0], automerge), Target::Less);
    Ok(())
}

/// The participant counts to measure, with their labels in the table.
const PARTICIPANTS: [(usize, &str); 5] = [
    (10, "10"),
    (1_000, "1,000"),
    (10_000, "10,000"),
    (100_000, "100,000"),
    (1_000_000, "1,000,000"),
];
const CHANGED: [usize; 4] = [1, 10, 100, 500];
/// The largest participant count for the other libraries. Above it, they fail or take too long.
const MAX_COMPARED_PARTICIPANTS: usize = 10_000;
/// The scaling target: a round may take twice as long as with the fewest participants. The margin
/// allows for CPU cache misses.
const SCALING_TARGET: Target = Target::Times(0.5);

/// Runs W3 (no changes) and W4 (a few changes). They share processes, because creating a million
/// participants is slow.
pub(crate) fn steady_state(rows: &mut Rows, plots: &mut Plots) -> Result<(), Box<dyn Error>> {
    let programs = [Program::Ours, Program::Chitchat, Program::Pycrdt];
    let (mut idle_baseline, mut changed_baselines) = (None, [None; CHANGED.len()]);
    for (participants, count) in PARTICIPANTS {
        let asked =
            if participants > MAX_COMPARED_PARTICIPANTS { &programs[..1] } else { &programs[..] };
        let mut contestants = start(asked);
        let runs = measure(&mut contestants, &format!("w3 {participants}"));
        idle(rows, plots, (participants, count), &runs, &mut idle_baseline);
        if ![1_000, 10_000, 1_000_000].contains(&participants) {
            continue;
        }
        for (changed, baseline) in CHANGED.into_iter().zip(&mut changed_baselines) {
            // Measure the other libraries in only one representative case.
            let asked = if (participants, changed) == (1_000, 10) { programs.len() } else { 1 };
            let request = format!("w4 {participants} {changed}");
            let runs = measure(&mut contestants[..asked], &request);
            after_changes(rows, plots, (count, changed), &runs, baseline);
        }
    }
    Ok(())
}

fn idle(
    rows: &mut Rows,
    plots: &mut Plots,
    (participants, count): (usize, &str),
    runs: &[Runs],
    baseline: &mut Option<f64>,
) {
    const MAX_BYTES: f64 = 160.0;
    let (name, ours, x) =
        (format!("W3 round in sync, not padded, N = {count}"), &runs[0], participants as f64);
    rows.add(&name, Unit::Bytes, ours.median("bytes"), Target::AtMost(MAX_BYTES));
    add_scaling_row(rows, &name, ours, baseline, "itself at N = 10");
    plots.point(Plot::IdleBytes, "target", x, Some(MAX_BYTES));
    for one in runs {
        plots.point(Plot::IdleBytes, one.program.name(), x, one.median("bytes"));
        plots.point(Plot::IdleTime, one.program.name(), x, one.median("ns"));
    }
    for peer in &runs[1..] {
        rows.add_paired(&name, NS, (ours, peer), Target::Nothing);
    }
}

fn after_changes(
    rows: &mut Rows,
    plots: &mut Plots,
    (count, changed): (&str, usize),
    runs: &[Runs],
    baseline: &mut Option<f64>,
) {
    let (name, ours, x) = (format!("W4 N = {count}, {changed} changed"), &runs[0], changed as f64);
    let (bytes, max_bytes) = (ours.median("reconciliation"), 65.0 * x + 400.0);
    rows.add(
        format!("{name}, not padded, all but the deltas"),
        Unit::Bytes,
        bytes,
        Target::AtMost(max_bytes),
    );
    let share = ours.median("one_round_trip");
    rows.add(format!("{name}, one round trip"), Unit::Share, share, Target::AtLeast(0.95));
    add_scaling_row(rows, &name, ours, baseline, "itself at N = 1,000");
    let line = format!("N = {count}");
    plots.point(Plot::ChangedBytes, &line, x, bytes);
    plots.point(Plot::ChangedBytes, "target", x, Some(max_bytes));
    plots.point(Plot::ChangedTime, &line, x, ours.median("ns"));

    let mut peers: Vec<&Runs> = runs[1..].iter().filter(|one| one.median("ns").is_some()).collect();
    peers.sort_by(|a, b| a.median("ns").partial_cmp(&b.median("ns")).expect("they are numbers"));
    for (at, peer) in peers.iter().enumerate() {
        // The target applies only to the fastest other library, which sorts first.
        let target = if at == 0 { Target::Times(40.0) } else { Target::Nothing };
        rows.add_paired(&name, NS, (ours, peer), target);
        rows.add_paired(&name, BYTES, (ours, peer), Target::AtMost(2_000.0));
    }
}

/// Adds a row with plasmid's time. The first call stores the time in `baseline`, and later calls
/// compare against it.
fn add_scaling_row(
    rows: &mut Rows,
    name: &str,
    ours: &Runs,
    baseline: &mut Option<f64>,
    baseline_label: &str,
) {
    let time = ours.median("ns");
    if baseline.is_some() {
        rows.add_compared(name, Unit::Time, time, (baseline_label, *baseline), SCALING_TARGET);
    } else {
        rows.add(name, Unit::Time, time, Target::Nothing);
        *baseline = time;
    }
}

//! Repeats the experiments of the Scuttlebutt paper, and compares the results with their bands.

mod plot;
mod runs;

use std::error::Error;
use std::path::Path;

use plasmid_core::Ordering::{Breadth, Depth};
use plasmid_tests::paper::{max, mean};

use plot::{Line, draw};
use runs::{Run, with_seeds};

const ORDERINGS: [&str; 2] = ["depth", "breadth"];
const SIZES: [&str; 2] = ["64 hosts", "128 hosts"];

type Done = Result<(), Box<dyn Error>>;
type Marks = [&'static [(f64, f64)]; 2];

/// The side of a band on which a result is better than the band.
#[derive(Clone, Copy)]
enum Best {
    Low,
    High,
    Within,
}

fn judge(figure: &str, value: f64, (low, high): (f64, f64), best: Best) {
    let verdict = match best {
        _ if (low..=high).contains(&value) => "holds",
        Best::Low if value < low => "better",
        Best::High if value > high => "better",
        _ => "MISSED",
    };
    let digits = if value < 3.0 { 3 } else { usize::from(value < 200.0) };
    println!("| {figure} | {value:.digits$} | {low} to {high} | {verdict} |");
}

/// Prints the table, and writes the plots to `directory`.
pub(crate) fn run(directory: &Path) -> Done {
    std::fs::create_dir_all(directory)?;
    println!("| figure | mean of the seeds | band | verdict |\n|---|---|---|---|");
    overload(&directory.join("paper-overload.svg"))?;
    flow(&directory.join("paper-flow.svg"))?;
    skew();
    Ok(())
}

fn average(runs: &[Run], figure: impl Fn(&Run) -> f64) -> f64 {
    mean(&Vec::from_iter(runs.iter().map(figure)))
}

fn curve(runs: &[Run], which: usize) -> Vec<f64> {
    (0..runs[0][which].len()).map(|second| average(runs, |run| run[which][second])).collect()
}

fn lines(names: [&str; 2], runs: &[Vec<Run>; 2], which: usize, marks: Marks) -> [Line; 2] {
    [0, 1].map(|at| (names[at].to_owned(), curve(&runs[at], which), marks[at]))
}

/// The first second after `start` at whose end the value passes the test.
fn first(values: &[f64], start: usize, passes: impl Fn(f64) -> bool) -> f64 {
    (start..values.len()).find(|at| passes(values[*at])).map_or(f64::INFINITY, |at| at as f64 + 1.0)
}

fn overload(file: &Path) -> Done {
    let all = [Depth, Breadth].map(|ordering| with_seeds(|seed| runs::overload(ordering, seed)));
    let bands = [((1850.0, 2500.0), (20.0, 31.0), 126.0), ((2700.0, 3250.0), (52.0, 75.0), 132.0)];
    for ((name, runs), (peak, highest, end)) in ORDERINGS.iter().zip(&all).zip(bands) {
        let add = |figure, of: fn(&Run) -> f64, band| {
            judge(&format!("R1, {name}: {figure}"), average(runs, of), band, Best::Low);
        };
        add("stale keys before", |[keys, _]| mean(&keys[18..25]), (330.0, 480.0));
        add("staleness before", |[_, age]| mean(&age[18..25]), (4.0, 6.5));
        add("peak of stale keys", |[keys, _]| max(&keys[25..]), peak);
        add("peak of staleness", |[_, age]| max(&age[25..]), highest);
        add("no stale key at", |[keys, _]| first(keys, 120, |it| it == 0.0), (120.0, end));
    }
    let back = average(&all[0], |[keys, _]| first(keys, 75, |it| it < 500.0));
    judge("R1, depth: below 500 stale keys at", back, (75.0, 105.0), Best::Low);
    let ages: Marks = [&[(20.0, 4.8), (60.0, 20.0), (86.0, 23.0)], &[(118.0, 62.0)]];
    let keys: Marks = [
        &[(20.0, 400.0), (74.0, 2240.0), (98.0, 600.0), (125.0, 0.0)],
        &[(74.0, 3050.0), (98.0, 1650.0), (127.0, 0.0)],
    ];
    let ages = ("Highest staleness, in seconds", 80.0, lines(ORDERINGS, &all, 1, ages));
    draw(file, [ages, ("Stale keys", 3500.0, lines(ORDERINGS, &all, 0, keys))])
}

fn flow(file: &Path) -> Done {
    let all = [64, 128].map(|hosts| with_seeds(|seed| runs::flow(hosts, seed)));
    let bands = [(64.0, (1.8, 2.1), (0.92, 1.08)), (128.0, (0.92, 1.08), (0.45, 0.55))];
    for (runs, (hosts, full, half)) in all.iter().zip(bands) {
        let add = |figure, value, band, best| {
            judge(&format!("R2, {hosts} hosts: {figure}"), value, band, best);
        };
        let (rate, age) = (curve(runs, 0), curve(runs, 1));
        let (before, after) = (mean(&rate[60..89]), mean(&rate[140..]));
        add("rate before the cut", before, full, Best::Within);
        add("rate after it", after, half, Best::Within);
        add(
            "messages written a second, before",
            before * hosts / 100.0,
            (1.18, 1.38),
            Best::Within,
        );
        add("the same after", after * hosts / 50.0, (1.18, 1.38), Best::Within);
        add("first rise, each second", (rate[27] - rate[17]) / 10.0, (0.04, 0.05), Best::High);
        let dip = rate[90..].iter().copied().fold(before, f64::min);
        let dip_at = first(&rate, 90, |it| it == dip);
        add("lowest rate, of that before", dip / before, (0.25, 0.45), Best::High);
        add("lowest rate at", dip_at, (105.0, 122.0), Best::Low);
        let back = first(&rate, dip_at as usize, |it| it >= 0.9 * after);
        add("within 10 % of the new rate at", back, (90.0, 135.0), Best::Low);
        add("staleness before", mean(&age[40..89]), (3.5, 6.0), Best::Low);
        add("staleness after", mean(&age[120..]), (3.5, 6.0), Best::Low);
        add(
            "peak of staleness",
            average(runs, |[_, it]| max(&it[90..120])),
            (7.0, 13.0),
            Best::Low,
        );
    }
    let rates: Marks = [
        &[(58.0, 1.95), (89.0, 1.95), (111.0, 0.65), (160.0, 1.0)],
        &[(18.0, 0.2), (28.0, 0.6), (40.0, 1.0), (89.0, 1.0), (113.0, 0.33), (160.0, 0.5)],
    ];
    let ages: Marks = [&[], &[(70.0, 4.5), (105.0, 11.0), (160.0, 4.5)]];
    let rates = ("Allowed writes a second", 2.5, lines(SIZES, &all, 0, rates));
    draw(file, [rates, ("Highest staleness, in seconds", 16.0, lines(SIZES, &all, 1, ages))])
}

fn skew() {
    let all = [Depth, Breadth].map(|ordering| with_seeds(|seed| runs::skewed(ordering, seed)));
    for (which, hosts, band) in [(0, "quiet", (0.0, 0.5)), (1, "busy", (2.0, f64::INFINITY))] {
        let [depth, breadth] = all.each_ref().map(|runs| average(runs, |run| max(&run[which])));
        println!("| R8, {hosts} hosts: peak of staleness, depth | {depth:.2} | | |");
        println!("| R8, {hosts} hosts: the same, breadth | {breadth:.2} | | |");
        judge(&format!("R8, {hosts} hosts: their ratio"), breadth / depth, band, Best::Within);
    }
}

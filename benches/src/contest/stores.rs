//! The durable state, compared with other stores and with a bare file.

use std::error::Error;

use super::contestant::{Contestant, Figures, Program, Runs, measure_each, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

const STORES: [(Program, &str); 4] = [
    (Program::Ours, "plasmid"),
    (Program::BareFile, "file"),
    (Program::Redb, "redb"),
    (Program::Sqlite, "sqlite"),
];

const NS: (Unit, &str) = (Unit::Time, "ns");

pub(crate) fn stores(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let mut all = start(&STORES.map(|(program, _)| program));
    for (writers, name) in [(1, "one writer"), (16, "16 writers")] {
        let runs = ask(&mut all, &format!("commit {writers}"));
        compare_runs(rows, &format!("stores: a durable entry, {name}"), NS, &runs);
    }
    for count in [100_000, 1_000_000] {
        for (end, how) in [("closed", "plain"), ("closed", "checked"), ("killed", "plain")] {
            for (one, (_, name)) in all.iter_mut().zip(STORES) {
                one.ask(&format!("stores {name} make {count} {end}"));
            }
            let runs = ask(&mut all, &format!("open {count} {end} {how}"));
            compare_runs(rows, &format!("stores: open and read {count}, {end}, {how}"), NS, &runs);
        }
    }
    space(rows, &mut all);
    damage(rows, &mut all);
    relaxed(rows);
    for (one, (_, name)) in all.iter_mut().zip(STORES) {
        one.ask(&format!("stores {name} clear"));
    }
    Ok(())
}

fn ask(all: &mut [Contestant], what: &str) -> Vec<Runs> {
    let requests = STORES.map(|(_, name)| format!("stores {name} {what}"));
    measure_each(all, &requests.each_ref().map(|request| &**request))
}

/// Adds rows that compare plasmid (`runs[0]`) with each other store.
fn compare_runs(rows: &mut Rows, name: &str, figure: (Unit, &str), runs: &[Runs]) {
    let [ours, others @ ..] = runs else { return };
    for other in others {
        rows.add_paired(name, figure, (ours, other), Target::Nothing);
    }
}

/// Measures disk usage. Each store runs only once, because the results barely vary.
fn space(rows: &mut Rows, all: &mut [Contestant]) {
    for keys in [1_000, 10_000] {
        // Skip the bare file, which never removes replaced entries.
        let figures = once(all, &format!("space {keys}"), &["redb", "sqlite"]);
        for (figure, when) in [("most", "most"), ("closed", "when closed")] {
            let name = format!("stores: on disk for a live byte, {keys} keys, {when}");
            let get = |figures: &Option<Figures>| figures.as_ref()?.get(figure);
            compare(rows, &name, Unit::Times, &figures, &get, Target::AtMost(3.0));
        }
    }
}

/// Measures how stores handle corrupted files. Each runs only once, because the damage is seeded.
fn damage(rows: &mut Rows, all: &mut [Contestant]) {
    for end in ["closed", "killed"] {
        for (how, others) in
            [("plain", &["file", "redb", "sqlite"][..]), ("checked", &["redb", "sqlite"])]
        {
            let figures = once(all, &format!("damage {end} {how}"), others);
            for (ways, verdicts, target) in [
                ("wrong or crashed", &["wrong", "crashed", "hung"][..], Target::AtMost(0.0)),
                ("refused", &["error"], Target::Nothing),
                ("some lost", &["earlier", "empty"], Target::Nothing),
            ] {
                let sum = |figures: &Option<Figures>| {
                    let of = |verdict: &&str| {
                        let of = |kind| figures.as_ref()?.get(&format!("{kind} {verdict}"));
                        Some(of("flipped")? + of("cut")?)
                    };
                    verdicts.iter().map(of).sum()
                };
                let name = format!("stores: 2,500 files damaged, {end}, {how}: {ways}");
                compare(rows, &name, Unit::Count, &figures, &sum, target);
            }
        }
    }
}

/// Sends one request to plasmid and to each store named in `others`, and returns the results.
fn once(
    all: &mut [Contestant],
    what: &str,
    others: &[&str],
) -> Vec<(&'static str, Option<Figures>)> {
    let asked = all.iter_mut().zip(STORES);
    let asked =
        asked.filter(|(_, (program, name))| *program == Program::Ours || others.contains(name));
    asked
        .map(|(one, (program, name))| (program.name(), one.ask(&format!("stores {name} {what}"))))
        .collect()
}

fn compare(
    rows: &mut Rows,
    name: &str,
    unit: Unit,
    figures: &[(&'static str, Option<Figures>)],
    of: &impl Fn(&Option<Figures>) -> Option<f64>,
    target: Target,
) {
    let [(_, ours), others @ ..] = figures else { return };
    for (program, theirs) in others {
        rows.add_compared(name, unit, of(ours), (program, of(theirs)), target);
    }
}

/// Measures `set` (W1) on a host with a relaxed file, compared with hosts in memory.
fn relaxed(rows: &mut Rows) {
    let requests = ["stores sets relaxed", "stores sets memory", "w1 off"];
    let runs = measure_each(&mut start(&[Program::Ours; 3]), &requests);
    let time = runs[0].median("ns");
    for (runs, other) in runs[1..].iter().zip(["in memory", "in memory, no lock"]) {
        let other = (other, runs.median("ns"));
        rows.add_compared(
            "stores: W1, no history, relaxed",
            Unit::Time,
            time,
            other,
            Target::Nothing,
        );
    }
}

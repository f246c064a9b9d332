//! W10: the latency of `get` and `set` while another thread syncs the same host.

use std::error::Error;

use super::contestant::{Program, Runs, measure, measure_each, start};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

const THREADS: [usize; 3] = [1, 2, 4];
/// The target for the 99th percentile: 1 ms, which is comparable to a scheduling delay.
const P99_TARGET: Target = Target::AtMost(1e6);

/// Runs W10.
pub(crate) fn calls(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let locks = measure(&mut start(&[Program::Ours]), "w10 locks");
    for (figure, label) in [("p50", "median"), ("max", "longest")] {
        let name = format!("W10 locks of a cold sync, {label}");
        rows.add(name, Unit::Time, locks[0].median(figure), Target::Nothing);
    }
    for (program, how) in [(Program::Ours, ""), (Program::OursInPython, " through Python")] {
        for threads in THREADS {
            let name = format!("W10 get{how}, {}", threads_label(threads));
            latencies(rows, &name, program, &format!("get {threads}"));
        }
        latencies(rows, &format!("W10 set{how}, one thread"), program, "set 1");
        for threads in THREADS {
            let runs = ask(program, &format!("flood {threads}"), &["alone", "shared"]);
            let name = format!("W10 get{how} without a pause, {}", threads_label(threads));
            let alone = ("alone", runs[0].median("each"));
            rows.add_compared(name, Unit::Time, runs[1].median("each"), alone, Target::Nothing);
        }
    }
    Ok(())
}

/// Adds rows for the latency of a call during a cold sync. The baselines are no sync, a sync of
/// unrelated hosts, and a sync that holds the lock for each whole message.
fn latencies(rows: &mut Rows, name: &str, program: Program, operation: &str) {
    let runs = ask(program, operation, &["alone", "elsewhere", "shared", "locked"]);
    let [alone, elsewhere, shared, locked] = &runs[..] else { return };
    for (figure, label) in [("p50", "median"), ("p99", "99 %"), ("max", "longest")] {
        let (name, time) = (format!("{name}, {label}"), shared.median(figure));
        for (other, runs) in [("alone", alone), ("beside other hosts", elsewhere)] {
            let other = (other, runs.median(figure));
            rows.add_compared(name.as_str(), Unit::Time, time, other, Target::Nothing);
        }
        let target = if figure == "p99" { P99_TARGET } else { Target::Nothing };
        rows.add_compared(name, Unit::Time, time, ("one lock", locked.median(figure)), target);
    }
}

fn ask(program: Program, operation: &str, scenarios: &[&str]) -> Vec<Runs> {
    let requests: Vec<String> =
        scenarios.iter().map(|how| format!("w10 {operation} {how}")).collect();
    let requests: Vec<&str> = requests.iter().map(String::as_str).collect();
    measure_each(&mut start(&vec![program; scenarios.len()]), &requests)
}

fn threads_label(threads: usize) -> String {
    if threads == 1 { "one thread".to_owned() } else { format!("{threads} threads") }
}

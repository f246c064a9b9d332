//! W5: propagation time, traffic and staleness in simulated fleets.

use std::error::Error;

use plasmid_tests::fleet::ideal::one_update;

use super::contestant::{Contestant, Figures, Program};
use super::plots::Plots;
use super::table::{Rows, Target, Unit};

/// The allowed ratio of plasmid's propagation time to that of ideal gossip, in which every contact
/// transfers the update.
const MAX_SLOWDOWN: f64 = 1.05;
/// The number of runs over which the ideal-gossip baseline is averaged.
const RUNS: u64 = 1_000;

/// Runs W5. Each simulation is deterministic, so it runs only once.
pub(crate) fn fleets(rows: &mut Rows, _: &mut Plots) -> Result<(), Box<dyn Error>> {
    let mut ours = Contestant::start(Program::Ours);
    let chitchat = Contestant::start(Program::Chitchat).ask("w5 128");
    for (kind, count, name) in [
        ("hosts", 128, "128"),
        ("hosts", 2_000, "2,000"),
        ("estimate", 10_000, "10,000 (estimate)"),
    ] {
        let figures = ours.ask(&format!("w5 spreading {kind} {count}"));
        let of = |figure| figures.as_ref().and_then(|figures: &Figures| figures.get(figure));
        let row = |what| format!("W5 N = {name}, {what}");
        let best = ("one update, no protocol", Some(one_update(count, RUNS).last));
        let periods = row("periods until the last has it");
        rows.add_compared(
            periods,
            Unit::Rounds,
            of("last"),
            best,
            Target::Times(1.0 / MAX_SLOWDOWN),
        );
        if let Some(chitchat) = chitchat.as_ref().filter(|_| count == 128) {
            // chitchat compresses all messages.
            let ours = ours.ask(&format!("w5 spreading compressed {count}"));
            let ours = |figure| ours.as_ref().and_then(|ours: &Figures| ours.get(figure));
            let theirs = |figure| ("chitchat", chitchat.get(figure));
            let all = row("periods until all have everything");
            rows.add_compared(all, Unit::Rounds, ours("all"), theirs("all"), Target::Nothing);
            let bytes = row("bytes of each host, compressed");
            rows.add_compared(bytes, Unit::Bytes, ours("bytes"), theirs("bytes"), Target::Nothing);
        }
        let (serf_rounds, serf_bytes) = serf(count);
        let serf_rounds = ("Serf's formula, fan-out 3", Some(serf_rounds));
        let all = row("periods until all have everything");
        rows.add_compared(all, Unit::Rounds, of("all"), serf_rounds, Target::Nothing);
        let bytes = row("bytes of each host");
        let serf_bytes = ("Serf's formula, fan-out 3", Some(serf_bytes));
        rows.add_compared(bytes, Unit::Bytes, of("bytes"), serf_bytes, Target::Nothing);
    }
    for (kind, count, name) in
        [("hosts", 2_000, "2,000"), ("estimate", 10_000, "10,000 (estimate)")]
    {
        // With exact digests, the estimate behaves exactly like real hosts, and is much faster.
        let [sketches, exact] =
            [kind, "exact"].map(|kind| ours.ask(&format!("w5 loaded {kind} {count}")));
        let of = |figures: &Option<Figures>, figure| figures.as_ref()?.get(figure);
        let stale = format!("W5 N = {name}, 10 updates a period, versions behind");
        let theirs = ("exact digests", of(&exact, "stale"));
        let near = Target::Times(1.0 / 1.02);
        rows.add_compared(stale, Unit::Small, of(&sketches, "stale"), theirs, near);
        let bytes = format!("W5 N = {name}, 10 updates a period, all but deltas");
        let bytes_each = of(&sketches, "reconciliation");
        rows.add(bytes, Unit::Bytes, bytes_each, Target::AtMost(900.0));
    }
    Ok(())
}

/// Returns the periods and the bytes per host that Serf's convergence formula predicts for reaching
/// 99.99% of `count` hosts.
///
/// Each host sends and receives three 1,400-byte messages per period. The formula spreads one
/// update, while W5 spreads one update per host, so the byte counts are not directly comparable.
fn serf(count: usize) -> (f64, f64) {
    const FAN_OUT: f64 = 3.0;
    let share: f64 = 0.9999;
    let rounds = 2.0 / FAN_OUT * ((count as f64 + 1.0) * share / (1.0 - share)).ln();
    (rounds, rounds * FAN_OUT * 1400.0 * 2.0)
}

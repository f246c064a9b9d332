//! Formats counterexamples of the shared map as text.

use super::host::Clock;
use super::model::Shared;
use super::state::{Action, State};
use crate::search::{Model, Violation};

const HOSTS: [&str; 3] = ["A", "B", "C"];

/// An explanation of the notation, for the header of a counterexample.
pub(crate) const LEGEND: &str = "\
# a@2.1 is the value of a that was written at 2 o'clock. 1 is its hash. -a@3.1 is a delete.
# a@2.1<3 expires at 3 o'clock. Any write can arrive at any host, at any time and repeatedly.
";

/// Formats the steps that lead to a violation.
pub(crate) fn of_violation(model: &Shared<'_>, violation: &Violation<Shared<'_>>) -> String {
    let mut state = model.start();
    let clocks = model.config.clocks.iter().zip(HOSTS);
    let clocks = clocks.map(|(clock, host)| match clock {
        Some(clock) => format!("At {host} it is {clock} o'clock.\n"),
        None => format!("{host} has no clock.\n"),
    });
    let mut text: String = clocks.collect();
    for action in &violation.steps {
        text += &line(model, &state, *action);
        // Ignore the error: the last step may be the violation.
        let before = state;
        let _ = model.step(&mut state, *action);
        for (host, (old, new)) in before.hosts.iter().zip(&state.hosts).enumerate() {
            if old.held != new.held {
                text += &holds(&state, host);
            }
        }
    }
    if let Some(end) = &violation.end {
        text += "the hosts keep gossiping:\n";
        text.extend((0..model.config.clocks.len()).map(|host| holds(end, host)));
    }
    text + &format!("violation: {}\n", violation.why)
}

fn line(model: &Shared<'_>, state: &State, action: Action) -> String {
    let name = |host: u8| HOSTS[host as usize];
    let write = state.written(action, model.rules);
    let write =
        write.map_or_else(|| "nothing (timestamp overflow)".to_owned(), |it| it.to_string());
    match action {
        Action::Set(host, _)
        | Action::Lease(host, _)
        | Action::Session(host, _)
        | Action::Delete(host, _) => {
            let is_late = if model.config.files { ", which waits for the disk" } else { "" };
            format!("{} writes {write}{is_late}\n", name(host))
        }
        Action::Expire(host, _) => {
            format!("{} writes {write} automatically, because the value has expired\n", name(host))
        }
        Action::Free(host, _) => format!("{} frees an expired value\n", name(host)),
        Action::Arrive(write, host) => format!("{write} arrives at {}\n", name(host)),
        Action::Store(host, key) => {
            let stored = state.hosts[host as usize].waiting[key as usize];
            let stored = stored.expect("a pending write");
            format!("{stored} is stored at {}\n", name(host))
        }
        Action::Jump(host) => format!("the clock of {} jumps far ahead\n", name(host)),
        Action::Correct(host) => format!("the clock of {} is corrected\n", name(host)),
        Action::Restart(host) => format!("{} restarts without its state\n", name(host)),
    }
}

/// Formats the writes that a host holds.
fn holds(state: &State, host: usize) -> String {
    let held: Vec<String> =
        state.hosts[host].held.iter().flatten().map(ToString::to_string).collect();
    let held = if held.is_empty() { "nothing".to_owned() } else { held.join(" ") };
    let clock =
        if let Clock::Jumped(_) = state.hosts[host].clock { ", clock far ahead" } else { "" };
    format!("    {}: {held}{clock}\n", HOSTS[host])
}

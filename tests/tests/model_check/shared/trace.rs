//! Formats counterexamples of the shared map as text.

use super::host::{Clock, Host};
use super::state::{Action, State};

const HOSTS: [&str; 3] = ["A", "B", "C"];

pub(crate) fn action(state: &State, action: Action) -> String {
    let name = |host: u8| HOSTS[host as usize];
    let write = state.written(action);
    let write =
        write.map_or_else(|| "nothing (timestamp overflow)".to_owned(), |it| it.to_string());
    match action {
        Action::Set(host, _)
        | Action::Lease(host, _)
        | Action::Session(host, _)
        | Action::Delete(host, _) => {
            let is_late = if state.config.files { ", which waits for the disk" } else { "" };
            format!("{} writes {write}{is_late}", name(host))
        }
        Action::Expire(host, _) => {
            format!("{} writes {write} automatically, because the value has expired", name(host))
        }
        Action::Free(host, _) => format!("{} frees an expired value", name(host)),
        Action::Arrive(write, host) => {
            let now = state.hosts[host as usize].now();
            format!("{write} arrives at {}, whose time is {now}", name(host))
        }
        Action::Store(host, key) => {
            let stored = state.hosts[host as usize].waiting[key as usize];
            let stored = stored.expect("a pending write");
            format!("{stored} is stored at {}", name(host))
        }
        Action::Jump(host) => format!("the clock of {} jumps far ahead", name(host)),
        Action::Correct(host) => format!("the clock of {} is corrected", name(host)),
        Action::Restart(host) => format!("{} restarts without its state", name(host)),
    }
}

/// Formats the clock and the writes of each host.
pub(crate) fn hosts(state: &State) -> Vec<String> {
    state.hosts.iter().zip(HOSTS).take(state.config.clocks.len()).map(host).collect()
}

fn host((host, name): (&Host, &str)) -> String {
    let held = Vec::from_iter(host.held.iter().flatten().map(ToString::to_string));
    let held = if held.is_empty() { "nothing".to_owned() } else { held.join(" ") };
    match host.clock {
        Clock::Right(now) => format!("    {name} at {now} o'clock: {held}\n"),
        Clock::Jumped(_) => format!("    {name} with its clock far ahead: {held}\n"),
        Clock::Unset(_) => format!("    {name} without a clock: {held}\n"),
    }
}

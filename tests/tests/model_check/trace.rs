//! Formats the actions and states of the model of copies as text. `tests/counterexamples/README.md`
//! explains the notation.

use crate::actions::Action;
use crate::invariants::name;
use crate::replica::{CatchUp, Log, Replica};
use crate::requests::{Form, Reading};
use crate::rules::{Delta, Half};
use crate::state::{Message, State};

/// Returns the name of a host. W is the owner.
fn host(number: u8) -> char {
    ['W', 'A', 'B', 'C'][number as usize]
}

/// Formats the copy of each live host.
pub(crate) fn hosts(state: &State) -> Vec<String> {
    let line = |at| format!("    {}: {}\n", host(at), copy(&state.copies[at as usize]));
    state.living().map(line).collect()
}

pub(crate) fn action(state: &State, action: Action) -> String {
    let next = state.copies[0].max_version + 1;
    let message = message(state, action);
    match action {
        Action::Set(key) => format!("W sets {}@{next}", name(key.into())),
        Action::Delete(key) => format!("W deletes {}@{next}", name(key.into())),
        Action::Compact(up_to) => format!("W compacts @{next} up to {up_to}"),
        Action::Leave => format!("W leaves @{next}"),
        Action::Restart => "W restarts without its state".to_owned(),
        Action::SetBack => "W restarts without its state after its clock was set back".to_owned(),
        Action::Die => "W dies".to_owned(),
        Action::Evict => "A evicts W".to_owned(),
        Action::Forget(at) => format!("{} restarts without its copies", host(at)),
        Action::Lose(_) => "a message is lost".to_owned(),
        Action::GiveUp(at) => format!("{} discards its fragment", host(at)),
        Action::Describe(of) => format!("{} describes its copy{message}", host(of)),
        Action::WantFrom(at, of, reading) => {
            format!("{} reads what {} holds{}{message}", host(at), host(of), how_read(reading))
        }
        Action::Update(from, to, discovery, _) | Action::UpdateLate(from, to, discovery, _) => {
            let wants = if discovery.wants { ", for a want" } else { "" };
            format!("{} -> {}{wants}{}{message}", host(from), host(to), how_read(discovery.reading))
        }
        Action::Entry(from, to) | Action::EntryLate(from, to) => {
            format!("{} -> {}{message}", host(from), host(to))
        }
        Action::Answer(at, from, reading, _)
        | Action::AnswerLate(at, from, reading, _)
        | Action::Want(at, from, reading) => {
            let Message::Request(of, _) = state.in_flight[at as usize] else { unreachable!() };
            let how = how_read(reading);
            format!("{} -> {}, for its late request{how}{message}", host(from), host(of))
        }
        Action::Deliver(_, to) => format!("late to {}{message}", host(to)),
    }
}

/// Formats the message of an action, as the end of its line.
fn message(state: &State, action: Action) -> String {
    let text = match state.message(action) {
        Message::None => "nothing".to_owned(),
        Message::Request(_, request) => match request.form {
            Form::Digest => "a digest".to_owned(),
            Form::Sketch => "a sketch".to_owned(),
            Form::Want => format!("it wants everything after {}", request.reached.1),
        },
        Message::Delta(_, it) => delta(&it),
        Message::Eviction(_, number) => {
            format!("the entry of A that evicts generation {}", state.evictions[number as usize])
        }
    };
    match action {
        Action::Update(..) | Action::Entry(..) | Action::Answer(..) | Action::Deliver(..) => {
            format!(": {text}")
        }
        _ => format!(", late: {text}"),
    }
}

/// Describes how much of a sketch was decoded.
fn how_read(reading: Reading) -> &'static str {
    match reading {
        Reading::Exact => "",
        Reading::Whole => ", from a sketch",
        Reading::Both => ", from a part of a sketch",
        Reading::Generation => ", from a sketch only the generation",
        Reading::Version => ", from a sketch only the version",
        Reading::Neither => ", from a sketch neither number",
    }
}

fn delta(delta: &Delta) -> String {
    let generation = delta.generation;
    if delta.evicted {
        return format!("generation {generation} is evicted");
    }
    if delta.left {
        return format!("generation {generation} left @{}", delta.to);
    }
    let Delta { from, to, gc_version, horizon, .. } = delta;
    let mut text = format!("({from},{to}]");
    if let Some(half) = delta.half {
        text += if half == Half::First { " first half of" } else { " second half of" };
    }
    text += &entries(&delta.entries);
    if generation != 2 {
        text += &format!(" of generation {generation}");
    }
    text += &format!(", gc {gc_version}, horizon {horizon}");
    if let Some(keep) = delta.keep {
        let CatchUp { compacted_to, checked_to, check_until } = keep.catch_up;
        let held = Vec::from_iter((1..64).filter(|n| keep.versions & (1 << n) != 0));
        text += &format!(",\n        keeps {held:?} of ({checked_to},{}]", keep.end);
        text += &format!(", check (0,{check_until}] for {compacted_to}");
    }
    text
}

/// Formats the entries of a log. Suspects get a question mark.
fn entries(log: &Log) -> String {
    let mut text = String::new();
    for (key, entry) in log.keys.iter().enumerate() {
        if entry.version > 0 {
            let sign = if entry.deleted { "-" } else { "" };
            let mark = if entry.is_suspect { "?" } else { "" };
            text += &format!(" {sign}{}@{}{mark}", name(key), entry.version);
        }
    }
    if log.compaction.version > 0 {
        text += &format!(" compact@{}", log.compaction.version);
    }
    if text.is_empty() { " nothing".to_owned() } else { text }
}

fn copy(copy: &Replica) -> String {
    let Replica { generation, max_version, gc_version, horizon, fragment, .. } = copy;
    if *generation == 0 {
        return "unknown".to_owned();
    }
    if copy.evicted {
        return format!("generation {generation} evicted");
    }
    let mut text =
        if *generation == 2 { String::new() } else { format!("generation {generation}, ") };
    if copy.left {
        return format!("{text}left @{max_version}");
    }
    let entries = entries(&copy.log);
    text += &format!("max {max_version}, gc {gc_version},{entries}");
    if horizon > max_version {
        text += &format!(", horizon {horizon}");
    }
    if *fragment > 0 {
        text += &format!(", half of {fragment}");
    }
    if let Some(CatchUp { compacted_to, checked_to, check_until }) = copy.catch_up {
        text += &format!(", checked (0,{checked_to}] of (0,{check_until}] for {compacted_to}");
    }
    text
}

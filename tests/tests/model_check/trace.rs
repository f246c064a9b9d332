//! Formats the actions and states of the model of copies as text. `tests/counterexamples/README.md`
//! explains the notation.

use std::fmt::Write as _;

use crate::actions::{Action, Config, Discovery};
use crate::copies::Copies;
use crate::guards::Rules;
use crate::invariants::name;
use crate::replica::{CatchUp, KEYS, Log, Replica};
use crate::requests::{Form, Reading, Request};
use crate::rules::{Delta, Half, Outcome};
use crate::search::Violation;
use crate::state::{Message, State};

/// The names of the hosts. W is the owner.
const HOSTS: [&str; 4] = ["W", "A", "B", "C"];

/// Formats the steps that lead to a violation, including the prelude.
pub(crate) fn of_violation(model: &Copies<'_>, violation: &Violation<Copies<'_>>) -> String {
    let Copies { config, rules } = *model;
    let mut state = State::new(config.counts);
    let mut text = String::new();
    for action in config.prelude.iter().chain(&violation.steps) {
        text += &step(&state, *action, rules);
        // Ignore the error: the last step may be the violation.
        let _ = state.step(*action, rules);
    }
    if let Some(end) = &violation.end {
        text += "the hosts keep gossiping until nothing changes:\n";
        text += &all_copies(end, config);
    }
    writeln!(text, "violation: {}", violation.why).expect("writing to a string cannot fail");
    text.lines().map(wrap).collect()
}

/// Wraps a long line at commas, and appends a newline.
fn wrap(line: &str) -> String {
    const MAX_COLUMNS: usize = 100;
    let comma = line.get(..MAX_COLUMNS).and_then(|start| start.rfind(", "));
    match comma {
        Some(at) if line.len() > MAX_COLUMNS => {
            format!("{}\n{}", &line[..=at], wrap(&format!("        {}", &line[at + 2..])))
        }
        _ => format!("{line}\n"),
    }
}

/// Formats the copy of each live host.
pub(crate) fn all_copies(state: &State, config: &Config) -> String {
    let living = usize::from(!state.alive)..config.hosts;
    living.map(|host| format!("    {}: {}\n", HOSTS[host], copy(&state.copies[host]))).collect()
}

/// Formats an action and its effect on `state`.
pub(crate) fn step(state: &State, action: Action, rules: Rules) -> String {
    let mut text = line(state, action, rules) + "\n";
    let is_delivered = matches!(
        action,
        Action::Update(..) | Action::Entry(..) | Action::Answer(..) | Action::Deliver(..)
    );
    if is_delivered {
        text += &arrival(state, &state.message(action, rules), rules);
    }
    // Also show the owner's state if the action made it take a new generation.
    let mut after = *state;
    let is_valid = after.step(action, rules).is_ok();
    if !is_valid && state.read_by_owner(action, rules).is_some() {
        text += "    W reads this, and learns of a version that it never wrote\n";
    }
    let is_raised = state.alive && state.copies[0].generation < after.copies[0].generation;
    let own = format!("    W: {}\n", copy(&after.copies[0]));
    if is_raised && action != Action::Restart && !text.contains(&own) {
        text += &own;
    }
    text
}

fn line(state: &State, action: Action, rules: Rules) -> String {
    let next = state.copies[0].max_version + 1;
    match action {
        Action::Set(key) => format!("W sets {}@{next}", name(key.into())),
        Action::Delete(key) => format!("W deletes {}@{next}", name(key.into())),
        Action::Compact(up_to) => format!("W compacts @{next} up to {up_to}"),
        Action::Leave => format!("W leaves @{next}"),
        Action::Restart | Action::SetBack => restart(state, action, rules),
        Action::Die => "W dies".to_owned(),
        Action::Evict => format!("A evicts generation {} of W", state.copies[1].generation),
        Action::Forget(host) => format!("{} restarts without its copies", host_name(host)),
        Action::Lose(_) => "a message is lost".to_owned(),
        Action::GiveUp(host) => format!("{} discards its fragment", host_name(host)),
        Action::Describe(of, form) => {
            let (form, holds) = (form.name(), copy(&state.copies[of as usize]));
            format!("{} sends {form}, late ({holds})", host_name(of))
        }
        Action::WantFrom(host, of, reading) => {
            let (host, of, how) = (host_name(host), host_name(of), how_read(reading));
            format!("{host} reads what {of} holds{how}, late: {}", wanted(state, action, rules))
        }
        Action::Want(_, host, reading) => {
            let (host, how) = (host_name(host), how_read(reading));
            format!("{host} reads the late request{how}, late: {}", wanted(state, action, rules))
        }
        Action::Update(from, to, discovery, _) | Action::UpdateLate(from, to, discovery, _)
            if discovery.wants && state.message(action, rules) == Message::None =>
        {
            let (to, from, how) = (host_name(to), host_name(from), how_read(discovery.reading));
            format!("{to} reads what {from} holds{how}, and gets nothing")
        }
        Action::Update(from, _, discovery, _) => {
            sent(state, action, from, &of_discovery(discovery), rules)
        }
        Action::UpdateLate(from, _, discovery, _) => {
            sent(state, action, from, &format!("{}, late", of_discovery(discovery)), rules)
        }
        Action::Entry(from, _) => sent(state, action, from, "", rules),
        Action::EntryLate(from, _) => sent(state, action, from, ", late", rules),
        Action::Answer(at, from, reading, _) => {
            sent(state, action, from, &to_late(state, at, reading), rules)
        }
        Action::AnswerLate(at, from, reading, _) => {
            let how = format!("{}, late too", to_late(state, at, reading));
            sent(state, action, from, &how, rules)
        }
        Action::Deliver(..) => {
            format!("late to {}", message_line(state, &state.message(action, rules)))
        }
    }
}

fn host_name(host: u8) -> &'static str {
    HOSTS[host as usize]
}

fn restart(state: &State, action: Action, rules: Rules) -> String {
    let mut after = *state;
    after.step(action, rules).expect("a restart violates nothing");
    let clock = if action == Action::SetBack { " after its clock was set back" } else { "" };
    let generation = after.copies[0].generation;
    format!("W restarts without its state{clock}, in generation {generation}")
}

fn sent(state: &State, action: Action, from: u8, how: &str, rules: Rules) -> String {
    let message = state.message(action, rules);
    if message == Message::None {
        return format!("{} has nothing to send{how}", host_name(from));
    }
    let line = message_line(state, &message).replacen(':', &format!("{how}:"), 1);
    format!("{} -> {line}", host_name(from))
}

fn message_line(state: &State, message: &Message) -> String {
    match message {
        Message::None => "no message".to_owned(),
        Message::Request(of, it) => format!("{}: {}", host_name(*of), request(it)),
        Message::Delta(to, it) => format!("{}: {}", host_name(*to), delta(it)),
        Message::Eviction(to, number) => {
            let generation = state.evictions[*number as usize];
            format!("{}: the entry of A that evicts generation {generation} of W", host_name(*to))
        }
    }
}

/// Formats the effect of a message on its receiver.
fn arrival(state: &State, message: &Message, rules: Rules) -> String {
    let (Message::Delta(to, _) | Message::Eviction(to, _)) = message else { return String::new() };
    let mut after = *state;
    let outcome = after.arrive(message, rules);
    let (old, new) = (&state.copies[*to as usize], &after.copies[*to as usize]);
    let host = host_name(*to);
    if old != new {
        return format!("    {host}: {}\n", copy(new));
    }
    let Ok(outcome) = outcome else { return String::new() };
    let why = match outcome {
        Outcome::Applied => "has it already",
        Outcome::Outranked => "ignores it, because its own copy is above it",
        Outcome::Gap => "refuses it, because it starts too high",
        Outcome::NoKeepList => "refuses it, because there is no keep list",
        Outcome::Missed => "refuses it, because its sender has missed the compaction too",
    };
    format!("    {host} {why}\n")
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

fn of_discovery(discovery: Discovery) -> String {
    let wants = if discovery.wants { ", for a want" } else { "" };
    format!("{wants}{}", how_read(discovery.reading))
}

fn to_late(state: &State, at: u8, reading: Reading) -> String {
    let form = match &state.in_flight[at as usize] {
        Message::Request(_, Request { form: Form::Sketch, .. }) => "sketch",
        Message::Request(_, Request { form: Form::Want, .. }) => "want",
        _ => "digest",
    };
    format!("{}, for the late {form}", how_read(reading))
}

fn wanted(state: &State, action: Action, rules: Rules) -> String {
    match state.message(action, rules) {
        Message::Request(_, it) => request(&it),
        _ => "it wants nothing".to_owned(),
    }
}

fn request(request: &Request) -> String {
    match request.form {
        Form::Want => format!("it wants everything after {}", request.reached.1),
        form => form.name().to_owned(),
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
    text += &entries(&delta.entries, 0);
    if generation != 2 {
        text += &format!(" of generation {generation}");
    }
    text += &format!(", gc {gc_version}, horizon {horizon}");
    if let Some(keep) = delta.keep {
        let CatchUp { compacted_to, checked_to, check_until } = keep.catch_up;
        let held: Vec<String> =
            (1..64).filter(|n| keep.versions & (1 << n) != 0).map(|n| n.to_string()).collect();
        let (end, held) = (keep.end, held.join(" "));
        text += &format!(", keeps [{held}] of ({checked_to},{end}]");
        text += &format!(", check (0,{check_until}] for {compacted_to}");
    }
    text
}

/// Formats the entries of a log. Suspects get a question mark.
fn entries(log: &Log, suspects: u8) -> String {
    let mut text = String::new();
    for key in 0..KEYS {
        let entry = log.keys[key];
        if entry.version > 0 {
            let sign = if entry.deleted { "-" } else { "" };
            let mark = if suspects & (1 << key) != 0 { "?" } else { "" };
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
    let entries = entries(&copy.log, copy.suspects);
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

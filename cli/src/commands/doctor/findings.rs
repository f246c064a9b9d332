//! The results of the checks, and the checks that compare what the nodes have answered.

use std::collections::BTreeMap;

use serde_json::json;

use crate::commands::doctor::examine::Examined;
use crate::failure::Result;
use crate::output::Output;
use crate::text::{count, period, quoted};

/// A smaller difference between clocks is not reported. A host without a node reads its clock only
/// once a second.
const MAX_CLOCK_ERROR_MS: u64 = 2000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Ok,
    /// The check was not possible.
    Unknown,
    Problem,
}

impl State {
    const fn name(self) -> &'static str {
        match self {
            State::Ok => "ok",
            State::Unknown => "unknown",
            State::Problem => "problem",
        }
    }
}

/// The state of a check, with its name and a sentence.
#[derive(Debug)]
struct Finding {
    state: State,
    check: &'static str,
    text: String,
}

#[derive(Debug, Default)]
pub(super) struct Findings(Vec<Finding>);

impl Findings {
    pub(super) fn add(&mut self, state: State, check: &'static str, text: String) {
        self.0.push(Finding { state, check, text });
    }

    pub(super) fn problems(&self) -> usize {
        self.0.iter().filter(|finding| finding.state == State::Problem).count()
    }

    pub(super) fn check_clocks(&mut self, nodes: &BTreeMap<Vec<u8>, Examined>) {
        let mut right = 0;
        for (id, node) in nodes {
            let id = quoted(id);
            match node.clock_ahead_ms {
                None => self.add(State::Unknown, "clock", format!("{id} does not show its clock")),
                Some(ms) if ms.unsigned_abs() < MAX_CLOCK_ERROR_MS => right += 1,
                Some(ms) => {
                    let amount = period(ms.unsigned_abs());
                    let side = if ms > 0 { "ahead of" } else { "behind" };
                    let text = format!(
                        "the clock of {id} is {amount} {side} this machine: correct the wrong one, \
                         because the clocks decide which write wins"
                    );
                    self.add(State::Problem, "clock", text);
                }
            }
        }
        if right > 0 {
            let text = format!("this machine has the same time as {}", count(right, "member"));
            self.add(State::Ok, "clock", text);
        }
    }

    pub(super) fn check_disks(&mut self, nodes: &BTreeMap<Vec<u8>, Examined>) {
        for (id, _) in nodes.iter().filter(|(_, node)| !node.confirms) {
            let id = quoted(id);
            let text =
                format!("{id} answers, but confirms no writes: its disk is full, broken or slow");
            self.add(State::Problem, "disk", text);
        }
    }

    pub(super) fn check_key(&mut self, key: &[u8], nodes: &BTreeMap<Vec<u8>, Examined>) {
        let key = quoted(key);
        let Some(newest) = nodes.values().filter_map(|node| node.held.as_ref()).max() else {
            return self.add(State::Problem, "key", format!("no member has the shared key {key}"));
        };
        let mut holders = 0;
        for (id, node) in nodes {
            let has_value = node.held.as_ref().is_some_and(|held| held.len.is_some());
            if node.held.as_ref() == Some(newest) || !has_value && newest.len.is_none() {
                holders += 1;
            } else {
                let fault = if has_value { "has an outdated value of" } else { "lacks" };
                self.add(State::Problem, "key", format!("{} {fault} the key {key}", quoted(id)));
            }
        }
        let writer = quoted(&newest.writer);
        let holders = count(holders, "member");
        let text = match newest.len {
            Some(len) => format!("{key} has {} from {writer} at {holders}", count(len, "byte")),
            None => format!("{key} is deleted or expired at {holders}, after a write of {writer}"),
        };
        self.add(State::Ok, "key", text);
    }

    pub(super) fn print(self, out: &mut Output) -> Result {
        let all = self.0.into_iter();
        if out.is_json {
            let to_json = |Finding { state, check, text }| {
                let state = state.name();
                json!({ "state": state, "check": check, "text": text })
            };
            return out.json(&all.map(to_json).collect());
        }
        let rows = all.map(|it| [it.state.name().into(), it.check.into(), it.text.into()]);
        out.table(["STATE", "CHECK", "FINDING"], rows)
    }
}

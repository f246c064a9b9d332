//! Check 4: once the faults stop, hosts that keep gossiping get in sync. They then send no more
//! writes, however much time passes.

use super::host::{HOUR, YEAR};
use super::rules::{Rule, Rules};
use super::state::{Action, State};
use super::write::{Kind, Write, order};
use crate::search::pairs;

/// Hosts that still send after this many passes over all pairs are considered livelocked.
const MAX_PASSES: u32 = 12;

/// The form in which a host summarizes its state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// A sketch contains only the version of a write, which is its timestamp.
    Sketch,
    /// A digest contains the version and the hash.
    Digest,
}

/// Gossips until no host sends a write, and checks the result.
pub(crate) fn converge(state: &mut State, backwards: bool) -> Result<(), String> {
    let State { config, rules, .. } = *state;
    for host in &mut state.hosts {
        // Writes that are not on disk yet are lost.
        host.waiting = Default::default();
        host.correct_clock(rules);
    }
    if let Some((why, end)) = hidden_by_stub(*state) {
        *state = end;
        return Err(why);
    }
    state.hosts.iter_mut().for_each(|host| host.pass_time(2 * HOUR, rules));
    let started = *state;
    let mut passes = 0;
    loop {
        // Alternate between sketches and digests. Real hosts also send a digest periodically.
        let form = if passes % 2 == 0 { Form::Sketch } else { Form::Digest };
        match pass(state, form, backwards)? {
            0 if form == Form::Digest => break,
            _ if passes < MAX_PASSES => passes += 1,
            _ => return Err("the hosts never stop sending".to_owned()),
        }
    }
    state.hosts.iter_mut().for_each(|host| host.pass_time(YEAR, rules));
    if pass(state, Form::Digest, backwards) != Ok(0) {
        return Err("the hosts send again, only because time has passed".to_owned());
    }
    let hosts = &state.hosts[..config.clocks.len()];
    for key in 0..config.keys.into() {
        let held = hosts[0].held[key].map(Write::origin);
        if hosts.iter().any(|host| host.held[key].map(Write::origin) != held) {
            return Err("the hosts hold different writes".to_owned());
        }
        let all = started.hosts.iter().filter_map(|host| host.held[key]).map(Write::origin);
        let newest = all.max_by_key(|write| order(Some(*write)));
        let newest = newest.filter(|newest| !state.may_be_forgotten(*newest));
        match (newest, held) {
            (Some(newest), Some(held)) if newest != held => {
                return Err(format!("{held} is back after {newest}"));
            }
            // Only losing a live value is an error. Losing a tombstone is harmless unless an older
            // value returns, which the arm above detects.
            (Some(newest), None) if started.hosts[0].shows(Some(newest)) => {
                return Err(format!("{newest} is lost"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Gossips while the clocks still disagree about an expiry. Describes a value that a host then
/// lacks because of a stub, although it is live by its clock, and another host has it. Or
/// describes a stub that has not spread, and so would end with its host.
fn hidden_by_stub(mut state: State) -> Option<(String, State)> {
    state.writes.iter().flatten().find(|write| write.kind == Kind::Stub)?;
    for _ in state.config.clocks {
        pass(&mut state, Form::Digest, false).ok()?;
    }
    let hosts = &state.hosts[..state.config.clocks.len()];
    let held = hosts.iter().flat_map(|host| host.held).flatten();
    let mut stubs = held.filter(|it| it.kind == Kind::Stub && !state.may_be_forgotten(*it));
    let is_lacking = |stub: &Write| {
        hosts.iter().any(|host| order(host.held[stub.key as usize]) < order(Some(*stub)))
    };
    if let Some(stub) = stubs.find(is_lacking) {
        return Some((format!("the {stub} does not reach every host"), state));
    }
    let is_held = |value| hosts.iter().any(|host| host.held.contains(&Some(value)));
    for host in hosts {
        for write in host.held.into_iter().flatten() {
            let value = write.origin();
            if host.is_early_stub(write) && is_held(value) {
                let why = format!("a stub keeps {value} from a host at which it is live");
                return Some((why, state));
            }
        }
    }
    None
}

/// Runs one round between each pair of hosts. Returns the number of writes sent.
fn pass(state: &mut State, form: Form, backwards: bool) -> Result<u32, String> {
    let State { config, rules, .. } = *state;
    let mut pairs = Vec::from_iter(pairs(0..config.clocks.len() as u8).filter(|(a, b)| a < b));
    let mut keys: Vec<usize> = (0..config.keys.into()).collect();
    if backwards {
        pairs.reverse();
        keys.reverse();
    }
    let mut sent = 0;
    for (a, b) in pairs {
        let (held, theirs) = [a, b].map(|host| state.hosts[host as usize].gossiped(rules)).into();
        for key in &keys {
            let (mine, theirs) = (held[*key], theirs[*key]);
            let yields = [a, b].map(|host| state.hosts[host as usize].yields(*key, rules));
            let messages = [(mine, theirs, yields, b), (theirs, mine, [yields[1], yields[0]], a)];
            for (write, other, yields, to) in messages {
                let Some(write) = write.filter(|it| is_missing(*it, other, yields, form, rules))
                else {
                    continue;
                };
                sent += 1;
                let step = state.step(Action::Arrive(write, to));
                // With a rule disabled, leave violations to the search, which gives a trace.
                step.or_else(|why| if rules.has_all() { Err(why) } else { Ok(()) })?;
            }
        }
    }
    Ok(sent)
}

/// Returns whether a host sends `write` to a peer that holds `theirs` for the same key.
/// `yields` says for both whether they list their writes just below their true places.
fn is_missing(
    write: Write,
    theirs: Option<Write>,
    yields: [bool; 2],
    form: Form,
    rules: Rules,
) -> bool {
    let is_listed = |write: &Write| write.kind == Kind::Set || rules.has(Rule::DigestsListDeletes);
    let theirs = theirs.filter(is_listed);
    let shows_hash = form == Form::Digest && rules.has(Rule::DigestsShowHashes);
    let line = |write, yields: bool| {
        let (time, hash) = order(write);
        (time, if shows_hash { hash } else { 0 }, !yields)
    };
    // Even if digests omit deletes, a host sends its delete to a peer that lists the key.
    (theirs.is_some() || is_listed(&write))
        && line(Some(write), yields[0]) > line(theirs, yields[1])
}

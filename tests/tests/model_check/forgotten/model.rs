//! The actions of the hosts, the rules of the ledger, and the checks.

use super::host::{KEYS, State, Write};
use crate::fingerprint;
use crate::search::{Model, pairs};
use crate::switches::{Switches, rules};

rules! {
    enum Rule {
        /// A host refuses a value that its ledger covers.
        CoveredIsRefused,
        /// A host does not refuse a value only because it is older than a forgotten delete.
        AgeProvesNothing,
        /// A host takes the ledgers of its peers.
        LedgersSpread,
        /// A host takes a peer's ledger only if it lacks none of that peer's values.
        ValuesComeFirst,
        /// Only the writer of a dead value covers its older values of other keys too.
        OnlyWritersJoin,
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Action {
    Write(Write),
    Forget { at: u8, key: u8 },
    Cover { at: u8 },
    Send { from: u8, to: u8, key: u8 },
    Vouch { from: u8, to: u8 },
}

const fn host_name(at: u8) -> char {
    (b'A' + at) as char
}

const fn key_name(key: u8) -> char {
    (b'x' + key) as char
}

/// The bounds of one search.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Config {
    pub(crate) hosts: u8,
    /// The number of hosts that write.
    pub(crate) writers: u8,
    pub(crate) writes: u8,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Forgotten {
    config: Config,
    rules: Switches<Rule>,
    state: State,
}

impl Forgotten {
    pub(crate) fn new(config: &Config, rules: Switches<Rule>) -> Forgotten {
        Forgotten { config: *config, rules, state: State::default() }
    }

    /// Stores a write, and records the value that it replaces.
    fn store(&mut self, at: u8, version: u8) {
        let state = &mut self.state;
        let (key, mut host) = (state.write(version).key, state.hosts[at as usize]);
        let old = host.gossiped(key);
        if state.is_value(old) {
            let writer = state.write(old).writer;
            let joins = writer == at || self.rules.lacks(Rule::OnlyWritersJoin);
            host.covered |= state.values(|version, write| {
                version <= old && (write.key == key || joins && write.writer == writer)
            });
            host.replaced |= 1 << old;
        }
        host.aside &= !(1 << host.held[key as usize]);
        host.held[key as usize] = version;
        state.hosts[at as usize] = host;
    }

    fn send(&mut self, from: u8, to: u8, key: u8) -> Result<(), String> {
        let state = &mut self.state;
        let (version, host) = (state.hosts[from as usize].gossiped(key), state.hosts[to as usize]);
        if version <= host.gossiped(key) {
            return Ok(());
        }
        let covers = host.covered & 1 << version != 0 || self.rules.lacks(Rule::AgeProvesNothing);
        let is_judged =
            version < host.forgotten && covers && self.rules.has(Rule::CoveredIsRefused);
        let name = format_args!("{}@{version}", key_name(key));
        if state.is_value(version) && (is_judged || version <= host.held[key as usize]) {
            state.hosts[from as usize].aside |= 1 << version;
            let is_dead = (version + 1..=state.count).any(|later| state.write(later).key == key);
            return if is_dead { Ok(()) } else { Err(format!("the live {name} is set aside")) };
        }
        if host.replaced & 1 << version != 0 {
            return Err(format!("{name} returns at {}", host_name(to)));
        }
        self.store(to, version);
        Ok(())
    }

    fn vouch(&mut self, from: u8, to: u8) {
        let state = &mut self.state;
        let (giver, mut taker) = (state.hosts[from as usize], state.hosts[to as usize]);
        let lacks = move |key: u8| giver.gossiped(key) > taker.gossiped(key);
        let mut lacked = (0..KEYS as u8).filter(|key| lacks(*key)).map(|key| giver.gossiped(key));
        if lacked.clone().next().is_none() {
            taker.replaced |= giver.replaced;
        }
        let may_take =
            self.rules.lacks(Rule::ValuesComeFirst) || !lacked.any(|one| state.is_value(one));
        if may_take && self.rules.has(Rule::LedgersSpread) {
            taker.covered |= giver.covered;
            taker.forgotten = taker.forgotten.max(giver.forgotten);
        }
        state.hosts[to as usize] = taker;
    }
}

impl Model for Forgotten {
    type Action = Action;

    fn actions(&self, into: &mut Vec<Action>) {
        let state = &self.state;
        for (at, host) in (0..self.config.hosts).zip(&state.hosts) {
            for key in 0..KEYS as u8 {
                let held = host.held[key as usize];
                // The keys are alike, so the first write needs to try only one.
                if at < self.config.writers
                    && state.count < self.config.writes
                    && key <= state.count
                {
                    let write = |is_delete| Action::Write(Write { key, writer: at, is_delete });
                    into.push(write(false));
                    into.extend(state.is_value(held).then(|| write(true)));
                }
                let is_deleted = held > 0 && !state.is_value(held);
                into.extend(is_deleted.then_some(Action::Forget { at, key }));
            }
        }
        for (from, to) in pairs(0..self.config.hosts) {
            into.extend((0..KEYS as u8).map(|key| Action::Send { from, to, key }));
            into.push(Action::Vouch { from, to });
        }
        into.extend((0..self.config.writers).map(|at| Action::Cover { at }));
    }

    fn apply(&mut self, action: Action) -> Result<(), String> {
        let state = &mut self.state;
        match action {
            Action::Write(write) => {
                state.writes[state.count as usize] = write;
                state.count += 1;
                self.store(write.writer, self.state.count);
            }
            Action::Forget { at, key } => {
                let host = &mut state.hosts[at as usize];
                host.forgotten = host.forgotten.max(std::mem::take(&mut host.held[key as usize]));
            }
            Action::Cover { at } => {
                state.hosts[at as usize].covered |= state.values(|_, write| write.writer == at);
            }
            Action::Send { from, to, key } => self.send(from, to, key)?,
            Action::Vouch { from, to } => self.vouch(from, to),
        }
        Ok(())
    }

    fn fingerprint(&self) -> u64 {
        fingerprint::of(self.state)
    }

    fn convergence_fingerprint(&self) -> u64 {
        self.fingerprint()
    }

    /// The hosts must end up gossiping the same writes, so that none is sent again.
    fn converge(&mut self) -> Result<(), String> {
        for _ in 0..4 {
            let gossiped = |at: u8| [0, 1].map(|key| self.state.hosts[at as usize].gossiped(key));
            if (1..self.config.hosts).all(|at| gossiped(at) == gossiped(0)) {
                return Ok(());
            }
            for (from, to) in pairs(0..self.config.hosts) {
                if (0..KEYS as u8).any(|key| self.send(from, to, key).is_err()) {
                    // The search reaches this violation too, and reports it with all its steps.
                    return Ok(());
                }
            }
        }
        Err("the hosts never stop sending".to_owned())
    }

    fn action_line(&self, action: Action) -> String {
        match action {
            Action::Write(Write { key, writer, is_delete }) => {
                let verb = if is_delete { "deletes" } else { "sets" };
                format!("{} {verb} {}", host_name(writer), key_name(key))
            }
            Action::Forget { at, key } => format!("{} forgets {}", host_name(at), key_name(key)),
            Action::Cover { at } => format!("{} covers its own values", host_name(at)),
            Action::Send { from, to, key } => {
                format!("{} sends {} to {}", host_name(from), key_name(key), host_name(to))
            }
            Action::Vouch { from, to } => {
                format!("{} offers its ledger to {}", host_name(from), host_name(to))
            }
        }
    }
}

//! The actions of the processes, and the checks.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use super::host::{HOSTS, Host, Rule, WRITERS};
use crate::search::{Divergence, Model};

/// No total of the model lasts until this time.
const END_OF_TIME: u8 = 8;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Action {
    Add(u8),
    Clear(u8),
    Tick(u8),
    Review(u8),
    /// The sender, the receiver, and the id to which the map belongs.
    SendMap(u8, u8, u8),
    SendPack(u8, u8, u8),
    Save(u8),
    /// A new process takes the id. It starts with nothing, the saved file, or the data directory.
    Kill(u8),
    Restore(u8),
    Close(u8),
}

/// The number of times that each action can still happen.
#[derive(Clone, Copy, Default, Hash)]
pub(crate) struct Budget {
    pub(crate) adds: u8,
    pub(crate) clears: u8,
    pub(crate) ticks: u8,
    pub(crate) saves: u8,
    pub(crate) restarts: u8,
}

#[derive(Clone, Copy, Hash)]
pub(crate) struct State {
    hosts: [Host; HOSTS],
    file: Option<(u8, Host)>,
    /// The adds that each running process has ever counted, or that a closed one has left it.
    seen: [u8; HOSTS],
    left: Budget,
}

/// One configuration of the model.
#[derive(Clone, Copy)]
pub(crate) struct Totals {
    pub(crate) name: &'static str,
    pub(crate) hosts: u8,
    pub(crate) budget: Budget,
    pub(crate) rule: Rule,
}

impl Totals {
    /// Whether a total may have ended, by a clear or by any clock.
    fn may_have_ended(&self, state: &State) -> bool {
        state.left.clears < self.budget.clears || state.hosts.iter().any(|host| host.clock >= 2)
    }

    fn restart(&self, state: &mut State, at: u8, file: &Host) {
        let process = self.hosts + self.budget.restarts - state.left.restarts;
        assert!(usize::from(process) < WRITERS);
        state.left.restarts -= 1;
        let host = &mut state.hosts[at as usize];
        *host = Host::start(at, process, host.clock, file);
    }

    /// Corrects the clocks, and lets the hosts gossip until nothing changes.
    fn heal(&self, hosts: &mut [Host]) -> Option<u32> {
        let now = hosts.iter().map(|host| host.clock).max()?;
        (0..8).find(|_| {
            let before = hosts.to_vec();
            for at in 0..hosts.len() {
                hosts[at].clock = now;
                for (from, of) in
                    (0..hosts.len()).flat_map(|a| (0..self.hosts).map(move |b| (a, b)))
                {
                    let peer = hosts[from];
                    hosts[at].take_map(of, &peer);
                    hosts[at].take_pack(of, &peer);
                }
                hosts[at].review(self.rule);
            }
            before == hosts
        })
    }

    fn is_lost_if_all_close(&self, state: &State) -> bool {
        let (hosts, mut next) = (&state.hosts[..self.hosts as usize], Host::default());
        for directory in hosts.iter().map(|host| host.close()) {
            (0..self.hosts).for_each(|of| next.take_pack(of, &directory));
        }
        hosts.iter().any(|host| host.own_adds() & !next.total(0) != 0)
    }

    fn problem(&self, state: &State, hosts: &[Host]) -> Option<String> {
        let (first, now) = (hosts[0], hosts[0].clock);
        let newcomer = Host::start(0, 0, now, &first);
        let differs = |host: &Host| (now..END_OF_TIME).any(|at| host.total(at) != first.total(at));
        let lost = state.seen.iter().fold(0, |all, seen| all | seen) & !first.total(now);
        let end = first.live(now).map(|share| share.end).min();
        if hosts.iter().chain([&newcomer]).any(differs) {
            Some("the hosts and a newcomer disagree".into())
        } else if lost != 0 && !self.may_have_ended(state) {
            Some("an add that a survivor has seen is lost".into())
        } else if !self.may_have_ended(state) && self.is_lost_if_all_close(state) {
            Some("a restart of all processes loses an add".into())
        } else {
            let is_split = first.live(now).any(|it| Some(it.start) < end && Some(it.end) > end);
            is_split.then(|| "a total ends in parts".into())
        }
    }
}

impl Model for Totals {
    type State = State;
    type Action = Action;

    fn name(&self) -> &'static str {
        self.name
    }

    fn start(&self) -> State {
        let hosts = [0, 1, 2].map(|id| Host::start(id, id, 0, &Host::default()));
        State { hosts, file: None, seen: [0; HOSTS], left: self.budget }
    }

    fn actions(&self, state: &State, into: &mut Vec<Action>) {
        let Budget { adds, clears, ticks, saves, restarts } = state.left;
        for at in 0..self.hosts {
            let restores = if state.file.is_some_and(|file| file.0 == at) { restarts } else { 0 };
            let limited = [
                (adds, Action::Add(at)),
                (clears, Action::Clear(at)),
                (ticks, Action::Tick(at)),
                (saves, Action::Save(at)),
                (restarts, Action::Kill(at)),
                (restarts, Action::Close(at)),
                (restores, Action::Restore(at)),
            ];
            into.extend(limited.iter().filter(|(left, _)| *left > 0).map(|(_, action)| *action));
            into.push(Action::Review(at));
            for (to, of) in (0..self.hosts).flat_map(|to| (0..self.hosts).map(move |of| (to, of))) {
                let both = [Action::SendMap(at, to, of), Action::SendPack(at, to, of)];
                into.extend(both.into_iter().filter(|_| to != at));
            }
        }
    }

    fn step(&self, state: &mut State, action: Action) -> Result<(), String> {
        let (before, State { hosts, left, file, seen }) = (*state, &mut *state);
        let peer = |at: u8| &before.hosts[at as usize];
        match action {
            Action::Add(at) => {
                left.adds -= 1;
                hosts[at as usize].add(1 << left.adds, self.rule);
            }
            Action::Clear(at) => {
                left.clears -= 1;
                hosts[at as usize].end_at(0, |_| true);
            }
            Action::Tick(at) => {
                left.ticks -= 1;
                hosts[at as usize].clock += 1;
            }
            Action::Review(at) => hosts[at as usize].review(self.rule),
            Action::SendMap(from, to, of) => hosts[to as usize].take_map(of, peer(from)),
            Action::SendPack(from, to, of) => hosts[to as usize].take_pack(of, peer(from)),
            Action::Save(at) => (left.saves, *file) = (left.saves - 1, Some((at, *peer(at)))),
            Action::Kill(at) | Action::Restore(at) => {
                seen[at as usize] = 0;
                let file = file.filter(|_| matches!(action, Action::Restore(_)));
                self.restart(state, at, &file.unwrap_or_default().1);
            }
            Action::Close(at) => {
                seen[at as usize] = peer(at).own_adds();
                self.restart(state, at, &peer(at).close());
            }
        }
        for (at, host) in state.hosts.into_iter().enumerate() {
            let total = host.total(host.clock);
            if total != host.live(host.clock).fold(0, |all, share| all | share.adds) {
                return Err("an add counts twice".into());
            }
            if state.seen[at] & !total != 0 && !self.may_have_ended(state) {
                return Err("a total falls".into());
            }
            state.seen[at] |= total;
        }
        Ok(())
    }

    fn fingerprint(&self, state: &State) -> u64 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(state)
    }

    fn convergence_fingerprint(&self, state: &State) -> u64 {
        self.fingerprint(&State { file: None, ..*state })
    }

    fn converge(&self, state: &State) -> Result<u32, Box<Divergence<State>>> {
        let mut end = *state;
        let hosts = &mut end.hosts[..self.hosts as usize];
        let rounds = self.heal(hosts).ok_or_else(|| "the hosts never stop writing".to_owned());
        let result = rounds.and_then(|rounds| self.problem(state, hosts).map_or(Ok(rounds), Err));
        result.map_err(|why| Box::new(Divergence { why, end }))
    }
}

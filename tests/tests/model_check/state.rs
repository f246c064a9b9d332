//! The state of the model of copies, and the effect of each action on it. The state consists of the
//! owner (W in traces), a few hosts with copies of its map, and the messages in flight.

use std::ops::Range;

use crate::actions::{Action, Config, Counts};
use crate::guards::{Guard, Rules};
use crate::invariants::{self, Disappeared, History, Op};
use crate::replica::{KEYS, Replica};
use crate::requests::{Reading, Request, proven, read, want};
use crate::rules::{Delta, Width, answer, receive};

/// The maximum number of hosts. Host 0 is the owner, and only host 1 evicts it.
pub(crate) const HOSTS: usize = 4;
/// The maximum number of messages in flight.
pub(crate) const MAX_IN_FLIGHT: usize = 2;
/// The number of generations, with 0 for "unknown".
pub(crate) const GENERATIONS: usize = 7;
/// The number of versions, with 0 for "nothing".
pub(crate) const VERSIONS: usize = 8;
/// The maximum number of evictions.
pub(crate) const EVICTIONS: usize = 2;
/// The owner's initial generation. Generation 1 is reserved for `Action::SetBack`.
const FIRST_GENERATION: u8 = 2;

/// A message. While in flight, it can arrive any number of times, in any order, or never.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) enum Message {
    /// No message, or a free slot.
    #[default]
    None,
    /// A request from host `.0`. Any other host can answer it.
    Request(u8, Request),
    /// A delta for host `.0`.
    Delta(u8, Delta),
    /// An eviction entry for host `.0`. The field `.1` is an index into `State::evictions`.
    Eviction(u8, u8),
}

/// The hosts and the network, plus the history that the invariants need.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct State<'a> {
    /// Each host's copy of the owner's map. Index 0 is the original.
    pub(crate) copies: [Replica; HOSTS],
    /// For each host, the number of entries of `evictions` that it has received.
    pub(crate) evictions_received: [u8; HOSTS],
    /// The generations that host 1 has evicted, in order. They are the entries of its own map.
    pub(crate) evictions: [u8; EVICTIONS],
    /// Whether the owner is alive.
    pub(crate) alive: bool,
    pub(crate) in_flight: [Message; MAX_IN_FLIGHT],
    /// The remaining number of actions of each kind.
    pub(crate) counts: Counts,
    pub(crate) history: History,
    /// For each host, the keys that have disappeared from its copy.
    pub(crate) disappeared: [Disappeared; HOSTS],
    pub(crate) config: &'a Config,
    pub(crate) rules: Rules,
}

impl<'a> State<'a> {
    /// Creates the initial state, in which the owner has not written anything.
    pub(crate) fn new(config: &'a Config, rules: Rules) -> Self {
        assert!(config.readings.iter().all(|it| it.form() == config.form()), "mixed forms");
        let mut copies = [Replica::default(); HOSTS];
        copies[0] = Replica::new(FIRST_GENERATION);
        State {
            copies,
            evictions_received: [0; HOSTS],
            evictions: [0; EVICTIONS],
            alive: true,
            in_flight: [Message::None; MAX_IN_FLIGHT],
            counts: config.counts,
            history: History::new(FIRST_GENERATION),
            disappeared: [[0; KEYS]; HOSTS],
            config,
            rules,
        }
    }

    /// Returns the hosts that are alive.
    pub(crate) fn living(&self) -> Range<u8> {
        u8::from(!self.alive)..self.config.hosts as u8
    }

    /// Returns the place for a further message in flight, if there is one.
    pub(crate) fn free_slot(&self) -> Option<usize> {
        self.in_flight[..self.config.late].iter().position(|message| *message == Message::None)
    }

    /// Returns the message that an action sends or delivers.
    pub(crate) fn message(&self, action: Action) -> Message {
        match action {
            Action::Update(from, to, discovery, width)
            | Action::UpdateLate(from, to, discovery, width) => {
                let reading = discovery.reading;
                if !discovery.wants {
                    return self.answer(from, to, &self.describe(to), reading, width);
                }
                match self.want(to, &self.describe(from), reading) {
                    Message::Request(_, want) => {
                        self.answer(from, to, &want, Reading::Exact, width)
                    }
                    _ => Message::None,
                }
            }
            Action::Answer(at, from, reading, width)
            | Action::AnswerLate(at, from, reading, width) => match &self.in_flight[at as usize] {
                Message::Request(of, request) => self.answer(from, *of, request, reading, width),
                _ => Message::None,
            },
            Action::Entry(_, to) | Action::EntryLate(_, to) => {
                Message::Eviction(to, self.evictions_received[to as usize])
            }
            Action::Describe(of) => Message::Request(of, self.describe(of)),
            Action::WantFrom(host, of, reading) => self.want(host, &self.describe(of), reading),
            Action::Want(at, host, reading) => match &self.in_flight[at as usize] {
                Message::Request(_, request) => self.want(host, request, reading),
                _ => Message::None,
            },
            Action::Deliver(at, to) => match self.in_flight[at as usize] {
                Message::Delta(_, delta) => Message::Delta(to, delta),
                Message::Eviction(_, number) => Message::Eviction(to, number),
                other => other,
            },
            _ => Message::None,
        }
    }

    /// Returns the digest or sketch of `host`.
    pub(crate) fn describe(&self, host: u8) -> Request {
        Request::of(host, &self.copies[host as usize], self.config.form(), self.rules)
    }

    /// Returns the want with which `host` replies to a request, or `Message::None`.
    pub(crate) fn want(&self, host: u8, request: &Request, reading: Reading) -> Message {
        let copy = &self.copies[host as usize];
        let theirs = read(copy, request, reading, self.rules);
        let wanted = theirs.and_then(|theirs| want(host, copy, &theirs, self.rules));
        wanted.map_or(Message::None, |wanted| Message::Request(host, wanted))
    }

    /// Returns the delta with which `from` answers a request of `to`, or `Message::None`.
    pub(crate) fn answer(
        &self,
        from: u8,
        to: u8,
        request: &Request,
        reading: Reading,
        width: Width,
    ) -> Message {
        let copy = &self.copies[from as usize];
        let theirs = read(copy, request, reading, self.rules);
        let delta = theirs.and_then(|theirs| answer(copy, &theirs, width, self.rules));
        delta.map_or(Message::None, |delta| Message::Delta(to, delta))
    }

    /// Returns the request that the owner decodes during `action`, if any.
    fn read_by_owner(&self, action: Action) -> Option<(Request, Reading)> {
        match action {
            Action::Update(from, to, discovery, _) | Action::UpdateLate(from, to, discovery, _) => {
                let (reader, other) = if discovery.wants { (to, from) } else { (from, to) };
                (reader == 0).then(|| (self.describe(other), discovery.reading))
            }
            Action::WantFrom(0, of, reading) => Some((self.describe(of), reading)),
            Action::Answer(at, 0, reading, _)
            | Action::AnswerLate(at, 0, reading, _)
            | Action::Want(at, 0, reading) => match self.in_flight[at as usize] {
                Message::Request(_, request) => Some((request, reading)),
                _ => None,
            },
            _ => None,
        }
    }

    /// Lets the owner check a request for a conflict, after it has answered the request.
    pub(crate) fn learn(&mut self, request: &Request, reading: Reading) -> Result<(), String> {
        match read(&self.copies[0], request, reading, self.rules) {
            Some(theirs) if self.rules.has(Guard::RequestsRevealConflicts) => {
                self.check_conflict(proven(request, &theirs, reading, self.rules))
            }
            _ => Ok(()),
        }
    }

    /// Applies an action. Returns an error if that violates an invariant.
    pub(crate) fn step(&mut self, action: Action) -> Result<(), String> {
        // As in the library, the answer is built before the owner checks for a conflict.
        let message = self.message(action);
        if let Some((request, reading)) = self.read_by_owner(action) {
            self.learn(&request, reading)?;
        }
        match action {
            Action::Update(..) | Action::Entry(..) | Action::Answer(..) | Action::Deliver(..) => {
                return self.arrive(&message);
            }
            Action::UpdateLate(..)
            | Action::EntryLate(..)
            | Action::Describe(..)
            | Action::WantFrom(..) => {
                if !self.in_flight.contains(&message) {
                    self.in_flight[self.free_slot().expect("a free message slot")] = message;
                }
            }
            Action::AnswerLate(at, ..) | Action::Want(at, ..) => {
                if message != Message::None && !self.in_flight.contains(&message) {
                    self.in_flight[at as usize] = message;
                }
            }
            Action::Lose(at) => self.in_flight[at as usize] = Message::None,
            Action::GiveUp(host) => self.copies[host as usize].fragment = 0,
            Action::Evict => return self.evict(),
            Action::Restart => {
                self.counts.restarts -= 1;
                self.restart(self.history.newest() + 1);
            }
            Action::SetBack => {
                self.counts.setbacks -= 1;
                self.restart(FIRST_GENERATION - 1);
            }
            Action::Forget(host) => {
                self.counts.forgets -= 1;
                self.copies[host as usize] = Replica::default();
                self.evictions_received[host as usize] = 0;
                self.disappeared[host as usize] = Disappeared::default();
            }
            Action::Die => {
                self.counts.deaths -= 1;
                self.alive = false;
            }
            Action::Set(key) => {
                self.counts.sets -= 1;
                self.copies[0].write(key.into(), false);
                self.record(Op::Set(key));
            }
            Action::Delete(key) => {
                self.counts.deletes -= 1;
                self.copies[0].write(key.into(), true);
                self.record(Op::Delete(key));
            }
            Action::Compact(up_to) => {
                self.counts.compacts -= 1;
                self.copies[0].compact(up_to);
                self.record(Op::Compact(up_to));
            }
            Action::Leave => {
                self.counts.leaves -= 1;
                self.copies[0].leave(self.copies[0].max_version + 1);
                self.record(Op::Leave);
            }
        }
        Ok(())
    }

    /// Records the operation that has produced the owner's last version.
    fn record(&mut self, op: Op) {
        let own = &self.copies[0];
        self.history.record(own.generation, own.max_version, op);
    }

    fn restart(&mut self, generation: u8) {
        self.alive = true;
        self.copies[0] = Replica::new(generation);
        self.evictions_received[0] = 0;
        self.history.start(generation);
    }

    /// Lets host 1 evict the generation of its copy.
    fn evict(&mut self) -> Result<(), String> {
        let copy = self.copies[1];
        if copy.generation == 0 || copy.evicted || copy.left {
            return Ok(());
        }
        self.counts.evictions -= 1;
        self.evictions[self.evictions_received[1] as usize] = copy.generation;
        self.evictions_received[1] += 1;
        self.replace(1, Replica::evicted(copy.generation))
    }

    /// Delivers a message to its receiver.
    pub(crate) fn arrive(&mut self, message: &Message) -> Result<(), String> {
        let (to, delta) = match message {
            Message::None | Message::Request(..) => return Ok(()),
            Message::Delta(to, delta) => (*to as usize, *delta),
            Message::Eviction(to, number) => {
                let to = *to as usize;
                if *number > self.evictions_received[to] {
                    return Ok(());
                }
                self.evictions_received[to] = self.evictions_received[to].max(number + 1);
                let generation = self.evictions[*number as usize];
                (to, Delta { generation, evicted: true, ..Delta::default() })
            }
        };
        if to == 0 && self.rules.has(Guard::OwnStateIsRefused) {
            return self.check_conflict(delta.reaches(self.rules));
        }
        let mut copy = self.copies[to];
        receive(&mut copy, &delta, self.rules);
        self.replace(to, copy)
    }

    /// Handles proof that a peer holds the owner's map at the generation and version `proven`. If
    /// that is ahead of the owner, the owner takes a higher generation and keeps its map.
    fn check_conflict(&mut self, proven: (u8, u8)) -> Result<(), String> {
        let own = self.copies[0];
        if proven <= own.reached() {
            return Ok(());
        }
        if !self.history.has_reached(proven) {
            let (generation, version) = proven;
            return Err(format!(
                "invariant 9: W is told of generation {generation} max {version}, never written"
            ));
        }
        let next = proven.0 + 1;
        let unused = next.max(self.history.newest() + 1);
        let next = if self.rules.has(Guard::GenerationsAreNew) { unused } else { next };
        self.history.raise(own.generation, next);
        self.copies[0].generation = next;
        Ok(())
    }

    fn replace(&mut self, host: usize, copy: Replica) -> Result<(), String> {
        let before = self.copies[host];
        if before == copy {
            return Ok(());
        }
        self.copies[host] = copy;
        if host == 0 {
            return Err("invariant 7: a peer changes the map of W".to_owned());
        }
        invariants::check(&before, &copy, &self.history, &mut self.disappeared[host])
    }
}

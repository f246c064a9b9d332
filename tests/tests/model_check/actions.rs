//! The actions of the model, and the configuration that bounds them.
//!
//! A *late* message is not delivered when it is sent. It stays in flight, where further actions can
//! deliver it any number of times, or lose it.

use crate::replica::KEYS;
use crate::requests::{Form, Reading};
use crate::rules::Width;
use crate::state::{Message, State};

/// The remaining number of actions of each kind. Actions of the network are unlimited.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Counts {
    /// The owner sets a key.
    pub(crate) sets: u8,
    /// The owner deletes a key.
    pub(crate) deletes: u8,
    /// The owner compacts its map.
    pub(crate) compacts: u8,
    /// The owner restarts without its state, in a higher generation.
    pub(crate) restarts: u8,
    /// The owner restarts without its state, in a lower generation because its clock was set back.
    pub(crate) setbacks: u8,
    /// The owner leaves.
    pub(crate) leaves: u8,
    /// The owner dies. A restart brings it back.
    pub(crate) deaths: u8,
    /// Host 1 evicts the owner.
    pub(crate) evictions: u8,
    /// A host other than the owner restarts without its state.
    pub(crate) forgets: u8,
}

impl Counts {
    /// Allows only actions of the network.
    pub(crate) const NONE: Counts = Counts {
        sets: 0,
        deletes: 0,
        compacts: 0,
        restarts: 0,
        setbacks: 0,
        leaves: 0,
        deaths: 0,
        evictions: 0,
        forgets: 0,
    };
}

/// The bounds and the initial state of one search.
#[derive(PartialEq, Debug)]
pub(crate) struct Config {
    /// The number of hosts, including the owner.
    pub(crate) hosts: usize,
    /// The maximum number of messages in flight.
    pub(crate) late: usize,
    /// The possible outcomes of decoding a request. All are for digests, or all for sketches.
    pub(crate) readings: &'static [Reading],
    /// Whether sending a want is an action. The convergence check always uses wants.
    pub(crate) wants: bool,
    /// Whether requests can be late. Otherwise only deltas can.
    pub(crate) late_requests: bool,
    /// Whether a message can be delivered to the wrong host.
    pub(crate) misdelivery: bool,
    /// The possible sizes of a delta.
    pub(crate) widths: &'static [Width],
    pub(crate) counts: Counts,
    /// Actions that are applied before the search starts.
    pub(crate) prelude: &'static [Action],
}

impl Config {
    /// Returns whether the hosts describe their copies with digests or with sketches.
    pub(crate) fn form(&self) -> Form {
        self.readings[0].form()
    }
}

/// The way in which the sender of a delta learns which updates the receiver lacks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Discovery {
    /// The outcome of decoding the digest or sketch.
    pub(crate) reading: Reading,
    /// If true, the receiver decodes the sender's digest or sketch and replies with a want.
    /// Otherwise the sender decodes the receiver's.
    pub(crate) wants: bool,
}

impl Discovery {
    /// The host that lacks updates sends a digest.
    pub(crate) const DIGEST: Discovery = Discovery { reading: Reading::Exact, wants: false };
}

/// One step of the model. Hosts, keys and messages in flight are identified by their index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Action {
    /// The owner sets a key.
    Set(u8),
    /// The owner deletes a key.
    Delete(u8),
    /// The owner compacts its map up to a version.
    Compact(u8),
    /// The owner leaves.
    Leave,
    /// The owner restarts without its state, in a higher generation.
    Restart,
    /// The owner restarts without its state, in a lower generation.
    SetBack,
    /// The owner dies.
    Die,
    /// Host 1 evicts the owner.
    Evict,
    /// The given host restarts without its copies.
    Forget(u8),
    /// Host `.0` sends host `.1` a delta with updates that `.1` lacks. The delta arrives at once.
    Update(u8, u8, Discovery, Width),
    /// Like `Update`, but the delta stays in flight.
    UpdateLate(u8, u8, Discovery, Width),
    /// Host `.0` sends host `.1` the next eviction entry from the map of host 1.
    Entry(u8, u8),
    /// Like `Entry`, but the entry stays in flight.
    EntryLate(u8, u8),
    /// The given host sends a digest or sketch, which stays in flight.
    Describe(u8),
    /// Host `.0` decodes a digest or sketch of host `.1`, and sends a want that stays in flight.
    WantFrom(u8, u8, Reading),
    /// Host `.1` answers the in-flight request `.0` with a delta, which arrives at once.
    Answer(u8, u8, Reading, Width),
    /// Like `Answer`, but the delta stays in flight, in place of the request.
    AnswerLate(u8, u8, Reading, Width),
    /// Host `.1` answers the in-flight request `.0` with a want, which replaces that request.
    Want(u8, u8, Reading),
    /// The in-flight message `.0` arrives at host `.1`. It stays in flight and can arrive again.
    Deliver(u8, u8),
    /// The given in-flight message is lost.
    Lose(u8),
    /// The given host discards a partly received update.
    GiveUp(u8),
}

impl State<'_> {
    /// Appends all actions that are possible in this state. Some may have no effect.
    pub(crate) fn possible_actions(&self, into: &mut Vec<Action>) {
        self.actions_of_the_owner(into);
        if self.counts.evictions > 0 {
            into.push(Action::Evict);
        }
        for to in self.living() {
            if self.copies[to as usize].fragment > 0 {
                into.push(Action::GiveUp(to));
            }
            if self.free_slot().is_some()
                && self.config.late_requests
                && (to > 0 || self.config.wants)
            {
                into.push(Action::Describe(to));
            }
            for from in self.living().filter(|from| *from != to) {
                self.actions_of_a_pair(from, to, into);
            }
        }
        if self.counts.forgets > 0 {
            let first = if self.config.counts.evictions > 0 { 2 } else { 1 };
            into.extend((first..self.living().end).map(Action::Forget));
        }
        for at in 0..self.config.late as u8 {
            self.actions_of_a_message(at, into);
        }
    }

    fn actions_of_a_pair(&self, from: u8, to: u8, into: &mut Vec<Action>) {
        for &reading in self.config.readings {
            self.updates(from, to, Discovery { reading, wants: false }, into);
            if self.config.wants {
                self.updates(from, to, Discovery { reading, wants: true }, into);
            }
        }
        if self.evictions_received[from as usize] > self.evictions_received[to as usize] {
            into.push(Action::Entry(from, to));
            if self.free_slot().is_some() {
                into.push(Action::EntryLate(from, to));
            }
        }
    }

    fn updates(&self, from: u8, to: u8, discovery: Discovery, into: &mut Vec<Action>) {
        let (reader, of) = if discovery.wants { (to, from) } else { (from, to) };
        if !self.is_distinct(discovery.reading, reader, self.copies[of as usize].numbers()) {
            return;
        }
        for width in self.config.widths {
            into.push(Action::Update(from, to, discovery, *width));
            if self.free_slot().is_some() {
                into.push(Action::UpdateLate(from, to, discovery, *width));
            }
        }
        if self.free_slot().is_some() && self.config.late_requests && discovery.wants {
            into.push(Action::WantFrom(to, from, discovery.reading));
        }
    }

    fn actions_of_a_message(&self, at: u8, into: &mut Vec<Action>) {
        match &self.in_flight[at as usize] {
            Message::None => return,
            Message::Request(of, request) => {
                let is_want = request.form == Form::Want;
                let readings = if is_want { &[Reading::Exact] } else { self.config.readings };
                for from in self.living().filter(|from| from != of) {
                    for &reading in readings {
                        if !self.is_distinct(reading, from, request.reached) {
                            continue;
                        }
                        for width in self.config.widths {
                            into.push(Action::Answer(at, from, reading, *width));
                            into.push(Action::AnswerLate(at, from, reading, *width));
                        }
                        if self.config.wants && !is_want {
                            into.push(Action::Want(at, from, reading));
                        }
                    }
                }
            }
            Message::Delta(to, _) | Message::Eviction(to, _) => {
                let hosts = self.living().filter(|host| host == to || self.config.misdelivery);
                into.extend(hosts.map(|host| Action::Deliver(at, host)));
            }
        }
        into.push(Action::Lose(at));
    }

    fn is_distinct(&self, reading: Reading, reader: u8, theirs: (u8, u8)) -> bool {
        reading.is_distinct(reader, self.copies[reader as usize].numbers(), theirs)
    }

    fn actions_of_the_owner(&self, into: &mut Vec<Action>) {
        let own = &self.copies[0];
        if self.counts.restarts > 0 {
            into.push(Action::Restart);
        }
        if self.counts.setbacks > 0 {
            into.push(Action::SetBack);
        }
        if self.alive && self.counts.deaths > 0 {
            into.push(Action::Die);
        }
        if !self.alive || own.left {
            return;
        }
        if self.counts.leaves > 0 {
            into.push(Action::Leave);
        }
        for key in 0..KEYS {
            // Symmetry reduction: keys are interchangeable, so key 0 is always set first.
            let is_first = key == 0 || self.history.has_set_first(own.generation);
            if self.counts.sets > 0 && is_first {
                into.push(Action::Set(key as u8));
            }
            if self.counts.deletes > 0 && own.shown(key) > 0 {
                into.push(Action::Delete(key as u8));
            }
        }
        if self.counts.compacts > 0 {
            into.extend((own.gc_version + 1..=own.max_version).map(Action::Compact));
        }
    }
}

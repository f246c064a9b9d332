//! A deterministic simulation of hosts with their disks, their clocks and a faulty network.
//!
//! A test does three things:
//!
//! 1. It creates a [`World`], chooses [`checkers`], and adds hosts.
//! 2. It runs a random [`Schedule`] of [`steps`], or calls the methods of the world as a script.
//!    The world reports each [`Event`] to the checkers, which panic if a rule is broken.
//! 3. It calls [`World::finish`], which stops the faults and runs the final checks.
//!
//! Hosts are identified by their index, which is usually named `at`.

mod call;
pub mod checkers;
pub mod gossipers;
mod host;
mod interleave;
pub mod lives;
mod machine;
pub mod messages;
mod network;
mod oracle;
mod schedule;
pub mod steps;
mod streams;
pub mod totals;
mod workload;

use std::collections::BTreeMap;
use std::mem;
use std::ops::{Index, IndexMut, Range};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::{Answer, Error, Host, Message, ReaderId, View};

pub use call::{Call, Map, Op, map_of};
pub use host::AnyHost;
pub use machine::{Machine, Source, Spec, Storage};
pub use network::Packet;
pub use schedule::{Schedule, Step};
pub use workload::{Workload, pick, pick_weighted, random_config};

use crate::seeds::Coverage;

/// Checks one property of a world, and panics if it does not hold.
pub trait Checker {
    /// Checks an event at the host `at`. Events that this method causes are not reported.
    fn observe(&mut self, _world: &mut World, _at: usize, _event: Event<'_>) {}

    /// Checks the end of a run. The other checkers observe the events that this method causes.
    fn finish(&mut self, _world: &mut World) {}
}

/// An event at one host.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// A process has started. After a restart, the second field is the host that it replaces.
    Started(Source, Option<&'a AnyHost>),
    /// A snapshot of the host was taken, for a later restart from [`Source::Snapshot`].
    SnapshotTaken,
    /// A corrupted copy of the host's file was opened without an error, with this result.
    OpenedCorrupted(&'a AnyHost),
    /// The program is about to call the host.
    Calling(&'a Call),
    /// A call has returned.
    Called(&'a Call, &'a Result<u64, plasmid::Error>),
    /// The program has read a page of the change feed.
    PageRead,
    /// The host has created a datagram with this budget.
    Sent(&'a Packet, usize),
    /// The host is about to receive a datagram, with this budget for the answer.
    Receiving(&'a Packet, usize),
    /// The host has handled a datagram, with this budget for the answer.
    Received(&'a Packet, usize, &'a Result<Answer, Error>),
    /// The program has called the gossiper of the host, to pass it this datagram or to transmit.
    Gossiped(Option<&'a Packet>),
    /// The host has had a round with a twin: another process with the same id.
    MetTwin,
    /// A stream was opened on which the host receives updates: (stream number, peer).
    Connected(u64, usize),
    /// The host has read from a stream, and has written these bytes with this size limit.
    Streamed(&'a [u8], usize),
    /// The host has received the last updates of a round on a stream: (stream number, peer).
    RoundCompleted(u64, usize),
    /// The program has started a reader of the messages with this prefix.
    ReaderOpened(ReaderId, &'a [u8]),
    /// The program has ended a reader.
    ReaderClosed(ReaderId),
    /// A reader has taken a message or a gap.
    Taken(ReaderId, &'a Message),
    /// All hosts are in sync, and their readers have taken everything. See [`lives::settle`].
    Settled,
}

impl Event<'_> {
    /// Whether the state of the host may have changed since its previous event.
    pub fn may_change_state(self) -> bool {
        use Event::{Called, Gossiped, MetTwin, Received, Started, Streamed};
        matches!(
            self,
            Started(..) | Called(..) | Received(.., Ok(_)) | Gossiped(_) | MetTwin | Streamed(..)
        )
    }
}

/// Hosts and their environment. The same seed and the same calls give the same run.
///
/// `world[at]` gives a script direct access to a host in memory, unobserved by the checkers.
#[derive(Default)]
pub struct World {
    /// One machine for each host.
    pub machines: Vec<Machine>,
    /// The datagrams in flight, in no particular order.
    pub packets: Vec<Packet>,
    /// The source of all random choices.
    pub rng: Rng,
    /// The true time, in milliseconds since 1970. A host sees it only when it ticks.
    pub now_ms: u64,
    /// The distributions of keys, values and budgets.
    pub workload: Workload,
    /// The counts of rare situations in this run.
    pub coverage: Coverage,
    connections: Vec<streams::Connection>,
    checkers: Vec<Box<dyn Checker>>,
    /// The seed of the run.
    pub seed: u64,
    /// The last number that was assigned to a process or a stream.
    serial: u64,
    /// The number of messages that the programs have tried to send.
    posts: u64,
    /// The number of adds that the programs have tried, by the name of the total.
    adds: BTreeMap<&'static str, u32>,
    prints_events: bool,
}

impl World {
    /// Creates a world without hosts, with [`checkers::Budgets`] and [`checkers::Refusals`].
    pub fn new(seed: u64) -> World {
        let mut world = World { rng: Rng::with_seed(seed), seed, ..World::default() };
        world.check(checkers::Budgets).check(checkers::Refusals::default());
        world
    }

    /// Adds a checker. Call this before adding hosts, so that the checker observes their start.
    pub fn check(&mut self, checker: impl Checker + 'static) -> &mut World {
        self.checkers.push(Box::new(checker));
        self
    }

    /// Ends all isolation, and runs the final checks in the order in which they were added.
    pub fn finish(mut self) -> Coverage {
        self.isolate(None);
        for index in 0..self.checkers.len() {
            let mut checker = self.checkers.remove(index);
            checker.finish(&mut self);
            self.checkers.insert(index, checker);
        }
        self.coverage
    }

    fn report(&mut self, at: usize, event: Event<'_>) {
        match event {
            _ if !self.prints_events => {}
            Event::Calling(_) | Event::Received(..) => {}
            Event::Called(call, result) => {
                println!("{at}: {:.80} -> {result:?}", format!("{call:?}"))
            }
            _ => println!("{at}: {:.100}", format!("{event:?}")),
        }
        let mut checkers = mem::take(&mut self.checkers);
        checkers.iter_mut().for_each(|checker| checker.observe(self, at, event));
        self.checkers = checkers;
    }

    /// Increments the coverage counter of a situation.
    pub fn count(&mut self, situation: &'static str) {
        *self.coverage.entry(situation).or_default() += 1;
    }

    /// The indices of all hosts.
    pub fn all(&self) -> Range<usize> {
        0..self.machines.len()
    }

    /// All hosts. They must be in memory.
    pub fn hosts(&self) -> impl Iterator<Item = &Host> {
        self.all().map(|at| &self[at])
    }

    /// Like [`hosts`](World::hosts), but mutable.
    pub fn hosts_mut(&mut self) -> impl Iterator<Item = &mut Host> {
        self.machines.iter_mut().map(|machine| machine.host.in_memory())
    }

    /// The current state of a host.
    pub fn view(&self, at: usize) -> View {
        self.machines[at].host.view()
    }

    /// Calls a host, and leaves the result to the checkers.
    pub fn call(&mut self, at: usize, call: Call) {
        let _ = self.try_call(at, call);
    }

    /// Calls a host, and returns the result.
    pub fn try_call(&mut self, at: usize, call: Call) -> Result<u64, plasmid::Error> {
        self.report(at, Event::Calling(&call));
        let result = self.machines[at].host.call(&call);
        self.report(at, Event::Called(&call, &result));
        result
    }

    /// Passes the time of its machine's clock to a host. Does nothing if there is no clock.
    pub fn tick(&mut self, at: usize) {
        if let Some(skew_ms) = self.machines[at].spec.clock_skew_ms {
            let now_ms = self.now_ms.saturating_add_signed(skew_ms);
            self.call(at, Call::Tick(Duration::from_millis(now_ms)));
        }
    }

    /// Advances the time, and ticks all hosts.
    pub fn advance(&mut self, ms: u64) {
        self.now_ms += ms;
        self.all().for_each(|at| self.tick(at));
    }
}

impl Index<usize> for World {
    type Output = Host;

    fn index(&self, at: usize) -> &Host {
        let AnyHost::Memory(host) = &self.machines[at].host else { panic!("{at} has a file") };
        host
    }
}

impl IndexMut<usize> for World {
    fn index_mut(&mut self, at: usize) -> &mut Host {
        self.machines[at].host.in_memory()
    }
}

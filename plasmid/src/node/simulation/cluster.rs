//! The simulated cluster and its queue of events. Throughout the simulation, a parameter `at` is
//! the index of a node.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

use crate::host::Host;
use crate::node::card::place::Place;
use crate::node::engine::Purpose;
use crate::node::engine::io::{Ends, Job, LinkId};
use crate::node::options::NodeOptions;
use crate::node::seeds::{FIRST_PORT, Seed};
use crate::node::simulation::network::Network;
use crate::node::simulation::process::{Node, SharedRing, Socket};
use crate::sys::fake_disk::FakeDisk;

/// The number of seed nodes. They have the lowest indices.
pub(super) const SEEDS: usize = 3;

/// The wall-clock time at which a simulation starts.
const EPOCH: Duration = Duration::from_secs(1_800_000_000);

/// The time that a healthy disk takes for a job.
pub(super) const DISK_TIME: Duration = Duration::from_millis(5);

/// Something that happens to a node.
#[derive(Debug)]
pub(super) enum Happening {
    /// A process starts or restarts.
    Start,
    /// The sender of this socket tries to deliver its oldest segment.
    Deliver(Socket),
    /// Something happens within the process that has this number, unless it has ended.
    In(u64, Task),
}

/// Something that happens within a process. It waits while the process is paused.
#[derive(Debug)]
pub(super) enum Task {
    /// A deadline of the engine has come.
    Wake,
    /// The disk has done a job.
    Store(Job),
    /// The program writes the current time to one of its own keys, or to a shared key.
    Write {
        is_shared: bool,
    },
    /// TCP repeats the first packet of a handshake.
    Retry(LinkId, SocketAddr),
    /// A connection attempt has reached the process with this number at this node.
    Connected(LinkId, Ends, (usize, u64)),
    Refused(LinkId),
    /// This node asks for the ring with this number.
    Knock(usize, u64),
    Mapped(SharedRing),
    Bell,
    Drained,
    Unblocked(LinkId),
    LookedUp(Seed),
}

/// The observations that tests check.
#[derive(Debug, Default)]
pub(super) struct Record {
    /// Whether programs follow the changes of their nodes. Only then are changes recorded.
    pub(super) is_following: bool,
    /// The ids of the members that any node has marked as failed.
    pub(super) failed: BTreeSet<Vec<u8>>,
    /// Each time that a node has shown a member as failed: when, who, and about whom.
    pub(super) accusations: Vec<(Duration, usize, Vec<u8>)>,
    /// The nodes whose delays do not count.
    pub(super) ignored: Vec<usize>,
    /// The time from each write until each other node had it.
    pub(super) latencies: Vec<Duration>,
    /// The number of times that any written value was sent.
    pub(super) copies: usize,
    /// Likewise for each sender and receiver, and for each sender and value.
    pub(super) copies_between: BTreeMap<(usize, usize), usize>,
    pub(super) copies_of: BTreeMap<(usize, Vec<u8>), usize>,
    /// A hash of all bytes that were sent, and of their times.
    pub(super) fingerprint: u64,
}

/// The simulated nodes, their network and the pending events. `C` is a connection.
pub(super) struct World<C> {
    pub(super) now: Duration,
    pub(super) rng: Rng,
    pub(super) network: Network,
    pub(super) nodes: Vec<Node>,
    pub(super) connections: BTreeMap<u64, C>,
    pub(super) record: Record,
    /// The number of nodes on each machine.
    pub(super) per_machine: usize,
    /// The pending events with their nodes, ordered by time and then by insertion.
    pub(super) queue: BTreeMap<(Duration, u64), (usize, Happening)>,
    /// The counter from which events, connections and processes get unique numbers.
    last_number: u64,
}

impl<C> World<C> {
    /// Creates `count` nodes, which start within the first 100 ms. Odd-numbered ones have a file.
    pub(super) fn new(count: usize, per_machine: usize, seed: u64) -> Self {
        let node = |at: usize| Node {
            id: format!("node-{at}").into_bytes(),
            has_default_id: false,
            purpose: Purpose::Member,
            config: NodeOptions::default().config,
            failure_timeout: None,
            max_inbound: 512,
            machine: at / per_machine,
            place: Place {
                shares_memory: true,
                ..Place::on(format!("{seed} {}", at / per_machine).as_bytes())
            },
            is_confined: false,
            setbacks: Vec::new(),
            port: Some(FIRST_PORT + (at % per_machine) as u16),
            can_borrow: false,
            spans_machines: count > per_machine,
            seeds: vec![Seed::Name("seeds".into(), FIRST_PORT)],
            disk: (at % 2 == 1).then(FakeDisk::default),
            dir: None,
            disk_time: DISK_TIME,
            ending: None,
            former: Vec::new(),
            is_powered_off: false,
            process: None,
        };
        let mut rng = Rng::with_seed(seed);
        let mut world = World {
            now: Duration::ZERO,
            network: Network::new(count.div_ceil(per_machine)),
            nodes: (0..count).map(node).collect(),
            connections: BTreeMap::new(),
            record: Record::default(),
            per_machine,
            queue: BTreeMap::new(),
            // Processes seed their random numbers with their own numbers.
            last_number: rng.u64(..1 << 60),
            rng,
        };
        for at in 0..count {
            let start = Duration::from_millis(world.rng.u64(..100));
            world.schedule(start, at, Happening::Start);
        }
        world
    }

    pub(super) fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub(super) fn schedule(&mut self, after: Duration, at: usize, happening: Happening) {
        let number = self.next_number();
        self.queue.insert((self.now + after, number), (at, happening));
    }

    /// Schedules a task for the current process of a node.
    pub(super) fn schedule_task(&mut self, after: Duration, at: usize, task: Task) {
        if let Some(process) = &self.nodes[at].process {
            self.schedule(after, at, Happening::In(process.number, task));
        }
    }

    /// The time by the clock of a node's machine.
    pub(super) fn wall_clock(&self, at: usize) -> Duration {
        let error = self.network.machines[self.nodes[at].machine].clock_error;
        Duration::from_secs(EPOCH.as_secs().saturating_add_signed(error)) + self.now
    }

    /// Returns the host of a node, or `None` if the node is not running.
    pub(super) fn host(&self, at: usize) -> Option<&Host> {
        self.set_clock(at);
        self.nodes[at].process.as_ref().map(|process| &process.host)
    }

    /// Brings the clock of a node's host up to date.
    pub(super) fn set_clock(&self, at: usize) {
        if let Some(process) = &self.nodes[at].process {
            *process.clock.lock().expect("a clock") = self.wall_clock(at);
        }
    }
}

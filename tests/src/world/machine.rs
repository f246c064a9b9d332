//! The machines of a world, and the start and restart of their processes.

use std::mem;

use plasmid::DurableState;
use plasmid_core::{Config, Gossiper, Host, Limits, Process, ReaderId, persist};

use super::{AnyHost, Call, Event, World};
use crate::disk::SimDisk;
use crate::reader::Reader;

/// The place where a host keeps its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Storage {
    /// Memory only.
    Memory,
    /// A file that is synced before each write returns.
    Durable,
    /// A file that is synced at each tick.
    Relaxed,
}

/// The origin of the state with which a process starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The process starts without state.
    Empty,
    /// The machine's last snapshot.
    Snapshot,
    /// The file of the previous process.
    File,
    /// An older copy of the file, which the test has put on the disk.
    OlderFile,
}

/// The settings of a machine and its host.
#[derive(Clone, Debug)]
pub struct Spec {
    /// The id of the host.
    pub id: Vec<u8>,
    /// The options of the host.
    pub config: Config,
    /// The generation that is passed to a new process.
    pub generation: u64,
    /// If set, a restart raises `generation` this far above that of the previous process.
    pub generation_step: Option<u64>,
    /// The place where the host keeps its state.
    pub storage: Storage,
    /// Connects the host to its disk. A test can insert a defective layer here.
    pub mount: fn(SimDisk) -> DurableState,
    /// How far the machine's clock is ahead of the true time. `None` if it has no clock.
    pub clock_skew_ms: Option<i64>,
    /// Whether messages are handled by separate calls to decode, apply, answer and learn.
    pub is_staged: bool,
    /// If set, a [gossiper](super::gossipers) with this budget gets the datagrams in flight.
    pub gossiper_budget: Option<usize>,
}

impl Spec {
    /// Returns the settings for a host in memory, in generation 1, with an exact clock.
    pub fn new(id: impl AsRef<[u8]>, config: Config) -> Spec {
        Spec {
            id: id.as_ref().to_vec(),
            config,
            generation: 1,
            generation_step: None,
            storage: Storage::Memory,
            mount: DurableState::on,
            clock_skew_ms: Some(0),
            is_staged: false,
            gossiper_budget: None,
        }
    }

    /// Whether the test has lowered a limit that can make the host refuse updates.
    pub(super) fn has_low_limits(&self) -> bool {
        let limits = self.config.limits;
        limits != Limits { change_records: limits.change_records, ..Limits::default() }
    }
}

/// A machine that runs one host.
pub struct Machine {
    /// The settings. Changes to the host's options take effect at the next restart.
    pub spec: Spec,
    /// The host of the current process.
    pub host: AnyHost,
    /// The disk, which a host in memory does not use.
    pub disk: SimDisk,
    pub(super) gossiper: Option<Gossiper>,
    pub(super) reader: Reader,
    /// The open readers of messages.
    pub(super) subscriptions: Vec<ReaderId>,
    pub(super) snapshot: Option<Vec<u8>>,
    pub(super) is_isolated: bool,
    /// Whether the current process has met another process with the same id.
    pub(super) has_met_twin: bool,
}

impl World {
    /// Adds a machine, and starts its host. Returns its index.
    pub fn add(&mut self, spec: Spec) -> usize {
        let (at, disk, reader) = (self.machines.len(), SimDisk::default(), Reader::default());
        let host = self.start(&spec, &disk, None).expect("the options are valid");
        let (snapshot, is_isolated, has_met_twin) = (None, false, false);
        self.machines.push(Machine {
            spec,
            host,
            disk,
            gossiper: None,
            reader,
            subscriptions: Vec::new(),
            snapshot,
            is_isolated,
            has_met_twin,
        });
        self.report(at, Event::Started(Source::Empty, None));
        at
    }

    /// Kills the process of a host, and starts a new one.
    pub fn restart(&mut self, at: usize, source: Source) {
        let host = self.start_successor(at, source).expect("the state cannot be opened");
        let machine = &mut self.machines[at];
        let previous = mem::replace(&mut machine.host, host);
        (machine.has_met_twin, machine.gossiper) = (false, None);
        machine.subscriptions.clear();
        self.connections.retain(|connection| !connection.hosts.contains(&at));
        self.count("restarts");
        self.report(at, Event::Started(source, Some(&previous)));
    }

    /// Kills the process of a host, and returns the host of a new one without installing it.
    pub(super) fn start_successor(
        &mut self,
        at: usize,
        source: Source,
    ) -> Result<AnyHost, plasmid::Error> {
        let Machine { spec, host, disk, snapshot, .. } = &mut self.machines[at];
        disk.kill();
        if source == Source::Empty {
            *disk = disk.replacement();
            *snapshot = None;
        }
        if let Some(step) = spec.generation_step {
            spec.generation = spec.generation.max(host.read(Host::generation)) + step;
        }
        let snapshot = if source == Source::Snapshot { snapshot.clone() } else { None };
        let (spec, disk) = (spec.clone(), disk.clone());
        self.start(&spec, &disk, snapshot)
    }

    fn start(
        &mut self,
        spec: &Spec,
        disk: &SimDisk,
        snapshot: Option<Vec<u8>>,
    ) -> Result<AnyHost, plasmid::Error> {
        self.serial += 1;
        let (config, seed) = (spec.config.clone(), (self.seed << 16) ^ self.serial);
        let process = Process { generation: spec.generation, nonce: self.serial, seed };
        if spec.storage == Storage::Memory {
            let host = match snapshot {
                None => Host::new(&spec.id, process, config)?,
                Some(bytes) => {
                    let truncated = &bytes[..bytes.len() - 1];
                    Host::restore(truncated, process, config.clone()).expect_err("it is truncated");
                    Host::restore(&bytes, process, config)?
                }
            };
            return Ok(AnyHost::Memory(Box::new(host)));
        }
        if let Some(bytes) = snapshot {
            disk.put(bytes);
        }
        let state = (spec.mount)(disk.clone()).with_process(process);
        let state = if spec.storage == Storage::Relaxed { state.relaxed() } else { state };
        // The hosts write before their first ticks on purpose.
        let host = plasmid::Host::open(&spec.id, config, state);
        host.inspect(plasmid::Host::keep_warnings).map(AnyHost::Stored)
    }

    /// Cuts the power of a machine. The caller must restart its host.
    pub fn cut_power(&mut self, at: usize) {
        self.machines[at].disk.cut_power(&mut self.rng);
        self.count("power cuts");
    }

    /// Stores the pending changes of a host, such as a new generation that a message has caused.
    pub(super) fn flush(&mut self, at: usize) {
        if self.machines[at].host.read(persist::unsaved_len) > 0 {
            self.call(at, Call::Flush);
        }
    }

    /// Whether any host has a limit that can make it refuse updates.
    pub(super) fn has_low_limits(&self) -> bool {
        self.machines.iter().any(|machine| machine.spec.has_low_limits())
    }
}

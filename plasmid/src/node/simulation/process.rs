//! One simulated node, and the process that currently runs it.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::Config;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::place::Place;
use crate::node::engine::addresses::own::OwnAddresses;
use crate::node::engine::io::{Ending, LinkId, Now, Setback};
use crate::node::engine::storage::Storage;
use crate::node::engine::{Engine, Purpose, Setup};
use crate::node::mailbox::Mailbox;
use crate::node::seeds::{FIRST_PORT, Seed};
use crate::store::data_dir::DataDir;
use crate::store::disk::FileDisk;
use crate::store::durable_state::DurableState;
use crate::sys::Bell;
use crate::sys::fake_disk::FakeDisk;
use crate::wait::seen::WaitSeen;

/// The parts of a node that outlive its processes.
pub(super) struct Node {
    pub(super) id: Vec<u8>,
    /// Whether the id is a default one, which the node may change.
    pub(super) has_default_id: bool,
    pub(super) purpose: Purpose,
    pub(super) config: Config,
    pub(super) failure_timeout: Option<Duration>,
    pub(super) max_inbound: usize,
    pub(super) machine: usize,
    pub(super) place: Place,
    /// Whether the system refuses the calls for shared memory.
    pub(super) is_confined: bool,
    /// The results of the node's next steps towards a ring.
    pub(super) setbacks: Vec<Setback>,
    /// The port on which the node listens, if it does.
    pub(super) port: Option<u16>,
    /// Whether the node has chosen that port itself.
    pub(super) can_borrow: bool,
    pub(super) spans_machines: bool,
    pub(super) seeds: Vec<Seed>,
    /// The disk with the node's file, if it has one.
    pub(super) disk: Option<FakeDisk>,
    /// The disk with its data directory, which other nodes can share.
    pub(super) dir: Option<FakeDisk>,
    /// The time that each job for the disk takes.
    pub(super) disk_time: Duration,
    /// How the last process has closed its node, and when. `None` if it has not.
    pub(super) ending: Option<(Ending, Duration)>,
    /// The contents of its address file.
    pub(super) former: Vec<SocketAddr>,
    /// Whether the node's machine is off, so that connections time out instead of being refused.
    pub(super) is_powered_off: bool,
    pub(super) process: Option<Process>,
}

/// One end of a connection: the number of the connection, and 0 for its client or 1 for its server.
pub(super) type Socket = (u64, usize);

/// The number of a ring, and its memory.
pub(super) type SharedRing = (u64, Arc<[AtomicU64]>);

/// A running node.
pub(super) struct Process {
    /// A number that is unique across all nodes and restarts.
    pub(super) number: u64,
    pub(super) started_at: Duration,
    /// The process does nothing before this time.
    pub(super) paused_until: Duration,
    /// The time for which the engine's next deadline is scheduled.
    pub(super) wakes_at: Duration,
    /// Whether the end of the driver's poll is scheduled.
    pub(super) is_draining: bool,
    /// The time of the machine's clock, for the host. The driver sets it before the node runs.
    pub(super) clock: Arc<Mutex<Duration>>,
    pub(super) host: Host,
    /// The disks of its node, as this process sees them.
    pub(super) disks: Vec<FakeDisk>,
    pub(super) mailbox: Mailbox,
    pub(super) engine: Engine,
    /// The open connections, and with `None` the attempts to open one.
    pub(super) sockets: BTreeMap<LinkId, Option<Socket>>,
    pub(super) borrowed_port: Option<u16>,
    pub(super) ring: Option<SharedRing>,
    /// The bells that the process has rung, until they are delivered.
    pub(super) bells: (Sender<Bell>, Receiver<Bell>),
    /// Whether the process has yet to notice the bell of its ring.
    pub(super) is_rung: bool,
    /// The host's count of changes, when it was last looked at.
    pub(super) changes: u64,
    /// The cursor of the program that follows the host's changes.
    pub(super) cursor: Option<Vec<u8>>,
    /// The program's wait for a shared key to be confirmed.
    pub(super) wait: Option<Wait>,
}

pub(super) struct Wait {
    pub(super) key: String,
    pub(super) seen: WaitSeen,
    /// The number of peers that have confirmed, and the time of the result.
    pub(super) result: Option<(Result<usize, Error>, Duration)>,
}

impl Node {
    /// Starts a process at the time `started_at`. `ports` is the number of local ports to scan.
    pub(super) fn start(&mut self, number: u64, started_at: Duration, wall: Duration, ports: u16) {
        let mut rng = Rng::with_seed(number);
        let generation = (wall.as_millis() as u64) << 16 | u64::from(rng.u16(..));
        let process = plasmid_core::Process { generation, nonce: rng.u64(..), seed: rng.u64(..) };
        let config = self.config.clone();
        let [disk, dir] = [&self.disk, &self.dir].map(|disk| disk.as_ref().map(FakeDisk::spawn));
        let host = match disk.clone() {
            Some(disk) => {
                let file = FileDisk::open_on(Arc::new(disk), Path::new("/state"));
                let state = DurableState::on(file.expect("a free file")).with_process(process);
                Host::open(&self.id, config, state).expect("the file opens")
            }
            None => plasmid_core::Host::new(&self.id, process, config).expect("an id").into(),
        };
        let clock = Arc::new(Mutex::new(wall));
        let shared = clock.clone();
        host.follow_clock(Arc::new(move || *shared.lock().expect("a clock")))
            .expect("an open host");
        if let Some(dir) = &dir {
            host.node_parts().data_dir.get_or_init(|| open_data_dir(dir, &host));
        }
        let others = (FIRST_PORT..FIRST_PORT + ports).filter(|port| Some(*port) != self.port);
        let listens_on = self.port.map(|port| (Ipv4Addr::UNSPECIFIED, port).into());
        let setup = Setup {
            own_addresses: OwnAddresses::new(listens_on, None),
            place: self.place.clone(),
            port: self.port,
            can_borrow: self.can_borrow,
            spans_machines: self.spans_machines,
            named_port: if self.can_borrow { None } else { self.port },
            seeds: self.seeds.clone(),
            local_ports: others.map(|port| (Ipv4Addr::LOCALHOST, port).into()).collect(),
            former: self.former.clone(),
            purpose: self.purpose,
            storage: Storage::new(self.disk.is_some(), self.dir.is_some()),
            data_problems: Vec::new(),
            generated_id: self.has_default_id.then(|| self.id.clone()),
            failure_timeout: self.failure_timeout,
            max_inbound: self.max_inbound,
            rng,
        };
        let now = Now { uptime: Duration::ZERO, wall };
        let engine = Engine::new(host.clone(), setup, now).expect("an open host");
        let mailbox = Mailbox::new(host.clone(), engine.reported().clone());
        self.is_powered_off = false;
        self.ending = None;
        self.process = Some(Process {
            number,
            started_at,
            paused_until: Duration::ZERO,
            wakes_at: Duration::MAX,
            is_draining: false,
            clock,
            host,
            disks: disk.into_iter().chain(dir).collect(),
            mailbox,
            engine,
            sockets: BTreeMap::new(),
            borrowed_port: None,
            ring: None,
            bells: channel(),
            is_rung: false,
            changes: 0,
            cursor: None,
            wait: None,
        });
    }

    /// Whether a process of this node listens on `port`.
    pub(super) fn listens_on(&self, port: u16) -> bool {
        self.process.as_ref().is_some_and(|it| [self.port, it.borrowed_port].contains(&Some(port)))
    }

    /// Lets the disks take no more bytes, or take them again.
    pub(super) fn set_disk_full(&self, is_full: bool) {
        for disk in self.disk.iter().chain(&self.dir) {
            disk.set_free_bytes(is_full.then_some(0));
        }
    }

    /// Kills the process, and returns it. The disks have room for the next one.
    pub(super) fn kill(&mut self) -> Option<Process> {
        let process = self.process.take()?;
        process.disks.iter().for_each(FakeDisk::kill);
        self.set_disk_full(false);
        Some(process)
    }
}

pub(super) fn open_data_dir(disk: &FakeDisk, host: &Host) -> DataDir {
    let opened = DataDir::open(Arc::new(disk.clone()), Path::new("/data"), host.lock());
    opened.expect("a usable directory").0
}

/// Checks the result of a shared write. One that a full data directory refuses still spreads.
pub(super) fn expect_write<T>(result: Result<T, Error>) {
    if let Err(error) = result {
        assert!(error.is_shortage(), "{error}");
    }
}

//! Starts a node.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;

use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::node::engine::io::Now;
use crate::node::engine::{Engine, Setup};
use crate::node::net::shared_loop::SharedLoop;
use crate::node::net::{Driver, address_file, data_thread, disk_thread};
use crate::node::network::Network;
use crate::node::options::NodeOptions;
use crate::node::{Node, default_id};
use crate::process::{new_process, wall_clock};
use crate::store::data_dir::DataDir;
use crate::store::durable_state::Location;

impl Node {
    /// Starts a node. Returns without waiting for other hosts.
    ///
    /// # Errors
    ///
    /// [`Error::Address`] if `cluster` is empty, the node cannot listen, or a seed is invalid.
    /// Otherwise the same as [`Host::new`] and [`Host::open`].
    pub fn start(cluster: impl AsRef<[u8]>, options: NodeOptions) -> Result<Node, Error> {
        Node::builder(cluster).options(options).start()
    }

    /// Returns a builder, for the settings that [`NodeOptions`] does not have.
    pub fn builder(cluster: impl AsRef<[u8]>) -> NodeBuilder {
        let (cluster, options) = (cluster.as_ref().to_vec(), NodeOptions::default());
        NodeBuilder { cluster, options, data_dir: None }
    }
}

/// The settings of a node that has not started yet. [`Node::builder`] returns it.
///
/// ```no_run
/// # fn main() -> Result<(), plasmid::Error> {
/// let node = plasmid::Node::builder("shop").data_dir("/var/lib/shop").start()?;
/// node.host().shared().set("sale", "on")?; // survives the end of all processes
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
#[must_use]
pub struct NodeBuilder {
    cluster: Vec<u8>,
    options: NodeOptions,
    data_dir: Option<PathBuf>,
}

impl NodeBuilder {
    /// Replaces the default options.
    pub fn options(self, options: NodeOptions) -> Self {
        NodeBuilder { options, ..self }
    }

    /// Keeps the shared keys in a directory, which any number of processes on one machine can use
    /// at the same time. The directory is created if necessary.
    ///
    /// The node starts with the saved keys. A shared write that has returned survives the end of
    /// all processes, even by `kill -9`. It survives a power cut after about a second. If it
    /// returns [`Error::File`] instead, it is visible and spreads, but is not stored until the disk
    /// works again.
    pub fn data_dir(self, path: impl Into<PathBuf>) -> Self {
        NodeBuilder { data_dir: Some(path.into()), ..self }
    }

    /// Starts the node. Returns without waiting for other hosts.
    ///
    /// # Errors
    ///
    /// Same as [`Node::start`]. [`Error::File`] if the data directory cannot be used.
    pub fn start(self) -> Result<Node, Error> {
        let NodeBuilder { cluster, options, data_dir } = self;
        let NodeOptions { id, seeds, listen, advertise, state, mut config } = options;
        config.cluster = cluster;
        if config.cluster.is_empty() {
            // Otherwise unrelated programs that omit the name would join one cluster.
            return Err(Error::Address("a node needs the name of its cluster".into()));
        }
        let network = Network::open(&seeds, listen.as_deref(), advertise.as_deref(), &config)?;
        let Network { seeds, listener, port, own_addresses, local_ports, allows_remote, warnings } =
            network;

        let default_id = default_id::default_id(port);
        let path = state.as_ref().and_then(|state| match &state.location {
            Location::Path(path) => Some(address_file::path_beside(path)),
            Location::Disk(_) => None,
        });
        let has_file = state.is_some();
        let generated_id = if id.is_none() { Some(default_id.clone()) } else { None };
        let host = match (id, state) {
            (Some(id), None) => Host::new(id, config)?,
            (Some(id), Some(state)) => Host::open(id, config, state)?,
            (None, None) => Host::new(default_id, config)?,
            (None, Some(state)) => Host::open_any(default_id, config, state)?,
        };
        host.follow_clock(Arc::new(wall_clock))?;
        if let Some(path) = &data_dir {
            let dir = DataDir::open(path, host.lock())?;
            host.node_parts().data_dir.get_or_init(|| Mutex::new(dir));
        }
        let setup = Setup {
            own_addresses,
            seeds,
            local_ports,
            former: path.as_deref().map(address_file::read).unwrap_or_default(),
            has_file,
            generated_id,
            rng: Rng::with_seed(new_process()?.seed),
        };
        let (control, news) = (Arc::new(Control::default()), Arc::new(host.own_news()?));
        control.readers.get_or_init(|| host.clone());
        let now = Now { uptime: Duration::ZERO, wall: wall_clock() };
        warnings.into_iter().for_each(|text| control.add_event(text, now.wall));
        let engine = Engine::new(host.clone(), control.clone(), setup, now)?;
        let driver = Driver::new(engine, control.clone(), news.clone(), listener, allows_remote);
        let shared = driver.and_then(|driver| SharedLoop::new(driver, news.clone()));
        let (shared, poll) = shared.map_err(|_| Error::Descriptors)?;
        let shared = Arc::new(shared);
        host.node_parts().event_loop.get_or_init(|| Arc::downgrade(&shared) as _);

        let node = Node { host, control, news, threads: Mutex::default(), has_file, allows_remote };
        let control = node.control.clone();
        node.spawn("plasmid", move || shared.run(poll, &control))?;
        if has_file {
            let (host, control) = (node.host.clone(), node.control.clone());
            node.spawn("plasmid-disk", move || disk_thread::run(&host, &control, path.as_deref()))?;
        }
        if data_dir.is_some() {
            let (host, control) = (node.host.clone(), node.control.clone());
            let waker = host.waker_for_changes()?;
            node.spawn("plasmid-data", move || data_thread::run(&host, &control, &waker))?;
        }
        Ok(node)
    }
}

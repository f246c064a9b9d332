//! What the driver tells a new engine.

use std::net::SocketAddr;
use std::time::Duration;

use fastrand::Rng;

use crate::node::card::place::Place;
use crate::node::engine::addresses::own::OwnAddresses;
use crate::node::engine::storage::Storage;
use crate::node::seeds::Seed;

/// Why a node joins its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Member,
    /// The node is a *visitor*: it uses the cluster's state, but never becomes a member.
    Visit,
    /// The node is a visitor that asks members to store its writes on disk.
    Delivery,
}

/// The options of an engine.
#[derive(Debug)]
pub(crate) struct Setup {
    pub(crate) purpose: Purpose,
    pub(crate) place: Place,
    pub(crate) own_addresses: OwnAddresses,
    /// The port on which the node listens.
    pub(crate) port: Option<u16>,
    /// Whether the node has taken the first free port, and other machines can reach its ports.
    pub(crate) can_borrow: bool,
    /// Whether the cluster can have members on other machines.
    pub(crate) spans_machines: bool,
    /// The port, if the program has named it.
    pub(crate) named_port: Option<u16>,
    pub(crate) seeds: Vec<Seed>,
    /// The loopback addresses at which other nodes on this machine may listen.
    pub(crate) local_ports: Vec<SocketAddr>,
    /// The addresses of the members that an earlier process knew.
    pub(crate) former: Vec<SocketAddr>,
    pub(crate) storage: Storage,
    /// The problems that opening the data directory has found.
    pub(crate) data_problems: Vec<String>,
    /// The node's default id, which it may change once after a conflict. `None` if the program
    /// chose the id.
    pub(crate) generated_id: Option<Vec<u8>>,
    /// The option `failure_timeout`, if it is not the default.
    pub(crate) failure_timeout: Option<Duration>,
    /// The maximum number of connections that other processes have opened.
    pub(crate) max_inbound: usize,
    pub(crate) rng: Rng,
}

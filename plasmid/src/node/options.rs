//! The options of a node.

use std::path::PathBuf;
use std::time::Duration;

use plasmid_core::Config;

use crate::error::InvalidOption;
use crate::node::card::place::{MAX_ZONE_BYTES, Place, is_zone};
use crate::store::durable_state::DurableState;
use crate::sys::net::{host_name, machine};

/// The default time after which a silent member is evicted. A member that was only partitioned
/// rejoins automatically.
const EVICT_AFTER: Duration = Duration::from_secs(3600);

/// The options of a node. The defaults suit a cluster on one machine.
#[derive(Debug)]
pub struct NodeOptions {
    /// The node's id, which must be unique in the cluster. The default is the id stored in its
    /// file, or else the hostname and port, as in `web-1:7527`.
    pub id: Option<Vec<u8>>,
    /// The seeds through which the node finds its cluster. Nodes on the same machine find each
    /// other without seeds. A seed is an address (`10.0.0.7:7527`), a DNS name whose addresses are
    /// all used (`plasmid.default.svc`), or a file with one of these per line
    /// (`file:/etc/plasmid/seeds`, at most 1 MiB). The default port is 7527. One item can list
    /// several addresses and names, with commas between them.
    pub seeds: Vec<String>,
    /// The address to listen on, such as `10.0.0.7:7527`, `localhost`, or `:7527` for all
    /// interfaces. The default port is the first free one from 7527 upwards. With an empty string,
    /// the node opens only outbound connections.
    ///
    /// By default, a node with secrets listens on all interfaces. A node without secrets, or with
    /// [`accept_unsealed`](Config::accept_unsealed), accepts connections only from its own machine.
    pub listen: Option<String>,
    /// The address that peers should connect to, such as `203.0.113.7:7527`. Only needed if the
    /// node cannot detect it, for example behind NAT with port forwarding. `:9000` replaces only
    /// the port.
    pub advertise: Option<String>,
    /// The file in which the node keeps its state. By default, the state is kept only in memory.
    pub state: Option<DurableState>,
    /// The [directory](crate::NodeBuilder::data_dir) in which the node keeps the shared keys.
    pub data_dir: Option<PathBuf>,
    /// How long the node can be frozen or unreachable before the others count it as failed. The
    /// default is 10 s, and the range is from 2 s to 10 minutes.
    pub failure_timeout: Option<Duration>,
    /// How long the node keeps its messages for members that lack them. The default is 20 s, and
    /// the range is from 1 s to a week.
    pub keep_messages: Option<Duration>,
    /// The zone of this machine, such as `eu-west-1a`. A change enters each zone once.
    pub zone: Option<String>,
    /// Whether the node is preferred for passing changes on to other machines and zones.
    pub gateway: bool,
    /// Whether the node sends changes to the other nodes of its Linux machine through shared
    /// memory. By default, it does.
    pub shared_memory: bool,
    /// The configuration of the node's host. Its `cluster` is replaced by the argument of
    /// [`Node::start`](crate::Node::start).
    pub config: Config,
}

impl Default for NodeOptions {
    fn default() -> Self {
        let mut config = Config { evict_after: Some(EVICT_AFTER), ..Config::default() };
        config.state.history = false;
        NodeOptions {
            id: None,
            seeds: Vec::new(),
            listen: None,
            advertise: None,
            state: None,
            data_dir: None,
            failure_timeout: None,
            keep_messages: None,
            zone: None,
            gateway: false,
            shared_memory: true,
            config,
        }
    }
}

/// The lowest `evict_after` that works. A host takes a gap between ticks of over a quarter of that
/// time for a pause of its process, and postpones evictions. A node ticks once a second.
const MIN_EVICT_AFTER: Duration = Duration::from_secs(5);

/// Raises a nonzero `evict_after` to `MIN_EVICT_AFTER`. Returns a warning if it was lower.
pub(super) fn make_eviction_work(config: &mut Config) -> Option<String> {
    let given = config.evict_after.filter(|time| !time.is_zero() && *time < MIN_EVICT_AFTER)?;
    config.evict_after = Some(MIN_EVICT_AFTER);
    let given = given.as_millis();
    let least = MIN_EVICT_AFTER.as_millis();
    Some(format!("evict_after_ms is {given}, but a node needs at least {least}, and uses that"))
}

/// Returns where this node runs: its machine and its zone. Fails if the zone's name is invalid.
pub(super) fn own_place(zone: Option<String>, is_preferred: bool) -> Result<Place, InvalidOption> {
    match zone {
        Some(name) if !is_zone(&name) => Err(InvalidOption(format!(
            "zone is \"{:.80}\", but must have at most {MAX_ZONE_BYTES} characters, and only a-z, \
             A-Z, 0-9 and -_.:/",
            name.escape_default().to_string()
        ))),
        zone => {
            let (name, is_guessed) =
                machine().map_or_else(|| (host_name(), true), |it| (it, false));
            Ok(Place { zone, is_preferred, is_guessed, ..Place::on(name.as_bytes()) })
        }
    }
}

/// The range of the option `failure_timeout_ms`.
pub(crate) const MIN_FAILURE_TIMEOUT: Duration = Duration::from_secs(2);
pub(crate) const MAX_FAILURE_TIMEOUT: Duration = Duration::from_secs(600);

/// Refuses a `failure_timeout_ms` outside of the range above.
pub(super) fn check_failure_timeout(time: Option<Duration>) -> Result<(), InvalidOption> {
    match time {
        Some(time) if !(MIN_FAILURE_TIMEOUT..=MAX_FAILURE_TIMEOUT).contains(&time) => {
            let ms = time.as_millis();
            let least = MIN_FAILURE_TIMEOUT.as_millis();
            let most = MAX_FAILURE_TIMEOUT.as_millis();
            Err(InvalidOption(format!(
                "failure_timeout_ms is {ms}, but must be from {least} (2 s) to {most} (10 minutes)"
            )))
        }
        _ => Ok(()),
    }
}

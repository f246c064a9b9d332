//! The options of a node.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::Config;

use crate::durable_state::DurableState;
use crate::error::Error;
use crate::node::seeds::Seed;

/// Silent members are evicted after an hour. They come back by themselves if they were only cut
/// off.
const EVICT_AFTER: Duration = Duration::from_secs(3600);

/// The options of a node. The defaults suit a cluster on one machine.
#[derive(Debug)]
pub struct NodeOptions {
    /// The id of the node, unique in the cluster. `None`: the node keeps the id from its file, or
    /// uses the name of the machine and its port, as in `web-1:7527`.
    pub id: Option<Vec<u8>>,
    /// The places where the node looks for its cluster, besides this machine: an address
    /// (`10.0.0.7:7527`), a name, of which all addresses count (`plasmid.default.svc`), or a file
    /// with one of these on each line (`file:/etc/plasmid/seeds`). Without a port, it is 7527.
    pub seeds: Vec<String>,
    /// The address on which the node listens, such as `0.0.0.0` or `10.0.0.7:7527`. Without a port,
    /// it is the first free one from 7527 on. An empty text: the node only calls others.
    ///
    /// `None`: a node with secrets listens on all addresses. A node without secrets only accepts
    /// connections from its own machine.
    pub listen: Option<String>,
    /// The address at which others can call the node, such as `203.0.113.7:7527`. Only needed if
    /// the node cannot know it, for example behind a router that forwards a port.
    pub advertise: Option<String>,
    /// The file in which the node keeps its state. `None`: the state is lost when the node ends.
    pub state: Option<DurableState>,
    /// The options of the node's host. The cluster in it does not count.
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
            config,
        }
    }
}

/// The id of a node that has no other one.
pub(super) fn default_id(port: Option<u16>) -> Vec<u8> {
    let name = nix::unistd::gethostname().unwrap_or_default();
    let name = name.to_string_lossy().into_owned();
    let name = if name.is_empty() { "node".to_owned() } else { name };
    // A node that does not listen has no port. The number of its process is as good.
    let number = port.map_or_else(std::process::id, u32::from);
    format!("{}:{number}", name.chars().take(64).collect::<String>()).into_bytes()
}

/// Read the option `advertise`. Without a port, it is the one on which the node listens.
pub(super) fn parse_advertised(
    text: Option<&str>,
    port: Option<u16>,
) -> Result<Option<SocketAddr>, Error> {
    let Some(text) = text else { return Ok(None) };
    match Seed::parse(text) {
        Some(Seed::Address(address)) => {
            let has_port = text.parse::<SocketAddr>().is_ok();
            let port = port.filter(|_| !has_port).unwrap_or(address.port());
            Ok(Some((address.ip(), port).into()))
        }
        _ => Err(Error::Address(format!(
            "cannot advertise {text:?}: name an IP address, such as 203.0.113.7:7527"
        ))),
    }
}

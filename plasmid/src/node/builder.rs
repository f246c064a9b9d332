//! Starts a node.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;
use plasmid_core::Secret;
use plasmid_core::internal::{Scope, Warning};

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::node::Node;
use crate::node::engine::io::Now;
use crate::node::engine::storage::Storage;
use crate::node::engine::{Engine, Purpose, Setup};
use crate::node::mailbox::Mailbox;
use crate::node::net::look_up::seeds_file;
use crate::node::net::workers::Workers;
use crate::node::net::{self, Driver, address_file};
use crate::node::network::Network;
use crate::node::options::{NodeOptions, check_failure_timeout, make_eviction_work, own_place};
use crate::node::trust::{SUDO, Trust};
use crate::options::info::OptionInfo;
use crate::options::settings::Settings;
use crate::options::value::OptionValue;
use crate::options::values::{FAILURE_TIMEOUT, Values};
use crate::process::new_process;
use crate::store::data_dir::DataDir;
use crate::store::durable_state::Location;
use crate::sys::net::host_name;
use crate::sys::real_files::RealFiles;
use crate::sys::{memory, spawn, wall_clock};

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

    /// Starts a node with the options of the environment variables: `PLASMID_CLUSTER`,
    /// `PLASMID_SEEDS` and so on. [`Settings::read_env`] has the rules. For defaults in the
    /// program, use [`NodeBuilder::env`].
    ///
    /// # Errors
    ///
    /// Same as [`NodeBuilder::start`].
    pub fn from_env() -> Result<Node, Error> {
        Node::builder("").env().start()
    }

    /// Returns a builder for a node of this cluster.
    pub fn builder(cluster: impl AsRef<[u8]>) -> NodeBuilder {
        NodeBuilder::from(Settings::new()).option("cluster", cluster.as_ref())
    }
}

/// The settings of a node that has not started yet. [`Node::builder`] returns it.
///
/// A later call overrides an earlier one. [`start`](NodeBuilder::start) returns the first error.
///
/// ```no_run
/// # fn main() -> Result<(), plasmid::Error> {
/// let node = plasmid::Node::builder("shop")
///     .data_dir("/var/lib/shop")
///     .option("value_bytes", 4096)
///     .env() // the operator has the last word
///     .start()?;
/// node.host().shared().set("sale", "on")?; // survives the end of all processes
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
#[must_use]
pub struct NodeBuilder {
    defaults: NodeOptions,
    settings: Result<Settings, InvalidOption>,
    purpose: Purpose,
    scope: Option<Scope>,
    trust: Option<Trust>,
}

impl From<Settings> for NodeBuilder {
    fn from(settings: Settings) -> Self {
        let defaults = NodeOptions::default();
        let purpose = Purpose::Member;
        NodeBuilder { defaults, settings: Ok(settings), purpose, scope: None, trust: None }
    }
}

impl NodeBuilder {
    /// Replaces the defaults. The other methods override these, even if they were called before.
    pub fn options(self, options: NodeOptions) -> Self {
        NodeBuilder { defaults: options, ..self }
    }

    /// Sets any option of the [table](Settings::options) by name.
    pub fn option(self, name: &str, value: impl Into<OptionValue>) -> Self {
        self.change(|settings| settings.set(name, value))
    }

    /// Sets the options whose environment variables are set. See [`Settings::read_env`].
    pub fn env(self) -> Self {
        self.change(Settings::read_env)
    }

    fn change(self, change: impl FnOnce(&mut Settings) -> Result<(), InvalidOption>) -> Self {
        let settings = self.settings.and_then(|mut all| change(&mut all).map(|()| all));
        NodeBuilder { settings, ..self }
    }

    /// Sets [`NodeOptions::id`].
    pub fn id(self, id: impl AsRef<[u8]>) -> Self {
        self.option("id", id.as_ref())
    }

    /// Sets [`NodeOptions::seeds`].
    pub fn seeds(self, seeds: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.option("seeds", OptionValue::List(seeds.into_iter().map(Into::into).collect()))
    }

    /// Sets [`NodeOptions::listen`].
    pub fn listen(self, address: impl Into<String>) -> Self {
        self.option("listen", address.into())
    }

    /// Sets [`NodeOptions::advertise`].
    pub fn advertise(self, address: impl Into<String>) -> Self {
        self.option("advertise", address.into())
    }

    /// Sets the [secrets](crate::Config::secrets) of the cluster.
    pub fn secrets(self, secrets: impl IntoIterator<Item = Secret>) -> Self {
        self.option("secrets", OptionValue::Secrets(secrets.into_iter().collect()))
    }

    /// Keeps the node's state in a [file](crate::DurableState::new).
    pub fn path(self, path: impl Into<PathBuf>) -> Self {
        self.option("path", path.into())
    }

    /// Makes the node a visitor, for the command `plasmid`. A visitor reads the state and writes
    /// shared keys, but never becomes a member, and so must not write keys of its own.
    ///
    /// It ignores the options that would give it an id, a port or a file. Closing it does not wait
    /// for its peers, so call [`Host::wait_seen`] after a write.
    #[doc(hidden)]
    pub fn visitor(self) -> Self {
        NodeBuilder { purpose: Purpose::Visit, ..self }
    }

    /// Makes the node a [visitor](NodeBuilder::visitor) that writes, and then has its writes
    /// confirmed with [`Host::begin_wait_stored`].
    #[doc(hidden)]
    pub fn courier(self) -> Self {
        NodeBuilder { purpose: Purpose::Delivery, ..self }
    }

    /// Makes a [visitor](NodeBuilder::visitor) ask only for the keys in `scope`. It must write no
    /// others. A member with a scope is like a visitor, but can send messages.
    #[doc(hidden)]
    pub fn scope(self, scope: Scope) -> Self {
        NodeBuilder { scope: Some(scope), ..self }
    }

    /// Sets the users that the command trusts. Under root, this also marks the id with `SUDO`.
    #[doc(hidden)]
    pub fn trust(self, trust: Trust) -> Self {
        NodeBuilder { trust: Some(trust), ..self }
    }

    /// Keeps the shared keys in a directory, which any number of processes on one machine can use
    /// at the same time. The directory is created if necessary.
    ///
    /// The node starts with the saved keys. A shared write that has returned survives the end of
    /// all processes, even by `kill -9`. It survives a power cut after about a second. If it
    /// returns [`Error::File`] instead, it is visible and spreads, but is not stored until the disk
    /// works again.
    pub fn data_dir(self, path: impl Into<PathBuf>) -> Self {
        self.option("data_dir", path.into())
    }

    /// Sets how long this node can be frozen or unreachable before the others count it as failed.
    /// The default is 10 s, and the range is from 2 s to 10 minutes.
    pub fn failure_timeout(self, time: Duration) -> Self {
        self.option("failure_timeout_ms", millis(time))
    }

    /// Names the zone of this machine, such as `eu-west-1a`. A change enters each zone once.
    pub fn zone(self, name: impl Into<String>) -> Self {
        self.option("zone", name.into())
    }

    /// Sets whether this node is preferred for passing changes on to other machines and zones.
    pub fn gateway(self, is_preferred: bool) -> Self {
        self.option("gateway", is_preferred)
    }

    /// Sets whether this node sends changes to the other nodes of its Linux machine through shared
    /// memory. By default, it does.
    pub fn shared_memory(self, is_allowed: bool) -> Self {
        self.option("shared_memory", is_allowed)
    }

    /// Combines the settings with the defaults.
    fn resolve(self) -> Result<NodeOptions, Error> {
        let settings = self.settings?;
        if let Some(option) = settings.misplaced(OptionInfo::is_for_node) {
            let reason = match option.is_for_tests() {
                true => "it generates the value",
                false => "it sends no datagrams",
            };
            let text = format!("a node has no option {}, because {reason}", option.name());
            return Err(InvalidOption(text).into());
        }
        let defaults = self.defaults;
        let values = settings.apply(Values {
            config: defaults.config,
            id: defaults.id,
            seeds: defaults.seeds,
            listen: defaults.listen,
            advertise: defaults.advertise,
            data_dir: defaults.data_dir,
            failure_timeout: defaults.failure_timeout,
            keep_messages_ms: defaults.keep_messages.map(millis),
            zone: defaults.zone,
            is_gateway: defaults.gateway,
            avoids_shared_memory: !defaults.shared_memory,
            ..Values::default()
        });
        let options = NodeOptions {
            config: values.config(),
            state: values.state().or(defaults.state),
            keep_messages: values.keep_messages()?,
            id: values.id,
            seeds: values.seeds,
            listen: values.listen,
            advertise: values.advertise,
            data_dir: values.data_dir,
            failure_timeout: values.failure_timeout.filter(|time| *time != FAILURE_TIMEOUT),
            zone: values.zone,
            gateway: values.is_gateway,
            shared_memory: !values.avoids_shared_memory,
        };
        check_failure_timeout(options.failure_timeout)?;
        if self.purpose == Purpose::Member && self.scope.is_none() {
            return Ok(options);
        }
        let NodeOptions { seeds, zone, gateway, mut config, .. } = options;
        // A visitor must not evict: that would write to its own map, and so make it a member.
        config.evict_after = None;
        Ok(NodeOptions {
            id: Some(visitor_id()?),
            listen: Some(String::new()),
            shared_memory: false,
            seeds,
            zone,
            gateway,
            config,
            ..NodeOptions::default()
        })
    }

    /// Starts the node. Returns without waiting for other hosts.
    ///
    /// # Errors
    ///
    /// Same as [`Node::start`]. [`Error::Option`] for an invalid option or variable.
    /// [`Error::File`] if the data directory cannot be used, also because a running process of
    /// plasmid 0.1.2 or older uses it.
    pub fn start(self) -> Result<Node, Error> {
        let purpose = self.purpose;
        let scope = self.scope.clone();
        let trust = self.trust;
        let is_sudo = trust.is_some_and(|trust| trust != Trust::Anyone) && Trust::is_root();
        let options = self.resolve()?;
        let NodeOptions { id, seeds, listen, advertise, state, mut config, .. } = options;
        let mut place = own_place(options.zone, options.gateway)?;
        // `accept_unsealed` rules out shared memory. All nodes of the machine read the same bytes
        // there, so a change cannot be encrypted for only some of them.
        place.shares_memory =
            memory::IS_AVAILABLE && options.shared_memory && !config.accept_unsealed;
        if config.cluster.is_empty() {
            // Otherwise unrelated programs that omit the name would join one cluster.
            let text = "a node needs the name of its cluster: pass one, or set PLASMID_CLUSTER for \
                        a node that reads the environment";
            return Err(Error::Address(text.into()));
        }
        let mut notes = Vec::from_iter(make_eviction_work(&mut config));
        let trust = trust.unwrap_or_else(|| Trust::of(&config, listen.as_deref()));
        let network = Network::open(&seeds, listen.as_deref(), advertise.as_deref(), &config)?;
        let Network { seeds, listener, port, own_addresses, local_ports, warnings, .. } = network;
        let Network { allows_remote, spans_machines, can_borrow, named_port, .. } = network;

        if purpose != Purpose::Member {
            // Fail on an oversized seeds file. A member need not, as it rereads the file regularly.
            seeds.iter().try_for_each(seeds_file::check_size)?;
        }

        let end = if is_sudo { SUDO } else { b"" };
        let id = id.map(|id| [&id, end].concat());
        let default_id = [&default_id(port), end].concat();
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
        if let Some(time) = options.keep_messages {
            host.keep_messages_for(time)?;
        }
        // The first message names the scope, before the user of its receiver is known.
        if let Some(scope) = scope
            && (scope.names_no_key() || trust.admits_all_listeners())
        {
            host.change(|host| host.set_scope(scope))?;
        }
        let mut data_problems = Vec::new();
        if let Some(path) = &options.data_dir {
            let (dir, findings) = DataDir::open(Arc::new(RealFiles), path, host.lock())?;
            place.directory = if place.shares_memory { dir.identity() } else { None };
            host.node_parts().data_dir.get_or_init(|| dir);
            notes.extend(findings.warnings.into_iter().chain(findings.problems.clone()));
            data_problems = findings.problems;
        }
        let setup = Setup {
            purpose,
            place,
            own_addresses,
            port,
            can_borrow,
            spans_machines,
            named_port,
            seeds,
            local_ports,
            former: path.as_deref().map(address_file::read).unwrap_or_default(),
            storage: Storage::new(has_file, options.data_dir.is_some()),
            data_problems,
            generated_id,
            failure_timeout: options.failure_timeout,
            max_inbound: crate::sys::net::max_inbound(),
            rng: Rng::with_seed(new_process()?.seed),
        };
        let now = Now { uptime: Duration::ZERO, wall: wall_clock() };
        let engine = Engine::new(host.clone(), setup, now)?;
        let mailbox = Arc::new(Mailbox::new(host.clone(), engine.reported().clone()));
        let notes = notes.into_iter().chain(warnings).map(Warning::from).collect();
        for text in mailbox.publish(None, notes, now.wall) {
            log::warn!(target: "plasmid", "{text}");
        }
        let workers = Workers::start(&host, has_file, path, allows_remote)?;
        let driver = Driver::new(engine, &host, mailbox.clone(), listener, trust, workers);
        let driver = driver.map_err(|_| Error::Descriptors)?;
        let thread = spawn("plasmid", move || net::run(driver));
        let thread = Mutex::new(Some(thread.map_err(|_| Error::Threads)?));
        Ok(Node { host, mailbox, thread, allows_remote })
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Returns the default id of a node, `hostname:port`.
fn default_id(port: Option<u16>) -> Vec<u8> {
    let name = host_name();
    let name = if name.is_empty() { "node".to_owned() } else { name };
    // A node that does not listen has no port, so use the process id.
    let number = port.map_or_else(std::process::id, u32::from);
    format!("{}:{number}", name.chars().take(64).collect::<String>()).into_bytes()
}

/// Returns a visitor id with a random suffix, as containers can share hostnames and process ids.
fn visitor_id() -> Result<Vec<u8>, Error> {
    let suffix = format!("-{:08x}", new_process()?.nonce as u32);
    Ok([plasmid_core::Host::VISITOR_PREFIX, &default_id(None), suffix.as_bytes()].concat())
}

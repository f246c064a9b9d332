//! A host that finds the other hosts of its cluster, and gossips with them by itself.

mod address_book;
mod address_file;
mod card;
pub(crate) mod close_on_fork;
mod connection;
mod control;
mod driver;
mod events;
mod failure_detector;
mod listen;
mod maintenance;
mod members;
mod options;
mod own_addresses;
mod pacer;
mod peers;
mod refusal_log;
mod report;
mod resolver;
mod seeds;
#[cfg(test)]
mod simulation;
mod stats;

use std::fmt;
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use fastrand::Rng;
use nix::sys::signal::{SigSet, SigmaskHow};
use plasmid_core::MemberState;

use crate::durable_state::Location;
use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::node::driver::Driver;
use crate::node::maintenance::Maintenance;
use crate::node::own_addresses::OwnAddresses;
use crate::node::peers::Peers;
use crate::node::resolver::Resolver;
use crate::node::seeds::Seed;
use crate::process::new_process;

pub use crate::node::events::Event;
pub use crate::node::options::NodeOptions;
pub use crate::node::stats::Stats;

/// A node that closes spends at most so much time on handing over what it holds.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// While it does so, it looks this often whether anybody is left.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A host that finds the other hosts of its cluster, and gossips with them by itself.
///
/// ```
/// use plasmid::{Node, NodeOptions};
///
/// # fn main() -> Result<(), plasmid::Error> {
/// // Processes that use the same cluster name find each other.
/// let node = Node::start("shop", NodeOptions::default())?;
///
/// // Only this node writes this key. The key disappears with the node.
/// node.host().set("load", "17")?;
///
/// // Every node may write this key. The newest write wins, and the value outlives its writer.
/// node.host().shared().set("flags/checkout", "new")?;
/// # Ok(())
/// # }
/// ```
///
/// The node runs in a thread of its own, so the program never has to call [`Host::tick`]. Dropping
/// the node [closes](Node::close) it.
pub struct Node {
    host: Host,
    control: Arc<Control>,
    threads: Mutex<Vec<JoinHandle<()>>>,
    has_file: bool,
    /// The node may talk to other machines.
    allows_remote: bool,
}

/// Another host of the cluster, or the node itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Whether the member is alive.
    pub state: MemberState,
    /// The addresses at which others can call it, the best one first. A member that only calls
    /// others has none.
    pub addresses: Vec<SocketAddr>,
}

impl Node {
    /// Start a node. This never waits for another host.
    ///
    /// # Errors
    ///
    /// [`Error::Address`] if the node cannot listen, or if a seed cannot be used. Otherwise as
    /// [`Host::new`] and [`Host::open`].
    pub fn start(cluster: impl AsRef<[u8]>, options: NodeOptions) -> Result<Node, Error> {
        let NodeOptions { id, seeds, listen, advertise, state, mut config } = options;
        config.cluster = cluster.as_ref().to_vec();
        if config.cluster.is_empty() {
            // Otherwise all programs that forget it would form one cluster.
            return Err(Error::Address("a node needs the name of its cluster".into()));
        }
        let allows_remote = !config.secrets.is_empty() || listen.is_some();
        let seeds = parse_seeds(&seeds, allows_remote)?;
        let listener = listen::listen(listen.as_deref(), allows_remote)?;
        let listens_on = listener.as_ref().and_then(|listener| listener.local_addr().ok());
        let port = listens_on.map(|address| address.port());
        let own_addresses =
            OwnAddresses::new(listens_on, options::parse_advertised(advertise.as_deref(), port)?);

        let default_id = options::default_id(port);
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
        // With its clock set, the first write to a shared key wins over older ones.
        host.tick()?;
        let control = Arc::new(Control::new(host.own_news()?));
        control.own_card.update(&host, own_addresses.addresses(), Vec::new(), true)?;

        let mut peers = Peers::new(Rng::with_seed(new_process()?.seed));
        let local_ports = listen::local_ports().filter(|address| Some(address.port()) != port);
        peers.book.local_ports = local_ports.collect();
        if let Some(path) = &path {
            peers.book.add_former(address_file::read(path));
        }
        let mut resolver = Resolver::default();
        resolver.add(seeds);
        let maintenance = Maintenance::new(
            host.clone(),
            control.clone(),
            resolver,
            own_addresses,
            has_file,
            generated_id,
        );
        let driver = Driver::new(maintenance, peers, listener).map_err(|_| Error::Descriptors)?;

        let node = Node { host, control, threads: Mutex::default(), has_file, allows_remote };
        node.spawn("plasmid", move || driver.run())?;
        if has_file {
            let (host, control) = (node.host.clone(), node.control.clone());
            node.spawn("plasmid-disk", move || {
                address_file::keep(&host, &control, path.as_deref())
            })?;
        }
        Ok(node)
    }

    /// Start a thread of the node.
    fn spawn(
        &self,
        name: &str,
        work: impl FnOnce() -> Result<(), Error> + Send + 'static,
    ) -> Result<(), Error> {
        let control = self.control.clone();
        let run = move || {
            let result = catch_unwind(AssertUnwindSafe(work)).unwrap_or(Err(Error::Panicked));
            if let Err(error) = result {
                control.fail(error);
            }
        };
        // The new thread inherits the blocked signals. So the program's handlers never run there,
        // and a lost connection cannot kill the process.
        let before = SigSet::all().thread_swap_mask(SigmaskHow::SIG_SETMASK);
        let thread = thread::Builder::new().name(name.into()).spawn(run);
        if let Ok(before) = before {
            let _ = before.thread_set_mask();
        }
        let thread = thread.map_err(|_| Error::Threads)?;
        self.threads.lock().unwrap_or_else(PoisonError::into_inner).push(thread);
        Ok(())
    }

    /// The host of this node. Every method of it works, from any thread.
    pub const fn host(&self) -> &Host {
        &self.host
    }

    /// The addresses at which others can call this node, the best one first. A node that listens on
    /// all addresses of its machine learns them from its connections.
    pub fn addresses(&self) -> Vec<SocketAddr> {
        self.control.own_card.addresses()
    }

    /// All present members of the cluster, including this node.
    ///
    /// # Errors
    ///
    /// As [`Host::get`].
    pub fn members(&self) -> Result<Vec<Member>, Error> {
        let view = self.host.view()?;
        let infos = members::member_infos(&view);
        let members = infos.into_iter().map(|member| Member {
            id: member.id.to_vec(),
            state: member.state,
            addresses: member.card.into_owned().addresses,
        });
        Ok(members.collect())
    }

    /// Look for the cluster at these places too. Returns at once. The texts are as in
    /// [`NodeOptions::seeds`].
    ///
    /// # Errors
    ///
    /// [`Error::Address`] if a text is no address. None of the addresses counts then.
    pub fn join(&self, addresses: &[impl AsRef<str>]) -> Result<(), Error> {
        self.host.check_open()?;
        self.control.add_seeds(parse_seeds(addresses, self.allows_remote)?);
        Ok(())
    }

    /// Wait until this node has completed a round with another one. It then has everything that the
    /// other one had.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] after `timeout`. Its text says why, for example that a seed did not
    /// answer. [`Error::Closed`] and [`Error::Forked`].
    pub fn wait_joined(&self, timeout: Duration) -> Result<(), Error> {
        self.host.check_open()?;
        self.control.wait_joined(timeout)
    }

    /// The last events after the one with this number: usually problems, and how to solve them. If
    /// there is none, this waits for one. The result is empty after `timeout`, and when the node is
    /// closed.
    pub fn events(&self, after: u64, timeout: Duration) -> Vec<Event> {
        self.control.wait_events(after, timeout)
    }

    /// Numbers for monitoring.
    pub fn stats(&self) -> Stats {
        let refused = self.host.read(plasmid_core::Host::refused_messages).unwrap_or_default();
        Stats { refused, ..self.control.stats() }
    }

    /// Everything about the node that people need to find a problem, as JSON: its id and addresses,
    /// its numbers, the members, its problems, and the last events.
    ///
    /// # Errors
    ///
    /// As [`Host::get`].
    pub fn report(&self) -> Result<String, Error> {
        report::report(self)
    }

    /// Close the node. Before, it hands over everything that it holds to three other hosts, or to
    /// all if there are fewer. This takes at most two seconds.
    ///
    /// A node with a file continues when the file is opened again. A node without a file leaves the
    /// cluster for good. A second call does nothing.
    ///
    /// # Errors
    ///
    /// [`Error::File`] if the file cannot be written. The node is closed all the same.
    pub fn close(&self) -> Result<(), Error> {
        if self.is_forked() {
            return Ok(());
        }
        // After an earlier call, or if the file has failed, these change nothing.
        if self.has_file {
            let _ = self.control.own_card.stop(&self.host);
        } else {
            let _ = self.host.leave();
        }
        let _ = self.hand_over(CLOSE_TIMEOUT);
        self.stop()
    }

    /// Leave the cluster for good, and close the node. Before, it waits until three other hosts
    /// know that it has left, or all if there are fewer.
    ///
    /// # Errors
    ///
    /// [`Error::TimedOut`] if too few other hosts know after `timeout`. The node is closed all the
    /// same. Otherwise as [`Host::leave`].
    pub fn leave(&self, timeout: Duration) -> Result<(), Error> {
        self.host.leave()?;
        let known = self.hand_over(timeout);
        self.stop().and(known)
    }

    /// Whether this is the child of a fork. The threads and the host belong to its parent, which
    /// can have locked anything at the moment of the fork.
    fn is_forked(&self) -> bool {
        matches!(self.host.check_process(), Err(Error::Forked))
    }

    /// Wait until other hosts hold everything that this one holds.
    fn hand_over(&self, timeout: Duration) -> Result<(), Error> {
        let start = Instant::now();
        // A program can end before its node has found the others.
        self.control.wait_discovery(timeout);
        let waiting = self.host.begin_wait_seen(None, None)?;
        // The last of the others can leave meanwhile.
        while self.host.read(plasmid_core::Host::others_alive)? > 0 {
            let rest = timeout.saturating_sub(start.elapsed());
            if waiting.wait(Some(rest.min(POLL_INTERVAL)), false)? {
                return Ok(());
            }
            if rest.is_zero() {
                return Err(waiting.timed_out()?);
            }
        }
        Ok(())
    }

    /// End the threads, and close the host.
    fn stop(&self) -> Result<(), Error> {
        self.control.close();
        let threads =
            std::mem::take(&mut *self.threads.lock().unwrap_or_else(PoisonError::into_inner));
        for thread in threads {
            // The threads catch their panics.
            let _ = thread.join();
        }
        self.host.close()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Nobody is left to receive an error.
        let _ = self.close();
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("host", &self.host).finish_non_exhaustive()
    }
}

/// Read the places where the program wants its node to look.
fn parse_seeds(texts: &[impl AsRef<str>], allows_remote: bool) -> Result<Vec<Seed>, Error> {
    let mut seeds = Vec::new();
    for text in texts {
        let text = text.as_ref();
        let Some(seed) = Seed::parse(text) else {
            return Err(Error::Address(format!(
                "{text:?} is no address: write it as 10.0.0.7:7527, [fd00::7]:7527 or NAME:7527, \
                 with a port up to 65535, or as file:PATH"
            )));
        };
        if seed.is_remote() && !allows_remote {
            let correct = if let Seed::Name(..) = seed { "correct the name, " } else { "" };
            return Err(Error::Address(format!(
                "{text} is not localhost, but this node only talks to its own machine: {correct}\
                 give all nodes the same secret, or set `listen` if only trusted machines can \
                 reach them"
            )));
        }
        seeds.push(seed);
    }
    Ok(seeds)
}

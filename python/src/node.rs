//! The class `Node`. It delegates reads and writes to its `Host` object.

use std::sync::Arc;
use std::time::Duration;

use plasmid::{Error, NodeOptions};
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{IntoPyDict, PyDict, PyTuple, PyType};

use crate::argument::{FilePath, Key, Seconds, StringList, Unsigned, Value};
use crate::config;
use crate::error::CallError;
use crate::host::Host;
use crate::news::wait;
use crate::node_log::NodeLog;
use crate::secrets::Secrets;
use crate::shared_map::SharedMap;
use crate::state::{DurableState, LocalState, State};
use crate::threads::{SIGNAL_INTERVAL, catch_panic, interruptible};

/// A member of a cluster: it finds the other members, and shares its state with them.
///
///     with plasmid.Node("shop") as node:
///         node["load"] = 17                  # only this node writes this key
///         node.shared["flags/sale"] = "on"   # every node may write this one
///         for change in node.changes():      # the changes of all nodes
///             print(change)
///
/// Processes with the same `cluster` name find each other on one machine. For several machines,
/// list one of them in `seeds`, and give all nodes the same secret (`plasmid.new_secret()`).
///
/// A new node does not have the keys of other nodes yet: `wait_ready` waits for them. At the end
/// of the `with` block, or else of the program, the node sends its state to its peers and closes. A
/// node without a `path` also leaves the cluster permanently.
///
/// Values are strings: `17` is read as `"17"`, and `False` as `"false"`, which is truthy.
///
/// The node gossips in its own thread, which does not need the GIL. Problems go to the logger
/// `plasmid`. In a forked child, the node is read-only, and its statistics are zero. Start a new
/// node there.
///
/// Arguments:
///
/// - `cluster`: the name of the cluster.
/// - `id`: the id of this node, unique in the cluster. By default, the id stored in the file at
///   `path`, or else the hostname and the port, as in `"web-1:7527"`.
/// - `seeds`: where to look for the cluster, besides this machine: addresses (`"10.0.0.7:7527"`),
///   DNS names with any number of addresses (`"plasmid.default.svc"`), or files that list seeds
///   (`"file:/etc/plasmid/seeds"`). The default port is 7527.
/// - `listen`: the address to listen on, such as `"0.0.0.0"` or `"10.0.0.7:7527"`. The default is
///   all interfaces if there are secrets and `accept_unsealed` is off, and otherwise only loopback.
///   The default port is the first free one from 7527 up. With `""`, the node only opens outbound
///   connections.
/// - `advertise`: the address that peers connect to, if the node cannot detect it (behind NAT).
/// - `secrets`: the secrets of the cluster. Nodes without one of them cannot read or write
///   anything.
/// - `path`: a file that stores the state of the node, so that the state survives a restart.
/// - `data_dir`: a directory that stores the shared keys, so that they survive the end of all
///   processes. Any number of processes on one machine can use the same directory.
/// - `history`: whether to keep replaced values too.
/// - the options of `plasmid.Host`, such as `text` and the limits, and `relaxed` as for
///   `plasmid.DurableState`. Silent nodes are evicted after an hour (`evict_after_ms`).
///
/// Raises `AddressError` if the node cannot listen or a seed is invalid, and the errors of
/// `plasmid.Host`. The constructor never waits for other nodes.
#[pyclass(frozen, generic, mapping, module = "plasmid")]
pub(crate) struct Node {
    node: Arc<plasmid::Node>,
    /// The node's host. Dropping the last reference to it closes the node.
    host: Py<Host>,
}

#[pymethods]
impl Node {
    #[new]
    #[pyo3(signature = (cluster, id=None, *, seeds=None, listen=None, advertise=None, secrets=None,
                        path=None, data_dir=None, history=false, **options))]
    #[pyo3(text_signature = "(cluster, id=None, *, seeds=(), listen=None, advertise=None, \
                             secrets=(), path=None, data_dir=None, history=False, **options)")]
    #[expect(clippy::too_many_arguments, reason = "Python passes them by name")]
    fn new(
        py: Python<'_>,
        cluster: Key,
        id: Option<Key>,
        seeds: Option<StringList>,
        listen: Option<String>,
        advertise: Option<String>,
        secrets: Option<Secrets>,
        path: Option<FilePath>,
        data_dir: Option<FilePath>,
        history: bool,
        options: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<Self> {
        let (mut options, output) = config::node_options(options)?;
        options.config.secrets = secrets.map_or_else(Vec::new, |secrets| secrets.0);
        options.config.state.history = history;
        let file = path.map(|path| DurableState::new(path, history, options.is_relaxed));
        let options = NodeOptions {
            id: id.map(|id| id.to_vec()),
            seeds: seeds.map_or_else(Vec::new, |seeds| seeds.0),
            listen,
            advertise,
            state: file.as_ref().map(DurableState::file),
            config: options.config,
        };
        let mut builder = plasmid::Node::builder(&*cluster).options(options);
        if let Some(FilePath(path)) = data_dir {
            builder = builder.data_dir(path);
        }
        let start = || Ok(builder.start()?);
        let node = Arc::new(py.detach(|| catch_panic(start))?);
        let state = file.map_or(State::Local(LocalState::new(history)), State::Durable);
        let log = NodeLog::start(py, node.clone())?;
        let host = Py::new(py, Host { host: log.into(), state, output })?;
        Ok(Node { node, host })
    }

    /// The `plasmid.Host` of this node. All its methods can be used, from any thread.
    #[getter]
    fn host(&self, py: Python<'_>) -> Py<Host> {
        self.host.clone_ref(py)
    }

    /// The id of this node.
    #[getter]
    fn id<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.host.get().id(py)
    }

    /// The address that peers connect to, as in `"10.0.0.7:7527"`. None if there is none.
    #[getter]
    fn address(&self, py: Python<'_>) -> Option<String> {
        py.detach(|| self.node.addresses()).first().map(ToString::to_string)
    }

    /// The map that every node may write. The newest write wins, and values outlive their writers.
    #[getter]
    fn shared(&self) -> SharedMap {
        self.host.get().shared()
    }

    /// Return the value of a key of `participant` (by default, this node), or `default` if there is
    /// no such key.
    #[pyo3(signature = (key, default=None, *, participant=None))]
    fn get<'py>(
        &self,
        py: Python<'py>,
        key: Key,
        default: Option<Bound<'py, PyAny>>,
        participant: Option<Key>,
    ) -> PyResult<Option<Bound<'py, PyAny>>> {
        self.host.get().get(py, key, default, participant)
    }

    /// Iterate over the changes of all nodes, with `for` or `async for`. The iterator starts with
    /// the current state, and ends when the node is closed. It also reports members that join,
    /// leave, fail or recover, so check `change.kind`. `prefix` filters by key, and `participant`
    /// by node. `help(plasmid.Changes)` explains how to resume from a `cursor`.
    #[pyo3(signature = (cursor=None, prefix=None, participant=None))]
    fn changes<'py>(
        &self,
        py: Python<'py>,
        cursor: Option<Bound<'py, PyAny>>,
        prefix: Option<Bound<'py, PyAny>>,
        participant: Option<Bound<'py, PyAny>>,
    ) -> PyResult<Bound<'py, PyAny>> {
        static CHANGES: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        let class = CHANGES.import(py, "plasmid._changes", "Changes")?;
        class.call1((&self.host, cursor, prefix, participant))
    }

    /// Return all members that have not left or been evicted, including this node, as a list of
    /// `plasmid.Member`. The state of a member is `"alive"`, `"suspect"`, `"failed"` or
    /// `"stopped"`.
    fn members<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        static MEMBER: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        let class = MEMBER.import(py, "plasmid._member", "Member")?;
        let output = self.host.get().output;
        let members = py.detach(|| catch_panic(|| Ok(self.node.members()?)))?;
        let member = |member: plasmid::Member| {
            let address = member.addresses.first().map(ToString::to_string);
            class.call1((output.copy(&member.id), member.state.name(), address))
        };
        members.into_iter().map(member).collect()
    }

    /// Add seeds, in the format of the argument `seeds`. Returns without waiting for a connection.
    ///
    /// Raises `AddressError` if any address is invalid. In that case, none is added.
    #[pyo3(signature = (*addresses))]
    fn join(&self, py: Python<'_>, addresses: &Bound<'_, PyTuple>) -> PyResult<()> {
        let StringList(addresses) = addresses.extract()?;
        Ok(py.detach(|| catch_panic(|| Ok(self.node.join(&addresses)?)))?)
    }

    /// Wait until this node has the state of its cluster, and return True. Return False as soon as
    /// it is clear that nobody has any, as for the first node. `timeout` is in seconds, and None
    /// waits forever. In asyncio, use `plasmid.aio.wait_ready`.
    ///
    /// Raises `TimedOutError`, a `TimeoutError` that names what is missing, such as a silent seed.
    #[pyo3(signature = (timeout=None))]
    fn wait_ready(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        wait_for(py, timeout, |timeout| self.node.wait_ready(timeout))
    }

    /// Wait until this node has received the full state of one other node. `timeout` is in seconds,
    /// and None waits forever. Most programs need `wait_ready` instead.
    ///
    /// Raises `TimedOutError`, a `TimeoutError` that explains why no other node was found.
    #[pyo3(signature = (timeout=None))]
    fn wait_joined(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<()> {
        wait_for(py, timeout, |timeout| self.node.wait_joined(timeout))
    }

    /// Wait until other nodes have received this node's state, so that it survives this process.
    /// The arguments are those of `plasmid.Host.wait_seen`.
    #[pyo3(signature = (version=None, peers=None, timeout=None))]
    fn wait_seen(
        &self,
        py: Python<'_>,
        version: Option<Unsigned>,
        peers: Option<Unsigned>,
        timeout: Option<Seconds>,
    ) -> PyResult<()> {
        self.host.get().wait_seen(py, version, peers, timeout)
    }

    /// Leave the cluster, and close the node. `timeout` is in seconds.
    ///
    /// A node that is later started with the same file rejoins with an empty map.
    ///
    /// Raises `TimedOutError` unless three other nodes (or all, if there are fewer) confirm the
    /// departure in time. The node is closed in either case.
    fn leave(&self, py: Python<'_>, timeout: Seconds) -> PyResult<()> {
        let node = self.node.clone();
        Ok(interruptible(py, move || Ok(node.leave(timeout.0)?))??)
    }

    /// Close the node, as the end of its `with` block does. The node first sends its state to three
    /// other nodes, or to all if there are fewer. This takes at most two seconds.
    ///
    /// A closed node is read-only. A second call does nothing.
    fn close(&self, py: Python<'_>) -> PyResult<()> {
        self.host.get().host.close(py)
    }

    /// Return metrics. `peers` is the number of open outbound connections. The others are totals
    /// since the start: completed `rounds`, `bytes_in`, `bytes_out`, and refused messages by reason
    /// (`refused_malformed`, `refused_foreign` and so on).
    fn stats<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        let stats = py.detach(|| self.node.stats());
        let numbers = [
            ("peers", stats.peers),
            ("rounds", stats.rounds),
            ("bytes_in", stats.bytes_in),
            ("bytes_out", stats.bytes_out),
        ];
        let numbers = numbers.into_py_dict(py)?;
        for (reason, count) in self.host.get().refused_messages(py)? {
            numbers.set_item(format!("refused_{reason}"), count)?;
        }
        Ok(numbers)
    }

    /// Return a diagnostic report as a JSON-serialisable `dict`: addresses, metrics, members,
    /// problems and recent events.
    fn report<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let report = py.detach(|| catch_panic(|| Ok(self.node.report()?)))?;
        py.import("json")?.call_method1("loads", (report,))
    }

    fn __getitem__<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.host.get().__getitem__(py, key)
    }

    fn __setitem__(&self, py: Python<'_>, key: Key, value: Value) -> Result<(), CallError> {
        self.host.get().__setitem__(py, key, value)
    }

    fn __delitem__(&self, py: Python<'_>, key: Bound<'_, PyAny>) -> PyResult<()> {
        self.host.get().__delitem__(py, key)
    }

    fn __contains__(&self, py: Python<'_>, key: Key) -> Result<bool, CallError> {
        self.host.get().__contains__(py, key)
    }

    fn __enter__(slf: Bound<'_, Self>) -> Result<Bound<'_, Self>, CallError> {
        slf.get().host.get().host.check_open()?;
        Ok(slf)
    }

    /// Close the node, as `close` does. In a child that was forked within the block, this does
    /// nothing, because the node belongs to the parent.
    #[pyo3(signature = (_kind, _error, _traceback, /))]
    fn __exit__(
        &self,
        py: Python<'_>,
        _kind: &Bound<'_, PyAny>,
        _error: &Bound<'_, PyAny>,
        _traceback: &Bound<'_, PyAny>,
    ) -> PyResult<()> {
        self.host.get().host.close_unless_forked(py)
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let id = self.id(py)?.repr()?;
        let address = self.address(py).into_pyobject(py)?.repr()?;
        Ok(format!("plasmid.Node({id}, address={address})"))
    }
}

/// Calls `wait_up_to` without the GIL until it has a result, `timeout` expires, or Ctrl-C comes.
fn wait_for<R: Send>(
    py: Python<'_>,
    timeout: Option<Seconds>,
    wait_up_to: impl Fn(Duration) -> Result<R, Error> + Sync,
) -> PyResult<R> {
    wait(py, timeout, |timeout| match wait_up_to(timeout.min(SIGNAL_INTERVAL)) {
        Err(Error::TimedOut(_)) => Ok(false),
        result => result.map(|_| true),
    })?;
    // Call once more for the result, or for the error that explains a timeout.
    Ok(py.detach(|| catch_panic(|| Ok(wait_up_to(Duration::ZERO)?)))?)
}

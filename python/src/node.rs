//! The class `Node`. It delegates reads and writes to its `Host` object.

use std::sync::Arc;
use std::time::Duration;

use plasmid::Error;
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{IntoPyDict, PyDict, PyTuple, PyType};

use crate::argument::{Bytes, Key, Omittable, StringList, Unsigned};
use crate::batch::Batch;
use crate::describe::describe;
use crate::duration::{Millis, Seconds};
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::options::Options;
use crate::receipt::{Peers, Version};
use crate::shared_map::SharedMap;
use crate::threads::HostHandle;
use crate::wait::{Cause, SIGNAL_INTERVAL, interruptible, wait};
use crate::watch::{NO_CURSOR, is_text};
use crate::{exit, sys};

/// A member of a cluster: it finds the other members, and shares its state with them.
/// Values are strings: `17` is read as `"17"`. With `encoding="json"`, they keep their types.
///
///     with plasmid.Node("shop") as node:
///         node["load"] = 17                  # only this node writes this key
///         node.shared["flags/sale"] = "on"   # every node may write this one
///         for change in node.changes():      # the changes of all nodes
///             print(change)
///
/// Processes with the same `cluster` name find each other on one machine. For several machines,
/// list one of them in `seeds`, and give all nodes the same secret (`plasmid.new_secret()`).
/// An address looks like `"10.0.0.7:7527"`. With `listen=""`, the node only connects outwards.
///
/// A new node does not have the keys of other nodes yet: `wait_ready` waits for them. At the end
/// of the `with` block, or else of the program, the node sends its state to its peers and closes. A
/// node without a `path` also leaves the cluster permanently.
///
/// The node gossips in its own thread, which does not need the GIL. Problems go to the logger
/// `plasmid`. With gevent or eventlet, other greenlets run during each wait. In a forked child,
/// reads and writes raise `ConflictError`. Start a new node there.
///
/// Raises `AddressError` if the node cannot listen or a seed is invalid, and the errors of
/// `plasmid.Host`. The constructor never waits for other nodes, and reads no environment variables.
#[pyclass(frozen, generic, mapping, module = "plasmid")]
pub(crate) struct Node {
    node: Arc<plasmid::Node>,
    /// The node's host. Dropping the last reference to it closes the node.
    pub(crate) host: Py<Host>,
}

#[pymethods]
impl Node {
    #[new]
    #[pyo3(signature = (cluster, id=None, **options))]
    #[pyo3(text_signature = "(cluster, id=None, *, seeds=(), listen=None, advertise=None, \
                             secrets=(), path=None, data_dir=None, history=False, **options)")]
    fn new(
        py: Python<'_>,
        cluster: Key,
        id: Option<Key>,
        options: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<Self> {
        let mut options = Options::new("Node", options)?;
        options.settings.set("cluster", &*cluster).map_err(CallError::from)?;
        if let Some(id) = id {
            options.settings.set("id", &*id).map_err(CallError::from)?;
        }
        Node::start(py, &options)
    }

    /// Start a node with the options of the environment: `PLASMID_CLUSTER`, `PLASMID_SEEDS`,
    /// `PLASMID_SECRETS` and so on. A variable overrides the argument of its name, unless it is
    /// empty. Raises `ValueError` for an invalid variable, and names it.
    #[staticmethod]
    #[pyo3(signature = (cluster=None, **defaults))]
    fn from_env(
        py: Python<'_>,
        cluster: Option<Key>,
        defaults: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<Self> {
        let mut options = Options::new("Node.from_env", defaults)?;
        let cluster = cluster.as_deref().unwrap_or_default();
        options.settings.set("cluster", cluster).map_err(CallError::from)?;
        options.read_env(py)?;
        Node::start(py, &options)
    }

    /// The `plasmid.Host` of this node. All its methods can be used, from any thread.
    #[getter]
    fn host(&self, py: Python<'_>) -> Py<Host> {
        self.host.clone_ref(py)
    }

    /// The id of this node. A default id can gain a suffix while the node starts, so read it after
    /// `wait_ready`. Later, it changes only if a running member turns out to have the same one.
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

    /// Return the value of a key of `participant` (by default, this node), or else `default`.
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

    /// Set a key of this node, and return the version of this change, as `plasmid.Host.set` does.
    #[pyo3(signature = (key, value, ttl_ms=None))]
    fn set(
        &self,
        py: Python<'_>,
        key: Key,
        value: &Bound<'_, PyAny>,
        ttl_ms: Option<Millis>,
    ) -> PyResult<u64> {
        self.host.get().set(py, key, value, ttl_ms)
    }

    /// Delete a key of this node, and return the version, as `plasmid.Host.delete` does.
    fn delete(&self, py: Python<'_>, key: Key) -> Result<u64, CallError> {
        self.host.get().delete(py, key)
    }

    /// Set several keys of this node, as `plasmid.Host.update` does.
    #[pyo3(signature = (*other, **more), text_signature = "($self, other=(), /, **more)")]
    fn update(
        &self,
        py: Python<'_>,
        other: &Bound<'_, PyTuple>,
        more: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<()> {
        self.host.get().update(py, other, more)
    }

    /// Delete a key of this node, and return its value, as `plasmid.Host.pop` does.
    #[pyo3(signature = (key, default=Omittable(None)))]
    fn pop<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
        default: Omittable<'py>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.host.get().pop(py, key, default)
    }

    /// Collect changes in a `with` block, and write them at once: see `plasmid.Host.batch`.
    fn batch(&self) -> Result<Batch, CallError> {
        self.host.get().batch()
    }

    /// Return a `dict` from id to the value of `key`, also for failed and stopped members.
    fn get_from_all<'py>(&self, py: Python<'py>, key: Key) -> PyResult<Bound<'py, PyDict>> {
        self.host.get().get_from_all(py, key)
    }

    /// Return a `dict` from id to the value of `key`, for the members that are alive.
    fn get_from_alive<'py>(&self, py: Python<'py>, key: Key) -> PyResult<Bound<'py, PyDict>> {
        self.host.get().get_from_alive(py, key)
    }

    /// Iterate over the current state and then the changes of all nodes, until this one is closed.
    /// Members that join, leave, fail or recover are changes too, so check `change.kind`. `prefix`
    /// filters by key, and `participant` by node. `help(plasmid.Changes)` explains the rest.
    #[pyo3(signature = (cursor=None, prefix=None, participant=None, *, timeout=None))]
    fn changes<'py>(
        &self,
        py: Python<'py>,
        cursor: Option<Bound<'py, PyAny>>,
        prefix: Option<Bound<'py, PyAny>>,
        participant: Option<Bound<'py, PyAny>>,
        timeout: Option<Seconds>,
    ) -> PyResult<Bound<'py, PyAny>> {
        static CHANGES: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        sys::guard_this_thread();
        if cursor.as_ref().and_then(|it| it.extract::<Bytes>().ok()).is_some_and(|it| is_text(&it))
        {
            return Err(PyValueError::new_err(NO_CURSOR));
        }
        let options = [("timeout", timeout.map(|it| it.0.as_secs_f64()))].into_py_dict(py)?;
        let class = CHANGES.import(py, "plasmid._changes", "Changes")?;
        class.call((&self.host, cursor, prefix, participant), Some(&options))
    }

    /// Return a `plasmid.Member` for this node, and each that has not left or been evicted.
    fn members<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        static MEMBER: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        let host = &self.host.get().host;
        let placed = |member: plasmid::Member| Ok((self.node.place(&member.id)?, member));
        let members = host.detached(py, |_| self.node.members()?.into_iter().map(placed).collect());
        let members: Vec<_> = members?;
        let output = host.output;
        let class = MEMBER.import(py, "plasmid._member", "Member")?;
        let member = |(place, member): (plasmid::Place, plasmid::Member)| {
            let address = member.addresses.first().map(ToString::to_string);
            let item = class.call1((output.copy(&member.id), member.state.name(), address))?;
            item.setattr("machine", place.machine())?;
            item.setattr("zone", place.zone())?;
            Ok(item)
        };
        members.into_iter().map(member).collect()
    }

    /// Add `seeds` without waiting. If one is invalid, add none and raise `AddressError`.
    #[pyo3(signature = (*addresses))]
    fn join(&self, py: Python<'_>, addresses: &Bound<'_, PyTuple>) -> PyResult<()> {
        let StringList(addresses) = addresses.extract()?;
        Ok(py.detach(|| catch_panic(|| Ok(self.node.join(&addresses)?)))?)
    }

    /// Wait until this node has the state of its cluster, and return True. Return False if nobody
    /// has any, as for the first node. After `timeout` seconds (None: never), a `TimedOutError`
    /// names what is missing, such as a silent seed. In asyncio, use `plasmid.aio.wait_ready`.
    #[pyo3(signature = (timeout=None))]
    fn wait_ready(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<bool> {
        wait_for(py, self.node.host(), timeout, |timeout| self.node.wait_ready(timeout))
    }

    /// Like `wait_ready`, which most programs need, but wait for the full state of one other node.
    #[pyo3(signature = (timeout=None))]
    fn wait_joined(&self, py: Python<'_>, timeout: Option<Seconds>) -> PyResult<()> {
        wait_for(py, self.node.host(), timeout, |timeout| self.node.wait_joined(timeout))
    }

    /// Wait until other nodes have this node's state, as `plasmid.Host.wait_seen` does.
    #[pyo3(signature = (version=None, peers=None, timeout=None, *, machines=Unsigned(0)))]
    #[pyo3(text_signature = "($self, version=None, peers=None, timeout=None, *, machines=0)")]
    fn wait_seen(
        &self,
        py: Python<'_>,
        version: Option<Version>,
        peers: Option<Peers>,
        timeout: Option<Seconds>,
        machines: Unsigned,
    ) -> PyResult<()> {
        self.host.get().wait_seen(py, version, peers, timeout, machines)
    }

    /// Leave the cluster, and close the node. A node that later opens the same file rejoins with an
    /// empty map. Raises `TimedOutError` unless three other nodes (or all, if there are fewer)
    /// confirm the departure within `timeout` seconds. The node is closed in either case.
    fn leave(&self, py: Python<'_>, timeout: Seconds) -> PyResult<()> {
        let node = self.node.clone();
        Ok(interruptible(py, move || Ok(node.leave(timeout.0)?))??)
    }

    /// Hand the state over, and close the node, as the end of its `with` block does. A closed node
    /// is read-only, and a second call does nothing. It closes even if it raises
    /// `UnconfirmedError`: its shared writes or messages may be lost, and the cluster may live on.
    fn close(&self, py: Python<'_>) -> PyResult<()> {
        self.host.get().host.close(py)
    }

    /// Return the numbers for monitoring by name, such as `bytes_in`. Later versions can add some.
    fn counters<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        py.detach(|| catch_panic(|| Ok(self.node.counters())))?.into_py_dict(py)
    }

    /// Another name for `counters`.
    fn stats<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        self.counters(py)
    }

    /// Return the numbers of `counters` as text for Prometheus (`text/plain; version=0.0.4`).
    fn metrics(&self, py: Python<'_>) -> Result<String, CallError> {
        py.detach(|| catch_panic(|| Ok(self.node.metrics())))
    }

    /// Return addresses, metrics, members, problems and recent events, as a `dict` for JSON.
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

    fn __setitem__(&self, py: Python<'_>, key: Key, value: &Bound<'_, PyAny>) -> PyResult<()> {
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

    fn __aenter__(slf: Bound<'_, Self>) -> PyResult<Bound<'_, PyAny>> {
        sys::guard_this_thread();
        slf.py().import("plasmid.aio._context")?.call_method1("enter", (&slf,))
    }

    #[pyo3(signature = (_kind, _error, _traceback, /))]
    fn __aexit__<'py>(
        slf: Bound<'py, Self>,
        _kind: &Bound<'_, PyAny>,
        _error: &Bound<'_, PyAny>,
        _traceback: &Bound<'_, PyAny>,
    ) -> PyResult<Bound<'py, PyAny>> {
        sys::guard_this_thread();
        slf.py().import("plasmid.aio._context")?.call_method1("close", (&slf,))
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let host = &self.host.get().host;
        let id = match host.read_quietly(py, |host| host.id().to_vec()) {
            Ok(id) => host.output.object(py, &id)?.repr()?,
            Err(error) => return Ok(describe("Node", Err(error))),
        };
        if matches!(host.check_open(), Err(CallError::Host(plasmid::Error::Closed))) {
            return Ok(format!("plasmid.Node({id}, closed)"));
        }
        let address = self.address(py).into_pyobject(py)?.repr()?;
        Ok(format!("plasmid.Node({id}, address={address})"))
    }
}

impl Node {
    fn start(py: Python<'_>, Options { settings, output }: &Options) -> PyResult<Self> {
        let log = exit::start_node(py, settings)?;
        log.clone().follow(py)?;
        let node = log.node.clone();
        let host = HostHandle::new(node.host().clone(), Some(log), *output);
        Ok(Node { node, host: Py::new(py, Host::wrap(py, host, settings)?)? })
    }
}

/// Calls `wait_up_to` without the GIL until it has a result, `timeout` expires, or Ctrl-C comes.
fn wait_for<R: Send>(
    py: Python<'_>,
    host: &plasmid::Host,
    timeout: Option<Seconds>,
    wait_up_to: impl Fn(Duration) -> Result<R, Error> + Sync,
) -> PyResult<R> {
    wait(py, Cause::Of(host), timeout, |timeout| match wait_up_to(timeout.min(SIGNAL_INTERVAL)) {
        Err(Error::TimedOut(_)) => Ok(false),
        result => result.map(|_| true),
    })?;
    // Call once more for the result, or for the error that explains a timeout.
    Ok(py.detach(|| catch_panic(|| Ok(wait_up_to(Duration::ZERO)?)))?)
}

//! The class `Gossiper`: a whole cluster over the program's own transport of datagrams.

use std::time::Duration;

use plasmid::{Error, GossiperConfig, Settings};
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{IntoPyDict, PyDict, PyType};

use crate::argument::{Bytes, Key, Unsigned, items};
use crate::clock::checked_time;
use crate::duration::Millis;
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::options::Options;
use crate::text::Text;
use crate::threads::{HostHandle, Locked};

/// Runs a whole cluster over your own transport of datagrams. It finds the peers of a host, keeps
/// it up to date, and notices which members have failed. It has no thread and no socket.
///
///     gossiper = plasmid.Gossiper(host, address="10.0.0.7:7000", seeds=["10.0.0.8:7000"])
///
///     gossiper.receive(datagram, sender)  # for each datagram that arrives
///     for address, datagram in gossiper.transmit():  # then, after a write, and at the timeout
///         send(address, datagram)
///     gossiper.timeout_ms()  # the time until the next `transmit`
///
/// `plasmid.aio.gossip` does all that on a UDP socket. `from_env` also creates the host.
///
/// An address is 1 to 255 bytes that your program can send to. It has the type of the host's ids.
/// The gossiper ticks its host. It is thread-safe, so a thread that has written a key can call
/// `transmit` at once. In a forked child, it raises `ConflictError`.
///
/// Arguments:
///
/// - `host`: a host without a node, and without another gossiper.
/// - `address`: where the other members reach this one.
/// - `seeds`: addresses at which members may be found. Give all members the same two or three.
/// - `budget`: the maximum size of a datagram. It must be the same for all members.
/// - `interval_ms`: the time between two rounds that this member starts, from 10 ms to a day. By
///   default, that is a second, or a tenth of a shorter `failure_timeout_ms`.
/// - `bytes_per_second`: the most that this member sends on average, and about the most that the
///   others send to it. 0 is no limit.
/// - `failure_timeout_ms`: for how long this member can be silent before the others show it as
///   failed. By default, that is the longest of 10 seconds, ten intervals, and the time to send ten
///   full datagrams.
/// - `evict_after_ms`: stands in for the host's option, if the host has none. 0 evicts nobody. The
///   default is 360 failure timeouts, and at least an hour.
///
/// Each time is a number of milliseconds, or a `timedelta`.
///
/// Raises `LimitError` if an address or a time is out of range, or for more than 1,024 seeds.
/// Raises `BudgetError` as `Host.initiate` does, and `ValueError` for the host of a node.
#[pyclass(frozen, generic, module = "plasmid._native")]
pub(crate) struct Gossiper {
    gossiper: Locked<plasmid::Gossiper>,
    /// Keeps the host open.
    host: HostHandle,
    /// The same host, as the program sees it.
    host_object: Py<Host>,
    address: Vec<u8>,
}

/// The argument `seeds`.
struct Seeds(Vec<Vec<u8>>);

impl FromPyObject<'_, '_> for Seeds {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let seeds = items(&object, "a list of addresses")?;
        seeds.map(|seed| Ok(seed?.extract::<Key>()?.to_vec())).collect::<PyResult<_>>().map(Seeds)
    }
}

impl Gossiper {
    /// Returns the gossiper that `create` makes together with its host.
    fn with_host(
        py: Python<'_>,
        Options { settings, output }: &Options,
        create: impl FnOnce(&Settings) -> Result<plasmid::Gossiper, Error> + Send,
    ) -> PyResult<Self> {
        let gossiper = py.detach(|| catch_panic(|| Ok(create(settings)?)))?;
        let host = HostHandle::new(gossiper.host().clone(), None, *output);
        let host_object = Py::new(py, Host::wrap(py, host.clone(), settings)?)?;
        let address = gossiper.address().to_vec();
        Ok(Gossiper { gossiper: Locked::new(gossiper), host, host_object, address })
    }

    /// Runs `work` without the GIL, after the calls of other threads.
    fn detached<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&mut plasmid::Gossiper) -> Result<R, Error> + Send,
    ) -> PyResult<R> {
        // In a forked child, the lock may never be released.
        if self.host.inner().is_inherited() {
            return Err(CallError::Host(Error::Forked).into());
        }
        Ok(self.gossiper.detached(py, |gossiper| Ok(work(gossiper)?))?)
    }
}

#[pymethods]
impl Gossiper {
    #[new]
    #[pyo3(signature = (
        host, address, *, seeds=None, budget=None, interval_ms=None, bytes_per_second=None,
        failure_timeout_ms=None, evict_after_ms=None,
    ))]
    #[pyo3(text_signature = "(host, address, *, seeds=(), budget=1200, interval_ms=None, \
                             bytes_per_second=0, failure_timeout_ms=None, evict_after_ms=None)")]
    #[expect(clippy::too_many_arguments, reason = "Python passes them by name")]
    fn new(
        host: &Bound<'_, Host>,
        address: Key,
        seeds: Option<Seeds>,
        budget: Option<Unsigned>,
        interval_ms: Option<Millis>,
        bytes_per_second: Option<Unsigned>,
        failure_timeout_ms: Option<Millis>,
        evict_after_ms: Option<Millis>,
    ) -> PyResult<Self> {
        let time = |ms: Millis| Duration::from_millis(ms.0);
        let mut config = GossiperConfig::new(&*address);
        config.seeds = seeds.map(|seeds| seeds.0).unwrap_or_default();
        config.budget = budget.map_or(config.budget, |budget| budget.size());
        config.interval = interval_ms.map_or(config.interval, time);
        config.bytes_per_second = bytes_per_second.map_or(0, |rate| rate.0);
        config.failure_timeout = failure_timeout_ms.map(time);
        config.evict_after = evict_after_ms.map(time);
        let py = host.py();
        let host_object = host.clone().unbind();
        let host = host.get().host.clone();
        let gossiper = host.detached(py, |host| Ok(plasmid::Gossiper::new(host, config)?))?;
        Ok(Gossiper {
            gossiper: Locked::new(gossiper),
            host,
            host_object,
            address: address.to_vec(),
        })
    }

    /// Create a gossiper and its `host` with the options of the environment: `PLASMID_ADVERTISE`,
    /// `PLASMID_SEEDS`, `PLASMID_SECRETS` and so on. A variable overrides the argument of its name,
    /// unless it is empty.
    ///
    /// The arguments are the options of `Host` and of `Gossiper`, with these differences:
    ///
    /// - `advertise` is the address at which the other members reach this one.
    /// - `id` defaults to the id in the file, or else to the address after a random prefix.
    /// - `path`, `relaxed` and `history` take the place of `state`.
    ///
    /// Raises `ValueError` for an invalid variable, and for one that only a node has.
    #[staticmethod]
    #[pyo3(signature = (**defaults))]
    fn from_env(py: Python<'_>, defaults: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        let mut options = Options::new("Gossiper.from_env", defaults)?;
        options.read_env(py)?;
        Gossiper::with_host(py, &options, Settings::create_gossiper)
    }

    /// Create a gossiper and its host for `plasmid.aio.gossip`, whose socket is bound to `local`.
    #[staticmethod]
    #[pyo3(signature = (local, reads_env, /, **options))]
    fn _on_udp(
        py: Python<'_>,
        local: &str,
        reads_env: bool,
        options: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<Self> {
        let mut options = Options::new("gossip", options)?;
        if reads_env {
            options.read_env(py)?;
        }
        Gossiper::with_host(py, &options, |settings| settings.create_udp_gossiper(local))
    }

    /// The host for which this gossips.
    #[getter]
    fn host(&self, py: Python<'_>) -> Py<Host> {
        self.host_object.clone_ref(py)
    }

    /// Add an address at which a member may be found. The next `transmit` calls it, even if it is a
    /// seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
    ///
    /// Raises `LimitError` unless the address has 1 to 255 bytes.
    fn add_seed(&self, py: Python<'_>, address: Key) -> PyResult<()> {
        self.detached(py, |gossiper| gossiper.add_seed(&*address))
    }

    /// Stop calling an address as a seed. A member at that address stays a member.
    fn remove_seed(&self, py: Python<'_>, address: Key) -> PyResult<()> {
        self.detached(py, |gossiper| {
            gossiper.remove_seed(&*address);
            Ok(())
        })
    }

    /// Handle a datagram from the address `sender`. Call `transmit` next.
    ///
    /// Anybody can send a datagram, so an invalid one raises nothing. The host counts it in
    /// `refused_messages`, and logs a warning at most once a minute.
    ///
    /// `now_ms` is the same as for `Host.tick`. Raises `ClosedError` if the host is closed. For a
    /// host with a file, see `has_left`.
    #[pyo3(signature = (datagram, sender, now_ms=None))]
    fn receive(
        &self,
        py: Python<'_>,
        datagram: Bytes,
        sender: Key,
        now_ms: Option<Unsigned>,
    ) -> PyResult<()> {
        let now = checked_time(py, &self.host, "receive(datagram, sender)", now_ms)?;
        self.detached(py, |gossiper| match now {
            Some(now) => gossiper.receive_at(&datagram, &*sender, now),
            None => gossiper.receive(&datagram, &*sender),
        })?;
        self.host.log_new_warnings(py);
        Ok(())
    }

    /// Return a list of `(address, datagram)` to send now. Call this after `receive`, after a
    /// write, and at the timeout. For a host with a file, it can wait for the disk.
    ///
    /// Addresses come from peers, so drop a datagram whose address you cannot use. Invalid UTF-8 is
    /// decoded with `surrogateescape`.
    ///
    /// `now_ms` is the same as for `Host.tick`. Raises `ClosedError` if the host is closed. For a
    /// host with a file, see `has_left`.
    #[pyo3(signature = (now_ms=None))]
    fn transmit(&self, py: Python<'_>, now_ms: Option<Unsigned>) -> PyResult<Vec<(Text, Vec<u8>)>> {
        let now = checked_time(py, &self.host, "transmit()", now_ms)?;
        let datagrams = self.detached(py, |gossiper| match now {
            Some(now) => gossiper.transmit_at(now),
            None => gossiper.transmit(),
        })?;
        self.host.log_new_warnings(py);
        Ok(datagrams.into_iter().map(|(to, bytes)| (self.host.output.wrap(to), bytes)).collect())
    }

    /// Tell the gossiper that a datagram could not be sent to `address`. The host logs a warning
    /// with the `reason` at most once a minute, and the datagram counts as lost.
    fn on_send_error(&self, py: Python<'_>, address: Key, reason: &str) -> PyResult<()> {
        self.detached(py, |gossiper| gossiper.on_send_error(&*address, reason))
    }

    /// Return the milliseconds from the last call until `transmit` has work, if nothing arrives and
    /// nothing is written. They are 0 to 1,000, and 0 after the start of a `wait_seen`.
    fn timeout_ms(&self, py: Python<'_>) -> PyResult<u64> {
        self.detached(py, |gossiper| Ok(gossiper.timeout().as_millis() as u64))
    }

    /// Whether the host has the members and the keys of its cluster. It stays ready.
    ///
    /// By default, the first hosts of a cluster are ready after three seconds. A host whose seeds
    /// are all silent does not become ready, unless it is one of its seeds.
    #[getter]
    fn is_ready(&self, py: Python<'_>) -> PyResult<bool> {
        self.detached(py, |gossiper| Ok(gossiper.is_ready()))
    }

    /// Return a `plasmid.GossiperMember` for this host, and each that has not left or been evicted.
    /// They are sorted by id.
    fn members<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        static MEMBER: PyOnceLock<Py<PyType>> = PyOnceLock::new();
        let class = MEMBER.import(py, "plasmid._member", "GossiperMember")?;
        let output = self.host.output;
        let member = |member: plasmid::GossiperMember| {
            let address = member.address.map(|address| output.wrap(address));
            class.call1((output.wrap(member.id), member.state.name(), address))
        };
        self.detached(py, |gossiper| gossiper.members())?.into_iter().map(member).collect()
    }

    /// Return the numbers for monitoring by name, such as `bytes_in`. Later versions can add some.
    fn counters<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        self.detached(py, |gossiper| gossiper.counters())?.into_py_dict(py)
    }

    /// Return the numbers of `counters` as text for Prometheus (`text/plain; version=0.0.4`).
    fn metrics(&self, py: Python<'_>) -> PyResult<String> {
        self.detached(py, |gossiper| gossiper.metrics())
    }

    /// Return a message for each current problem, such as a silent seed, a sender with another
    /// secret, a slow link, or members with different limits.
    fn problems(&self, py: Python<'_>) -> PyResult<Vec<String>> {
        self.detached(py, |gossiper| gossiper.problems())
    }

    /// Return metrics, members, open channels, problems and the last warning of each kind, as a
    /// `dict` for JSON.
    fn report<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let report = self.detached(py, |gossiper| gossiper.report())?;
        py.import("json")?.call_method1("loads", (report,))
    }

    /// End the membership, and close the host. Returns True when that is done. Until then, keep the
    /// gossiper running, and call this again after each `transmit`.
    ///
    /// A host with a file stays a member, and the others show it as stopped. Any other host leaves.
    /// The close ends when a member has confirmed the host's state, or after eight seconds. While
    /// that state is still on its way, it lasts up to five minutes.
    ///
    /// Raises `UnconfirmedError` if shared writes or messages of a host without a file may be lost,
    /// and the errors of `Host.leave` and `Host.close`. The host is closed even then.
    fn poll_close(&self, py: Python<'_>) -> PyResult<bool> {
        let result = self.detached(py, plasmid::Gossiper::poll_close);
        self.host.log_new_warnings(py);
        result
    }

    /// Whether the program can stop after `Host.leave`, or after `Host.close` of a host with a
    /// file. That is so when a member that stays has confirmed the host's whole state, or when
    /// nobody is left to tell. Set a deadline.
    ///
    /// After such a close, the gossiper works for two more intervals, and at least two seconds, so
    /// that its live members show the host as stopped.
    #[getter]
    fn has_left(&self, py: Python<'_>) -> PyResult<bool> {
        self.detached(py, |gossiper| gossiper.has_left())
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let address = self.host.output.object(py, &self.address)?.repr()?;
        Ok(format!("plasmid.Gossiper(address={address})"))
    }
}

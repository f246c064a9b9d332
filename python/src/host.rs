//! The class `Host`: its constructors, `close` and basic attributes. The other methods are in
//! [`write`](crate::write), [`read`](crate::read) and [`gossip`](crate::gossip).

use plasmid::{Settings, Status};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::PyDict;

use crate::argument::{Bytes, Key, with_note};
use crate::describe::describe;
use crate::error::{CallError, catch_panic};
use crate::options::Options;
use crate::state::State;
use crate::threads::HostHandle;

/// One participant's map, and copies of the maps of all other participants.
///
/// A host owns one map, which only it can write (`host[key] = value`). It receives the maps of the
/// other participants from its peers (`host.get(key, participant=id)`). Ids and keys are strings.
/// So are values, unless you choose another `encoding`.
///
/// The host of a `plasmid.Node` gossips automatically. For any other host, your program transports
/// the messages. Two hosts bring each other up to date in a round of two to five messages. Continue
/// until the answer is empty:
///
///     message = a.initiate()
///     while message:
///         message = a.receive(b.receive(message))
///
/// Every host can write the map `shared`, which belongs to no participant:
/// `host.shared["flag"] = "on"`. The newest write wins at every host.
///
/// Every duration that you pass can be a `datetime.timedelta`. A plain number is in milliseconds if
/// the name of the argument ends in `_ms`, and otherwise in seconds.
///
/// A host is thread-safe. A call that raises an exception has changed nothing, unless the exception
/// is a `StoreError`, or the call is an `update`.
///
/// A host follows the system's clock, unless you pass a time of your own to `tick`. Call `tick`
/// about once a second, as a node does. Without it, an idle host frees nothing and evicts nobody.
///
/// An update that exceeds the budget (the maximum size of a message) is sent in fragments, over
/// several rounds. Later updates of the same participant wait for it.
///
/// With `state=DurableState(path)`, the host stores its map in a file, so the map survives a
/// restart.
///
/// A host belongs to the process that created it. In a forked child, the host is read-only, and all
/// other calls raise `ConflictError`. With a gossiper, so do reads. Create a new host there.
///
/// Arguments:
///
/// - `id`: the id of this participant: 1 to 128 bytes, unique in the cluster.
/// - `encoding`: the types that the host returns. Messages, cursors and snapshots are always bytes.
///   - `"utf8"`, the default: `str`. Numbers become strings (`"17"`, `"0.5"`). Bools are refused.
///     Invalid UTF-8 is decoded with `surrogateescape`, like file names, so passing such a `str`
///     back preserves its bytes. But `print(value)` and `value.encode()` can raise
///     `UnicodeEncodeError` for it. `repr(value)` never does.
///   - `"bytes"`: ids, keys and values are `bytes`. `text=False` has the same effect.
///   - `"json"`: a value is None, a bool, a finite number, a `str`, or a list or `dict` of these. A
///     tuple comes back as a list. If a stored value is not JSON, a read of that key raises
///     `DecodeError`. `items`, `values`, `get_from_all` and `get_from_alive` skip it, and log a
///     warning. Changes, `history`, `updates` and `popitem` have a `plasmid.InvalidValue` instead.
/// - `state`: `LocalState(history=False)` keeps only the newest value of each key.
///   `DurableState(path)` keeps the host in a file.
///
/// Some of the options below need care:
///
/// - A secret is a string from `plasmid.new_secret()`, or 32 bytes. With secrets, the minimum
///   budget is 545 bytes. With `accept_unsealed`, senders without a secret can still read and write
///   everything.
/// - The `ordering` `"depth"` prefers the participant with the most pending updates. `"breadth"`
///   sends the oldest update of every participant.
/// - Do not use `compression` if an attacker can choose some of the values: the size of a sealed
///   message then reveals whether another value in it resembles the attacker's.
/// - `pad_datagrams` prevents amplification attacks. A message is a datagram if its budget is at
///   most 65,535 bytes. Hosts pad their requests to at most a third of the budget, and do not
///   answer requests that are too short.
/// - `auto_compact` removes tombstones (records of deleted keys) and replaced values when they use
///   more than half of the map and no peer needs them, or four times the space of the live values.
/// - Eviction needs at least four ticks within `evict_after_ms`, and can take up to four such
///   periods. With N hosts that each start a round every R ms, the last sign of life of a running
///   host is about N/4 × R ms old. Choose at least ten times that.
/// - With `generation_ahead_ms=0`, the host still refuses generations after the year 4199.
/// - A `generation` is below 2**63. By default, it is the milliseconds since 1970 × 2**16, plus 16
///   random bits. A host that continues from its file keeps its earlier generation.
///
/// Raises `LimitError` if the id, the generation or a limit is out of range, and `OSError` if the
/// operating system provides no random numbers. With a file, it also raises `InUseError` (another
/// host has the file open), `ForeignError` (the file belongs to another participant or cluster),
/// `DamagedError` (the file is damaged, or not a plasmid file) and `StoreError` (an I/O error).
/// These errors leave the file unchanged.
#[pyclass(frozen, generic, mapping, module = "plasmid._native")]
pub(crate) struct Host {
    pub(crate) host: HostHandle,
    state: State,
}

impl Host {
    /// Wraps a host that was created with these settings.
    pub(crate) fn wrap(py: Python<'_>, host: HostHandle, settings: &Settings) -> PyResult<Self> {
        let history = host.read(py, |host| host.config().state.history)?;
        Ok(Host { host, state: State::of(settings, history) })
    }
}

#[pymethods]
impl Host {
    #[new]
    #[pyo3(signature = (id, **options))]
    // help() shows these defaults.
    #[pyo3(
        text_signature = "(id, *, encoding='utf8', text=True, cluster='', state=None, **options)"
    )]
    fn new(py: Python<'_>, id: Key, options: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        let Options { settings, output } = Options::new("Host", options)?;
        let host = py.detach(|| catch_panic(|| Ok(settings.create_host(&*id)?)))?;
        Host::wrap(py, HostHandle::new(host, None, output), &settings)
    }

    /// Create a host from a `snapshot`. It has the id, the map and the copies of the earlier host,
    /// and starts a new generation. Takes the options of `Host(...)`.
    ///
    /// Changes made after the snapshot are lost everywhere, because peers replace their copies with
    /// the restored map. A host that had left is present again, with an empty map. Limits apply
    /// only to later changes. Cursors of the earlier host are not valid.
    ///
    /// Raises `DecodeError` if `data` is not a whole snapshot, `ForeignError` if it comes from
    /// another cluster, and `LimitError` as `Host(...)` does.
    #[staticmethod]
    #[pyo3(signature = (data, **options))]
    fn restore(py: Python<'_>, data: Bytes, options: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        let Options { settings, output } = Options::new("Host.restore", options)?;
        if settings.get("path").is_some() {
            let text = "a restored host is in memory: to have a file, write the snapshot to it and \
                        open it with Host(id, state=DurableState(path))";
            return Err(with_note(py, PyTypeError::new_err(text), "state"));
        }
        let host = py.detach(|| catch_panic(|| Ok(settings.restore_host(&data)?)))?;
        Host::wrap(py, HostHandle::new(host, None, output), &settings)
    }

    /// Close the host, and its node if it has one. A second call does nothing.
    ///
    /// A host with a file writes all pending data and releases the file. A closed host is
    /// read-only: all other calls raise `ClosedError`.
    ///
    /// The host is also closed at the end of its `with` block, and when it is garbage-collected. In
    /// the latter case, errors are logged instead of raised.
    ///
    /// Raises `StoreError` if the file cannot be written, but still closes the host. Raises
    /// `ConflictError` in a forked child.
    fn close(&self, py: Python<'_>) -> PyResult<()> {
        self.host.close(py)
    }

    fn __enter__(slf: Bound<'_, Self>) -> Result<Bound<'_, Self>, CallError> {
        slf.get().host.check_open()?;
        Ok(slf)
    }

    /// Close the host, as `close` does. In a child that was forked within the block, this does
    /// nothing, because the host belongs to the parent.
    #[pyo3(signature = (_kind, _error, _traceback, /))]
    fn __exit__(
        &self,
        py: Python<'_>,
        _kind: &Bound<'_, PyAny>,
        _error: &Bound<'_, PyAny>,
        _traceback: &Bound<'_, PyAny>,
    ) -> PyResult<()> {
        self.host.close_unless_forked(py)
    }

    /// The types that the host returns: `"utf8"`, `"bytes"` or `"json"`.
    #[getter]
    const fn encoding(&self) -> &'static str {
        match self.host.output {
            crate::text::OutputType::Text => "utf8",
            crate::text::OutputType::Bytes => "bytes",
            crate::text::OutputType::Json => "json",
        }
    }

    /// The id of the host's own participant.
    #[getter]
    pub(crate) fn id<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.host.output.object(py, &self.host.read(py, |host| host.id().to_vec())?)
    }

    /// The generation of the host's own participant. It grows with `renew`, when the host comes
    /// back after an eviction, and when another process has written under this id.
    #[getter]
    fn generation(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, |host| host.generation())
    }

    /// The `state` that the host was created with.
    #[getter]
    fn state(&self) -> State {
        self.state.clone()
    }

    /// Serialise the whole host, for programs that manage their own storage. `Host.restore` creates
    /// a host from the result.
    fn snapshot(&self, py: Python<'_>) -> Result<Vec<u8>, CallError> {
        self.host.detached(py, |host| Ok(host.snapshot()?))
    }

    /// A host is truthy even if its map is empty, so that `if host:` only tests for None.
    #[expect(clippy::unused_self, reason = "Python calls this as a method")]
    const fn __bool__(&self) -> bool {
        true
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let fields = self.host.read_quietly(py, |host| {
            let version = host.participant(host.id()).map_or(0, |own| own.max_version());
            let all = host.view().participants();
            let present = all.iter().filter(|one| one.status() == Status::Present);
            (host.id().to_vec(), version, present.count())
        });
        let (id, version, participants) = match fields {
            Ok(fields) => fields,
            Err(error) => return Ok(describe("Host", Err(error))),
        };
        let id = self.host.output.object(py, &id)?.repr()?.to_string();
        Ok(format!("plasmid.Host({id}, max_version={version}, participants={participants})"))
    }

    #[expect(clippy::unused_self, reason = "Python calls this as a method")]
    fn __reduce__(&self) -> PyResult<()> {
        Err(PyTypeError::new_err(
            "a Host cannot be pickled or copied, because only one host may write under its id",
        ))
    }

    /// Panic, so that tests can check how a bug in the library is reported.
    #[cfg(debug_assertions)]
    fn _panic(&self, py: Python<'_>) -> Result<(), CallError> {
        self.host.change(py, |_| panic!("a test has asked for this panic"))
    }
}

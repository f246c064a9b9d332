//! The class `Host`: its constructors, `close` and basic attributes. The other methods are in
//! [`write`](crate::write), [`read`](crate::read) and [`gossip`](crate::gossip).

use plasmid::Status;
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::PyDict;

use crate::argument::{Bytes, Key};
use crate::config::{Options, with_note};
use crate::error::CallError;
use crate::state::State;
use crate::text::OutputType;
use crate::threads::{HostHandle, catch_panic};

/// One participant's map, and copies of the maps of all other participants.
///
/// A host owns one map, which only it can write (`host[key] = value`). It receives the maps of the
/// other participants from its peers (`host.get(key, participant=id)`). Ids, keys and values are
/// strings. Numbers and bools are converted to strings (`"17"`, `"0.5"`, `"true"`). To test a bool,
/// compare it with `"true"`, because the string `"false"` is truthy.
///
/// The host of a `plasmid.Node` gossips automatically. For any other host, your program transports
/// the messages. Two hosts bring each other up to date in a round of two to four messages. Continue
/// until the answer is empty:
///
///     message = a.initiate()
///     while message:
///         message = a.receive(b.receive(message))
///
/// Every host can write the map `shared`, which belongs to no participant:
/// `host.shared["flag"] = "on"`. The newest write wins at every host.
///
/// A host is thread-safe. A call that raises an exception has changed nothing, unless the exception
/// is a `StoreError`.
///
/// Call `tick` about once a second, as a node does. Without it, keys do not expire, `last_heard`
/// and `staleness` are unknown, and silent participants are not evicted. Everything else works.
///
/// An update that exceeds the budget (the maximum size of a message) is sent in fragments, over
/// several rounds. Later updates of the same participant wait for it.
///
/// With `state=DurableState(path)`, the host stores its map in a file, so the map survives a
/// restart.
///
/// A host belongs to the process that created it. In a forked child, the host is read-only, and all
/// other calls raise `ConflictError`. Create a host with another id in the child.
///
/// Arguments:
///
/// - `id`: the id of this participant: 1 to 128 bytes, unique in the cluster.
/// - `text`: whether the host returns ids, keys and values as `str` (the default) or as `bytes`.
///   Invalid UTF-8 is decoded with `surrogateescape`, like file names, so passing such a `str` back
///   preserves its bytes. But `print(value)` and `value.encode()` can raise `UnicodeEncodeError`
///   for it. `repr(value)` and `value.encode("utf-8", "surrogateescape")` never do. Messages,
///   cursors and snapshots are always `bytes`.
/// - `cluster`: the name of the cluster. A host refuses messages from other clusters.
/// - `secrets`: a list of secrets that the hosts of the cluster share. Each is a string from
///   `plasmid.new_secret()`, or 32 bytes. The host seals (encrypts and authenticates) its messages
///   with the first secret, and accepts only messages sealed with one of the secrets. With secrets,
///   the minimum budget is 545 bytes.
/// - `accept_unsealed`: whether a host with secrets also accepts unsealed messages. Its answers to
///   them are unsealed too, so senders without the secret can still read and write everything. Use
///   this while you introduce secrets in a running cluster.
/// - `state`: `LocalState(history=False)` keeps only the newest value of each key.
///   `DurableState(path)` keeps the host in a file.
/// - `ordering`: which updates go first when a message cannot hold all of them: those of the
///   participant with the most pending updates (`"depth"`), or the oldest one of every participant
///   (`"breadth"`).
/// - `compression`: whether large messages on streams are compressed. Both ends must enable it. Do
///   not use it if an attacker can choose some of the values: the size of a sealed message then
///   reveals whether another value in it resembles the attacker's.
/// - `pad_datagrams`: whether the answer to a datagram is limited to three times the datagram's
///   size, which prevents amplification attacks. A message is a datagram if its budget is at most
///   65,535 bytes. If true (the default), hosts pad their requests to at most a third of the
///   budget, and do not answer requests that are too short. All hosts of the cluster must use the
///   same value.
/// - `auto_compact`: whether the host removes its own tombstones (records of deleted keys) and
///   replaced values automatically. It does so when they use more than half of its map and no peer
///   needs them, when they use four times as much space as the live values, or when tombstones
///   reach `tombstone_age_ms`. If false, only `compact` removes them.
/// - `tombstone_age_ms`: the age at which `auto_compact` removes tombstones. The default is
///   3,600,000 (an hour). 0 means never.
/// - `evict_after_ms`: the host evicts participants that no host has heard from for this long. The
///   default is 0, which means never. Eviction needs at least four ticks in that period, and can
///   take up to four periods. With N hosts that each start a round every R ms, the last sign of
///   life of a running host is about N/4 × R ms old. Choose at least ten times that.
/// - `generation_ahead_ms`: the host refuses generations that are further ahead of its clock than
///   this. The default is 31,536,000,000 (a year). With 0, it refuses only generations after the
///   year 4199.
/// - limits, with their defaults: `key_bytes` (1,024), `value_bytes` (1 MiB), `message_bytes` (16
///   MiB), `participants` (65,536), `keys_per_participant` (131,072), `participant_bytes` (256
///   MiB), `state_bytes` (1 GiB), `fragment_bytes` (64 MiB of partly received updates), `departed`
///   (16,384 participants that left or were evicted), `shared_keys` (65,536 shared keys without a
///   TTL), and `change_records` (65,536 changes remembered for readers of `changes`). Give all
///   hosts of a cluster the same limits.
///
/// These arguments are for tests:
///
/// - `digests`: how the host describes its state to peers: as a digest or as a sketch, whichever is
///   smaller (`"smallest"`), always as a digest (`"plain"`), or as a sketch whenever one fits
///   (`"sketch"`). Every host can read both.
/// - `seed`: the seed of every random choice in the host. By default, a random number.
/// - `nonce`: a number that distinguishes this process from others with the same id. By default, a
///   random number.
/// - `generation`: a number below 2**63 that grows each time the participant starts without its
///   earlier state. By default, the milliseconds since 1970 × 2**16, plus 16 random bits. A host
///   that continues from its file keeps its earlier generation.
///
/// Raises `LimitError` if the id, the generation or a limit is out of range, and `OSError` if the
/// operating system provides no random numbers. With a file, it also raises `InUseError` (another
/// host has the file open), `ForeignError` (the file belongs to another participant or cluster),
/// `DamagedError` (the file is damaged, or not a plasmid file) and `StoreError` (an I/O error).
/// These errors leave the file unchanged.
#[pyclass(frozen, generic, mapping, module = "plasmid._native")]
pub(crate) struct Host {
    pub(crate) host: HostHandle,
    pub(crate) state: State,
    pub(crate) output: OutputType,
}

#[pymethods]
impl Host {
    #[new]
    #[pyo3(signature = (id, **options))]
    // help() shows these defaults.
    #[pyo3(text_signature = "(id, *, text=True, cluster='', state=None, **options)")]
    fn new(py: Python<'_>, id: Key, options: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        let Options { config, process, state, output } = Options::new("Host", options)?;
        let host = match &state {
            State::Local(_) => {
                catch_panic(|| Ok(plasmid::core::Host::new(&id, process, config)?.into()))?
            }
            State::Durable(file) => {
                let open =
                    || Ok(plasmid::Host::open(&*id, config, file.file().with_process(process))?);
                py.detach(|| catch_panic(open))?
            }
        };
        Ok(Host { host: host.into(), state, output })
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
        let Options { config, process, state, output } = Options::new("Host.restore", options)?;
        if matches!(state, State::Durable(_)) {
            let text = "a restored host is in memory: to have a file, write the snapshot to it and \
                        open it with Host(id, state=DurableState(path))";
            return Err(with_note(
                py,
                PyTypeError::new_err(text),
                "while processing 'state'".into(),
            ));
        }
        let restore = || Ok(plasmid::core::Host::restore(&data, process, config)?.into());
        let host: plasmid::Host = py.detach(|| catch_panic(restore))?;
        Ok(Host { host: host.into(), state, output })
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

    /// The id of the host's own participant.
    #[getter]
    pub(crate) fn id<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.output.object(py, &self.host.read(py, |host| host.id().to_vec())?)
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
        let (id, version, participants) = self.host.read(py, |host| {
            let version = host.participant(host.id()).map_or(0, |own| own.max_version());
            let all = host.view().participants();
            let present = all.iter().filter(|one| one.status() == Status::Present);
            (host.id().to_vec(), version, present.count())
        })?;
        let id = self.output.object(py, &id)?.repr()?.to_string();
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

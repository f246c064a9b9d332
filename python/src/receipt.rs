//! Waits for peers to receive a host's state.

use std::time::Duration;

use plasmid::{Quorum, WaitSeen};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::PyString;

use crate::argument::{Unsigned, is_int, type_error_with_hint};
use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::wait::{Cause, wait};

/// The argument `version`. It stands where the other waits have their timeout.
pub(crate) struct Version(u64);

impl FromPyObject<'_, '_> for Version {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if !is_int(&object) {
            return Err(type_error_with_hint(&object, "int", ": to limit the wait, pass timeout="));
        }
        Ok(Version(object.extract::<Unsigned>()?.0))
    }
}

/// Fails if `version` cannot be the result of a write: it is a literal, or no write has it.
fn refuse_seconds(py: Python<'_>, host: &Host, version: u64) -> PyResult<()> {
    const MAX_LIKELY_SECONDS: u64 = 3600;
    if version > MAX_LIKELY_SECONDS {
        return Ok(());
    }
    let is_written = host.host.read(py, |host| {
        let newest = host.participant(host.id()).map_or(0, |own| own.max_version());
        version <= newest || host.is_shared_version(version)
    })?;
    let module = py.import("plasmid._arguments")?;
    if !is_written || module.call_method1("is_literal", (version,))?.is_truthy()? {
        return Err(PyTypeError::new_err(format!(
            "the first argument of wait_seen is the version that a write has returned: to wait for \
             all writes for at most {version} seconds, pass timeout={version}"
        )));
    }
    Ok(())
}

/// The argument `peers`: a number, or `"all"`.
pub(crate) struct Peers(Quorum);

impl FromPyObject<'_, '_> for Peers {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        match object.cast::<PyString>() {
            Ok(text) if text == "all" => Ok(Peers(Quorum::default().all_peers())),
            Ok(_) => Err(PyTypeError::new_err("expected an int or \"all\"")),
            Err(_) => Ok(Peers(Quorum::default().peers(object.extract::<Unsigned>()?.0))),
        }
    }
}

/// A pending `plasmid.aio.wait_seen`.
#[pyclass(frozen, name = "_Receipt", module = "plasmid._native")]
pub(crate) struct Receipt(WaitSeen);

#[pymethods]
impl Receipt {
    #[new]
    fn new(
        py: Python<'_>,
        host: &Host,
        version: Option<Version>,
        peers: Option<Peers>,
        machines: Unsigned,
        has_timeout: bool,
    ) -> PyResult<Self> {
        if !has_timeout
            && peers.is_none()
            && let Some(Version(version)) = version
        {
            refuse_seconds(py, host, version)?;
        }
        let quorum = peers.map_or_else(Quorum::default, |peers| peers.0).machines(machines.0);
        let version = version.map(|version| version.0);
        Ok(Receipt(host.host.detached(py, |host| Ok(host.begin_wait_seen_by(version, quorum)?))?))
    }

    /// Return whether enough peers have confirmed. If `is_last`, raise instead of returning False.
    fn is_seen(&self, py: Python<'_>, is_last: bool) -> Result<bool, CallError> {
        let is_seen = || match self.0.wait_or_signal(Some(Duration::ZERO))? {
            false if is_last => Err(self.0.timed_out()?.into()),
            is_seen => Ok(is_seen),
        };
        py.detach(|| catch_panic(is_seen))
    }
}

#[pymethods]
impl Host {
    /// Wait until peers have received this host's state, so that it survives this process. A node
    /// or another thread must gossip meanwhile.
    ///
    /// With a `version` that `set` has returned, this waits for the host's own map up to that
    /// version. So `wait_seen(5)` has no timeout, and logs a warning: pass `timeout=5`.
    ///
    /// Without one, it waits for everything that the host held at the start of the call, including
    /// shared keys. Without a node, only rounds on streams can confirm that. If this host created
    /// the stream, the mode must be `"push-pull"`. It can take two rounds.
    ///
    /// `peers` is the number of peers to wait for. The default is three, or all live peers if there
    /// are fewer, but at least one. A node then also waits for another machine while one is alive.
    /// `"all"` waits for all live members, so a node that is ready and alone returns at once.
    ///
    /// These peers can all run on this machine. With `machines`, a node also waits for that many
    /// other machines. So with `machines=1`, the state survives the loss of this one.
    ///
    /// Raises `TimedOutError`, a `TimeoutError`, after `timeout` seconds (None: never). Its message
    /// names a peer that has not confirmed. Raises `LimitError` if peers refuse a write, and too
    /// few others are left. Raises `ClosedError` if the host is closed before or during the call.
    #[pyo3(signature = (version=None, peers=None, timeout=None, *, machines=Unsigned(0)))]
    #[pyo3(text_signature = "($self, version=None, peers=None, timeout=None, *, machines=0)")]
    pub(crate) fn wait_seen(
        &self,
        py: Python<'_>,
        version: Option<Version>,
        peers: Option<Peers>,
        timeout: Option<Seconds>,
        machines: Unsigned,
    ) -> PyResult<()> {
        let receipt = Receipt::new(py, self, version, peers, machines, timeout.is_some())?;
        let is_seen = |timeout| receipt.0.wait_or_signal(Some(timeout));
        if !wait(py, Cause::Of(self.host.inner()), timeout, is_seen)? {
            receipt.is_seen(py, true)?;
        }
        Ok(())
    }
}

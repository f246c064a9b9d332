//! Waits for peers to receive a host's state.

use std::time::Duration;

use plasmid::{Quorum, WaitSeen};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::PyString;

use crate::argument::Unsigned;
use crate::duration::Seconds;
use crate::error::{CallError, catch_panic};
use crate::host::Host;
use crate::wait::{Cause, wait};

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
        version: Option<Unsigned>,
        peers: Option<Peers>,
        machines: Unsigned,
    ) -> Result<Self, CallError> {
        let quorum = peers.map_or_else(Quorum::default, |peers| peers.0).machines(machines.0);
        let version = version.map(|version| version.0);
        host.host.detached(py, |host| Ok(Receipt(host.begin_wait_seen_by(version, quorum)?)))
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
    /// version.
    ///
    /// Without one, it waits for everything that the host held at the start of the call, including
    /// shared keys. Without a node, only rounds on streams can confirm that. If this host created
    /// the stream, the mode must be `"push-pull"`. It can take two rounds.
    ///
    /// `peers` is the number of peers to wait for. The default is three, or all live peers if there
    /// are fewer, but at least one. `"all"` waits for all live members, so a node that is ready and
    /// alone returns at once.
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
        version: Option<Unsigned>,
        peers: Option<Peers>,
        timeout: Option<Seconds>,
        machines: Unsigned,
    ) -> PyResult<()> {
        let receipt = Receipt::new(py, self, version, peers, machines)?;
        let is_seen = |timeout| receipt.0.wait_or_signal(Some(timeout));
        if !wait(py, Cause::Of(self.host.inner()), timeout, is_seen)? {
            receipt.is_seen(py, true)?;
        }
        Ok(())
    }
}

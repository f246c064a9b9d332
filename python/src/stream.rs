//! The classes `Stream` and `Exchange`: the two ends of a connection.

use pyo3::prelude::*;

use crate::argument::{Bytes, Unsigned, repr};
use crate::describe::describe;
use crate::error::CallError;
use crate::threads::{HostHandle, Locked};

/// The initiator's end of a connection, created by `Host.create_stream`.
///
/// Pass the bytes from the connection to `receive`, and write the bytes of `transmit` to the
/// connection. Only one thread at a time can use a stream. The others get a `BusyError`.
#[pyclass(frozen, module = "plasmid._native")]
pub(crate) struct Stream {
    /// Keeps the host open. Dropping the last `HostHandle` closes the host, with the GIL released.
    pub(crate) host: HostHandle,
    pub(crate) stream: Locked<plasmid::Stream>,
}

#[pymethods]
impl Stream {
    /// Request another round. It starts at the next `transmit`, or when the current round is
    /// complete. A stream with `one_round=True` starts its only round automatically.
    fn gossip(&self, py: Python<'_>) -> Result<(), CallError> {
        self.stream.try_detached(py, |stream| {
            stream.gossip();
            Ok(())
        })
    }

    /// Receive bytes from the connection. They can be split anywhere.
    ///
    /// Raises `DecodeError`, `ForeignError` or `LimitError` if the peer violates the protocol. The
    /// invalid message changes nothing, but ends the stream: `transmit` returns `b""`, and
    /// `receive` raises the same error again.
    fn receive(&self, py: Python<'_>, data: Bytes) -> Result<(), CallError> {
        let received = self.stream.try_detached(py, |stream| Ok(stream.receive(&data)?));
        self.host.log_new_warnings(py);
        self.host.log_if_error(py, received)
    }

    /// Return the next bytes to write to the connection, at most `max` (by default, all). Returns
    /// `b""` if there is nothing to send now.
    #[pyo3(signature = (max=None))]
    fn transmit(&self, py: Python<'_>, max: Option<Unsigned>) -> Result<Vec<u8>, CallError> {
        let max = max.map_or(usize::MAX, |max| max.size());
        self.stream.try_detached(py, |stream| Ok(stream.transmit(max)?))
    }

    /// Whether the only round is complete and transmitted. Always false without `one_round`.
    #[getter]
    fn finished(&self, py: Python<'_>) -> Result<bool, CallError> {
        self.stream.try_detached(py, |stream| Ok(stream.is_finished()))
    }

    /// The number of complete rounds.
    #[getter]
    fn rounds(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.stream.try_detached(py, |stream| Ok(stream.rounds()))
    }

    fn __repr__(&self, py: Python<'_>) -> String {
        let progress =
            |stream: &mut plasmid::Stream| Ok(fields(stream.rounds(), stream.is_finished()));
        describe("Stream", self.stream.try_detached(py, progress))
    }
}

/// The responder's end of a connection, created by `Host.exchange`.
///
/// Pass the bytes from the connection to `receive`, and write the bytes of `transmit` to the
/// connection. Only one thread at a time can use an exchange. The others get a `BusyError`.
#[pyclass(frozen, module = "plasmid._native")]
pub(crate) struct Exchange {
    /// Keeps the host open, as in [`Stream`].
    pub(crate) host: HostHandle,
    pub(crate) exchange: Locked<plasmid::Exchange>,
}

#[pymethods]
impl Exchange {
    /// Do nothing, because a responder never starts a round. This method exists so that the same
    /// code can drive a `Stream` and an `Exchange`.
    #[expect(clippy::unused_self, reason = "mirrors Stream::gossip")]
    const fn gossip(&self) {}

    /// Receive bytes from the connection. They can be split anywhere.
    ///
    /// Raises `DecodeError`, `ForeignError` or `LimitError` if the peer violates the protocol. The
    /// invalid message changes nothing, but ends the exchange: `transmit` returns `b""`, and
    /// `receive` raises the same error again.
    ///
    /// A peer that uses this host's id is refused too. It is counted in `Host.conflicts`, unless
    /// the exchange is read-only.
    fn receive(&self, py: Python<'_>, data: Bytes) -> Result<(), CallError> {
        let received = self.exchange.try_detached(py, |exchange| Ok(exchange.receive(&data)?));
        self.host.log_new_warnings(py);
        self.host.log_if_error(py, received)
    }

    /// Return the next bytes to write to the connection, at most `max` (by default, all). Returns
    /// `b""` if there is nothing to send now.
    #[pyo3(signature = (max=None))]
    fn transmit(&self, py: Python<'_>, max: Option<Unsigned>) -> Result<Vec<u8>, CallError> {
        let max = max.map_or(usize::MAX, |max| max.size());
        self.exchange.try_detached(py, |exchange| Ok(exchange.transmit(max)?))
    }

    /// Whether the only round is complete and transmitted. Always false without `one_round`.
    #[getter]
    fn finished(&self, py: Python<'_>) -> Result<bool, CallError> {
        self.exchange.try_detached(py, |exchange| Ok(exchange.is_finished()))
    }

    /// The number of complete rounds.
    #[getter]
    fn rounds(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.exchange.try_detached(py, |exchange| Ok(exchange.rounds()))
    }

    fn __repr__(&self, py: Python<'_>) -> String {
        let progress = |end: &mut plasmid::Exchange| Ok(fields(end.rounds(), end.is_finished()));
        describe("Exchange", self.exchange.try_detached(py, progress))
    }
}

/// Formats the fields in the `repr` of a stream or an exchange.
fn fields(rounds: u64, is_finished: bool) -> String {
    format!("rounds={rounds}, finished={}", repr(is_finished))
}

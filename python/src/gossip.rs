//! The methods of `Host` that exchange messages with peers, and the related counters.

use pyo3::prelude::*;
use pyo3::types::{IntoPyDict, PyDict};

use crate::answer::answer;
use crate::argument::{Bytes, FilePath, Unsigned};
use crate::config;
use crate::error::CallError;
use crate::host::Host;
use crate::secrets::Secrets;
use crate::stream::{Exchange, Stream};
use crate::threads::Locked;

#[pymethods]
impl Host {
    /// Start a round, and return its first message. Send the message to a random peer.
    ///
    /// The message has at most `budget` bytes (by default, the limit `message_bytes`). Losing it
    /// does no harm.
    ///
    /// Raises `BudgetError` if the budget is below 512, or below 545 if the host has secrets.
    #[pyo3(signature = (budget=None))]
    fn initiate(&self, py: Python<'_>, budget: Option<Unsigned>) -> Result<Vec<u8>, CallError> {
        self.host.detached(py, |host| Ok(host.initiate(budget_bytes(budget))?))
    }

    /// Handle a message, and return the answer to send back. An empty answer ends the round.
    ///
    /// The answer has at most `budget` bytes (by default, the limit `message_bytes`). With a budget
    /// of 0, the host applies the message and returns an empty answer.
    ///
    /// If `answer.again` is true, the peer has more updates: call `initiate` immediately. Messages
    /// may arrive late, twice or in any order. Empty `data` is ignored and gets an empty answer.
    ///
    /// Raises `DecodeError` if `data` is not a message, `ForeignError` if it comes from another
    /// cluster, `LimitError` if it exceeds `message_bytes`, and `BudgetError` as `initiate` does.
    /// Raises `UnsealedError` or `UnknownSecretError` if the secrets of the two hosts do not match.
    /// After an error, the host's state is unchanged.
    #[pyo3(signature = (data, budget=None))]
    fn receive<'py>(
        &self,
        py: Python<'py>,
        data: Bytes,
        budget: Option<Unsigned>,
    ) -> PyResult<Bound<'py, PyAny>> {
        if data.is_empty() {
            self.host.check_open()?;
            return answer(py, plasmid::Answer::default());
        }
        let received =
            self.host.detached(py, |host| Ok(host.receive(&data, budget_bytes(budget))?))?;
        self.host.log_new_warnings(py);
        answer(py, received)
    }

    /// Return the milliseconds to wait before the next write, so that the datagrams keep up.
    ///
    /// They count from the last `tick`, and are 0 without the option `writes_per_minute`. This is
    /// only advice: the host refuses no write.
    fn write_delay_ms(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, |host| host.write_delay().as_millis() as u64)
    }

    /// The budget in bytes that the host's last answer would have needed to hold its largest
    /// update, or 0 if no update was too large.
    ///
    /// An update that exceeds the budget is still sent, in fragments over several rounds.
    #[getter]
    fn room_needed(&self, py: Python<'_>) -> Result<usize, CallError> {
        self.host.read(py, |host| host.room_needed())
    }

    /// The number of received messages that revealed another process using this host's id.
    #[getter]
    fn conflicts(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, |host| host.conflicts())
    }

    /// The number of times that the host could not apply a participant's updates, because earlier
    /// updates were missing or a limit was reached. The host requests skipped updates again.
    #[getter]
    fn skipped(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, |host| host.skipped())
    }

    /// The number of departed (left or evicted) participants that the host has forgotten to stay
    /// within the limit `departed`.
    #[getter]
    fn forgotten(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, |host| host.view().forgotten())
    }

    /// Replace the secrets of the host while it runs. From now on, the host refuses messages that
    /// are not sealed.
    ///
    /// To rotate a secret, call this three times on every host, with `[old, new]`, `[new, old]` and
    /// `[new]`. Finish each step on all hosts before you start the next one.
    fn set_secrets(&self, py: Python<'_>, secrets: Secrets) -> Result<(), CallError> {
        self.host.detached(py, |host| Ok(host.set_secrets(secrets.0)?))
    }

    /// Like `set_secrets`, with the secrets in a file, as for the option `secrets_file`.
    ///
    /// Raises `ValueError` if the file cannot be read, or is invalid. The secrets then stay.
    fn set_secrets_file(&self, py: Python<'_>, path: FilePath) -> Result<(), CallError> {
        self.host.detached(py, |host| Ok(host.set_secrets_file(path.0)?))
    }

    /// The number of messages that the host has refused, by reason: `"malformed"`, `"foreign"`
    /// (from another cluster), `"too_large"`, `"unsealed"` and `"unknown_secret"`.
    #[getter]
    pub(crate) fn refused_messages<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        let refused = self.host.read(py, |host| host.refused_messages())?;
        let counts = [
            ("malformed", refused.malformed),
            ("foreign", refused.foreign),
            ("too_large", refused.too_large),
            ("unsealed", refused.unsealed),
            ("unknown_secret", refused.unknown_secret),
        ];
        counts.into_py_dict(py)
    }

    /// Create the initiator's end of a byte stream, such as a TCP connection.
    ///
    /// With `one_round`, the stream ends after a single round. Otherwise each call of
    /// `Stream.gossip` requests a round.
    ///
    /// With the mode `"pull"`, only the initiator receives updates. With `"push-pull"`, both hosts
    /// do.
    ///
    /// With `push`, `Stream.transmit` also returns the host's new own and shared writes, so call it
    /// after each write. Pushes start after the first round, if the other end has `push` too. With
    /// the mode `"pull"`, this end only receives them. Keep requesting a round now and then, for
    /// the changes of other participants. Raises `ValueError` unless `one_round` is false.
    #[pyo3(signature = (one_round=true, mode="pull", *, push=false))]
    fn create_stream(
        &self,
        py: Python<'_>,
        one_round: bool,
        mode: &str,
        push: bool,
    ) -> PyResult<Stream> {
        let rounds = config::rounds(one_round);
        let mode = config::mode(mode)?;
        config::check_push(push, rounds)?;
        let stream = self.host.detached(py, |host| {
            let mut stream = host.create_stream(rounds, mode)?;
            if push {
                stream.enable_push()?;
            }
            Ok(stream)
        })?;
        Ok(Stream { host: self.host.clone(), stream: Locked::new(stream) })
    }

    /// Create the responder's end of a byte stream, such as a TCP connection.
    ///
    /// With `one_round`, the exchange answers a single round. Otherwise it answers rounds until the
    /// connection ends.
    ///
    /// With `push`, this end sends and receives writes without a round, as in `create_stream`.
    /// Raises `ValueError` unless `one_round` is false.
    ///
    /// With `read_only`, the peer receives the whole state, but cannot change the host's data,
    /// generation, participants or acknowledgements. Its stream changes to the mode `"pull"`.
    #[pyo3(signature = (one_round=true, *, push=false, read_only=false))]
    fn exchange(
        &self,
        py: Python<'_>,
        one_round: bool,
        push: bool,
        read_only: bool,
    ) -> PyResult<Exchange> {
        let rounds = config::rounds(one_round);
        config::check_push(push, rounds)?;
        let exchange = self.host.detached(py, |host| {
            let mut exchange =
                if read_only { host.read_only_exchange(rounds)? } else { host.exchange(rounds)? };
            if push {
                exchange.enable_push()?;
            }
            Ok(exchange)
        })?;
        Ok(Exchange { host: self.host.clone(), exchange: Locked::new(exchange) })
    }
}

/// Returns the budget in bytes. The default can be `usize::MAX`, because the host caps every budget
/// at `message_bytes`.
fn budget_bytes(budget: Option<Unsigned>) -> usize {
    budget.map_or(usize::MAX, |budget| budget.size())
}

//! Messages between members. `plasmid/_messages.py` makes an iterator of the reader.

use plasmid::{Message, MessageKind};
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyString, PyTuple, PyType};

use crate::argument::Key;
use crate::duration::Seconds;
use crate::error::CallError;
use crate::host::Host;
use crate::news::News;
use crate::node::Node;
use crate::sys;
use crate::threads::{HostHandle, Locked};

/// The most messages that [`plasmid::Messages::next_page`] returns.
const FULL_PAGE: usize = 64;

#[pymethods]
impl Host {
    /// Send a message to the readers of all members, including this one: see `messages`. This
    /// never waits for a peer.
    ///
    /// Raises `LimitError` if the topic exceeds `key_bytes`, or if the topic, the value and 192
    /// more bytes exceed `value_bytes`. Also raises the errors of `set`.
    fn broadcast(&self, py: Python<'_>, topic: Key, value: &Bound<'_, PyAny>) -> PyResult<()> {
        let value = self.host.encode("value", value)?;
        Ok(self.host.change(py, |host| host.broadcast(&topic, &value))?)
    }

    /// Like `broadcast`, but only the readers of one member get the message. All other members
    /// carry it, so it is no secret from them.
    ///
    /// Raises `UnknownParticipantError` if the host knows no such member.
    fn send(
        &self,
        py: Python<'_>,
        member: Key,
        topic: Key,
        value: &Bound<'_, PyAny>,
    ) -> PyResult<()> {
        let value = self.host.encode("value", value)?;
        Ok(self.host.change(py, |host| host.send(&member, &topic, &value))?)
    }

    /// Return a `plasmid.Messages`: an iterator over the messages that are sent after this call,
    /// and whose topics have a prefix.
    #[pyo3(signature = (prefix=None, *, timeout=None))]
    fn messages<'py>(
        &self,
        py: Python<'py>,
        prefix: Option<Key>,
        timeout: Option<Seconds>,
    ) -> PyResult<Bound<'py, PyAny>> {
        sys::guard_this_thread();
        let timeout = timeout.map(|it| it.0.as_secs_f64());
        let (host, prefix) = (self.host.clone(), prefix.as_deref().unwrap_or_default());
        let messages = Locked::new(Some(host.detached(py, |host| Ok(host.messages(prefix)?))?));
        let prefix = host.output.copy(prefix);
        let arguments = (News::of(host.clone())?, Messages { host, messages }, timeout, prefix);
        py.import("plasmid._messages")?.call_method1("Messages", arguments)
    }
}

#[pymethods]
impl Node {
    /// Send a message to the readers of all members, as `plasmid.Host.broadcast` does.
    fn broadcast(&self, py: Python<'_>, topic: Key, value: &Bound<'_, PyAny>) -> PyResult<()> {
        self.host.get().broadcast(py, topic, value)
    }

    /// Send a message to the readers of one member, as `plasmid.Host.send` does.
    fn send(
        &self,
        py: Python<'_>,
        member: Key,
        topic: Key,
        value: &Bound<'_, PyAny>,
    ) -> PyResult<()> {
        self.host.get().send(py, member, topic, value)
    }

    /// Return a `plasmid.Messages`: the messages from now on whose topics have a prefix.
    #[pyo3(signature = (prefix=None, *, timeout=None))]
    fn messages<'py>(
        &self,
        py: Python<'py>,
        prefix: Option<Key>,
        timeout: Option<Seconds>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.host.get().messages(py, prefix, timeout)
    }
}

#[pyclass(frozen, name = "_Messages", module = "plasmid._native")]
pub(crate) struct Messages {
    host: HostHandle,
    /// `None` after `close`.
    messages: Locked<Option<plasmid::Messages>>,
}

#[pymethods]
impl Messages {
    /// Return the next message, or None if there is none now. Raises `ClosedError` at the end.
    fn try_next<'py>(&self, py: Python<'py>) -> PyResult<Option<Bound<'py, PyAny>>> {
        let next = |messages: &mut Option<plasmid::Messages>| {
            Ok(messages.as_mut().ok_or(plasmid::Error::Closed)?.try_next()?)
        };
        // Release the GIL only to read from the host, which can be locked.
        let message = match self.messages.attached(py, |it| has_buffered(it).then(|| next(it)))? {
            Some(message) => message?,
            None => self.messages.detached(py, next)?,
        };
        message.map(|message| object(py, &self.host, &message)).transpose()
    }

    fn has_buffered(&self, py: Python<'_>) -> Result<bool, CallError> {
        self.messages.attached(py, has_buffered)
    }

    /// Return all waiting messages. After a close, there may be none.
    fn take_all<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let all = self.messages.detached(py, |messages| {
            let mut all = Vec::new();
            while let Some(messages) = messages {
                let is_whole_page = messages.buffered() == 0;
                let page = match messages.next_page() {
                    Err(plasmid::Error::Closed) => break,
                    page => page?,
                };
                // With busy senders, an empty page might never come.
                let is_last = is_whole_page && page.len() < FULL_PAGE;
                all.extend(page);
                if is_last {
                    break;
                }
            }
            Ok(all)
        })?;
        all.iter().map(|message| object(py, &self.host, message)).collect()
    }

    fn close(&self, py: Python<'_>) -> Result<(), CallError> {
        self.messages.detached(py, |messages| {
            *messages = None;
            Ok(())
        })
    }
}

fn has_buffered(messages: &mut Option<plasmid::Messages>) -> bool {
    messages.as_ref().is_some_and(|messages| messages.buffered() > 0)
}

fn object<'py>(py: Python<'py>, host: &HostHandle, it: &Message) -> PyResult<Bound<'py, PyAny>> {
    static MESSAGE: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static NEW: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let (kind, sender) = (PyString::intern(py, it.kind().name()), host.output.copy(it.sender()));
    if it.kind() == MessageKind::Gap {
        return py
            .import("plasmid._messages")?
            .call_method1("Gap", (kind, py.None(), py.None(), sender));
    }
    let value = host.decode_or_mark(py, it.topic(), it.value())?;
    let fields = (kind, host.output.object(py, it.topic())?, value, sender);
    // `tuple.__new__` is faster than that of a named tuple, which is written in Python.
    let new =
        NEW.get_or_try_init(py, || py.get_type::<PyTuple>().getattr("__new__").map(Bound::unbind))?;
    new.bind(py).call1((MESSAGE.import(py, "plasmid._messages", "Message")?, fields))
}

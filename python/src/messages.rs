//! Messages between members. `plasmid/_messages.py` makes an iterator of the reader.

use std::collections::VecDeque;
use std::mem;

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
        let host = self.host.clone();
        let prefix = prefix.as_deref().unwrap_or_default();
        let (news, reader) = host.detached(py, |host| {
            let mut reader = host.messages(prefix)?;
            Ok((reader.news()?, reader))
        })?;
        let queue = Locked::new(Queue { reader: Some(reader), taken: VecDeque::new() });
        let prefix = host.output.copy(prefix);
        let arguments = (News::of(host.clone(), news), Messages { host, queue }, timeout, prefix);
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
    queue: Locked<Queue>,
}

struct Queue {
    /// `None` after `close`.
    reader: Option<plasmid::Messages>,
    /// The messages that are taken from the reader. They outlast `close`.
    taken: VecDeque<Message>,
}

impl Queue {
    /// Takes a page from the reader, and returns its length.
    fn take_page(&mut self) -> Result<usize, plasmid::Error> {
        let page = self.reader.as_mut().ok_or(plasmid::Error::Closed)?.next_page()?;
        let len = page.len();
        self.taken.extend(page);
        Ok(len)
    }
}

#[pymethods]
impl Messages {
    /// Return the next message, or None if there is none now. Raises `ClosedError` at the end.
    fn try_next<'py>(&self, py: Python<'py>) -> PyResult<Option<Bound<'py, PyAny>>> {
        self.host.check_process()?;
        let mut message = self.queue.attached(py, |queue| queue.taken.pop_front())?;
        if message.is_none() {
            // Release the GIL only to read from the host, which can be locked.
            message = self.queue.detached(py, |queue| {
                if queue.taken.is_empty() {
                    queue.take_page()?;
                }
                Ok(queue.taken.pop_front())
            })?;
        }
        message.map(|message| object(py, &self.host, &message)).transpose()
    }

    fn has_buffered(&self, py: Python<'_>) -> Result<bool, CallError> {
        self.queue.attached(py, |queue| !queue.taken.is_empty())
    }

    /// Return all waiting messages. After a close, there may be none.
    fn take_all<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let all = self.queue.detached(py, |queue| {
            // With busy senders, an empty page might never come.
            loop {
                match queue.take_page() {
                    Ok(FULL_PAGE) => {}
                    Ok(_) | Err(plasmid::Error::Closed) => return Ok(mem::take(&mut queue.taken)),
                    Err(error) => return Err(error.into()),
                }
            }
        })?;
        all.iter().map(|message| object(py, &self.host, message)).collect()
    }

    fn close(&self, py: Python<'_>) -> Result<(), CallError> {
        let closed = self.queue.detached(py, |queue| {
            queue.reader = None;
            Ok(())
        });
        // A forked child can leave a `with` block, whatever the threads of its parent were doing.
        if self.host.inner().is_inherited() { Ok(()) } else { closed }
    }
}

fn object<'py>(py: Python<'py>, host: &HostHandle, it: &Message) -> PyResult<Bound<'py, PyAny>> {
    static MESSAGE: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    static NEW: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let kind = PyString::intern(py, it.kind().name());
    let sender = host.output.copy(it.sender());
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

//! The methods of `Host` that only read. They also work on a closed host, and in a forked child.

use std::time::Duration;

use plasmid::{Filter, Participant, Update, core};
use pyo3::exceptions::PyKeyError;
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyIterator, PyList, PyTuple};

use crate::argument::{Bytes, Key, Unsigned};
use crate::change;
use crate::config;
use crate::deprecated;
use crate::error::CallError;
use crate::host::Host;
use crate::text::Text;

/// A key and its value.
type Item = (Text, Text);
/// A version, and the value. `None`: the key was deleted.
type HistoryTuple = (u64, Option<Text>);
/// A version, a key, and the value. `None`: the key was deleted.
type UpdateTuple = (u64, Text, Option<Text>);

#[pymethods]
impl Host {
    /// Return the newest value of a key of `participant` (by default, this host), or `default` if
    /// there is no such key.
    #[pyo3(signature = (key, default=None, *, participant=None))]
    pub(crate) fn get<'py>(
        &self,
        py: Python<'py>,
        key: Key,
        default: Option<Bound<'py, PyAny>>,
        participant: Option<Key>,
    ) -> PyResult<Option<Bound<'py, PyAny>>> {
        let value = self.host.read(py, |host| {
            let value = match participant {
                Some(id) => host.participant(&id)?.get(&key),
                None => host.get(&key),
            };
            value.map(<[u8]>::to_vec)
        })?;
        match value {
            Some(value) => self.output.object(py, &value).map(Some),
            None => Ok(default),
        }
    }

    /// Return a `dict` from participant id to the newest value of `key`, for all participants that
    /// have this key.
    fn get_from_all<'py>(&self, py: Python<'py>, key: Key) -> PyResult<Bound<'py, PyDict>> {
        let values = PyDict::new(py);
        for (id, value) in self.host.detached(py, |host| Ok(host.get_from_all(&*key)?))? {
            values.set_item(self.output.object(py, &id)?, self.output.object(py, &value)?)?;
        }
        Ok(values)
    }

    /// Return the stored values of a key of `participant` (by default, this host) as
    /// `(version, value)`, newest first. For a deletion, the value is None.
    ///
    /// A host without history forwards only the newest value. So the history of another participant
    /// can be incomplete.
    #[pyo3(signature = (key, *rest, participant=None))]
    #[pyo3(text_signature = "($self, key, participant=None)")]
    fn history(
        &self,
        py: Python<'_>,
        key: Key,
        rest: &Bound<'_, PyTuple>,
        participant: Option<Key>,
    ) -> PyResult<Vec<HistoryTuple>> {
        let participant = deprecated::history_participant(rest, participant)?;
        Ok(self.scan_participant(py, participant, |one| {
            let history = one.history(&key);
            history.iter().map(|update| (update.version, self.value(update))).collect()
        })?)
    }

    /// Return the sorted ids of all participants with this status, including the host's own.
    /// `status` is `"present"`, `"left"`, `"evicted"`, or None for all.
    ///
    /// A participant is unknown to other hosts until its first write.
    #[pyo3(signature = (status=Some("present")), text_signature = "($self, status='present')")]
    fn participants(&self, py: Python<'_>, status: Option<&str>) -> PyResult<Vec<Text>> {
        let status = config::status(status)?;
        Ok(self.host.detached(py, |host| {
            let view = host.view()?;
            let mut all = view.participants();
            all.retain(|one| status.is_none_or(|status| one.status() == status));
            Ok(all.iter().map(|one| self.output.copy(one.id())).collect())
        })?)
    }

    /// Return `"present"`, `"left"` or `"evicted"`, or None if the participant is unknown.
    fn status(&self, py: Python<'_>, participant: Key) -> Result<Option<&'static str>, CallError> {
        self.read_participant(py, Some(participant), |one| one.status().name())
    }

    /// Return the sorted keys of `participant` (by default, this host).
    #[pyo3(signature = (participant=None))]
    fn keys(&self, py: Python<'_>, participant: Option<Key>) -> Result<Vec<Text>, CallError> {
        self.scan_participant(py, participant, |one| {
            one.entries().iter().map(|update| self.output.copy(update.key)).collect()
        })
    }

    /// Return the newest values of `participant` (by default, this host), sorted by key.
    #[pyo3(signature = (participant=None))]
    fn values(&self, py: Python<'_>, participant: Option<Key>) -> Result<Vec<Text>, CallError> {
        self.scan_participant(py, participant, |one| {
            one.entries().iter().filter_map(|update| self.value(update)).collect()
        })
    }

    /// Return the `(key, value)` pairs of `participant` (by default, this host), sorted by key.
    ///
    /// `dict(host.items())` copies the map atomically. `dict(host)` reads one key at a time, and
    /// raises `KeyError` if a key disappears meanwhile.
    #[pyo3(signature = (participant=None))]
    fn items(&self, py: Python<'_>, participant: Option<Key>) -> Result<Vec<Item>, CallError> {
        self.scan_participant(py, participant, |one| {
            let item =
                |update: &Update<'_>| Some((self.output.copy(update.key), self.value(update)?));
            one.entries().iter().filter_map(item).collect()
        })
    }

    /// Return the stored updates of `participant` (by default, this host) as
    /// `(version, key, value)`, sorted by version. For a deletion, the value is None. The updates
    /// of a batch have the same version.
    #[pyo3(signature = (participant=None))]
    fn updates(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
    ) -> Result<Vec<UpdateTuple>, CallError> {
        self.scan_participant(py, participant, |one| {
            let update = |update: Update<'_>| {
                (update.version, self.output.copy(update.key), self.value(&update))
            };
            one.updates().map(update).collect()
        })
    }

    /// Return the highest known version of `participant` (by default, this host), or 0 if the
    /// participant is unknown.
    #[pyo3(signature = (participant=None))]
    fn max_version(&self, py: Python<'_>, participant: Option<Key>) -> Result<u64, CallError> {
        Ok(self.read_participant(py, participant, |one| one.max_version())?.unwrap_or(0))
    }

    /// Return the version up to which the map of `participant` (by default, this host) is
    /// compacted, or None if the participant is unknown. The map has no replaced values and no
    /// tombstones up to that version.
    #[pyo3(signature = (participant=None))]
    fn gc_version(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
    ) -> Result<Option<u64>, CallError> {
        self.read_participant(py, participant, |one| one.gc_version())
    }

    /// Return the generation of a participant, or None if the participant is unknown.
    fn generation_of(&self, py: Python<'_>, participant: Key) -> Result<Option<u64>, CallError> {
        self.read_participant(py, Some(participant), |one| one.generation())
    }

    /// Return the milliseconds since the participant was last known to be alive.
    ///
    /// The evidence is a message from the participant, received by this host or reported by a peer.
    /// Returns 0 for the host itself. Returns None without evidence, and before the first `tick`.
    fn last_heard(&self, py: Python<'_>, participant: Key) -> Result<Option<u64>, CallError> {
        self.read_participant(py, Some(participant), |one| one.last_heard().map(millis))
            .map(Option::flatten)
    }

    /// Return the milliseconds since the host's copy of the participant's map was last known to be
    /// complete. The copy is out of date by at most that time.
    ///
    /// Returns 0 for the host itself. Returns None if `last_heard` does, or if the participant has
    /// never called `tick`.
    fn staleness(&self, py: Python<'_>, participant: Key) -> Result<Option<u64>, CallError> {
        self.read_participant(py, Some(participant), |one| one.staleness().map(millis))
            .map(Option::flatten)
    }

    /// Return the version of this host's own map that `peer` has acknowledged in a message to this
    /// host. Returns None if the peer has acknowledged nothing yet, or has restarted since.
    fn acked_version(&self, py: Python<'_>, peer: Key) -> Result<Option<u64>, CallError> {
        self.host.read(py, |host| host.acked_version(&peer))
    }

    /// Return the number of peers whose `acked_version` is at least `version`. Peers that have left
    /// or were evicted do not count.
    fn acked_by(&self, py: Python<'_>, version: Unsigned) -> Result<u64, CallError> {
        self.host.read(py, |host| host.acked_by(version.0))
    }

    /// Return a list of the changes since `cursor`, and the cursor for the next call.
    ///
    /// The list is empty if nothing has changed. `limit` is its approximate maximum length, because
    /// batches are never split.
    ///
    /// Each key appears once, with its newest value or as deleted. Without a cursor, the changes
    /// start with the host's current state: for each participant a `"join"` (or `"leave"` or
    /// `"evict"`), and then its keys. If the updates that a reader missed are no longer stored, it
    /// gets a `"replace"` and all keys of that participant. If the host cannot resume from the
    /// cursor, the reader gets a `"reset"` and the full state. A change made between two calls may
    /// be reported twice.
    ///
    /// Changes of shared keys (`Host.shared`) have `shared` set, and their `participant` is the
    /// writer. `"join"`, `"leave"`, `"evict"` and `"replace"` do not affect shared keys, but
    /// `"reset"` does.
    ///
    /// There can be any number of readers, because the host stores nothing per reader.
    /// `plasmid.Changes` wraps this method in an iterator that waits for new changes.
    ///
    /// `prefix` selects the keys that start with it, and does not affect changes without a key,
    /// such as `"join"`. `participant` selects one participant, and the shared keys that it was the
    /// last to write.
    #[pyo3(signature = (cursor=None, limit=Unsigned(1024), prefix=None, participant=None))]
    #[pyo3(text_signature = "($self, cursor=None, limit=1024, prefix=None, participant=None)")]
    fn changes<'py>(
        &self,
        py: Python<'py>,
        cursor: Option<Bytes>,
        limit: Unsigned,
        prefix: Option<Key>,
        participant: Option<Key>,
    ) -> PyResult<(Vec<Bound<'py, PyAny>>, Vec<u8>)> {
        let filter = Filter {
            prefix: prefix.as_deref().unwrap_or_default(),
            participant: participant.as_deref(),
        };
        let page = self.host.detached(py, |host| {
            let mut page = host.changes(cursor.as_deref(), limit.size(), filter)?;
            // An empty list means "no changes" to the caller, so skip pages that the filter
            // emptied.
            while page.is_empty() && page.more {
                page = host.changes(Some(&page.cursor), limit.size(), filter)?;
            }
            Ok(page)
        })?;
        let changes = page.iter().map(|change| change::object(py, self.output, &change));
        Ok((changes.collect::<PyResult<_>>()?, page.cursor))
    }

    pub(crate) fn __getitem__<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let value = self.get(py, key.extract()?, None, None)?;
        value.ok_or_else(|| PyKeyError::new_err(key.unbind()))
    }

    pub(crate) fn __contains__(&self, py: Python<'_>, key: Key) -> Result<bool, CallError> {
        self.host.read(py, |host| host.get(&key).is_some())
    }

    fn __len__(&self, py: Python<'_>) -> Result<usize, CallError> {
        Ok(self.read_participant(py, None, |own| own.len())?.unwrap_or(0))
    }

    fn __iter__<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyIterator>> {
        PyList::new(py, self.keys(py, None)?)?.try_iter()
    }
}

impl Host {
    fn value(&self, update: &Update<'_>) -> Option<Text> {
        update.value.map(|value| self.output.copy(value))
    }

    /// Runs a quick read of a participant (by default, the host's own) under the host's lock.
    /// Returns `None` if the participant is unknown.
    fn read_participant<R: Send>(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
        work: impl FnOnce(Participant<'_>) -> R + Send,
    ) -> Result<Option<R>, CallError> {
        self.host.read(py, |host: &core::Host| {
            host.participant(participant.as_deref().unwrap_or_else(|| host.id())).map(work)
        })
    }

    /// Runs a slow read of a participant (by default, the host's own) on a view, without the GIL or
    /// the host's lock. Returns `R::default()` if the participant is unknown.
    fn scan_participant<R: Default + Send>(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
        work: impl FnOnce(Participant<'_>) -> R + Send,
    ) -> Result<R, CallError> {
        self.host.detached(py, |host| {
            let view = host.view()?;
            let id = participant.as_deref().unwrap_or_else(|| view.id());
            Ok(view.participant(id).map(work).unwrap_or_default())
        })
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

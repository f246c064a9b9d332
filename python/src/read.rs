//! The methods of `Host` that only read. They also work on a closed host.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid::{Filter, Participant, Update, core};
use pyo3::exceptions::PyKeyError;
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyIterator, PyList};

use crate::argument::{Key, Unsigned};
use crate::change;
use crate::config;
use crate::error::CallError;
use crate::host::Host;
use crate::text::Text;
use crate::value::Pair;
use crate::watch::{Cursor, NO_CURSOR, is_text};

/// A key and its value.
type Item<'py> = (Text, Bound<'py, PyAny>);
/// A version, and the value. `None`: the key was deleted.
type HistoryTuple<'py> = (u64, Option<Bound<'py, PyAny>>);
/// A version, a key, and the value. `None`: the key was deleted.
type UpdateTuple<'py> = (u64, Text, Option<Bound<'py, PyAny>>);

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
            Some(value) => self.host.decode(py, &key, &value).map(Some),
            None => Ok(default),
        }
    }

    /// Return a `dict` from participant id to the newest value of `key`, for all participants that
    /// have this key.
    pub(crate) fn get_from_all<'py>(
        &self,
        py: Python<'py>,
        key: Key,
    ) -> PyResult<Bound<'py, PyDict>> {
        self.by_id(py, &key, self.host.detached(py, |host| Ok(host.get_from_all(&*key)?))?)
    }

    /// Like `get_from_all`, but leave out the members that are suspect, failed or stopped.
    pub(crate) fn get_from_alive<'py>(
        &self,
        py: Python<'py>,
        key: Key,
    ) -> PyResult<Bound<'py, PyDict>> {
        self.by_id(py, &key, self.host.detached(py, |host| Ok(host.get_from_alive(&*key)?))?)
    }

    /// Return the stored values of a key of `participant` (by default, this host) as
    /// `(version, value)`, newest first. For a deletion, the value is None, or `plasmid.DELETED`
    /// with JSON.
    ///
    /// A host without history forwards only the newest value. So the history of another participant
    /// can be incomplete.
    #[pyo3(signature = (key, *, participant=None))]
    fn history<'py>(
        &self,
        py: Python<'py>,
        key: Key,
        participant: Option<Key>,
    ) -> PyResult<Vec<HistoryTuple<'py>>> {
        let history: Vec<_> = self.scan_participant(py, participant, |one| {
            one.history(&key).iter().map(|update| (update.version, value(update))).collect()
        })?;
        let decode = |(version, value): (u64, Option<Vec<u8>>)| {
            Ok((version, self.host.decode_update(py, &key, value.as_deref())?))
        };
        history.into_iter().map(decode).collect()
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
            Ok(all.iter().map(|one| self.host.output.copy(one.id())).collect())
        })?)
    }

    /// Return `"present"`, `"left"` or `"evicted"`, or None if the participant is unknown.
    fn presence(
        &self,
        py: Python<'_>,
        participant: Key,
    ) -> Result<Option<&'static str>, CallError> {
        self.read_participant(py, Some(participant), |one| one.status().name())
    }

    /// Another name for `presence`.
    fn status(&self, py: Python<'_>, participant: Key) -> Result<Option<&'static str>, CallError> {
        self.presence(py, participant)
    }

    /// Return `"alive"`, `"suspect"`, `"failed"` or `"stopped"`, or None if the participant is not
    /// present. The state comes from the host's node or gossiper, or from `mark`.
    fn member_state(&self, py: Python<'_>, participant: Key) -> PyResult<Option<&'static str>> {
        let state = self.host.detached(py, |host| Ok(host.member_state(&*participant)?))?;
        Ok(state.map(plasmid::MemberState::name))
    }

    /// Return the sorted keys of `participant` (by default, this host).
    #[pyo3(signature = (participant=None))]
    fn keys(&self, py: Python<'_>, participant: Option<Key>) -> Result<Vec<Text>, CallError> {
        self.scan_participant(py, participant, |one| {
            one.entries().iter().map(|update| self.host.output.copy(update.key)).collect()
        })
    }

    /// Return the newest values of `participant` (by default, this host), sorted by key.
    #[pyo3(signature = (participant=None))]
    fn values<'py>(
        &self,
        py: Python<'py>,
        participant: Option<Key>,
    ) -> PyResult<Vec<Bound<'py, PyAny>>> {
        Ok(self.items(py, participant)?.into_iter().map(|(_, value)| value).collect())
    }

    /// Return the `(key, value)` pairs of `participant` (by default, this host), sorted by key.
    ///
    /// `dict(host.items())` copies the map atomically. `dict(host)` reads one key at a time, and
    /// raises `KeyError` if a key disappears meanwhile.
    #[pyo3(signature = (participant=None))]
    fn items<'py>(&self, py: Python<'py>, participant: Option<Key>) -> PyResult<Vec<Item<'py>>> {
        let pairs: Vec<Pair> = self.scan_participant(py, participant, |one| {
            let pair = |update: &Update<'_>| Some((update.key.to_vec(), value(update)?));
            one.entries().iter().filter_map(pair).collect()
        })?;
        let mut items = Vec::with_capacity(pairs.len());
        for (key, value) in pairs {
            let value = self.host.decode_or_skip(py, &key, &value)?;
            items.extend(value.map(|value| (self.host.output.wrap(key), value)));
        }
        Ok(items)
    }

    /// Return the stored updates of `participant` (by default, this host) as
    /// `(version, key, value)`, sorted by version. For a deletion, the value is as in `history`.
    /// The updates of a batch have the same version.
    #[pyo3(signature = (participant=None))]
    fn updates<'py>(
        &self,
        py: Python<'py>,
        participant: Option<Key>,
    ) -> PyResult<Vec<UpdateTuple<'py>>> {
        let updates: Vec<_> = self.scan_participant(py, participant, |one| {
            one.updates().map(|one| (one.version, one.key.to_vec(), value(&one))).collect()
        })?;
        let decode = |(version, key, value): (u64, Vec<u8>, Option<Vec<u8>>)| {
            let value = self.host.decode_update(py, &key, value.as_deref())?;
            Ok((version, self.host.output.wrap(key), value))
        };
        updates.into_iter().map(decode).collect()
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
    fn compacted_version(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
    ) -> Result<Option<u64>, CallError> {
        self.read_participant(py, participant, |one| one.gc_version())
    }

    /// Another name for `compacted_version`.
    #[pyo3(signature = (participant=None))]
    fn gc_version(
        &self,
        py: Python<'_>,
        participant: Option<Key>,
    ) -> Result<Option<u64>, CallError> {
        self.compacted_version(py, participant)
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
        cursor: Option<Cursor>,
        limit: Unsigned,
        prefix: Option<Key>,
        participant: Option<Key>,
    ) -> PyResult<(Vec<Bound<'py, PyAny>>, Vec<u8>)> {
        let cursor = cursor.map(|cursor| cursor.0);
        if cursor.as_deref().is_some_and(is_text) {
            self.host.warn(py, NO_CURSOR);
        }
        let filter = Filter {
            prefix: prefix.as_deref().unwrap_or_default(),
            participant: participant.as_deref(),
        };
        let page = self.host.detached(py, |host| {
            Ok(host.next_changes(cursor.as_deref(), limit.size(), filter)?)
        })?;
        let changes = page.iter().map(|change| change::object(py, &self.host, &change));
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
    /// Converts the values of `key`, by participant, to a `dict`.
    fn by_id<'py>(
        &self,
        py: Python<'py>,
        key: &[u8],
        all: BTreeMap<Vec<u8>, Vec<u8>>,
    ) -> PyResult<Bound<'py, PyDict>> {
        let values = PyDict::new(py);
        for (id, value) in all {
            if let Some(value) = self.host.decode_or_skip(py, key, &value)? {
                values.set_item(self.host.output.wrap(id), value)?;
            }
        }
        Ok(values)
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

fn value(update: &Update<'_>) -> Option<Vec<u8>> {
    update.value.map(<[u8]>::to_vec)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

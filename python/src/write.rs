//! The methods of `Host` that write under its id. None of them works in a forked child.

use std::time::Duration;

use plasmid::core::{self, persist};
use plasmid::{Error, MemberState};
use pyo3::exceptions::PyKeyError;
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyTuple};

use crate::argument::{Key, Omittable, Unsigned};
use crate::batch::Batch;
use crate::clock::checked_time;
use crate::config::position;
use crate::duration::Millis;
use crate::error::{CallError, UnknownParticipantError};
use crate::host::Host;
use crate::text::OutputType;

#[pymethods]
impl Host {
    /// Set a key of the host's own map, and return the version of this change. Versions start at 1
    /// and increase by 1, even if the key already has this value.
    ///
    /// With `ttl_ms`, the key expires after that many milliseconds. Any later change of the key
    /// cancels the TTL. The key ends on time at every reader, even if this host has crashed.
    ///
    /// A host with a file returns when the change is on the disk. Only then do readers and peers
    /// see it. A relaxed host does not wait, and the change is visible immediately.
    ///
    /// Raises `LimitError` if a limit would be exceeded, `LeftError` after `leave`, `ConflictError`
    /// if another process uses this id (see `renew`), and `ClosedError` after `close`. In these
    /// cases, nothing has changed.
    ///
    /// Raises `StoreError` if the file cannot be written, and for every later write. The change is
    /// not visible. But it may appear when the host recovers, or when the file is reopened.
    #[pyo3(signature = (key, value, ttl_ms=None))]
    pub(crate) fn set(
        &self,
        py: Python<'_>,
        key: Key,
        value: &Bound<'_, PyAny>,
        ttl_ms: Option<Millis>,
    ) -> PyResult<u64> {
        let value = self.host.encode("value", value)?;
        Ok(self.host.change(py, |host| match ttl_ms {
            Some(ttl) => host.set_expiring(&key, &value, Duration::from_millis(ttl.0)),
            None => host.set(&key, &value),
        })?)
    }

    /// Delete a key of the host's own map. Returns the version of this change. If there is no such
    /// key, nothing changes, and this returns the version of the last change.
    ///
    /// `history` and `updates` show the deletion until the map is compacted.
    ///
    /// Raises the errors of `set`.
    pub(crate) fn delete(&self, py: Python<'_>, key: Key) -> Result<u64, CallError> {
        self.host.change(py, |host| host.delete(&key))
    }

    /// Set several own keys, from the arguments of `dict.update`. A host with a file writes to the
    /// disk only once. Unlike with `batch`, other hosts can see some of the keys before the rest.
    ///
    /// Raises the errors of `set`. After a `LimitError`, the keys before the failing one stay set.
    #[pyo3(signature = (*other, **more), text_signature = "($self, other=(), /, **more)")]
    pub(crate) fn update(
        &self,
        py: Python<'_>,
        other: &Bound<'_, PyTuple>,
        more: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<()> {
        // A batch would keep its replaced values for as long as one of its values is current.
        let pairs = self.host.encode_pairs(other, more)?;
        Ok(self.host.change_detached(py, |host| {
            pairs.iter().try_for_each(|(key, value)| host.set(key, value).map(drop))
        })?)
    }

    /// Delete an own key, and return the value that it had. If it had none, return `default`, or
    /// raise `KeyError` if there is no `default`.
    ///
    /// If several threads pop a key, only one gets its value. Raises the errors of `set`.
    #[pyo3(signature = (key, default=Omittable(None)))]
    pub(crate) fn pop<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
        default: Omittable<'py>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let bytes: Key = key.extract()?;
        if self.host.output == OutputType::Json {
            // Raise the error for an invalid value before anything changes.
            self.get(py, key.extract()?, None, None)?;
        }
        let value = self.host.change(py, |host| {
            let Some(value) = host.get_newest(&bytes).map(<[u8]>::to_vec) else { return Ok(None) };
            host.delete(&bytes).map(|_| Some(value))
        })?;
        match value {
            Some(value) => self.host.decode_or_mark(py, &bytes, &value),
            None => default.0.ok_or_else(|| PyKeyError::new_err(key.unbind())),
        }
    }

    /// Create a batch: several changes with a single version. Readers on every host see either all
    /// of them or none:
    ///
    ///     with host.batch() as batch:
    ///         batch.set("shard 1", "node a")
    ///         batch.delete("shard 2")
    ///     batch.version
    ///
    /// The host writes them when the block ends. If the block ends with an exception, it writes
    /// nothing.
    pub(crate) fn batch(&self) -> Result<Batch, CallError> {
        self.host.check_open()?;
        Ok(Batch::new(self.host.clone()))
    }

    /// Set the host's clock to the system time, and do periodic maintenance. Call this about once a
    /// second. If the system time jumps back, the host's clock continues from where it was.
    ///
    /// The host deletes expired keys, removes old tombstones (with `auto_compact`), and evicts
    /// participants that have been silent for `evict_after_ms`.
    ///
    /// A host with a file also saves its copies of other participants periodically, and a relaxed
    /// host saves its own changes. So this can wait for the disk. Raises `StoreError` if the file
    /// cannot be written, and `ClosedError` after `close`.
    ///
    /// `now_ms` is for tests, and for programs with a clock of their own: the milliseconds since
    /// 1970. The host's time then stands still until the next tick. Raises `ValueError` for a
    /// number that looks like seconds, unless the host has a time base of its own, such as an
    /// uptime with `generation_ahead_ms=0`.
    #[pyo3(signature = (now_ms=None))]
    fn tick(&self, py: Python<'_>, now_ms: Option<Unsigned>) -> PyResult<()> {
        let now = checked_time(py, &self.host, "tick()", now_ms)?;
        let result = self.host.detached(py, |host| match now {
            Some(now) => Ok(host.tick_at(now)?),
            None => Ok(host.tick()?),
        });
        Ok(result.inspect(|()| self.host.log_new_warnings(py))?)
    }

    /// Remove the host's own tombstones and replaced values up to the version `up_to` (by default,
    /// all of them). Peers then do the same in their copies. Returns the new `compacted_version`.
    /// A compaction that removes something gets a version, like any other change.
    ///
    /// A batch is kept whole while any of its values is still current, so compaction can stop
    /// before `up_to`. Without `up_to`, the host avoids this by first rewriting those values.
    ///
    /// Raises `LimitError` if `up_to` is above `max_version()`, and the errors of `set`.
    #[pyo3(signature = (up_to=None))]
    fn compact(&self, py: Python<'_>, up_to: Option<Unsigned>) -> Result<u64, CallError> {
        self.host.change_detached(py, |host| host.compact(up_to.map(|up_to| up_to.0)))
    }

    /// Leave the cluster. Returns the version of this change. The host's map becomes empty, and all
    /// other hosts learn that it has left. Writes raise `LeftError` until `renew`. A second call
    /// changes nothing.
    ///
    /// Keep gossiping until at least one peer has received this change.
    ///
    /// Raises `LimitError`, `ConflictError`, `ClosedError` and `StoreError` as `set` does.
    fn leave(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.change_detached(py, core::Host::leave)
    }

    /// Start a new generation, higher than any that the host has seen for its id, and return it.
    /// The map and its versions are kept.
    ///
    /// After `leave`, this rejoins the cluster with an empty map. After a `ConflictError`, it
    /// allows writes again. Writes also resume automatically once the conflicting process has been
    /// silent for a minute, so call `renew` only if you know that it has stopped.
    ///
    /// Raises `LimitError` if no greater generation is left, and `ClosedError` and `StoreError` as
    /// `set` does.
    fn renew(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.change_detached(py, core::Host::renew)
    }

    /// Evict a participant that is permanently gone. All hosts drop its map within a minute.
    /// Returns the version of this change. If the participant is already evicted, nothing changes.
    ///
    /// A participant that is still running rejoins automatically, in a new generation. A
    /// participant that had left does not, until it calls `renew`.
    ///
    /// Raises `UnknownParticipantError` if this host has never heard of the participant,
    /// `OwnParticipantError` for the host itself, and the errors of `set`.
    fn evict(&self, py: Python<'_>, participant: Key) -> PyResult<u64> {
        let evicted = self.host.change_detached(py, |host| host.evict(&participant));
        if let Err(CallError::Host(Error::Host(core::Error::UnknownParticipant))) = evicted {
            let id = self.host.output.object(py, &participant)?.repr()?;
            let text = format!("this host has never heard of the participant {id}");
            return Err(UnknownParticipantError::new_err(text));
        }
        Ok(evicted?)
    }

    /// Set the state of another member: `"alive"`, `"suspect"`, `"failed"` or `"stopped"`.
    ///
    /// This is for programs with a failure detector of their own. `get_from_alive`, live views and
    /// the change feed follow the state. It is neither gossiped nor stored. A member that starts a
    /// new generation is alive again. For the host itself, and for a participant that is not
    /// present, this does nothing.
    ///
    /// Raises `ValueError` for another state, and for the host of a node.
    fn mark(&self, py: Python<'_>, participant: Key, state: &str) -> PyResult<()> {
        use MemberState::{Alive, Failed, Stopped, Suspect};
        let states = [Alive, Suspect, Failed, Stopped];
        let state = states[position("state", &states.map(MemberState::name), state)?];
        Ok(self.host.detached(py, |host| Ok(host.mark(&*participant, state)?))?)
    }

    pub(crate) fn __setitem__(
        &self,
        py: Python<'_>,
        key: Key,
        value: &Bound<'_, PyAny>,
    ) -> PyResult<()> {
        self.set(py, key, value, None).map(drop)
    }

    pub(crate) fn __delitem__(&self, py: Python<'_>, key: Bound<'_, PyAny>) -> PyResult<()> {
        let bytes: Key = key.extract()?;
        let was_deleted = self.host.change(py, |host| {
            // Detect whether `delete` changed anything. The version is not enough, because it
            // excludes changes that are still waiting for the disk.
            let changes = |host: &core::Host| {
                let own = host.participant(host.id());
                (persist::made(host), own.map(|own| own.max_version()))
            };
            let before = changes(host);
            host.delete(&bytes)?;
            Ok(changes(host) != before)
        })?;
        if was_deleted { Ok(()) } else { Err(PyKeyError::new_err(key.unbind())) }
    }
}

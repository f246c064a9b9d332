//! The map that all hosts of a cluster share, as a Python mapping.

use std::time::Duration;

use plasmid::core;
use pyo3::exceptions::PyKeyError;
use pyo3::prelude::*;
use pyo3::types::{IntoPyDict, PyDict, PyIterator, PyTuple};

use crate::argument::{Key, Omittable};
use crate::describe::describe;
use crate::duration::Millis;
use crate::error::CallError;
use crate::host::Host;
use crate::text::{OutputType, Text};
use crate::threads::HostHandle;
use crate::value::Pair;

/// The map that all hosts of a cluster share: `host.shared`. Every host can write every key, and
/// the newest write wins at every host. A value stays when its writer leaves:
///
///     host.shared["flags/checkout"] = "new"
///     host.shared.get("flags/checkout")
///
/// This is a `MutableMapping`. Keys and values have the same types as in the host's own map. A key
/// has 1 to 128 bytes.
///
/// If two hosts write the same key at the same time, one of the two values wins everywhere. There
/// are no locks, and there is no compare-and-set: `setdefault` and `pop` only check the local copy.
///
/// Writes are ordered by the clocks of their hosts. Whatever the clocks say, a write wins over the
/// writes that its host has already received.
///
/// A host that starts without a file has no shared keys until it has gossiped. So at startup, use
/// `setdefault` or `get(key, default)`. A plain write would replace the cluster's value.
///
/// A host that returns with a value whose delete it has missed hides that value. See "Old state" in
/// docs/keys.md.
#[pyclass(frozen, generic, mapping, module = "plasmid._native")]
pub(crate) struct SharedMap {
    pub(crate) host: HostHandle,
}

#[pymethods]
impl Host {
    /// The map that all hosts of the cluster share.
    #[getter]
    pub(crate) fn shared(&self) -> SharedMap {
        SharedMap { host: self.host.clone() }
    }
}

#[pymethods]
impl SharedMap {
    /// Set a key. Returns the version of this write.
    ///
    /// With `ttl_ms`, the value expires after that many milliseconds. Each host hides it when its
    /// own clock reaches the deadline, even if the writer has crashed.
    ///
    /// A host with a file returns when the write is on the disk, as `Host.set` does.
    ///
    /// Raises `LimitError` if a limit would be exceeded, and `ClosedError` after `Host.close`. In
    /// both cases, nothing has changed. Raises `StoreError` as `Host.set` does.
    #[pyo3(signature = (key, value, ttl_ms=None))]
    fn set(
        &self,
        py: Python<'_>,
        key: Key,
        value: &Bound<'_, PyAny>,
        ttl_ms: Option<Millis>,
    ) -> PyResult<u64> {
        let value = self.host.encode("value", value)?;
        let ttl = ttl_ms.map(|ttl| Duration::from_millis(ttl.0));
        Ok(self.host.change(py, |host| host.set_shared(&key, &value, ttl))?)
    }

    /// Delete a key, and return the version of the deletion, or None if the key has no value here.
    ///
    /// A node writes the deletion in either case, because the value may not have arrived yet. So
    /// does `del`, before it raises `KeyError`. A host without a node changes nothing.
    ///
    /// Raises the errors of `set`.
    fn delete(&self, py: Python<'_>, key: Key) -> Result<Option<u64>, CallError> {
        self.host.change(py, |host| host.delete_shared(&key))
    }

    /// Return the value of a key, or `default` if the key has no value.
    #[pyo3(signature = (key, default=None))]
    fn get<'py>(
        &self,
        py: Python<'py>,
        key: Key,
        default: Option<Bound<'py, PyAny>>,
    ) -> PyResult<Option<Bound<'py, PyAny>>> {
        match self.host.read(py, |host| value(host, &key))? {
            Some(value) => self.host.decode(py, &key, &value).map(Some),
            None => Ok(default),
        }
    }

    /// Return the sorted keys. Later changes do not affect the result.
    fn keys<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.key_dict(py)?.call_method0("keys")
    }

    /// Return the values, sorted by key. Later changes do not affect the result.
    fn values<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        self.to_dict(py, b"")?.call_method0("values")
    }

    /// Return the `(key, value)` pairs whose keys start with `prefix`, sorted by key. Later changes
    /// do not affect the result.
    ///
    /// `dict(host.shared.items())` copies the map atomically. `dict(host.shared)` reads one key at
    /// a time, and raises `KeyError` if a key disappears meanwhile.
    #[pyo3(signature = (prefix=None))]
    fn items<'py>(&self, py: Python<'py>, prefix: Option<Key>) -> PyResult<Bound<'py, PyAny>> {
        self.to_dict(py, prefix.as_deref().unwrap_or_default())?.call_method0("items")
    }

    /// Return the milliseconds until the value of a key expires, or None if it has no TTL. Raises
    /// `KeyError` if the key has no value.
    fn ttl_ms(&self, py: Python<'_>, key: Bound<'_, PyAny>) -> PyResult<Option<u64>> {
        let bytes: Key = key.extract()?;
        let ttl = self.host.read(py, |host| host.view().shared_ttl_ms(&bytes))?;
        ttl.ok_or_else(|| PyKeyError::new_err(key.unbind()))
    }

    /// Delete a key, and return the value that it had. If it had none, return `default`, or raise
    /// `KeyError` if there is no `default`.
    ///
    /// A node also deletes a value that has not arrived yet, if it was written before the node
    /// started. A newer value usually stays. A key is no queue, so use messages for one.
    ///
    /// Raises the errors of `set`.
    #[pyo3(signature = (key, default=Omittable(None)))]
    fn pop<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
        default: Omittable<'py>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let bytes: Key = key.extract()?;
        if self.host.output == OutputType::Json {
            // Raise the error for an invalid value before anything changes.
            self.get(py, key.extract()?, None)?;
        }
        match self.host.change(py, |host| take(host, &bytes))? {
            Some(value) => self.host.decode_or_mark(py, &bytes, &value),
            None => default.0.ok_or_else(|| PyKeyError::new_err(key.unbind())),
        }
    }

    /// Delete the first key in sorted order, and return `(key, value)`. Raises `KeyError` if the
    /// map is empty, and the errors of `set`.
    fn popitem<'py>(&self, py: Python<'py>) -> PyResult<(Text, Bound<'py, PyAny>)> {
        let first = self.host.change_detached(py, |host| {
            let key = host.view().shared_below(b"").map(|entry| entry.key).min().map(Vec::from);
            let Some(key) = key else { return Ok(None) };
            Ok(take(host, &key)?.map(|value| (key, value)))
        })?;
        let (key, value) =
            first.ok_or_else(|| PyKeyError::new_err("popitem(): the shared map is empty"))?;
        Ok((self.host.output.copy(&key), self.host.decode_or_mark(py, &key, &value)?))
    }

    /// Return the value of a key. If the key has none, set it to `default` first.
    ///
    /// The default loses to each write of the key that this host has not seen yet: an earlier
    /// default, and even a delete or an expired value. So it never replaces a value, but the key
    /// can vanish again. The change feed names the writer `plasmid-default`.
    ///
    /// Raises the errors of `set`.
    fn setdefault<'py>(
        &self,
        py: Python<'py>,
        key: Key,
        default: &Bound<'py, PyAny>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let default = self.host.encode("default", default)?;
        let value = self.host.change(py, |host| host.shared_or_default(&key, &default))?;
        self.host.decode(py, &key, &value)
    }

    /// Set several keys, from the arguments of `dict.update`. A host with a file writes to the disk
    /// only once.
    ///
    /// This is not atomic: concurrent writes are resolved for each key separately. Raises the
    /// errors of `set`. After a `LimitError`, the keys before the failing one remain set.
    #[pyo3(signature = (*other, **more), text_signature = "($self, other=(), /, **more)")]
    fn update(
        &self,
        py: Python<'_>,
        other: &Bound<'_, PyTuple>,
        more: Option<&Bound<'_, PyDict>>,
    ) -> PyResult<()> {
        let pairs = self.host.encode_pairs(other, more)?;
        Ok(self.host.change_detached(py, |host| {
            pairs.iter().try_for_each(|(key, value)| host.set_shared(key, value, None).map(drop))
        })?)
    }

    /// Delete all keys that are currently in this host's copy of the shared map.
    ///
    /// Raises `TimedOutError` if the node or gossiper is not ready, and the errors of `set`.
    fn clear(&self, py: Python<'_>) -> Result<(), CallError> {
        // Each portion is pushed and stored before the host forgets its deletes.
        const PORTION: usize = 4096;
        let all: Vec<Vec<u8>> = self.host.change_detached(py, |host| {
            host.check_ready()?;
            Ok(host.view().shared_below(b"").map(|entry| entry.key.to_vec()).collect())
        })?;
        let results = all.chunks(PORTION).map(|keys| {
            self.host.change_detached(py, |host| {
                keys.iter().try_for_each(|key| host.delete_shared(key).map(drop))
            })
        });
        // On a full disk, a portion fails but takes effect. The later ones free more room.
        results.reduce(Result::and).unwrap_or(Ok(()))
    }

    /// The number of live keys that this host has forgotten, because 65,536 writes from a clock
    /// that is ahead have ended their TTLs.
    #[getter]
    fn dropped(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, core::Host::shared_dropped)
    }

    /// The number of times that a write was refused because the writer's clock is too far ahead.
    /// This counts writes that this host refused, and its own writes that peers refused. One write
    /// can be refused several times.
    #[getter]
    fn refusals(&self, py: Python<'_>) -> Result<u64, CallError> {
        self.host.read(py, core::Host::shared_refusals)
    }

    /// A description of the last refusal that `refusals` counts, with advice on how to fix it. None
    /// if there was no refusal.
    #[getter]
    fn last_refusal(&self, py: Python<'_>) -> Result<Option<String>, CallError> {
        self.host.read(py, |host| host.last_shared_refusal().map(ToString::to_string))
    }

    fn __getitem__<'py>(
        &self,
        py: Python<'py>,
        key: Bound<'py, PyAny>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let value = self.get(py, key.extract()?, None)?;
        value.ok_or_else(|| PyKeyError::new_err(key.unbind()))
    }

    fn __setitem__(&self, py: Python<'_>, key: Key, value: &Bound<'_, PyAny>) -> PyResult<()> {
        self.set(py, key, value, None).map(drop)
    }

    fn __delitem__(&self, py: Python<'_>, key: Bound<'_, PyAny>) -> PyResult<()> {
        match self.delete(py, key.extract()?)? {
            Some(_) => Ok(()),
            None => Err(PyKeyError::new_err(key.unbind())),
        }
    }

    fn __contains__(&self, py: Python<'_>, key: Key) -> Result<bool, CallError> {
        self.host.read(py, |host| host.view().get_shared(&key).is_some())
    }

    fn __len__(&self, py: Python<'_>) -> Result<usize, CallError> {
        self.host.read(py, core::Host::shared_len)
    }

    fn __iter__<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyIterator>> {
        self.key_dict(py)?.try_iter()
    }

    /// Whether the other object is a mapping with the same keys and values.
    fn __eq__(&self, other: &Bound<'_, PyAny>) -> PyResult<bool> {
        let own = self.to_dict(other.py(), b"")?;
        match other.cast::<SharedMap>() {
            Ok(other) => own.eq(other.get().to_dict(other.py(), b"")?),
            Err(_) => own.eq(other),
        }
    }

    fn __repr__(&self, py: Python<'_>) -> String {
        let keys = self.host.read_quietly(py, core::Host::shared_len);
        describe("SharedMap", keys.map(|keys| format!("keys={keys}")))
    }
}

impl SharedMap {
    /// Copies the keys with a prefix into a `dict`.
    fn to_dict<'py>(&self, py: Python<'py>, prefix: &[u8]) -> PyResult<Bound<'py, PyDict>> {
        let copy = PyDict::new(py);
        for (key, value) in self.pairs(py, prefix, <[u8]>::to_vec)? {
            if let Some(value) = self.host.decode_or_skip(py, &key, &value)? {
                copy.set_item(self.host.output.wrap(key), value)?;
            }
        }
        Ok(copy)
    }

    /// Copies the keys into a `dict`, whose values are `None`.
    fn key_dict<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        let keys = self.pairs(py, b"", |_| Vec::new())?.into_iter();
        keys.map(|(key, _)| (self.host.output.wrap(key), py.None())).into_py_dict(py)
    }

    /// Returns the keys with a prefix, and what `copy` returns for their values. This reads from a
    /// view, so other threads can use the host meanwhile.
    fn pairs(
        &self,
        py: Python<'_>,
        prefix: &[u8],
        copy: fn(&[u8]) -> Vec<u8>,
    ) -> Result<Vec<Pair>, CallError> {
        self.host.detached(py, |host| {
            let view = host.view()?;
            let mut all = Vec::from_iter(view.shared_below(prefix));
            all.sort_unstable_by_key(|entry| entry.key);
            Ok(all
                .into_iter()
                .filter_map(|entry| Some((entry.key.to_vec(), copy(entry.value?))))
                .collect())
        })
    }
}

fn value(host: &core::Host, key: &[u8]) -> Option<Vec<u8>> {
    host.view().get_shared(key).map(<[u8]>::to_vec)
}

/// Deletes a key, and returns its previous value.
fn take(host: &mut core::Host, key: &[u8]) -> Result<Option<Vec<u8>>, core::Error> {
    let held = value(host, key);
    // The value is still visible while another thread's delete waits for the disk. In that case
    // `take_shared` returns `None`, so only one thread gets the value.
    Ok(host.take_shared(key)?.and(held))
}

//! The crate's live views. `plasmid/_live.py` makes mappings and iterators of them.

use plasmid::LiveEntry;
use pyo3::prelude::*;
use pyo3::types::PyDict;

use crate::argument::{Key, Unsigned};
use crate::error::CallError;
use crate::host::Host;
use crate::news::News;
use crate::node::Node;
use crate::shared_map::SharedMap;
use crate::text::{OutputType, Text};
use crate::threads::{HostHandle, Locked};
use crate::{json, sys};

#[pymethods]
impl Host {
    /// Return a `plasmid.LiveMembers`: the own keys with a prefix, of all members that are alive.
    fn live<'py>(&self, py: Python<'py>, prefix: Key) -> PyResult<Bound<'py, PyAny>> {
        let live = self.host.detached(py, |host| Ok(host.live(&*prefix)?))?;
        wrap(py, "LiveMembers", Live { host: self.host.clone(), live, prefix: prefix.to_vec() })
    }
}

#[pymethods]
impl Node {
    /// Return a `plasmid.LiveMembers`: the own keys with a prefix, of all members that are alive.
    fn live<'py>(&self, py: Python<'py>, prefix: Key) -> PyResult<Bound<'py, PyAny>> {
        self.host.get().live(py, prefix)
    }
}

#[pymethods]
impl SharedMap {
    /// Return a `plasmid.Live`: a read-only mapping of the keys with a prefix, which stays current.
    fn live<'py>(&self, py: Python<'py>, prefix: Key) -> PyResult<Bound<'py, PyAny>> {
        let live = self.host.detached(py, |host| Ok(host.shared().live(&*prefix)?))?;
        wrap(py, "Live", Live { host: self.host.clone(), live, prefix: prefix.to_vec() })
    }
}

fn wrap<'py>(py: Python<'py>, class: &str, live: Live) -> PyResult<Bound<'py, PyAny>> {
    sys::guard_this_thread();
    if live.host.output == OutputType::Json {
        live.read(py, |live| live.count_only(json::is_valid))?;
    }
    py.import("plasmid._live")?.call_method1(class, (live,))
}

/// Returns the key of an entry in the mapping: a shared key, or the pair of a member and its key.
fn name<'py>(py: Python<'py>, host: &HostHandle, entry: &LiveEntry) -> PyResult<Bound<'py, PyAny>> {
    let key = host.output.object(py, &entry.key)?;
    if entry.member.is_empty() {
        return Ok(key);
    }
    Ok((host.output.copy(&entry.member), key).into_pyobject(py)?.into_any())
}

#[pyclass(frozen, name = "_Live", module = "plasmid._native")]
pub(crate) struct Live {
    host: HostHandle,
    live: plasmid::Live,
    prefix: Vec<u8>,
}

impl Live {
    fn read<R: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&plasmid::Live) -> Result<R, plasmid::Error> + Send,
    ) -> Result<R, CallError> {
        self.host.detached(py, |_| Ok(work(&self.live)?))
    }
}

#[pymethods]
impl Live {
    /// The start of all keys in this view.
    #[getter]
    fn prefix(&self) -> Text {
        self.host.output.copy(&self.prefix)
    }

    /// Return a list with the value, or an empty one. None would be the JSON value `null`.
    fn find<'py>(&self, py: Python<'py>, id: Key, key: Key) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let raw = self.read(py, |live| live.get_from(&*id, &*key))?;
        raw.iter().filter_map(|raw| self.host.decode_or_skip(py, &key, raw).transpose()).collect()
    }

    fn copy<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyDict>> {
        let all = PyDict::new(py);
        for entry in self.read(py, plasmid::Live::entries)? {
            if let Some(value) = self.host.decode_or_skip(py, &entry.key, &entry.value)? {
                all.set_item(name(py, &self.host, &entry)?, value)?;
            }
        }
        Ok(all)
    }

    fn __len__(&self, py: Python<'_>) -> Result<usize, CallError> {
        self.read(py, plasmid::Live::len)
    }

    fn owners(&self, py: Python<'_>, key: Key, count: Unsigned) -> PyResult<Vec<Text>> {
        let owners = self.read(py, |live| live.owners(&*key, count.size()))?;
        Ok(owners.into_iter().map(|id| self.host.output.wrap(id)).collect())
    }

    fn diffs(&self, py: Python<'_>) -> PyResult<(Diffs, News)> {
        let (news, diffs) = self.read(py, |live| {
            let mut diffs = live.diffs()?;
            Ok((diffs.news()?, diffs))
        })?;
        let host = self.host.clone();
        Ok((Diffs { host: host.clone(), diffs: Locked::new(diffs) }, News::of(host, news)))
    }
}

#[pyclass(frozen, name = "_Diffs", module = "plasmid._native")]
pub(crate) struct Diffs {
    host: HostHandle,
    diffs: Locked<plasmid::Diffs>,
}

#[pymethods]
impl Diffs {
    /// Return the added, the changed and the removed entries. Raises `ClosedError` at the end.
    fn take<'py>(&self, py: Python<'py>) -> PyResult<[Bound<'py, PyDict>; 3]> {
        let diff = self.diffs.detached(py, |diffs| Ok(diffs.try_next()?))?.unwrap_or_default();
        let [added, changed, removed] = [(); 3].map(|()| PyDict::new(py));
        // The mapping has no invalid value, so such a value counts as absent here too.
        let value = |entry: &LiveEntry| self.host.decode_or_skip(py, &entry.key, &entry.value);
        let add = |entry, old: Option<Bound<'py, PyAny>>, new: Option<Bound<'py, PyAny>>| {
            let name = name(py, &self.host, entry)?;
            match (old, new) {
                (None, None) => Ok(()),
                (None, Some(new)) => added.set_item(name, new),
                (Some(old), None) => removed.set_item(name, old),
                both => changed.set_item(name, both),
            }
        };
        diff.added.iter().try_for_each(|new| add(new, None, value(new)?))?;
        diff.changed.iter().try_for_each(|(old, new)| add(new, value(old)?, value(new)?))?;
        diff.removed.iter().try_for_each(|old| add(old, value(old)?, None))?;
        Ok([added, changed, removed])
    }
}

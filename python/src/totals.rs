//! Totals that outlive their writers.

use std::time::Duration;

use plasmid::core;
use pyo3::prelude::*;

use crate::argument::{Key, Signed};
use crate::duration::Millis;
use crate::error::CallError;
use crate::host::Host;
use crate::node::Node;
use crate::threads::HostHandle;

#[pymethods]
impl Host {
    /// Return the `plasmid.Totals` whose keys start with a prefix.
    fn totals(&self, prefix: Key) -> Totals {
        Totals { host: self.host.clone(), prefix: prefix.to_vec() }
    }
}

#[pymethods]
impl Node {
    /// Return the `plasmid.Totals` whose keys start with a prefix.
    fn totals(&self, prefix: Key) -> Totals {
        self.host.get().totals(prefix)
    }
}

/// Named sums to which every member can add, returned by `totals`.
///
/// An amount stays when its process closes, is killed or is replaced. Every total ends, so a count
/// that must never be lost belongs in a database.
#[pyclass(frozen, generic, module = "plasmid._native")]
pub(crate) struct Totals {
    host: HostHandle,
    prefix: Vec<u8>,
}

#[pymethods]
impl Totals {
    /// Add `amount` to a total, and return the total that this host knows. This never waits for a
    /// peer. The total ends `ttl_ms` after its first add, and the `ttl_ms` of later adds is unused.
    ///
    /// Raises `LimitError` if the total would not fit into a signed 64-bit integer, if the name is
    /// too long, and if a new total finds no room. Also raises the errors of `plasmid.Host.set`.
    fn add(&self, py: Python<'_>, name: Key, amount: Signed, ttl_ms: Millis) -> PyResult<i64> {
        let prefix = &self.prefix;
        let ttl = Duration::from_millis(ttl_ms.0);
        let add = |host: &mut core::Host| host.add_to_total(prefix, &name, amount.0, ttl);
        let wait =
            || self.host.detached(py, |host| Ok(host.add_to_total(prefix, &name, amount.0, ttl)?));
        Ok(match self.host.change_or(py, add, |_| wait()) {
            Err(CallError::Host(plasmid::Error::Host(core::Error::Untimed))) => wait(),
            result => result,
        }?)
    }

    /// Return a total, or 0 if there is none.
    ///
    /// Raises `LimitError` if the adds of several hosts together exceed 64 bits.
    fn get(&self, py: Python<'_>, name: Key) -> Result<i64, CallError> {
        Ok(self.host.read(py, |host| host.total(&self.prefix, &name))??)
    }

    /// Return the milliseconds until a total ends, or None if there is none.
    fn ttl_ms(&self, py: Python<'_>, name: Key) -> Result<Option<u128>, CallError> {
        self.host.read(py, |host| Some(host.total_ttl(&self.prefix, &name)?.as_millis()))
    }

    /// Return the names of all totals, sorted.
    fn names<'py>(&self, py: Python<'py>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let names = self.host.detached(py, |host| Ok(host.totals(&self.prefix).names()?))?;
        names.iter().map(|name| self.host.output.object(py, name)).collect()
    }

    /// End a total now, on all members. An add that races with this may count or not.
    fn clear(&self, py: Python<'_>, name: Key) -> Result<(), CallError> {
        self.host.change(py, |host| host.clear_total(&self.prefix, &name))
    }

    /// End all totals with this prefix. That takes one write, however many they are.
    fn clear_all(&self, py: Python<'_>) -> Result<(), CallError> {
        self.host.change(py, |host| host.clear_totals(&self.prefix))
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let prefix = self.host.output.object(py, &self.prefix)?.repr()?;
        Ok(format!("plasmid.Totals(prefix={prefix})"))
    }
}

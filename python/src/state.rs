//! The classes `LocalState` and `DurableState`, which select where a host stores its state.

use std::ffi::OsString;

use plasmid::{InvalidOption, OptionValue, Settings};
use pyo3::prelude::*;

use crate::argument::{FilePath, repr, type_error};

/// A host with this `state` keeps everything in memory.
///
/// With `history` (the default), the host keeps and sends replaced values too. Without, it keeps
/// and sends only the newest value of each key.
#[pyclass(frozen, eq, hash, get_all, module = "plasmid._native")]
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct LocalState {
    /// Whether the host keeps replaced values.
    history: bool,
}

#[pymethods]
impl LocalState {
    #[new]
    #[pyo3(signature = (history=true))]
    fn new(history: bool) -> Self {
        LocalState { history }
    }

    fn __repr__(&self) -> String {
        format!("plasmid.LocalState(history={})", repr(self.history))
    }

    fn __reduce__(slf: Bound<'_, Self>) -> (Bound<'_, PyAny>, (bool,)) {
        let history = slf.get().history;
        (slf.get_type().into_any(), (history,))
    }
}

/// A host with this `state` keeps its map in a file, so that it outlives the process:
///
///     with plasmid.Host("a", state=plasmid.DurableState("a.state")) as host:
///         host["color"] = "red"  # returns when the change is on the disk
///
/// If the file exists, the host resumes from it: with the same versions, the same generation, and
/// copies of other participants that are a few seconds old. Otherwise the host creates the file.
/// The file can also contain a `Host.snapshot`.
///
/// When a write returns, the change is on the disk. Only then do readers and peers see it. So a
/// visible change is never lost, even if the process is killed or the power fails. Concurrent
/// writes share one fsync (group commit), and readers never wait for it. In asyncio, write with
/// `await asyncio.to_thread(host.set, key, value)`.
///
/// A relaxed host does not wait for the disk: changes are visible at once, and on the disk after
/// the next `tick`. A crash can lose the last changes. The host then starts a new generation, so
/// that its peers replace their copies.
///
/// Only one host at a time can have the file open, until `Host.close` or the end of the process.
/// The host also creates `<path>.plasmid-lock`. It occasionally rewrites the file through
/// `<path>.plasmid-new`, so the disk needs space for two copies. A relative path is resolved
/// against the working directory when the host is created.
///
/// Arguments:
///
/// - `path`: the path of the file, `str` or `os.PathLike`. Its directory must exist.
/// - `history`: as for `LocalState`.
/// - `relaxed`: whether readers and peers see a change before it is on the disk.
///
/// `history` and `relaxed` can change between restarts. Raises `TypeError` if `path` is not a path,
/// and `ValueError` if it is empty. The file is only opened by `Host(...)`.
#[pyclass(frozen, eq, hash, get_all, module = "plasmid._native")]
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct DurableState {
    /// The path of the file, as a `str`.
    path: OsString,
    /// Whether the host keeps replaced values.
    history: bool,
    /// Whether readers and peers see a change before it is on the disk.
    relaxed: bool,
}

#[pymethods]
impl DurableState {
    #[new]
    #[pyo3(signature = (path, history=true, relaxed=false))]
    fn new(path: FilePath, history: bool, relaxed: bool) -> Self {
        DurableState { path: path.0, history, relaxed }
    }

    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let path = self.path.as_os_str().into_pyobject(py)?.repr()?;
        let history = repr(self.history);
        let relaxed = repr(self.relaxed);
        Ok(format!("plasmid.DurableState({path}, history={history}, relaxed={relaxed})"))
    }

    fn __reduce__(slf: Bound<'_, Self>) -> (Bound<'_, PyAny>, (OsString, bool, bool)) {
        let DurableState { path, history, relaxed } = slf.get().clone();
        (slf.get_type().into_any(), (path, history, relaxed))
    }
}

/// The argument `state` of a host.
#[derive(Clone, IntoPyObject)]
pub(crate) enum State {
    Local(LocalState),
    Durable(DurableState),
}

impl State {
    /// Sets the options that this state stands for.
    pub(crate) fn apply(self, settings: &mut Settings) -> Result<(), InvalidOption> {
        match self {
            State::Local(LocalState { history }) => settings.set("history", history),
            State::Durable(DurableState { path, history, relaxed }) => {
                settings.set("path", OptionValue::Path(path.into()))?;
                settings.set("history", history)?;
                settings.set("relaxed", relaxed)
            }
        }
    }

    /// Returns the state of a host that was created with these settings.
    pub(crate) fn of(settings: &Settings, history: bool) -> State {
        let relaxed = matches!(settings.get("relaxed"), Some(OptionValue::Flag(true)));
        match settings.get("path") {
            Some(OptionValue::Path(path)) => {
                State::Durable(DurableState { path: path.into(), history, relaxed })
            }
            _ => State::Local(LocalState { history }),
        }
    }
}

impl FromPyObject<'_, '_> for State {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if let Ok(state) = object.cast::<LocalState>() {
            return Ok(State::Local(*state.get()));
        }
        match object.cast::<DurableState>() {
            Ok(state) => Ok(State::Durable(state.get().clone())),
            Err(_) => Err(type_error(&object, "LocalState or DurableState")),
        }
    }
}

//! The options of hosts and nodes, which Python programs pass as keyword arguments.

use plasmid::{Config, Mode, NodeOptions, Process, Rounds, Status};
use pyo3::exceptions::{PyTypeError, PyValueError};
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedStr;
use pyo3::types::PyDict;

use crate::argument::{Flag, Key, Unsigned, given_twice};
use crate::deprecated;
use crate::error::CallError;
use crate::secrets::Secrets;
use crate::state::State;
use crate::text::OutputType;

/// The keyword arguments of `Host(...)` and `Host.restore(...)`.
pub(crate) struct Options {
    pub(crate) config: Config,
    pub(crate) process: Process,
    pub(crate) state: State,
    pub(crate) output: OutputType,
}

impl Options {
    /// Parses the keyword arguments of the Python function named `call`. Missing options keep their
    /// defaults.
    pub(crate) fn new(call: &str, arguments: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        let mut options = plasmid::Options::default();
        let (mut state, mut output) = (State::default(), OutputType::Text);
        for (name, value) in arguments.into_iter().flatten() {
            let name: String = name.extract()?;
            let note = |error| with_note(value.py(), error, format!("while processing '{name}'"));
            match &*name {
                "state" => {
                    state = value.extract::<Option<State>>().map_err(note)?.unwrap_or_default();
                }
                "cluster" => {
                    let cluster = value.extract::<Option<Key>>().map_err(note)?;
                    options.config.cluster = cluster.as_deref().unwrap_or_default().to_vec();
                }
                "secrets" => {
                    let secrets = value.extract::<Option<Secrets>>().map_err(note)?;
                    options.config.secrets = secrets.map_or_else(Vec::new, |secrets| secrets.0);
                }
                // `None` selects the default, which the library generates.
                "seed" | "nonce" | "generation" if value.is_none() => {}
                "history" | "relaxed" => {
                    let hint = ": pass state=LocalState(history=...) or DurableState(path, ...)";
                    return Err(unknown_option(call, &name, hint));
                }
                _ => {
                    let old = deprecated::set_option(call, arguments, &mut options, &name, &value);
                    if !old.map_err(note)? {
                        set(call, &mut options, &mut output, &name, &value)?;
                    }
                }
            }
        }
        options.config.state = state.local();
        let process = options.process().map_err(CallError::from)?;
        Ok(Options { config: options.config, process, state, output })
    }
}

/// Parses the `**options` of `Node(...)`.
pub(crate) fn node_options(
    arguments: Option<&Bound<'_, PyDict>>,
) -> PyResult<(plasmid::Options, OutputType)> {
    let config = NodeOptions::default().config;
    let (mut options, mut output) =
        (plasmid::Options { config, ..Default::default() }, OutputType::Text);
    for (name, value) in arguments.into_iter().flatten() {
        let name: String = name.extract()?;
        match &*name {
            "state" => return Err(unknown_option("Node", &name, ": pass path=...")),
            // A node always generates these values itself.
            "seed" | "nonce" | "generation" => return Err(unknown_option("Node", &name, "")),
            _ => set("Node", &mut options, &mut output, &name, &value)?,
        }
    }
    Ok((options, output))
}

/// Sets an option that is common to hosts and nodes.
fn set(
    call: &str,
    options: &mut plasmid::Options,
    output: &mut OutputType,
    name: &str,
    value: &Bound<'_, PyAny>,
) -> PyResult<()> {
    let note = |error| with_note(value.py(), error, format!("while processing '{name}'"));
    if name == "text" {
        let is_text = value.extract::<bool>().map_err(note)?;
        *output = if is_text { OutputType::Text } else { OutputType::Bytes };
        return Ok(());
    }
    let Some(words) = plasmid::Options::words(name) else {
        return Err(unknown_option(call, name, "; see help(plasmid.Host)"));
    };
    let number = number(name, words, value).map_err(note)?;
    options.set(name, number).map_err(|error| PyValueError::new_err(error.to_string()))
}

/// Returns the `TypeError` for an unknown keyword argument of the Python function named `call`.
fn unknown_option(call: &str, name: &str, hint: &str) -> PyErr {
    let text = format!("{call}() got an unexpected keyword argument '{name}'{hint}");
    PyTypeError::new_err(text)
}

/// Converts an option's value to the number that `plasmid::Options::set` expects. `words` lists the
/// allowed choices, and is empty for a numeric option.
fn number(name: &str, words: &[&str], value: &Bound<'_, PyAny>) -> PyResult<u64> {
    match words {
        [] => Ok(value.extract::<Unsigned>()?.0),
        ["off", "on"] => Ok(value.extract::<bool>()?.into()),
        words => Ok(position(name, words, &value.extract::<PyBackedStr>()?)? as u64),
    }
}

pub(crate) fn mode(name: &str) -> PyResult<Mode> {
    let modes = [Mode::Pull, Mode::PushPull];
    Ok(modes[position("mode", &["pull", "push-pull"], name)?])
}

/// Parses the argument `one_round` of the Python function named `call`. Its other name is `end`.
pub(crate) fn rounds(call: &str, one_round: Flag, end: Flag) -> PyResult<Rounds> {
    match (one_round.0, end.0) {
        (Some(_), Some(_)) => Err(given_twice(call, "one_round", "end")),
        (Some(false), _) | (_, Some(false)) => Ok(Rounds::Many),
        _ => Ok(Rounds::One),
    }
}

/// Refuses pushes on a connection with one round, where they would have no effect.
pub(crate) fn check_push(push: bool, rounds: Rounds) -> PyResult<()> {
    if push && rounds == Rounds::One {
        return Err(PyValueError::new_err("push=True needs many rounds: pass one_round=False too"));
    }
    Ok(())
}

/// Parses the argument `status`. `None` selects every status.
pub(crate) fn status(name: Option<&str>) -> PyResult<Option<Status>> {
    let all = [Status::Present, Status::Left, Status::Evicted];
    let names = all.map(Status::name);
    name.map(|name| Ok(all[position("status", &names, name)?])).transpose()
}

/// Returns the index of `chosen` in `words`, or a `ValueError` that lists the choices.
fn position(option: &str, words: &[&str], chosen: &str) -> PyResult<usize> {
    words.iter().position(|word| *word == chosen).ok_or_else(|| {
        let words: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
        PyValueError::new_err(format!("{option} is {}, not '{chosen}'", words.join(" or ")))
    })
}

/// Adds a note (`__notes__`) to an exception, as PyO3 does for the arguments that it converts
/// itself.
pub(crate) fn with_note(py: Python<'_>, error: PyErr, note: String) -> PyErr {
    error.value(py).call_method1("add_note", (note,)).err().unwrap_or(error)
}

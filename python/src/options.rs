//! Converts the keyword arguments of constructors, by the types in the crate's table of options.

use plasmid::{OptionInfo, OptionType, OptionValue, Settings};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedStr;
use pyo3::types::PyDict;

use crate::argument::{FilePath, Key, StringList, Unsigned, given_twice, with_note};
use crate::config::position;
use crate::duration::Millis;
use crate::error::CallError;
use crate::secrets::Secrets;
use crate::state::State;
use crate::text::OutputType;

/// The options of the table that a `Host` takes through its argument `state`.
const IN_STATE: [&str; 3] = ["path", "history", "relaxed"];

/// The keyword arguments of a constructor.
pub(crate) struct Options {
    pub(crate) settings: Settings,
    pub(crate) output: OutputType,
}

/// Whether the Python function named `call` has this option as a keyword argument.
pub(crate) fn takes(call: &str, option: &OptionInfo) -> bool {
    if call.starts_with("Node") {
        return option.is_for_node();
    }
    if is_of_gossiper(call) {
        return option.is_for_gossiper();
    }
    option.is_for_host() && !IN_STATE.contains(&option.name())
}

fn is_of_gossiper(call: &str) -> bool {
    call.starts_with("Gossiper") || call == "gossip"
}

impl Options {
    /// Lets the variables of the environment override the options.
    pub(crate) fn read_env(&mut self, py: Python<'_>) -> Result<(), CallError> {
        // Copy the variables with the GIL, because `os.environ` changes them under it.
        let variables = Settings::variables().unwrap_or_default();
        Ok(py.detach(|| self.settings.read_variables(variables))?)
    }

    /// Parses the keyword arguments of the Python function named `call`.
    pub(crate) fn new(call: &str, arguments: Option<&Bound<'_, PyDict>>) -> PyResult<Self> {
        crate::sys::guard_this_thread();
        let mut options = Options { settings: Settings::new(), output: OutputType::Text };
        // The tests imitate a Mac with this variable: see `tools/make/like-a-mac`.
        #[cfg(debug_assertions)]
        if call.starts_with("Node") && std::env::var_os("IMITATE_MAC").is_some() {
            options.settings.set("shared_memory", false).map_err(CallError::from)?;
        }
        let Some(arguments) = arguments else { return Ok(options) };
        if arguments.contains("encoding")? && arguments.contains("text")? {
            return Err(given_twice(call, "encoding", "text"));
        }
        for (name, value) in arguments {
            let name: PyBackedStr = name.extract()?;
            let note = |error| with_note(value.py(), error, &name);
            if !options.set(call, &name, &value).map_err(note)? {
                return Err(unknown(value.py(), call, &name));
            }
        }
        Ok(options)
    }

    /// Applies one keyword argument. Returns `false` if `call` has no such argument.
    fn set(&mut self, call: &str, name: &str, value: &Bound<'_, PyAny>) -> PyResult<bool> {
        let is_host = call.starts_with("Host");
        match (name, Settings::option(name)) {
            ("text", _) if value.extract()? => self.output = OutputType::Text,
            ("text", _) => self.output = OutputType::Bytes,
            ("encoding", _) => {
                let word = value.extract::<PyBackedStr>()?;
                let at = position(name, &["utf8", "bytes", "json"], &word)?;
                self.output = [OutputType::Text, OutputType::Bytes, OutputType::Json][at];
            }
            ("state", _) if is_host => {
                if let Some(state) = value.extract::<Option<State>>()? {
                    state.apply(&mut self.settings).map_err(CallError::from)?;
                }
            }
            (_, Ok(option)) if takes(call, option) => {
                if !(value.is_none() && is_optional(option)) {
                    self.settings.set(name, convert(option, value)?).map_err(CallError::from)?;
                }
            }
            _ => return Ok(false),
        }
        Ok(true)
    }
}

/// Whether `None` selects the default. It does for the options that have no fixed default.
pub(crate) fn is_optional(option: &OptionInfo) -> bool {
    option.host_default().is_none()
}

/// Whether the option is a number of milliseconds.
pub(crate) fn is_duration(option: &OptionInfo) -> bool {
    option.name().ends_with("_ms")
}

fn convert(option: &OptionInfo, value: &Bound<'_, PyAny>) -> PyResult<OptionValue> {
    Ok(match option.value_type() {
        OptionType::Flag => value.extract::<bool>()?.into(),
        OptionType::Number if is_duration(option) => value.extract::<Millis>()?.0.into(),
        OptionType::Number => value.extract::<Unsigned>()?.0.into(),
        OptionType::Choice(words) => {
            words[position(option.name(), words, &value.extract::<PyBackedStr>()?)?].into()
        }
        OptionType::Bytes => value.extract::<Key>()?.to_vec().into(),
        OptionType::Path => OptionValue::Path(value.extract::<FilePath>()?.0.into()),
        OptionType::List => value.extract::<StringList>()?.0.into(),
        OptionType::Secrets => value.extract::<Secrets>()?.0.into(),
        _ => value.extract::<String>()?.into(),
    })
}

/// Returns the `TypeError` for an unknown keyword argument.
fn unknown(py: Python<'_>, call: &str, name: &str) -> PyErr {
    let hint = match name {
        "state" => ": pass path=...",
        _ if IN_STATE.contains(&name) => {
            ": pass state=LocalState(history=...) or DurableState(path, ...)"
        }
        _ => {
            let class = match call {
                _ if call.starts_with("Node") => "Node",
                _ if is_of_gossiper(call) => "Gossiper",
                _ => "Host",
            };
            &format!(
                "; see help(plasmid.{class}){}",
                suggestion(py, call, name).unwrap_or_default()
            )
        }
    };
    PyTypeError::new_err(format!("{call}() got an unexpected keyword argument '{name}'{hint}"))
}

/// Returns a sentence about the option that an unknown `name` probably stands for, or nothing.
fn suggestion(py: Python<'_>, call: &str, name: &str) -> PyResult<String> {
    if name != "id"
        && let Ok(option) = Settings::option(name)
        && !option.is_for_tests()
    {
        let class = match (option.is_for_node(), option.is_for_gossiper()) {
            (true, true) => "Node or a plasmid.Gossiper",
            (true, false) => "Node",
            (false, _) => "Gossiper",
        };
        return Ok(format!(". Did you mean to create a plasmid.{class}?"));
    }
    let options = Settings::options().iter().filter(|option| takes(call, option));
    let names: Vec<_> = options.map(OptionInfo::name).chain(["encoding"]).collect();
    let meant = py.import("plasmid._arguments")?.call_method1("meant_option", (name, names))?;
    Ok(if meant.is_none() { String::new() } else { format!(". Did you mean '{meant}'?") })
}

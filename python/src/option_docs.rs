//! Describes the crate's table of options in Python's terms, for `help()` and for the stubs.

use plasmid::{OptionInfo, OptionType, OptionValue, Settings};
use pyo3::prelude::*;
use pyo3::types::PyType;

use crate::argument::repr;
use crate::options::{is_duration, is_optional, takes};

/// The width of a docstring, which the stubs indent by four columns.
const COLUMNS: usize = 96;

/// Return the name and the type of each option of `"Host"`, `"Node"` or `"Gossiper"`.
#[pyfunction(name = "_option_types")]
pub(crate) fn option_types(name: &str) -> Vec<(&'static str, String)> {
    let options = Settings::options().iter().filter(|option| takes(name, option));
    options.map(|option| (option.name(), annotation(option))).collect()
}

fn annotation(option: &OptionInfo) -> String {
    let annotation = match option.value_type() {
        OptionType::Flag => "bool",
        OptionType::Number if is_duration(option) => "int | timedelta",
        OptionType::Number => "int",
        OptionType::Choice(words) => &format!("Literal{words:?}"),
        OptionType::Bytes => "_Key",
        OptionType::Path => "str | PathLike[str]",
        OptionType::List => "Iterable[str]",
        OptionType::Secrets => "Iterable[Buffer | str]",
        _ => "str",
    };
    format!("{annotation}{}", if is_optional(option) { " | None" } else { "" })
}

/// Appends the options to the docstrings. That of `Node` lists only those that `Host` lacks.
pub(crate) fn document(host: &Bound<'_, PyType>, node: &Bound<'_, PyType>) -> PyResult<()> {
    let of_host = |option: &OptionInfo| takes("Host", option);
    append(host, "Options:", |one| of_host(one) && !one.is_limit() && !one.is_for_tests())?;
    append(host, "Limits, which all hosts of a cluster should share:", OptionInfo::is_limit)?;
    append(host, "Options for tests:", |one| of_host(one) && one.is_for_tests())?;
    append(node, "Options, besides those of `plasmid.Host`:", |one| {
        takes("Node", one) && !of_host(one)
    })
}

fn append(
    class: &Bound<'_, PyType>,
    heading: &str,
    is_listed: impl Fn(&OptionInfo) -> bool,
) -> PyResult<()> {
    let mut text = format!("{}\n\n{heading}\n", class.getattr("__doc__")?);
    for option in Settings::options().iter().filter(|option| is_listed(option)) {
        let item = format!("`{}`: {}{}", option.name(), option.description(), defaults(option));
        text += "\n-";
        let mut column = 1;
        for word in item.split(' ') {
            if column + 1 + word.len() > COLUMNS {
                text += "\n ";
                column = 1;
            }
            text.extend([" ", word]);
            column += 1 + word.len();
        }
    }
    class.setattr("__doc__", text)
}

/// Returns the sentence about the option's defaults, or nothing if it has no fixed ones.
fn defaults(option: &OptionInfo) -> String {
    let show = |text| literal(option, text);
    let host = if takes("Host", option) { option.host_default() } else { None };
    match (host.map(show), option.node_default().map(show)) {
        (Some(host), Some(node)) if host != node => {
            format!(" Default: {host}. For a node: {node}.")
        }
        (Some(one), _) | (_, Some(one)) => format!(" Default: {one}."),
        (None, None) => String::new(),
    }
}

/// Converts a default of the table, such as `on` or `1h`, to the value that Python takes.
fn literal(option: &OptionInfo, text: &str) -> String {
    let mut settings = Settings::new();
    let value = settings.set_text(option.name(), text).ok().and(settings.get(option.name()));
    match (option.value_type(), value) {
        (OptionType::Flag, Some(OptionValue::Flag(is_on))) => repr(*is_on).to_owned(),
        (OptionType::Number, Some(OptionValue::Number(number))) if number.to_string() != text => {
            format!("{number} ({text})")
        }
        (OptionType::Number, _) => text.to_owned(),
        _ => format!("{text:?}"),
    }
}

//! The options of hosts and nodes, which JavaScript passes in an object.

use napi::bindgen_prelude::Object;
use napi::{Error, Result, Status};
use napi_derive::napi;
use plasmid::{Mode, OptionInfo, OptionType, OptionValue, Rounds, Secret, Settings};

use crate::error::js_error;
use crate::value::{Bytes, Number};

/// A row of the table of options. `../lib/option-table.js` documents the fields.
#[napi(object, object_from_js = false)]
pub struct OptionRow {
    pub library_name: &'static str,
    pub kind: &'static str,
    pub words: Vec<&'static str>,
    pub description: &'static str,
    pub host_default: Option<&'static str>,
    pub node_default: Option<&'static str>,
    pub scopes: Vec<&'static str>,
}

#[napi(catch_unwind)]
pub fn option_table() -> Vec<OptionRow> {
    let row = |option: &OptionInfo| {
        let (kind, words): (_, &[_]) = match option.value_type() {
            OptionType::Flag => ("flag", &["off", "on"]),
            OptionType::Choice(words) => ("choice", words),
            OptionType::Number => ("number", &[]),
            OptionType::Bytes => ("bytes", &[]),
            OptionType::List => ("list", &[]),
            OptionType::Secrets => ("secrets", &[]),
            _ => ("text", &[]),
        };
        let scopes = [
            option.is_for_host().then_some("host"),
            option.is_for_node().then_some("node"),
            option.is_for_gossiper().then_some("gossiper"),
            option.is_limit().then_some("limit"),
            option.is_for_tests().then_some("tests"),
        ];
        OptionRow {
            library_name: option.name(),
            kind,
            words: words.to_vec(),
            description: option.description(),
            host_default: option.host_default(),
            node_default: option.node_default(),
            scopes: scopes.into_iter().flatten().collect(),
        }
    };
    Settings::options().iter().map(row).collect()
}

/// Reads the options that `../lib/option-table.js` has checked, and given the library's names.
pub(crate) fn read(given: &Object<'_>) -> Result<Settings> {
    let mut settings = Settings::new();
    for option in Settings::options() {
        let name = option.name();
        let value: Option<OptionValue> = match option.value_type() {
            OptionType::Flag | OptionType::Choice(_) | OptionType::Number => {
                given.get::<Number>(name)?.map(|number| number.0.into())
            }
            OptionType::Bytes => given.get::<Bytes>(name)?.map(|bytes| bytes.to_vec().into()),
            OptionType::List => given.get::<Vec<String>>(name)?.map(Into::into),
            OptionType::Secrets => {
                given.get::<Vec<Bytes>>(name)?.as_deref().map(secrets).transpose()?.map(Into::into)
            }
            _ => given.get::<String>(name)?.map(Into::into),
        };
        if let Some(value) = value {
            settings.set(name, value).map_err(js_error)?;
        }
    }
    Ok(settings)
}

/// Like [`read`], but the `variables` override the options. Each has the form `NAME=VALUE`.
pub(crate) fn read_with_variables(given: &Object<'_>, variables: &[String]) -> Result<Settings> {
    let mut settings = read(given)?;
    let variables = variables.iter().filter_map(|variable| variable.split_once('='));
    settings.read_variables(variables).map_err(js_error)?;
    Ok(settings)
}

pub(crate) fn secrets(given: &[Bytes]) -> Result<Vec<Secret>> {
    // `checkSecrets` in `../lib/arguments.js` has emitted the warnings.
    let secrets = given.iter().map(|secret| Secret::parse(&**secret).map(Secret::without_warning));
    let secrets = secrets.collect::<std::result::Result<_, _>>();
    secrets.map_err(|error| Error::from_reason(format!("INVALID_SECRET\n{error}")))
}

/// Returns the warning about a valid secret, if there is one.
#[napi(catch_unwind)]
pub fn secret_warning(secret: Bytes) -> Option<&'static str> {
    Secret::parse(&*secret).ok()?.warning()
}

pub(crate) const fn rounds(one_round: bool) -> Rounds {
    if one_round { Rounds::One } else { Rounds::Many }
}

/// Refuses pushes on a connection with one round, where they would have no effect.
pub(crate) fn check_push(push: bool, one_round: bool) -> Result<()> {
    if push && one_round {
        return Err(invalid("push: true needs many rounds, so end must be false"));
    }
    Ok(())
}

pub(crate) fn mode(name: &str) -> Result<Mode> {
    Ok([Mode::Pull, Mode::PushPull][position("mode", &["pull", "push-pull"], name)?])
}

/// Returns the index of `chosen` in `words`, or an error that lists the valid choices.
pub(crate) fn position(option: &str, words: &[&str], chosen: &str) -> Result<usize> {
    words.iter().position(|word| *word == chosen).ok_or_else(|| {
        invalid(&format!("{option} must be '{}', not '{chosen}'", words.join("' or '")))
    })
}

/// Creates an invalid-argument error, which becomes a `RangeError` in JavaScript.
fn invalid(text: &str) -> Error {
    Error::new(Status::InvalidArg, format!("INVALID_ARGUMENT\n{text}"))
}

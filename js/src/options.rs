//! The options of hosts and nodes, which JavaScript passes in an object.

use napi::bindgen_prelude::{BigInt, Either4, Object};
use napi::{Error, Result, Status};
use napi_derive::napi;
use plasmid::{Config, Mode, Options, Rounds, Secret};

use crate::value::Bytes;

/// Applies the numeric, boolean and enumerated options in `given` to `config`. Ignores unknown
/// options, about which `../lib/unknown.js` warns.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the number is a non-negative integer"
)]
pub(crate) fn read(config: Config, given: &Object<'_>) -> Result<Options> {
    let mut options = Options { config, ..Options::default() };
    for name in Object::keys(given)? {
        let Some((library_name, words)) = find(&name) else { continue };
        let number = match given.get::<Either4<bool, String, f64, BigInt>>(&name) {
            Ok(None) => continue,
            Ok(Some(Either4::A(is_on))) if !words.is_empty() => u64::from(is_on),
            Ok(Some(Either4::B(word))) if !words.is_empty() => {
                position(&name, words, &word)? as u64
            }
            Ok(Some(Either4::C(number))) if number >= 0.0 && number.fract() == 0.0 => number as u64,
            Ok(Some(Either4::D(number))) if matches!(number.get_u64(), (false, _, true)) => {
                number.get_u64().1
            }
            _ => return Err(invalid(&format!("{name} must be {}", choices(words)))),
        };
        options.set(&library_name, number).map_err(|error| invalid(&error.to_string()))?;
    }
    Ok(options)
}

/// Maps a JavaScript option name to the library's name: `evictAfter` to `evict_after_ms`. Also
/// returns the option's allowed strings, which are empty for a numeric option.
fn find(name: &str) -> Option<(String, &'static [&'static str])> {
    let mut library_name = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() {
            library_name.push('_');
        }
        library_name.push(letter.to_ascii_lowercase());
    }
    let names = [library_name.clone(), library_name + "_ms"];
    names.into_iter().find_map(|name| Options::words(&name).map(|words| (name, words)))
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

/// Whether [`read`] knows an option of this name.
#[napi(catch_unwind)]
pub fn is_option(name: String) -> bool {
    find(&name).is_some()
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
    let found = words.iter().position(|word| *word == chosen);
    found.ok_or_else(|| invalid(&format!("{option} must be {}, not '{chosen}'", choices(words))))
}

/// Describes the valid values of an option for an error message.
fn choices(words: &[&str]) -> String {
    match words {
        [] => "a non-negative integer".to_owned(),
        ["off", "on"] => "true or false".to_owned(),
        words => words.iter().map(|word| format!("'{word}'")).collect::<Vec<_>>().join(" or "),
    }
}

/// Creates an invalid-argument error, which becomes a `RangeError` in JavaScript.
fn invalid(text: &str) -> Error {
    Error::new(Status::InvalidArg, format!("INVALID_ARGUMENT\n{text}"))
}

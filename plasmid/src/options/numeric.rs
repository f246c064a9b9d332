//! Sets the fields of [`Options`] by name.

use crate::error::InvalidOption;
use crate::options::info::{OptionInfo, OptionScope};
use crate::options::table::OPTIONS;
use crate::options::value::{OptionType, OptionValue};
use crate::options::values::{Options, Values};

/// The options whose values can be given as numbers, and for which [`Options`] has a field.
pub(super) fn numeric() -> impl Iterator<Item = &'static OptionInfo> + Clone {
    let has_field = |option: &OptionInfo| option.is_for_host() && option.scope != OptionScope::Host;
    OPTIONS.iter().filter(move |option| has_field(option) && words(option).is_some())
}

fn words(option: &OptionInfo) -> Option<&'static [&'static str]> {
    match option.value_type() {
        OptionType::Flag => Some(&["off", "on"]),
        OptionType::Choice(words) => Some(words),
        OptionType::Number => Some(&[]),
        _ => None,
    }
}

impl Options {
    /// Returns the names of an option's values 0, 1 and so on. The list is empty for a numeric
    /// option. Returns `None` for an unknown option.
    pub fn words(name: &str) -> Option<&'static [&'static str]> {
        words(numeric().find(|option| option.name() == name)?)
    }

    /// Sets the option `name`. A Boolean option takes 0 (off) or 1 (on).
    ///
    /// # Errors
    ///
    /// [`InvalidOption`], whose message lists the valid names or values. The options are unchanged.
    pub fn set(&mut self, name: &str, value: u64) -> Result<(), InvalidOption> {
        let option = OptionInfo::among(numeric(), name)?;
        let value = option.check(OptionValue::Number(value))?;
        let mut values = Values { host: std::mem::take(self), ..Values::default() };
        option.apply(&mut values, value);
        *self = values.host;
        Ok(())
    }
}

//! Reads options from environment variables.

use std::collections::BTreeMap;
use std::ffi::OsString;

use crate::error::InvalidOption;
use crate::options::info::OptionInfo;
use crate::options::settings::Settings;
use crate::sys;

impl Settings {
    /// Sets each option whose variable is set and not empty: `cluster` from `PLASMID_CLUSTER`, and
    /// so on. The values have the forms of [`set_text`](Settings::set_text).
    ///
    /// Either of `PLASMID_SECRETS` and `PLASMID_SECRETS_FILE` replaces all earlier secrets.
    ///
    /// # Errors
    ///
    /// [`InvalidOption`], whose message names the variable. It is also an error to set both
    /// variables for secrets, or a near miss such as `PLASMID_SECRET`. The settings are unchanged.
    pub fn read_env(&mut self) -> Result<(), InvalidOption> {
        let text = "WebAssembly has no environment variables: pass them to read_variables";
        self.read_variables(Settings::variables().ok_or_else(|| InvalidOption(text.to_owned()))?)
    }

    /// Copies the variables of this process.
    #[doc(hidden)]
    pub fn variables() -> Option<Vec<(OsString, OsString)>> {
        let names = Settings::options().iter().filter_map(OptionInfo::variable);
        sys::variables(names.flat_map(|name| [name.trim_end_matches('S').to_owned(), name]))
    }

    /// Like [`read_env`](Settings::read_env), but takes the names and values of the variables.
    ///
    /// # Errors
    ///
    /// Same as [`read_env`](Settings::read_env).
    pub fn read_variables(
        &mut self,
        variables: impl IntoIterator<Item = (impl Into<OsString>, impl Into<OsString>)>,
    ) -> Result<(), InvalidOption> {
        let variables: BTreeMap<String, OsString> = variables
            .into_iter()
            .filter_map(|(name, value)| {
                Some((name.into().into_string().ok()?, without_line_end(value.into())))
            })
            .filter(|(name, value)| name.starts_with("PLASMID_") && !value.is_empty())
            .collect();
        let mut settings = self.clone();
        match ["PLASMID_SECRETS", "PLASMID_SECRETS_FILE"].map(|name| variables.contains_key(name)) {
            [true, true] => {
                let text = "PLASMID_SECRETS and PLASMID_SECRETS_FILE are both set: unset one";
                return Err(InvalidOption(text.to_owned()));
            }
            [false, false] => {}
            _ => ["secrets", "secrets_file"].into_iter().for_each(|name| settings.unset(name)),
        }
        for option in Settings::options() {
            let Some(variable) = option.variable() else { continue };
            if let Some(value) = variables.get(&variable) {
                let name_variable = |error| InvalidOption(format!("{variable}: {error}"));
                settings.set_text(option.name(), value).map_err(name_variable)?;
            } else if let Some(near) = variables.keys().find(|name| stem(name) == stem(&variable)) {
                return Err(InvalidOption(format!("{near} is not an option: set {variable}")));
            }
        }
        *self = settings;
        Ok(())
    }
}

/// Removes the line end that a value keeps from a file, such as an env file saved on Windows.
fn without_line_end(value: OsString) -> OsString {
    value.to_str().map(|text| text.trim_end_matches(['\r', '\n']).into()).unwrap_or(value)
}

/// Reduces the name of a variable to what its likely misspellings have in common.
///
/// Other unknown variables are no error. Kubernetes, for example, sets `PLASMID_PORT` in all pods
/// if a service is called `plasmid`.
fn stem(variable: &str) -> String {
    variable.trim_end_matches("_MS").replace(['_', 'S'], "")
}

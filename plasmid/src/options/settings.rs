//! Collects options by name, and creates a host from them.

use std::ffi::OsStr;

use plasmid_core::Config;

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::options::info::OptionInfo;
use crate::options::table::OPTIONS;
use crate::options::text;
use crate::options::value::OptionValue;
use crate::options::values::Values;

/// The options of a host or a node by name, for configuration files and for bindings.
///
/// ```
/// # fn main() -> Result<(), plasmid::Error> {
/// let mut settings = plasmid::Settings::new();
/// settings.set("history", false)?;
/// settings.set_text("value_bytes", "4KiB")?;
/// let host = settings.create_host("a")?;
/// assert!(host.set("report", [0; 4097]).is_err());
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The options that were set. Defaults come later, because they differ between hosts and nodes.
    given: Vec<(&'static OptionInfo, OptionValue)>,
}

impl Settings {
    /// Returns settings in which every option has its default.
    pub const fn new() -> Self {
        Settings { given: Vec::new() }
    }

    /// The table of all options.
    pub fn options() -> &'static [OptionInfo] {
        OPTIONS
    }

    /// Returns the option with this name.
    ///
    /// # Errors
    ///
    /// [`InvalidOption`], whose message lists the names.
    pub fn option(name: &str) -> Result<&'static OptionInfo, InvalidOption> {
        OPTIONS.iter().find(|option| option.name() == name).ok_or_else(|| {
            let names = OPTIONS.iter().map(OptionInfo::name).collect::<Vec<_>>().join(", ");
            InvalidOption(format!("there is no option {name:?}; there are {names}"))
        })
    }

    /// Sets an option, and replaces its earlier value. The range of a limit is checked when the
    /// host is created. A `secrets_file` is read at once.
    ///
    /// # Errors
    ///
    /// [`InvalidOption`], whose message names the valid values. The settings are unchanged.
    pub fn set(&mut self, name: &str, value: impl Into<OptionValue>) -> Result<(), InvalidOption> {
        let option = Settings::option(name)?;
        let value = option.check(value.into())?;
        self.unset(name);
        self.given.push((option, value));
        Ok(())
    }

    /// Sets an option from text, as in an environment variable or a flag.
    ///
    /// | Option | Text |
    /// |---|---|
    /// | a flag | `on`, `true`, `yes` or `1`, and their opposites |
    /// | a name with `_ms` | milliseconds, or a time such as `30s` or `1h 30m` |
    /// | a name with `_bytes` | bytes, or a size in `KiB`, `MiB` or `GiB` |
    /// | a list | items with commas or line ends between them |
    /// | `listen` | an address, or `none` |
    ///
    /// # Errors
    ///
    /// Same as [`set`](Settings::set).
    pub fn set_text(&mut self, name: &str, text: impl AsRef<OsStr>) -> Result<(), InvalidOption> {
        self.set(name, text::parse(Settings::option(name)?, text.as_ref())?)
    }

    /// Returns an option to its default.
    pub fn unset(&mut self, name: &str) {
        self.given.retain(|(option, _)| option.name() != name);
    }

    /// Returns the value that an option was set to. For a choice among words, this is the word's
    /// index. For `secrets_file`, it is the secrets in the file.
    pub fn get(&self, name: &str) -> Option<&OptionValue> {
        self.given.iter().find(|(option, _)| option.name() == name).map(|(_, value)| value)
    }

    /// Returns the first option that is set, but for which `applies` is false.
    pub(crate) fn misplaced(&self, applies: fn(&OptionInfo) -> bool) -> Option<&'static str> {
        self.given.iter().find(|(option, _)| !applies(option)).map(|(option, _)| option.name())
    }

    /// Overrides `defaults` with the options that are set.
    pub(crate) fn apply(&self, mut defaults: Values) -> Values {
        self.given.iter().for_each(|(option, value)| option.apply(&mut defaults, value.clone()));
        defaults
    }

    /// Returns the configuration that a host without a node would get.
    pub fn config(&self) -> Config {
        self.apply(Values::default()).config()
    }

    fn host_values(&self) -> Result<Values, InvalidOption> {
        match self.misplaced(OptionInfo::is_for_host) {
            Some(name) => Err(InvalidOption(format!("only a node has the option {name}"))),
            None => Ok(self.apply(Values::default())),
        }
    }

    /// Creates a host. With the option `path`, it keeps its state in that file.
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if an option of nodes is set. Otherwise the same as [`Host::open`].
    pub fn create_host(&self, id: impl AsRef<[u8]>) -> Result<Host, Error> {
        let values = self.host_values()?;
        let process = values.process()?;
        let kept = values.keep_messages()?;
        let host = match values.state() {
            Some(state) => Host::open(id, values.config(), state.with_process(process))?,
            None => plasmid_core::Host::new(id.as_ref(), process, values.config())?.into(),
        };
        host.set_writes_per_minute(values.writes_per_minute)?;
        if let Some(time) = kept {
            host.keep_messages_for(time)?;
        }
        with_clock(host, &values)
    }

    /// Creates a host from a [`snapshot`](Host::snapshot).
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if `path` or an option of nodes is set. Otherwise the same as
    /// [`Host::restore`].
    pub fn restore_host(&self, snapshot: &[u8]) -> Result<Host, Error> {
        let values = self.host_values()?;
        if values.path.is_some() {
            let text = "a restored host lives in memory, so it must not have a path";
            return Err(InvalidOption(text.to_owned()).into());
        }
        let mut host = plasmid_core::Host::restore(snapshot, values.process()?, values.config())?;
        host.set_writes_per_minute(values.writes_per_minute);
        if let Some(time) = values.keep_messages()? {
            host.keep_messages_for(time);
        }
        with_clock(host.into(), &values)
    }
}

/// Gives a new host the system's clock, unless a fixed random seed asks for repeatable results.
fn with_clock(host: Host, values: &Values) -> Result<Host, Error> {
    if values.seed.is_some() { Ok(host) } else { host.with_system_clock() }
}

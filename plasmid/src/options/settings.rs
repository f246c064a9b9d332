//! Collects options by name, and creates a host or a gossiper from them.

use std::ffi::OsStr;
use std::path::Path;

use plasmid_core::Config;

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::options::info::OptionInfo;
use crate::options::table::OPTIONS;
use crate::options::text;
use crate::options::value::OptionValue;
use crate::options::values::Values;
use crate::transport::gossiper::Gossiper;

/// The options of a host, a node or a gossiper by name, for configuration files and for bindings.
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
    pub(crate) fn misplaced(&self, applies: fn(&OptionInfo) -> bool) -> Option<&OptionInfo> {
        self.given.iter().map(|(option, _)| *option).find(|option| !applies(option))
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
        let Some(option) = self.misplaced(OptionInfo::is_for_host) else {
            return Ok(self.apply(Values::default()));
        };
        let name = option.name();
        let remedy = "a gossiper that is created from these options makes its own host";
        Err(InvalidOption(match (option.is_for_node(), option.is_for_gossiper()) {
            (true, true) => format!("only a node or a gossiper has the option {name}: {remedy}"),
            (false, _) => format!("only a gossiper has the option {name}: {remedy}"),
            (true, false) => format!("only a node has the option {name}"),
        }))
    }

    pub(crate) fn gossiper_values(&self) -> Result<Values, InvalidOption> {
        match self.misplaced(OptionInfo::is_for_gossiper).map(OptionInfo::name) {
            Some(name) => Err(InvalidOption(format!("only a node has the option {name}"))),
            None => Ok(self.apply(Values::default())),
        }
    }

    /// Creates a gossiper and its [host](Gossiper::host). The option `advertise` is the address at
    /// which the other members reach it. Only the program knows what that and the `seeds` mean.
    ///
    /// ```
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let mut settings = plasmid::Settings::new();
    /// settings.set("advertise", "topic/web-1")?;
    /// settings.set_text("failure_timeout_ms", "1500")?;
    /// settings.read_env()?; // such as PLASMID_SEEDS and PLASMID_SECRETS
    /// let gossiper = settings.create_gossiper()?;
    /// gossiper.host().set("load", "17")?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if `advertise` is missing, or an option of nodes is set. Otherwise the
    /// same as [`Host::open`] and [`Gossiper::new`].
    pub fn create_gossiper(&self) -> Result<Gossiper, Error> {
        let values = self.gossiper_values()?;
        let Some(address) = &values.advertise else {
            let text = "a gossiper needs the address at which the others reach it: set the option \
                        advertise, or PLASMID_ADVERTISE for one that reads the environment";
            return Err(InvalidOption(text.into()).into());
        };
        values.create_gossiper(address)
    }

    /// Creates a host. With the option `path`, it keeps its state in that file.
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if an option of nodes or gossipers is set. Otherwise the same as
    /// [`Host::open`].
    pub fn create_host(&self, id: impl AsRef<[u8]>) -> Result<Host, Error> {
        let values = self.host_values()?;
        values.create_host(id.as_ref(), values.state())
    }

    /// Creates a host from a [`snapshot`](Host::snapshot).
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if `path` or an option of nodes or gossipers is set. Otherwise the same
    /// as [`Host::restore`].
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
        values.with_clock(host.into())
    }
}

impl Host {
    /// Like [`set_secrets`](Host::set_secrets), with the secrets in a file. It has the form of the
    /// option `secrets_file`.
    ///
    /// # Errors
    ///
    /// [`Error::Option`] if the file cannot be read, or is invalid. The host then keeps its
    /// secrets. Otherwise the same as [`set_secrets`](Host::set_secrets).
    pub fn set_secrets_file(&self, path: impl AsRef<Path>) -> Result<(), Error> {
        let mut settings = Settings::new();
        settings.set("secrets_file", path.as_ref())?;
        self.set_secrets(settings.config().secrets)
    }
}

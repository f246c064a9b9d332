//! The definition of one option.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use plasmid_core::Secret;
use plasmid_core::internal::decode_text_lossy;

use crate::error::InvalidOption;
use crate::options::value::{OptionType, OptionValue};
use crate::options::values::Values;
use crate::sys;

/// An option of a host, a node or a gossiper. [`Settings::options`](crate::Settings::options) lists
/// all.
#[derive(Debug)]
pub struct OptionInfo {
    pub(super) name: &'static str,
    pub(super) scope: OptionScope,
    /// The defaults of a host and of a node. Empty if there is no fixed one.
    pub(super) defaults: (&'static str, &'static str),
    pub(super) setter: Setter,
    pub(super) text: &'static str,
}

/// Where an option applies. A gossiper that creates its host has all options of a host too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OptionScope {
    Both,
    Node,
    Gossiper,
    /// Nodes and gossipers.
    Members,
    /// Hosts without a node.
    Host,
    /// Hosts and nodes. The option is one of the limits.
    Limit,
    /// Hosts and nodes, in tests.
    Tests,
    /// Hosts in tests. A node generates the value itself.
    HostTests,
}

/// The type of an option, and the function that stores a value.
#[derive(Debug)]
pub(super) enum Setter {
    Flag(fn(&mut Values, bool)),
    /// Any number. Its range is checked when the host is created.
    Number(fn(&mut Values, u64)),
    /// An index into the list of words.
    Choice(&'static [&'static str], fn(&mut Values, usize)),
    Text(fn(&mut Values, String)),
    Bytes(fn(&mut Values, Vec<u8>)),
    Path(fn(&mut Values, PathBuf)),
    List(fn(&mut Values, Vec<String>)),
    Secrets(fn(&mut Values, Vec<Secret>)),
    /// A path, which is read when the option is set.
    SecretsFile(fn(&mut Values, Vec<Secret>)),
}

impl OptionInfo {
    /// The name, such as `key_bytes`.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// One or two sentences about the effect. Names of options are in backquotes.
    pub const fn description(&self) -> &'static str {
        self.text
    }

    /// The type of the values.
    pub const fn value_type(&self) -> OptionType {
        match self.setter {
            Setter::Flag(_) => OptionType::Flag,
            Setter::Number(_) => OptionType::Number,
            Setter::Choice(words, _) => OptionType::Choice(words),
            Setter::Text(_) => OptionType::Text,
            Setter::Bytes(_) => OptionType::Bytes,
            Setter::Path(_) | Setter::SecretsFile(_) => OptionType::Path,
            Setter::List(_) => OptionType::List,
            Setter::Secrets(_) => OptionType::Secrets,
        }
    }

    /// The default of a host without a node, in the form that
    /// [`set_text`](crate::Settings::set_text) takes. `None` if there is no fixed value.
    pub fn host_default(&self) -> Option<&'static str> {
        Some(self.defaults.0).filter(|text| !text.is_empty())
    }

    /// The default of a node, in the same form as `host_default`.
    pub fn node_default(&self) -> Option<&'static str> {
        Some(self.defaults.1).filter(|text| !text.is_empty())
    }

    /// Whether a host without a node has this option.
    pub const fn is_for_host(&self) -> bool {
        !matches!(self.scope, OptionScope::Node | OptionScope::Gossiper | OptionScope::Members)
    }

    /// Whether a gossiper has this option, for itself or for the host that it creates.
    pub fn is_for_gossiper(&self) -> bool {
        self.scope != OptionScope::Node
    }

    /// Whether a node has this option.
    pub const fn is_for_node(&self) -> bool {
        !matches!(self.scope, OptionScope::Host | OptionScope::HostTests | OptionScope::Gossiper)
    }

    /// Whether the option is one of the [`Limits`](crate::Limits).
    pub fn is_limit(&self) -> bool {
        self.scope == OptionScope::Limit
    }

    /// Whether only tests need the option.
    pub const fn is_for_tests(&self) -> bool {
        matches!(self.scope, OptionScope::Tests | OptionScope::HostTests)
    }

    /// The environment variable, such as `PLASMID_KEY_BYTES`. An option for tests has none.
    pub fn variable(&self) -> Option<String> {
        (!self.is_for_tests()).then(|| format!("PLASMID_{}", self.name.to_uppercase()))
    }

    /// Converts a value to the variant that [`apply`](OptionInfo::apply) takes.
    pub(super) fn check(&self, value: OptionValue) -> Result<OptionValue, InvalidOption> {
        use OptionValue::{Bytes, Flag, List, Number, Path, Secrets, Text};
        Ok(match (&self.setter, value) {
            (Setter::Path(_), _) if !sys::HAS_FILES => {
                return Err(self.lacks("files: store a snapshot of the host, and restore it"));
            }
            (Setter::SecretsFile(_), _) if !sys::HAS_FILES => {
                return Err(self.lacks("files: set the option secrets"));
            }
            (_, Flag(true) | Number(1))
                if sys::COMPRESSION.is_none() && self.name == "compression" =>
            {
                return Err(self.lacks("compression: let the transport compress the messages"));
            }
            (Setter::Flag(_), Number(at)) => Flag(self.check_index(&["off", "on"], at)? == 1),
            (Setter::Choice(words, _), Number(at)) => Number(self.check_index(words, at)?),
            (Setter::Choice(words, _), Text(text)) => {
                let at = words.iter().position(|word| *word == text);
                Number(at.ok_or_else(|| self.refuse(&format!("{text:?}")))? as u64)
            }
            (Setter::Bytes(_), Text(text)) => Bytes(text.into()),
            (Setter::Path(_) | Setter::SecretsFile(_), Text(text)) => {
                self.check(Path(text.into()))?
            }
            (Setter::SecretsFile(_), Path(path)) => Secrets(read_secrets(&path)?),
            (Setter::Flag(_), value @ Flag(_))
            | (Setter::Number(_), value @ Number(_))
            | (Setter::Text(_), value @ Text(_))
            | (Setter::Bytes(_), value @ Bytes(_))
            | (Setter::Path(_), value @ Path(_))
            | (Setter::List(_), value @ List(_))
            | (Setter::Secrets(_), value @ Secrets(_)) => value,
            _ => return Err(self.refuse("of another type")),
        })
    }

    /// Returns the error for an option that needs `what`, which the platform does not have.
    fn lacks(&self, what: &str) -> InvalidOption {
        InvalidOption(format!("{} is set, but WebAssembly has no {what}", self.name))
    }

    fn check_index(&self, words: &[&str], at: u64) -> Result<u64, InvalidOption> {
        if at < words.len() as u64 {
            return Ok(at);
        }
        let choices = words.iter().enumerate().map(|(at, word)| format!("{at} ({word})"));
        let choices = choices.collect::<Vec<_>>().join(" or ");
        Err(InvalidOption(format!("{} is {at}, but must be {choices}", self.name)))
    }

    /// Returns the error for an invalid value, which `shown` describes.
    pub(super) fn refuse(&self, shown: &str) -> InvalidOption {
        let expected = match self.value_type() {
            OptionType::Flag => "on or off".to_owned(),
            OptionType::Number if self.name.ends_with("_ms") => {
                "a number of milliseconds, or a time such as 30s or 2h".to_owned()
            }
            OptionType::Number if self.name.ends_with("_bytes") => {
                "a number of bytes, or a size such as 64KiB, 2MiB or 1GiB".to_owned()
            }
            OptionType::Number => "a whole number".to_owned(),
            OptionType::Choice(words) => words.join(" or "),
            OptionType::Text | OptionType::Bytes => "text".to_owned(),
            OptionType::Path => "a path".to_owned(),
            OptionType::List => "a list of texts".to_owned(),
            OptionType::Secrets => "a list of secrets".to_owned(),
        };
        InvalidOption(format!("{} is {shown}, but must be {expected}", self.name))
    }

    /// Stores a result of [`check`](OptionInfo::check).
    pub(super) fn apply(&self, values: &mut Values, value: OptionValue) {
        match (&self.setter, value) {
            (Setter::Flag(set), OptionValue::Flag(value)) => set(values, value),
            (Setter::Number(set), OptionValue::Number(value)) => set(values, value),
            (Setter::Choice(_, set), OptionValue::Number(at)) => set(values, at as usize),
            (Setter::Text(set), OptionValue::Text(value)) => set(values, value),
            (Setter::Bytes(set), OptionValue::Bytes(value)) => set(values, value),
            (Setter::Path(set), OptionValue::Path(value)) => set(values, value),
            (Setter::List(set), OptionValue::List(value)) => set(values, value),
            (Setter::Secrets(set) | Setter::SecretsFile(set), OptionValue::Secrets(value)) => {
                set(values, value);
            }
            _ => unreachable!("`check` has converted the value of {}", self.name),
        }
    }
}

/// The maximum size of a `secrets_file`.
const MAX_FILE_BYTES: u64 = 64 << 10;

/// Returns the secrets in a file. Blank lines and lines that start with `#` are skipped.
fn read_secrets(path: &Path) -> Result<Vec<Secret>, InvalidOption> {
    let refuse = |cause: String| InvalidOption(format!("the secrets file {path:?} {cause}"));
    let bytes = read_bytes(path).map_err(|error| refuse(format!("cannot be read: {error}")))?;
    // Try the file as one raw secret of 32 bytes before splitting it, because random bytes can
    // contain line ends. A secret in text form is longer than that.
    if bytes.len() == 32
        && let Ok(secret) = Secret::parse(&bytes)
        && !bytes.is_ascii()
    {
        return Ok(vec![secret]);
    }
    let text =
        decode_text_lossy(&bytes).map_err(|error| refuse(format!("cannot be read: {error}")))?;
    let lines = text.split("\r\n");
    let mut secrets = Vec::new();
    for (line, number) in lines.flat_map(|part| part.split(['\n', '\r'])).zip(1_u32..) {
        let line = line.trim();
        if !line.is_empty() && !line.starts_with('#') {
            let invalid = |error| refuse(format!("is invalid in line {number}: {error}"));
            secrets.push(Secret::parse(line).map_err(invalid)?);
        }
    }
    // Refuse a file without secrets, or the node would silently run without encryption.
    if secrets.is_empty() { Err(refuse("has no secret".to_owned())) } else { Ok(secrets) }
}

fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(io::Error::other("it is larger than 64 KiB"));
    }
    Ok(bytes)
}

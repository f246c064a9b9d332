//! The options of a host by name, for bindings to other languages.

use std::fmt;
use std::time::Duration;

use plasmid_core::{Config, Digests, Ordering, Process};

use crate::compression::ZSTD;
use crate::error::Error;
use crate::process::new_process;

use Setter::{Choice, Number};

/// The options of a host, for bindings to other languages.
///
/// [`set`](Options::set) takes the name of an option. A binding can therefore forward its user's
/// options, and needs no change when an option is added.
///
/// ```
/// # use plasmid::Options;
/// let mut options = Options::default();
/// options.set("key_bytes", 100)?;
/// assert_eq!(options.config.limits.key_bytes, 100);
/// let error = options.set("ordering", 7).expect_err("there are two orders");
/// assert_eq!(error.to_string(), "ordering is 7, but must be 0 (depth) or 1 (breadth)");
/// # Ok::<(), plasmid::InvalidOption>(())
/// ```
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The configuration to create the host with.
    pub config: Config,
    /// Whether the file of the host is [relaxed](crate::DurableState::relaxed). Default: `false`.
    pub is_relaxed: bool,
    /// Overrides [`Process::generation`], which is otherwise derived from the clock.
    pub generation: Option<u64>,
    /// Overrides [`Process::nonce`], which is otherwise random.
    pub nonce: Option<u64>,
    /// Overrides [`Process::seed`], which is otherwise random.
    pub seed: Option<u64>,
}

/// The error for an unknown option name or an invalid value. Its message lists the valid choices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidOption(String);

/// The values that an option accepts, and its setter.
enum Setter {
    /// Any number. Its range is checked when the host is created.
    Number(fn(&mut Options, u64)),
    /// An index into the list of names.
    Choice(&'static [&'static str], fn(&mut Options, u64)),
}

/// Every option that is a number or a choice.
const OPTIONS: &[(&str, Setter)] = &[
    ("history", Choice(&["off", "on"], |o, on| o.config.state.history = on == 1)),
    (
        "ordering",
        Choice(&["depth", "breadth"], |o, order| {
            o.config.ordering = if order == 0 { Ordering::Depth } else { Ordering::Breadth };
        }),
    ),
    (
        "digests",
        Choice(&["smallest", "plain", "sketch"], |o, kind| {
            o.config.digests = match kind {
                0 => Digests::Smallest,
                1 => Digests::Plain,
                _ => Digests::Sketch,
            };
        }),
    ),
    (
        "compression",
        Choice(&["off", "on"], |o, on| o.config.compression = (on == 1).then_some(ZSTD)),
    ),
    ("accept_unsealed", Choice(&["off", "on"], |o, on| o.config.accept_unsealed = on == 1)),
    ("pad_datagrams", Choice(&["off", "on"], |o, on| o.config.pad_datagrams = on == 1)),
    ("auto_compact", Choice(&["off", "on"], |o, on| o.config.auto_compact = on == 1)),
    ("relaxed", Choice(&["off", "on"], |o, on| o.is_relaxed = on == 1)),
    ("tombstone_age_ms", Number(|o, ms| o.config.tombstone_age = period(ms))),
    ("evict_after_ms", Number(|o, ms| o.config.evict_after = period(ms))),
    ("generation_ahead_ms", Number(|o, ms| o.config.generation_ahead = period(ms))),
    ("generation", Number(|o, number| o.generation = Some(number))),
    ("nonce", Number(|o, number| o.nonce = Some(number))),
    ("seed", Number(|o, number| o.seed = Some(number))),
    ("key_bytes", Number(|o, max| o.config.limits.key_bytes = max)),
    ("value_bytes", Number(|o, max| o.config.limits.value_bytes = max)),
    ("message_bytes", Number(|o, max| o.config.limits.message_bytes = max)),
    ("participants", Number(|o, max| o.config.limits.participants = max)),
    ("keys_per_participant", Number(|o, max| o.config.limits.keys_per_participant = max)),
    ("participant_bytes", Number(|o, max| o.config.limits.participant_bytes = max)),
    ("state_bytes", Number(|o, max| o.config.limits.state_bytes = max)),
    ("departed", Number(|o, max| o.config.limits.departed = max)),
    ("fragment_bytes", Number(|o, max| o.config.limits.fragment_bytes = max)),
    ("shared_keys", Number(|o, max| o.config.limits.shared_keys = max)),
    ("change_records", Number(|o, max| o.config.limits.change_records = max)),
];

/// Converts milliseconds to a duration, or 0 to `None`.
fn period(ms: u64) -> Option<Duration> {
    Some(Duration::from_millis(ms)).filter(|period| !period.is_zero())
}

impl Options {
    /// Returns the names of an option's values 0, 1 and so on. The list is empty for a numeric
    /// option. Returns `None` for an unknown option.
    pub fn words(name: &str) -> Option<&'static [&'static str]> {
        OPTIONS.iter().find(|(known, _)| *known == name).map(|(_, kind)| match kind {
            Number(_) => &[][..],
            Choice(words, _) => words,
        })
    }

    /// Sets the option `name`. A Boolean option takes 0 (off) or 1 (on).
    ///
    /// # Errors
    ///
    /// [`InvalidOption`], whose message lists the valid names or values. The options are unchanged.
    pub fn set(&mut self, name: &str, value: u64) -> Result<(), InvalidOption> {
        let Some((_, kind)) = OPTIONS.iter().find(|(known, _)| *known == name) else {
            let names = OPTIONS.iter().map(|(known, _)| *known).collect::<Vec<_>>().join(", ");
            return Err(InvalidOption(format!("there is no option {name:?}; there are {names}")));
        };
        match kind {
            Number(set) => set(self, value),
            Choice(words, set) if value < words.len() as u64 => set(self, value),
            Choice(words, _) => {
                let choices: Vec<String> =
                    words.iter().enumerate().map(|(at, word)| format!("{at} ({word})")).collect();
                let choices = choices.join(" or ");
                return Err(InvalidOption(format!("{name} is {value}, but must be {choices}")));
            }
        }
        Ok(())
    }

    /// Returns the generation, nonce and seed for a new host. Unset ones come from [`new_process`].
    ///
    /// # Errors
    ///
    /// [`Error::Entropy`] if the operating system cannot provide random numbers.
    pub fn process(&self) -> Result<Process, Error> {
        let drawn = new_process()?;
        Ok(Process {
            generation: self.generation.unwrap_or(drawn.generation),
            nonce: self.nonce.unwrap_or(drawn.nonce),
            seed: self.seed.unwrap_or(drawn.seed),
        })
    }
}

impl fmt::Display for InvalidOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for InvalidOption {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_for_an_unknown_option_lists_all_options() {
        let error = Options::default().set("keybytes", 1).expect_err("no such option").to_string();
        assert!(error.starts_with("there is no option \"keybytes\"; there are history, "));
        assert!(OPTIONS.iter().all(|(name, _)| error.contains(name)), "{error}");
    }

    #[test]
    fn every_option_changes_something() {
        for (name, _) in OPTIONS {
            let texts = [0, 1].map(|value| {
                let mut options = Options::default();
                options.set(name, value).expect(name);
                format!("{options:?}")
            });
            assert_ne!(texts[0], texts[1], "{name}");
        }
    }

    #[test]
    fn an_invalid_choice_changes_nothing() {
        let mut options = Options::default();
        let before = format!("{options:?}");
        let error = options.set("digests", 3).expect_err("there are three kinds").to_string();
        assert_eq!(error, "digests is 3, but must be 0 (smallest) or 1 (plain) or 2 (sketch)");
        assert_eq!(format!("{options:?}"), before);
    }
}

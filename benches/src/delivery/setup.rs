//! The description of a cluster, and its form as words on a command line.

use std::net::Ipv4Addr;
use std::str::FromStr;

use super::Result;
use super::client::VALUE_BYTES;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum System {
    Plasmid,
    Redis,
    Tcp,
}

impl System {
    pub(super) const ALL: [System; 3] = [System::Plasmid, System::Redis, System::Tcp];

    pub(super) const fn name(self) -> &'static str {
        match self {
            System::Plasmid => "plasmid",
            System::Redis => "Redis",
            System::Tcp => "TCP",
        }
    }

    pub(super) fn named(name: &str) -> Result<System> {
        let found = System::ALL.into_iter().find(|one| one.name().eq_ignore_ascii_case(name));
        Ok(found.ok_or(format!("unknown system {name:?}: use plasmid, redis or tcp"))?)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Language {
    Rust,
    Python,
    JavaScript,
}

impl Language {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Language::Rust => "Rust",
            Language::Python => "Python",
            Language::JavaScript => "JavaScript",
        }
    }

    fn named(name: &str) -> Result<Language> {
        let all = [Language::Rust, Language::Python, Language::JavaScript];
        let found = all.into_iter().find(|one| one.name().eq_ignore_ascii_case(name));
        Ok(found.ok_or(format!("unknown language {name:?}: use rust, python or javascript"))?)
    }
}

/// The number of keys that the writers go through, unless a case says otherwise.
const SIZE: u64 = 65_536;
/// A value has room for three digits of the writer's number.
const MAX_PROCESSES: usize = 1_000;

/// A cluster. Its members are numbered from 0, and the first ones write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Setup {
    pub(super) system: System,
    pub(super) language: Language,
    pub(super) processes: usize,
    pub(super) writers: usize,
    /// The members go to this many network namespaces, in turn.
    pub(super) machines: usize,
    /// The number of keys of all writers together.
    pub(super) size: u64,
    pub(super) is_shared: bool,
    pub(super) has_secret: bool,
    /// The size of a value, and the address of Redis. Only members get these options.
    pub(super) value_bytes: usize,
    pub(super) server: Ipv4Addr,
}

impl Setup {
    pub(super) const DEFAULT: Setup = Setup {
        system: System::Plasmid,
        language: Language::Rust,
        processes: 10,
        writers: 1,
        machines: 1,
        size: SIZE,
        is_shared: false,
        has_secret: false,
        value_bytes: VALUE_BYTES,
        server: Ipv4Addr::LOCALHOST,
    };

    pub(super) fn parse(words: &[&str]) -> Result<Setup> {
        let mut setup = Setup::DEFAULT;
        for &word in words {
            match word.split_once('=').unwrap_or((word, "")) {
                ("system", name) => setup.system = System::named(name)?,
                ("language", name) => setup.language = Language::named(name)?,
                ("processes", _) => setup.processes = positive(word)?,
                ("writers", _) => setup.writers = positive(word)?,
                ("machines", _) => setup.machines = positive(word)?,
                ("size", _) => setup.size = positive(word)?,
                ("bytes", _) => setup.value_bytes = positive(word)?,
                ("server", ip) => setup.server = ip.parse()?,
                ("keys", "own") => setup.is_shared = false,
                ("keys", "shared") => setup.is_shared = true,
                ("secret", "") => setup.has_secret = true,
                _ => return Err(format!("unknown option {word:?}: see benches/README.md").into()),
            }
        }
        setup.check()?;
        Ok(setup)
    }

    fn check(&self) -> Result<()> {
        if !(2..=MAX_PROCESSES).contains(&self.processes) {
            return Err(format!("a cluster needs 2 to {MAX_PROCESSES} processes").into());
        }
        if self.writers > self.processes || self.keys_per_writer() == 0 {
            return Err("there cannot be more writers than processes or keys".into());
        }
        if self.machines > self.processes.min(250) {
            return Err("there cannot be more machines than processes, or than 250".into());
        }
        let needs_rust =
            self.machines > 1 || self.system == System::Tcp || self.has_secret || self.size > SIZE;
        if needs_rust && self.language != Language::Rust {
            let what = format!("tcp, machines, secret and a size above {SIZE}");
            return Err(format!("{what} need language=rust").into());
        }
        Ok(())
    }

    /// Returns the words that [`Setup::parse`] reads. The members in other languages read them too.
    pub(super) fn words(&self) -> Vec<String> {
        let mut words = vec![
            format!("system={}", self.system.name()),
            format!("language={}", self.language.name()),
            format!("processes={}", self.processes),
            format!("writers={}", self.writers),
            format!("machines={}", self.machines),
            format!("size={}", self.size),
            format!("keys={}", self.keys()),
        ];
        words.extend(self.has_secret.then(|| "secret".to_owned()));
        words
    }

    /// Returns the name of the system, with the options of its nodes.
    pub(super) fn label(&self) -> String {
        let mut parts = vec![self.system.name().to_owned()];
        if self.system == System::Plasmid {
            parts.push(format!("{} keys", self.keys()));
            parts.extend((self.size != SIZE).then(|| format!("size {}", self.size)));
            parts.extend(self.has_secret.then(|| "secret".to_owned()));
        }
        parts.join(", ")
    }

    const fn keys(&self) -> &'static str {
        if self.is_shared { "shared" } else { "own" }
    }

    pub(super) const fn keys_per_writer(&self) -> u64 {
        self.size / self.writers as u64
    }

    pub(super) const fn ip_of(&self, member: usize) -> Ipv4Addr {
        let machine = (member % self.machines) as u8;
        if self.machines == 1 { Ipv4Addr::LOCALHOST } else { Ipv4Addr::new(10, 9, 0, machine + 1) }
    }

    /// Whether a member reads. A single writer has nothing to read.
    pub(super) const fn reads(&self, member: usize) -> bool {
        member > 0 || self.writers > 1
    }
}

/// Parses the number in an option such as `rate=100`.
pub(super) fn positive<T: FromStr + PartialOrd + Default>(option: &str) -> Result<T> {
    let number = option.split_once('=').and_then(|(_, number)| number.parse().ok());
    let number = number.filter(|number| *number > T::default());
    Ok(number.ok_or(format!("{option:?} needs a number above 0"))?)
}

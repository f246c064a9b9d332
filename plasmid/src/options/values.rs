//! The values of the options, and the host or the gossiper that they describe.

use std::path::PathBuf;
use std::time::Duration;

use plasmid_core::{Config, GossiperConfig, Process, Secret};

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::process::new_process;
use crate::store::durable_state::DurableState;
use crate::sys;
use crate::transport::gossiper::Gossiper;

/// The default of the option `failure_timeout_ms` for a node.
#[cfg(any(test, feature = "node"))]
pub(crate) const FAILURE_TIMEOUT: Duration = Duration::from_secs(10);

/// The values of all options of a host, a node or a gossiper.
#[derive(Debug, Default)]
pub(crate) struct Values {
    pub(crate) config: Config,
    /// Whether the state file is [relaxed](DurableState::relaxed).
    pub(crate) is_relaxed: bool,
    /// These three override the fields of [`Process`].
    pub(crate) generation: Option<u64>,
    pub(crate) nonce: Option<u64>,
    pub(crate) seed: Option<u64>,
    /// The secrets from `secrets_file`. They follow those in the configuration.
    pub(crate) file_secrets: Vec<Secret>,
    pub(crate) path: Option<PathBuf>,
    pub(crate) writes_per_minute: u64,
    pub(crate) keep_messages_ms: Option<u64>,
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) id: Option<Vec<u8>>,
    pub(crate) seeds: Vec<String>,
    pub(crate) listen: Option<String>,
    pub(crate) advertise: Option<String>,
    pub(crate) zone: Option<String>,
    pub(crate) is_gateway: bool,
    pub(crate) avoids_shared_memory: bool,
    /// `None` for the default.
    pub(crate) failure_timeout: Option<Duration>,
    /// Unlike the time in `config`, this tells "never" from the default.
    pub(crate) evict_after: Option<Duration>,
    /// Zero for the default.
    pub(crate) interval: Duration,
    pub(crate) budget: Option<u64>,
    pub(crate) bytes_per_second: u64,
}

impl Values {
    /// Creates a gossiper that the others reach at `address`, and its host.
    pub(crate) fn create_gossiper(&self, address: &str) -> Result<Gossiper, Error> {
        let mut config = GossiperConfig::new(address);
        config.seeds = self.seeds.iter().map(|seed| seed.as_bytes().to_vec()).collect();
        if let Some(budget) = self.budget {
            config.budget = usize::try_from(budget).unwrap_or(usize::MAX);
        }
        config.interval = self.interval;
        config.bytes_per_second = self.bytes_per_second;
        config.failure_timeout = self.failure_timeout;
        config.evict_after = self.evict_after;

        // The address alone is not unique, because two sites can have the same private address.
        let mut default_id = format!("{:08x}@{address}", self.process()?.nonce as u32).into_bytes();
        default_id.truncate(plasmid_core::MAX_ID_BYTES);
        let state = self.state().map(|it| DurableState { keeps_id: self.id.is_none(), ..it });
        let host = self.create_host(self.id.as_ref().unwrap_or(&default_id), state)?;
        Gossiper::new(&host, config)
    }

    pub(crate) fn create_host(
        &self,
        id: &[u8],
        state: Option<DurableState>,
    ) -> Result<Host, Error> {
        let process = self.process()?;
        let kept = self.keep_messages()?;
        let host = match state {
            Some(state) => Host::open(id, self.config(), state.with_process(process))?,
            None => plasmid_core::Host::new(id, process, self.config())?.into(),
        };
        host.set_writes_per_minute(self.writes_per_minute)?;
        if let Some(time) = kept {
            host.keep_messages_for(time)?;
        }
        self.with_clock(host)
    }

    /// Gives a new host the system's clock, unless a fixed random seed asks for repeatable results.
    pub(crate) fn with_clock(&self, host: Host) -> Result<Host, Error> {
        if self.seed.is_some() { Ok(host) } else { host.with_system_clock() }
    }

    /// The configuration of the host.
    pub(crate) fn config(&self) -> Config {
        let mut config = self.config.clone();
        config.secrets.extend_from_slice(&self.file_secrets);
        config
    }

    /// The generation, nonce and seed for a new host. Unset ones come from [`new_process`].
    pub(crate) fn process(&self) -> Result<Process, Error> {
        let drawn = new_process()?;
        Ok(Process {
            generation: self.generation.unwrap_or(drawn.generation),
            nonce: self.nonce.unwrap_or(drawn.nonce),
            seed: self.seed.unwrap_or(drawn.seed),
        })
    }

    /// How long the host keeps the program's broadcasts for members that lack them, if that is set.
    pub(crate) fn keep_messages(&self) -> Result<Option<Duration>, InvalidOption> {
        match self.keep_messages_ms {
            Some(ms) if !(1_000..=604_800_000).contains(&ms) => Err(InvalidOption(format!(
                "keep_messages_ms is {ms}, but must be from 1000 (1 s) to 604800000 (a week)"
            ))),
            ms => Ok(ms.map(Duration::from_millis)),
        }
    }

    /// The state file, if there is a path. Without file support, `path` cannot have been set.
    pub(crate) fn state(&self) -> Option<DurableState> {
        if !sys::HAS_FILES {
            return None;
        }
        let state = DurableState::new(self.path.as_ref()?);
        Some(if self.is_relaxed { state.relaxed() } else { state })
    }
}

//! The struct that holds the values of the options.

use std::path::PathBuf;
use std::time::Duration;

use plasmid_core::{Config, Process, Secret};

use crate::error::{Error, InvalidOption};
use crate::process::new_process;
use crate::store::durable_state::DurableState;
use crate::sys;

/// The default of the option `failure_timeout_ms`.
pub(crate) const FAILURE_TIMEOUT: Duration = Duration::from_secs(10);

/// The values of all options of a host or a node.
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
}

impl Values {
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

//! Adapts a durable host to the `Store` interface.

use std::path::Path;

use plasmid::{DurableState, Host};

use crate::input::id;
use crate::ours::hosts::config;
use crate::stores::{Entry, KEY, Options, Outcome, Store, Writers};

impl Store for Host {
    const NAME: &'static str = "plasmid";
    type Shared = Host;

    fn open(directory: &Path, options: Options) -> Outcome<Self> {
        open(directory, options == Options::Relaxed)
    }

    /// Ignores the versions to drop, because the host removes replaced entries automatically.
    fn put(&mut self, entries: &[Entry], _: &[u64]) -> Outcome<()> {
        let result: Result<(), plasmid_core::Error> = self.change(|host| {
            entries.iter().try_for_each(|(_, bytes)| {
                let (key, value) = bytes.split_at(KEY);
                host.set(key, value).map(drop)
            })
        })?;
        Ok(result?)
    }

    fn sync(&mut self) -> Outcome<()> {
        Ok(self.tick()?)
    }

    fn read(&mut self) -> Outcome<Vec<Entry>> {
        let view = self.view()?;
        let own = view.participant(view.id()).ok_or("a host knows itself")?;
        let updates = own.updates();
        let value = |value: Option<&[u8]>| value.unwrap_or_default().to_vec();
        Ok(updates
            .map(|one| (one.version, [one.key.to_vec(), value(one.value)].concat()))
            .collect())
    }

    fn close(self) -> Outcome<()> {
        Ok(Host::close(&self)?)
    }

    fn share(self) -> Host {
        self
    }
}

/// Opens a host whose state file is in `directory`.
pub(super) fn open(directory: &Path, is_relaxed: bool) -> Outcome<Host> {
    let mut config = config(false);
    // The default is below the million keys of some benchmarks.
    config.limits.keys_per_participant = 1 << 20;
    let state = DurableState::new(directory.join("state"));
    let state = if is_relaxed { state.relaxed() } else { state };
    Ok(Host::open(id(0), config, state)?)
}

impl Writers for Host {
    fn put(&self, (_, bytes): Entry) -> Outcome<()> {
        let (key, value) = bytes.split_at(KEY);
        self.set(key, value)?;
        Ok(())
    }
}

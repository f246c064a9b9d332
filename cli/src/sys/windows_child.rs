//! Runs a program on Windows. `unix_child` documents each item.

use std::io::{self, PipeReader};
use std::process::{self, Command, Stdio};

/// The console sends Ctrl-C to all its processes.
pub(crate) const fn pass_signals_on(_last_words: fn()) -> io::Result<()> {
    Ok(())
}

pub(crate) const fn reap_orphans() {}

pub(crate) struct Child(process::Child);

impl Child {
    pub(crate) fn spawn(
        command: &mut Command,
        input: PipeReader,
        _is_timed: bool,
    ) -> io::Result<Child> {
        let child = command.stdin(input).spawn();
        // The command would keep the pipe open.
        command.stdin(Stdio::null());
        child.map(Child)
    }

    pub(crate) fn try_wait(&mut self) -> Option<Result<(), String>> {
        Some(match self.0.try_wait().transpose()? {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(status.to_string()),
            Err(error) => Err(error.to_string()),
        })
    }

    pub(crate) const fn has_orphans(&self) -> bool {
        false
    }

    pub(crate) fn end(&mut self, _is_forced: bool) {
        let _ = self.0.kill();
    }
}

//! The lines that wait for standard error. Its reader can stall, and must not stop the agent.

use std::io::Write;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Further lines are only counted.
const MAX_BYTES: usize = 1 << 20;

pub(super) static STDERR: Backlog = Backlog::new();

pub(super) struct Backlog {
    lines: Mutex<Lines>,
    changed: Condvar,
}

struct Lines {
    text: String,
    dropped: u64,
}

impl Backlog {
    const fn new() -> Self {
        let lines = Mutex::new(Lines { text: String::new(), dropped: 0 });
        Backlog { lines, changed: Condvar::new() }
    }

    pub(super) fn add(&self, line: &str) {
        let mut lines = self.lines();
        if lines.text.len() < MAX_BYTES {
            lines.text += line;
        } else {
            lines.dropped += 1;
        }
        self.changed.notify_all();
    }

    /// Waits for lines, and writes them. Only one thread may do this.
    pub(super) fn write_to(&self, mut out: impl Write) {
        let lines = self.changed.wait_while(self.lines(), |lines| lines.text.is_empty());
        let text = lines.unwrap_or_else(PoisonError::into_inner).text.clone();
        let _ = out.write_all(text.as_bytes());
        let mut lines = self.lines();
        lines.text.drain(..text.len());
        if let count @ 1.. = std::mem::take(&mut lines.dropped) {
            lines.text += &format!("the log was not read, and has dropped {count} lines\n");
        }
        self.changed.notify_all();
    }

    /// Waits until all lines are written, or `timeout` passes.
    pub(super) fn flush(&self, timeout: Duration) {
        drop(self.changed.wait_timeout_while(self.lines(), timeout, |it| !it.text.is_empty()));
    }

    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_backlog_says_how_many_lines_it_has_dropped() {
        let backlog = Backlog::new();
        let mut out = Vec::new();
        (0..7).for_each(|_| backlog.add(&"x".repeat(MAX_BYTES / 4)));
        backlog.write_to(&mut out);
        assert_eq!(out.len(), MAX_BYTES);
        assert_eq!(backlog.lines().text, "the log was not read, and has dropped 3 lines\n");
    }
}

//! Spawns the program `writer`, sends it commands and reads its output.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::line::Line;

/// The maximum time to wait for an expected line of output.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A running process.
#[derive(Debug)]
pub(crate) struct Process {
    child: Child,
    commands: ChildStdin,
    lines: Receiver<Line>,
}

/// The result of reading from the process.
#[derive(Debug)]
pub(crate) enum Next {
    Line(Line),
    Timeout,
    Exited,
}

impl Process {
    pub(crate) fn start(args: &Args) -> Process {
        let mut child = Command::new(env!("CARGO_BIN_EXE_writer"))
            .args(args.arguments())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("a process");
        let commands = child.stdin.take().expect("a pipe");
        let output = child.stdout.take().expect("a pipe");
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || listen(output, &sender));
        Process { child, commands, lines }
    }

    /// Sends a command. Does nothing if the process has exited.
    pub(crate) fn send(&mut self, command: &str) {
        let _ = writeln!(self.commands, "{command}");
    }

    /// Waits for the next output line, until the deadline `until`.
    pub(crate) fn next(&self, until: Instant) -> Next {
        match self.lines.recv_timeout(until.saturating_duration_since(Instant::now())) {
            Ok(line) => Next::Line(line),
            Err(RecvTimeoutError::Timeout) => Next::Timeout,
            Err(RecvTimeoutError::Disconnected) => Next::Exited,
        }
    }

    /// Returns the deadline for an expected line of output.
    pub(crate) fn deadline() -> Instant {
        Instant::now() + TIMEOUT
    }

    /// Kills the process, and returns its unread output.
    pub(crate) fn kill(&mut self) -> Vec<Line> {
        let _ = self.child.kill();
        self.rest()
    }

    /// Waits for the process to exit, and returns its unread output.
    pub(crate) fn rest(&mut self) -> Vec<Line> {
        let lines = self.lines.iter().collect();
        let _ = self.child.wait();
        lines
    }
}

/// Parses the output and forwards it to `sender`. A truncated last line is ignored.
fn listen(output: ChildStdout, sender: &Sender<Line>) {
    let mut output = BufReader::with_capacity(1 << 16, output);
    let mut line = Vec::new();
    while output.read_until(b'\n', &mut line).is_ok_and(|len| len > 0) && line.pop() == Some(b'\n')
    {
        let text = String::from_utf8_lossy(&line);
        let parsed = text.parse().unwrap_or_else(Line::Failed);
        if sender.send(parsed).is_err() {
            return;
        }
        line.clear();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

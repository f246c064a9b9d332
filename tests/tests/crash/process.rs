//! The process that is killed: a test sends commands to it, and receives its lines.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use plasmid_tests::writer::line::Line;
use plasmid_tests::writer::orders::Orders;

/// If a process prints nothing for so long while a test waits, the test fails.
const PATIENCE: Duration = Duration::from_secs(60);

/// A running process.
#[derive(Debug)]
pub(crate) struct Process {
    child: Child,
    commands: ChildStdin,
    lines: Receiver<Line>,
}

/// The next thing that a process does.
#[derive(Debug)]
pub(crate) enum Next {
    Line(Line),
    /// It has printed nothing in time.
    Late,
    /// It has ended.
    Over,
}

impl Process {
    pub(crate) fn start(orders: &Orders) -> Process {
        let mut child = Command::new(env!("CARGO_BIN_EXE_writer"))
            .args(orders.arguments())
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

    /// Send a command. The process may have ended.
    pub(crate) fn tell(&mut self, command: &str) {
        let _ = writeln!(self.commands, "{command}");
    }

    /// The next line, if it comes in time.
    pub(crate) fn next(&self, until: Instant) -> Next {
        match self.lines.recv_timeout(until.saturating_duration_since(Instant::now())) {
            Ok(line) => Next::Line(line),
            Err(RecvTimeoutError::Timeout) => Next::Late,
            Err(RecvTimeoutError::Disconnected) => Next::Over,
        }
    }

    /// The time until which a test waits for a line that must come.
    pub(crate) fn deadline() -> Instant {
        Instant::now() + PATIENCE
    }

    /// Kill the process. Returns the lines that the test has not received yet.
    pub(crate) fn kill(&mut self) -> Vec<Line> {
        let _ = self.child.kill();
        self.rest()
    }

    /// Wait until the process ends. Returns the lines that the test has not received yet.
    pub(crate) fn rest(&mut self) -> Vec<Line> {
        let lines = self.lines.iter().collect();
        let _ = self.child.wait();
        lines
    }
}

/// Pass on the whole lines. If the last one was cut off, it does not count.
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

//! A child process, which a test controls through its standard input and output.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{self, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

/// The time limit for an expected line of output.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// A running process, which is killed when dropped.
#[derive(Debug)]
pub struct Child<Line> {
    process: process::Child,
    commands: ChildStdin,
    /// The output. It ends when the process exits, and omits a truncated last line.
    pub lines: Receiver<Line>,
}

impl<Line: Send + 'static> Child<Line> {
    /// Starts a process, and a thread that parses its output.
    pub fn start(command: &mut Command, parse: fn(&str) -> Line) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().expect("a process");
        let commands = process.stdin.take().expect("a pipe");
        let mut output = BufReader::with_capacity(1 << 16, process.stdout.take().expect("a pipe"));
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            let mut line = String::new();
            while output.read_line(&mut line).is_ok() && line.pop() == Some('\n') {
                let _ = sender.send(parse(&line));
                line.clear();
            }
        });
        Child { process, commands, lines }
    }
}

impl<Line> Child<Line> {
    /// The process id.
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    /// Sends a command. Does nothing if the process has exited.
    pub fn send(&mut self, command: &str) {
        let _ = writeln!(self.commands, "{command}");
    }

    /// Kills the process, and waits for its end.
    pub fn kill(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl<Line> Drop for Child<Line> {
    fn drop(&mut self) {
        self.kill();
    }
}

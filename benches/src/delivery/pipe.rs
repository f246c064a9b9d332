//! A child process that reads requests and writes answers, one line each.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

use super::Result;

pub(super) struct Pipe {
    child: Child,
    output: BufReader<ChildStdout>,
}

impl Pipe {
    pub(super) fn start(mut command: Command) -> Result<Pipe> {
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.map_err(|error| format!("cannot start {command:?}: {error}"))?;
        let output = BufReader::new(child.stdout.take().ok_or("a process has no output")?);
        Ok(Pipe { child, output })
    }

    /// The processor time of all its threads so far, in nanoseconds.
    pub(super) fn processor_time(&self) -> Result<u64> {
        let mut sum = 0;
        for thread in std::fs::read_dir(format!("/proc/{}/task", self.child.id()))? {
            let text = std::fs::read_to_string(thread?.path().join("schedstat"))?;
            sum += text.split(' ').next().unwrap_or_default().parse::<u64>()?;
        }
        Ok(sum)
    }

    pub(super) fn send(&mut self, request: &str) -> Result<()> {
        let input = self.child.stdin.as_mut().ok_or("a process has no input")?;
        Ok(input.write_all(format!("{request}\n").as_bytes())?)
    }

    pub(super) fn answer(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.output.read_line(&mut line)? {
            0 => Err("a process has ended without an answer".into()),
            _ => Ok(line),
        }
    }

    /// Closes the input of the process, and waits until it has ended.
    pub(super) fn close(&mut self) -> Result<()> {
        self.child.wait()?;
        Ok(())
    }
}

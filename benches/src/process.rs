//! Starts the child processes of the benchmarks, talks to them, and reads their processor time.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

pub(crate) type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// Returns a command that runs its arguments in a network of their own. When it ends, the kernel
/// kills all that it has started, because their PID namespace ends.
pub(crate) fn isolated() -> Command {
    let mut command = Command::new("unshare");
    command.args(["-rn", "--pid", "--fork", "--kill-child", "--mount-proc"]);
    command.args(["sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]);
    command
}

/// The processor time of all threads of a process so far, in nanoseconds.
pub(crate) fn processor_time(child: &Child) -> Result<u64> {
    let mut sum = 0;
    for thread in std::fs::read_dir(format!("/proc/{}/task", child.id()))? {
        let text = std::fs::read_to_string(thread?.path().join("schedstat"))?;
        sum += text.split(' ').next().unwrap_or_default().parse::<u64>()?;
    }
    Ok(sum)
}

/// A child process that reads requests and writes answers, one line each.
pub(crate) struct Pipe {
    pub(crate) child: Child,
    output: BufReader<ChildStdout>,
}

impl Pipe {
    pub(crate) fn start(mut command: Command) -> Result<Pipe> {
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.map_err(|error| format!("cannot start {command:?}: {error}"))?;
        let output = BufReader::new(child.stdout.take().ok_or("a process has no output")?);
        Ok(Pipe { child, output })
    }

    pub(crate) fn send(&mut self, request: &str) -> Result<()> {
        let input = self.child.stdin.as_mut().ok_or("a process has no input")?;
        Ok(input.write_all(format!("{request}\n").as_bytes())?)
    }

    pub(crate) fn answer(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.output.read_line(&mut line)? {
            0 => Err("a process has ended without an answer".into()),
            _ => Ok(line),
        }
    }

    /// Closes the input of the process, and waits until it has ended.
    pub(crate) fn close(&mut self) -> Result<()> {
        self.child.wait()?;
        Ok(())
    }
}

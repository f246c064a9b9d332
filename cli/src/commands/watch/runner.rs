//! Starts the command of `plasmid watch`, and waits for it.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::process::Command;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use humantime::format_duration;

use crate::failure::{Failure, Result};
use crate::output::tell;
use crate::sys::{self, Child};
use crate::text::quoted;

/// The time for which a deployment may keep the program from starting.
const REPLACEMENT: Duration = Duration::from_secs(60);

/// The interval of the reports about a program that does not end.
const HANG: Duration = Duration::from_secs(30);

/// The time that a program gets to end by itself after its time limit.
const GRACE: Duration = Duration::from_secs(5);

/// The longest delay between two looks at the program.
const STEP: Duration = Duration::from_millis(50);

pub(super) struct Runner<'a> {
    words: &'a [OsString],
    name: String,
    limit: Option<Duration>,
    /// Whether the program has ever been there. Otherwise its name is probably misspelt.
    has_existed: bool,
}

impl<'a> Runner<'a> {
    /// Returns `None` if there is no command.
    pub(super) fn new(words: &'a [OsString], limit: Option<Duration>) -> Option<Self> {
        let name = quoted(words.first()?.as_encoded_bytes());
        let has_existed = which::which(&words[0]).is_ok();
        if !has_existed {
            tell(&format!("there is no executable program {name} now"));
        }
        Some(Runner { words, name, limit, has_existed })
    }

    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.words[0]);
        command.args(&self.words[1..]);
        command
    }

    /// Runs the program to its end. Returns whether it has succeeded, and reports a failure.
    pub(super) fn run(
        &mut self,
        mut command: Command,
        input: Vec<u8>,
        subject: &str,
    ) -> Result<bool> {
        let subject = format!("{subject}: {}", self.name);
        let child = self.start(&mut command, input, &subject);
        let child =
            child.map_err(|it| Failure::usage(format!("cannot run {}: {it}", self.name)))?;
        self.has_existed = true;
        let result = self.wait(child, &subject);
        sys::reap_orphans();
        Ok(result.map_err(|status| tell(&format!("{subject} has failed with {status}"))).is_ok())
    }

    fn start(&self, command: &mut Command, input: Vec<u8>, subject: &str) -> io::Result<Child> {
        let (reader, mut writer) = io::pipe()?;
        // The program need not read its input.
        thread::Builder::new().spawn(move || writer.write_all(&input))?;
        let mut spawn = || Child::spawn(command, reader.try_clone()?, self.limit.is_some());
        let start = Instant::now();
        let mut child = spawn();
        if let (Err(error), true) = (&child, self.has_existed) {
            tell(&format!("{subject} cannot start, so the changes wait for it: {error}"));
            while child.is_err() && start.elapsed() < REPLACEMENT {
                sleep(STEP);
                child = spawn();
            }
        }
        child
    }

    fn wait(&self, mut child: Child, subject: &str) -> std::result::Result<(), String> {
        let start = Instant::now();
        let mut limit = self.limit;
        let mut report_at = HANG;
        let mut kill_at = Duration::MAX;
        let mut result = None;
        loop {
            result = result.or_else(|| child.try_wait());
            // A program that ends in time may leave a daemon. The time limit ends its children too.
            let is_over = |_: &mut _| kill_at == Duration::MAX || !child.has_orphans();
            if let Some(result) = result.take_if(is_over) {
                return result;
            }
            let time = start.elapsed();
            if limit.take_if(|limit| *limit <= time).is_some() {
                child.end(false);
                kill_at = time + GRACE;
                tell(&format!("{subject} has exceeded --run-timeout"));
            } else if kill_at <= time {
                child.end(true);
                kill_at = Duration::MAX;
            } else if report_at <= time {
                let time = format_duration(report_at);
                tell(&format!("{subject} still runs after {time}, and further changes wait"));
                report_at += HANG;
            }
            sleep(STEP.min(time / 8));
        }
    }
}

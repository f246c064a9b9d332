//! The processes of a cluster, and the events that they report.

use std::collections::{BTreeMap, HashMap};
use std::error::Error;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use super::system::{System, id};
use crate::process::processor_time;

/// The maximum time to wait for the reports of an event.
const TIMEOUT: Duration = Duration::from_secs(60);

/// One member's report of an event.
#[derive(Debug)]
pub(crate) struct Report {
    /// The number of the reporting member.
    pub(crate) member: usize,
    /// The time at which the benchmark read the report from the member's stdout.
    pub(crate) at: Instant,
}

/// A parsed output line: the event, such as `Join: m007`, and its report.
type Line = (String, Report);

/// The running members of a cluster.
pub(crate) struct Members {
    system: System,
    running: BTreeMap<usize, Child>,
    /// The number of the next member.
    next: usize,
    sender: Sender<Line>,
    lines: Receiver<Line>,
    /// Reports that arrived while `wait` was waiting for a different event, by event.
    buffered: HashMap<String, Vec<Report>>,
}

impl Members {
    pub(crate) fn new(system: System) -> Self {
        let (sender, lines) = channel();
        let (running, buffered) = (BTreeMap::new(), HashMap::new());
        Members { system, running, next: 0, sender, lines, buffered }
    }

    pub(crate) fn count(&self) -> usize {
        self.running.len()
    }

    /// Starts another member, and returns its number.
    pub(crate) fn add(&mut self) -> Result<usize, Box<dyn Error>> {
        let number = self.next;
        let mut command = self.system.command(number)?;
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.map_err(|error| format!("cannot start {command:?}: {error}"))?;
        let output = child.stdout.take().ok_or("a member has no output")?;
        let sender = self.sender.clone();
        thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                let at = Instant::now();
                if let Some(event) = parse_line(&line) {
                    // The receiver is dropped after the last measurement.
                    let _ = sender.send((event, Report { member: number, at }));
                }
            }
        });
        self.running.insert(number, child);
        self.next += 1;
        Ok(number)
    }

    /// Waits until all members have reported an event of `kind` for the member `about`.
    pub(crate) fn wait(&mut self, kind: &str, about: usize) -> Result<Vec<Report>, Box<dyn Error>> {
        let event = format!("{kind}: {}", id(about));
        let mut reports = self.buffered.remove(&event).unwrap_or_default();
        let deadline = Instant::now() + TIMEOUT;
        while reports.len() < self.count() {
            let remaining = deadline.saturating_duration_since(Instant::now());
            let Ok((other, report)) = self.lines.recv_timeout(remaining) else {
                let count = reports.len();
                return Err(format!("only {count} members reported {event:?}").into());
            };
            if other == event {
                reports.push(report);
            } else {
                self.buffered.entry(other).or_default().push(report);
            }
        }
        Ok(reports)
    }

    /// Triggers a write by member `number`.
    pub(crate) fn write(&mut self, number: usize) -> Result<(), Box<dyn Error>> {
        let member = self.running.get_mut(&number).ok_or("the member is gone")?;
        self.system.write(number, member)
    }

    /// Kills a member with `SIGKILL`.
    pub(crate) fn kill(&mut self, number: usize) -> Result<(), Box<dyn Error>> {
        let mut member = self.running.remove(&number).ok_or("the member is gone")?;
        member.kill()?;
        member.wait()?;
        Ok(())
    }

    /// Returns the total CPU time of all running members.
    pub(crate) fn cpu(&self) -> Result<Duration, Box<dyn Error>> {
        self.running.values().map(|member| processor_time(member).map(Duration::from_nanos)).sum()
    }
}

/// Returns the event in a line such as `EventMemberUpdate: m007`.
fn parse_line(line: &str) -> Option<String> {
    let (_, event) = line.split_once("EventMember")?;
    let mut words = event.split(' ');
    Some(format!("{} {}", words.next()?, words.next()?))
}

//! `bench cluster`: starts a cluster of child processes (the members) and measures it.
//!
//! Every member prints a line for each event, such as `EventMemberJoin: m007`. This is Serf's log
//! format, so all systems can be measured in the same way.

use std::error::Error;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::clock::median;
use crate::requests;

mod members;
mod node;
mod system;

use members::{Members, Report};
use system::System;

pub(crate) use node::run as node;

/// The pause that lets the cluster settle before each write.
const PAUSE: Duration = Duration::from_millis(100);
/// The duration of the `idle` measurement.
const IDLE: Duration = Duration::from_secs(5);
/// The number of writes by the new member in one `changes` measurement.
const WRITES: usize = 5;

/// Answers requests until stdin closes.
pub(crate) fn serve(system: &str) -> Result<(), Box<dyn Error>> {
    let system = System::named(system)?;
    let mut cluster = Cluster { system, members: Members::new(system), oldest: 1 };
    requests::answer(|words| match *words {
        ["start", count] => cluster.start(count.parse()?),
        ["idle"] => cluster.idle(),
        ["changes"] => cluster.changes(),
        _ => Err(format!("unknown request: {words:?}").into()),
    })
}

struct Cluster {
    system: System,
    members: Members,
    /// The member to kill next. Member 0 is never killed, because new Serf agents join through it.
    oldest: usize,
}

impl Cluster {
    /// Starts `count` members, and waits until they have all discovered each other.
    fn start(&mut self, count: usize) -> Result<Value, Box<dyn Error>> {
        for number in 0..count {
            self.members.add()?;
            if self.system == System::Serf {
                // An agent can miss the joins in a burst, and then learns of them a minute later.
                sleep(if number == 0 { 5 * PAUSE } else { 2 * PAUSE });
            }
        }
        for number in 0..count {
            self.members.wait("Join", number)?;
        }
        Ok(json!({}))
    }

    /// Measures an idle cluster: its total CPU usage in cores, and the bytes sent per member per
    /// second.
    fn idle(&self) -> Result<Value, Box<dyn Error>> {
        let start = Instant::now();
        let (cpu, bytes) = (self.members.cpu()?, sent_bytes()?);
        sleep(IDLE);
        let (cpu, bytes) = (self.members.cpu()? - cpu, sent_bytes()? - bytes);
        let seconds = start.elapsed().as_secs_f64();
        let bytes = bytes as f64 / seconds / self.members.count() as f64;
        Ok(json!({ "processors": cpu.as_secs_f64() / seconds, "bytes": bytes }))
    }

    /// Measures how long the cluster takes to notice a new member, that member's writes, and a
    /// killed member.
    fn changes(&mut self) -> Result<Value, Box<dyn Error>> {
        let start = Instant::now();
        let new = self.members.add()?;
        let joined = self.members.wait("Join", new)?;
        let joined = longest_delay(&joined, new, start);

        let mut written = Vec::new();
        for _ in 0..WRITES {
            sleep(PAUSE);
            self.members.write(new)?;
            let reports = self.members.wait("Update", new)?;
            // Serf does not log when a write starts. Use the earliest report instead, which is
            // normally the writer's own.
            let start = reports.iter().map(|report| report.at).min().unwrap_or(start);
            written.push(longest_delay(&reports, new, start));
        }

        let (old, start) = (self.oldest, Instant::now());
        self.oldest += 1;
        self.members.kill(old)?;
        let failed = self.members.wait("Failed", old)?;
        let failed = longest_delay(&failed, old, start);
        Ok(json!({ "join": joined, "write": median(written), "kill": failed }))
    }
}

/// Returns the nanoseconds from `start` to the last report, ignoring the member `about` itself.
fn longest_delay(reports: &[Report], about: usize, start: Instant) -> f64 {
    let others = reports.iter().filter(|report| report.member != about);
    let times = others.map(|report| report.at.saturating_duration_since(start).as_secs_f64() * 1e9);
    times.fold(0.0, f64::max)
}

/// Returns the bytes sent over loopback in this network namespace, including packet headers.
fn sent_bytes() -> Result<u64, Box<dyn Error>> {
    // Each line has an interface name, eight receive counters and eight transmit counters. The
    // first counter of each group is the byte count.
    let text = std::fs::read_to_string("/proc/net/dev")?;
    let loopback = text.lines().find_map(|line| line.trim_start().strip_prefix("lo:"));
    let bytes = loopback.and_then(|line| line.split_whitespace().nth(8));
    Ok(bytes.ok_or("there is no loopback interface")?.parse()?)
}

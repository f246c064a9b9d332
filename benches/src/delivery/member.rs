//! `bench delivery-member`: one process of a cluster. Its loop is the same for all systems.
//!
//! It prints `"ready"`, and then answers each request with a line of JSON:
//!
//! * `write START PERIOD COUNT DEADLINE` writes on a schedule, and answers with a [`Written`].
//! * `take` answers with the samples since the last `take`.
//!
//! `peers/python/delivery.py` and `peers/node/delivery.js` answer these requests too.

use std::io::{Write as _, stdin};
use std::mem::take;
use std::process;

use serde_json::to_string;

use super::client::{Client, Inbox, stamp};
use super::clock::{now, sleep_until};
use super::node::NodeClient;
use super::setup::Setup;
use super::{redis, streams, tcp};
use crate::error::Result;

/// The number of writes, the time of the last one, and the longest delay behind the schedule.
type Written = [u64; 3];

pub(crate) fn serve(number: &str, setup: &[&str]) -> Result<()> {
    let (number, setup) = (number.parse()?, Setup::parse(setup)?);
    let inbox = Inbox::new(number);
    let subscriber = setup.reads(number).then(|| inbox.clone());
    let client: Box<dyn Client> = match setup.system.as_str() {
        "plasmid" => Box::new(NodeClient::start(&setup, number, inbox.clone())?),
        "streams" => Box::new(streams::start(&setup, number, inbox.clone())?),
        "redis" => Box::new(redis::start(&setup, subscriber)?),
        _ => Box::new(tcp::start(&setup, number, inbox.clone())?),
    };
    let value = vec![b'.'; setup.value_bytes];
    let mut writer = Writer { client, number, value, keys: setup.keys_per_writer(), writes: 0 };
    println!("\"ready\"");
    for line in stdin().lines() {
        let line = line?;
        let (request, numbers) = line.split_once(' ').unwrap_or((&line, ""));
        let numbers = numbers.split_whitespace().map(|number| Ok(number.parse()?));
        let answer = match (request, &numbers.collect::<Result<Vec<u64>>>()?[..]) {
            ("write", &[start, period, count, deadline]) => {
                to_string(&writer.write((0..count).map(|at| start + at * period), deadline)?)?
            }
            ("take", []) => {
                let samples = take(&mut *inbox.lock());
                to_string(&samples)?
            }
            _ => return Err(format!("unknown request: {line:?}").into()),
        };
        println!("{answer}");
    }
    // Dropping a node would wait for its peers.
    process::exit(0)
}

struct Writer {
    client: Box<dyn Client>,
    number: usize,
    value: Vec<u8>,
    keys: u64,
    /// The number of writes in all runs. It selects the next key.
    writes: u64,
}

impl Writer {
    /// Writes at each time of `schedule`. A writer that is late omits nothing until `deadline`.
    fn write(&mut self, schedule: impl Iterator<Item = u64>, deadline: u64) -> Result<Written> {
        let [mut count, mut last, mut late] = Written::default();
        let mut key = Vec::new();
        for due in schedule {
            key.clear();
            write!(key, "{:03}-{:06}", self.number, self.writes % self.keys)?;
            let mut time = now();
            if time < due {
                self.client.flush()?;
                sleep_until(due);
                time = now();
            }
            if time > deadline {
                break;
            }
            stamp(&mut self.value, self.number, time);
            self.client.write(&key, &self.value)?;
            self.writes += 1;
            (count, last, late) = (count + 1, time, late.max(time - due));
        }
        self.client.flush()?;
        Ok([count, last, late])
    }
}

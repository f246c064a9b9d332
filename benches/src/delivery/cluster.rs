//! `bench delivery-cluster`: starts the server and the members of one cluster, and runs them.
//!
//! It prints `"ready"`, and then answers each request `run START RATE SECONDS` with [`Figures`] in
//! JSON. In a run, the writers write in turn, `RATE` times a second in total.

use std::collections::BTreeSet;

use serde_json::{from_str, json};

use super::client::Sample;
use super::clock::{MILLISECOND, SECOND, now, sleep_until};
use super::figures::{self, Figures};
use super::member::Written;
use super::setup::Setup;
use super::{Result, programs};
use crate::process::{Pipe, processor_time};
use crate::requests;

/// The time after the end of a schedule, in which late writers and readers may finish.
const GRACE: u64 = 3 * SECOND;
/// The pause before samples are collected, so that this does not delay the last values.
const PAUSE: u64 = 30 * MILLISECOND;

pub(crate) fn serve(setup: &[&str]) -> Result<()> {
    let mut cluster = Cluster::start(Setup::parse(setup)?)?;
    println!("\"ready\"");
    requests::answer(|words| match *words {
        ["run", start, rate, seconds] => {
            Ok(json!(cluster.run(start.parse()?, rate.parse()?, seconds.parse()?)?))
        }
        _ => Err(format!("unknown request: {words:?}").into()),
    })
}

struct Cluster {
    setup: Setup,
    members: Vec<Pipe>,
}

impl Cluster {
    fn start(setup: Setup) -> Result<Cluster> {
        if setup.machines > 1 && !programs::machines(setup.machines).status()?.success() {
            return Err("cannot create the network namespaces".into());
        }
        if let Some(mut server) = programs::server(setup.system) {
            server.spawn()?;
        }
        let start = |number| Pipe::start(programs::member(&setup, number)?);
        let mut members = (0..setup.processes).map(start).collect::<Result<Vec<_>>>()?;
        for member in &mut members {
            member.answer()?;
        }
        Ok(Cluster { setup, members })
    }

    fn run(&mut self, start: u64, rate: f64, seconds: f64) -> Result<Figures> {
        let (count, period) = ((rate * seconds).ceil() as u64, (SECOND as f64 / rate) as u64);
        let end = start + count * period;
        let before = self.processor_time()?;
        let written = self.write(start, period, count, end + GRACE)?;
        // Other clusters may still write in the last period.
        sleep_until(end.max(now()) + PAUSE);
        let (samples, has_arrived) = self.collect(start, &written, end + GRACE)?;
        let used = self.processor_time()?.saturating_sub(before);
        let mut figures = figures::of_run(start, &written, samples, self.setup.machines as u64);
        let deliveries = count * (self.members.len() as u64 - 1);
        figures.insert("processor".into(), used as f64 / deliveries as f64);
        let is_complete = has_arrived && total(&written) == count;
        figures.insert("complete".into(), f64::from(is_complete));
        Ok(figures)
    }

    fn processor_time(&self) -> Result<u64> {
        self.members.iter().map(|member| processor_time(&member.child)).sum()
    }

    /// Lets the writers take turns for `count` writes, with one write in each `period`.
    fn write(&mut self, start: u64, period: u64, count: u64, end: u64) -> Result<Vec<Written>> {
        let writers = &mut self.members[..self.setup.writers];
        let turns = writers.len() as u64;
        for (turn, writer) in (0..).zip(&mut *writers) {
            let (first, count) =
                (start + turn * period, count.saturating_sub(turn).div_ceil(turns));
            writer.send(&format!("write {first} {} {count} {end}", period * turns))?;
        }
        writers.iter_mut().map(|writer| Ok(from_str(&writer.answer()?)?)).collect()
    }

    /// Collects the samples of each member, until all have read what the other writers have written
    /// since `start`. Also returns whether that has happened before `deadline`.
    fn collect(
        &mut self,
        start: u64,
        written: &[Written],
        deadline: u64,
    ) -> Result<(Vec<Vec<Sample>>, bool)> {
        let (mut all, keys) = (vec![Vec::new(); self.members.len()], self.setup.keys_per_writer());
        loop {
            sleep_until(now() + PAUSE);
            for (member, samples) in self.members.iter_mut().zip(&mut all) {
                member.send("take")?;
                samples.extend(from_str::<Vec<Sample>>(&member.answer()?)?);
            }
            let has_arrived = (0..).zip(&all).all(|(reader, samples)| {
                let mut others = (0..).zip(written).filter(|(writer, _)| *writer != reader);
                others.all(|(writer, &[count, last, ..])| {
                    let times = samples.iter().filter(|one| one.0 == writer && one.1 >= start);
                    let times: BTreeSet<u64> = times.map(|one| one.1).collect();
                    // A value need not arrive if its key was written again.
                    count == 0 || times.contains(&last) && times.len() as u64 >= count.min(keys)
                })
            });
            if has_arrived || now() > deadline {
                return Ok((all, has_arrived));
            }
        }
    }
}

fn total(written: &[Written]) -> u64 {
    written.iter().map(|[count, ..]| count).sum()
}

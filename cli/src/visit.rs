//! Joins a cluster as a visitor: a node that takes no port and never becomes a member.

use std::mem::ManuallyDrop;
use std::sync::mpsc::Receiver;
use std::time::Duration;

use plasmid::{Error, Host, Member, MemberState, Mode, Node, NodeBuilder, OptionValue, Settings};

use crate::connection::{Connection, Fault};
use crate::failure::{Code, Failure, Result};
use crate::output::tell;
use crate::parallel;
use crate::progress::Progress;
use crate::text::quoted;

/// The highest limits. With them, the visitor accepts whatever the members hold.
const LIMITS: [(&str, u64); 9] = [
    ("key_bytes", 65_535),
    ("value_bytes", 256 << 20),
    ("message_bytes", 256 << 20),
    ("participants", u32::MAX as u64),
    ("keys_per_participant", i32::MAX as u64),
    ("shared_keys", u64::MAX),
    ("participant_bytes", 1 << 30),
    ("state_bytes", u64::MAX),
    ("fragment_bytes", u64::MAX),
];

/// A visitor that has heard nothing for this long checks whether its seeds reject it.
const SUSPICION_DELAY: Duration = Duration::from_secs(1);

/// A running visitor.
pub(crate) struct Visit {
    /// A visitor has no departure to announce. The end of the process frees its state faster than
    /// a destructor would.
    pub(crate) node: ManuallyDrop<Node>,
    pub(crate) seeds: Vec<String>,
    /// The limit for each wait.
    pub(crate) timeout: Duration,
    cluster: Vec<u8>,
}

impl Visit {
    /// Starts the visitor, and waits until it has the state of the cluster.
    pub(crate) fn join(settings: Settings, timeout: Duration) -> Result<Visit> {
        let visit = Visit::start(settings, timeout)?;
        if let Err(failure) = visit.wait_ready() {
            visit.end();
            return Err(failure);
        }
        if let Some(refusal) = visit.host().shared().last_refusal()? {
            tell(&refusal.to_string());
        }
        Ok(visit)
    }

    pub(crate) fn start(mut settings: Settings, timeout: Duration) -> Result<Visit> {
        let cluster = settings.config().cluster;
        if cluster.is_empty() {
            return Err(Failure::usage("name the cluster with --cluster or PLASMID_CLUSTER"));
        }
        for (name, value) in LIMITS {
            settings.set(name, value)?;
        }
        let seeds = match settings.get("seeds") {
            Some(OptionValue::List(seeds)) => seeds.clone(),
            _ => Vec::new(),
        };
        let node = ManuallyDrop::new(NodeBuilder::from(settings).visitor().start()?);
        Ok(Visit { node, seeds, timeout, cluster })
    }

    pub(crate) fn wait_ready(&self) -> Result {
        let mut progress = Progress::start(self.timeout);
        let mut rejections = None;
        let cause = loop {
            if progress.elapsed() > SUSPICION_DELAY && self.node.stats().bytes_in == 0 {
                let answer = rejections.get_or_insert_with(|| self.ask_seeds());
                if answer.as_ref().is_ok_and(|answer| answer.try_recv() == Ok(true)) {
                    break "its seeds reject this secret or this cluster name".to_owned();
                }
            }
            match self.node.wait_ready(progress.step()) {
                Ok(true) => return Ok(()),
                Ok(false) if self.seeds.is_empty() => {
                    break "none answers on this machine, and there is no --seed".to_owned();
                }
                Ok(false) => break "none answers on this machine or at the seeds".to_owned(),
                Err(Error::TimedOut(cause)) if progress.left().is_zero() => break cause,
                Err(Error::TimedOut(_)) => progress.show("Joining the cluster"),
                Err(error) => return Err(error.into()),
            }
        };
        let message = format!("found no node of the cluster {}: {cause}", quoted(&self.cluster));
        let mut details = self.node.problems();
        for event in self.node.events(0, Duration::ZERO) {
            if !details.contains(&event.text) {
                details.push(event.text);
            }
        }
        details.retain(|detail| !cause.contains(detail));
        Err(Failure::new(Code::NoCluster, message).with_details(details))
    }

    /// Finds out in the background whether every seed closes the connection. A node would keep
    /// trying, because its seeds may be restarting. A person wants to hear of a wrong secret now.
    fn ask_seeds(&self) -> Result<Receiver<bool>> {
        let (host, timeout) = (self.host().clone(), self.timeout);
        parallel::run(vec![self.seeds.clone()], 1, move |seeds, answer| {
            let address_rejects = |address| {
                let connection = Connection::open(&host, address, Mode::Pull, timeout);
                matches!(connection.and_then(|mut open| open.round()), Err(Fault::Rejected))
            };
            let seed_rejects = |seed: &String| {
                let (addresses, _) = Node::look_up_seed(seed).unwrap_or_default();
                !addresses.is_empty() && addresses.into_iter().all(address_rejects)
            };
            let _ = answer.send(!seeds.is_empty() && seeds.iter().all(seed_rejects));
        })
    }

    /// Stops the visitor, in a process that continues.
    pub(crate) fn end(self) {
        drop(ManuallyDrop::into_inner(self.node));
    }

    pub(crate) fn host(&self) -> &Host {
        self.node.host()
    }

    pub(crate) fn id(&self) -> Result<Vec<u8>> {
        Ok(self.host().read(|host| host.id().to_vec())?)
    }

    /// All members, sorted by id.
    pub(crate) fn members(&self) -> Result<Vec<Member>> {
        let (mut members, own) = (self.node.members()?, self.id()?);
        members.retain(|member| member.id != own);
        Ok(members)
    }

    /// The members that are alive or only suspect.
    pub(crate) fn live_members(&self) -> Result<Vec<Member>> {
        let mut members = self.members()?;
        members.retain(|member| matches!(member.state, MemberState::Alive | MemberState::Suspect));
        Ok(members)
    }
}

//! Joins a cluster as a visitor: a node that takes no port and never becomes a member.

use std::mem::ManuallyDrop;
use std::time::Duration;

use plasmid::{Error, Host, Member, MemberState, Node, NodeBuilder, OptionValue, Settings, Trust};

use crate::failure::{Code, Failure, Result};
use crate::output::tell;
use crate::progress::Progress;
use crate::text::quoted;

pub(crate) const MAX_VALUE_BYTES: u64 = 256 << 20;

/// The highest limits. With them, the visitor accepts whatever the members hold.
const LIMITS: [(&str, u64); 10] = [
    ("key_bytes", 65_535),
    ("value_bytes", MAX_VALUE_BYTES),
    ("message_bytes", 256 << 20),
    ("participants", u32::MAX as u64),
    ("keys_per_participant", i32::MAX as u64),
    ("shared_keys", u64::MAX),
    ("ttl_keys", u64::MAX),
    ("participant_bytes", 1 << 30),
    ("state_bytes", u64::MAX),
    ("fragment_bytes", u64::MAX),
];

/// A visitor gives up if its seeds still reject it after this time. A node would keep trying,
/// because they may be restarting. A person wants to hear of a wrong secret now.
const SUSPICION_DELAY: Duration = Duration::from_secs(1);

/// Fewer bytes than this can be idle gossip, and are no progress of a download.
const PROGRESS_BYTES: u64 = 16 << 10;

/// This many bytes can belong to one message or one value, and so bring no change yet.
const MAX_PENDING_BYTES: u64 = 8 << 20;

/// Applies [`NodeBuilder::visitor`], or [`NodeBuilder::courier`] for a command that writes.
pub(crate) trait Role: Fn(NodeBuilder) -> NodeBuilder {}

impl<F: Fn(NodeBuilder) -> NodeBuilder> Role for F {}

/// The users whose nodes the command trusts. It follows the options as a node would.
pub(crate) fn trust_of(settings: &Settings) -> Trust {
    let listen = match settings.get("listen") {
        Some(OptionValue::Text(address)) => Some(address.as_str()),
        _ => None,
    };
    Trust::of(&settings.config(), listen)
}

/// A running visitor.
pub(crate) struct Visit {
    /// A visitor has no departure to announce. The end of the process frees its state faster than
    /// a destructor would.
    pub(crate) node: ManuallyDrop<Node>,
    pub(crate) seeds: Vec<String>,
    /// The limit for each wait.
    pub(crate) timeout: Duration,
    pub(crate) trust: Trust,
    settings: Settings,
}

impl Visit {
    /// Starts the visitor, and waits until it has the state of the cluster.
    pub(crate) fn join(settings: Settings, timeout: Duration, role: impl Role) -> Result<Visit> {
        let mut visit = Visit::start(settings, timeout, &role)?;
        if let Err(failure) = visit.find_cluster(&role) {
            visit.end();
            return Err(failure);
        }
        if let Some(refusal) = visit.host().shared().last_refusal()? {
            tell(&refusal.to_string());
        }
        Ok(visit)
    }

    pub(crate) fn start(
        mut settings: Settings,
        timeout: Duration,
        role: &impl Role,
    ) -> Result<Visit> {
        if settings.config().cluster.is_empty() {
            return Err(Failure::usage("name the cluster with --cluster or PLASMID_CLUSTER"));
        }
        for (name, value) in LIMITS {
            settings.set(name, value)?;
        }
        let seeds = match settings.get("seeds") {
            Some(OptionValue::List(seeds)) => seeds.clone(),
            _ => Vec::new(),
        };
        let trust = trust_of(&settings);
        let node = role(NodeBuilder::from(settings.clone())).trust(trust).start()?;
        Ok(Visit { node: ManuallyDrop::new(node), seeds, timeout, trust, settings })
    }

    /// Waits for the state of the cluster. If root has no such cluster, its command turns to that
    /// of another user. It never links with two users, because it would merge their keys.
    pub(crate) fn find_cluster(&mut self, role: &impl Role) -> Result {
        let result = self.wait_ready();
        if result.is_ok() || !Trust::is_root() {
            return result;
        }
        self.trust = match self.node.other_users().unwrap_or_default()[..] {
            [] => return result,
            [user] => {
                tell(&format!(
                    "root has no cluster of this name, so this is that of the user {user}"
                ));
                Trust::User(user)
            }
            ref users => {
                return Err(Failure::usage(format!(
                    "the users {users:?} each have a cluster of this name: run the command as one \
                     of them, with sudo -u"
                )));
            }
        };
        *self.node = role(NodeBuilder::from(self.settings.clone())).trust(self.trust).start()?;
        self.wait_ready()
    }

    fn wait_ready(&self) -> Result {
        let mut progress = Progress::start(self.timeout);
        // The bytes at the last progress, and the bytes and the changes at the last change.
        let mut arrived = 0;
        let mut changed = (0, 0);
        let cause = loop {
            let stats = self.node.stats();
            let now = (stats.bytes_in, self.host().read(|host| host.change_count())?);
            let is_pending = stats.rounds == 0 && now.0 < changed.0 + MAX_PENDING_BYTES;
            if now.0 >= arrived + PROGRESS_BYTES && (now.1 > changed.1 || is_pending) {
                arrived = now.0;
                changed = if now.1 > changed.1 { now } else { changed };
                progress.renew();
            }
            if progress.elapsed() > SUSPICION_DELAY
                && stats.bytes_in == 0
                && self.node.is_rejected()
            {
                break "its seeds reject this secret or this cluster name".to_owned();
            }
            match self.node.wait_ready(progress.step()) {
                // A node gives up on the rest of a state at last, and then works with the part.
                Ok(true) if self.node.stats().rounds == 0 => return Err(self.cut_off(now.0)),
                Ok(true) => return Ok(()),
                Ok(false) if self.seeds.is_empty() => {
                    break "none answers on this machine, and there is no --seed".to_owned();
                }
                Ok(false) => break "none answers on this machine or at the seeds".to_owned(),
                Err(Error::TimedOut(_)) if now.0 >= PROGRESS_BYTES => {
                    if progress.left().is_zero() {
                        return Err(self.cut_off(now.0));
                    }
                    progress.show(&describe_download(now.0));
                }
                Err(Error::TimedOut(cause)) if progress.left().is_zero() => break cause,
                Err(Error::TimedOut(_)) => progress.show("Joining the cluster"),
                Err(error) => return Err(error.into()),
            }
        };
        let cluster = quoted(&self.settings.config().cluster);
        let message = format!("found no node of the cluster {cluster}: {cause}");
        let mut details = self.node.problems();
        for event in self.node.events(0, Duration::ZERO) {
            if !details.contains(&event.text) {
                details.push(event.text);
            }
        }
        details.retain(|detail| !cause.contains(detail));
        Err(Failure::new(Code::NoCluster, message).with_details(details))
    }

    fn cut_off(&self, bytes: u64) -> Failure {
        let message = describe_download(bytes)
            + ", but the rest has not: their sender has stopped, or --timeout is too short";
        Failure::new(Code::NoCluster, message).with_details(self.node.problems())
    }

    /// Stops the visitor, in a process that continues.
    pub(crate) fn end(self) {
        drop(ManuallyDrop::into_inner(self.node));
    }

    pub(crate) fn host(&self) -> &Host {
        self.node.host()
    }

    /// Makes shared writes. Prints the warning of the host if one of them has no effect.
    pub(crate) fn write<R>(&self, work: impl FnOnce(&mut plasmid::core::Host) -> R) -> Result<R> {
        let (result, warning) = self.host().change(|host| (work(host), host.take_warning()))?;
        if let Some(warning) = warning {
            tell(&format!("warning: {warning}"));
        }
        Ok(result)
    }

    pub(crate) fn id(&self) -> Result<Vec<u8>> {
        Ok(self.host().read(|host| host.id().to_vec())?)
    }

    /// All members, sorted by id.
    pub(crate) fn members(&self) -> Result<Vec<Member>> {
        let mut members = self.node.members()?;
        let own = self.id()?;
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

fn describe_download(bytes: u64) -> String {
    format!("{} KB of the state have arrived", bytes / 1000)
}

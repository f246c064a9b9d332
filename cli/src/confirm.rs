//! Waits until members hold the visitor's writes.
//!
//! A complete round proves only that a member has received a write. The member may have refused it
//! because of a limit or its clock, and then asks for it again in each round. So a member confirms
//! a write by a round in which it no longer asks for it. A member with a file or a data directory
//! answers only after it has stored what it holds.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::mpsc::{RecvTimeoutError, Sender};
use std::time::Duration;

use plasmid::{Host, Member, MemberState, Mode, Node};

use crate::args::Quorum;
use crate::connection::{Connection, Fault, Subject, open_local_ports};
use crate::failure::{Code, Failure, Result};
use crate::parallel;
use crate::progress::Progress;
use crate::text::{count, now_ms, period, quoted};
use crate::visit::Visit;

/// The number of members that are asked without `--all`.
const SOME_MEMBERS: usize = 3;

/// Without `--all`, the time that the other members get after the first confirmation.
const GRACE: Duration = Duration::from_millis(500);

/// A member that still lacks a write in this round has refused it.
const MAX_ROUNDS: usize = 3;

const NOT_STORED: &str = "has closed the connection: check its disk with `plasmid doctor`";

const RETRY_PAUSE: Duration = Duration::from_millis(200);
const MAX_THREADS: usize = 128;

/// A newer write that is this far in the future has won because of a wrong clock.
const MIN_AHEAD_MS: u64 = 1000;

/// The writes to confirm, with their versions. An eviction has the version 0.
pub(crate) type Writes = BTreeMap<Subject, u64>;

/// A way to reach a node.
enum Target {
    Member(Member),
    /// The addresses on the members' cards may be private, while a seed is reachable.
    Seed(String),
    LocalPort(SocketAddr),
}

/// The result of one attempt, and the id of the member that it is about.
enum Report {
    Holds(Vec<u8>),
    Refuses(Vec<u8>, Subject),
    Unreachable(Vec<u8>, String),
}

/// Waits for the confirmations that `quorum` demands. Returns the number of members that gave one.
pub(crate) fn confirm(visit: &Visit, writes: Writes, quorum: Quorum) -> Result<usize> {
    let mut progress = Progress::start(visit.timeout);
    let members = choose_members(visit, quorum)?;
    let mut tally = Tally::new(&members);
    let courier =
        Courier { host: visit.host().clone(), writes: writes.clone(), timeout: visit.timeout };
    let deliver = move |target, reports: &_| courier.serve(&target, reports);
    let reports = parallel::run(targets(visit, members), MAX_THREADS, deliver)?;
    let mut first_at = None;
    while !progress.left().is_zero() {
        match reports.recv_timeout(progress.step()) {
            Ok(report) => tally.add(report),
            Err(RecvTimeoutError::Disconnected) => break,
            Err(RecvTimeoutError::Timeout) => {}
        }
        if quorum.all {
            let live: BTreeSet<_> = visit.live_members()?.into_iter().map(|one| one.id).collect();
            tally.missing.retain(|id, _| live.contains(id));
        }
        if !tally.confirmed.is_empty() || !tally.refused.is_empty() {
            // A large write that took long for one member takes as long for the others.
            let first_at = *first_at.get_or_insert(progress.elapsed());
            let is_late = progress.elapsed() > first_at + GRACE.max(first_at);
            let is_answered = tally.missing.values().all(Option::is_some);
            if tally.missing.is_empty() || !quorum.all && (is_answered || is_late) {
                break;
            }
        }
        progress.show(&format!("Waiting for {}", count(tally.missing.len(), "member")));
    }
    check_not_overruled(visit.host(), &writes)?;
    tally.conclude(quorum)
}

fn choose_members(visit: &Visit, quorum: Quorum) -> Result<Vec<Member>> {
    let mut members = visit.live_members()?;
    if !quorum.all {
        // Spread the work of many commands over the cluster.
        let offset = std::process::id() as usize % members.len().max(1);
        members.rotate_left(offset);
        members.sort_by_key(|one| (one.addresses.is_empty(), one.state != MemberState::Alive));
        members.truncate(SOME_MEMBERS);
    }
    Ok(members)
}

fn targets(visit: &Visit, members: Vec<Member>) -> Vec<Target> {
    let (listed, unlisted): (Vec<_>, Vec<_>) =
        members.into_iter().partition(|member| !member.addresses.is_empty());
    let ports = if listed.is_empty() || !unlisted.is_empty() { open_local_ports() } else { vec![] };
    let seeds = visit.seeds.iter().cloned().map(Target::Seed);
    let members = listed.into_iter().map(Target::Member);
    seeds.chain(ports.into_iter().map(Target::LocalPort)).chain(members).collect()
}

/// Brings the writes to nodes.
struct Courier {
    host: Host,
    writes: Writes,
    timeout: Duration,
}

impl Courier {
    fn serve(&self, target: &Target, reports: &Sender<Report>) {
        let addresses = match target {
            Target::Member(member) => return self.serve_member(member, reports),
            Target::Seed(seed) => Node::look_up_seed(seed).unwrap_or_default().0,
            Target::LocalPort(address) => vec![*address],
        };
        let mut answers = addresses.iter().map(|address| self.deliver(*address, self.timeout));
        if let Some(report) = answers.find_map(std::result::Result::ok) {
            let _ = reports.send(report);
        }
    }

    /// Tries the member's addresses until it answers, or until nobody waits for the reports.
    fn serve_member(&self, member: &Member, reports: &Sender<Report>) {
        let timeout = self.timeout / member.addresses.len() as u32;
        loop {
            let mut causes = Vec::new();
            for address in &member.addresses {
                match self.deliver(*address, timeout) {
                    Ok(report) if report.member() == member.id => {
                        return drop(reports.send(report));
                    }
                    Ok(other) => causes.push(format!("{address} is {}", quoted(other.member()))),
                    // A member accepts the visitor, but gives no answer until it has stored.
                    Err(Fault::Rejected) => causes.push(format!("{address} {NOT_STORED}")),
                    Err(fault) => causes.push(format!("{address} {fault}")),
                }
            }
            if reports.send(Report::Unreachable(member.id.clone(), causes.join("; "))).is_err() {
                return;
            }
            std::thread::sleep(RETRY_PAUSE);
        }
    }

    fn deliver(
        &self,
        address: SocketAddr,
        timeout: Duration,
    ) -> std::result::Result<Report, Fault> {
        let mut connection = Connection::open(&self.host, address, Mode::PushPull, timeout)?;
        let mut rounds = 0;
        loop {
            let round = connection.round()?;
            rounds += 1;
            let mut sent = round.sent.into_iter();
            match self.host.read(|host| sent.find(|one| self.is_own(host.view(), one)))? {
                None => return Ok(Report::Holds(round.peer)),
                Some(lacked) if rounds == MAX_ROUNDS => {
                    return Ok(Report::Refuses(round.peer, lacked));
                }
                Some(_) => {}
            }
        }
    }

    /// Whether the visitor's state of `subject` is one of the writes, and not a later one.
    fn is_own(&self, view: &plasmid::View, subject: &Subject) -> bool {
        self.writes.get(subject).is_some_and(|version| match subject {
            Subject::SharedKey(key) => {
                view.shared_write(key).is_some_and(|it| it.version == *version)
            }
            Subject::Member(_) => true,
        })
    }
}

impl Report {
    fn member(&self) -> &[u8] {
        let (Report::Holds(id) | Report::Refuses(id, _) | Report::Unreachable(id, _)) = self;
        id
    }
}

/// The answers so far.
struct Tally {
    confirmed: BTreeSet<Vec<u8>>,
    refused: BTreeMap<Vec<u8>, Subject>,
    /// The members that have not answered, with the cause if it is known.
    missing: BTreeMap<Vec<u8>, Option<String>>,
}

impl Tally {
    fn new(members: &[Member]) -> Self {
        let missing = members.iter().map(|member| {
            let cause = member.addresses.is_empty().then(|| "it has no address".to_owned());
            (member.id.clone(), cause)
        });
        Tally { confirmed: BTreeSet::new(), refused: BTreeMap::new(), missing: missing.collect() }
    }

    fn add(&mut self, report: Report) {
        match report {
            Report::Holds(id) => {
                self.missing.remove(&id);
                self.confirmed.insert(id);
            }
            Report::Refuses(id, subject) => {
                self.missing.remove(&id);
                self.refused.insert(id, subject);
            }
            Report::Unreachable(id, cause) => {
                self.missing.entry(id).and_modify(|known| *known = Some(cause));
            }
        }
    }

    fn conclude(self, quorum: Quorum) -> Result<usize> {
        let Tally { confirmed, refused, missing } = self;
        if !confirmed.is_empty() && refused.is_empty() && (missing.is_empty() || !quorum.all) {
            return Ok(confirmed.len());
        }
        let refused = refused.iter().map(|(id, subject)| {
            let (Subject::SharedKey(name) | Subject::Member(name)) = subject;
            let (id, name) = (quoted(id), quoted(name));
            format!("{id} refuses {name}: check its limits and its clock with `plasmid doctor`")
        });
        let missing = missing.iter().map(|(id, cause)| {
            format!(
                "{} has not confirmed: {}",
                quoted(id),
                cause.as_deref().unwrap_or("it is silent")
            )
        });
        let message = match confirmed.len() {
            0 => "no member has confirmed the change, so it may be lost".to_owned(),
            some => format!("only {} confirmed the change", count(some, "member")),
        };
        Err(Failure::new(Code::NotConfirmed, message).with_details(refused.chain(missing)))
    }
}

/// Fails if a write has lost to one from a clock that is ahead. Losing to a write of the same
/// moment is no failure: that write has simply come later.
fn check_not_overruled(host: &Host, writes: &Writes) -> Result {
    let view = host.view()?;
    for (subject, version) in writes {
        let Subject::SharedKey(key) = subject else { continue };
        let Some(winner) = view.shared_write(key).filter(|it| it.version != *version) else {
            continue;
        };
        let ahead_ms = winner.time_ms.saturating_sub(now_ms());
        if ahead_ms >= MIN_AHEAD_MS {
            let (key, writer, ahead) = (quoted(key), quoted(winner.writer), period(ahead_ms));
            let message = format!(
                "the write of {key} has lost to one of {writer}, whose clock is {ahead} ahead: \
                 correct the clock, and write again"
            );
            return Err(Failure::new(Code::NotConfirmed, message));
        }
    }
    Ok(())
}

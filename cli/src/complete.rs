//! Completes a visitor's state, for the commands that claim that a key does not exist.
//!
//! The visitor has the state of one member. That member may not have heard of a node that has just
//! started with stored keys, or that is frozen.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::mem;
use std::net::SocketAddr;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use plasmid::{Host, Member, Mode, Node, Trust, View};

use crate::connection::{Connection, Fault, open_local_ports};
use crate::failure::{Code, Failure, Result};
use crate::output::tell;
use crate::parallel;
use crate::progress::Progress;
use crate::visit::Visit;

/// The number of members that are asked. In a larger cluster, these are the youngest.
const MAX_MEMBERS: usize = 64;

const MAX_THREADS: usize = 128;

/// A node that sends nothing for this long is given up.
const MAX_SILENCE: Duration = Duration::from_secs(2);

pub(crate) const CUT_OFF: &str =
    "some nodes have not sent their state in time, so keys may be missing: raise --timeout";

/// Returns the state after [`complete`]. Fails if that was cut off.
pub(crate) fn complete_view(visit: &Visit) -> Result<View> {
    if !complete(visit)? {
        return Err(Failure::new(Code::NoCluster, CUT_OFF));
    }
    Ok(visit.host().view()?)
}

/// Adds the states of the members, the seeds and the nodes of this machine. Warns of each that is
/// silent. Returns whether all others have finished.
pub(crate) fn complete(visit: &Visit) -> Result<bool> {
    let members = youngest_members(visit)?;
    let mut addresses: BTreeSet<SocketAddr> = open_local_ports().into_iter().collect();
    addresses.extend(members.iter().flat_map(|member| &member.addresses));
    let places = addresses.iter().map(ToString::to_string).chain(visit.seeds.clone());
    let host = visit.host().clone();
    let trust = visit.trust;
    let answers = parallel::run(places.collect(), MAX_THREADS, move |place: String, answers| {
        for address in Node::look_up_seed(&place).unwrap_or_default().0 {
            let _ = answers.send((address, pull(&host, address, trust)));
        }
    })?;
    let mut progress = Progress::start(visit.timeout);
    let mut answered = BTreeSet::new();
    let mut silent = BTreeMap::new();
    let mut keys = visit.host().read(|host| host.view().held_count())?;
    let is_done = loop {
        let before = mem::replace(&mut keys, visit.host().read(|host| host.view().held_count())?);
        if keys > before {
            progress.renew();
        }
        match answers.recv_timeout(progress.step()) {
            Ok((_, Ok(id))) => drop(answered.insert(id)),
            Ok((address, Err(fault))) => {
                silent.extend(is_silence(&fault).then_some((address, fault)))
            }
            Err(RecvTimeoutError::Disconnected) => break true,
            Err(RecvTimeoutError::Timeout) if progress.left().is_zero() => break false,
            Err(RecvTimeoutError::Timeout) => progress.show("Asking the other members"),
        }
    };
    drop(progress);
    for member in members.iter().filter(|member| answered.contains(&member.id)) {
        silent.retain(|address, _| !member.addresses.contains(address));
    }
    if let Some(address) = silent.keys().next() {
        let more = if silent.len() > 1 {
            format!(" and {} more", silent.len() - 1)
        } else {
            String::new()
        };
        tell(&format!(
            "no answer from {address}{more}: keys that only such a node has are missing"
        ));
    }
    Ok(is_done)
}

fn youngest_members(visit: &Visit) -> Result<Vec<Member>> {
    let mut members = visit.live_members()?;
    visit.host().read(|host| {
        members.sort_by_key(|one| Reverse(host.participant(&one.id).map(|one| one.generation())));
    })?;
    members.truncate(MAX_MEMBERS);
    Ok(members)
}

/// Adds the state of the node at `address` to `host`, and returns the id of that node.
fn pull(host: &Host, address: SocketAddr, trust: Trust) -> std::result::Result<Vec<u8>, Fault> {
    Ok(Connection::open(host, address, Mode::Pull, trust, MAX_SILENCE)?.round()?.peer)
}

/// Whether a node of the cluster may be behind the failure. A closed port or a refusal shows that
/// none is.
fn is_silence(fault: &Fault) -> bool {
    matches!(fault, Fault::Network(error) if error.kind() != ErrorKind::ConnectionRefused)
}

//! `plasmid doctor`: tries each seed and member, and names what is wrong.

mod examine;
mod findings;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use plasmid::{Member, MemberState, Node, NodeBuilder, Settings};

use crate::commands::doctor::examine::{Examined, Examiner};
use crate::commands::doctor::findings::{Findings, State};
use crate::connection::{Fault, open_local_ports};
use crate::failure::{Code, Failure, Result};
use crate::output::Output;
use crate::parallel;
use crate::progress::Progress;
use crate::text::{count, quoted};
use crate::visit::Visit;

const MAX_THREADS: usize = 128;

/// With a key, each thread holds a copy of the whole state. They share this much memory.
const MAX_MEMORY: u64 = 512 << 20;

type Attempts = BTreeMap<SocketAddr, std::result::Result<Examined, Fault>>;

pub(crate) fn run(
    out: &mut Output,
    mut settings: Settings,
    timeout: Duration,
    key: Option<&[u8]>,
) -> Result {
    // The doctor must also see the members whose clock is years ahead.
    settings.set("generation_ahead_ms", 0)?;
    let mut visit = Visit::start(settings, timeout, &NodeBuilder::visitor)?;
    let look_up = |seed: String, found: &std::sync::mpsc::Sender<_>| {
        let _ = found.send((seed.clone(), Node::look_up_seed(&seed)));
    };
    let lookups = parallel::run(visit.seeds.clone(), MAX_THREADS, look_up)?;
    let mut progress = Progress::start(timeout);
    let joined = visit.find_cluster(&NodeBuilder::visitor);
    let mut findings = Findings::default();
    let seeds =
        check_names(&visit, gather(&lookups, &mut progress, "Looking up seeds"), &mut findings)?;
    drop(progress);

    let live = visit.live_members()?;
    let mut addresses = Vec::from_iter(live.iter().flat_map(|member| &member.addresses).copied());
    let seeds = BTreeSet::from_iter(seeds.iter().map(|seed| Node::seed_address(*seed, &addresses)));
    addresses.extend(&seeds);
    let needs_ports = live.is_empty() || live.iter().any(|member| member.addresses.is_empty());
    let ports = if needs_ports { open_local_ports() } else { Vec::new() };
    addresses.extend(&ports);
    let attempts = examine_all(&visit, addresses, key)?;
    let nodes = attempts.values().flatten().map(|node| (node.id.clone(), node.clone())).collect();

    for address in &seeds {
        check_address(&attempts, "the seed", *address, &mut findings);
    }
    if let Err(failure) = &joined {
        for port in ports.iter().filter(|port| !seeds.contains(port)) {
            check_address(&attempts, "the local port", *port, &mut findings);
        }
        let summary = failure.message.lines().next().unwrap_or_default();
        findings.add(State::Problem, "cluster", summary.to_owned());
    }
    check_members(&visit.members()?, &attempts, &nodes, &mut findings);
    check_versions(&live, &mut findings);
    check_limits(&visit, &live, &mut findings)?;
    findings.check_clocks(&nodes);
    findings.check_disks(&nodes);
    if let Some(key) = key
        && !nodes.is_empty()
    {
        findings.check_key(key, &nodes);
    }
    let problems = findings.problems();
    findings.print(out)?;
    let code = if joined.is_ok() { Code::No } else { Code::NoCluster };
    match problems {
        0 => Ok(()),
        _ => Err(Failure::new(code, format!("found {}", count(problems, "problem")))),
    }
}

/// Collects the results that arrive in time.
fn gather<K: Ord, V>(
    results: &Receiver<(K, V)>,
    progress: &mut Progress,
    activity: &str,
) -> BTreeMap<K, V> {
    let mut all = BTreeMap::new();
    loop {
        match results.recv_timeout(progress.step()) {
            Ok(result) => all.extend([result]),
            Err(RecvTimeoutError::Timeout) if !progress.left().is_zero() => {}
            Err(_) => return all,
        }
        progress.show(activity);
    }
}

type Lookup = std::result::Result<(Vec<SocketAddr>, Vec<String>), plasmid::Error>;

/// Reports the seeds that have no address. Returns the addresses of the others.
fn check_names(
    visit: &Visit,
    lookups: BTreeMap<String, Lookup>,
    findings: &mut Findings,
) -> Result<Vec<SocketAddr>> {
    let mut all = Vec::new();
    for seed in &visit.seeds {
        let silent = || Ok((vec![], vec![format!("the lookup of the seed {seed} has not ended")]));
        let (addresses, problems) = lookups.get(seed).cloned().unwrap_or_else(silent)?;
        all.extend(addresses);
        let check = if seed.starts_with("file:") { "seed" } else { "dns" };
        problems.into_iter().for_each(|text| findings.add(State::Problem, check, text));
    }
    Ok(all)
}

fn examine_all(
    visit: &Visit,
    mut addresses: Vec<SocketAddr>,
    key: Option<&[u8]>,
) -> Result<Attempts> {
    addresses.sort_unstable();
    addresses.dedup();
    let memory = if key.is_some() { visit.host().read(|host| host.memory())? } else { 0 };
    let threads = (MAX_MEMORY / memory.max(1)).clamp(1, MAX_THREADS as u64) as usize;
    // Half of the time is left for the addresses that wait behind a silent one.
    let host = visit.host().clone();
    let timeout = visit.timeout / 2;
    let examiner = Examiner { host, key: key.map(<[u8]>::to_vec), timeout, trust: visit.trust };
    let results = parallel::run(addresses, threads, move |address, results| {
        let _ = results.send((address, examiner.examine(address)));
    })?;
    Ok(gather(&results, &mut Progress::start(visit.timeout), "Trying the seeds and members"))
}

fn check_address(attempts: &Attempts, role: &str, address: SocketAddr, findings: &mut Findings) {
    let (state, check, text) = match attempts.get(&address) {
        Some(Ok(node)) => (State::Ok, "port", format!("answers as {}", quoted(&node.id))),
        Some(Err(fault @ Fault::Rejected)) => (State::Problem, "secret", fault.to_string()),
        Some(Err(fault)) => (State::Problem, "port", fault.to_string()),
        None => (State::Problem, "port", "has not sent its state: raise --timeout".to_owned()),
    };
    findings.add(state, check, format!("{role} {address} {text}"));
}

fn check_members(
    members: &[Member],
    attempts: &Attempts,
    nodes: &BTreeMap<Vec<u8>, Examined>,
    findings: &mut Findings,
) {
    let mut healthy = 0;
    for Member { id, state, addresses, .. } in members {
        let name = quoted(id);
        let has_answered = nodes.contains_key(id);
        match state {
            MemberState::Alive if has_answered => healthy += 1,
            MemberState::Alive if addresses.is_empty() => {
                findings.add(State::Unknown, "member", format!("{name} has no address to try"));
            }
            MemberState::Alive => {
                let text = format!("{name} is alive, but this machine cannot reach it");
                findings.add(State::Problem, "member", text);
            }
            MemberState::Stopped => findings.add(State::Ok, "member", format!("{name} is stopped")),
            MemberState::Suspect | MemberState::Failed => {
                let text = format!("{name} is {}: start it again, or evict it", state.name());
                findings.add(State::Problem, "member", text);
            }
        }
        for address in addresses.iter().filter(|at| !has_answered && attempts.contains_key(at)) {
            check_address(attempts, &format!("{name} at"), *address, findings);
        }
    }
    if healthy > 0 {
        findings.add(State::Ok, "member", format!("reached {}", count(healthy, "live member")));
    }
}

/// Different versions are no problem, because every rolling upgrade has them.
fn check_versions(live: &[Member], findings: &mut Findings) {
    let mut counts = BTreeMap::new();
    for member in live {
        *counts.entry(&member.version).or_insert(0) += 1;
    }
    for (version, members) in counts {
        let members = count(members, "member");
        let (state, text) = match version {
            Some(version) => (State::Ok, format!("plasmid {version} runs at {members}")),
            None => (State::Unknown, format!("no version is known of {members}")),
        };
        findings.add(state, "version", text);
    }
}

fn check_limits(visit: &Visit, live: &[Member], findings: &mut Findings) -> Result {
    let mut known = 0;
    for member in live {
        if visit.node.limits_of(&member.id)?.is_some() {
            known += 1;
        } else {
            let text = format!("{} does not publish its limits", quoted(&member.id));
            findings.add(State::Unknown, "limits", text);
        }
    }
    let disagreements = visit.node.limit_disagreements();
    if disagreements.is_empty() && known > 1 {
        findings.add(State::Ok, "limits", format!("{known} members have the same limits"));
    }
    disagreements.into_iter().for_each(|text| findings.add(State::Problem, "limits", text));
    Ok(())
}

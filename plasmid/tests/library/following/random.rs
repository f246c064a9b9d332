//! A random search: whatever happens in a cluster, followers end up with its published keys.

use std::time::Duration;

use fastrand::Rng;
use plasmid::{Batch, Config, Error, Host, Limits, MemberState, Process, Publisher, core};

use crate::following::helpers::{Map, Tab};
use crate::helpers::{seeds, stream_round};

const IDS: [&str; 4] = ["a", "b", "c", "d"];

/// The number of hosts that publish. They are the first ones, and never restart.
const SERVERS: usize = 2;

fn start(rng: &mut Rng, at: usize, now: Duration) -> Result<Host, Error> {
    let generation = (now.as_millis() as u64) << 16;
    let process = Process { generation, nonce: rng.u64(..), seed: rng.u64(..) };
    // With few records, readers of the change feed often fall behind.
    let limits =
        Limits { change_records: rng.u64(..20), departed: rng.u64(..3), ..Limits::default() };
    let host: Host =
        core::Host::new(IDS[at].as_bytes(), process, Config { limits, ..Config::default() })?
            .into();
    host.tick_at(now)?;
    Ok(host)
}

/// Computes what the followers of `host` must see, without the change feed.
fn expected(host: &Host) -> Result<Map, Error> {
    let view = host.view()?;
    let mut members = view.participants();
    members.retain(|one| !matches!(one.member_state(), MemberState::Failed | MemberState::Stopped));
    members.sort_by_key(|one| std::cmp::Reverse(one.id()));
    let all = members.iter().flat_map(|one| one.entries()).chain(view.shared_entries());
    let published = all.filter(|entry| entry.key.starts_with(b"p/"));
    Ok(published.filter_map(|entry| Some((entry.key.to_vec(), entry.value?.to_vec()))).collect())
}

/// Changes a host at random. The host may refuse, for example after it has left.
fn change(rng: &mut Rng, host: &Host) {
    let mut key = || format!("{}/{}", rng.choice(["p", "p", "q"]).expect("any"), rng.u8(..12));
    let (key, other) = (key(), key());
    let value = vec![rng.u8(..); [1, 1, 500, 5000, 150_000][rng.usize(..5)]];
    let (ttl, id) = (Duration::from_secs(rng.u64(1..20)), IDS[rng.usize(..IDS.len())]);
    let states = [MemberState::Alive, MemberState::Suspect, MemberState::Failed];
    let _refused = match rng.u8(..20) {
        0..5 => host.set(key, value).is_err(),
        5..7 => host.delete(key).is_err(),
        7 => host.set_expiring(key, value, ttl).is_err(),
        8..10 => host.commit(Batch::new().set(key, value).delete(other)).is_err(),
        10..13 => host.shared().set(key, value).is_err(),
        13..15 => host.shared().delete(key).is_err(),
        15 => host.shared().set_expiring(key, value, ttl).is_err(),
        16 => host.change(|host| host.compact(None)).is_err(),
        17 => host.change(|host| host.evict(id.as_bytes())).is_err(),
        _ => host.change(|host| host.mark(id.as_bytes(), states[rng.usize(..3)])).is_err(),
    };
}

fn run(seed: u64) -> Result<(), Error> {
    let (rng, mut now) = (&mut Rng::with_seed(seed), Duration::from_secs(1_700_000_000));
    let mut hosts = (0..IDS.len()).map(|at| start(rng, at, now)).collect::<Result<Vec<_>, _>>()?;
    let publishers = hosts[..SERVERS].iter().map(|host| Publisher::new(host, "p/"));
    let mut publishers = publishers.collect::<Result<Vec<_>, _>>()?;
    let (mut tab, mut server) = (Tab::new(&publishers[0])?, 0);
    for step in 0..400 {
        let (at, other) = (rng.usize(..IDS.len()), rng.usize(..IDS.len()));
        now += Duration::from_millis(rng.u64(1..1000));
        hosts[at].tick_at(now)?;
        match rng.u8(..40) {
            0..20 => change(rng, &hosts[at]),
            20..26 if at != other => stream_round(&hosts[at], &hosts[other], usize::MAX)?,
            26 if at >= SERVERS => hosts[at] = start(rng, at, now)?,
            27 if at >= SERVERS => drop(hosts[at].leave()),
            28..32 => drop(publishers[at % SERVERS].update()?),
            32 => {
                server = at % SERVERS;
                tab.reconnect(&publishers[server])?;
            }
            33 => {
                publishers[server].update()?;
                tab.settle()?;
                assert!(tab.reported == expected(&hosts[server])?, "seed {seed}, step {step}");
            }
            _ => drop(tab.step()?),
        }
    }
    Ok(())
}

#[test]
fn followers_end_up_with_the_published_keys() {
    for seed in seeds(60) {
        run(seed).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
    }
}

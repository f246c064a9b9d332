//! The checks that honest hosts recover from an attack.

use std::collections::BTreeSet;

use plasmid_core::{Error, Host, Participant, Update};
use plasmid_tests::world::{Call, Checker, Map, World};

/// The maximum number of periods for a recovery: half an hour. Hosts without a clock measure time
/// by the messages that they receive.
const MAX_PERIODS: usize = 400;
/// The number of consecutive periods for which all copies must be correct: one minute. Some damage
/// appears only after a delay.
const STABLE_PERIODS: usize = 12;
const PERIOD_MS: u64 = 5_000;

/// Checks that all copies become correct, that every owner can write again, and that a new write
/// of any shared key wins.
pub(super) struct Recovery;

impl Checker for Recovery {
    fn finish(&mut self, world: &mut World) {
        settle(world);
        for at in world.all().chain(world.all()) {
            // A host whose id was forged repeatedly refuses writes for a while.
            let mut periods = 0;
            while let Err(error) = write(world, at) {
                assert!(error == Error::Conflict.into() && periods < MAX_PERIODS, "{at}: {error}");
                run_period(world, PERIOD_MS);
                periods += 1;
            }
        }
        let keys: BTreeSet<_> =
            world.hosts().flat_map(|host| shared_map(host).into_keys()).collect();
        write_shared_and_settle(world, keys);
    }
}

/// Checks that the hosts with flow control may write a few messages in a period, in all.
pub(super) struct Paces;

impl Checker for Paces {
    fn finish(&mut self, world: &mut World) {
        (0..40).for_each(|_| run_period(world, 1000));
        let paces = Vec::from_iter(world.hosts().filter_map(|host| host.write_pace()));
        let messages = paces.iter().sum::<u64>() as f64 / 1000.0 / world.random_budget() as f64;
        assert!((0.25..2.5).contains(&messages), "the rates have not recovered: {paces:?}");
    }
}

/// Makes a random change to a host's map or card.
pub(super) fn write(world: &mut World, at: usize) -> Result<u64, plasmid::Error> {
    let World { workload, rng, .. } = world;
    let call = match rng.u8(..9) {
        0 => Call::SetCard(workload.value(rng)),
        1 => Call::Compact(None),
        _ => workload.write(rng),
    };
    world.try_call(at, call)
}

/// Sets or deletes each shared key at a random host, and checks that these writes win.
pub(super) fn write_shared_and_settle(world: &mut World, keys: impl IntoIterator<Item = Vec<u8>>) {
    let mut expected = Map::new();
    for key in keys {
        let (at, value) = (world.random_host(), world.workload.value(&mut world.rng));
        if world.rng.u8(..4) == 0 {
            world.call(at, Call::DeleteShared(key));
        } else {
            expected.insert(key.clone(), value.clone());
            world.call(at, Call::SetShared(key, value, None));
        }
    }
    settle(world);
    assert_eq!(shared_map(&world[0]), expected, "a write of a shared key has not won");
}

/// Advances the time, and lets each host run one round.
pub(super) fn run_period(world: &mut World, ms: u64) {
    world.advance(ms);
    let budget = world.random_budget();
    let members = world.members();
    for at in members.clone() {
        let peer = world.random_peer(at);
        world.round_with(at, peer, budget, |_, _| members.contains(&peer));
    }
}

fn settle(world: &mut World) {
    let mut stable = 0;
    for _ in 0..MAX_PERIODS {
        run_period(world, PERIOD_MS);
        stable = if compare_with_owners(world).is_ok() { stable + 1 } else { 0 };
        if stable == STABLE_PERIODS {
            return;
        }
    }
    compare_with_owners(world).expect("the hosts recover");
}

/// Checks that all hosts read the values and the card of each owner, and the same shared map.
/// Participants that the attacker has invented are ignored.
pub(super) fn compare_with_owners(world: &World) -> Result<(), String> {
    fn contents(copy: Option<Participant<'_>>) -> impl PartialEq {
        let entries = copy.map(|copy| copy.entries()).unwrap_or_default();
        let values: Vec<_> = entries.into_iter().map(|entry| (entry.key, entry.value)).collect();
        (values, copy.and_then(|copy| copy.card()))
    }
    let shared = shared_map(&world[0]);
    for (at, owner) in world.hosts().enumerate() {
        let own = contents(owner.participant(owner.id()));
        let mut copies = world.hosts().map(|host| contents(host.participant(owner.id())));
        if let Some(reader) = copies.position(|copy| copy != own) {
            return Err(format!("host {reader} has a wrong copy of host {at}"));
        }
        if shared_map(owner) != shared {
            return Err(format!("host {at} has a different shared map"));
        }
    }
    Ok(())
}

fn shared_map(host: &Host) -> Map {
    let pair = |entry: Update<'_>| (entry.key.to_vec(), entry.value.unwrap_or_default().to_vec());
    host.view().shared_entries().into_iter().map(pair).collect()
}

//! Programs that leave their datagrams to a gossiper. The address of a machine is its index.
//!
//! The datagrams fly among all others, so every step for the network applies to them.

use std::time::Duration;
use std::{iter, mem};

use plasmid_core::{Gossiper, GossiperConfig, Host, MemberState, Status};

use super::checkers::in_sync_beside_orphans;
use super::{Call, Event, Machine, Packet, Step, World};

/// The steps that a world with gossipers needs beside its faults.
pub const STEPS: &[(u32, Step)] = &[(12, transmit), (4, run_briefly), (1, lose_large)];

/// A seed of all gossipers. It leads to a random machine each time.
const SERVICE: u8 = 200;

/// The published address of the third machine. It leads nowhere, as behind NAT.
const PRIVATE: u8 = 201;

/// Calls the gossiper of a machine, which starts at its first use. `work` may pass it `packet`.
fn with<R>(
    world: &mut World,
    at: usize,
    packet: Option<&Packet>,
    work: impl FnOnce(&mut Gossiper, &mut Host, Duration) -> R,
) -> R {
    // So the checkers see the time before the gossiper passes it on.
    world.tick(at);
    let Machine { host, gossiper, spec, .. } = &mut world.machines[at];
    let now_ms = world.now_ms.saturating_add_signed(spec.clock_skew_ms.expect("a clock"));
    let result = host.change(|host| {
        let gossiper = gossiper.get_or_insert_with(|| {
            let address = if at == 2 { PRIVATE } else { at as u8 };
            let mut config = GossiperConfig::new([address]).seed([0]).seed([SERVICE]);
            config.bytes_per_second = if at == 3 { 50_000 } else { 0 };
            config.budget = spec.gossiper_budget.expect("a machine with a gossiper");
            Gossiper::new(host, config).expect("valid options")
        });
        work(gossiper, host, Duration::from_millis(now_ms))
    });
    world.report(at, Event::Gossiped(packet));
    result
}

/// Puts the datagrams of a gossiper in flight.
pub fn transmit(world: &mut World, at: usize) {
    let Some(budget) = world.machines[at].spec.gossiper_budget else { return };
    let datagrams = with(world, at, None, |gossiper, host, now| {
        Vec::from_iter(iter::from_fn(|| gossiper.transmit(host, now)))
    });
    for (address, bytes) in datagrams {
        let to = match address[0] {
            SERVICE => world.rng.usize(..world.machines.len()),
            PRIVATE => continue,
            to => to.into(),
        };
        let packet = world.packet(at, to, bytes, budget);
        world.count(if packet.is_on_channel() {
            "packets of channels"
        } else {
            "messages of gossipers"
        });
        world.packets.push(packet);
    }
}

/// Loses the large datagrams to a machine, as a link with a small MTU does.
fn lose_large(world: &mut World, at: usize) {
    world.packets.retain(|packet| packet.to != at || packet.bytes.len() < 500);
}

/// Passes a datagram to the gossiper of its receiver, and puts the answers in flight.
pub(super) fn receive(world: &mut World, packet: &Packet) {
    let bytes = packet.corrupted.as_ref().unwrap_or(&packet.bytes);
    let result = with(world, packet.to, Some(packet), |gossiper, host, now| {
        gossiper.receive(host, bytes, &[packet.from as u8], now)
    });
    assert_eq!(result.is_err(), packet.corrupted.is_some(), "{packet:?}: {result:?}");
    transmit(world, packet.to);
}

/// Lets some time pass, in which all datagrams in flight arrive.
fn pass(world: &mut World, ms: u64) {
    world.now_ms += ms;
    for packet in mem::take(&mut world.packets) {
        if world.can_reach(packet.from, packet.to) {
            receive(world, &packet);
        }
    }
    world.all().for_each(|at| transmit(world, at));
}

/// Runs all gossipers for a few round trips.
pub fn run_briefly(world: &mut World, _: usize) {
    (0..world.rng.u8(1..8)).for_each(|_| pass(world, 2));
}

/// Checks that the gossipers alone bring all hosts in sync, and find out who is alive.
pub fn converge(world: &mut World) {
    world.isolate(None);
    for at in world.all() {
        // A host that has yielded to a twin would wait for the twin's silence.
        if mem::take(&mut world.machines[at].has_met_twin) {
            world.call(at, Call::Renew);
        }
    }
    // An evicted host returns after a pause, and readers see evictions after a minute.
    let end_ms = world.now_ms + 300_000;
    pass(world, 2);
    while let Err(difference) = in_sync_beside_orphans(world).and_then(|()| all_agree(world)) {
        assert!(world.now_ms < end_ms, "the gossipers do not converge: {difference}");
        pass(world, if world.packets.is_empty() { 500 } else { 2 });
    }
}

/// Compares the member states with the truth, and the shared keys of the workload among the hosts.
fn all_agree(world: &World) -> Result<(), String> {
    let first = world.view(0);
    for view in world.all().map(|at| world.view(at)) {
        for copy in view.participants().iter().filter(|it| it.status() == Status::Present) {
            let is_running = world.machines.iter().any(|it| it.spec.id == copy.id());
            let truth = if is_running { MemberState::Alive } else { MemberState::Failed };
            let has_gossiper = copy.card().is_some_and(|card| card.starts_with(b"gossiper"));
            if has_gossiper && copy.member_state() != truth {
                return Err(format!("{copy:?} is not {truth:?} at {:?}", view.id()));
            }
        }
        let mut keys = (0..world.workload.keys).map(|number| world.workload.nth_key(number));
        if let Some(key) = keys.find(|key| view.get_shared(key) != first.get_shared(key)) {
            return Err(format!("the shared key {key:?} differs at {:?}", view.id()));
        }
    }
    Ok(())
}

//! Repeated restarts, processes with the same id, and owners that never stop writing.

use plasmid_core::{Error, Host, Status};
use plasmid_tests::dump::Copy;
use plasmid_tests::kit::{gossip, host, value};
use plasmid_tests::memory;
use plasmid_tests::world::checkers::in_sync;
use plasmid_tests::world::{Source, World};

use crate::lifecycle::{LARGE, join, values};

/// Gossips until the hosts are in sync. Panics after 100 rounds per host.
fn converge(world: &mut World) {
    let gossip = |_| {
        world.gossip(LARGE);
        in_sync(world).is_ok()
    };
    assert!((0..100).any(gossip), "{:?}", in_sync(world));
}

#[test]
fn a_thousand_restarts_of_fifty_ids_leave_fifty_participants() {
    const IDS: usize = 50;
    let id = |at: usize| format!("worker{at}").into_bytes();
    let mut world = World::new(1);
    let meet_peer = |world: &mut World, at| {
        let peer = world.random_peer(at);
        world.round(at, peer, LARGE);
    };
    for at in 0..IDS {
        join(&mut world, &id(at), 1);
    }
    for number in 0..1_000u64 {
        let at = world.rng.usize(..IDS);
        match number % 10 {
            0 => assert!(world[at].leave().is_ok()),
            1 => {
                let result = world[(at + 1) % IDS].evict(&id(at));
                assert!(result.is_ok() || result == Err(Error::UnknownParticipant));
            }
            _ => {}
        }
        meet_peer(&mut world, (at + 2) % IDS);
        // Real generations consist of a time in milliseconds and random bits, so two processes that
        // start in the same millisecond can have them in any order.
        let generation = ((1 + number / 2) << 16) | u64::from(world.rng.u16(..));
        world.machines[at].spec.generation = generation;
        world.restart(at, Source::Empty);
        world[at].set(b"restart", number.to_string().as_bytes()).expect("a small value");
        meet_peer(&mut world, at);
        meet_peer(&mut world, at);
    }
    converge(&mut world);
    for host in world.hosts() {
        let all = host.view().participants();
        assert_eq!(all.len(), IDS);
        assert!(all.iter().all(|copy| copy.status() == Status::Present));
        assert_eq!(host.view().forgotten(), 0);
        for peer in world.hosts() {
            assert_eq!(values(host, peer.id()), values(peer, peer.id()));
        }
    }
}

#[test]
fn two_processes_with_one_id_both_notice_and_do_not_flood_the_fleet() {
    let mut world = World::new(2);
    for at in 0..16u8 {
        join(&mut world, &[b'p', at], 1);
        world[usize::from(at)].set(b"k", b"1").expect("a small value");
    }
    join(&mut world, b"twin", 7);
    world[16].set(b"k", b"1").expect("a small value");
    world.gossip_for(50);
    in_sync(&world).expect("50 seconds are enough");
    let idle = world.gossip_for(20);

    join(&mut world, b"twin", 7);
    let twins = [16, 17];
    for at in twins {
        for key in 0..100u8 {
            world[at].set(&[key], &[at as u8; 100]).expect("the conflict is not detected yet");
        }
    }
    // Each twin takes a few new generations. The one that is overtaken then stops writing.
    let has_yielded = |host: &mut Host| host.set(b"k", b"1") == Err(Error::Conflict);
    let mut rounds = 0;
    while !world.hosts_mut().skip(twins[0]).any(has_yielded) {
        world.gossip_for(1);
        rounds += 1;
        assert!(rounds < 100, "neither twin yields");
    }
    assert!(twins.iter().all(|at| world[*at].conflicts() > 0), "both have noticed");
    world.gossip_for(20);
    let generations = twins.map(|at| world[at].generation());

    // Nothing more happens while both are running: no generation grows, and hosts only send
    // digests. Each map has 10,000 bytes. Sending one of them every other second would exceed the
    // bound below.
    let bytes = world.gossip_for(20);
    world.gossip_for(300);
    assert_eq!(twins.map(|at| world[at].generation()), generations);
    let max = 7 + 8 * (1 << 17);
    assert!(generations.iter().all(|generation| *generation <= max), "{generations:?}");
    assert!(bytes < idle * 3 / 2, "{bytes} bytes in 20 rounds, {idle} before");

    // The twin that still writes is shut down. A minute later, the other one continues by itself.
    let winner = twins.into_iter().find(|at| !has_yielded(&mut world[*at]));
    world.machines.remove(winner.expect("only one has yielded"));
    world.gossip_for(50);
    assert!(has_yielded(&mut world[16]));
    world.gossip_for(30);
    world[16].set(b"k", b"settled").expect("the other process is gone");
    converge(&mut world);
    assert!(world.hosts().all(|host| value(host, b"twin", b"k") == Some(b"settled")));
}

#[test]
fn endless_overwriting_with_history_takes_limited_memory() {
    const VALUE: usize = 4096;
    const WRITES: usize = 100_000;
    // The host `gone` meets the owner, acknowledges its map, and never returns.
    let [mut owner, mut reader, mut gone] = ["owner", "reader", "gone"].map(host);
    assert!(owner.config().state.history && owner.config().auto_compact);
    gossip(&mut gone, &mut owner, LARGE);
    gossip(&mut gone, &mut owner, LARGE);

    let before = memory::live();
    let held = |host: &Host| -> usize {
        let updates = host.participant(b"owner").into_iter().flat_map(|copy| copy.updates());
        updates.filter_map(|update| update.value).map(<[u8]>::len).sum()
    };
    let mut max = 0;
    for write in 0..WRITES {
        owner.set(&[(write % 10) as u8], &vec![write as u8; VALUE]).expect("no limit is reached");
        if write % 100 == 0 {
            gossip(&mut reader, &mut owner, LARGE);
            max = max.max(held(&owner)).max(held(&reader));
        }
    }
    // There are ten newest values, replaced ones of four times as many bytes, and those that were
    // written since the last compaction.
    assert!(max <= VALUE * (10 + 4 * 10 + 10), "{max} bytes, {} of newest values", 10 * VALUE);
    // The owner wrote 400 MB.
    let grown = memory::live() - before;
    assert!(grown < 64 << 20, "{grown} bytes allocated");
    gossip(&mut reader, &mut owner, LARGE);
    let [copy, own] = [&reader, &owner].map(|it| it.participant(b"owner").expect("a known id"));
    assert!(Copy::of(copy) == Copy::of(own), "{copy:?} differs from {own:?}");
}

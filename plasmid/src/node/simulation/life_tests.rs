//! Takes each kind of data through all [lives](super::lives), in random orders.

use std::time::Duration;

use fastrand::Rng;

use crate::node::simulation::checks::{MS, SECOND, with_seeds};
use crate::node::simulation::lives::{ALL_ARE_KILLED, ANY, LIVES, Service, Storage};
use crate::node::simulation::oracle::{Adds, Broadcasts, Oracle, OwnKeys, REMEMBERED, SharedKeys};
use crate::node::simulation::process::expect_write;
use crate::node::simulation::tcp::Cluster;

fn holds_in_every_life<O: Oracle + Default + 'static>() {
    with_seeds(1, |seed| {
        for storage in ANY {
            println!("{storage:?}");
            let mut lives = Vec::from_iter(LIVES.iter().filter(|it| it.storages.contains(storage)));
            Rng::with_seed(seed).shuffle(&mut lives);
            let mut service = Service::new::<O>(*storage, seed);
            lives.into_iter().for_each(|life| service.live(life));
        }
    });
}

#[test]
#[ignore = "a slow simulation"]
fn own_keys_hold_in_every_life() {
    holds_in_every_life::<OwnKeys>();
}

#[test]
#[ignore = "a slow simulation"]
fn shared_keys_hold_in_every_life() {
    holds_in_every_life::<SharedKeys>();
}

/// With this seed, a node deletes a value that its state file does not have yet.
#[test]
fn a_state_file_keeps_a_value_away_whose_delete_is_forgotten() {
    Service::new::<SharedKeys>(Storage::Files, 1).live(&ALL_ARE_KILLED);
}

/// Lets the last of six nodes delete a flag, and forget that before it can push the delete.
fn forget_an_unsent_delete(shares_memory: bool, seed: u64) -> Cluster {
    let mut cluster = Cluster::switched_off(3, 2, seed);
    for node in &mut cluster.nodes {
        node.config.remembered = REMEMBERED;
        node.place.shares_memory = shares_memory;
    }
    let mut cluster = cluster.settle_in_order(0..6);
    cluster.set_flag(0, "flag");
    cluster.advance(SECOND);
    let host = cluster.host(5).expect("a running node").clone();
    expect_write(host.shared().delete("flag"));
    for number in 0..3 * REMEMBERED {
        expect_write(host.shared().delete(number.to_string()));
    }
    assert_eq!(host.view().expect("a host").shared_write(b"flag"), None);
    cluster.perform_actions(5);
    cluster
}

#[test]
fn a_delete_that_is_forgotten_before_its_push_reaches_all_nodes_without_delay() {
    with_seeds(3, |seed| {
        for (shares_memory, closes) in [(false, false), (false, true), (true, false), (true, true)]
        {
            let mut cluster = forget_an_unsent_delete(shares_memory, seed);
            if closes {
                assert_eq!(cluster.close_node(5).1, [""; 0]);
            }
            cluster.advance(50 * MS);
            for at in cluster.running() {
                cluster.check_flags(at, &[], &["flag".into()]);
            }
        }
    });
}

#[test]
fn a_peer_confirms_a_forgotten_delete_only_when_it_has_given_up_the_value() {
    with_seeds(3, |seed| {
        let mut cluster = forget_an_unsent_delete(false, seed);
        let seen = cluster.host(5).expect("a node").begin_wait_seen(None, Some(5)).expect("a host");
        cluster.wake(5);
        let is_over = || seen.wait(Some(Duration::ZERO), false).expect("no refusal");
        let end = cluster.now + SECOND;
        while !is_over() {
            assert!(cluster.now < end, "not all have confirmed");
            cluster.advance(MS / 20);
        }
        (0..5).for_each(|at| cluster.check_flags(at, &[], &["flag".into()]));
    });
}

#[test]
#[ignore = "a slow simulation"]
fn messages_hold_in_every_life() {
    holds_in_every_life::<Broadcasts>();
}

#[test]
#[ignore = "a slow simulation"]
fn totals_hold_in_every_life() {
    holds_in_every_life::<Adds>();
}

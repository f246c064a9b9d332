//! Takes each kind of data through all [lives](super::lives), in random orders.

use fastrand::Rng;

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::lives::{ALL_ARE_KILLED, ANY, LIVES, Service, Storage};
use crate::node::simulation::oracle::{Adds, Broadcasts, Oracle, OwnKeys, SharedKeys};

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
fn own_keys_hold_in_every_life() {
    holds_in_every_life::<OwnKeys>();
}

#[test]
fn shared_keys_hold_in_every_life() {
    holds_in_every_life::<SharedKeys>();
}

/// With this seed, a node deletes a value that its state file does not have yet.
#[test]
fn a_state_file_keeps_a_value_away_whose_delete_is_forgotten() {
    Service::new::<SharedKeys>(Storage::Files, 1).live(&ALL_ARE_KILLED);
}

#[test]
fn messages_hold_in_every_life() {
    holds_in_every_life::<Broadcasts>();
}

#[test]
fn totals_hold_in_every_life() {
    holds_in_every_life::<Adds>();
}

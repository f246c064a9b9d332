//! Takes each kind of data through all [lives](super::lives), in random orders.

use fastrand::Rng;

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::lives::{Life, Service, Storage};
use crate::node::simulation::oracle::{Adds, Broadcasts, Oracle, OwnKeys, SharedKeys};

const STORAGES: [Storage; 3] = [Storage::None, Storage::Directory, Storage::Files];

fn holds_in_every_life<O: Oracle + Default>() {
    with_seeds(1, |seed| {
        for storage in STORAGES {
            let mut lives = Life::ALL.to_vec();
            lives.retain(|life| life.suits(storage));
            Rng::with_seed(seed).shuffle(&mut lives);
            let mut service = Service::<O>::new(storage, seed);
            for (at, life) in lives.iter().enumerate() {
                assert_eq!(service.live(*life), Ok(()), "{storage:?}, after {:?}", &lives[..=at]);
            }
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
    assert_eq!(Service::<SharedKeys>::new(Storage::Files, 1).live(Life::AllAreKilled), Ok(()));
}

#[test]
fn messages_hold_in_every_life() {
    holds_in_every_life::<Broadcasts>();
}

#[test]
fn totals_hold_in_every_life() {
    holds_in_every_life::<Adds>();
}

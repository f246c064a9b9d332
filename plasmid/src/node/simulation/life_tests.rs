//! Takes each kind of data through all [lives](super::lives), in random orders.

use fastrand::Rng;

use crate::node::simulation::checks::with_seeds;
use crate::node::simulation::lives::{Life, Service, Storage};
use crate::node::simulation::oracle::{Adds, Broadcasts, Oracle, OwnKeys, SharedKeys};

const STORAGES: [Storage; 3] = [Storage::None, Storage::Directory, Storage::Files];

/// `defects` are the expected failures: lives in which this kind of data does not hold, each with a
/// part of its message. They stay out of the random orders, and each must still fail alone.
fn holds_in_every_life<O: Oracle + Default>(defects: &[(Life, &str)]) {
    with_seeds(4, |seed| {
        for storage in STORAGES {
            let mut lives = Life::ALL.to_vec();
            lives.retain(|life| life.suits(storage) && defects.iter().all(|it| it.0 != *life));
            Rng::with_seed(seed).shuffle(&mut lives);
            let mut service = Service::<O>::new(storage, seed);
            for (at, life) in lives.iter().enumerate() {
                assert_eq!(service.live(*life), Ok(()), "{storage:?}, after {:?}", &lives[..=at]);
            }
        }
    });
    for (life, text) in defects {
        let runs = (0..20).flat_map(|seed| STORAGES.map(|storage| (storage, seed)));
        let fails = runs.filter(|(storage, _)| life.suits(*storage)).any(|(storage, seed)| {
            Service::<O>::new(storage, seed).live(*life).is_err_and(|it| it.contains(text))
        });
        assert!(fails, "{life:?} holds now, so remove it from the defects");
    }
}

#[test]
fn own_keys_hold_in_every_life() {
    holds_in_every_life::<OwnKeys>(&[]);
}

#[test]
fn shared_keys_hold_in_every_life() {
    holds_in_every_life::<SharedKeys>(&[]);
}

/// With this seed, a node deletes a value that its state file does not have yet.
#[test]
fn a_state_file_keeps_a_value_away_whose_delete_is_forgotten() {
    assert_eq!(Service::<SharedKeys>::new(Storage::Files, 1).live(Life::AllAreKilled), Ok(()));
}

#[test]
fn messages_hold_in_every_life() {
    holds_in_every_life::<Broadcasts>(&[]);
}

#[test]
fn totals_hold_except_for_the_known_defects() {
    holds_in_every_life::<Adds>(&[
        (Life::AllAreKilled, "the total is 0"),
        (Life::LiveCopyIsRestored, "the total is 0"),
        (Life::EndsBehindPartition, "the total is"),
        (Life::ClockIsWrongForAMoment, "the total is"),
    ]);
}

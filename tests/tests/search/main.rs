//! A random search for lasting harm. An attacker sends hostile messages to a fleet of honest hosts:
//! a single one, or one in each round for a while. Some honest rounds later, every host must read
//! what each owner wrote, and every owner can write. All hosts must have the same shared map, and
//! the next write of a shared key must win.
//!
//! A failure names the seed and the hostile messages, without the parts that are not needed. To try
//! others: `RUNS=1000000 SEED=50000 cargo test -p plasmid-tests --test search`.

mod fleet;
mod hostile;
mod show;

use fastrand::Rng;
use plasmid_tests::seeds;

use crate::fleet::{Fleet, HOSTS};
use crate::hostile::Hostile;

/// The number of attacks. `make test-deep` makes more.
const ATTACKS: u64 = 400;

/// The hostile messages of one attack, with their rounds.
type Attack = Vec<(usize, Hostile)>;

/// In some schedules, the attacker does nothing but evict the hosts. Readers at hosts with a clock
/// never notice that.
fn only_evicts(seed: u64, fleet: &Fleet) -> bool {
    seed.is_multiple_of(8) && fleet.now_ms.is_some()
}

/// Attack a fleet, and look at the harm after some honest rounds. `next` returns the hostile
/// message of a round.
fn harm(seed: u64, mut next: impl FnMut(usize, &Fleet) -> Option<Hostile>) -> Result<(), String> {
    let mut fleet = Fleet::new(seed);
    let mut rng = Rng::with_seed(seed);
    let only_evicts = only_evicts(seed, &fleet);
    if only_evicts {
        // A host must have heard of the others in the last half minute.
        (0..10).for_each(|_| fleet.round(1000));
    } else if rng.bool() {
        // One host misses the attack, and some updates before it.
        fleet.go_away();
        for at in (0..HOSTS).cycle().take(4 * HOSTS) {
            fleet.write_if_present(at).expect("nobody attacks yet");
        }
        (0..3).for_each(|_| fleet.round(1000));
    }
    let rounds = if rng.bool() { 1 } else { rng.usize(1..40) };
    for round in 0..rounds {
        if let Some(message) = next(round, &fleet) {
            // The attacker gets an answer, or the message is refused.
            let _ = fleet.hosts[message.to].receive(&message.bytes(), 1400);
        }
        if only_evicts {
            fleet.check()?;
        } else {
            for at in (0..HOSTS).filter(|_| rng.u8(..4) == 0) {
                // A host can refuse to write during an attack.
                let _ = fleet.write_if_present(at);
            }
        }
        fleet.round(1000);
    }
    fleet.come_back();
    fleet.join();
    fleet.settle()?;
    fleet.check_writes()
}

fn run(seed: u64) {
    let mut rng = Rng::with_seed(!seed);
    let mut attack: Attack = Vec::new();
    let mut kind = String::new();
    let result = harm(seed, |round, fleet| {
        kind = fleet.kind();
        let draw = if only_evicts(seed, fleet) { hostile::eviction } else { hostile::message };
        let message = draw(&mut rng, fleet);
        attack.push((round, message.clone()));
        Some(message)
    });
    if let Err(harm) = result {
        let (attack, harm) = shorten(seed, attack, harm);
        let messages = attack.iter().map(|(round, message)| {
            let (to, text) = (fleet::name(message.to), show::message(&message.bytes()));
            format!("\nround {round}, to {to}: {text}")
        });
        panic!("{harm}\nin {kind}{}", messages.collect::<String>());
    }
}

/// Leave out messages and their parts, as long as there is still some harm.
fn shorten(seed: u64, mut attack: Attack, mut harm: String) -> (Attack, String) {
    while let Some((less, still)) = smaller(&attack).into_iter().find_map(|less| {
        let replay = |round, _: &Fleet| {
            less.iter().find(|(at, _)| *at == round).map(|(_, message)| message.clone())
        };
        let still = self::harm(seed, replay).err()?;
        Some((less, still))
    }) {
        (attack, harm) = (less, still);
    }
    (attack, harm)
}

/// The same attack without half of its messages, without one, or without one part of a message.
fn smaller(attack: &Attack) -> Vec<Attack> {
    let (first, last) = attack.split_at(attack.len() / 2);
    let mut all = if first.is_empty() { vec![] } else { vec![first.to_vec(), last.to_vec()] };
    for at in 0..attack.len() {
        let mut less = attack.clone();
        less.remove(at);
        all.push(less);
    }
    for (at, (round, message)) in attack.iter().enumerate() {
        for part in message.smaller() {
            let mut less = attack.clone();
            less[at] = (*round, part);
            all.push(less);
        }
    }
    all
}

#[test]
fn no_hostile_message_does_lasting_harm() {
    seeds::run_all(ATTACKS, &[], |seed| {
        run(seed);
        seeds::Coverage::new()
    });
}

#[test]
fn without_an_attack_there_is_no_harm() {
    for seed in 0..50 {
        harm(seed, |_, _| None).expect("nobody attacks");
    }
}

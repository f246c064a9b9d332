//! Amplification attacks. The answer to a datagram with a spoofed source address goes to the
//! victim, so it must not be much larger than the datagram.

use plasmid_core::{Config, Host, Secret};
use plasmid_tests::craft::{digest, tag};
use plasmid_tests::kit::{from, host_with, round, version};

fn host(id: &[u8], pad_datagrams: bool, secrets: &[Secret]) -> Host {
    let secrets = secrets.to_vec();
    let mut host = host_with(id, Config { pad_datagrams, secrets, ..Config::default() });
    for key in 0..200u8 {
        host.set(&[key], &[key; 50]).expect("a small value");
    }
    host
}

/// Runs one round with `a` as the initiator, and returns the sizes of its messages.
fn lens(a: &mut Host, b: &mut Host, budget: usize) -> Vec<usize> {
    round(a, b, budget).iter().map(Vec::len).collect()
}

#[test]
fn an_answer_is_at_most_three_times_as_long_as_the_message() {
    let secrets = [Secret::new([7; 32]).expect("32 bytes")];
    for (secrets, min) in [(&secrets[..0], 512), (&secrets[..], 545)] {
        for budget in [min, 600, 1_200, 20_000] {
            let [mut a, mut b] = [b"a", b"b"].map(|id| host(id, true, secrets));
            let mut rounds = 0;
            while version(&a, b"b") != Some(200) || version(&b, b"a") != Some(200) {
                let lens = lens(&mut a, &mut b, budget);
                assert!(lens.iter().all(|len| *len <= budget), "{lens:?}");
                assert!(lens.windows(2).all(|pair| pair[1] <= 3 * pair[0]), "{lens:?}");
                rounds += 1;
                assert!(rounds < 200, "the hosts do not get in sync");
            }
        }
    }
}

/// Hosts that expect few differences add little padding. An update still arrives in one round if it
/// is small or comes from the initiator.
#[test]
fn hosts_in_sync_pad_little() {
    for budget in [512, 1_200, 65_507, 1 << 24] {
        let [mut a, mut b] = [b"a", b"b"].map(|id| host(id, true, &[]));
        (0..40).for_each(|_| drop(lens(&mut a, &mut b, budget)));
        let rounds = (0..67).map(|_| lens(&mut a, &mut b, budget).iter().sum::<usize>());
        let larger = rounds.filter(|bytes| *bytes > 250).count();
        assert!(larger <= 1, "{larger} rounds have more than 250 bytes");
        a.set(b"k", &vec![1; budget.min(1_200) - 200]).expect("a small value");
        lens(&mut a, &mut b, budget);
        assert_eq!(version(&b, b"a"), Some(201), "{budget} bytes");
        (0..40).for_each(|_| drop(lens(&mut a, &mut b, budget)));
        b.set(b"k", &[1; 300]).expect("a small value");
        lens(&mut a, &mut b, budget);
        assert_eq!(version(&a, b"b"), Some(201), "{budget} bytes");
    }
}

/// The limit applies only with `pad_datagrams`, and only to budgets that a datagram can have.
#[test]
fn a_short_datagram_gets_no_large_answer() {
    let syn = from(b"x", 1).section(tag::DIGEST, &digest(&[])).finish();
    assert!(syn.len() < 60, "{} bytes", syn.len());
    for (pad_datagrams, budget, expected) in
        [(false, 1_200, true), (true, 1_200, false), (true, 65_507, false), (true, 1 << 17, true)]
    {
        let mut host = host(b"a", pad_datagrams, &[]);
        let answer = host.receive(&syn, budget).expect("a valid message").message;
        assert_eq!(answer.is_some_and(|answer| answer.len() > 1_000), expected, "{budget} bytes");
    }
}

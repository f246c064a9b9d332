//! Values that are far larger than a datagram.

use plasmid_core::Host;
use plasmid_tests::kit::value;
use plasmid_tests::world::World;

use crate::lifecycle::{DATAGRAM, join};

#[test]
fn a_mebibyte_reaches_all_hosts_in_datagrams_and_delays_no_other_update() {
    const HOSTS: usize = 5;
    let mut world = World::new(3);
    for at in 0..HOSTS {
        join(&mut world, format!("p{at}").as_bytes(), 0);
    }
    let mut rng = fastrand::Rng::with_seed(4);
    let large: Vec<u8> = (0..1 << 20).map(|_| rng.u8(..)).collect();
    world[0].set(b"value", &large).expect("the value is within the limit");
    world[0].set(b"behind", b"1").expect("the value is small");

    let (mut rounds, mut written, mut slowest) = (0, 0u64, 0);
    let mut since = 0;
    while !world.hosts().skip(1).all(|host| value(host, b"p0", b"behind").is_some()) {
        let count = written.to_string().into_bytes();
        let has = |host: &Host| value(host, b"p1", b"count") == Some(&count[..]);
        if written == 0 || world.hosts().all(has) {
            slowest = slowest.max(rounds - since);
            since = rounds;
            written += 1;
            let count = written.to_string().into_bytes();
            world[1].set(b"count", &count).expect("the value is small");
        }
        world.gossip(DATAGRAM);
        rounds += 1;
        // 1 MiB takes about 2,400 datagrams.
        assert!(rounds < 10_000, "the large value does not arrive");
        for host in world.hosts().skip(1) {
            let seen = value(host, b"p0", b"value");
            assert!(seen.is_none_or(|seen| seen == large), "a reader sees a part of the value");
        }
    }
    // Among five hosts that meet at random, an update takes two or three rounds.
    assert!(slowest < 15, "an update of another host took {slowest} rounds");
    assert!(written as usize > rounds / 15);
    assert!(world.hosts().skip(1).all(|host| value(host, b"p0", b"value") == Some(&large)));
}

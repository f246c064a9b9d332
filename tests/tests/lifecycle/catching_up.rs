//! Copies that lag behind their owner.

use plasmid_core::{Config, Digests};
use plasmid_tests::kit::{answer, gossip, host_with, process, set, start};
use plasmid_tests::seeds::with_seeds;
use plasmid_tests::world::{Spec, World};

use crate::lifecycle::{DATAGRAM, LARGE, values};

/// The 4,000 bytes of updates and the 200 listed versions take about a dozen datagrams.
#[test]
fn a_lagging_copy_catches_up_despite_loss_while_its_owner_writes_and_compacts() {
    const KEYS: u64 = 300;
    let key = |number: u64| format!("key{number}").into_bytes();
    with_seeds(20, |seed| {
        let config = Config { auto_compact: false, ..Config::default() };
        let mut world = World::new(seed);
        let [owner, reader] =
            ["owner", "reader"].map(|id| world.add(Spec::new(id, config.clone())));
        (0..KEYS).for_each(|number| set(&mut world[owner], key(number), [1; 30]));
        world.round(reader, owner, LARGE);
        for number in (0..KEYS).step_by(3) {
            world[owner].delete(&key(number)).expect("there is no limit");
            set(&mut world[owner], key(number + 1), [2; 30]);
        }
        let versions = |world: &World, at: usize| {
            let copy = world[at].participant(b"owner").expect("a known participant");
            (copy.max_version(), copy.gc_version())
        };
        let mut rounds = 0;
        while versions(&world, reader) != versions(&world, owner) {
            assert!(rounds < 60, "the copy still lags after {rounds} rounds");
            if rounds % 10 == 0 {
                let [written, deleted] = [(); 2].map(|()| key(world.rng.u64(..KEYS)));
                set(&mut world[owner], written, [3; 30]);
                world[owner].delete(&deleted).expect("there is no limit");
                world[owner].compact(None).expect("the host can write");
            }
            // A quarter of the datagrams is lost.
            world.round_with(reader, owner, DATAGRAM, |world, _| world.rng.u8(..4) > 0);
            rounds += 1;
        }
        assert_eq!(values(&world[reader], b"owner"), values(&world[owner], b"owner"));
    });
}

/// A copy that has missed a compaction has all updates after the first round, but must still be
/// compared with a keep list that spans several datagrams.
#[test]
fn repeating_rounds_while_again_is_set_completes_a_catch_up() {
    let config = Config { auto_compact: false, ..Config::default() };
    let [mut owner, mut reader] = ["owner", "reader"].map(|id| host_with(id, config.clone()));
    (0..600).for_each(|number| set(&mut owner, format!("key{number}"), "v"));
    gossip(&mut reader, &mut owner, LARGE);
    owner.delete(b"key7").expect("there is no limit");
    owner.compact(None).expect("the host can write");
    let rounds = (1..20).find(|_| {
        let answer = answer(&mut reader, &mut owner, DATAGRAM);
        !reader.receive(&answer, DATAGRAM).expect("a valid answer").again
    });
    assert!(rounds.expect("the reader stops") > 1, "the list fits into one datagram");
    assert_eq!(values(&reader, b"owner"), values(&owner, b"owner"));
}

/// The clock of the writer was set back. The only copy of its earlier state is catching up, so its
/// host sends none of it. That host must still report the higher generation to the writer.
#[test]
fn a_writer_learns_of_its_earlier_generation_from_a_copy_that_is_catching_up() {
    for digests in [Digests::Plain, Digests::Smallest, Digests::Sketch] {
        let config = Config { digests, ..Config::default() };
        let mut reader = host_with("reader", config.clone());
        let mut writer = start("writer", process(9, 1), config.clone());
        writer.set(b"a", &[0; 300]).expect("the value is small");
        writer.set(b"b", &[0; 300]).expect("the value is small");
        writer.delete(b"b").expect("there is no limit");
        writer.set(b"b", &[0; 300]).expect("the value is small");
        writer.compact(None).expect("the host can write");
        gossip(&mut writer, &mut reader, DATAGRAM);
        assert_eq!(values(&reader, b"writer").len(), 1, "the copy is not complete: {digests:?}");

        let mut writer = start("writer", process(8, 2), config);
        writer.set(b"c", b"new").expect("the value is small");
        for _ in 0..2 {
            gossip(&mut writer, &mut reader, LARGE);
        }
        assert!(writer.generation() > 9, "{digests:?}");
        assert_eq!(values(&reader, b"writer"), values(&writer, b"writer"), "{digests:?}");
    }
}

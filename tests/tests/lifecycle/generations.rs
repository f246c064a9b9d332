//! Participants that restart, and late messages from their earlier generations.

use plasmid_core::{Config, Digests, LocalState};

use crate::lifecycle::{DATAGRAM, LARGE, reached, receive, restart, values, world_of};

#[test]
fn a_restart_of_a_peer_voids_its_acknowledgement() {
    let (mut world, [a, b, c]) = world_of(1, ["a", "b", "c"], Config::default());
    world[a].set(b"k", b"v").expect("the value is small");
    world[b].set(b"k", b"v").expect("the value is small");
    for _ in 0..2 {
        world.round(b, a, 4096);
    }
    assert_eq!(world[a].acked_version(b"b"), Some(1));
    // b restarts without the map of a. Then a learns of the restart from c.
    restart(&mut world, b, 2);
    world[b].set(b"k", b"w").expect("the value is small");
    world.round(c, b, 4096);
    world.round(a, c, 4096);
    assert_eq!(reached(&world[a], b"b"), Some((2, 1)));
    assert_eq!(world[a].acked_version(b"b"), None);
}

/// A copy that is catching up can have a higher version than the host that helps it. The keep list
/// then ends at a version that the owner may never have written, because a want contains no
/// generation.
#[test]
fn a_keep_list_for_an_earlier_generation_proves_no_version() {
    let config =
        Config { auto_compact: false, state: LocalState { history: false }, ..Config::default() };
    let key = |number: u64| number.to_be_bytes();
    let (mut world, [w, a, b]) = world_of(1, ["w", "a", "b"], config);
    for number in 1..=600 {
        world[w].set(&key(number), b"v").expect("the value is small");
    }
    world.round(a, w, LARGE);
    world[w].delete(&key(1)).expect("there is no limit");
    world[w].compact(Some(601)).expect("the host can write");
    for number in 700..800 {
        world[w].set(&key(number), b"v").expect("the value is small");
    }
    world.round(b, w, LARGE);
    // a has missed the compaction. It receives updates beyond it, but only a part of the keep list.
    world.round(a, w, DATAGRAM);
    let before = reached(&world[a], b"w").expect("a has a copy");
    assert!(before.1 > 602, "{before:?}");
    let syn = world[b].initiate(LARGE).expect("the budget is large enough");
    let late = receive(&mut world[a], &syn, LARGE).message.expect("every Syn is answered");

    // w restarts, and compacts up to the same version with fewer updates. b receives the new map.
    // Then the late message arrives at b, and the answer of b arrives at the wrong host.
    restart(&mut world, w, 2);
    for number in 1..=600 {
        world[w].set(&key(number), b"v").expect("the value is small");
    }
    world[w].delete(&key(1)).expect("there is no limit");
    world[w].compact(Some(601)).expect("the host can write");
    world.round(b, w, LARGE);
    assert_eq!(reached(&world[b], b"w"), Some((2, 602)));
    let misdirected = receive(&mut world[b], &late, LARGE).message.expect("a asked for something");
    receive(&mut world[w], &misdirected, LARGE);
    assert_eq!((world[w].conflicts(), world[w].generation()), (0, 2));
    receive(&mut world[a], &misdirected, LARGE);
    assert_eq!(reached(&world[a], b"w"), Some(before));
}

/// The clock of the writer was set back. The only copy of its earlier state is catching up, so its
/// host sends none of it. That host must still report the higher generation to the writer.
#[test]
fn a_writer_learns_of_its_earlier_generation_from_a_copy_that_is_catching_up() {
    for digests in [Digests::Plain, Digests::Smallest, Digests::Sketch] {
        let config = Config { digests, ..Config::default() };
        let (mut world, [reader, writer]) = world_of(1, ["reader", "writer"], config);
        restart(&mut world, writer, 9);
        world[writer].set(b"a", &[0; 300]).expect("the value is small");
        world[writer].set(b"b", &[0; 300]).expect("the value is small");
        world[writer].delete(b"b").expect("there is no limit");
        world[writer].set(b"b", &[0; 300]).expect("the value is small");
        world[writer].compact(None).expect("the host can write");
        world.round(writer, reader, DATAGRAM);
        assert_eq!(
            values(&world[reader], b"writer").len(),
            1,
            "the copy is not complete: {digests:?}"
        );

        restart(&mut world, writer, 8);
        world[writer].set(b"c", b"new").expect("the value is small");
        for _ in 0..2 {
            world.round(writer, reader, LARGE);
        }
        assert!(world[writer].generation() > 9, "{digests:?}");
        assert_eq!(
            values(&world[reader], b"writer"),
            values(&world[writer], b"writer"),
            "{digests:?}"
        );
    }
}

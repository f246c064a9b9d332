//! A participant that restarts in a lower generation.

use plasmid_core::{Config, Digests};

use crate::lifecycle::{DATAGRAM, LARGE, restart, values, world_of};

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

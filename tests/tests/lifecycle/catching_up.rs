//! Copies that lag behind their owner.

use plasmid_core::Config;
use plasmid_tests::world::World;

use crate::lifecycle::{DATAGRAM, LARGE, receive, values, world_of};

const KEYS: u64 = 300;

fn key(number: u64) -> Vec<u8> {
    format!("key{number}").into_bytes()
}

/// A copy that has missed a compaction has all updates after the first round, but must still be
/// compared with a keep list that spans several datagrams.
#[test]
fn repeating_rounds_while_again_is_set_completes_a_catch_up() {
    let config = Config { auto_compact: false, ..Config::default() };
    let (mut world, [owner, reader]) = world_of(1, ["owner", "reader"], config);
    for number in 0..2 * KEYS {
        world[owner].set(&key(number), b"v").expect("the value is small");
    }
    world.round(reader, owner, LARGE);
    world[owner].delete(&key(7)).expect("there is no limit");
    world[owner].compact(None).expect("the host can write");
    let mut rounds = 1;
    while pull(&mut world, reader, owner) {
        rounds += 1;
        assert!(rounds < 20, "the reader never stops");
    }
    assert!(rounds > 1, "the list fits into one datagram");
    assert_eq!(values(&world[reader], b"owner"), values(&world[owner], b"owner"));
}

/// Sends a Syn from the reader, and delivers the answer. Returns `again`.
fn pull(world: &mut World, reader: usize, owner: usize) -> bool {
    let syn = world[reader].initiate(DATAGRAM).expect("the budget is large enough");
    let syn_ack =
        receive(&mut world[owner], &syn, DATAGRAM).message.expect("every Syn is answered");
    receive(&mut world[reader], &syn_ack, DATAGRAM).again
}

//! Copies that lag behind their owner.

use std::collections::BTreeMap;

use plasmid_core::{Change, Config, Filter, Host};
use plasmid_tests::world::World;

use crate::lifecycle::{DATAGRAM, LARGE, reached, receive, values, world_of};

const KEYS: u64 = 300;

fn key(number: u64) -> Vec<u8> {
    format!("key{number}").into_bytes()
}

/// Deletes a key if it has a value. Returns the key and the version of the delete.
fn delete(host: &mut Host, key: Vec<u8>) -> Option<(Vec<u8>, u64)> {
    host.get(&key)?;
    let version = host.delete(&key).expect("the key is short");
    Some((key, version))
}

/// Applies the changes since `cursor` to `followed`. Returns the next cursor.
fn follow(
    host: &mut Host,
    cursor: &[u8],
    followed: &mut BTreeMap<Vec<u8>, (u64, Vec<u8>)>,
) -> Vec<u8> {
    let changes = host.changes(Some(cursor), usize::MAX, Filter::default());
    for change in &changes.list {
        assert_eq!(change.origin().participant, b"owner");
        match *change {
            Change::Set { origin, key, value } => {
                followed.insert(key.to_vec(), (origin.version, value.to_vec()));
            }
            Change::Delete { key, .. } => drop(followed.remove(key)),
            // The owner compacted deletes that this reader has not seen. It gets all keys again.
            Change::Replace(_) => followed.clear(),
            other => panic!("{other:?}"),
        }
    }
    changes.cursor
}

/// Returns the number of rounds that a copy needs to get in sync after it has missed a compaction,
/// while its owner keeps writing.
fn rounds_until_in_sync(seed: u64) -> usize {
    let config = Config { auto_compact: false, ..Config::default() };
    let (mut world, [owner, reader]) = world_of(seed, ["owner", "reader"], config);
    // The version of the last delete of each key.
    let mut deleted = BTreeMap::new();
    for number in 0..KEYS {
        world[owner].set(&key(number), &[1; 30]).expect("the value is small");
    }
    world.round(reader, owner, LARGE);
    let first = world[reader].changes(None, usize::MAX, Filter::default());
    let mut cursor = first.cursor;
    let mut followed = values(&world[reader], b"owner");

    for number in 0..KEYS {
        match number % 3 {
            0 => deleted.extend(delete(&mut world[owner], key(number))),
            1 => assert!(world[owner].set(&key(number), &[2; 30]).is_ok()),
            _ => {}
        }
    }
    world[owner].compact(None).expect("the host can write");
    for turn in 0..2_000 {
        if turn % 10 == 0 {
            let [first, second] = [(); 2].map(|()| key(world.rng.u64(..KEYS)));
            world[owner].set(&first, &[3; 30]).expect("the value is small");
            deleted.extend(delete(&mut world[owner], second));
            world[owner].compact(None).expect("the host can write");
        }
        let before = (values(&world[reader], b"owner"), reached(&world[reader], b"owner"));
        world.round_with(reader, owner, DATAGRAM, |world, _| world.rng.u8(..4) > 0);
        assert!(reached(&world[reader], b"owner") >= before.1, "the reader went back");
        let after = values(&world[reader], b"owner");
        for (key, (seen, _)) in &before.0 {
            match after.get(key) {
                Some((version, _)) => assert!(version >= seen, "{key:?} is older than before"),
                None => assert!(deleted.get(key) > Some(seen), "{key:?} has disappeared"),
            }
        }
        cursor = follow(&mut world[reader], &cursor, &mut followed);
        assert_eq!(followed, after);

        let copy = world[reader].participant(b"owner").expect("the reader has a copy");
        let own = world[owner].participant(b"owner").expect("a host knows itself");
        let is_in_sync =
            (copy.max_version(), copy.gc_version()) == (own.max_version(), own.gc_version());
        if is_in_sync {
            assert_eq!(values(&world[reader], b"owner"), values(&world[owner], b"owner"));
            return turn;
        }
    }
    panic!("seed {seed}: the reader never gets in sync")
}

#[test]
fn a_lagging_reader_gets_in_sync_while_its_owner_writes_and_compacts() {
    for seed in 0..20 {
        // 4,000 bytes of updates and 200 listed versions take about a dozen datagrams. A quarter of
        // the datagrams gets lost, and the owner keeps writing.
        let rounds = rounds_until_in_sync(seed);
        assert!(rounds < 60, "seed {seed}: {rounds} rounds");
    }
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

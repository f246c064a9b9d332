//! Compares the table with a plain map.

use alloc::collections::BTreeMap;

use fastrand::Rng;

use super::*;
use crate::random::first_seed;

type Oracle = BTreeMap<ShortId, Address>;

fn rows(table: &KeyTable, first: ShortId, last: ShortId) -> Vec<(ShortId, Address)> {
    table.range(first, last).map(|row| (row.short, row.address())).collect()
}

fn check(table: &KeyTable, oracle: &Oracle, rng: &mut Rng) {
    let nth = rng.usize(..=oracle.len());
    assert_eq!(table.nth(nth), oracle.keys().nth(nth).copied());
    let held = table.nth(nth).unwrap_or(GAP);
    for (first, last) in [(0, GAP), (held, held), (held.wrapping_add(1), GAP), (rng.u64(..), held)]
    {
        let expected = oracle.iter().filter(|(short, _)| (first..=last).contains(short));
        assert_eq!(rows(table, first, last), Vec::from_iter(expected.map(|(a, b)| (*a, *b))));
        assert_eq!(table.get(first).map(KeyRow::address), oracle.get(&first).copied());
    }
    for (short, address) in oracle {
        assert_eq!(table.get(*short).map(KeyRow::address), Some(*address));
    }
    assert!(table.get(GAP).is_none());
    let buckets: usize = table.chunks.iter().map(|chunk| chunk.buckets.len()).sum();
    assert!(buckets <= 4 * oracle.len(), "{buckets} buckets for {} rows", oracle.len());
    assert!(table.chunks.len() <= 1 + oracle.len() / 8, "{} chunks", table.chunks.len());
}

#[test]
fn the_table_is_a_sorted_map_for_any_short_ids() {
    let orders: [fn(&mut Rng, u64) -> u64; 5] = [
        |rng, _| rng.u64(..),
        |rng, _| rng.u64(..) >> rng.u32(..64),
        |rng, _| rng.u64(..20_000),
        |_, step| step << 50,
        |_, step| u64::MAX - (step << 4),
    ];
    for (seed, order) in (first_seed()..).zip(orders) {
        let mut rng = Rng::with_seed(seed);
        let mut table = KeyTable::default();
        let mut oracle = Oracle::new();
        let mut clones = Vec::new();
        for step in 0..12_000 {
            let short = order(&mut rng, step) & !15;
            // The table grows and shrinks in turn.
            if rng.u8(..10) < [9, 0][step as usize / 3_000 % 2] {
                let old = oracle.insert(short, (step as u32, 7));
                table.put(short, |row| {
                    assert_eq!(row.map(KeyRow::address), old);
                    (step as u32, 7)
                });
            } else {
                let next = oracle.range(short..).chain(&oracle).next().map_or(short, |it| *it.0);
                assert_eq!(table.remove(next), oracle.remove(&next));
                assert_eq!(table.remove(next), None);
            }
            if step % 200 == 0 {
                check(&table, &oracle, &mut rng);
                clones.push((table.clone(), oracle.clone()));
            }
        }
        assert!(table.chunks.is_empty());
        clones.iter().for_each(|(table, oracle)| check(table, oracle, &mut rng));
    }
}

#[test]
fn a_row_stays_near_the_bucket_that_its_hash_suggests() {
    let mut rng = Rng::with_seed(first_seed());
    let random: Vec<ShortId> = repeat_with(|| rng.u64(..) & !15).take(30_000).collect();
    let mut sorted = random.clone();
    sorted.sort_unstable();
    for shorts in [random, sorted] {
        let mut table = KeyTable::default();
        shorts.iter().for_each(|short| table.put(*short, |_| (0, 0)));
        let places = shorts.iter().filter_map(|short| table.search(*short));
        let distance: usize = places.map(|place| place.bucket.abs_diff(place.guess)).sum();
        assert!(distance < 2 * shorts.len(), "{distance}");
    }
}

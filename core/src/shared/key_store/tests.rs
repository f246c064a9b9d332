//! Compares the store with a plain map.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use fastrand::Rng;

use super::*;
use crate::random::first_seed;

#[derive(Clone, PartialEq)]
struct OwnedKey {
    key: Vec<u8>,
    bytes: Vec<u8>,
    withheld: Option<Withheld>,
    changed_at: u64,
}

type Contents = BTreeMap<ShortId, OwnedKey>;

fn contents(store: &KeyStore) -> Contents {
    let owned = |SharedKey { key, bytes, withheld, changed_at, .. }: SharedKey<'_>| OwnedKey {
        key: key.into(),
        bytes: bytes.into(),
        withheld,
        changed_at,
    };
    store.range(0, ShortId::MAX).map(|(short, it)| (short, owned(it))).collect()
}

/// Makes a random change to both.
fn change(store: &mut KeyStore, oracle: &mut Contents, rng: &mut Rng, step: u64) {
    let key = rng.u16(..600).to_be_bytes();
    let short = shared_short_id(1, &key);
    let withheld = WITHHELD[rng.usize(..3)];
    match rng.u8(..8) {
        0 | 1 => {
            store.remove(short);
            oracle.remove(&short);
        }
        2 => {
            store.mark(short, |key| (key.withheld, key.changed_at) = (withheld, step));
            oracle.entry(short).and_modify(|it| (it.withheld, it.changed_at) = (withheld, step));
        }
        _ => {
            let len = [0, 90, 90, 90, rng.usize(..300), rng.usize(..3_000)][rng.usize(..6)];
            let bytes = [step as u8].repeat(if step.is_multiple_of(5_000) { 70_000 } else { len });
            let new =
                OwnedKey { key: key.into(), bytes: bytes.clone(), withheld, changed_at: step };
            let old = oracle.insert(short, new);
            store.put(short, &SharedKey { withheld, ..SharedKey::new(&key, &bytes) }, |held| {
                assert_eq!(held.map(|held| held.bytes.to_vec()), old.map(|old| old.bytes));
                step
            });
        }
    }
    store.tidy(1);
    assert_eq!(store.len(), oracle.len());
}

#[test]
fn the_store_is_a_map_whose_clones_stay_as_they_were() {
    let mut store = KeyStore::default();
    let mut oracle = Contents::new();
    let mut rng = Rng::with_seed(first_seed());
    let mut clones = Vec::new();
    for step in 0..20_000 {
        change(&mut store, &mut oracle, &mut rng, step);
        if step % 1_000 == 999 {
            clones.push((store.clone(), oracle.clone()));
        }
    }
    assert!(clones.iter().all(|(clone, was)| contents(clone) == *was));
}

#[test]
fn the_memory_follows_the_keys() {
    let mut store = KeyStore::default();
    let mut oracle = Contents::new();
    let mut rng = Rng::with_seed(first_seed());
    (0..20_000).for_each(|step| change(&mut store, &mut oracle, &mut rng, step));
    for short in oracle.keys() {
        store.remove(*short);
        store.tidy(1);
        let used: usize = store.range(0, ShortId::MAX).map(|(_, key)| len(&key)).sum();
        assert!(store.parts.blocks.capacity() <= used * 7 / 3 + (16 << 10), "{used}");
    }
}

#[test]
fn a_selection_has_exactly_the_wanted_keys_unless_they_are_many() {
    let mut store = KeyStore::default();
    let mut oracle = Contents::new();
    let mut rng = Rng::with_seed(first_seed());
    for step in 0..10_000 {
        change(&mut store, &mut oracle, &mut rng, step);
        if step % 500 == 0 {
            let selected = store.select(1, |key| key[1] < 99).expect("few keys");
            let mut wanted = oracle.clone();
            wanted.retain(|_, it| it.key[1] < 99);
            assert!(contents(&selected) == wanted && selected.len() == wanted.len(), "{step}");
        }
    }
    for key in (0..=MAX_SELECTED as u32).map(u32::to_be_bytes) {
        store.put(shared_short_id(1, &key), &SharedKey::new(&key, &[]), |_| 0);
    }
    assert!(store.select(1, |key| key.len() == 4).is_none());
}

//! Compares the flat collections with the B-trees.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::{FlatMap, FlatSet};

/// Checks that a call has the same result on both collections.
macro_rules! both {
    ($flat:ident, $tree:ident, $($call:tt)*) => {
        assert_eq!($flat.$($call)*, $tree.$($call)*)
    };
}

#[test]
fn a_map_behaves_like_a_tree() {
    let mut rng = fastrand::Rng::with_seed(1);
    for len in 0..60 {
        let pairs = Vec::from_iter((0..len).map(|value| (rng.u8(..40), value)));
        let (mut flat, mut tree) = (FlatMap::from_iter(pairs.clone()), BTreeMap::from_iter(pairs));
        for value in 0..60 {
            let key = rng.u8(..40);
            match rng.u8(..10) {
                0 => both!(flat, tree, retain(|other, _| other % 3 != key % 3)),
                1 => both!(flat, tree, pop_first()),
                2 | 3 => both!(flat, tree, remove(&key)),
                4 | 5 => both!(flat, tree, entry(key).and_modify(|old| *old += 1).or_insert(value)),
                _ => both!(flat, tree, insert(key, value)),
            }
            both!(flat, tree, get(&(key / 2)));
            both!(flat, tree, range(key / 2..=key).collect::<Vec<_>>());
            assert!(flat.iter().eq(&tree), "{flat:?} is not {tree:?}");
        }
    }
}

#[test]
fn a_set_behaves_like_a_tree() {
    let (mut flat, mut tree) = (FlatSet::from_iter([5, 1, 5, 3]), BTreeSet::from([1, 3, 5]));
    for item in [3, 4, 4, 0] {
        both!(flat, tree, insert(item));
        both!(flat, tree, remove(&(item + 1)));
    }
    assert!(flat.iter().eq(&tree));
    assert!(flat.difference(&FlatSet::from_iter([3, 9])).eq(&[0, 4]));
}

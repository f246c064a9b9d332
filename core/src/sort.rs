//! Stable sorting that adds little machine code.
//!
//! Each use of a sort of the standard library compiles to about 7 KB. These functions sort the
//! indexes of the items instead, so they all share one copy. That costs an allocation, and a call
//! for each comparison. So long lists on hot paths still use the standard library.

use alloc::vec::Vec;
use core::cmp::Ordering;

/// Like `slice::sort`.
pub fn ascending<T: Ord>(items: &mut [T]) {
    by(items, T::cmp);
}

/// Like `slice::sort_by_key`.
pub fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    by(items, |a, b| key(a).cmp(&key(b)));
}

/// Like `slice::sort_by`.
pub fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    if items.len() > 1
        && let Some(order) = order(items.len(), &|a, b| compare(&items[a], &items[b]))
    {
        arrange(order, &mut |a, b| items.swap(a, b));
    }
}

/// Like `slice::sort_by_cached_key`.
pub fn by_cached_key<T, K: Ord>(items: &mut [T], key: impl FnMut(&T) -> K) {
    if items.len() < 2 {
        return;
    }
    let keys: Vec<K> = items.iter().map(key).collect();
    if let Some(order) = order(keys.len(), &|a, b| keys[a].cmp(&keys[b])) {
        arrange(order, &mut |a, b| items.swap(a, b));
    }
}

/// Returns the indexes below `len` in sorted order, unless they are sorted already.
#[inline(never)]
fn order(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Option<Vec<usize>> {
    (1..len).any(|at| compare(at - 1, at).is_gt()).then(|| {
        let mut order: Vec<usize> = (0..len).collect();
        order.sort_by(|&a, &b| compare(a, b));
        order
    })
}

/// Moves the item with the index `order[at]` to `at`, one cycle of the permutation at a time.
#[inline(never)]
fn arrange(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut at = start;
        while order[at] != start {
            let from = core::mem::replace(&mut order[at], at);
            swap(at, from);
            at = from;
        }
        order[at] = at;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_is_that_of_the_standard_stable_sort() {
        let mut rng = fastrand::Rng::with_seed(1);
        for len in (0..500).map(|run| run % 50) {
            let mut expected: Vec<_> = (0..len).map(|at| (rng.u8(..8), at)).collect();
            let (mut plain, mut cached) = (expected.clone(), expected.clone());
            expected.sort_by_key(|item| item.0);
            by_key(&mut plain, |item| item.0);
            by_cached_key(&mut cached, |item| item.0);
            assert_eq!((&plain, &cached), (&expected, &expected));
        }
    }
}

//! Reads the difference of two sketches: which numbers differ, and by how much.

use alloc::vec::Vec;

use crate::sketch::field;
use crate::sketch::salt::{NumberKind, Placement, Salt};
use crate::wire::short::ShortId;
use crate::wire::sketch::{Cell, ROWS};

/// The distance by which the peer is ahead of this host with one participant. If a number is
/// negative, the peer is behind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Difference {
    pub(crate) short: ShortId,
    pub(crate) generation: i64,
    pub(crate) version: i64,
}

/// The numbers that were found in a difference.
#[derive(Debug, Default)]
pub(crate) struct Peeled {
    /// The participants that differ, each once, in ascending order.
    pub(crate) differences: Vec<Difference>,
    /// The count of the numbers that were found.
    pub(crate) found: usize,
    /// Nothing is left in the cells, so all differences were found.
    pub(crate) is_complete: bool,
    /// An estimate of how many more numbers differ.
    pub(crate) undecoded: usize,
}

/// The number in the cell at `at`, if exactly one number fell into it.
fn decode_pure(salt: &Salt, cell: &Cell, at: usize, size: usize) -> Option<(i64, Placement)> {
    let value = cell.sum as i64;
    let inverse = if value == 0 { None } else { field::signed_inverse(value) }?;
    let placement = salt.at(field::mul(cell.places, inverse));
    let is_valid = field::check(value, placement.check) == cell.checks;
    let is_here = size == 1 || placement.cells(size / ROWS).contains(&at);
    (is_valid && is_here).then_some((value, placement))
}

/// Take one number after another out of `cells`, the difference of two sketches. Every number that
/// is found is right, even if some numbers are not found.
///
/// The cells of a hostile peer may not be a sketch at all. So at most as many numbers are taken out
/// as there are cells.
pub(crate) fn peel(salt: &Salt, mut cells: Vec<Cell>) -> Peeled {
    let size = cells.len();
    let mut found: Vec<(ShortId, NumberKind, i64)> = Vec::new();
    let mut queue: Vec<usize> = (0..size).rev().collect();
    while let Some(at) = queue.pop() {
        let Some((value, placement)) = decode_pure(salt, &cells[at], at, size) else {
            continue;
        };
        if found.len() == size {
            break;
        }
        let (short, number) = salt.owner(placement.place);
        found.push((short, number, value));
        if size == 1 {
            cells[0] = Cell::default();
            break;
        }
        let taken = cells[at];
        for other in placement.cells(size / ROWS) {
            cells[other] = cells[other].minus(&taken);
            if other != at {
                queue.push(other);
            }
        }
    }
    let filled = cells.iter().filter(|cell| **cell != Cell::default()).count();
    let (is_complete, undecoded) = (filled == 0, estimate(filled, size));
    Peeled { found: found.len(), differences: merged(found), is_complete, undecoded }
}

/// Put the two numbers of each participant together.
fn merged(mut found: Vec<(ShortId, NumberKind, i64)>) -> Vec<Difference> {
    found.sort_unstable_by_key(|(short, ..)| *short);
    let mut differences: Vec<Difference> = Vec::with_capacity(found.len());
    for (short, number, value) in found {
        if differences.last().is_none_or(|last| last.short != short) {
            differences.push(Difference { short, ..Difference::default() });
        }
        if let Some(last) = differences.last_mut() {
            match number {
                NumberKind::Generation => last.generation = last.generation.wrapping_add(value),
                NumberKind::Version => last.version = last.version.wrapping_add(value),
            }
        }
    }
    differences.retain(|diff| (diff.generation, diff.version) != (0, 0));
    differences
}

/// About how many numbers fill `filled` of `size` cells.
///
/// With n numbers in rows of q cells, a cell stays empty with probability e^(-n/q). If nearly all
/// cells are filled, nobody can tell how many numbers there are, and the result is a little below
/// the number of cells.
fn estimate(filled: usize, size: usize) -> usize {
    if filled == 0 {
        return 0;
    }
    // -ln(1 - x) = x + x²/2 + x³/3 + ... Twelve terms are enough, because the series is slow only
    // where the answer is "too many" anyway.
    let (filled, size) = (filled as u64, size as u64);
    let (mut term, mut sum) = (filled << 16, 0);
    for nth in 1..=12 {
        sum += term / size / nth;
        term = term * filled / size;
    }
    let row = size.div_ceil(ROWS as u64);
    ((sum * row) >> 16).clamp(1, size) as usize
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use fastrand::Rng;

    use super::*;
    use crate::sketch::{FullSketch, Numbers, difference};
    use crate::wire::bounds::{EVICTED, MAX_GENERATION};
    use crate::wire::sketch::ROW_LENGTHS;

    /// A short id has four zero bits.
    fn any_short(rng: &mut Rng) -> ShortId {
        rng.u64(..) & !15
    }

    /// The numbers of a copy, sometimes the smallest or the greatest that there are.
    fn any_numbers(rng: &mut Rng) -> Numbers {
        let generation = match rng.u8(..8) {
            0 => 0,
            1 => MAX_GENERATION,
            2 => rng.u64(..=MAX_GENERATION),
            _ => 5,
        };
        let version = match rng.u8(..8) {
            0 => EVICTED,
            1 => EVICTED - 1,
            2 => rng.u64(1..EVICTED),
            _ => rng.u64(1..100),
        };
        (generation, version)
    }

    /// By how much `theirs` is ahead of `mine`, computed directly.
    fn exact(
        mine: &BTreeMap<ShortId, Numbers>,
        theirs: &BTreeMap<ShortId, Numbers>,
    ) -> Vec<Difference> {
        let mut all: Vec<ShortId> = mine.keys().chain(theirs.keys()).copied().collect();
        all.sort_unstable();
        all.dedup();
        let of = |map: &BTreeMap<ShortId, Numbers>, short| map.get(&short).copied();
        let differences = all.into_iter().map(|short| {
            let (mine, theirs) = (of(mine, short), of(theirs, short));
            let (mine, theirs) = (mine.unwrap_or_default(), theirs.unwrap_or_default());
            let generation = theirs.0.wrapping_sub(mine.0) as i64;
            Difference { short, generation, version: theirs.1.wrapping_sub(mine.1) as i64 }
        });
        differences.filter(|diff| (diff.generation, diff.version) != (0, 0)).collect()
    }

    /// Two hosts with a common past and `differing` participants in which they differ.
    fn hosts(rng: &mut Rng, differing: usize) -> [BTreeMap<ShortId, Numbers>; 2] {
        let common = rng.usize(..20);
        let mut mine: BTreeMap<ShortId, Numbers> =
            (0..common).map(|_| (any_short(rng), any_numbers(rng))).collect();
        let mut theirs = mine.clone();
        for _ in 0..differing {
            let known: Vec<ShortId> = mine.keys().copied().collect();
            let is_known = !known.is_empty() && rng.bool();
            let short = if is_known { known[rng.usize(..known.len())] } else { any_short(rng) };
            let numbers = any_numbers(rng);
            let newer = (numbers.0, numbers.1.saturating_add(rng.u64(..3)).min(EVICTED));
            match rng.u8(..4) {
                0 => drop(mine.insert(short, numbers)),
                1 => drop(theirs.insert(short, numbers)),
                _ => {
                    mine.insert(short, numbers);
                    theirs.insert(short, newer);
                }
            }
        }
        [mine, theirs]
    }

    fn change(full: &mut FullSketch, copies: &BTreeMap<ShortId, Numbers>, is_added: bool) {
        for (short, numbers) in copies {
            let (before, after) = if is_added { ((0, 0), *numbers) } else { (*numbers, (0, 0)) };
            full.change(*short, before, after);
        }
    }

    /// Compare random differences with the exact ones. There are up to three times as many as the
    /// sketch has room for, with unknown ids, both signs, and the greatest numbers. Nothing wrong
    /// is ever found, and a result that says it is complete is complete.
    fn compare(rng: &mut Rng, cases: usize) {
        let mut full = [FullSketch::new(9), FullSketch::new(9)];
        let (mut complete, mut small, mut failed) = (0, 0, 0);
        for _ in 0..cases {
            let row = ROW_LENGTHS[rng.usize(..9)];
            let size = if rng.u8(..8) == 0 { 1 } else { ROWS * row };
            let differing = rng.usize(..=3 * size / 2);
            let hosts = hosts(rng, differing);
            full.iter_mut().zip(&hosts).for_each(|(full, host)| change(full, host, true));
            let [mine, theirs] = [0, 1].map(|at| full[at].sketch(size, 0, (0, 0)));
            let peeled = peel(&full[0].salt, difference(theirs.into_iter(), &mine));
            let exact = exact(&hosts[0], &hosts[1]);
            if peeled.is_complete {
                assert_eq!(peeled.differences, exact, "it says that it is complete");
                complete += 1;
            }
            for one in &peeled.differences {
                let true_one = exact.iter().find(|exact| exact.short == one.short);
                let true_one = true_one.expect("it differs");
                // Of two numbers, one can be found alone.
                let is_part = |found: i64, truth: i64| found == truth || found == 0;
                assert!(is_part(one.generation, true_one.generation), "{one:?} {true_one:?}");
                assert!(is_part(one.version, true_one.version), "{one:?} {true_one:?}");
            }
            let unknowns = exact
                .iter()
                .map(|one| usize::from(one.generation != 0) + usize::from(one.version != 0))
                .sum::<usize>();
            if 2 * unknowns <= size && size >= 32 {
                small += 1;
                failed += usize::from(!peeled.is_complete);
            }
            // Emptying the sums costs less than making new ones.
            full.iter_mut().zip(&hosts).for_each(|(full, host)| change(full, host, false));
        }
        assert!(complete > cases / 10 && small > cases / 20, "{complete} {small} of {cases}");
        // If half of 32 cells are used, one sketch in twenty-five cannot be read completely.
        assert!(failed * 25 < small, "{failed} of {small}");
        assert!(full.iter().all(|full| full.sketch(4, 0, (0, 0)) == [Cell::default(); 4]));
    }

    /// `DIFFERENCES=n` tries n differences. `make test-deep` tries a million.
    #[test]
    fn a_difference_is_read_correctly() {
        let count = option_env!("DIFFERENCES");
        let count = count.map_or(5_000, |count| count.parse().expect("a number"));
        compare(&mut Rng::with_seed(1), count);
    }

    #[test]
    fn reading_ends_even_if_the_cells_are_no_sketch() {
        let mut rng = Rng::with_seed(3);
        let salt = Salt::new(9);
        for _ in 0..2_000 {
            let size = [1, 4, 8, 32, 96][rng.usize(..5)];
            // Each number is in only one of its cells, so taking it out puts it into the others.
            let mut cell = |_| {
                let placement = salt.placement(any_short(&mut rng), NumberKind::Version);
                Cell::of(rng.i64(-3..3), &placement)
            };
            let cells = (0..size).map(&mut cell).collect();
            assert!(peel(&salt, cells).differences.len() <= size);
        }
    }
}

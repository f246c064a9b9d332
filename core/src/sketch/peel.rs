//! Decodes the difference of two sketches, to find which generations and versions differ and by how
//! much.

use alloc::vec::Vec;

use crate::sketch::field;
use crate::sketch::salt::{NumberKind, Placement, Salt};
use crate::wire::short::ShortId;
use crate::wire::sketch::{Cell, ROWS};

/// The peer's generation and version of one participant, minus those of this host. A negative value
/// means that the peer's number is lower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Difference {
    pub(crate) short: ShortId,
    pub(crate) generation: i64,
    pub(crate) version: i64,
}

/// The result of decoding the difference of two sketches.
#[derive(Debug, Default)]
pub(crate) struct Peeled {
    /// One element for each participant that differs, sorted by short id.
    pub(crate) differences: Vec<Difference>,
    /// The number of differences that were decoded. Generations and versions count separately.
    pub(crate) found: usize,
    /// Whether all cells ended up empty, which means that all differences were found.
    pub(crate) is_complete: bool,
    /// The estimated number of differences that could not be decoded.
    pub(crate) undecoded: usize,
}

/// Decodes `cell` if it is *pure*, that is, if it contains exactly one difference. `at` is the
/// cell's index in a sketch with `size` cells.
fn decode_pure(salt: &Salt, cell: &Cell, at: usize, size: usize) -> Option<(i64, Placement)> {
    let value = cell.sum as i64;
    if value == 0 {
        return None;
    }
    let inverse = field::signed_inverse(value)?;
    let placement = salt.at(field::mul(cell.places, inverse));
    let is_valid = field::check(value, placement.check) == cell.checks;
    let is_here = size == 1 || placement.cells(size / ROWS).contains(&at);
    (is_valid && is_here).then_some((value, placement))
}

/// Decodes `cells`, the difference of two sketches, by repeatedly removing a difference that is
/// alone in a cell. Even if decoding is incomplete, the differences that it finds are correct.
///
/// Forged cells could make this loop forever, so it stops after as many differences as there are
/// cells.
pub(crate) fn peel(salt: &Salt, mut cells: Vec<Cell>) -> Peeled {
    let size = cells.len();
    let mut found = Vec::new();
    let mut queue: Vec<usize> = (0..size).rev().collect();
    while let Some(at) = queue.pop() {
        let Some((value, placement)) = decode_pure(salt, &cells[at], at, size) else {
            continue;
        };
        if found.len() == size {
            break;
        }
        let (short, number) = salt.owner(placement.place);
        found.push(match number {
            NumberKind::Generation => Difference { short, generation: value, version: 0 },
            NumberKind::Version => Difference { short, generation: 0, version: value },
        });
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
    let is_complete = filled == 0;
    let undecoded = estimate(filled, size);
    Peeled { found: found.len(), differences: merged(found), is_complete, undecoded }
}

/// Merges the generation and version differences of each participant.
fn merged(mut found: Vec<Difference>) -> Vec<Difference> {
    found.sort_by_key(|it| it.short);
    found.dedup_by(|next, kept| {
        if next.short == kept.short {
            kept.generation = kept.generation.wrapping_add(next.generation);
            kept.version = kept.version.wrapping_add(next.version);
        }
        next.short == kept.short
    });
    found.retain(|diff| (diff.generation, diff.version) != (0, 0));
    found
}

/// Estimates the number of differences in a sketch in which `filled` of `size` cells are non-empty.
///
/// With n differences and rows of q cells, a cell is empty with probability e^(-n/q). If nearly all
/// cells are filled, n cannot be estimated, and the result saturates at about 0.78 × `size`.
fn estimate(filled: usize, size: usize) -> usize {
    if filled == 0 {
        return 0;
    }
    // Solve for n with the series -ln(1 - x) = x + x²/2 + x³/3 + ..., where x = filled / size.
    // Twelve terms are enough: it converges slowly only if the sketch is overloaded anyway.
    let filled = filled as u64;
    let size = size as u64;
    let mut term = filled << 16;
    let mut sum = 0;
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
    use crate::random::first_seed;
    use crate::sketch::{FullSketch, Numbers, difference};
    use crate::wire::bounds::{EVICTED, MAX_GENERATION};
    use crate::wire::sketch::ROW_LENGTHS;

    /// Returns a random short id, with the four low bits cleared.
    fn any_short(rng: &mut Rng) -> ShortId {
        rng.u64(..) & !15
    }

    /// Returns a random generation and version, biased towards extreme values.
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

    /// Computes the differences without a sketch, as an oracle.
    fn exact(
        mine: &BTreeMap<ShortId, Numbers>,
        theirs: &BTreeMap<ShortId, Numbers>,
    ) -> Vec<Difference> {
        let mut all: Vec<ShortId> = mine.keys().chain(theirs.keys()).copied().collect();
        all.sort_unstable();
        all.dedup();
        let of = |map: &BTreeMap<ShortId, Numbers>, short| map.get(&short).copied();
        let differences = all.into_iter().map(|short| {
            let mine = of(mine, short);
            let theirs = of(theirs, short);
            let mine = mine.unwrap_or_default();
            let theirs = theirs.unwrap_or_default();
            let generation = theirs.0.wrapping_sub(mine.0) as i64;
            Difference { short, generation, version: theirs.1.wrapping_sub(mine.1) as i64 }
        });
        differences.filter(|diff| (diff.generation, diff.version) != (0, 0)).collect()
    }

    /// Generates the states of two hosts that differ in up to `differing` participants.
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

    /// Decodes `cases` random sketch differences and compares them with the oracle. The cases
    /// include unknown ids, both signs, extreme values, and up to three differences per cell.
    ///
    /// Every decoded difference must be correct, and a result marked complete must contain them
    /// all.
    fn compare(rng: &mut Rng, cases: usize) {
        let mut full = [FullSketch::new(9), FullSketch::new(9)];
        let mut complete = 0;
        let mut small = 0;
        let mut failed = 0;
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
                assert_eq!(peeled.differences, exact, "a complete result must be exact");
                complete += 1;
            }
            for one in &peeled.differences {
                let true_one = exact.iter().find(|exact| exact.short == one.short);
                let true_one = true_one.expect("only real differences are decoded");
                // A partial decode may find only the generation or only the version.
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
            // Emptying the sketches is cheaper than allocating new ones.
            full.iter_mut().zip(&hosts).for_each(|(full, host)| change(full, host, false));
        }
        assert!(complete > cases / 10 && small > cases / 20, "{complete} {small} of {cases}");
        // With at least 32 cells and two cells per difference, fewer than 1 in 25 decodes may fail.
        assert!(failed * 25 < small, "{failed} of {small}");
        assert!(full.iter().all(|full| full.sketch(4, 0, (0, 0)) == [Cell::default(); 4]));
    }

    #[test]
    fn differences_are_decoded_correctly() {
        compare(&mut Rng::with_seed(first_seed()), 50_000);
    }

    mod deep {
        use super::*;

        #[test]
        #[ignore = "a long search"]
        fn many_differences_are_decoded_correctly() {
            compare(&mut Rng::with_seed(first_seed()), 500_000);
        }
    }

    #[test]
    fn decoding_terminates_on_forged_cells() {
        let mut rng = Rng::with_seed(first_seed());
        let salt = Salt::new(9);
        for _ in 0..2_000 {
            let size = [1, 4, 8, 32, 96][rng.usize(..5)];
            // Each number is in only one of its four cells. Subtracting it leaves its negative in
            // the other three, which could be peeled forever.
            let mut cell = |_| {
                let placement = salt.placement(any_short(&mut rng), NumberKind::Version);
                Cell::of(rng.i64(-3..3), &placement)
            };
            let cells = (0..size).map(&mut cell).collect();
            assert!(peel(&salt, cells).differences.len() <= size);
        }
    }
}

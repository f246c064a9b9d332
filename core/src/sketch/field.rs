//! Modular arithmetic for sketch cells: modulo `P` = 2⁶¹ − 1 for the `places` field, and modulo
//! `P_CHECK` = 2³² − 5 for the `checks` field.

use crate::wire::sketch::{P, P_CHECK};

/// Returns `value` mod `P`. Since 2⁶¹ ≡ 1, the top three bits can be added to the lower 61.
pub(crate) const fn reduce(value: u64) -> u64 {
    let sum = (value & P) + (value >> 61);
    if sum >= P { sum - P } else { sum }
}

/// Returns `a + b` mod `P`. Both operands must be below `P`.
pub(crate) const fn add(a: u64, b: u64) -> u64 {
    let sum = a + b;
    if sum >= P { sum - P } else { sum }
}

/// Returns `a - b` mod `P`. Both operands must be below `P`.
pub(crate) const fn sub(a: u64, b: u64) -> u64 {
    if a >= b { a - b } else { a + P - b }
}

/// Returns `a * b` mod `P`. Both operands must be below `P`.
pub(crate) const fn mul(a: u64, b: u64) -> u64 {
    let product = a as u128 * b as u128;
    add(product as u64 & P, reduce((product >> 61) as u64))
}

/// Returns the non-negative remainder of `value` mod `P`.
pub(crate) const fn signed(value: i64) -> u64 {
    let magnitude = reduce(value.unsigned_abs());
    if value < 0 && magnitude > 0 { P - magnitude } else { magnitude }
}

/// Returns the multiplicative inverse mod `P`, or `None` for 0. `value` must be below `P`.
///
/// Uses the extended Euclidean algorithm, which is fast for small values. Most version differences
/// are small.
pub(crate) fn inverse(value: u64) -> Option<u64> {
    let mut older = P;
    let mut newer = value;
    let mut older_factor = 0;
    let mut newer_factor = 1;
    while newer > 1 {
        let quotient = older / newer;
        (older, newer) = (newer, older % newer);
        let factor = sub(older_factor, mul(reduce(quotient), newer_factor));
        older_factor = newer_factor;
        newer_factor = factor;
    }
    (newer == 1).then_some(newer_factor)
}

/// Returns the multiplicative inverse of a signed number mod `P`. It inverts the magnitude, which
/// is usually small and therefore fast to invert.
pub(crate) fn signed_inverse(value: i64) -> Option<u64> {
    let inverse = inverse(reduce(value.unsigned_abs()))?;
    Some(if value < 0 { sub(0, inverse) } else { inverse })
}

/// Returns `value * check` mod `P_CHECK`.
pub(crate) const fn check(value: i64, check: u32) -> u32 {
    let product = value.unsigned_abs() % P_CHECK * check as u64 % P_CHECK;
    if value < 0 && product > 0 { (P_CHECK - product) as u32 } else { product as u32 }
}

/// Returns `a + b` mod `P_CHECK`. Both operands must be below `P_CHECK`.
pub(crate) const fn add_checks(a: u32, b: u32) -> u32 {
    let sum = a as u64 + b as u64;
    (if sum >= P_CHECK { sum - P_CHECK } else { sum }) as u32
}

/// Returns `a - b` mod `P_CHECK`. Both operands must be below `P_CHECK`.
pub(crate) const fn sub_checks(a: u32, b: u32) -> u32 {
    if a >= b { a - b } else { (a as u64 + P_CHECK - b as u64) as u32 }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns `value` mod `P` using 128-bit arithmetic, as an oracle.
    fn plain(value: i128) -> u64 {
        value.rem_euclid(i128::from(P)) as u64
    }

    #[test]
    fn arithmetic_agrees_with_remainders() {
        let edges = [0, 1, 2, 3, P / 2, P - 2, P - 1];
        for a in edges {
            for b in edges {
                assert_eq!(add(a, b), plain(i128::from(a) + i128::from(b)));
                assert_eq!(sub(a, b), plain(i128::from(a) - i128::from(b)));
                assert_eq!(mul(a, b), plain(i128::from(a) * i128::from(b)));
            }
        }
        let edges = [0, 1, P_CHECK as u32 / 2, P_CHECK as u32 - 1];
        for a in edges {
            for b in edges {
                let sum = (u64::from(a) + u64::from(b)) % P_CHECK;
                assert_eq!(u64::from(add_checks(a, b)), sum);
                assert_eq!(sub_checks(sum as u32, b), a);
            }
        }
        for value in [0, 1, P - 1, P, P + 1, 2 * P, u64::MAX] {
            assert_eq!(reduce(value), plain(i128::from(value)));
        }
        for value in [0, 1, -1, i64::MAX, i64::MIN, P as i64, -(P as i64), 1 - P as i64] {
            assert_eq!(signed(value), plain(i128::from(value)));
            for factor in [1, 2, (P_CHECK - 1) as u32] {
                let product = i128::from(value) * i128::from(factor);
                let expected = product.rem_euclid(i128::from(P_CHECK)) as u32;
                assert_eq!(check(value, factor), expected);
            }
        }
    }

    #[test]
    fn a_number_times_its_inverse_is_one() {
        assert_eq!(inverse(0), None);
        assert_eq!(signed_inverse(P as i64), None);
        let mut value = 1u64;
        for _ in 0..10_000 {
            value = reduce(value.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            for small in [value, value >> 40, value >> 55] {
                let inverse = inverse(small);
                assert_eq!(inverse.map(|inverse| mul(inverse, small)), (small > 0).then_some(1));
            }
        }
        for value in [1, -1, 2, -2, i64::MIN, i64::MAX] {
            let inverse = signed_inverse(value).expect("not a multiple of P");
            assert_eq!(mul(inverse, signed(value)), 1);
        }
    }
}

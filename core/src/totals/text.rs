//! Encodes and parses *packs*: the shared keys that hold the records of totals (expiring counters).
//! Their keys and values are text, and the values are JSON strings, because all programs see them.
//! `core/PROTOCOL.md` has the grammar.

use alloc::vec::Vec;

use crate::totals::record::{Clear, Fact, Name, Reach};
use crate::totals::share::{Adds, Base, Share, Window};
pub(super) use crate::wire::scope::{
    TOTALS_SUFFIX_LEN as SUFFIX_LEN, has_totals_suffix as has_suffix,
};

/// An upper bound for the bytes of a pack with one record, beside three for each byte of its name.
const PACK_OVERHEAD: usize = 248;

pub(super) const PACK: &[u8] = b"\"totals ";
const DIGITS: &[u8; 16] = b"0123456789abcdef";

pub(super) fn key(start: &[u8], number: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(start.len() + SUFFIX_LEN);
    key.extend_from_slice(start);
    key.push(b'#');
    key.extend((0..16).rev().map(|at| DIGITS[(number >> (4 * at) & 15) as usize]));
    key
}

/// The inverse of [`key`].
pub(super) fn split_key(key: &[u8]) -> Option<(&[u8], u64)> {
    let (start, [b'#', number @ ..]) = key.split_last_chunk::<SUFFIX_LEN>()? else { return None };
    Some((start, hex(number)?))
}

/// Adds a record to the value of a pack, which can be empty. `name` lacks the prefix of the pack.
pub(super) fn put(pack: &mut Vec<u8>, name: &[u8], fact: &Fact) {
    pack.reserve(name.len() + PACK_OVERHEAD);
    let start = if pack.pop().is_some() { b"," } else { PACK };
    pack.extend_from_slice(start);
    for &byte in name {
        if byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\\' | b'%' | b',') {
            pack.push(byte);
        } else {
            pack.extend([b'%', DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]]);
        }
    }
    match *fact {
        Fact::Share(Share { slot, window, ordinal, own, base, keep_ms }) => {
            let Window { start_ms, end_ms, stamp } = window;
            pack.extend_from_slice(b" s");
            put_numbers(pack, [slot, start_ms, end_ms, ordinal, own.count]);
            put_numbers(pack, [own.amount]);
            put_numbers(pack, [base.until, base.adds.count]);
            put_numbers(pack, [base.adds.amount]);
            put_numbers(pack, [stamp - start_ms, keep_ms - end_ms]);
        }
        Fact::Clear(Clear { reach, before, keep_ms }) => {
            pack.extend_from_slice(if reach == Reach::Name { b" c" } else { b" p" });
            put_numbers(pack, [before, keep_ms]);
        }
    }
    pack.push(b'"');
}

fn put_numbers<const N: usize>(out: &mut Vec<u8>, numbers: [impl itoa::Integer; N]) {
    for number in numbers {
        out.push(b' ');
        out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
    }
}

/// Passes on each well-formed record of a pack whose key has this prefix.
pub(super) fn read(prefix: &[u8], pack: &[u8], mut take: impl FnMut(Name<'_>, Fact)) {
    read_items(prefix, pack.strip_prefix(PACK), |whole, words| {
        if let Some(fact) = read_fact(words) {
            take(Name { whole, prefix_len: prefix.len() }, fact);
        }
    });
}

/// Parses the words after a record's name. Ignores extra numbers, which later releases may append.
fn read_fact(mut words: Words<'_>) -> Option<Fact> {
    let reach = match words.next() {
        b"s" => return read_share(words).map(Fact::Share),
        b"c" => Reach::Name,
        b"p" => Reach::Prefix,
        _ => return None,
    };
    Some(Fact::Clear(Clear { reach, before: words.number()?, keep_ms: words.number()? }))
}

fn read_share(mut words: Words<'_>) -> Option<Share> {
    let slot = decimal(words.next())?;
    let start_ms = words.number()?;
    let end_ms = words.number()?;
    let ordinal = words.number()?;
    let own = words.adds()?;
    let base =
        Base { until: words.number().filter(|until| *until <= ordinal)?, adds: words.adds()? };
    let window = Window { start_ms, end_ms, stamp: start_ms.checked_add(words.number()?)? };
    Some(Share { slot, window, ordinal, own, base, keep_ms: end_ms.checked_add(words.number()?)? })
}

/// Splits `list`, a pack's value after its opening word, at the commas. For each item, calls `take`
/// with `prefix` plus the unescaped first word, and with the remaining words.
pub(super) fn read_items(
    prefix: &[u8],
    list: Option<&[u8]>,
    mut take: impl FnMut(&[u8], Words<'_>),
) {
    let Some(list) = list.and_then(|list| list.strip_suffix(b"\"")) else { return };
    let mut name = Vec::with_capacity(prefix.len() + 128);
    name.extend_from_slice(prefix);
    for mut words in list.split(|byte| *byte == b',').map(Words) {
        name.truncate(prefix.len());
        if unescape(words.next(), &mut name).is_some() {
            take(&name, words);
        }
    }
}

fn unescape(word: &[u8], out: &mut Vec<u8>) -> Option<()> {
    let mut parts = word.split(|byte| *byte == b'%');
    out.extend_from_slice(parts.next()?);
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        out.push(hex(digits)? as u8);
        out.extend_from_slice(rest);
    }
    Some(())
}

/// Text with single spaces between its words.
pub(super) struct Words<'a>(pub(super) &'a [u8]);

impl<'a> Words<'a> {
    /// Takes the next word. Returns an empty slice if none is left.
    fn next(&mut self) -> &'a [u8] {
        let len = self.0.iter().position(|byte| *byte == b' ').unwrap_or(self.0.len());
        let (word, rest) = self.0.split_at(len);
        self.0 = rest.get(1..).unwrap_or_default();
        word
    }

    /// Reads 1 to 19 digits.
    pub(super) fn number(&mut self) -> Option<u64> {
        let mut number = 0;
        let mut len = 0;
        while len < 19
            && let Some(digit @ b'0'..=b'9') = self.0.get(len)
        {
            number = 10 * number + u64::from(digit - b'0');
            len += 1;
        }
        self.0 = &self.0[len..];
        (len > 0 && self.next().is_empty()).then_some(number)
    }

    /// Reads a count and an amount.
    pub(super) fn adds(&mut self) -> Option<Adds> {
        let count = self.number()?;
        let amount = match self.next() {
            [b'-', digits @ ..] => 0_i64.checked_sub_unsigned(Words(digits).number()?)?,
            digits => Words(digits).number()?.try_into().ok()?,
        };
        Some(Adds { count, amount })
    }
}

fn decimal(digits: &[u8]) -> Option<u64> {
    let add = |sum: u64, digit: &u8| {
        sum.checked_mul(10)?.checked_add(char::from(*digit).to_digit(10)?.into())
    };
    if digits.is_empty() { None } else { digits.iter().try_fold(0, add) }
}

fn hex(digits: &[u8]) -> Option<u64> {
    let add = |sum: u64, digit: &u8| Some(sum << 4 | u64::from(char::from(*digit).to_digit(16)?));
    digits.iter().try_fold(0, add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pack_keeps_the_extreme_numbers_within_its_bound() {
        let max = i64::MAX as u64;
        let name = [0; 1_000];
        let own = Adds { count: max, amount: i64::MIN };
        let window = Window { start_ms: max, end_ms: max, stamp: 2 * max };
        let base = Base { until: max, adds: own };
        let share =
            Fact::Share(Share { slot: !0, window, ordinal: max, own, base, keep_ms: 2 * max });
        let clear = Fact::Clear(Clear { reach: Reach::Prefix, before: max, keep_ms: 1 });
        let mut pack = Vec::new();
        let mut found = Vec::new();
        put(&mut pack, &name, &share);
        assert!(pack.len() <= 3 * name.len() + PACK_OVERHEAD);
        put(&mut pack, &name, &clear);
        read(b"", &pack, |read, fact| found.push((read.whole == name, fact)));
        assert_eq!(found, [(true, share), (true, clear)]);
    }
}

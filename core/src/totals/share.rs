//! The keys and values that carry the shares of [totals](crate::Host::add_to_total). Both are text,
//! and the values are JSON strings, because all programs see them.
//!
//! ```text
//! Key     := <prefix> <name> "#" <writer (16 hexadecimal digits)>
//! Numbers := <prefix length> " " <start> " " <number> " " <amount> " " <keep> " " <keep - end>
//! Value   := '"share ' <Numbers> '"'
//! Pack    := '"shares ' <escaped Key> " " <Numbers> ("," <escaped Key> " " <Numbers>)* '"'
//! ```

use alloc::vec::Vec;

/// The length of the end of a key, which names the writer.
pub(super) const SUFFIX_LEN: usize = 17;

/// An upper bound for the bytes of a pack with one share, beside three for each byte of its name.
pub(super) const PACK_OVERHEAD: usize = 160;

/// Every share counts from at least this long before its start.
const MAX_LEAD_MS: u64 = 1_000;

const SHARE: &[u8] = b"\"share ";
const PACK: &[u8] = b"\"shares ";
const DIGITS: &[u8; 16] = b"0123456789abcdef";

/// The sum of the adds of one process to one total. The times are milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Share {
    /// A number that only the writing process has.
    pub(super) writer: u64,
    /// The time of the writer's first add. It tells its successive shares of a name apart.
    pub(super) start_ms: u64,
    /// The writer's count of all its adds, at the last one.
    pub(super) number: u64,
    pub(super) amount: i64,
    /// The share counts until this time. Any host can bring it forward.
    pub(super) end_ms: u64,
    /// The latest end that the share has ever had. Until then, an old version could count again.
    pub(super) keep_ms: u64,
}

impl Share {
    /// The time from which the share counts. A start that is further ahead than the share lasts
    /// comes from a wrong clock, and must not hold a total up until then.
    pub(super) const fn begin_ms(&self) -> u64 {
        self.start_ms.saturating_sub(self.keep_ms.saturating_sub(self.start_ms) + MAX_LEAD_MS)
    }

    pub(super) const fn counts_at(&self, now_ms: u64) -> bool {
        self.begin_ms() <= now_ms && now_ms < self.end_ms
    }

    /// The writer's next share, which has another start than this one.
    pub(super) fn successor(&self, now_ms: u64, end_ms: u64) -> Share {
        let is_taken = (now_ms..now_ms + MAX_LEAD_MS).contains(&self.start_ms);
        let start_ms = if is_taken { self.start_ms + 1 } else { now_ms };
        Share { start_ms, amount: 0, end_ms, keep_ms: self.keep_ms.max(end_ms), ..*self }
    }

    /// Joins two versions of one writer's share. The order of such joins does not matter.
    pub(super) fn join(self, other: Share) -> Share {
        let newer = if other.number > self.number { other } else { self };
        let is_same = self.start_ms == other.start_ms;
        let end_ms = if is_same { self.end_ms.min(other.end_ms) } else { newer.end_ms };
        Share { end_ms, keep_ms: self.keep_ms.max(other.keep_ms), ..newer }
    }
}

/// The prefix and the name of a total. Only the two together identify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name<'a> {
    pub(super) whole: &'a [u8],
    pub(super) prefix_len: usize,
}

impl<'a> Name<'a> {
    pub(super) fn prefix(&self) -> &'a [u8] {
        &self.whole[..self.prefix_len]
    }
}

/// A quick test that every key of a share or a pack passes.
#[inline(always)]
pub(super) fn has_suffix(key: &[u8]) -> bool {
    key.len().checked_sub(SUFFIX_LEN).is_some_and(|at| key[at] == b'#')
}

pub(super) fn key(start: &[u8], writer: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(start.len() + SUFFIX_LEN);
    key.extend_from_slice(start);
    key.push(b'#');
    key.extend((0..16).rev().map(|at| DIGITS[(writer >> (4 * at) & 15) as usize]));
    key
}

pub(super) fn value(name: Name<'_>, share: &Share) -> Vec<u8> {
    let mut out = Vec::with_capacity(PACK_OVERHEAD);
    out.extend_from_slice(SHARE);
    put_numbers(&mut out, name, share);
    out.push(b'"');
    out
}

/// Reads an own key. Returns `None` unless it is a share.
pub(super) fn read<'a>(key: &'a [u8], value: &[u8]) -> Option<(Name<'a>, Share)> {
    read_numbers(key, value.strip_prefix(SHARE)?.strip_suffix(b"\"")?)
}

/// Adds a share to the value of a pack, which can be empty.
pub(super) fn add_to_pack(pack: &mut Vec<u8>, name: Name<'_>, share: &Share) {
    let start = if pack.pop().is_some() { b"," } else { PACK };
    pack.extend_from_slice(start);
    for byte in key(name.whole, share.writer) {
        if byte.is_ascii_graphic() && !b"\"\\%,".contains(&byte) {
            pack.push(byte);
        } else {
            pack.extend([b'%', DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]]);
        }
    }
    pack.push(b' ');
    put_numbers(pack, name, share);
    pack.push(b'"');
}

pub(super) fn is_pack(value: &[u8]) -> bool {
    value.starts_with(PACK)
}

/// Passes on each well-formed share of a pack.
pub(super) fn read_pack(pack: &[u8], mut take: impl FnMut(Name<'_>, Share)) {
    let list = pack.strip_prefix(PACK).and_then(|list| list.strip_suffix(b"\""));
    let mut key = Vec::new();
    for item in list.into_iter().flat_map(|list| list.split(|byte| *byte == b',')) {
        let numbers = unescape(item, &mut key);
        if let Some((name, share)) = numbers.and_then(|numbers| read_numbers(&key, numbers)) {
            take(name, share);
        }
    }
}

/// Replaces `key` by the start of `item`. Returns what follows the space.
fn unescape<'a>(mut item: &'a [u8], key: &mut Vec<u8>) -> Option<&'a [u8]> {
    key.clear();
    loop {
        let (byte, rest) = match item {
            [b' ', rest @ ..] => return Some(rest),
            [b'%', high, low, rest @ ..] => (hex(&[*high, *low])? as u8, rest),
            _ => item.split_first().map(|(byte, rest)| (*byte, rest))?,
        };
        key.push(byte);
        item = rest;
    }
}

fn put_numbers(out: &mut Vec<u8>, name: Name<'_>, share: &Share) {
    let Share { start_ms, number, amount, end_ms, keep_ms, .. } = *share;
    let mut text = itoa::Buffer::new();
    let mut put = |digits: &str| {
        out.extend_from_slice(digits.as_bytes());
        out.push(b' ');
    };
    put(text.format(name.prefix_len));
    put(text.format(start_ms));
    put(text.format(number));
    put(text.format(amount));
    put(text.format(keep_ms));
    put(text.format(keep_ms - end_ms));
    out.pop();
}

/// Later releases may append further numbers.
fn read_numbers<'a>(key: &'a [u8], numbers: &[u8]) -> Option<(Name<'a>, Share)> {
    let (whole, [b'#', writer @ ..]) = key.split_last_chunk::<SUFFIX_LEN>()? else { return None };
    let mut words = numbers.split(|byte| *byte == b' ');
    let prefix_len = decimal(words.next()?).filter(|len| *len <= whole.len() as u64)? as usize;
    let (start_ms, number) = (decimal(words.next()?)?, decimal(words.next()?)?);
    let amount = match words.next()? {
        [b'-', digits @ ..] => 0_i64.checked_sub_unsigned(decimal(digits)?)?,
        digits => decimal(digits)?.try_into().ok()?,
    };
    let keep_ms = decimal(words.next()?)?;
    let end_ms = keep_ms.checked_sub(decimal(words.next()?)?)?;
    let share = Share { writer: hex(writer)?, start_ms, number, amount, end_ms, keep_ms };
    Some((Name { whole, prefix_len }, share))
}

/// Reads 1 to 19 digits, which cannot overflow.
fn decimal(digits: &[u8]) -> Option<u64> {
    let add =
        |sum: u64, digit: &u8| digit.is_ascii_digit().then(|| sum * 10 + u64::from(digit & 15));
    (1..20).contains(&digits.len()).then(|| digits.iter().try_fold(0, add))?
}

fn hex(digits: &[u8]) -> Option<u64> {
    let add = |sum: u64, digit: &u8| Some(sum << 4 | u64::from(char::from(*digit).to_digit(16)?));
    digits.iter().try_fold(0, add)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAME: Name<'_> = Name { whole: b"hits/\"a, b\"\xff", prefix_len: 5 };
    const ONE: Share =
        Share { writer: 0xab, start_ms: 1000, number: 7, amount: -3, end_ms: 1500, keep_ms: 2000 };

    #[test]
    fn the_format_is_that_of_the_protocol() {
        let (key, value) = (key(NAME.whole, ONE.writer), value(NAME, &ONE));
        assert_eq!(key, b"hits/\"a, b\"\xff#00000000000000ab");
        assert_eq!(value, br#""share 5 1000 7 -3 2000 500""#);
        assert_eq!(read(&key, &value), Some((NAME, ONE)));

        let mut pack = Vec::new();
        add_to_pack(&mut pack, NAME, &ONE);
        assert_eq!(
            pack,
            br#""shares hits/%22a%2c%20b%22%ff#00000000000000ab 5 1000 7 -3 2000 500""#
        );
    }

    #[test]
    fn a_pack_keeps_the_extreme_numbers_within_its_bound() {
        let max = i64::MAX as u64;
        let (start_ms, number, keep_ms) = (max, max, max);
        let low = Share { writer: !0, start_ms, number, amount: i64::MIN, end_ms: 0, keep_ms };
        let (name, mut pack) = (Name { whole: &[0; 65_535], prefix_len: 65_535 }, Vec::new());
        add_to_pack(&mut pack, name, &low);
        assert!(pack.len() <= 3 * name.whole.len() + PACK_OVERHEAD);
        add_to_pack(&mut pack, name, &Share { amount: i64::MAX, ..low });

        let mut found = Vec::new();
        read_pack(&pack, |read, share| found.push((read == name, share)));
        assert_eq!(found, [(true, low), (true, Share { amount: i64::MAX, ..low })]);
    }

    #[test]
    fn other_values_are_no_shares() {
        let key = key(b"hits/a", 1);
        let invalid =
            ["7 1 1 1 9 0", "5 1 1 1 9 10", "5 1 1 9223372036854775808 9 0", "5 1 1 - 9 0"];
        for numbers in
            invalid.into_iter().chain(["", "5 1 1 1 9", "5 1 1 1 99999999999999999999 0"])
        {
            assert_eq!(read(&key, format!("\"share {numbers}\"").as_bytes()), None, "{numbers}");
        }
        assert_eq!(read(b"hits/a#not-a-writer-at-", br#""share 5 1 1 1 9 0""#), None);
        assert!(read(&key, br#""share 5 1 1 1 9 0 more""#).is_some());
    }
}

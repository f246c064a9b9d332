//! `unheard := <ShortId>+`: the participants in a message that its sender knows only from its state
//! file, or does not count as alive. The receiver must not take them to be alive.

use alloc::vec::Vec;

use super::short::ShortId;
use crate::wire::reader::Reader;

/// The maximum number of short ids. They fill a quarter of a message on a stream.
pub(crate) const MAX_UNHEARD: usize = 8192;

/// The maximum size of the section with these short ids, in bytes.
pub(crate) const fn len(shorts: &[ShortId]) -> usize {
    if shorts.is_empty() { 0 } else { 4 + 8 * shorts.len() }
}

pub(super) fn put(shorts: &[ShortId], out: &mut Vec<u8>) {
    out.extend(shorts.iter().flat_map(|short| short.to_be_bytes()));
}

/// Returns the short ids in ascending order. Ignores a rest of fewer than 8 bytes.
pub(super) fn read(body: Reader<'_>) -> Vec<ShortId> {
    let lines = body.rest().as_chunks().0.iter().take(MAX_UNHEARD);
    let mut shorts = Vec::from_iter(lines.map(|line| ShortId::from_be_bytes(*line)));
    shorts.sort_unstable();
    shorts
}

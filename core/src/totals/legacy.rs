//! Reads the legacy format of totals (expiring counters), which files of 0.1.2 have. A *share*
//! is one writer's part of a total, and a *clear* resets a total. In this format, a share is a key
//! in its writer's own map, until a host moves it into a shared key, a *pack*.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::data::Data;
use crate::totals::record::{Clear, Fact, Name, Reach};
use crate::totals::share::{Base, Share, Window};
use crate::totals::text::{self, Words};
use crate::wire::entry::Op;

pub(super) const PACK: &[u8] = b"\"shares ";

/// A host keeps an own key of this format for at least this long.
const KEPT_MS: u64 = 60_000;

/// Passes on each well-formed share of a pack.
pub(super) fn read_pack(pack: &[u8], mut take: impl FnMut(Name<'_>, Fact)) {
    text::read_items(b"", pack.strip_prefix(PACK), |key, words| {
        if let Some((name, fact)) = read(key, words) {
            take(name, fact);
        }
    });
}

/// Returns the share or the clear that a change of a participant's map writes, if any.
pub(super) fn read_op(op: Op<'_>) -> Option<(Name<'_>, Fact)> {
    let words = op.value?.strip_prefix(b"\"share ")?.strip_suffix(b"\"")?;
    read(op.key, Words(words))
}

/// Parses a share. The end time 0 means a clear of the shares that began at or before `start_ms`.
fn read<'a>(key: &'a [u8], mut words: Words<'_>) -> Option<(Name<'a>, Fact)> {
    let (whole, slot) = text::split_key(key)?;
    let prefix_len = words.number().filter(|len| *len <= whole.len() as u64)? as usize;
    let start_ms = words.number()?;
    let own = words.adds()?;
    let keep_ms = words.number()?;
    let fact = match keep_ms.checked_sub(words.number()?)? {
        0 => Fact::Clear(Clear { reach: Reach::Name, before: start_ms + 1, keep_ms }),
        end_ms => {
            let window = Window { start_ms, end_ms, stamp: start_ms };
            Fact::Share(Share { slot, window, ordinal: 0, own, base: Base::default(), keep_ms })
        }
    };
    Some((Name { whole, prefix_len }, fact))
}

/// The keys of this format in the host's own map, each with the time at which to delete it.
#[derive(Debug, Default)]
pub(super) struct OwnKeys(BTreeSet<(u64, Vec<u8>)>);

impl OwnKeys {
    /// Schedules the delete of the legacy keys in the own map, such as those restored from a file.
    pub(super) fn adopt(&mut self, data: &Data) {
        let ops = data.own().log.after(0).flat_map(|entry| entry.ops());
        let shares = ops.filter(|op| read_op(*op).is_some());
        self.0.extend(shares.map(|it| (data.state.env.elapsed_ms + KEPT_MS, it.key.into())));
    }

    pub(super) fn delete_due(&mut self, data: &mut Data) {
        while let Some((due_ms, key)) = self.0.first()
            && *due_ms <= data.state.env.elapsed_ms
            && data.writer().write(&[Op { key, value: None }]).is_ok()
        {
            self.0.pop_first();
        }
    }
}

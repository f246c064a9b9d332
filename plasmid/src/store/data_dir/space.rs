//! Decides how large a file of a data directory may be. All sizes are in bytes.
//!
//! A file becomes smaller only when a new one replaces it. So no process takes the *reserve* of the
//! volume, which is the room for one new file.

/// A sync replaces a file that exceeds twice the size of its keys by this much.
const SLACK: u64 = 64 << 10;

/// A write waits for a new file if the old one would exceed three times that size by this much.
const MAX_SLACK: u64 = 1 << 20;

/// A volume rounds files up to whole blocks.
const ROUNDING: u64 = 8 << 10;

/// This many processes can append at once, each to its next look at the volume.
const MAX_PROCESSES: u64 = 1024;

/// The reserve for keys of this size. They can grow a little before the new file is written.
const fn reserve(keys: u64) -> u64 {
    keys + keys / 4 + ROUNDING
}

/// Whether a new file of size `len` may stay. It has left `free` bytes on the volume, and takes the
/// place of files with `replaced` bytes.
pub(super) const fn may_stay(len: u64, free: u64, replaced: u64) -> bool {
    len <= replaced || free.saturating_add(replaced) >= reserve(len)
}

/// The limits of one file.
#[derive(Debug)]
pub(super) struct Space {
    /// The size of the keys, and their greatest size since the file was created.
    keys: u64,
    most_keys: u64,
    /// The free bytes beyond the reserve, at the last look at the volume.
    spare: u64,
    /// The size of the file at which the next look is due.
    next_look: u64,
    /// The size up to which no write tries again to replace the file.
    postponed_to: u64,
}

impl Space {
    pub(super) const fn new(keys: u64) -> Self {
        Space { keys, most_keys: keys, spare: u64::MAX, next_look: 0, postponed_to: 0 }
    }

    pub(super) fn set_keys(&mut self, keys: u64) {
        (self.keys, self.most_keys) = (keys, self.most_keys.max(keys));
    }

    /// Whether a sync should replace a file of this size.
    pub(super) const fn is_oversized(&self, len: u64) -> bool {
        len > 2 * self.keys + SLACK
    }

    /// Whether a file must be replaced before it has this size. On a small volume, its replaced
    /// values take no more room than is left.
    pub(super) fn is_overdue(&self, len: u64) -> bool {
        let max = (3 * self.most_keys + MAX_SLACK).min(self.keys.saturating_add(self.spare));
        len > max && !self.is_postponed(len)
    }

    /// Lets a file of this size grow further, because it could not be replaced.
    pub(super) const fn postpone(&mut self, len: u64) {
        self.postponed_to = len + len / 4;
    }

    pub(super) const fn is_postponed(&self, len: u64) -> bool {
        len <= self.postponed_to
    }

    /// Whether the file can reach this size only with a [`look`](Space::look).
    pub(super) const fn needs_look(&self, len: u64) -> bool {
        len > self.next_look
    }

    /// Records the `free` bytes beside a file of size `len`. Returns whether the reserve is left.
    pub(super) fn look(&mut self, len: u64, free: u64) -> bool {
        self.spare = free.saturating_sub(reserve(self.keys));
        self.next_look = len + (self.spare / MAX_PROCESSES).min(SLACK);
        self.spare > 0
    }
}

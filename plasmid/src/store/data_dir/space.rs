//! Decides how large a file of a data directory may be. All sizes are in bytes.
//!
//! A file becomes smaller only when a new one replaces it. So no process takes the *reserve* of the
//! volume, which is the room for one new file. A process reads the volume's free space only now and
//! then, which is called a *look*.

/// A sync replaces a file that exceeds twice the size of its keys by this much.
const SLACK: u64 = 64 << 10;

/// A write waits for a new file if the old one would exceed three times that size by this much.
const MAX_SLACK: u64 = 1 << 20;

/// A volume rounds files up to whole blocks.
const ROUNDING: u64 = 8 << 10;

/// This many processes can append at once, each to its next look at the volume.
const MAX_PROCESSES: u64 = 1024;

/// The reserve for keys of this size.
const fn reserve(keys: u64) -> u64 {
    keys + keys / 8 + ROUNDING
}

/// The room that further keys or files must leave. Rewrites and deletes can use the difference.
const fn reserve_of_growth(keys: u64) -> u64 {
    reserve(keys) + keys / 8
}

/// Whether a new file of size `len` may stay. It has left `free` bytes on the volume, and takes the
/// place of files with `replaced` bytes.
pub(super) const fn may_stay(len: u64, free: u64, replaced: u64) -> bool {
    len <= replaced || free.saturating_add(replaced) >= reserve_of_growth(len)
}

/// The size of one file, and its limits.
#[derive(Clone, Copy, Debug)]
pub(super) struct Space {
    pub(super) len: u64,
    /// The size of the keys in the file, and their greatest size so far.
    keys: u64,
    most_keys: u64,
    /// The free bytes beyond the reserve, at the last look at the volume.
    spare: u64,
    /// The size of the file at the last look that has found the reserve, and at the next look.
    fitted: u64,
    next_look: u64,
    /// The size up to which no write tries again to replace the file.
    postponed_to: u64,
}

impl Space {
    pub(super) const fn new(keys: u64) -> Self {
        Space {
            len: 0,
            keys,
            most_keys: keys,
            spare: u64::MAX,
            fitted: keys,
            next_look: 0,
            postponed_to: 0,
        }
    }

    /// The file after an append of `added` bytes, with keys of this size.
    pub(super) fn after(self, added: u64, keys: u64) -> Self {
        Space { len: self.len + added, keys, most_keys: self.most_keys.max(keys), ..self }
    }

    /// The size up to which a new file takes no more room than this one.
    pub(super) fn claimed(&self) -> u64 {
        self.len.max(self.keys)
    }

    /// Whether a sync should replace the file.
    pub(super) const fn is_oversized(&self) -> bool {
        self.len > 2 * self.keys + SLACK
    }

    /// Whether the file must be replaced before it is this large. On a small volume, its replaced
    /// values take no more room than is left.
    pub(super) fn is_overdue(&self) -> bool {
        let max = (3 * self.most_keys + MAX_SLACK).min(self.keys.saturating_add(self.spare));
        self.len > max && !self.is_postponed()
    }

    /// Lets the file grow further, because it could not be replaced.
    pub(super) const fn postpone(&mut self) {
        self.postponed_to = self.len + self.len / 4;
    }

    pub(super) const fn is_postponed(&self) -> bool {
        self.len <= self.postponed_to
    }

    /// Whether the file can be this large only after a [`look`](Space::look).
    pub(super) const fn needs_look(&self) -> bool {
        self.len > self.next_look
    }

    /// Records that an append has left `free` bytes. Returns whether that append may stay.
    pub(super) fn look(&mut self, free: u64, before: &Space) -> bool {
        self.spare = free.saturating_sub(reserve(self.keys));
        self.fitted = self.len;
        self.next_look = self.len + (self.spare / MAX_PROCESSES).min(SLACK);
        if self.keys > before.most_keys {
            free >= reserve_of_growth(self.keys)
        } else {
            self.spare > 0
        }
    }

    /// Whether one of `files` files may be this large without a look, because it cannot be
    /// replaced. Small writes then go on while another program or a rewrite has the reserve.
    /// Together, the files take only half of the reserve's margin.
    pub(super) fn overdraw(&mut self, files: usize) -> bool {
        self.next_look = self.fitted + self.keys / 16 / files.max(1) as u64;
        !self.needs_look()
    }
}

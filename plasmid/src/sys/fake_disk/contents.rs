//! The bytes of one file on the fake disk, and what a power cut leaves of them.

use fastrand::Rng;

/// The unit that a disk writes atomically.
const SECTOR: usize = 512;

#[derive(Debug, Default)]
pub(super) struct Contents {
    pub(super) bytes: Vec<u8>,
    /// The length at the last sync.
    synced_len: usize,
    /// The offsets and the former bytes of the changes since then.
    undo: Vec<(usize, Vec<u8>)>,
    /// Whether a sync has failed. A later one then reports success, but stores nothing.
    pub(super) has_failed: bool,
}

impl Contents {
    pub(super) fn write(&mut self, at: usize, bytes: &[u8]) {
        let end = at + bytes.len();
        self.remember(at, end);
        self.bytes.resize(self.bytes.len().max(end), 0);
        self.bytes[at..end].copy_from_slice(bytes);
    }

    pub(super) fn set_len(&mut self, len: usize) {
        self.remember(len, usize::MAX);
        self.bytes.resize(len, 0);
    }

    fn remember(&mut self, from: usize, to: usize) {
        let to = to.min(self.synced_len).min(self.bytes.len());
        if from < to {
            self.undo.push((from, self.bytes[from..to].to_vec()));
        }
    }

    pub(super) fn sync(&mut self) {
        if !self.has_failed {
            self.synced_len = self.bytes.len();
            self.undo.clear();
        }
    }

    /// Loses some of the unsynced sectors. Those beyond the synced length then read as zeros.
    pub(super) fn cut_power(&mut self, rng: &mut Rng) {
        let mut left = self.bytes.clone();
        left.resize(self.synced_len, 0);
        for (at, former) in self.undo.drain(..).rev() {
            left[at..at + former.len()].copy_from_slice(&former);
        }
        let synced = self.synced_len;
        let written = self.bytes.len();
        let some = rng
            .usize(synced.min(written)..=synced.max(written))
            .next_multiple_of(SECTOR)
            .min(synced.max(written));
        left.resize([synced, written, some][rng.usize(..3)], 0);
        let survives = [0.0, 0.5, 1.0][rng.usize(..3)];
        for (old, new) in left.chunks_mut(SECTOR).zip(self.bytes.chunks(SECTOR)) {
            let len = old.len().min(new.len());
            if rng.f64() < survives {
                old[..len].copy_from_slice(&new[..len]);
            }
        }
        *self = Contents { synced_len: left.len(), bytes: left, ..Contents::default() };
    }
}

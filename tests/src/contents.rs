//! The contents of a file on a disk that loses what was not synced. It can lose any sector, in any
//! order. Zeros, or bytes that were on the disk before, take the place of what was lost.

use fastrand::Rng;

/// A disk writes a whole sector or nothing of it.
const SECTOR: usize = 512;

/// The system holds files in memory in pages, and writes whole pages.
const PAGE: usize = 4096;

/// The bytes of a file, and which of them are durable.
#[derive(Clone, Debug, Default)]
pub struct Contents {
    now: Vec<u8>,
    durable: Vec<u8>,
    /// The writes since the last sync.
    unsynced: Vec<(usize, Vec<u8>)>,
    /// The file was emptied since the last sync, before these writes.
    is_emptied: bool,
}

impl Contents {
    /// A file with those bytes, which are all durable.
    pub fn durable(bytes: Vec<u8>) -> Self {
        Contents { now: bytes.clone(), durable: bytes, ..Contents::default() }
    }

    /// The bytes that a program reads now.
    pub fn now(&self) -> &[u8] {
        &self.now
    }

    /// The bytes that certainly survive a power cut.
    pub fn after_cut(&self) -> &[u8] {
        &self.durable
    }

    /// Write bytes at a position.
    pub fn write(&mut self, at: usize, bytes: &[u8]) {
        put(&mut self.now, at, bytes, &[]);
        self.unsynced.push((at, bytes.to_vec()));
    }

    /// Remove all bytes.
    pub fn empty(&mut self) {
        self.now.clear();
        self.unsynced.clear();
        self.is_emptied = true;
    }

    /// Make the written pages durable. A page that an earlier sync has lost is not written again,
    /// unless the program wrote to it since.
    pub fn sync(&mut self) {
        if std::mem::take(&mut self.is_emptied) {
            self.durable.clear();
        }
        for (at, bytes) in std::mem::take(&mut self.unsynced) {
            let from = at / PAGE * PAGE;
            let to = (at + bytes.len()).next_multiple_of(PAGE).min(self.now.len());
            put(&mut self.durable, from, &self.now[from..to], &[]);
        }
        self.durable.resize(self.durable.len().max(self.now.len()), 0);
    }

    /// Lose some of the bytes that were not synced. `stale` are bytes that were on the disk before.
    pub fn lose(&mut self, rng: &mut Rng, stale: &[u8]) {
        let stale = if rng.bool() { stale } else { &[] };
        if std::mem::take(&mut self.is_emptied) && rng.bool() {
            self.durable.clear();
        }
        // The part of the sectors that survives.
        let survives = *rng.choice(&[0.0, 0.1, 0.5, 0.9, 1.0]).expect("a choice");
        let mut pieces: Vec<(usize, Vec<u8>)> = Vec::new();
        for (at, bytes) in self.unsynced.drain(..) {
            let mut from = at;
            for piece in sectors(at, &bytes) {
                pieces.push((from, piece.to_vec()));
                from += piece.len();
            }
        }
        rng.shuffle(&mut pieces);
        for (at, piece) in pieces {
            if rng.f64() < survives {
                put(&mut self.durable, at, &piece, stale);
            }
        }
        self.now.clone_from(&self.durable);
    }

    /// As [`lose`](Contents::lose). But programs read the lost bytes until the power fails, because
    /// the system still has them in memory, and believes that they are on the disk.
    pub fn lose_unseen(&mut self, rng: &mut Rng) {
        let now = std::mem::take(&mut self.now);
        self.lose(rng, &[]);
        self.now = now;
    }
}

/// Cut bytes at the ends of sectors. They are at position `at` of the file.
fn sectors(at: usize, bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let (first, rest) = bytes.split_at(bytes.len().min(SECTOR - at % SECTOR));
    std::iter::once(first).filter(|first| !first.is_empty()).chain(rest.chunks(SECTOR))
}

/// Put bytes at a position of a file. If the file ends before that position, `stale` bytes fill the
/// gap, and then zeros.
fn put(file: &mut Vec<u8>, at: usize, bytes: &[u8], stale: &[u8]) {
    let len = file.len().max(at + bytes.len());
    file.extend_from_slice(stale.get(file.len()..len.min(stale.len())).unwrap_or_default());
    file.resize(len, 0);
    file[at..at + bytes.len()].copy_from_slice(bytes);
}

//! A simulated file that can lose any unsynced sector. Lost sectors read as zeros, or as data that
//! was on the disk earlier.

use fastrand::Rng;

/// The unit that a disk writes atomically.
const SECTOR: usize = 512;

/// The unit in which the operating system caches files and writes them back.
const PAGE: usize = 4096;

/// The bytes of a file, and which of them are durable.
#[derive(Clone, Debug, Default)]
pub struct Contents {
    now: Vec<u8>,
    durable: Vec<u8>,
    /// The writes since the last sync.
    unsynced: Vec<(usize, Vec<u8>)>,
    /// Whether the file was truncated after the last sync and before the unsynced writes.
    is_emptied: bool,
}

impl Contents {
    /// Creates a file whose bytes are all durable.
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

    /// Writes bytes at an offset.
    pub fn write(&mut self, at: usize, bytes: &[u8]) {
        put(&mut self.now, at, bytes, &[]);
        self.unsynced.push((at, bytes.to_vec()));
    }

    /// Truncates the file to length 0.
    pub fn empty(&mut self) {
        self.now.clear();
        self.unsynced.clear();
        self.is_emptied = true;
    }

    /// Makes the dirty pages durable. A page that a failed sync has lost is dirty again only after
    /// another write to it.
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

    /// Simulates a power cut, which loses a random part of the unsynced sectors. Holes can be
    /// filled from `stale`, the earlier contents of the disk.
    pub fn lose(&mut self, rng: &mut Rng, stale: &[u8]) {
        let stale = if rng.bool() { stale } else { &[] };
        if std::mem::take(&mut self.is_emptied) && rng.bool() {
            self.durable.clear();
        }
        // The probability that a sector survives.
        let survives = *rng.choice(&[0.0, 0.1, 0.5, 0.9, 1.0]).expect("a choice");
        let mut parts: Vec<(usize, Vec<u8>)> = Vec::new();
        for (at, bytes) in self.unsynced.drain(..) {
            let mut from = at;
            for part in sectors(at, &bytes) {
                parts.push((from, part.to_vec()));
                from += part.len();
            }
        }
        rng.shuffle(&mut parts);
        for (at, part) in parts {
            if rng.f64() < survives {
                put(&mut self.durable, at, &part, stale);
            }
        }
        self.now.clone_from(&self.durable);
    }

    /// Simulates a failed fsync: like [`lose`](Contents::lose), but the lost bytes stay readable
    /// until the power fails, because the page cache has marked them as clean.
    pub fn lose_unseen(&mut self, rng: &mut Rng) {
        let now = std::mem::take(&mut self.now);
        self.lose(rng, &[]);
        self.now = now;
    }
}

/// Splits bytes that start at file offset `at` at the sector boundaries.
fn sectors(at: usize, bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let (first, rest) = bytes.split_at(bytes.len().min(SECTOR - at % SECTOR));
    std::iter::once(first).filter(|first| !first.is_empty()).chain(rest.chunks(SECTOR))
}

/// Writes bytes at an offset. If the file ends before that offset, `stale` bytes fill the
/// gap, and then zeros.
fn put(file: &mut Vec<u8>, at: usize, bytes: &[u8], stale: &[u8]) {
    let len = file.len().max(at + bytes.len());
    file.extend_from_slice(stale.get(file.len()..len.min(stale.len())).unwrap_or_default());
    // Without optimisation, `resize` writes one byte at a time.
    file.append(&mut vec![0; len - file.len()]);
    file[at..at + bytes.len()].copy_from_slice(bytes);
}

//! A compact set of visited states, which stores only their 64-bit hashes (fingerprints). Among 5
//! million states, the chance of any collision is about one in a million.

/// Mixes `word` into `hash`.
#[inline]
pub(crate) fn mix(hash: u64, word: u64) -> u64 {
    let mut mixed = (hash.rotate_left(23) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    mixed = (mixed ^ mixed >> 32).wrapping_mul(0xd6e8_feb8_6659_fd93);
    mixed ^ mixed >> 29
}

/// A hash set with open addressing and eight bytes per slot.
pub(crate) struct FingerprintSet {
    table: Vec<u64>,
    len: usize,
}

impl FingerprintSet {
    pub(crate) fn new() -> FingerprintSet {
        FingerprintSet { table: vec![0; 1 << 16], len: 0 }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Adds a fingerprint, and returns whether it is new.
    pub(crate) fn insert(&mut self, fingerprint: u64) -> bool {
        if self.len * 2 >= self.table.len() {
            let larger = vec![0; self.table.len() * 2];
            let old = std::mem::replace(&mut self.table, larger);
            for fingerprint in old.into_iter().filter(|it| *it != 0) {
                let at = self.slot(fingerprint);
                self.table[at] = fingerprint;
            }
        }
        // 0 marks an empty slot.
        let fingerprint = fingerprint.max(1);
        let at = self.slot(fingerprint);
        let is_new = self.table[at] == 0;
        self.table[at] = fingerprint;
        self.len += usize::from(is_new);
        is_new
    }

    fn slot(&self, fingerprint: u64) -> usize {
        let mask = self.table.len() - 1;
        let mut at = fingerprint as usize & mask;
        while self.table[at] != 0 && self.table[at] != fingerprint {
            at = (at + 1) & mask;
        }
        at
    }
}

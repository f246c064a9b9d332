//! Statistics that show which situations a test has covered.

/// Counters for one scenario, or summed over several.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stats {
    /// The number of processes started.
    pub(crate) processes: u64,
    /// The number of processes killed.
    pub(crate) kills: u64,
    /// The number of kills before the file was open.
    pub(crate) opening: u64,
    /// The number of kills while a replacement for the file was being written.
    pub(crate) replacing: u64,
    /// The number of kills while the host was closing.
    pub(crate) closing: u64,
    /// The number of acknowledged changes.
    pub(crate) acknowledged: u64,
    /// The number of entries that the writers sent to peers.
    pub(crate) sent: u64,
    /// The number of processes that started with a new generation.
    pub(crate) generations: u64,
    /// The number of acknowledged changes that relaxed hosts lost, which they are allowed to do.
    pub(crate) lost: u64,
}

impl Stats {
    pub(crate) fn add(&mut self, other: Stats) {
        self.processes += other.processes;
        self.kills += other.kills;
        self.opening += other.opening;
        self.replacing += other.replacing;
        self.closing += other.closing;
        self.acknowledged += other.acknowledged;
        self.sent += other.sent;
        self.generations += other.generations;
        self.lost += other.lost;
    }
}

//! The numbers that a test prints.

/// What happened to the processes that used a file, or several files.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Figures {
    /// The processes.
    pub(crate) lives: u64,
    /// The processes that were killed.
    pub(crate) kills: u64,
    /// Those that were killed before the file was open.
    pub(crate) opening: u64,
    /// Those that were killed while they wrote the next file.
    pub(crate) replacing: u64,
    /// Those that were killed while they closed the host.
    pub(crate) closing: u64,
    /// The acknowledged changes.
    pub(crate) acknowledged: u64,
    /// The entries that the peer received.
    pub(crate) shown: u64,
    /// How often a process began with a new generation.
    pub(crate) generations: u64,
    /// The acknowledged changes that relaxed hosts have lost.
    pub(crate) lost: u64,
}

impl Figures {
    pub(crate) fn add(&mut self, other: Figures) {
        self.lives += other.lives;
        self.kills += other.kills;
        self.opening += other.opening;
        self.replacing += other.replacing;
        self.closing += other.closing;
        self.acknowledged += other.acknowledged;
        self.shown += other.shown;
        self.generations += other.generations;
        self.lost += other.lost;
    }
}

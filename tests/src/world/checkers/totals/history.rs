//! The oracle for one name: all its adds and clears. It knows nothing of shares and packs.

/// A set of adds, as the sum of their amounts. Each amount has one bit of its own.
pub(super) type Adds = u64;

#[derive(Default)]
pub(super) struct History {
    adds: Vec<Add>,
    /// The number of clears so far.
    clears: usize,
}

/// An add, and the total of which its process has made it a part.
struct Add {
    amount: Adds,
    /// The time of the total's first add, and the number of clears before that.
    start_ms: u64,
    earlier_clears: usize,
    end_ms: u64,
}

impl History {
    /// Records an add by a process that has counted `known` before.
    pub(super) fn add(&mut self, amount: Adds, known: Adds, now_ms: u64, end_ms: u64) {
        let known = || self.adds.iter().filter(|add| add.amount & known != 0);
        let start_ms = known().map(|add| add.start_ms).fold(now_ms, u64::min);
        let earlier_clears = known().map(|add| add.earlier_clears).fold(self.clears, usize::min);
        self.adds.push(Add { amount, start_ms, earlier_clears, end_ms });
    }

    pub(super) fn clear(&mut self) {
        self.clears += 1;
    }

    pub(super) fn all(&self) -> Adds {
        self.select(|_| true)
    }

    /// Whether a first add has asked for this end.
    pub(super) fn has_end(&self, end_ms: u64) -> bool {
        self.adds.iter().any(|add| add.end_ms == end_ms)
    }

    /// The adds that must have ended by a time.
    pub(super) fn ended(&self, now_ms: u64) -> Adds {
        self.select(|add| add.end_ms <= now_ms)
    }

    /// The adds that may have ended by a time. Totals that overlap can become one, with the
    /// earlier end.
    pub(super) fn maybe_ended(&self, now_ms: u64) -> Adds {
        let last_end = self.adds.iter().map(|add| add.end_ms).filter(|end| *end <= now_ms).max();
        self.select(|add| Some(add.start_ms) < last_end)
    }

    /// The adds whose totals have started before a clear.
    pub(super) fn maybe_cleared(&self) -> Adds {
        self.select(|add| add.earlier_clears < self.clears)
    }

    fn select(&self, is_wanted: impl Fn(&Add) -> bool) -> Adds {
        self.adds.iter().filter(|add| is_wanted(add)).map(|add| add.amount).sum()
    }
}

//! Names for the rules of the shared map, so that a search can disable them individually.

/// A rule that can be disabled. [`Rule::text`] describes each one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Rule {
    NewerWins,
    WritesExceed,
    WritesAreRemembered,
    WritesExceedPending,
    WritesExceedVisible,
    HashesDecide,
    DigestsShowHashes,
    DeletesStay,
    DigestsListDeletes,
    AllRememberTheSame,
    AgeDoesNotCount,
    TtlKeysHaveOwnList,
    DeletesKeepExpiry,
    ExpiredValuesAreHidden,
    FutureIsRefused,
    FutureIsMoreThanAYear,
    FutureIsDropped,
    ForgottenIsSkipped,
    LastingKeysStay,
    EarlyStubsYield,
    EarlyStubsSpread,
    EarlyStubsStay,
    JumpsAreDistrusted,
}

impl Rule {
    /// A one-line description, for the header of a counterexample.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Rule::NewerWins => {
                "a host accepts a write only if it is newer than the one that it holds"
            }
            Rule::WritesExceed => "a write is newer than the one that it replaces",
            Rule::WritesAreRemembered => {
                "if the list of deletes is full, a new delete is newer than the oldest on it"
            }
            Rule::WritesExceedPending => {
                "a write is also newer than its host's pending write of the key"
            }
            Rule::WritesExceedVisible => {
                "while a write waits for the disk, the next one is also newer than what readers see"
            }
            Rule::HashesDecide => "of two writes at the same time, the greater hash wins",
            Rule::DigestsShowHashes => "digests show the hash of a write",
            Rule::DeletesStay => "a delete leaves a tombstone",
            Rule::DigestsListDeletes => "digests contain deleted keys",
            Rule::AllRememberTheSame => "all hosts remember the same number of deletes",
            Rule::AgeDoesNotCount => "hosts remember the newest deletes, however old they are",
            Rule::TtlKeysHaveOwnList => "keys with a TTL and deleted keys are on separate lists",
            Rule::DeletesKeepExpiry => "a deleted key with a TTL stays on the list of TTL keys",
            Rule::ExpiredValuesAreHidden => "an expired value is hidden, not deleted",
            Rule::FutureIsRefused => "a host refuses a write that is too far ahead of its clock",
            Rule::FutureIsMoreThanAYear => "a write may be up to a year ahead, not just an hour",
            Rule::FutureIsDropped => {
                "when its clock is corrected, a host drops the writes that are too far ahead"
            }
            Rule::LastingKeysStay => "hosts also remember the keys with a TTL that expire last",
            Rule::EarlyStubsYield => {
                "a host lists a stub below its write while the value is live by its own clock"
            }
            Rule::EarlyStubsSpread => "a host sends a stub whatever its clock shows",
            Rule::EarlyStubsStay => "a host keeps its stubs when its clock is set back",
            Rule::JumpsAreDistrusted => "a host frees no value because its clock has jumped",
            Rule::ForgottenIsSkipped => "a host skips a write that it would forget at once",
        }
    }
}

/// The set of enabled rules: all, or all but one.
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    missing: Option<Rule>,
}

impl Rules {
    pub(crate) const ALL: Rules = Rules { missing: None };

    pub(crate) fn without(rule: Rule) -> Rules {
        Rules { missing: Some(rule) }
    }

    pub(crate) fn has(self, rule: Rule) -> bool {
        self.missing != Some(rule)
    }

    pub(crate) fn lacks(self, rule: Rule) -> bool {
        !self.has(rule)
    }

    pub(crate) fn has_all(self) -> bool {
        self.missing.is_none()
    }
}

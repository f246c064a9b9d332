//! Names for the rules of the shared map, so that a search can disable them individually.

use crate::switches::{Switches, rules};

pub(crate) type Rules = Switches<Rule>;

rules! {
    enum Rule {
        /// A host accepts a write only if it is newer than the one that it holds.
        NewerWins,
        /// A write is newer than the one that it replaces.
        WritesExceed,
        /// If the list of deletes is full, a new delete is newer than the oldest on it.
        WritesAreRemembered,
        /// A write is also newer than its host's pending write of the key.
        WritesExceedPending,
        /// While a write waits for the disk, the next one is also newer than what readers see.
        WritesExceedVisible,
        /// Of two writes at the same time, the greater hash wins.
        HashesDecide,
        /// Digests show the hash of a write.
        DigestsShowHashes,
        /// A delete leaves a tombstone.
        DeletesStay,
        /// Digests contain deleted keys.
        DigestsListDeletes,
        /// All hosts remember the same number of deletes.
        AllRememberTheSame,
        /// Hosts remember the newest deletes, however old they are.
        AgeDoesNotCount,
        /// Keys with a TTL and deleted keys are on separate lists.
        TtlKeysHaveOwnList,
        /// A deleted key with a TTL stays on the list of TTL keys.
        DeletesKeepExpiry,
        /// An expired value is hidden, not deleted.
        ExpiredValuesAreHidden,
        /// A host refuses a write that is too far ahead of its clock.
        FutureIsRefused,
        /// A write may be up to a year ahead, not just an hour.
        FutureIsMoreThanAYear,
        /// When its clock is corrected, a host drops the writes that are too far ahead.
        FutureIsDropped,
        /// Only the writes after its end count against a key with a TTL.
        LastingKeysStay,
        /// A host lists a stub below its write while the value is live by its own clock.
        EarlyStubsYield,
        /// A host sends a stub whatever its clock shows.
        EarlyStubsSpread,
        /// A host keeps its stubs when its clock is set back.
        EarlyStubsStay,
        /// A host frees no value because its clock has jumped.
        JumpsAreDistrusted,
        /// A host skips a write that it would forget at once.
        ForgottenIsSkipped,
    }
}

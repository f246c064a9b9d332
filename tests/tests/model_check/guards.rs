//! Names for the conditions in the rules, so that a search can disable them individually.

use crate::switches::{Switches, rules};

pub(crate) type Rules = Switches<Guard>;

rules! {
    enum Guard {
        /// Rule 1: a delta starts at or below the version of the copy.
        NoGap,
        /// Rule 1: a delta from beyond a compaction includes a keep list.
        KeepListIsNeeded,
        /// Rule 1: a catch-up checks everything that the copy holds.
        KeepListCoversAll,
        /// Rule 2: a host that missed the compaction too sends nothing.
        MissedSendsNothing,
        /// Rule 2: deltas from a host that missed the compaction too are ignored.
        MissedIsRefused,
        /// Rule 3: a copy that is catching up is not sent.
        CatchingUpSendsNothing,
        /// Exception to rule 3: the owner is told of a newer generation.
        OwnerIsTold,
        /// Rule 3: suspects are never sent, and not in keep lists.
        SuspectsAreNotSent,
        /// Rule 4: suspects are dropped at the horizon, not before.
        SuspectsWait,
        /// Rule 4: a catch-up ends when all old entries were checked.
        EndsWhenChecked,
        /// Rule 4: a catch-up ends when the copy has reached the compaction.
        EndsWhenReached,
        /// Rule 4: when its catch-up ends, a copy is compacted.
        EndCompacts,
        /// A host also sends the horizon of its copy.
        HorizonIsForwarded,
        /// A newer generation replaces the copy, and an older one is ignored.
        Generations,
        /// No generation is used twice.
        GenerationsAreNew,
        /// A digest can tell an owner of a newer generation.
        RequestsRevealConflicts,
        /// An owner never applies received updates to its own map.
        OwnStateIsRefused,
        /// An eviction is above every version of its generation.
        EvictionOutranks,
        /// A partly decoded sketch does not prove a conflict.
        PartialReadingProvesNothing,
        /// A delta without updates does not prove that its start version exists.
        EmptyDeltaProvesNothing,
        /// A want contains a version only if both copies have the same generation.
        WantsNameOneGeneration,
        /// A want is answered even with a generation without updates.
        WantsGetNewGenerations,
        /// A host reports its catch-ups along with sketches and wants.
        CatchUpsAreDescribed,
        /// A host reports its partly received updates.
        FragmentsAreDescribed,
        /// Unfinished copies are compared even if nothing differs.
        UnfinishedIsCompared,
        /// A host sends a want to continue its catch-up.
        CatchUpsAreWanted,
        /// A sketch that cannot be read is answered with another description.
        UnreadSketchIsAnswered,
        /// A host that sends an older generation is sent the newer one.
        OlderIsCorrected,
    }
}

//! Names for the conditions in the rules, so that a search can disable them individually.

/// A condition in the rules that can be disabled. [`Guard::text`] describes each one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Guard {
    NoGap,
    KeepListIsNeeded,
    KeepListCoversAll,
    MissedSendsNothing,
    MissedIsRefused,
    CatchingUpSendsNothing,
    OwnerIsTold,
    SuspectsAreNotSent,
    SuspectsWait,
    EndsWhenChecked,
    EndsWhenReached,
    EndCompacts,
    HorizonIsForwarded,
    Generations,
    GenerationsAreNew,
    RequestsRevealConflicts,
    OwnStateIsRefused,
    EvictionOutranks,
    PartialReadingProvesNothing,
    EmptyDeltaProvesNothing,
    WantsNameOneGeneration,
    WantsGetNewGenerations,
    CatchUpsAreDescribed,
    FragmentsAreDescribed,
    UnfinishedIsCompared,
    CatchUpsAreWanted,
    UnreadSketchIsAnswered,
    OlderIsCorrected,
}

impl Guard {
    /// A one-line description, for the header of a counterexample.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Guard::NoGap => "rule 1: a delta starts at or below the version of the copy",
            Guard::KeepListIsNeeded => {
                "rule 1: a delta from beyond a compaction includes a keep list"
            }
            Guard::KeepListCoversAll => "rule 1: a catch-up checks everything that the copy holds",
            Guard::MissedSendsNothing => {
                "rule 2: a host that missed the compaction too sends nothing"
            }
            Guard::MissedIsRefused => {
                "rule 2: deltas from a host that missed the compaction too are ignored"
            }
            Guard::CatchingUpSendsNothing => "rule 3: a copy that is catching up is not sent",
            Guard::OwnerIsTold => "exception to rule 3: the owner is told of a newer generation",
            Guard::SuspectsAreNotSent => "rule 3: suspects are never sent, and not in keep lists",
            Guard::SuspectsWait => "rule 4: suspects are dropped at the horizon, not before",
            Guard::EndsWhenChecked => "rule 4: a catch-up ends when all old entries were checked",
            Guard::EndsWhenReached => {
                "rule 4: a catch-up ends when the copy has reached the compaction"
            }
            Guard::EndCompacts => "rule 4: when its catch-up ends, a copy is compacted",
            Guard::HorizonIsForwarded => "a host also sends the horizon of its copy",
            Guard::Generations => {
                "a newer generation replaces the copy, and an older one is ignored"
            }
            Guard::GenerationsAreNew => "no generation is used twice",
            Guard::RequestsRevealConflicts => "a digest can tell an owner of a newer generation",
            Guard::OwnStateIsRefused => "an owner never applies received updates to its own map",
            Guard::EvictionOutranks => "an eviction is above every version of its generation",
            Guard::PartialReadingProvesNothing => {
                "a partly decoded sketch does not prove a conflict"
            }
            Guard::EmptyDeltaProvesNothing => {
                "a delta without updates does not prove that its start version exists"
            }
            Guard::WantsNameOneGeneration => {
                "a want contains a version only if both copies have the same generation"
            }
            Guard::WantsGetNewGenerations => {
                "a want is answered even with a generation without updates"
            }
            Guard::CatchUpsAreDescribed => {
                "a host reports its catch-ups along with sketches and wants"
            }
            Guard::FragmentsAreDescribed => "a host reports its partly received updates",
            Guard::UnfinishedIsCompared => "unfinished copies are compared even if nothing differs",
            Guard::CatchUpsAreWanted => "a host sends a want to continue its catch-up",
            Guard::UnreadSketchIsAnswered => {
                "a sketch that cannot be read is answered with another description"
            }
            Guard::OlderIsCorrected => {
                "a host that sends an older generation is sent the newer one"
            }
        }
    }
}

/// The set of enabled guards.
#[derive(Clone, Copy)]
pub(crate) struct Rules {
    missing: u32,
}

impl Rules {
    /// All guards enabled.
    pub(crate) const ALL: Rules = Rules { missing: 0 };

    /// Enables all guards except `guards`.
    pub(crate) fn without(guards: &[Guard]) -> Rules {
        Rules { missing: guards.iter().fold(0, |set, guard| set | (1 << *guard as u32)) }
    }

    #[inline]
    pub(crate) fn has(self, guard: Guard) -> bool {
        self.missing & (1 << guard as u32) == 0
    }

    pub(crate) fn has_all(self) -> bool {
        self.missing == 0
    }

    #[inline]
    pub(crate) fn lacks(self, guard: Guard) -> bool {
        !self.has(guard)
    }
}

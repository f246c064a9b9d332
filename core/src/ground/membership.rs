//! Whether a participant belongs to the cluster, and whether it is alive.

/// The liveness of a participant, as set by the program's failure detector through
/// [`Host::mark`](crate::Host::mark).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MemberState {
    /// No failure of the participant has been reported.
    #[default]
    Alive,
    /// The participant may not be running, for example because it is known only from a saved file.
    Suspect,
    /// The participant does not answer. Its process has probably ended.
    Failed,
    /// The participant was stopped on purpose. It keeps its state in a file, so it can come back.
    Stopped,
}

impl MemberState {
    /// The name of the state: `alive`, `suspect`, `failed` or `stopped`.
    pub const fn name(self) -> &'static str {
        match self {
            MemberState::Alive => "alive",
            MemberState::Suspect => "suspect",
            MemberState::Failed => "failed",
            MemberState::Stopped => "stopped",
        }
    }
}

/// Whether a participant is present, as far as this host knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Status {
    /// The participant has neither left nor been evicted.
    #[default]
    Present,
    /// The participant left ([`Host::leave`](crate::Host::leave)).
    Left,
    /// Another host evicted the participant ([`Host::evict`](crate::Host::evict)).
    Evicted,
}

impl Status {
    /// The name of the status: `present`, `left` or `evicted`.
    pub const fn name(self) -> &'static str {
        match self {
            Status::Present => "present",
            Status::Left => "left",
            Status::Evicted => "evicted",
        }
    }
}

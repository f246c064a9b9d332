//! The liveness of a participant.

/// The liveness of a participant, as set by the program's failure detector through
/// [`Host::mark`](crate::Host::mark).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MemberState {
    /// No failure of the participant has been reported.
    #[default]
    Alive,
    /// The participant is doubtful. A node says so of a member that it knows only from a file.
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

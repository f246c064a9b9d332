//! The membership status of a participant.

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
